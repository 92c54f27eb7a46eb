/* Fetches the contracts from which code is generated. */
#include "asyncapi/read.h"
#include "base/check.h"
#include "base/json_read.h"
#include "base/map.h"
#include "cli/applications/applications.h"
#include "cli/internal.h"

#include <stdio.h>

static const struct json_limits limits = {.max_depth = 512};

struct fetching {
    const struct cli *c;
    struct map seen; /* names of topics */
    struct json_doc producers;
    struct arena arena;
    struct bytes *out;
    size_t n;
    int rc;
};

/* A node states every value that is in force, so a field that it omits has no default. */
static const char unset_fields[] =
    ",\"policy_defaults\":{\"key.partitioner\":\"any\",\"value.formats\":\"annotate\"}}";

static void add_contract(struct fetching *f, struct slice json)
{
    struct json_doc doc = {0};
    if (json_parse(&doc, json, &limits, NULL) != 0 ||
        map_put(&f->seen, json_raw(&doc, json_get(&doc, 0, "name")), f) == NULL) {
        bytes_add_str(f->out, f->n++ > 0 ? "," : "");
        ASSERT(json.n > 0 && json.p[json.n - 1] == '}');
        bytes_add(f->out, json.p, json.n - 1);
        bytes_add_str(f->out, unset_fields);
    }
    json_free(&doc);
}

/* Either selector may be NULL. */
static void fetch_selected(struct fetching *f, const char *team, const char *topic)
{
    struct answer a;
    struct asyncapi_reading r;
    struct json_doc doc = {0};
    struct bytes path = {0};
    bytes_add_str(&path, "/v1/asyncapi.json");
    query_add(&path, "team", team);
    query_add(&path, "topic", topic);
    f->rc = answer_get(f->c, "GET", bytes_cstr(&path), NULL, &a);
    if (f->rc == 0 && json_parse(&doc, bytes_slice(&a.body), &limits, NULL) != 0)
        f->rc = cli_fail(
            CLI_UNREACHABLE,
            "the response is not a document; check that this is the admin address of a Writ node");
    if (f->rc == 0) {
        asyncapi_read(&doc, NULL, &r);
        for (size_t i = 0; i < r.topics_n; i++)
            add_contract(f, r.topic[i].json);
        asyncapi_reading_free(&r);
    }
    json_free(&doc);
    answer_free(&a);
    bytes_free(&path);
}

/* `item` is a name, or an object with the member "topic". A pattern names no particular topic. */
static void fetch_named(struct fetching *f, uint32_t item)
{
    const struct json_doc *doc = &f->producers;
    uint32_t text = json_type(doc, item) == JSON_OBJECT ? json_get(doc, item, "topic") : item;
    const char *name = arena_printf(&f->arena, "%.*s", SLICE_FMT(json_raw(doc, text)));
    if (f->rc != 0 || name[0] == '\0' || strchr(name, '*') || map_get(&f->seen, slice_str(name)))
        return;
    fetch_selected(f, NULL, name);
    if (f->rc != 0)
        (void)cli_fail(CLI_REFUSED,
                       "a Producer of the team names %s: get access to it (writ access request), "
                       "or remove it there",
                       name);
    else if (map_put(&f->seen, slice_str(name), f) == NULL)
        (void)fprintf(stderr,
                      "note: %s, which a Producer of the team names, is left out, because it has "
                      "no contract\n",
                      name);
}

static void fetch_listed(struct fetching *f, uint32_t object, const char *member)
{
    uint32_t list = json_find(&f->producers, object, member);
    JSON_EACH (i, &f->producers, list)
        fetch_named(f, i);
}

static void fetch_of_producer(struct fetching *f, uint32_t producer)
{
    uint32_t replies = json_find(&f->producers, producer, "replies");
    fetch_listed(f, producer, "topics");
    fetch_listed(f, producer, "reads");
    JSON_EACH (i, &f->producers, replies) {
        fetch_named(f, json_find(&f->producers, i, "to"));
        fetch_listed(f, i, "with");
    }
}

/* A caller who may not list Producers gets the team's own topics. */
static void fetch_of_producers(struct fetching *f, const char *team)
{
    struct answer a;
    struct bytes items = {0};
    struct json_doc *doc = &f->producers;
    f->rc = answer_any(f->c, "GET", "/v1/producers?limit=1", NULL, &a);
    if (f->rc == 0 && a.status == 200)
        f->rc = answer_list(f->c, "/v1/producers", &items);
    bool ok = f->rc == 0 && items.n > 0 && json_parse(doc, bytes_slice(&items), &limits, NULL) == 0;
    uint32_t list = ok ? 0 : JSON_NONE;
    arena_init(&f->arena, 0);
    JSON_EACH (i, doc, list) {
        uint32_t producer = json_find(doc, i, "document");
        if (json_string_is(doc, json_find(doc, producer, "team"), slice_str(team)))
            fetch_of_producer(f, producer);
    }
    arena_free(&f->arena);
    json_free(doc);
    bytes_free(&items);
    answer_free(&a);
}

int generate_fetch_topics(const struct cli *c, struct bytes *out)
{
    struct fetching f = {.c = c, .out = out};
    const char *team = cli_value(c, "team"), *topic;
    for (size_t i = 0; f.rc == 0 && (topic = cli_value_at(c, "topic", i)) != NULL; i++)
        fetch_selected(&f, team, topic);
    if (cli_value(c, "topic") == NULL) {
        fetch_selected(&f, team, NULL);
        if (f.rc == 0 && team != NULL)
            fetch_of_producers(&f, team);
    }
    map_free(&f.seen);
    return f.rc;
}
