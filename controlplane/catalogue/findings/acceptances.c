#include "catalogue/findings/acceptances.h"

#include "base/json_read.h"
#include "base/json_write.h"
#include "base/mem.h"
#include "catalogue/internal.h"
#include "policy/name_list.h"

#include <stdlib.h>

/* Immutable once created; shared by views until an acceptance changes. */
struct part_acceptances {
    struct view_acceptance *item;
    size_t n, cap;
    struct arena arena;
};

struct slice acceptance_key(const char *code, const char *kind, struct slice name, struct arena *a)
{
    return slice_str(arena_printf(a, "%s %s/%.*s", code, kind, SLICE_FMT(name)));
}

static struct slice take_key_part(struct slice *rest, char separator)
{
    const uint8_t *end = slice_find(*rest, separator);
    struct slice part = end ? slice_of(rest->p, (size_t)(end - rest->p)) : SLICE_NULL;
    *rest = end ? slice_from(*rest, part.n + 1) : SLICE_NULL;
    return part;
}

bool acceptance_parse_key(struct slice key, struct view_acceptance *out)
{
    out->key = out->name = key;
    out->code = take_key_part(&out->name, ' ');
    out->kind = take_key_part(&out->name, '/');
    return out->code.n > 0 && out->kind.n > 0 && out->name.n > 0 &&
           out->name.n <= ACCEPTANCE_NAME_MAX_BYTES && !slice_find(key, '\0');
}

bool acceptance_covers(const struct view_acceptance *a, struct slice cause)
{
    return a->causes.n == 0 || name_list_has(a->causes, cause);
}

void acceptance_write_row(const struct view_acceptance *a, struct arena *arena, struct row *out)
{
    struct bytes content = {0};
    struct json_writer w;
    json_writer_init(&w, &content);
    json_begin_object(&w);
    json_member_string(&w, "reason", a->reason);
    json_member_string(&w, "by", a->by);
    json_name(&w, "causes");
    json_begin_array(&w);
    for (size_t i = 0; i < a->causes.n; i++)
        json_put_string(&w, a->causes.item[i]);
    json_end_array(&w);
    json_end_object(&w);
    *out = meta_row_named(
        arena_printf(arena, "%s%.*s", meta_name(META_KEY_ACCEPTED), SLICE_FMT(a->key)), a->time_ms,
        arena_copy(arena, bytes_slice(&content)));
    bytes_free(&content);
}

/* A restored row is not validated, so a malformed one is ignored here. */
static void read_acceptance(struct part_acceptances *p, const struct row *r, struct json_doc *doc)
{
    struct arena *arena = &p->arena;
    struct slice key = slice_from(r->cell[META_NAME].b, strlen(meta_name(META_KEY_ACCEPTED)));
    struct view_acceptance a = {.time_ms = r->cell[META_NUMBER].i};
    if (!acceptance_parse_key(arena_copy(arena, key), &a) ||
        json_parse(doc, r->cell[META_CONTENT].b, NULL, NULL) != 0)
        return;
    a.reason = slice_str(json_get_cstr(doc, 0, "reason", arena));
    a.by = slice_str(json_get_cstr(doc, 0, "by", arena));
    a.causes.item = arena_zalloc(arena, doc->n, sizeof *a.causes.item);
    JSON_EACH (cause, doc, json_find(doc, 0, "causes")) {
        if (json_type(doc, cause) == JSON_STRING)
            a.causes.item[a.causes.n++] = arena_copy(arena, json_string(doc, cause, arena));
    }
    MEM_ROOM(p->item, p->n, p->cap, 4);
    p->item[p->n++] = a;
}

static int compare_acceptances(const void *a, const void *b)
{
    return slice_cmp(((const struct view_acceptance *)a)->key,
                     ((const struct view_acceptance *)b)->key);
}

struct part_acceptances *part_acceptances_make(struct catalogue *c)
{
    struct part_acceptances *p = MEM_NEW(struct part_acceptances);
    struct json_doc doc = {0};
    arena_init(&p->arena, 0);
    sqlite3_stmt *st = rows_query(&c->rows, "SELECT * FROM meta WHERE name GLOB 'accepted/*'");
    while (rows_step(st)) {
        struct row r;
        rows_column_row(st, TABLE_META, &r);
        read_acceptance(p, &r, &doc);
    }
    sqlite3_finalize(st);
    json_free(&doc);
    if (p->n > 1)
        qsort(p->item, p->n, sizeof *p->item, compare_acceptances);
    return p;
}

void part_acceptances_free(struct part_acceptances *p)
{
    mem_free(p->item);
    arena_free(&p->arena);
    mem_free(p);
}

const struct view_acceptance *view_acceptances(const struct view *v, size_t *n)
{
    const struct part_acceptances *p = full_of(v)->parts.meta.acceptances;
    *n = p ? p->n : 0;
    return p ? p->item : NULL;
}

const struct view_acceptance *view_acceptance_of(const struct view *v, struct slice key)
{
    size_t n;
    const struct view_acceptance *all = view_acceptances(v, &n), wanted = {.key = key};
    return n > 0 ? bsearch(&wanted, all, n, sizeof wanted, compare_acceptances) : NULL;
}
