#include "cli/contracts/outdated_readers.h"

#include "base/json_value.h"
#include "base/map.h"
#include "cli/internal.h"

#include <stdio.h>

enum { OUTDATED_READERS_MAX = 20, OUTDATED_TOPICS_MAX = 20 };

/* Clients choose their names, which must not control a terminal. */
static void print_reader(const char *kind, struct slice name, struct slice last_seen)
{
    (void)fprintf(stderr, "    the %s ", kind);
    for (size_t i = 0; i < name.n; i++)
        (void)fputc(name.p[i] < ' ' || name.p[i] == 0x7f ? '?' : name.p[i], stderr);
    (void)fprintf(stderr, ", last seen at %.*s\n", SLICE_FMT(last_seen));
}

static void print_flow_readers(const struct json_doc *doc, uint32_t topic, struct arena *a)
{
    static const char *const lists[][2] = {
        {"groups", "group"}, {"consumers", "consumer"}, {"http_readers", "HTTP reader"}};
    size_t n = 0;
    for (size_t i = 0; i < sizeof lists / sizeof *lists; i++) {
        uint32_t list = json_get(doc, topic, lists[i][0]);
        for (uint32_t flow = json_first_item(doc, list); flow != JSON_NONE;
             flow = json_sibling(doc, list, flow))
            if (n++ < OUTDATED_READERS_MAX)
                print_reader(lists[i][1], json_get_text(doc, flow, "name", a),
                             json_get_text(doc, flow, "last_seen", a));
    }
    bool has_hidden = json_type(doc, json_get(doc, topic, "groups_hidden")) == JSON_TRUE;
    if (n > OUTDATED_READERS_MAX)
        (void)fprintf(stderr, "    %zu more, which writ flows lists\n", n - OUTDATED_READERS_MAX);
    if (has_hidden)
        (void)fprintf(stderr, "    groups that you may not view\n");
    if (json_first_item(doc, json_get(doc, topic, "missing")) != JSON_NONE)
        (void)fprintf(stderr, "    perhaps others, because not all nodes responded\n");
    else if (n == 0 && !has_hidden)
        (void)fprintf(stderr, "    none has been seen\n");
}

static void print_topic_readers(const struct cli *c, const char *topic)
{
    struct bytes path = {0};
    struct answer response = {0};
    struct json_doc doc = {0};
    bytes_add_str(&path, "/v1/flows");
    query_add(&path, "topic", topic);
    bool is_known = answer_any(c, "GET", bytes_cstr(&path), NULL, &response) == 0 &&
                    response.status == 200 &&
                    json_parse(&doc, bytes_slice(&response.body), NULL, NULL) == 0 &&
                    json_type(&doc, 0) == JSON_OBJECT;
    (void)fprintf(stderr, "  Readers of %s to upgrade first:\n", topic);
    if (is_known)
        print_flow_readers(&doc, json_first_item(&doc, json_get(&doc, 0, "items")),
                           &response.arena);
    else
        (void)fprintf(stderr, "    not known, because the topic's flows could not be read\n");
    json_free(&doc);
    answer_free(&response);
    bytes_free(&path);
}

void outdated_readers_print(const struct cli *c, struct slice response)
{
    static const struct json_limits limits = {.max_depth = 512};
    struct json_doc doc = {0};
    struct arena a = {0};
    struct map printed = {0};
    uint32_t list = JSON_NONE;
    /* `instead` takes the place of the cluster in writ check. */
    if (!c->instead && json_parse(&doc, response, &limits, NULL) == 0 &&
        json_type(&doc, 0) == JSON_OBJECT) {
        list = json_get(&doc, 0, "errors");
        list = list != JSON_NONE ? list : json_get(&doc, 0, "violations");
    }
    for (uint32_t i = json_first_item(&doc, list);
         i != JSON_NONE && printed.n < OUTDATED_TOPICS_MAX; i = json_sibling(&doc, list, i)) {
        struct slice topic =
            json_get_string(&doc, json_get(&doc, i, "incompatibility"), "readers_of", &a);
        if (topic.n > 0 && !map_put(&printed, topic, &doc))
            print_topic_readers(c, arena_strdup(&a, topic));
    }
    map_free(&printed);
    arena_free(&a);
    json_free(&doc);
}
