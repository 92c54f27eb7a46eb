/* Writes the catalogue in the backup format (saved.h). */
#include "catalogue/restore/saved.h"

#include "base/codec.h"
#include "catalogue/document_row.h"
#include "catalogue/editions/origin_json.h"
#include "catalogue/erasure/erasure_list.h"
#include "catalogue/features_used.h"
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

static void put_webhook_origin(struct json_writer *w, const struct view *v, const struct row *r)
{
    struct slice name;
    enum document_kind kind;
    if (document_row_of(r, &kind, &name) && kind == DOCUMENT_WEBHOOK)
        json_member_bool(w, ORIGIN_SAVED, view_comes_from_earlier(v, ORIGIN_WEBHOOK, name));
}

struct unit_lists {
    enum view_level reader;
    struct json_writer known, later;
    struct bytes document;
};

/* The stored text may have defaults of fields that the reader does not know. */
static void rewrite_document(const struct view *v, struct row *r, struct unit_lists *lists)
{
    struct slice name;
    enum document_kind kind;
    if ((r->table->id != TABLE_DOCUMENT && r->table->id != TABLE_POLICY) ||
        !document_row_of(r, &kind, &name))
        return;
    bytes_clear(&lists->document);
    document_write_at(view_document_by_name(v, kind, name)->document, lists->reader,
                      &lists->document);
    document_row_text(r)->b = bytes_slice(&lists->document);
}

static void put_table(struct catalogue *c, enum table_id id, sqlite3_stmt *const *query,
                      struct unit_lists *lists)
{
    char sql[64];
    (void)snprintf(sql, sizeof sql, "SELECT * FROM %s", table_of(id)->name);
    sqlite3_stmt *st = rows_query(&c->rows, sql);
    while (rows_step(st)) {
        struct row r;
        rows_column_row(st, id, &r);
        if (!is_unit(&r) || is_of_site_link(c, &r))
            continue;
        struct json_writer *w =
            state_of_row(&r)->level > lists->reader ? &lists->later : &lists->known;
        rewrite_document(cat_view(c), &r, lists);
        saved_unit_begin(w, &r);
        put_parts(w, &r, query);
        if (id == TABLE_TOPIC) {
            const struct view_topic *t = view_topic_live(cat_view(c), r.cell[TOPIC_NAME].b);
            json_member_int(w, "partitions", t->partitions_n);
            json_member_int(w, "replicas", partition_replicas_wanted(&t->partition[0]));
            put_identity(w, t);
            put_link(w, cat_view(c)->level, t);
            json_member_bool(w, ORIGIN_SAVED, view_topic_comes_from_earlier(cat_view(c), t));
        }
        put_webhook_origin(w, cat_view(c), &r);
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

static void put_units(struct catalogue *c, enum view_level reader, struct bytes *out)
{
    sqlite3_stmt *query[TABLE_ID_END] = {0};
    struct bytes later = {0};
    /* Releases before 0.3.0 ignore all units. */
    struct unit_lists lists = {.reader = reader > VIEW_LEVEL_THIRD ? reader : VIEW_LEVEL_THIRD};
    bytes_add_str(out, ",\"state\":");
    json_writer_init(&lists.known, out);
    json_begin_array(&lists.known);
    json_writer_init(&lists.later, &later);
    json_begin_array(&lists.later);
    for (const enum table_id *id = state_tables; *id; id++)
        query[*id] = query_parts(c, *id);
    for (const enum table_id *id = state_tables; *id; id++)
        if (has_units(*id) && rows_has_table(&c->rows, *id))
            put_table(c, *id, query, &lists);
    for (const enum table_id *id = state_tables; *id; id++)
        sqlite3_finalize(query[*id]);
    json_end_array(&lists.known);
    json_end_array(&lists.later);
    bytes_add_str(out, ",\"later_state\":");
    bytes_add_slice(out, bytes_slice(&later));
    bytes_free(&later);
    bytes_free(&lists.document);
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

int catalogue_save(struct catalogue *c, struct bytes *out, struct err *err)
{
    return catalogue_save_for(c, (struct archive_readers){.command = VIEW_LEVEL_LAST}, out, err);
}

int catalogue_save_for(struct catalogue *c, struct archive_readers readers, struct bytes *out,
                       struct err *err)
{
    if (catalogue_is_applying(c))
        return err_set(err, ERR_UNAVAILABLE, "a change of the catalogue is being applied");
    int rc = catalogue_export(c, out, err);
    if (rc != 0)
        return rc;
    out->n--; /* remove the closing brace */
    if (cat_view(c)->edition != EDITION_NONE)
        bytes_printf(out, ",\"edition_since_ms\":%lld", (long long)cat_view(c)->upgraded_ms);
    put_pseudonym_stamp(cat_view(c), out);
    put_restoring(cat_view(c), out);
    put_erasures(cat_view(c), out);
    origin_save_groups(cat_view(c), out);
    enum view_level needed = view_newest_feature(cat_view(c)).level;
    needed = needed > readers.oldest ? needed : readers.oldest;
    bytes_printf(out, ",\"releases\":{\"cluster\":\"%s\",\"command\":\"%s\",\"needed\":\"%s\"}",
                 level_release(cat_view(c)->level), level_release(readers.command),
                 level_release(needed));
    put_units(c, needed, out);
    bytes_add_u8(out, '}');
    return 0;
}
