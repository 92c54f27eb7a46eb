#include "main/dev/request.h"

#include "base/json_read.h"

static const struct json_limits limits = {.max_depth = 512, .allow_duplicates = true};

struct making {
    struct dev_request *r;
    struct json_doc files, catalogue;
    struct map managed, stored; /* titles */
};

static struct slice title_of(const struct json_doc *doc, uint32_t node, struct arena *a)
{
    return slice_str(arena_printf(a, "%s %s", json_get_cstr(doc, node, "kind", a),
                                  json_get_cstr(doc, node, "name", a)));
}

static void add(struct dev_request *r, struct slice title, struct slice json, bool is_managed)
{
    bytes_add_str(&r->documents, r->documents.n ? "," : "");
    bytes_add_slice(&r->documents, json);
    map_put(&r->titles, title, r);
    if (is_managed)
        bytes_printf(&r->managed, "%.*s\n", SLICE_FMT(title));
}

/* An invalid document is sent, so that the node reports its errors. */
static bool is_off(const struct making *m, uint32_t node, struct slice title,
                   const struct development *development)
{
    struct document_errors errors = {0};
    bool is_link = slice_starts(title, SLICE_LIT("Link "));
    struct document *d = is_link || slice_starts(title, SLICE_LIT("Webhook "))
                             ? document_parse(&m->files, node, &errors)
                             : NULL;
    bool off = d && !(is_link ? development_runs_link(development, &d->link)
                              : development_runs_webhook(development, &d->webhook));
    document_free(d);
    document_errors_free(&errors);
    return off;
}

static void add_files(struct making *m, const struct development *development)
{
    struct dev_request *r = m->r;
    size_t index = 0;
    JSON_EACH (i, &m->files, 0) {
        struct slice title = title_of(&m->files, i, &r->arena);
        bool off = is_off(m, i, title, development);
        if (off)
            bytes_printf(&r->off, "%.*s\n", SLICE_FMT(title));
        /* A Link cannot be deleted while it has topics. The node does not run it. */
        if (!off || (slice_starts(title, SLICE_LIT("Link ")) && map_get(&m->stored, title))) {
            r->origin[r->from_files_n++] = (struct dev_origin){index, title};
            add(r, title, json_verbatim(&m->files, i), true);
        }
        index++;
    }
}

static void add_team(struct making *m, const struct json_doc *doc, uint32_t name)
{
    struct dev_request *r = m->r;
    if (json_type(doc, name) != JSON_STRING)
        return;
    struct slice title =
        slice_str(arena_printf(&r->arena, "Team %s", json_cstr(doc, name, &r->arena)));
    const char *json = arena_printf(&r->arena, "{\"kind\":\"Team\",\"name\":%.*s}",
                                    SLICE_FMT(json_verbatim(doc, name)));
    if (!map_get(&r->titles, title) && (!map_get(&m->stored, title) || map_get(&m->managed, title)))
        add(r, title, slice_str(json), true);
}

static void add_teams_of(struct making *m, const struct json_doc *doc, uint32_t node)
{
    add_team(m, doc, json_find(doc, node, "team"));
    add_team(m, doc, json_find(doc, node, "owner"));
    add_team(m, doc, json_find(doc, json_find(doc, node, "adopt"), "team"));
}

static bool is_foreign(const struct making *m, struct slice title)
{
    return !map_get(&m->managed, title) && !map_get(&m->r->titles, title);
}

static void complete(struct making *m, const struct development *development)
{
    struct dev_request *r = m->r;
    const struct json_doc *stored = &m->catalogue;
    uint32_t list = json_find(stored, 0, "documents");
    JSON_EACH (i, stored, list)
        map_put(&m->stored, title_of(stored, i, &r->arena), m);
    add_files(m, development);
    JSON_EACH (i, &m->files, 0)
        add_teams_of(m, &m->files, i);
    JSON_EACH (i, stored, list)
        if (is_foreign(m, title_of(stored, i, &r->arena)))
            add_teams_of(m, stored, i);
    for (struct map_iter it = {0}; map_next(&m->managed, &it);)
        r->prunes |= map_get(&m->stored, it.key) && !map_get(&r->titles, it.key);
    JSON_EACH (i, stored, list) {
        struct slice title = title_of(stored, i, &r->arena);
        if (r->prunes && is_foreign(m, title))
            add(r, title, json_verbatim(stored, i), false);
    }
}

bool dev_request_make(struct dev_request *r, const struct documents *files, struct slice catalogue,
                      struct slice managed, const struct development *development)
{
    struct making m = {.r = r};
    *r = (struct dev_request){0};
    arena_init(&r->arena, 0);
    r->origin = arena_zalloc(&r->arena, files->n + 1, sizeof *r->origin);
    for (const uint8_t *end; (end = slice_find(managed, '\n')) != NULL;) {
        size_t n = (size_t)(end - managed.p);
        map_put(&m.managed, slice_of(managed.p, n), &m);
        managed = slice_from(managed, n + 1);
    }
    struct bytes list = {0};
    bytes_add_u8(&list, '[');
    bytes_add_slice(&list, bytes_slice(&files->json));
    bytes_add_u8(&list, ']');
    bool ok = json_parse(&m.files, bytes_slice(&list), &limits, NULL) == 0 &&
              json_parse(&m.catalogue, catalogue, &limits, NULL) == 0;
    if (ok)
        complete(&m, development);
    json_free(&m.files);
    json_free(&m.catalogue);
    map_free(&m.managed);
    map_free(&m.stored);
    bytes_free(&list);
    return ok;
}

void dev_request_free(struct dev_request *r)
{
    bytes_free(&r->documents);
    bytes_free(&r->managed);
    bytes_free(&r->off);
    map_free(&r->titles);
    arena_free(&r->arena);
}
