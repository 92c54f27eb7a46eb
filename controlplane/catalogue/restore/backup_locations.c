#include "catalogue/restore/backup_locations.h"

#include "base/json_write.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "catalogue/internal.h"
#include "catalogue/kept_records.h"
#include "catalogue/kinds.h"
#include "catalogue/restore/backup_damage.h"

/* Immutable once created; shared by views until a row changes. */
struct part_backup_locations {
    struct backup_location *item;
    size_t n, cap, awaited_n;
    /* The lowest among those that this cluster has recorded, and among the others. */
    int64_t least_sequence, least_newest_ms;
    struct arena arena;
};

/* ---- Rows ---- */

static bool read_line(const struct json_doc *doc, uint32_t node, size_t most, struct arena *a,
                      struct slice *out)
{
    *out = SLICE_LIT("");
    if (node == JSON_NONE || json_type(doc, node) == JSON_NULL)
        return true;
    if (json_type(doc, node) != JSON_STRING)
        return false;
    *out = arena_copy(a, json_string(doc, node, a));
    for (size_t i = 0; i < out->n; i++)
        if (out->p[i] < ' ')
            return false;
    return out->n <= most;
}

static bool read_number(const struct json_doc *doc, uint32_t node, int64_t *out)
{
    *out = 0;
    if (node == JSON_NONE)
        return true;
    return json_type(doc, node) == JSON_NUMBER && json_int64(doc, node, out) && *out >= 0 &&
           *out <= INT64_MAX / 2;
}

bool backup_location_read(const struct json_doc *doc, uint32_t object, struct arena *a,
                          struct backup_location *out)
{
    *out = (struct backup_location){0};
    if (json_type(doc, object) != JSON_OBJECT)
        return false;
    uint32_t given_up = json_get(doc, object, "is_given_up");
    out->is_given_up = given_up != JSON_NONE && json_type(doc, given_up) == JSON_TRUE;
    return read_line(doc, json_get(doc, object, "id"), BACKUP_NAME_MAX_BYTES, a, &out->id) &&
           read_line(doc, json_get(doc, object, "location"), BACKUP_LOCATION_MAX_BYTES, a,
                     &out->path) &&
           read_line(doc, json_get(doc, object, "host"), BACKUP_NAME_MAX_BYTES, a, &out->host) &&
           read_line(doc, json_get(doc, object, "cluster_id"), BACKUP_NAME_MAX_BYTES, a,
                     &out->cluster_id) &&
           read_number(doc, json_get(doc, object, "sequence"), &out->sequence) &&
           read_number(doc, json_get(doc, object, "newest_ms"), &out->newest_ms) &&
           read_number(doc, json_get(doc, object, "changed_ms"), &out->changed_ms) &&
           out->id.n > 0 && !slice_find(out->id, ' ') && out->path.n > 0;
}

static void put_location(struct json_writer *w, const struct backup_location *l)
{
    json_begin_object(w);
    json_member_text(w, "id", l->id);
    json_member_text(w, "location", l->path);
    json_member_text(w, "host", l->host);
    json_member_text(w, "cluster_id", l->cluster_id);
    json_member_int(w, "sequence", l->sequence);
    json_member_int(w, "newest_ms", l->newest_ms);
    json_member_int(w, "changed_ms", l->changed_ms);
    json_member_bool(w, "is_given_up", l->is_given_up);
    json_end_object(w);
}

static struct slice location_text(const struct backup_location *l, struct arena *a)
{
    struct bytes text = {0};
    struct json_writer w;
    json_writer_init(&w, &text);
    put_location(&w, l);
    struct slice copy = arena_copy(a, bytes_slice(&text));
    bytes_free(&text);
    return copy;
}

struct row backup_location_row(const struct backup_location *l, struct arena *a)
{
    const char *name = arena_printf(a, "%s%.*s %.*s", meta_name(META_KEY_BACKUP_LOCATION),
                                    SLICE_FMT(l->id), SLICE_FMT(l->path));
    return meta_row_named(name, 0, location_text(l, a));
}

/* ---- The part of a view ---- */

static void add_location(struct part_backup_locations *p, const struct backup_location *l,
                         struct slice cluster_id)
{
    MEM_ROOM(p->item, p->n, p->cap, 4);
    p->item[p->n++] = *l;
    if (l->is_given_up)
        return;
    p->awaited_n++;
    if (slice_eq(l->cluster_id, cluster_id))
        p->least_sequence = min_i64(p->least_sequence, l->sequence);
    else
        p->least_newest_ms = min_i64(p->least_newest_ms, l->newest_ms);
}

