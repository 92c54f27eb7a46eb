#include "catalogue/rows.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/log.h"
#include "base/mem.h"

#include <sodium.h>
#include <stdio.h>

#define COLUMN(type, cell, name)                                                                   \
    {                                                                                              \
        name, type                                                                                 \
    }
#define COLUMNS(key, number, keys, ...) static const struct column columns_##key[] = {__VA_ARGS__};
#include "catalogue/state.def"

static const struct table tables[TABLE_ID_END] = {
#define TABLE(key, sql_name, ...) [TABLE_##key].id = TABLE_##key, [TABLE_##key].name = (sql_name),
#define COLUMNS(key, number, keys, ...)                                                            \
    [number].column = columns_##key, [number].keys_n = (keys),                                     \
    [number].cells_n = sizeof columns_##key / sizeof(struct column),
#include "catalogue/state.def"
};

/* The position in Raft's log and the head of the audit chain. Its one row is outside the digest,
 * which it stores when a snapshot is taken. */
static const char head_sql[] =
    "CREATE TABLE head(one INTEGER PRIMARY KEY CHECK(one=1), schema INTEGER NOT NULL,"
    " version INTEGER NOT NULL, applied INTEGER NOT NULL, audit_seq INTEGER NOT NULL,"
    " audit_hash BLOB NOT NULL, digest BLOB NOT NULL) STRICT;";

/* The indexes that are created after each table. The order determines the pages of an image. */
static const char *const index_sql[TABLE_ID_END] = {
    [TABLE_KEY] = "CREATE INDEX producer_key_producer ON producer_key(producer, position);"
                  "CREATE INDEX producer_key_public ON producer_key(public_key);",
    [TABLE_LATER - 1] =
        "CREATE INDEX topic_history_schema ON topic_history(schema) WHERE length(schema)>0;"
        "CREATE INDEX topic_history_examples ON topic_history(examples) WHERE length(examples)>0;"
        "CREATE INDEX idempotency_rev ON idempotency(rev);"
        "CREATE INDEX topic_deleted_rev ON topic_deleted(rev);",
    [TABLE_SCHEMA] = "CREATE INDEX schema_text ON schema(text) WHERE length(text)>0;",
};

static void create_tables(struct rows *s, enum table_id from, enum table_id end)
{
    struct bytes sql = {0};
    for (const struct table *t = tables + from; t < tables + end; t++) {
        const struct column *c = t->column;
        bytes_printf(&sql, "CREATE TABLE %s(", t->name);
        for (unsigned i = 0; i < t->cells_n; i++)
            bytes_printf(&sql, "%s%s %s NOT NULL, ", i == t->keys_n ? "rev INTEGER NOT NULL, " : "",
                         c[i].name,
                         c[i].type == 'i' ? "INTEGER" : (c[i].type == 't' ? "TEXT" : "BLOB"));
        for (unsigned i = 0; i < t->keys_n; i++)
            bytes_printf(&sql, "%s%s", i ? ", " : "PRIMARY KEY(", c[i].name);
        bytes_printf(&sql, ")) STRICT%s;%s", c[0].type == 'i' ? "" : ", WITHOUT ROWID",
                     index_sql[t->id] ? index_sql[t->id] : "");
    }
    rows_exec(s, bytes_cstr(&sql));
    bytes_free(&sql);
}

const struct table *table_of(unsigned id)
{
    return id >= 1 && id < TABLE_ID_END ? &tables[id] : NULL;
}

struct row row_new(enum table_id id)
{
    return (struct row){.table = table_of(id)};
}

void row_write_cells(const struct row *r, unsigned from, unsigned to, struct bytes *out)
{
    for (unsigned i = from; i < to; i++) {
        bool integer = r->table->column[i].type == 'i';
        bytes_reserve(out, 10);
        out->n +=
            varint_put(out->p + out->n, integer ? zigzag_encode(r->cell[i].i) : r->cell[i].b.n);
        if (!integer)
            bytes_add_slice(out, r->cell[i].b);
    }
}

bool row_read_cells(struct row *r, unsigned from, unsigned to, const uint8_t **p,
                    const uint8_t *end)
{
    for (unsigned i = from; i < to; i++) {
        uint64_t v;
        size_t n = varint_get(*p, end, 10, &v);
        if (n == 0)
            return false;
        *p += n;
        if (r->table->column[i].type == 'i') {
            r->cell[i].i = zigzag_decode(v);
            continue;
        }
        if (v > (uint64_t)(end - *p))
            return false;
        r->cell[i].b = slice_of(*p, (size_t)v);
        *p += v;
    }
    return true;
}

/* --- tables that came later ----------------------------------------------------------------------
 */

