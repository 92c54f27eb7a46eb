#include "cli/health/health.h"

#include "base/json_read.h"
#include "base/map.h"
#include "cli/omitted.h"

#include <stdio.h>

struct alarm_names {
    struct json_doc doc;
    struct arena arena;
    struct map seen;
    struct bytes text;
};

static void note_alarm_name(struct alarm_names *n, const char *name)
{
    if (name && *name && !map_put(&n->seen, slice_str(name), n))
        bytes_printf(&n->text, "%s%s", n->text.n ? ", " : "", name);
}

static void note_alarm_names(struct alarm_names *n, uint32_t object, const char *member)
{
    uint32_t named = json_find(&n->doc, object, arena_printf(&n->arena, "named_%s", member));
    JSON_EACH (item, &n->doc, named)
        note_alarm_name(n, json_get_cstr(&n->doc, item, "name", &n->arena));
}

void status_print_notes(struct slice status, bool shows_health)
{
    struct alarm_names n = {0};
    struct omissions omitted = {0};
    arena_init(&n.arena, 0);
    if (json_parse(&n.doc, status, NULL, NULL) == 0) {
        uint32_t nodes = json_find(&n.doc, 0, "nodes");
        note_alarm_names(&n, 0, nodes == JSON_NONE ? "alarms" : "cluster_alarms");
        JSON_EACH (node, &n.doc, nodes) {
            note_alarm_names(&n, node, "alarms");
            if (!shows_health)
                omissions_read(&omitted, &n.doc, node);
        }
        if (shows_health || nodes == JSON_NONE)
            omissions_read(&omitted, &n.doc, shows_health ? json_find(&n.doc, 0, "health") : 0);
    }
    omitted_print(&omitted);
    if (n.text.n)
        (void)fprintf(stderr, "writ: see the manual's index of alarms for %s\n",
                      bytes_cstr(&n.text));
    bytes_free(&n.text);
    map_free(&n.seen);
    arena_free(&n.arena);
    json_free(&n.doc);
}
