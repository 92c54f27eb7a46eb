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
static const struct mask_edge *edge_of_other_key(const struct mask_place *place, const uint8_t *p,
                                                 struct item key)
{
    if (key.kind == ITEM_BINARY) {
        const struct mask_edge *e = mask_edge_named(place, slice_of(key.p, key.n));
        if (e->is_hidden)
            return e;
        const struct mask_edge *converted =
            edge_of_converted(place, slice_of(p, (size_t)(after_item(key) - p)));
        if (e == &place->other || !e->into || (converted == &place->other && converted->is_hidden))
            return converted;
        return converted && (converted->is_hidden || converted->into) ? NULL : e;
    }
    return place->sorted_n ? edge_of_converted(place, slice_of(p, (size_t)(after_item(key) - p)))
                           : &place->other;
}

static inline const struct mask_edge *edge_of_key(const struct mask_place *place,
                                                  const struct mask_expected **next,
                                                  const uint8_t *p, struct item key)
{
    if (key.kind != ITEM_STRING)
        return edge_of_other_key(place, p, key);
    const struct mask_edge *e = mask_edge_if_next(next, slice_of(key.p, key.n));
    return e ? e : mask_edge_out_of_order(place, next, slice_of(key.p, key.n));
}

/* The count only shrinks, so it fits the same head. A closed mask uses the shortest one. */
static void patch_count(struct mask_splice *s, size_t position, size_t head_bytes, uint32_t count)
{
    enum { FIXED_MAP = 0x80, FIXED_ARRAY = 0x90, ARRAY_16 = 0xdc, MAP_16 = 0xde };
    uint8_t *head = s->out->p + position;
    if (s->is_closed && head_bytes > 1 && count <= UINT16_MAX) {
        bool is_map = *head >= MAP_16;
        uint8_t shortest[3] = {is_map ? MAP_16 : ARRAY_16};
        be16_put(shortest + 1, (uint16_t)count);
        if (count < 16)
            shortest[0] = (uint8_t)((is_map ? FIXED_MAP : FIXED_ARRAY) | count);
        mask_patch(s, position, head_bytes, slice_of(shortest, count < 16 ? 1 : 3));
    } else if (head_bytes == 1)
        *head = (uint8_t)((*head & 0xf0U) | count);
    else if (head_bytes == 3)
        be16_put(head + 1, (uint16_t)count);
    else
        be32_put(head + 1, count);
}

/* A schema sees an extension as an object, unless it is a timestamp. */
static bool is_object_extension(struct item item)
{
    int64_t seconds;
    uint32_t nanos;
    return item.kind == ITEM_EXT &&
           !(*item.p == 0xff &&
             reader_timestamp(slice_of(item.p + 1, item.n - 1), &seconds, &nanos));
}

/* The members of an extension cannot be edited. */
static bool hides_in_extension(const struct mask_place *place, struct item item)
{
    return is_object_extension(item) && (mask_edge_named(place, SLICE_LIT("type"))->is_hidden ||
                                         mask_edge_named(place, SLICE_LIT("data"))->is_hidden);
}

static inline bool hides_packed(const struct mask_edge *e, const uint8_t *value)
{
    if (e->is_hidden || (!e->hides_scalar && !e->hides_container))
        return e->is_hidden;
    struct item item = item_at(value);
    return is_object_extension(item) ||
           mask_hides_shape(e, item.kind == ITEM_MAP || item.kind == ITEM_ARRAY);
}