static bool is_absent(const struct rows *s, enum table_id id)
{
    return id >= TABLE_LATER && !(id >= TABLE_NEWER ? s->newer : s->later);
}

bool rows_has_table(const struct rows *s, enum table_id id)
{
    return !is_absent(s, id);
}

void rows_make_later(struct rows *s)
{
    create_tables(s, TABLE_LATER, TABLE_NEWER);
    s->later = true;
}

void rows_make_newer(struct rows *s)
{
    create_tables(s, TABLE_NEWER, TABLE_ID_END);
    s->newer = true;
}

static bool has_table(sqlite3 *db, enum table_id id)
{
    sqlite3_stmt *st = NULL;
    bool has = sqlite3_prepare_v2(db, "SELECT 1 FROM sqlite_schema WHERE name=?1", -1, &st, NULL) ==
                   SQLITE_OK &&
               sqlite3_bind_text(st, 1, tables[id].name, -1, SQLITE_STATIC) == SQLITE_OK &&
               sqlite3_step(st) == SQLITE_ROW;
    sqlite3_finalize(st);
    return has;
}

void rows_find_later(struct rows *s)
{
    s->later = has_table(s->db, TABLE_LATER);
    s->newer = has_table(s->db, TABLE_NEWER);
}

/* --- the digest ---------------------------------------------------------------------------------
 */

static void digest_row(struct bytes *b, const struct row *r, uint64_t out[4])
{
    bytes_clear(b);
    bytes_add_u8(b, (uint8_t)r->table->id);
    bytes_add_be64(b, r->rev);
    row_write_cells(r, 0, r->table->cells_n, b);
    uint8_t h[32];
    crypto_generichash(h, sizeof h, b->p, b->n, NULL, 0);
    for (int i = 0; i < 4; i++)
        out[i] = be64_get(h + 8 * i);
}

static void digest_add(struct rows *s, uint64_t digest[4], const struct row *r, bool minus)
{
    uint64_t h[4];
    if (row_is_unversioned(r))
        return;
    digest_row(&s->scratch, r, h);
    for (int i = 0; i < 4; i++)
        digest[i] += minus ? 0 - h[i] : h[i];
}

void rows_digest(struct rows *s, uint64_t out[4])
{
    memset(out, 0, 4 * sizeof out[0]);
    for (unsigned id = 1; id < TABLE_ID_END; id++) {
        char sql[64];
        if (is_absent(s, (enum table_id)id))
            continue;
        snprintf(sql, sizeof sql, "SELECT * FROM %s", tables[id].name);
        sqlite3_stmt *st = s->kept ? rows_query_kept(s, sql) : rows_query(s, sql);
        while (rows_step(st)) {
            struct row r;
            rows_column_row(st, (enum table_id)id, &r);
            digest_add(s, out, &r, false);
        }
        (s->kept ? sqlite3_reset : sqlite3_finalize)(st);
    }
}

/* --- SQLite -------------------------------------------------------------------------------------
 */

static _Noreturn void fail(struct rows *s, const char *what)
{
    log_event(LOG_ERROR, "catalogue", "sqlite failed", LOG_T("what", what),
              LOG_T("why", s->db ? sqlite3_errmsg(s->db) : "out of memory"));
    check_failed(__FILE__, __LINE__, what);
}

void rows_exec(struct rows *s, const char *sql)
{
    if (sqlite3_exec(s->db, sql, NULL, NULL, NULL) != SQLITE_OK)
        fail(s, sql);
}

sqlite3_stmt *rows_query(struct rows *s, const char *sql)
{
    sqlite3_stmt *st = NULL;
    if (sqlite3_prepare_v3(s->db, sql, -1, 0, &st, NULL) != SQLITE_OK)
        fail(s, sql);
    return st;
}

sqlite3_stmt *rows_query_kept(struct rows *s, const char *sql)
{
    if (!s->kept) {
        s->kept = MEM_NEW(struct map);
        map_init(s->kept, 0);
    }
    sqlite3_stmt *st = map_get(s->kept, slice_str(sql));
    if (!st) {
        st = rows_query(s, sql);
        map_put(s->kept, slice_str(sql), st);
    }
    return st;
}

bool rows_step(sqlite3_stmt *st)
{
    int rc = sqlite3_step(st);
    if (rc != SQLITE_ROW && rc != SQLITE_DONE) {
        log_event(LOG_ERROR, "catalogue", "sqlite failed", LOG_T("what", sqlite3_sql(st)),
                  LOG_T("why", sqlite3_errmsg(sqlite3_db_handle(st))));
        check_failed(__FILE__, __LINE__, "sqlite3_step");
    }
    return rc == SQLITE_ROW;
}

