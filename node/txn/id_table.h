/* A sorted table of names with short values, for millions of entries. The entries are packed into
 * blocks, so one takes little more than its bytes, and no operation touches more than two blocks.
 * A scan can resume after any name, whatever has changed meanwhile. */
#ifndef TXN_ID_TABLE_H
#define TXN_ID_TABLE_H

#include "base/slice.h"

enum { ID_TABLE_VALUE_MAX_BYTES = 255 };

/* Zero-initialize. */
struct id_table {
    struct id_block **block; /* owned; in order, and none is empty */
    size_t blocks_n, blocks_cap;
    size_t n;
};

/* A cursor, and the slices that any function returns, are valid until the table changes. */
struct id_cursor {
    size_t block, at;
    struct slice name, value;
};

void id_table_free(struct id_table *t);
struct slice id_table_get(const struct id_table *t, struct slice name); /* NULL: absent */
/* A NULL value removes the entry. Neither slice may point into the table. */
void id_table_put(struct id_table *t, struct slice name, struct slice value);
/* id_table_next then returns the entries whose names are greater than `name`. */
struct id_cursor id_table_after(const struct id_table *t, struct slice name);
bool id_table_next(const struct id_table *t, struct id_cursor *c);
/* The memory of an entry, with its part of the unused space in and between blocks. */
uint64_t id_table_entry_bytes(size_t name_bytes, size_t value_bytes);

#endif
