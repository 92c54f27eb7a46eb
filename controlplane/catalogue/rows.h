/* The tables of state.def as descriptors, and logical rows: what facts carry, what is written
 * and what the digest covers. Internal to the room. */
#ifndef CATALOGUE_ROWS_H
#define CATALOGUE_ROWS_H

#include "base/arena.h"
#include "base/bytes.h"
#include "base/map.h"
#include "catalogue/limits.h"

#include <sqlite3.h>

#define CATALOGUE_SCHEMA_VERSION 2

enum table_id {
#define COLUMNS(key, number, ...) TABLE_##key = (number),
#include "catalogue/state.def"
    TABLE_ID_END = TABLE_CHANGE + 1,
    /* Each of these begins a group of tables that is created by the first write into one of them,
     * so that nodes of the first release can read images and entries until all nodes are newer. */
    TABLE_LATER = TABLE_SUBJECT,
    TABLE_NEWER = TABLE_DOCUMENT
};

/* Cells of each table's row in order, without rev. */
#define SQL_INT(cell, name)               COLUMN('i', cell, #name)
#define SQL_TEXT(cell, name)              COLUMN('t', cell, #name)
#define SQL_BLOB(cell, name)              COLUMN('b', cell, #name)
#define COLUMN(type, cell, name)          cell
#define COLUMNS(key, number, keys_n, ...) enum { __VA_ARGS__ };
#include "catalogue/state.def"
#undef COLUMN

struct column {
    const char *name;
    char type; /* i integer, t text, b blob */
};

struct table {
    enum table_id id;
    const char *name;
    const struct column *column; /* keys first */
    unsigned keys_n, cells_n;
};
const struct table *table_of(unsigned id); /* NULL: unknown */

struct cell {
    int64_t i;
    struct slice b; /* text and blob */
};

struct row {
    const struct table *table;
    uint64_t rev;
    struct cell cell[CATALOGUE_ROW_CELLS_MAX];
};

/* A row to fill: table set, the rest zero. */
struct row row_new(enum table_id id);

/* Appends the cells [from, to) as zigzag varints and length-prefixed bytes. */
void row_write_cells(const struct row *r, unsigned from, unsigned to, struct bytes *out);
/* Reads them back, slices borrowed from *p; false when truncated or out of form. */
bool row_read_cells(struct row *r, unsigned from, unsigned to, const uint8_t **p,
                    const uint8_t *end);

/* SQLite's hold on the rows: one connection, statements prepared once. */
struct rows {
    sqlite3 *db;
    sqlite3_stmt *get[TABLE_ID_END], *put[TABLE_ID_END], *add[TABLE_ID_END];
    sqlite3_stmt *del[TABLE_ID_END], *rev[TABLE_ID_END], *update[TABLE_ID_END];
    uint64_t digest[4];     /* sum over rows of BLAKE2b-256(row), four lanes modulo 2^64 */
    struct bytes scratch;   /* one row as the digest reads it */
    uint64_t written;       /* and deleted */
    bool later;             /* the tables from TABLE_LATER on are there */
    bool newer;             /* so are those from TABLE_NEWER on */
    sqlite3_stmt *versions; /* of one subject */
    struct map *kept;       /* owned: SQL -> statement; NULL: rows_query_kept was not called */
};

/* All of these end the process when SQLite fails for a reason of its own (memory): the state would
 * be wrong. */
void rows_open(struct rows *s);
void rows_close(struct rows *s);
void rows_make_later(struct rows *s); /* the tables from TABLE_LATER to TABLE_NEWER */
void rows_make_newer(struct rows *s); /* those from TABLE_NEWER on */
bool rows_has_table(const struct rows *s, enum table_id id);
/* Sets later and newer by what is in the database. */
void rows_find_later(struct rows *s);
void rows_exec(struct rows *s, const char *sql);
/* A statement for a query of the caller's; finalise it. */
sqlite3_stmt *rows_query(struct rows *s, const char *sql);
/* Likewise, but prepared only once, for the checks that tests run after every entry; reset it. */
sqlite3_stmt *rows_query_kept(struct rows *s, const char *sql);
bool rows_step(sqlite3_stmt *st); /* true: a row */

/* Reads the row whose key cells stand in *r; the rest is copied into the arena. false: absent. */
bool rows_get(struct rows *s, struct row *r, struct arena *a);
/* The rows of relations change every few seconds, and nothing waits for them or copies them. An
 * entry that only saves one does not advance the version, and so has no audit record. They are left
 * out of the digest, which nodes compare by version, and their `rev` is the entry's Raft index. */
#define META_RELATION "relation/"
static inline bool row_is_unversioned(const struct row *r)
{
    return r->table->id == TABLE_META &&
           slice_starts(r->cell[META_NAME].b, SLICE_LIT(META_RELATION));
}
/* Only rev of that row; 0: absent. */
uint64_t rows_rev(struct rows *s, struct row *r);
/* Writes with r->rev; keeps the digest. */
void rows_put(struct rows *s, const struct row *r);
/* As rows_put, but faster, if the caller knows the stored row. Returns false and writes nothing if
 * no row has the key and revision of `old`. */
bool rows_update(struct rows *s, const struct row *old, const struct row *r);
void rows_delete(struct rows *s, const struct row *r); /* absent is allowed */
/* Row of a "SELECT * FROM table" statement, slices borrowed until the next step. */
void rows_column_row(sqlite3_stmt *st, enum table_id id, struct row *out);
/* The digest over all rows, from scratch. */
void rows_digest(struct rows *s, uint64_t out[4]);

struct slice rows_column_slice(sqlite3_stmt *st, int column);
void rows_bind_slice(sqlite3_stmt *st, int index, struct slice s, bool text);

#endif