/* Returns false if the value needs the edge's replacement instead. */
static bool put_packed_pseudonym(struct mask_splice *s, const struct mask_edge *e,
                                 const uint8_t *value)
{
    enum { BINARY_8 = 0xc4, UINT_64 = 0xcf, STRING_8 = 0xd9 };
    uint8_t room[MASK_ID_TEXT_SIZE];
    struct item item = item_at(value);
    struct mask_id id = {e->kind, SLICE_NULL, MASK_STORED_AS_NUMBER, e->fit.pseudonyms};
    struct mask_pseudonym made;
    if (item.kind == ITEM_UINT || item.kind == ITEM_INT) {
        id.id = mask_id_digits(item.n, item.kind == ITEM_INT, room);
    } else if (item.kind == ITEM_STRING || item.kind == ITEM_BINARY) {
        id.id = slice_of(item.p, item.n);
        id.storage = item.kind == ITEM_STRING ? MASK_STORED_AS_TEXT : MASK_STORED_AS_BYTES;
    } else {
        return item.kind == ITEM_NIL;
    }
    enum mask_id_action action = mask_id_convert(s->ids, id, &made);
    if (action != MASK_ID_WRITE)
        return action == MASK_ID_KEEP;
    mask_cut(s, e->kind_digest, value, after_item(item));
    if (id.storage == MASK_STORED_AS_NUMBER) {
        bytes_add_u8(s->out, UINT_64);
        bytes_add_be64(s->out, made.number);
        return true;
    }
    const uint8_t head[] = {item.kind == ITEM_STRING ? STRING_8 : BINARY_8, (uint8_t)made.text_n};
    mask_append(s->out, head, sizeof head);
    mask_append(s->out, made.text, made.text_n);
    return true;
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
    const struct mask_expected *next = place->expected;
    for (uint64_t i = 0; i < head.n && !s->has_failed; i++) {
        const uint8_t *entry = p, *value = p;
        const struct mask_edge *e = &place->item;
        if (head.kind == ITEM_MAP) {
            struct item key = item_at(p);
            e = edge_of_key(place, &next, p, key);
            value = after_item(key);
        }
        if (!e) {
            s->has_failed = true;
            break;
        }
        bool is_hidden = hides_packed(e, value);
        p = e->into && !is_hidden ? mask_packed(s, e->into, value) : after_value(value, &skipped);
        if (is_hidden && e->kind.p)
            is_hidden = !put_packed_pseudonym(s, e, value);
        bool is_removed = is_hidden && e->replacement == MASK_ABSENT;
        if (is_hidden)
            mask_hide(s, e, is_removed ? entry : value, p);
        kept += !is_removed;
    }
    if (kept != head.n && !s->has_failed)
        patch_count(s, position, (size_t)(head.p - first), kept);
    return p;
}

static void mask_message(const void *context, const struct mask_edge *root, struct mask_splice *s)
{
    (void)context;
    if (!hides_packed(root, s->begin)) {
        if (root->into)
            (void)mask_packed(s, root->into, s->begin);
    } else if (!root->kind.p || !put_packed_pseudonym(s, root, s->begin)) {
        mask_hide(s, root, s->begin, s->end);
    }
}

/* Would the value lose the type of a part as JSON? */
static bool has_binary_items(struct slice value)
{
    for (const uint8_t *p = value.p; p < slice_end(value); p = after_item(item_at(p)))
        if (item_at(p).kind > ITEM_STRING)
            return true;
    return false;
}

static bool complete_packed(const void *context, const struct mask_edge *root, struct slice masked,
                            struct bytes *out)
{
    struct bytes json = {0}, completed = {0};
    void *scratch = msgpack_record_format.scratch_new();
    bool is_complete = !has_binary_items(masked) &&
                       msgpack_record_format.print(NULL, masked, scratch, &json) &&
                       json_mask_complete(context, root, bytes_slice(&json), &completed) &&
                       msgpack_from_json(NULL, &(struct conversion){.json = bytes_slice(&completed),
                                                                    .out = out}) == SCHEMA_VALID;
    msgpack_record_format.scratch_free(scratch);
    bytes_free(&json);
    bytes_free(&completed);
    return is_complete;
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
                                                .fit_ids = json_mask_fit_ids,
                                                .apply = mask_message,
                                                .complete = complete_packed};