/* A restored row is not validated, so a malformed one is ignored here. */
struct part_backup_locations *part_backup_locations_make(struct catalogue *c)
{
    struct part_backup_locations *p = MEM_NEW(struct part_backup_locations);
    struct json_doc doc = {0};
    struct slice cluster_id = SLICE_NULL;
    struct row r;
    arena_init(&p->arena, 0);
    p->least_sequence = p->least_newest_ms = INT64_MAX;
    if (meta_get(c, meta_name(META_KEY_CLUSTER_ID), &r))
        cluster_id = arena_copy(&p->arena, r.cell[META_CONTENT].b);
    sqlite3_stmt *st = rows_query(
        &c->rows, "SELECT * FROM meta WHERE name GLOB 'backup_location/*' ORDER BY name");
    while (rows_step(st)) {
        struct backup_location l;
        rows_column_row(st, TABLE_META, &r);
        if (json_parse(&doc, r.cell[META_CONTENT].b, NULL, NULL) == 0 &&
            backup_location_read(&doc, 0, &p->arena, &l))
            add_location(p, &l, cluster_id);
    }
    (void)sqlite3_finalize(st);
    json_free(&doc);
    return p;
}

void part_backup_locations_free(struct part_backup_locations *p)
{
    mem_free(p->item);
    arena_free(&p->arena);
    mem_free(p);
}

static const struct part_backup_locations *locations_of(const struct view *v)
{
    static const struct part_backup_locations none = {.least_sequence = INT64_MAX,
                                                      .least_newest_ms = INT64_MAX};
    const struct part_backup_locations *p = full_of(v)->parts.meta.backup_locations;
    return p ? p : &none;
}

const struct backup_location *view_backup_locations(const struct view *v, size_t *n)
{
    *n = locations_of(v)->n;
    return locations_of(v)->item;
}

size_t view_backup_locations_n(const struct view *v)
{
    return locations_of(v)->awaited_n;
}

const struct backup_location *view_backup_location(const struct view *v,
                                                   const struct backup_location *like)
{
    const struct part_backup_locations *p = locations_of(v);
    for (size_t i = 0; i < p->n; i++)
        if (slice_eq(p->item[i].id, like->id) && slice_eq(p->item[i].path, like->path))
            return &p->item[i];
    return NULL;
}

/* An upgrade does not reopen an erasure that the earlier release has reported as done. */
static bool was_done_before_upgrade(const struct view *v, const struct view_erasure *e)
{
    return e->done_ms != 0 && e->done_ms <= view_kept_since_ms(v);
}

/* A step that is imported keeps its time, but gets a new sequence. The sequence is therefore used
 * wherever it can be compared. */
bool backup_lacks_erasure(const struct view *v, const struct backup_location *l,
                          const struct view_erasure *e)
{
    if (l->is_given_up || was_done_before_upgrade(v, e))
        return false;
    if (slice_eq(l->cluster_id, v->cluster_id))
        return e->sequence > l->sequence;
    return e->updated_ms > l->newest_ms;
}

bool view_backup_lacks_erasure(const struct view *v, const struct view_erasure *e)
{
    const struct part_backup_locations *p = locations_of(v);
    if (was_done_before_upgrade(v, e))
        return false;
    return e->sequence > p->least_sequence || e->updated_ms > p->least_newest_ms;
}

void backup_location_name(const struct backup_location *l, struct bytes *out)
{
    if (l->host.n > 0)
        bytes_printf(out, "%.*s:", SLICE_FMT(l->host));
    bytes_add_slice(out, l->path);
}

/* ---- Two sites ---- */

void backup_locations_write(const struct view *v, struct bytes *out)
{
    const struct part_backup_locations *p = locations_of(v);
    struct json_writer w;
    json_writer_init(&w, out);
    json_begin_array(&w);
    for (size_t i = 0; i < p->n; i++)
        put_location(&w, &p->item[i]);
    json_end_array(&w);
}

/* A backup that this site does not know need not be given up here. */
bool backup_location_is_newer(const struct view *v, const struct backup_location *other)
{
    const struct backup_location *own = view_backup_location(v, other);
    if (!own)
        return !other->is_given_up;
    return other->changed_ms > own->changed_ms;
}

struct slice backup_locations_first_newer(const struct view *v, struct slice page, struct arena *a)
{
    struct json_doc doc = {0};
    struct slice text = SLICE_NULL;
    uint32_t at = JSON_NONE;
    if (json_parse(&doc, page, NULL, NULL) == 0 && json_type(&doc, 0) == JSON_ARRAY)
        at = json_first(&doc, 0);
    for (size_t i = 0; at != JSON_NONE && i < BACKUP_LOCATIONS_MAX && text.n == 0; i++) {
        struct backup_location other;
        if (backup_location_read(&doc, at, a, &other) && backup_location_is_newer(v, &other))
            text = location_text(&other, a);
        at = json_sibling(&doc, 0, at);
    }
    json_free(&doc);
    return text;
}
