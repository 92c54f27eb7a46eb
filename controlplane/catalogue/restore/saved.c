/* Writes the catalogue in the backup format (saved.h). */
#include "catalogue/restore/saved.h"

#include "base/codec.h"
#include "catalogue/document_row.h"
#include "catalogue/erasure/erasure_list.h"
#include "catalogue/internal.h"
#include "catalogue/links/link_rows.h"
#include "catalogue/masks/pseudonym_secret.h"
#include "catalogue/partition.h"
#include "catalogue/restore/archive.h"

#include <stdio.h>
#include <string.h>

static bool has_units(enum table_id id)
{
    const struct state_kind *kind = state_of_table(id);
    return kind->backup == STATE_SAVED && kind->deletion != STATE_WITH_TOPIC;
}

/* Selects the rows that are saved within another unit, whose key is ?1. NULL: there are none. */
static sqlite3_stmt *query_parts(struct catalogue *c, enum table_id id)
{
    char sql[64];
    if (id == TABLE_KEY)
        return rows_query(&c->rows, "SELECT * FROM producer_key WHERE producer=?1 AND state<2");
    if (state_of_table(id)->backup != STATE_SAVED || has_units(id))
        return NULL;
    (void)snprintf(sql, sizeof sql, "SELECT * FROM %s WHERE topic=?1", table_of(id)->name);
    return rows_query(&c->rows, sql);
}

/* --- rows as JSON --- */

const struct table *saved_table_of(const struct json_doc *d, uint32_t unit)
{
    uint32_t name = json_type(d, unit) == JSON_OBJECT ? json_get(d, unit, "table") : JSON_NONE;
    for (const enum table_id *id = state_tables; name != JSON_NONE && *id; id++)
        if (has_units(*id) && json_string_is(d, name, slice_str(table_of(*id)->name)))
            return table_of(*id);
    return NULL;
}

static bool read_cell(const struct json_doc *d, uint32_t i, char type, struct arena *a,
                      struct cell *out)
{
    if (type == 'i')
        return json_int64(d, i, &out->i);
    if (json_type(d, i) != JSON_STRING)
        return false;
    out->b = json_string(d, i, a);
    if (type == 't')
        return true;
    uint8_t *blob = arena_alloc(a, out->b.n + 1);
    size_t n = 0;
    bool good = out->b.n == 0 || base64url_get(out->b, blob, out->b.n, &n);
    out->b = slice_of(blob, n);
    return good;
}

bool saved_row_read(const struct json_doc *d, uint32_t cells, enum table_id id, struct arena *a,
                    struct row *out)
{
    *out = row_new(id);
    if (json_type(d, cells) != JSON_ARRAY || d->node[cells].count != out->table->cells_n)
        return false;
    unsigned k = 0;
    for (uint32_t i = json_first(d, cells); i != JSON_NONE; i = json_sibling(d, cells, i), k++)
        if (!read_cell(d, i, out->table->column[k].type, a, &out->cell[k]))
            return false;
    return true;
}

void saved_row_write(struct json_writer *w, const struct row *r)
{
    struct bytes text = {0};
    json_begin_array(w);
    for (unsigned i = 0; i < r->table->cells_n; i++) {
        char type = r->table->column[i].type;
        bytes_clear(&text);
        if (type == 'b')
            base64url_add(&text, r->cell[i].b);
        if (type == 'i')
            json_put_int(w, r->cell[i].i);
        else
            json_put_string(w, type == 'b' ? bytes_slice(&text) : r->cell[i].b);
    }
    json_end_array(w);
    bytes_free(&text);
}

void saved_unit_begin(struct json_writer *w, const struct row *r)
{
    json_begin_object(w);
    json_member_cstr(w, "table", r->table->name);
    json_name(w, "row");
    saved_row_write(w, r);
}

bool saved_text_has_access(struct slice text)
{
    static const char *const pointers[] = {"/access", "/policy_defaults/access",
                                           "/defaults/access"};
    struct json_doc d = {0};
    bool has = false;
    if (memmem(text.p, text.n, "\"access\"", strlen("\"access\"")) &&
        json_parse(&d, text, NULL, NULL) == 0)
        for (size_t i = 0; i < sizeof pointers / sizeof *pointers; i++)
            has |= json_at(&d, 0, slice_str(pointers[i])) != JSON_NONE;
    json_free(&d);
    return has;
}

/* --- saving --- */

/* A restored cluster is no site of the pair, so it must not know the way to either. */
static bool is_of_site_link(struct catalogue *c, const struct row *r)
{
    const struct view_document *link = view_site_link(cat_view(c));
    struct slice name;
    enum document_kind kind;
    return link && document_row_of(r, &kind, &name) && kind == DOCUMENT_LINK &&
           slice_eq(name, link->name);
}

