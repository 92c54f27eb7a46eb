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

static inline bool hides_field(const struct mask_splice *s, const struct mask_edge *e)
{
    return e->is_hidden || e->listed_since > s->oldest;
}

/* The edge of one occurrence of a field, or NULL if nothing in it is hidden. */
static const struct mask_edge *edge_of_item(const struct mask_splice *s,
                                            const struct mask_place *place,
                                            const struct proto_message *m,
                                            const struct proto_field *f,
                                            const struct wire_item *item)
{
    const struct mask_edge *e = place ? &place->member[f - m->field] : NULL;
    char text[KEY_TEXT_SIZE];
    if (!e || !e->into || !f->repeated || hides_field(s, e))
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
static uint64_t find_hidden_oneofs(const struct mask_splice *s, struct open_message in,
                                   struct wire w)
{
    struct wire_item item;
    uint64_t hidden = 0;
    if (!in.place || in.type->oneofs_n == 0 || !in.place->hides_alternative)
        return 0;
    while (wire_next(&w, &item) && item.kind != WIRE_END) {
        const struct proto_field *f = proto_field_at(in.type, item.number);
        uint64_t bit = oneof_bit(f);
        hidden &= ~bit;
        const struct mask_edge *e = bit ? &in.place->member[f - in.type->field] : NULL;
        if (e && hides_field(s, e) && !e->kind.p)
            hidden |= bit;
        if (item.kind == WIRE_BEGIN)
            skip_group(&w);
    }
    return hidden;
}

/* ---- pseudonyms ---- */

/* The field that has the ID, within the entry of a map or a wrapper such as StringValue. */
static const struct proto_field *field_inside(const struct proto_field *f)
{
    const struct proto_message *m = f->message;
    return m && (m->entry || m->known == KNOWN_WRAPPER) ? proto_field_at(m, m->entry ? 2 : 1)
                                                        : NULL;
}

static unsigned forms_of_field(const struct proto_field *f)
{
    while (field_inside(f))
        f = field_inside(f);
    if (f->type == PROTO_STRING || f->type == PROTO_BYTES)
        return MASK_ID_STRINGS;
    return f->type == PROTO_INT64 || f->type == PROTO_UINT64 || f->type == PROTO_SINT64 ||
                   f->type == PROTO_FIXED64 || f->type == PROTO_SFIXED64
               ? MASK_ID_NUMBER
               : 0;
}

/* The `source` of a list or map is its field. */
static struct mask_id_fit fit_ids_of_field(const void *context, const struct mask_target *t)
{
    const struct proto_field *f = NULL;
    (void)context;
    if (t->member && t->type->kind != OUTLINE_ARRAY && t->type->kind != OUTLINE_MAP)
        f = &((const struct proto_message *)t->parent->source)
                 ->field[t->member - t->parent->member];
    else if (t->parent && !t->member)
        f = t->parent->source;
    uint8_t forms = f ? (uint8_t)forms_of_field(f) : 0;
    return (struct mask_id_fit){forms, forms};
}

/* Appends what follows the tag, for a scalar. */
static bool put_scalar_pseudonym(const struct mask_splice *s, const struct mask_edge *e,
                                 const struct proto_field *f, struct wire_item item)
{
    uint8_t room[MASK_ID_TEXT_SIZE];
    struct mask_id id = {e->kind, item.bytes, MASK_STORED_AS_TEXT, e->fit.pseudonyms};
    struct mask_pseudonym made;
    if (item.kind != WIRE_SIZED) {
        id.id = mask_id_digits(f->type == PROTO_SINT64 ? (uint64_t)zigzag_decode(item.value)
                                                       : item.value,
                               f->type != PROTO_UINT64 && f->type != PROTO_FIXED64, room);
        id.storage = MASK_STORED_AS_NUMBER;
    } else if (f->type == PROTO_BYTES) {
        id.storage = MASK_STORED_AS_BYTES;
    }
    enum mask_id_action action = mask_id_convert(s->ids, id, &made);
    if (action == MASK_ID_HIDE)
        return false;
    if (action == MASK_ID_WRITE && item.kind == WIRE_SIZED)
        item.bytes = mask_pseudonym_text(&made);
    else if (action == MASK_ID_WRITE)
        item.value = f->type == PROTO_SINT64 ? zigzag_encode((int64_t)made.number) : made.number;
    if (item.kind == WIRE_64)
        for (int i = 0; i < 64; i += 8)
            bytes_add_u8(s->out, (uint8_t)(item.value >> i));
    else
        bytes_add_varint(s->out, item.kind == WIRE_SIZED ? item.bytes.n : item.value);
    mask_append(s->out, item.bytes.p, item.bytes.n);
    return true;
}

/* Appends one occurrence of the field with pseudonyms. It calls itself at most twice. */
static bool put_field_pseudonyms(struct mask_splice *s, const struct mask_edge *e,
                                 const struct proto_field *f, struct wire_item item)
{
    const struct proto_field *inner = field_inside(f);
    bool is_packed = f->packs && item.kind == WIRE_SIZED, is_put = true;
    if (item.kind != f->wire && !is_packed)
        return false;
    bytes_add_varint(s->out, (uint64_t)f->number << 3 | item.kind);
    if (!inner && !is_packed)
        return put_scalar_pseudonym(s, e, f, item);
    size_t position = s->out->n;
    struct wire w = wire_of(item.bytes);
    struct wire_item part = {.kind = (enum wire_kind)f->wire};
    while (is_put && is_packed && wire_payload(&w, &part))
        is_put = put_scalar_pseudonym(s, e, f, part);
    for (const uint8_t *at = w.p; is_put && inner && wire_next(&w, &part); at = w.p) {
        if (part.kind == WIRE_BEGIN)
            skip_group(&w);
        else if (part.number == inner->number)
            is_put = put_field_pseudonyms(s, e, inner, part);
        else if (part.number == 1) /* the key of an entry */
            mask_append(s->out, at, (size_t)(w.p - at));
    }
    uint8_t length[10];
    mask_patch(s, position, 0, slice_of(length, varint_put(length, s->out->n - position)));
    return is_put;
}

/* Returns false if the field needs the edge's replacement instead. */
static __attribute__((noinline)) bool
rewrite_id_field(struct mask_splice *s, const struct mask_edge *e, const struct proto_field *f,
                 const struct wire_item *item, const uint8_t *at)
{
    if (!e->fit.pseudonyms || e->listed_since > s->oldest)
        return false;
    mask_copy_to(s, at);
    size_t start = s->out->n;
    bool is_put = put_field_pseudonyms(s, e, f, *item);
    if (!is_put)
        s->out->n = start;
    return is_put;
}

/* ---- messages ---- */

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
    uint64_t written = 0, hidden_oneofs = find_hidden_oneofs(k->s, in, *w);
    for (const uint8_t *at = w->p; wire_next(w, &item) && item.kind != WIRE_END; at = w->p) {
        const struct proto_field *f = proto_field_at(m, item.number);
        const struct mask_edge *e =
            f && !m->entry ? edge_of_item(k->s, in.place, m, f, &item) : NULL;
        const struct mask_place *into = m->entry ? in.place : e ? e->into : NULL;
        bool is_hidden = e && hides_field(k->s, e);
        bool is_dropped = !f || ((!is_hidden || e->kind.p) && hidden_oneofs & oneof_bit(f));
        if (!is_dropped && !is_hidden && f->message && (into || k->seeks_unknown)) {
            if (item.kind == WIRE_SIZED)
                mask_sized(k, (struct open_message){f->message, into}, at, item.bytes);
            else
                mask_fields(k, (struct open_message){f->message, into}, w);
            continue;
        }
        if (item.kind == WIRE_BEGIN)
            skip_group(w);
        if (is_hidden && e->kind.p && !is_dropped && rewrite_id_field(k->s, e, f, &item, at)) {
            mask_cut(k->s, e->kind_digest, at, w->p);
            continue;
        }
        uint64_t bit = is_hidden && e->replacement == MASK_GIVEN ? UINT64_C(1) << e->ordinal : 0;
        if (is_dropped || written & bit)
            mask_drop(k->s, at, w->p);
        else if (is_hidden)
            mask_hide(k->s, e, at, w->p);
        written |= bit;
    }
}

static void mask_whole(const void *context, const struct mask_edge *root, struct mask_splice *s)
{
    struct field_masker k = {s, *(const bool *)context};
    struct wire w = {s->begin, s->end};
    if (root->is_hidden)
        mask_hide(s, root, s->begin, s->end);
    else
        mask_fields(&k, (struct open_message){root->type->source, root->into}, &w);
}

const struct mask_format proto_mask_format = {.outline = proto_mask_outline,
                                              .replace = proto_mask_replace,
                                              .fit_ids = fit_ids_of_field,
                                              .apply = mask_whole};
