/* Reads the items of a value that is known to be valid. Internal to the module. */
#ifndef MSGPACK_ITEM_H
#define MSGPACK_ITEM_H

#include "base/codec.h"

/* The order matters: from ITEM_STRING on, `n` bytes follow the head. */
enum item_kind {
    ITEM_NIL,
    ITEM_FALSE,
    ITEM_TRUE,
    ITEM_UINT,
    ITEM_INT,
    ITEM_FLOAT,
    ITEM_DOUBLE,
    ITEM_ARRAY,
    ITEM_MAP,
    ITEM_STRING,
    ITEM_BINARY,
    ITEM_EXT, /* the first byte is its type */
};

struct item {
    enum item_kind kind;
    uint64_t n;       /* a number's bits, a count or a length */
    const uint8_t *p; /* after the head */
};

static inline struct item marked_item(const uint8_t *p)
{
    /* For the bytes from 0xc0: the kind, and the size of the number that follows. */
    static const uint8_t heads[32][2] = {
        {ITEM_NIL, 0},    {ITEM_NIL, 0},    {ITEM_FALSE, 0},  {ITEM_TRUE, 0},  {ITEM_BINARY, 1},
        {ITEM_BINARY, 2}, {ITEM_BINARY, 4}, {ITEM_EXT, 1},    {ITEM_EXT, 2},   {ITEM_EXT, 4},
        {ITEM_FLOAT, 4},  {ITEM_DOUBLE, 8}, {ITEM_UINT, 1},   {ITEM_UINT, 2},  {ITEM_UINT, 4},
        {ITEM_UINT, 8},   {ITEM_INT, 1},    {ITEM_INT, 2},    {ITEM_INT, 4},   {ITEM_INT, 8},
        {ITEM_EXT, 0},    {ITEM_EXT, 0},    {ITEM_EXT, 0},    {ITEM_EXT, 0},   {ITEM_EXT, 0},
        {ITEM_STRING, 1}, {ITEM_STRING, 2}, {ITEM_STRING, 4}, {ITEM_ARRAY, 2}, {ITEM_ARRAY, 4},
        {ITEM_MAP, 2},    {ITEM_MAP, 4}};
    size_t size = heads[*p - 0xc0][1];
    struct item item = {(enum item_kind)heads[*p - 0xc0][0], 0, p + 1 + size};
    if (item.kind == ITEM_INT && p[1] >= 0x80)
        item.n = UINT64_MAX;
    if (size == 8)
        item.n = be64_get(p + 1);
    for (size_t i = 1; i <= size % 8; i++)
        item.n = item.n << 8 | p[i];
    if (item.kind == ITEM_EXT)
        item.n = 1 + (size ? item.n : UINT64_C(1) << (*p - 0xd4));
    return item;
}

static inline struct item item_at(const uint8_t *p)
{
    if (*p >= 0xa0 && *p < 0xc0)
        return (struct item){ITEM_STRING, *p & 0x1fu, p + 1};
    if (*p < 0x80 || *p >= 0xe0)
        return (struct item){ITEM_INT, (uint64_t)(int8_t)*p, p + 1};
    if (*p < 0xa0)
        return (struct item){*p < 0x90 ? ITEM_MAP : ITEM_ARRAY, *p & 0x0fu, p + 1};
    return marked_item(p);
}

static inline const uint8_t *after_item(struct item item)
{
    return item.p + (item.kind >= ITEM_STRING ? item.n : 0);
}

/* Skips a value with all its parts, and adds their number to *items. */
static inline const uint8_t *after_value(const uint8_t *p, size_t *items)
{
    for (uint64_t to_skip = 1; to_skip > 0; to_skip--, ++*items) {
        if ((*p & 0xe0) == 0xa0) { /* most items are short strings */
            p += 1 + (*p & 0x1f);
            continue;
        }
        struct item item = item_at(p);
        to_skip += item.kind == ITEM_MAP ? 2 * item.n : item.kind == ITEM_ARRAY ? item.n : 0;
        p = after_item(item);
    }
    return p;
}

#endif
