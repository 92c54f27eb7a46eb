#include "catalogue/standby/site_copy.h"

#include "base/mem.h"

/* Rows that change during a copy arrive again. */
enum { COPY_MAX_BYTES = 2 * CATALOGUE_STATE_MAX_BYTES };

struct site_copy *site_copy_new(bool is_full, uint64_t seed)
{
    struct site_copy *copy = MEM_NEW(struct site_copy);
    copy->is_full = is_full;
    map_init(&copy->by_key, seed);
    arena_init(&copy->arena, 0);
    return copy;
}

void site_copy_free(struct site_copy *copy)
{
    if (!copy)
        return;
    map_free(&copy->by_key);
    bytes_free(&copy->key);
    arena_free(&copy->arena);
    mem_free(copy->row);
    mem_free(copy);
}

static bool unpack_row(struct unpack *u, struct row *r)
{
    *r = copied_key_unpack(u);
    bool exists = unpack_bool(u);
    if (exists && !u->failed)
        u->failed = !row_read_cells(r, r->table->keys_n, r->table->cells_n, &u->p, u->end);
    return exists;
}

bool site_copy_read(const struct slice *encoded, struct row *out)
{
    struct unpack u = unpack_of(*encoded);
    return unpack_row(&u, out);
}

/* Leaves the key in copy->key. */
static struct slice *find(struct site_copy *copy, const struct row *key)
{
    bytes_clear(&copy->key);
    copied_key_pack(&copy->key, key);
    return map_get(&copy->by_key, bytes_slice(&copy->key));
}

const struct slice *site_copy_find(struct site_copy *copy, const struct row *key)
{
    return find(copy, key);
}

static struct slice *find_or_add(struct site_copy *copy, const struct row *key)
{
    struct slice *row = find(copy, key);
    if (row)
        return row;
    row = arena_zalloc(&copy->arena, 1, sizeof *row);
    map_put(&copy->by_key, bytes_slice(&copy->key), row);
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    MEM_ROOM(copy->row, copy->n, copy->cap, 64);
    copy->row[copy->n++] = row;
    return row;
}

void site_copy_delete_unless_known(struct site_copy *copy, const struct row *key)
{
    struct slice *row = find_or_add(copy, key);
    if (row->n > 0)
        return;
    pack_u64(&copy->key, false);
    *row = arena_copy(&copy->arena, bytes_slice(&copy->key));
}

int site_copy_add(struct site_copy *copy, const struct site_page *page, struct err *err)
{
    copy->size_bytes += page->rows.n;
    copy->awaits = site_cursor_hash(&page->next);
    if (copy->size_bytes > COPY_MAX_BYTES)
        return err_set(err, ERR_LIMIT, "the copy of the catalogue exceeds %d bytes",
                       COPY_MAX_BYTES);
    for (struct unpack u = unpack_of(arena_copy(&copy->arena, page->rows)); u.p != u.end;) {
        const uint8_t *from = u.p;
        struct row r;
        bool exists = unpack_row(&u, &r);
        if (u.failed || !(row_is_copied(&r) || r.table->id == TABLE_PARTITION) ||
            (exists && !copied_row_is_valid(&r)))
            return err_set(err, ERR_INVALID, "the primary has sent an invalid row of the table %s",
                           r.table->name);
        *find_or_add(copy, &r) = slice_of(from, (size_t)(u.p - from));
    }
    return 0;
}