static bool is_unit(const struct row *r)
{
    switch (r->table->id) {
    case TABLE_META:
        return state_of_row(r)->backup >= STATE_SAVED;
    case TABLE_KEY:
        return r->cell[KEY_STATE].i >= 2; /* the others are parts of their producer */
    case TABLE_TOPIC:
        /* Group offsets are saved separately. A soft-deleted topic cannot be read, so the backup
         * keeps what it already had of it, as for any deleted topic. */
        return !view_name_internal(r->cell[TOPIC_NAME].b) &&
               r->cell[TOPIC_NAME].b.p[0] != TOPIC_KEPT_MARK;
    default:
        return true;
    }
}

static void put_parts(struct json_writer *w, const struct row *owner, sqlite3_stmt *const *query)
{
    bool of_topic = owner->table->id == TABLE_TOPIC;
    for (const enum table_id *id = state_tables; *id; id++) {
        if (!query[*id] || owner->table->id != (*id == TABLE_KEY ? TABLE_PRODUCER : TABLE_TOPIC))
            continue;
        rows_bind_slice(query[*id], 1, owner->cell[of_topic ? TOPIC_ID : 0].b, !of_topic);
        json_name(w, table_of(*id)->name);
        json_begin_array(w);
        while (rows_step(query[*id])) {
            struct row r;
            rows_column_row(query[*id], *id, &r);
            if (state_of_row(&r)->backup == STATE_SAVED)
                saved_row_write(w, &r);
        }
        json_end_array(w);
        sqlite3_reset(query[*id]);
    }
}

/* What the IDs of webhook messages and idempotency keys depend on. */
static void put_identity(struct json_writer *w, const struct view_topic *t)
{
    struct bytes origin = {0};
    if (memcmp(t->origin.bytes, t->id.bytes, sizeof t->id.bytes) != 0) {
        hex_add(&origin, slice_of(t->origin.bytes, sizeof t->origin.bytes));
        json_member_text(w, "origin", bytes_slice(&origin));
        bytes_free(&origin);
    }
    if (!t->history)
        return;
    json_name(w, "reused_from");
    json_begin_array(w);
    for (int32_t k = 0; k < t->partitions_n; k++) {
        int64_t from = history_reused_from(view_history(t, k));
        json_put_int(w, from == INT64_MAX ? -1 : from);
    }
    json_end_array(w);
}

static void put_link(struct json_writer *w, enum view_level level, const struct view_topic *t)
{
    struct arena a;
    if (!t->link)
        return;
    arena_init(&a, 0);
    json_name(w, "link");
    json_begin_array(w);
    json_put_string(w, link_topic_row(&t->id, t->link, level, &a).cell[CONFIG_VALUE].b);
    for (int32_t k = 0; k < t->link->partitions_n; k++) {
        struct row r = link_partition_row(&t->id, k, &t->link->partition[k], level, &a);
        json_put_string(w, r.cell[CONFIG_VALUE].b);
    }
    json_end_array(w);
    arena_free(&a);
}

/* The previous release rejects an unknown unit in "state", but skips one in "later_state". It can
 * thus still restore a catalogue that has such rows. */
static bool is_later_unit(const struct row *r)
{
    return r->table->id == TABLE_META && state_of_row(r)->level > VIEW_LEVEL_LIVE;
}

/* Writes either the later units of the table, or all others. */
static void put_table(struct catalogue *c, enum table_id id, sqlite3_stmt *const *query,
                      bool is_later, struct json_writer *w)
{
    char sql[64];
    (void)snprintf(sql, sizeof sql, "SELECT * FROM %s", table_of(id)->name);
    sqlite3_stmt *st = rows_query(&c->rows, sql);
    while (rows_step(st)) {
        struct row r;
        rows_column_row(st, id, &r);
        if (!is_unit(&r) || is_later_unit(&r) != is_later || is_of_site_link(c, &r))
            continue;
        saved_unit_begin(w, &r);
        put_parts(w, &r, query);
        if (id == TABLE_TOPIC) {
            const struct view_topic *t = view_topic_live(cat_view(c), r.cell[TOPIC_NAME].b);
            json_member_int(w, "partitions", t->partitions_n);
            json_member_int(w, "replicas", partition_replicas_wanted(&t->partition[0]));
            put_identity(w, t);
            put_link(w, cat_view(c)->level, t);
        }
        json_end_object(w);
    }
    sqlite3_finalize(st);
}