struct slice rows_column_slice(sqlite3_stmt *st, int column)
{
    const void *p = sqlite3_column_blob(st, column);
    return slice_of(p ? p : "", (size_t)sqlite3_column_bytes(st, column));
}

void rows_bind_slice(sqlite3_stmt *st, int index, struct slice v, bool text)
{
    const void *p = v.n ? (const void *)v.p : "";
    int rc = text ? sqlite3_bind_text64(st, index, p, v.n, SQLITE_STATIC, SQLITE_UTF8)
                  : sqlite3_bind_blob64(st, index, p, v.n, SQLITE_STATIC);
    ASSERT(rc == SQLITE_OK);
}

void rows_open(struct rows *s)
{
    *s = (struct rows){0};
    int flags =
        SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_MEMORY | SQLITE_OPEN_NOMUTEX;
    if (sqlite3_open_v2(":memory:", &s->db, flags, NULL) != SQLITE_OK)
        fail(s, "open");
    /* Lookaside would hold 48 KB for nothing; sorters stay in memory: there is no file. */
    sqlite3_db_config(s->db, SQLITE_DBCONFIG_LOOKASIDE, NULL, 0, 0);
    /* Nothing is ever rolled back: what fails ends the process. */
    rows_exec(s, "PRAGMA temp_store=MEMORY; PRAGMA journal_mode=OFF;");
    rows_exec(s, head_sql);
    create_tables(s, TABLE_META, TABLE_LATER);
}

void rows_close(struct rows *s)
{
    for (unsigned i = 0; i < TABLE_ID_END; i++) {
        sqlite3_finalize(s->get[i]);
        sqlite3_finalize(s->put[i]);
        sqlite3_finalize(s->add[i]);
        sqlite3_finalize(s->del[i]);
        sqlite3_finalize(s->rev[i]);
        sqlite3_finalize(s->update[i]);
    }
    sqlite3_finalize(s->versions);
    for (struct map_iter it = {0}; s->kept && map_next(s->kept, &it);)
        sqlite3_finalize(it.value);
    if (s->kept)
        map_free(s->kept);
    mem_free(s->kept);
    bytes_free(&s->scratch);
    int rc = sqlite3_close(s->db);
    ASSERT(rc == SQLITE_OK);
    *s = (struct rows){0};
}

static sqlite3_stmt *prepare(struct rows *s, sqlite3_stmt **slot, const char *sql)
{
    if (!*slot && sqlite3_prepare_v3(s->db, sql, -1, SQLITE_PREPARE_PERSISTENT, slot, NULL))
        fail(s, sql);
    return *slot;
}

static sqlite3_stmt *keyed(struct rows *s, sqlite3_stmt **slot, const char *verb,
                           const struct row *r)
{
    const struct table *t = r->table;
    if (!*slot) {
        char sql[160];
        if (t->keys_n == 1)
            snprintf(sql, sizeof sql, "%s FROM %s WHERE %s=?1", verb, t->name, t->column[0].name);
        else
            snprintf(sql, sizeof sql, "%s FROM %s WHERE %s=?1 AND %s=?2", verb, t->name,
                     t->column[0].name, t->column[1].name);
        prepare(s, slot, sql);
    }
    for (unsigned i = 0; i < t->keys_n; i++) {
        if (t->column[i].type == 'i')
            sqlite3_bind_int64(*slot, (int)i + 1, r->cell[i].i);
        else
            rows_bind_slice(*slot, (int)i + 1, r->cell[i].b, t->column[i].type == 't');
    }
    return *slot;
}

void rows_column_row(sqlite3_stmt *st, enum table_id id, struct row *out)
{
    const struct table *t = table_of(id);
    *out = (struct row){.table = t};
    out->rev = (uint64_t)sqlite3_column_int64(st, (int)t->keys_n);
    for (unsigned i = 0; i < t->cells_n; i++) {
        int column = (int)(i < t->keys_n ? i : i + 1);
        if (t->column[i].type == 'i')
            out->cell[i].i = sqlite3_column_int64(st, column);
        else
            out->cell[i].b = rows_column_slice(st, column);
    }
}

bool rows_get(struct rows *s, struct row *r, struct arena *a)
{
    if (is_absent(s, r->table->id))
        return false;
    sqlite3_stmt *st = keyed(s, &s->get[r->table->id], "SELECT *", r);
    bool found = rows_step(st);
    if (found) {
        rows_column_row(st, r->table->id, r);
        for (unsigned i = 0; i < r->table->cells_n; i++)
            if (r->table->column[i].type != 'i')
                r->cell[i].b = arena_copy(a, r->cell[i].b);
    }
    sqlite3_reset(st);
    return found;
}

