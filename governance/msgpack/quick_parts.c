/* What the single pass over MessagePack needs out of order: discriminators and deferred values.
 * The bytes may be malformed. These functions stay within them, and are exact if they are not. */
#include "msgpack/quick.h"

#include "msgpack/item.h"

#include <inttypes.h>
#include <stdio.h>

enum { ITEM_HEAD_BYTES_MAX = 9, ITEM_NEVER_USED = 0xc1 };

/* Reads the item at p, and returns the position after its head and any bytes of its own. */
static inline const uint8_t *take_item(const uint8_t *p, const uint8_t *end, struct item *item)
{
    if (p == end || *p == ITEM_NEVER_USED)
        return NULL;
    if (end - p >= ITEM_HEAD_BYTES_MAX) {
        *item = item_at(p);
    } else {
        uint8_t padded[ITEM_HEAD_BYTES_MAX] = {0};
        memcpy(padded, p, (size_t)(end - p));
        *item = item_at(padded);
        if (item->p - padded > end - p)
            return NULL;
        item->p = p + (item->p - padded);
    }
    return item->kind < ITEM_STRING || item->n <= (size_t)(end - item->p) ? after_item(*item)
                                                                          : NULL;
}

static const uint8_t *skip_items(const uint8_t *p, const uint8_t *end)
{
    struct item item;
    for (uint64_t left = 1; left > 0; left--) {
        if ((p = take_item(p, end, &item)) == NULL)
            return NULL;
        left += item.kind == ITEM_MAP ? 2 * item.n : item.kind == ITEM_ARRAY ? item.n : 0;
    }
    return p;
}

/* Returns the position of the entry's value. A key of another type stands for a name too, so it
 * ends a search. */
static const uint8_t *take_entry_name(const struct quick_reader *q, const uint8_t *p,
                                      struct slice *name)
{
    struct item key;
    if ((p = take_item(p, q->end, &key)) == NULL || key.kind != ITEM_STRING)
        return NULL;
    *name = slice_of(key.p, key.n);
    return p;
}

/* Nested maps are searched again, so the bytes are charged. */
static const uint8_t *pass_entry(struct quick_reader *q, const uint8_t *entry, const uint8_t *value)
{
    const uint8_t *after = skip_items(value, q->end);
    q->p.search_bytes -= (after != NULL ? after : q->end) - entry;
    return q->p.search_bytes >= 0 ? after : NULL;
}

/* The position of the member's value in the map at p, or NULL. */
static const uint8_t *find_entry(struct quick_reader *q, const uint8_t *p, struct slice name,
                                 bool *is_absent)
{
    struct item map;
    struct slice key;
    if ((p = take_item(p, q->end, &map)) == NULL || map.kind != ITEM_MAP)
        return NULL;
    for (uint64_t left = map.n; left > 0; left--) {
        const uint8_t *value = take_entry_name(q, p, &key);
        if (value == NULL || text_eq(key, name))
            return value;
        if ((p = pass_entry(q, p, value)) == NULL)
            return NULL;
    }
    *is_absent = true;
    return NULL;
}

static const struct plain_object *choose_by_marker(struct quick_reader *q,
                                                   const struct plain_choice *c, const uint8_t *p)
{
    const struct plain_case *found = NULL;
    struct item map;
    struct slice key;
    if ((p = take_item(p, q->end, &map)) == NULL)
        return NULL;
    for (uint64_t left = map.n; left > 0; left--) {
        const uint8_t *value = take_entry_name(q, p, &key);
        if (value == NULL || (p = pass_entry(q, p, value)) == NULL)
            return NULL;
        if (!plain_note_marker(c, key, &found))
            return c->other;
    }
    return found != NULL ? found->object : c->absent;
}

/* The item's key (json/plain.h), or SLICE_NULL. */
static struct slice key_of_item(struct item item, char key[PLAIN_KEY_BYTES_MAX])
{
    if (item.kind == ITEM_STRING && item.n < PLAIN_KEY_BYTES_MAX &&
        utf8_valid(slice_of(item.p, item.n))) {
        key[0] = '"';
        memcpy(key + 1, item.p, item.n);
        return slice_of(key, 1 + item.n);
    }
    if (item.kind <= ITEM_TRUE)
        return slice_str(item.kind == ITEM_NIL    ? "null"
                         : item.kind == ITEM_TRUE ? "true"
                                                  : "false");
    if (item.kind == ITEM_UINT)
        (void)snprintf(key, PLAIN_KEY_BYTES_MAX, "%" PRIu64, item.n);
    else if (item.kind == ITEM_INT)
        (void)snprintf(key, PLAIN_KEY_BYTES_MAX, "%" PRId64, (int64_t)item.n);
    else
        return SLICE_NULL;
    return slice_str(key);
}

const struct plain_object *quick_reader_choose(struct quick_reader *q, const struct plain_choice *c,
                                               const uint8_t *p)
{
    char text[PLAIN_KEY_BYTES_MAX];
    struct item item;
    bool is_absent = false;
    if (c->path_n == 0)
        return choose_by_marker(q, c, p);
    for (uint32_t i = 0; i < c->path_n && p != NULL; i++)
        p = find_entry(q, p, c->path[i], &is_absent);
    if (p == NULL || take_item(p, q->end, &item) == NULL)
        return is_absent ? c->absent : NULL;
    struct slice key = key_of_item(item, text);
    return key.p != NULL ? plain_case_of(c, key) : NULL;
}

/* Does no container of the tape lie within so many others? */
static bool tape_fits_depth(const struct json_doc *doc, uint32_t depth_max)
{
    uint32_t end[MSGPACK_DEPTH_MAX], depth = 0;
    for (uint32_t i = 0; doc->n >= depth_max && i < doc->n; i++) {
        while (depth > 0 && end[depth - 1] <= i)
            depth--;
        if (doc->node[i].type < JSON_ARRAY)
            continue;
        if (depth == depth_max)
            return false;
        end[depth++] = doc->node[i].next;
    }
    return true;
}

const uint8_t *quick_reader_defer(struct quick_reader *q, const struct plain_rule *r,
                                  const uint8_t *p)
{
    struct json_doc *tape = json_scratch_tape(q->p.scratch);
    char key[PLAIN_KEY_BYTES_MAX];
    struct item item;
    const uint8_t *after = r->literals != NULL ? take_item(p, q->end, &item) : NULL;
    struct slice listed = after != NULL ? key_of_item(item, key) : SLICE_NULL;
    if (listed.p != NULL && plain_has_literal(r, listed))
        return after;
    after = plain_may_defer(&q->p, r) ? skip_items(p, q->end) : NULL;
    return after != NULL && reader_read(q->reader, slice_of(p, (size_t)(after - p)), tape) &&
                   tape_fits_depth(tape, MSGPACK_DEPTH_MAX - q->p.depth) &&
                   plain_run_tape(&q->p, r->full)
               ? after
               : NULL;
}
