/* Splices replacements into a valid value. Keys have the names that read.c gives them. */
#include "msgpack/mask.h"

#include "msgpack/internal.h"
#include "msgpack/item.h"
#include "json/mask.h"

/* The reader of validation names a key that is not a string. It is given a map with only that key.
 */
static const struct mask_edge *edge_of_converted(const struct mask_place *place, struct slice key)
{
    enum { MAP_OF_ONE = 0x81, NIL = 0xc0 };
    struct bytes map = {0};
    struct json_doc doc = {0};
    struct reader r = {0};
    reader_init(&r);
    bytes_add_u8(&map, MAP_OF_ONE);
    bytes_add_slice(&map, key);
    bytes_add_u8(&map, NIL);
    const struct mask_edge *e =
        reader_read(&r, bytes_slice(&map), &doc) ? mask_edge_named(place, json_raw(&doc, 1)) : NULL;
    reader_free(&r);
    json_free(&doc);
    bytes_free(&map);
    return e;
}

/* Some libraries read a binary key as the string with the same bytes. NULL: it has no name. */
static const struct mask_edge *edge_of_key(const struct mask_place *place, const uint8_t *p,
                                           struct item key)
{
    if (key.kind == ITEM_STRING || key.kind == ITEM_BINARY) {
        const struct mask_edge *e = mask_edge_named(place, slice_of(key.p, key.n));
        if (key.kind == ITEM_STRING || e->is_hidden)
            return e;
        const struct mask_edge *converted =
            edge_of_converted(place, slice_of(p, (size_t)(after_item(key) - p)));
        if (e == &place->other || !e->into)
            return converted;
        return converted && (converted->is_hidden || converted->into) ? NULL : e;
    }
    return place->sorted_n ? edge_of_converted(place, slice_of(p, (size_t)(after_item(key) - p)))
                           : &place->other;
}

/* The count only shrinks, so it fits the same head. */
static void patch_count(struct mask_splice *s, size_t position, size_t head_bytes, uint32_t count)
{
    uint8_t *head = s->out->p + position;
    if (head_bytes == 1)
        *head = (uint8_t)((*head & 0xf0U) | count);
    else if (head_bytes == 3)
        be16_put(head + 1, (uint16_t)count);
    else
        be32_put(head + 1, count);
}

/* A schema sees an extension as an object, whose members cannot be edited. */
static bool hides_in_extension(const struct mask_place *place, struct item item)
{
    int64_t seconds;
    uint32_t nanos;
    return item.kind == ITEM_EXT &&
           !(*item.p == 0xff &&
             reader_timestamp(slice_of(item.p + 1, item.n - 1), &seconds, &nanos)) &&
           (mask_edge_named(place, SLICE_LIT("type"))->is_hidden ||
            mask_edge_named(place, SLICE_LIT("data"))->is_hidden);
}

/* Returns the end of the value. Validation has limited the depth. */
static const uint8_t *mask_packed(struct mask_splice *s, const struct mask_place *place,
                                  const uint8_t *first)
{
    struct item head = item_at(first);
    if (head.kind != ITEM_MAP && head.kind != ITEM_ARRAY) {
        s->has_failed |= hides_in_extension(place, head);
        return after_item(head);
    }
    const uint8_t *p = head.p;
    size_t position = mask_position(s, first), skipped = 0;
    uint32_t kept = 0;
    for (uint64_t i = 0; i < head.n && !s->has_failed; i++) {
        const uint8_t *entry = p, *value = p;
        const struct mask_edge *e = &place->item;
        if (head.kind == ITEM_MAP) {
            struct item key = item_at(p);
            e = edge_of_key(place, p, key);
            value = after_item(key);
        }
        if (!e) {
            s->has_failed = true;
            break;
        }
        p = e->into ? mask_packed(s, e->into, value) : after_value(value, &skipped);
        bool is_removed = e->is_hidden && e->replacement == MASK_ABSENT;
        if (e->is_hidden)
            mask_hide(s, e, is_removed ? entry : value, p);
        kept += !is_removed;
    }
    if (kept != head.n && !s->has_failed)
        patch_count(s, position, (size_t)(head.p - first), kept);
    return p;
}

static void mask_message(const void *context, const struct outline *type,
                         const struct mask_place *place, struct mask_splice *s)
{
    (void)context, (void)type;
    if (place)
        (void)mask_packed(s, place, s->begin);
}

static enum mask_replacement replace_packed(const void *context, const struct mask_target *target,
                                            struct bytes *out)
{
    struct bytes json = {0};
    enum mask_replacement found = json_mask_replace(context, target, &json);
    if (found != MASK_IMPOSSIBLE &&
        msgpack_from_json(NULL, &(struct conversion){.json = bytes_slice(&json), .out = out}) !=
            SCHEMA_VALID)
        found = MASK_IMPOSSIBLE;
    bytes_free(&json);
    return found;
}

const struct mask_format msgpack_mask_format = {.outline = json_mask_outline,
                                                .release = json_mask_release,
                                                .replace = replace_packed,
                                                .apply = mask_message};
