/* Helpers for the checks: adding entries, and reading the reports of the nodes. */
#include "doctor/checks.h"

#include "base/mem.h"

struct finding_entry *entry_add(struct examination *e, struct slice name, struct slice cause,
                                const char *fmt, ...)
{
    struct bytes detail = {0};
    va_list ap;
    va_start(ap, fmt);
    bytes_vprintf(&detail, fmt, ap);
    va_end(ap);
    MEM_ROOM(e->entry, e->n, e->cap, 16);
    e->entry[e->n] = (struct finding_entry){.row = e->row,
                                            .name = name,
                                            .cause = cause,
                                            .detail = arena_strdup(e->arena, bytes_slice(&detail)),
                                            .command = e->row->command};
    bytes_free(&detail);
    return &e->entry[e->n++];
}

struct slice entry_node_name(struct examination *e, int32_t node)
{
    return slice_str(arena_printf(e->arena, "%d", node));
}

struct slice entry_node_cause(struct examination *e, int32_t node)
{
    return slice_str(arena_printf(e->arena, "node %d", node));
}

const char *entry_duration(struct examination *e, int64_t ms)
{
    static const struct {
        int64_t ms;
        const char *name;
    } units[] = {{86400000, "day"}, {3600000, "hour"}, {60000, "minute"}, {1000, "second"}};
    size_t i = 0;
    while (i + 1 < sizeof units / sizeof *units && ms < 2 * units[i].ms)
        i++;
    int64_t n = (ms / (units[i].ms / 2) + 1) / 2;
    return arena_printf(e->arena, "%lld %s%s", (long long)n, units[i].name, n == 1 ? "" : "s");
}

bool reported_next(const struct examination *e, struct reported *r)
{
    r->item = r->doc ? json_sibling(r->doc, r->array, r->item) : JSON_NONE;
    while (r->item == JSON_NONE && r->next_node < e->nodes_n) {
        const struct examined_node *n = &e->node[r->next_node++];
        r->node = n->id;
        r->doc = &n->report;
        r->array = json_find(r->doc, 0, r->list);
        r->item = json_first_item(r->doc, r->array);
    }
    return r->item != JSON_NONE;
}

const char *reported_text(const struct examination *e, const struct reported *r, const char *name)
{
    return json_get_cstr(r->doc, r->item, name, e->arena);
}

int64_t reported_int(const struct reported *r, const char *name)
{
    int64_t value = 0;
    return json_int64(r->doc, json_find(r->doc, r->item, name), &value) ? value : 0;
}

bool reported_is(const struct reported *r, const char *name)
{
    return json_type(r->doc, json_find(r->doc, r->item, name)) == JSON_TRUE;
}
