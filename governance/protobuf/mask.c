/* Removes every occurrence of a hidden field from a valid value, and all unknown fields, about
 * which the schema cannot say whether they are personal. Validation has limited the depth. */
#include "protobuf/mask.h"

#include "protobuf/internal.h"
#include "protobuf/wire.h"

#include <inttypes.h>
#include <stdio.h>

enum { KEY_TEXT_SIZE = 24, TRACKED_ONEOFS_MAX = 64 };

struct field_masker {
    struct mask_splice *s;
    bool seeks_unknown; /* otherwise validation has shown that there are none */
};

/* One message. In an entry of a map, `place` is that of the value. */
struct open_message {
    const struct proto_message *type;
    const struct mask_place *place;
};

static void skip_group(struct wire *w)
{
    struct wire_item item;
    for (int depth = 1; depth > 0 && wire_next(w, &item);)
        depth += (item.kind == WIRE_BEGIN) - (item.kind == WIRE_END);
}

/* The key as it is in JSON. The last occurrence counts. */
static struct slice key_of_entry(const struct proto_message *entry, struct slice bytes,
                                 char text[KEY_TEXT_SIZE])
{
    const struct proto_field *f = proto_field_at(entry, 1);
    struct wire_item item, key = {0};
    for (struct wire w = wire_of(bytes); wire_next(&w, &item);) {
        if (item.kind == WIRE_BEGIN)
            skip_group(&w);
        else if (item.number == 1)
            key = item;
    }
    if (f->type == PROTO_STRING)
        return key.bytes;
    if (f->type == PROTO_BOOL)
        return slice_str(key.value ? "true" : "false");
    int64_t number = (int64_t)key.value;
    if (f->type == PROTO_SINT32 || f->type == PROTO_SINT64)
        number = zigzag_decode(key.value);
    else if (f->type == PROTO_SFIXED32)
        number = (int32_t)key.value;
    if (f->type == PROTO_UINT64 || f->type == PROTO_FIXED64)
        (void)snprintf(text, KEY_TEXT_SIZE, "%" PRIu64, key.value);
    else
        (void)snprintf(text, KEY_TEXT_SIZE, "%" PRId64, number);
    return slice_str(text);
}

/* The edge of one occurrence of a field, or NULL if nothing in it is hidden. */
static const struct mask_edge *edge_of_item(const struct mask_place *place,
                                            const struct proto_message *m,
                                            const struct proto_field *f,
                                            const struct wire_item *item)
{
    const struct mask_edge *e = place ? &place->member[f - m->field] : NULL;
    char text[KEY_TEXT_SIZE];
    if (!e || !e->into || !f->repeated)
        return e;
    if (e->into->type->kind == OUTLINE_ARRAY)
        return &e->into->item;
    return e->into->sorted_n ? mask_edge_named(e->into, key_of_entry(f->message, item->bytes, text))
                             : &e->into->other;
}

static uint64_t oneof_bit(const struct proto_field *f)
{
    return f && f->oneof > 0 && f->oneof <= TRACKED_ONEOFS_MAX ? UINT64_C(1) << (f->oneof - 1) : 0;
}

/* The oneofs whose last member is hidden. Removing it must not bring back an earlier one. */
static uint64_t find_hidden_oneofs(struct open_message in, struct wire w)
{
    struct wire_item item;
    uint64_t hidden = 0;
    if (!in.place || in.type->oneofs_n == 0 || !in.place->hides_alternative)
        return 0;
    while (wire_next(&w, &item) && item.kind != WIRE_END) {
        const struct proto_field *f = proto_field_at(in.type, item.number);
        uint64_t bit = oneof_bit(f);
        hidden &= ~bit;
        if (bit && in.place->member[f - in.type->field].is_hidden)
            hidden |= bit;
        if (item.kind == WIRE_BEGIN)
            skip_group(&w);
    }
    return hidden;
}

static void mask_fields(struct field_masker *k, struct open_message in, struct wire *w);

/* `at` is the field's tag. */
static void mask_sized(struct field_masker *k, struct open_message in, const uint8_t *at,
                       struct slice body)
{
    struct mask_splice *s = k->s;
    struct wire w = wire_of(body);
    while (*at++ >= 0x80) {
    }
    size_t position = mask_position(s, at), length_bytes = (size_t)(body.p - at);
    uint32_t edits = s->edits;
    mask_fields(k, in, &w);
    if (s->edits == edits)
        return;
    uint8_t length[10];
    size_t n = mask_position(s, slice_end(body)) - position - length_bytes;
    if (length_bytes == 1 && n < 0x80)
        s->out->p[position] = (uint8_t)n;
    else
        mask_patch(s, position, length_bytes, slice_of(length, varint_put(length, n)));
}

/* Reads to the end of the input or of the group. A given replacement is written only once, because
 * it stands for all occurrences. */
static __attribute__((flatten)) void mask_fields(struct field_masker *k, struct open_message in,
                                                 struct wire *w)
{
    const struct proto_message *m = in.type;
    struct wire_item item;
    uint64_t written = 0, hidden_oneofs = find_hidden_oneofs(in, *w);
    for (const uint8_t *at = w->p; wire_next(w, &item) && item.kind != WIRE_END; at = w->p) {
        const struct proto_field *f = proto_field_at(m, item.number);
        const struct mask_edge *e = f && !m->entry ? edge_of_item(in.place, m, f, &item) : NULL;
        const struct mask_place *into = m->entry ? in.place : e ? e->into : NULL;
        bool is_hidden = e && e->is_hidden;
        bool is_dropped = !f || (!is_hidden && hidden_oneofs & oneof_bit(f));
        if (!is_dropped && !is_hidden && f->message && (into || k->seeks_unknown)) {
            if (item.kind == WIRE_SIZED)
                mask_sized(k, (struct open_message){f->message, into}, at, item.bytes);
            else
                mask_fields(k, (struct open_message){f->message, into}, w);
            continue;
        }
        if (item.kind == WIRE_BEGIN)
            skip_group(w);
        uint64_t bit = is_hidden && e->replacement == MASK_GIVEN ? UINT64_C(1) << e->ordinal : 0;
        if (is_dropped || written & bit)
            mask_drop(k->s, at, w->p);
        else if (is_hidden)
            mask_hide(k->s, e, at, w->p);
        written |= bit;
    }
}

static void mask_whole(const void *context, const struct outline *type,
                       const struct mask_place *place, struct mask_splice *s)
{
    struct field_masker k = {s, *(const bool *)context};
    struct wire w = {s->begin, s->end};
    mask_fields(&k, (struct open_message){type->source, place}, &w);
}

const struct mask_format proto_mask_format = {
    .outline = proto_mask_outline, .replace = proto_mask_replace, .apply = mask_whole};