uint64_t rows_rev(struct rows *s, struct row *r)
{
    if (is_absent(s, r->table->id))
        return 0;
    sqlite3_stmt *st = keyed(s, &s->rev[r->table->id], "SELECT rev", r);
    uint64_t rev = 0;
    if (rows_step(st))
        rev = (uint64_t)sqlite3_column_int64(st, 0);
    sqlite3_reset(st);
    return rev;
}

/* Takes the stored row, if any, out of the digest. */
static bool digest_forget(struct rows *s, const struct row *r)
{
    if (is_absent(s, r->table->id))
        return false;
    sqlite3_stmt *st = keyed(s, &s->get[r->table->id], "SELECT *", r);
    bool found = rows_step(st);
    if (found) {
        struct row old;
        rows_column_row(st, r->table->id, &old);
        digest_add(s, s->digest, &old, true);
    }
    sqlite3_reset(st);
    return found;
}

/* Does a write mostly make a row that was not there? Then no old one is looked for before. */
static bool mostly_new(const struct table *t)
{
    return t->id != TABLE_PARTITION && t->id != TABLE_NODE && t->id != TABLE_META &&
           t->id != TABLE_SUBJECT;
}

/* Runs a statement whose parameters are the columns in order. False: it changed nothing. */
static bool write_row(struct rows *s, sqlite3_stmt *st, const struct row *r)
{
    const struct table *t = r->table;
    sqlite3_bind_int64(st, (int)t->keys_n + 1, (sqlite3_int64)r->rev);
    for (unsigned i = 0; i < t->cells_n; i++) {
        int index = (int)(i < t->keys_n ? i + 1 : i + 2);
        if (t->column[i].type == 'i')
            sqlite3_bind_int64(st, index, r->cell[i].i);
        else
            rows_bind_slice(st, index, r->cell[i].b, t->column[i].type == 't');
    }
    rows_step(st);
    sqlite3_reset(st);
    return sqlite3_changes(s->db) > 0;
}

/* Writes the row; false: it is there already, and `verb` does not replace it. */
static bool insert(struct rows *s, sqlite3_stmt **slot, const char *verb, const struct row *r)
{
    const struct table *t = r->table;
    if (!*slot) {
        char sql[160];
        int n = snprintf(sql, sizeof sql, "%s INTO %s VALUES(?", verb, t->name);
        for (unsigned i = 0; i < t->cells_n; i++)
            n += snprintf(sql + n, sizeof sql - (size_t)n, ",?");
        snprintf(sql + n, sizeof sql - (size_t)n, ")");
        prepare(s, slot, sql);
    }
    return write_row(s, *slot, r);
}

void rows_put(struct rows *s, const struct row *r)
{
    unsigned id = r->table->id;
    s->written++;
    if (is_absent(s, r->table->id) && id >= TABLE_NEWER)
        rows_make_newer(s);
    else if (is_absent(s, r->table->id))
        rows_make_later(s);
    if (!mostly_new(r->table) || !insert(s, &s->add[id], "INSERT OR IGNORE", r)) {
        digest_forget(s, r);
        insert(s, &s->put[id], "INSERT OR REPLACE", r);
    }
    digest_add(s, s->digest, r, false);
}

/* The parameters are those of write_row, followed by the expected revision. */
static void prepare_update(struct rows *s, const struct table *t)
{
    struct bytes sql = {0};
    bytes_printf(&sql, "UPDATE %s SET rev=?%u", t->name, t->keys_n + 1);
    for (unsigned i = t->keys_n; i < t->cells_n; i++)
        bytes_printf(&sql, ", %s=?%u", t->column[i].name, i + 2);
    bytes_printf(&sql, " WHERE rev=?%u", t->cells_n + 2);
    for (unsigned i = 0; i < t->keys_n; i++)
        bytes_printf(&sql, " AND %s=?%u", t->column[i].name, i + 1);
    prepare(s, &s->update[t->id], bytes_cstr(&sql));
    bytes_free(&sql);
}

bool rows_update(struct rows *s, const struct row *old, const struct row *r)
{
    const struct table *t = r->table;
    if (!s->update[t->id])
        prepare_update(s, t);
    sqlite3_bind_int64(s->update[t->id], (int)t->cells_n + 2, (sqlite3_int64)old->rev);
    if (!write_row(s, s->update[t->id], r))
        return false;
    s->written++;
    digest_add(s, s->digest, old, true);
    digest_add(s, s->digest, r, false);
    return true;
}

void rows_delete(struct rows *s, const struct row *r)
{
    if (!digest_forget(s, r))
        return;
    s->written++;
    sqlite3_stmt *st = keyed(s, &s->del[r->table->id], "DELETE", r);
    rows_step(st);
    sqlite3_reset(st);
}