/* Has an open restore yet to release the topic, or one of its partitions? */
static bool is_being_restored(const struct view *v, const struct view_topic *t)
{
    bool is_held = v->restore == RESTORE_ALONE || view_topic_is_restoring(v, t);
    for (int32_t k = 0; k < t->partitions_n && !is_held; k++)
        is_held = view_history(t, k).refilling;
    return is_held;
}

static void put_restoring(const struct view *v, struct bytes *out)
{
    struct json_writer w;
    if (v->restore == RESTORE_NONE)
        return;
    bytes_add_str(out, ",\"restoring\":");
    json_writer_init(&w, out);
    json_begin_array(&w);
    for (size_t i = 0; i < v->topics_n; i++)
        if (is_being_restored(v, view_topic_at(v, i)))
            json_put_string(&w, view_topic_at(v, i)->name);
    json_end_array(&w);
}

static void put_erasures(const struct view *v, struct bytes *out)
{
    if (view_erasures_n(v) == 0)
        return;
    bytes_add_str(out, ",\"erasures\":");
    view_erasures_write_pieces(v, out);
}

/* Documents are saved as they are stored, so that a restore reads them as this cluster does. */
static void put_units(struct catalogue *c, struct bytes *out)
{
    sqlite3_stmt *query[TABLE_ID_END] = {0};
    struct json_writer w;
    bytes_add_str(out, ",\"state\":");
    json_writer_init(&w, out);
    json_begin_array(&w);
    for (const enum table_id *id = state_tables; *id; id++)
        query[*id] = query_parts(c, *id);
    for (const enum table_id *id = state_tables; *id; id++)
        if (has_units(*id) && rows_has_table(&c->rows, *id))
            put_table(c, *id, query, false, &w);
    json_end_array(&w);

    bytes_add_str(out, ",\"later_state\":");
    json_writer_init(&w, out);
    json_begin_array(&w);
    put_table(c, TABLE_META, query, true, &w);
    json_end_array(&w);
    for (const enum table_id *id = state_tables; *id; id++)
        sqlite3_finalize(query[*id]);
}

/* It reveals no more than the stamp that every reader of pseudonyms gets. */
static void put_pseudonym_stamp(const struct view *v, struct bytes *out)
{
    const uint8_t *secret = view_pseudonym_secret(v);
    uint8_t stamp[PSEUDONYM_STAMP_BYTES];
    if (!secret)
        return;
    pseudonym_stamp(secret, &(struct personal){0}, stamp);
    bytes_printf(out, ",\"pseudonym_stamp\":\"%.*s\"", (int)sizeof stamp, (const char *)stamp);
}

static bool any_text_has_access(struct catalogue *c)
{
    sqlite3_stmt *st = rows_query(
        &c->rows, "SELECT document FROM topic_history UNION ALL SELECT document FROM policy");
    bool has = false;
    while (!has && rows_step(st)) {
        const void *text = sqlite3_column_blob(st, 0);
        has = saved_text_has_access(slice_of(text, (size_t)sqlite3_column_bytes(st, 0)));
    }
    sqlite3_finalize(st);
    return has;
}

/* `needed` is the oldest release that can restore the catalogue. The writ backup of release 0.7.0
 * reads all of these members. */
static void put_releases(struct catalogue *c, struct bytes *out)
{
    const struct view *v = cat_view(c);
    enum view_level needed = view_allows(v, FEATURE_TOPIC_ACCESS) && any_text_has_access(c)
                                 ? VIEW_LEVEL_EIGHTH
                                 : VIEW_LEVEL_LIVE;
    bytes_printf(out, ",\"releases\":{\"cluster\":\"%s\",\"command\":\"%s\",\"needed\":\"%s\"}",
                 level_release(v->level), level_release(needed), level_release(needed));
    if (v->upgraded_ms != INT64_MAX)
        bytes_printf(out, ",\"edition\":2027,\"edition_since_ms\":%lld", (long long)v->upgraded_ms);
}

int catalogue_save(struct catalogue *c, struct bytes *out, struct err *err)
{
    if (catalogue_is_applying(c))
        return err_set(err, ERR_UNAVAILABLE, "a change of the catalogue is being applied");
    int rc = catalogue_export(c, out, err);
    if (rc != 0)
        return rc;
    out->n--; /* remove the closing brace */
    put_releases(c, out);
    put_pseudonym_stamp(cat_view(c), out);
    put_restoring(cat_view(c), out);
    put_erasures(cat_view(c), out);
    put_units(c, out);
    bytes_add_u8(out, '}');
    return 0;
}
