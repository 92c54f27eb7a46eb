#include "txn/id_table.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"

#include <string.h>

enum {
    BLOCK_MAX_BYTES = 2048, /* a larger block is split, unless it has only one entry */
    BLOCK_STEP_BYTES = 128, /* blocks have few sizes, so that freed ones are reused */
    HEAD_BYTES = 3,
};

/* Each entry has the name's length (2 bytes), the value's length (1), the name and the value. */
struct id_block {
    uint32_t n;
    uint8_t data[];
};

static struct slice name_at(const struct id_block *b, size_t at)
{
    return slice_of(b->data + at + HEAD_BYTES, be16_get(b->data + at));
}

static struct slice value_at(const struct id_block *b, size_t at)
{
    struct slice name = name_at(b, at);
    return slice_of(name.p + name.n, b->data[at + 2]);
}

static size_t size_at(const struct id_block *b, size_t at)
{
    return (size_t)HEAD_BYTES + be16_get(b->data + at) + b->data[at + 2];
}

static size_t capacity_for(size_t n)
{
    return (sizeof(struct id_block) + n + BLOCK_STEP_BYTES - 1) / BLOCK_STEP_BYTES *
           BLOCK_STEP_BYTES;
}

uint64_t id_table_entry_bytes(size_t name_bytes, size_t value_bytes)
{
    return (HEAD_BYTES + name_bytes + value_bytes) * 5 / 4;
}

void id_table_free(struct id_table *t)
{
    for (size_t i = 0; i < t->blocks_n; i++)
        mem_free(t->block[i]);
    mem_free(t->block);
    *t = (struct id_table){0};
}

/* ---- searching ---- */

/* Sets the cursor to where the name is or belongs. Returns true if it is there. */
static bool locate(const struct id_table *t, struct slice name, struct id_cursor *c)
{
    size_t low = 0, high = t->blocks_n;
    while (high - low > 1) {
        size_t middle = low + (high - low) / 2;
        if (slice_cmp(name_at(t->block[middle], 0), name) <= 0)
            low = middle;
        else
            high = middle;
    }
    *c = (struct id_cursor){.block = low};
    for (; t->blocks_n > 0 && c->at < t->block[low]->n; c->at += size_at(t->block[low], c->at)) {
        int order = slice_cmp(name_at(t->block[low], c->at), name);
        if (order >= 0)
            return order == 0;
    }
    return false;
}

struct slice id_table_get(const struct id_table *t, struct slice name)
{
    struct id_cursor c;
    return locate(t, name, &c) ? value_at(t->block[c.block], c.at) : SLICE_NULL;
}

struct id_cursor id_table_after(const struct id_table *t, struct slice name)
{
    struct id_cursor c;
    if (locate(t, name, &c))
        c.at += size_at(t->block[c.block], c.at);
    return c;
}

bool id_table_next(const struct id_table *t, struct id_cursor *c)
{
    if (c->block < t->blocks_n && c->at == t->block[c->block]->n)
        *c = (struct id_cursor){.block = c->block + 1};
    if (c->block >= t->blocks_n)
        return false;
    const struct id_block *b = t->block[c->block];
    c->name = name_at(b, c->at);
    c->value = value_at(b, c->at);
    c->at += size_at(b, c->at);
    return true;
}

/* ---- changing ---- */

static void block_insert(struct id_table *t, size_t index, struct slice entries)
{
    struct id_block *b = mem_alloc(capacity_for(entries.n));
    b->n = (uint32_t)entries.n;
    memcpy(b->data, entries.p, entries.n);
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    MEM_ROOM(t->block, t->blocks_n, t->blocks_cap, 16);
    memmove(t->block + index + 1, t->block + index,
            (t->blocks_n++ - index) * sizeof(struct id_block *));
    t->block[index] = b;
}

static void block_remove(struct id_table *t, size_t index)
{
    mem_free(t->block[index]);
    memmove(t->block + index, t->block + index + 1,
            (--t->blocks_n - index) * sizeof(struct id_block *));
}

/* Replaces old_n bytes at `at` by room for new_n. Returns the block, which may have moved. */
static struct id_block *block_splice(struct id_table *t, size_t index, size_t at, size_t old_n,
                                     size_t new_n)
{
    struct id_block *b = t->block[index];
    size_t n = b->n - old_n + new_n, before = capacity_for(b->n), after = capacity_for(n);
    if (after > before)
        b = mem_realloc(b, after);
    memmove(b->data + at + new_n, b->data + at + old_n, b->n - at - old_n);
    if (after < before)
        b = mem_realloc(b, after);
    b->n = (uint32_t)n;
    return t->block[index] = b;
}

static void block_split(struct id_table *t, size_t index)
{
    const struct id_block *b = t->block[index];
    size_t at = size_at(b, 0);
    while (at < b->n / 2 && at + size_at(b, at) < b->n)
        at += size_at(b, at);
    if (at == b->n)
        return;
    block_insert(t, index + 1, slice_of(b->data + at, b->n - at));
    block_splice(t, index, at, b->n - at, 0);
}

void id_table_put(struct id_table *t, struct slice name, struct slice value)
{
    ASSERT(name.n <= UINT16_MAX && value.n <= ID_TABLE_VALUE_MAX_BYTES);
    struct id_cursor c;
    bool exists = locate(t, name, &c);
    if (!exists && !value.p)
        return;
    if (t->blocks_n == 0)
        block_insert(t, 0, SLICE_LIT(""));
    struct id_block *b =
        block_splice(t, c.block, c.at, exists ? size_at(t->block[c.block], c.at) : 0,
                     value.p ? HEAD_BYTES + name.n + value.n : 0);
    t->n = t->n - exists + (value.p != NULL);
    if (value.p) {
        be16_put(b->data + c.at, (uint16_t)name.n);
        b->data[c.at + 2] = (uint8_t)value.n;
        memcpy(b->data + c.at + HEAD_BYTES, name.p, name.n);
        memcpy(b->data + c.at + HEAD_BYTES + name.n, value.p, value.n);
    }
    if (b->n == 0)
        block_remove(t, c.block);
    else if (b->n > BLOCK_MAX_BYTES)
        block_split(t, c.block);
}
