/* Reads fields as Protobuf's parsers do: the last scalar and the last member of a oneof win, the
 * pieces of a message are merged, and an item that does not fit its field is ignored. Nothing here
 * relies on validation, which may have used another version of the schema. */
#include "protobuf/cursor_internal.h"

#include "base/check.h"
#include "cel/decimal.h"
#include "cel/times.h"
#include "protobuf/wire.h"

#include <stdio.h>

enum {
    VIEW_EXTENTS_MAX = 7, /* Value has six fields and a oneof */
    /* A message with more fields than bytes is scanned this often before it gets an index. */
    SPARSE_SCANS = 3,
    SPARSE_EXTENTS_MIN = 16,
    SPARSE_EXTENTS_MAX = 1024,
    EXTENTS_PER_STEP = 32, /* cleared */
    NUMBER_TEXT_STEPS = 16,
};

/* The part of a message from the first to the last item that counts for a field; to == 0: absent.
 * The fields' extents are followed by one for each oneof, whose `to` is its member's index + 1. */
struct extent {
    uint32_t from, to;
};

static bool take_group(struct cel_run *run, struct wire *w, struct slice *out)
{
    const uint8_t *from = w->p;
    struct wire_item item;
    for (size_t depth = 1; depth > 0;) {
        *out = slice_of(from, (size_t)(w->p - from));
        if (!cel_charge(run, 1) || !wire_next(w, &item))
            return false;
        depth += item.kind == WIRE_BEGIN;
        depth -= item.kind == WIRE_END;
    }
    return true;
}

/* Returns the end of the item, or NULL. */
static __attribute__((noinline)) const uint8_t *take_any_item(struct cel_run *run, struct wire w,
                                                              struct wire_item *item)
{
    return wire_next(&w, item) && item->kind != WIRE_END &&
                   (item->kind != WIRE_BEGIN || take_group(run, &w, &item->bytes))
               ? w.p
               : NULL;
}

/* Like wire_next, but a group is one item, with its contents in `bytes`. Numbers and sized items
 * with a tag of one byte are read without leaving the registers. */
static inline __attribute__((always_inline)) bool take_item(struct cel_run *run, struct wire *w,
                                                            struct wire_item *item)
{
    const uint8_t *p = w->p;
    if (!cel_charge(run, 1) || w->end - p < 2)
        return false;
    unsigned tag = *p++;
    if (tag >= 8 && (tag & 0x85) == 0) {
        uint64_t v = *p & 0x7fu;
        for (unsigned shift = 7; *p++ >= 0x80; shift += 7) {
            if (p == w->end || shift > 63)
                return false;
            v |= (uint64_t)(*p & 0x7f) << shift;
        }
        if (!(tag & WIRE_SIZED))
            *item = (struct wire_item){tag >> 3, WIRE_VARINT, v, SLICE_NULL};
        else if (v <= (uint64_t)(w->end - p))
            *item = (struct wire_item){tag >> 3, WIRE_SIZED, 0, slice_of(p, v)};
        else
            return false;
        w->p = p + item->bytes.n;
        return true;
    }
    if (tag >= 8 && (tag & 0x87) == WIRE_64 && w->end - p >= 8) {
        *item = (struct wire_item){tag >> 3, WIRE_64, __builtin_bswap64(be64_get(p)), SLICE_NULL};
        w->p = p + 8;
        return true;
    }
    struct wire_item other;
    if (!(p = take_any_item(run, *w, &other)))
        return false;
    *item = (struct wire_item){other.number, other.kind, other.value, other.bytes};
    w->p = p;
    return true;
}

static inline bool is_unknown_symbol(const struct proto_field *f, uint64_t value)
{
    return f->symbols && f->symbols->closed && !proto_symbol_at(f->symbols, (int32_t)value);
}

static inline bool counts_for(const struct proto_field *f, const struct wire_item *item)
{
    return item->kind == f->wire ? !is_unknown_symbol(f, item->value)
                                 : f->packs && item->kind == WIRE_SIZED && item->bytes.n > 0;
}

static bool take_item_of(struct cel_run *run, const struct proto_field *f, struct wire *w,
                         struct wire_item *item)
{
    while (w->p < w->end && take_item(run, w, item))
        if (item->number == f->number && counts_for(f, item))
            return true;
    return false;
}

/* Fills in zeroed extents. False: the message is malformed. */
static bool find_extents(struct cel_run *run, const struct proto_message *m, struct slice data,
                         struct extent *extent)
{
    struct wire w = wire_of(data);
    struct wire_item item;
    while (w.p < w.end) {
        uint32_t from = (uint32_t)(w.p - data.p);
        if (!take_item(run, &w, &item))
            return false;
        uint32_t i = item.number - 1; /* most fields are numbered consecutively */
        if (i >= m->n || m->field[i].number != item.number) {
            const struct proto_field *other = proto_field_at(m, item.number);
            if (!other)
                continue;
            i = (uint32_t)(other - m->field);
        }
        const struct proto_field *f = &m->field[i];
        if (!counts_for(f, &item))
            continue;
        if (f->oneof) {
            uint32_t *member = &extent[m->n + f->oneof - 1].to;
            if (*member && *member != i + 1)
                extent[*member - 1] = (struct extent){0};
            *member = i + 1;
        }
        if (!(f->repeated || f->message) || extent[i].to == 0)
            extent[i].from = from;
        extent[i].to = (uint32_t)(w.p - data.p);
    }
    return true;
}

static struct slice items_in(struct slice data, struct extent e)
{
    return e.to ? slice_of(data.p + e.from, e.to - e.from) : SLICE_LIT("");
}

/* ---- values ---- */

static inline void open_as(struct cel_run *run, const struct proto_view_type *as, struct slice data,
                           struct cel_value *out);

/* A number without a symbol is written in digits, which no symbol can equal. */
static __attribute__((noinline)) struct cel_value
symbol_value(struct cel_run *run, const struct proto_enum *e, int32_t number)
{
    const struct proto_symbol *symbol = proto_symbol_at(e, number);
    char text[16];
    if (symbol)
        return cel_string(symbol->name);
    (void)cel_charge(run, NUMBER_TEXT_STEPS);
    (void)snprintf(text, sizeof text, "%d", number);
    return cel_lazy_copy(run, slice_str(text));
}

static inline uint64_t integer_bits(const struct proto_field *f, uint64_t value)
{
    switch ((enum proto_type)f->type) {
    case PROTO_INT32:
    case PROTO_SFIXED32:
    case PROTO_ENUM:
        return (uint64_t)(int32_t)value;
    case PROTO_UINT32:
        return (uint32_t)value;
    case PROTO_SINT32:
        return (uint64_t)zigzag_decode((uint32_t)value);
    case PROTO_SINT64:
        return (uint64_t)zigzag_decode(value);
    default:
        return value;
    }
}

static inline void item_value(struct cel_run *run, const struct proto_access *a,
                              const struct wire_item *item, struct cel_value *out)
{
    const struct proto_field *f = a->field;
    if (a->message)
        open_as(run, &a->message->as_value, item->bytes, out);
    else if (a->kind == CEL_INT || a->kind == CEL_UINT)
        *out = (struct cel_value){.kind = a->kind, .u = integer_bits(f, item->value)};
    else if (f->type == PROTO_STRING)
        cel_lazy_text(run, item->bytes, out);
    else if (f->type == PROTO_ENUM)
        *out = symbol_value(run, f->symbols, (int32_t)item->value);
    else if (f->type == PROTO_DOUBLE)
        *out = cel_lazy_double(item->value);
    else if (f->type == PROTO_FLOAT)
        *out = cel_lazy_float(run, (uint32_t)item->value, a->standard);
    else
        *out = f->type == PROTO_BOOL ? cel_bool(item->value != 0) : cel_bytes(item->bytes);
}

/* Merging messages is the same as concatenating their encodings. */
static __attribute__((noinline)) void merged_value(struct cel_run *run,
                                                   const struct proto_access *a, struct slice items,
                                                   struct cel_value *out)
{
    struct wire_item item;
    size_t n = 0;
    for (struct wire w = wire_of(items); take_item_of(run, a->field, &w, &item);)
        n += item.bytes.n;
    uint8_t *merged = cel_alloc(run, n);
    n = 0;
    for (struct wire w = wire_of(items); merged && take_item_of(run, a->field, &w, &item);
         n += item.bytes.n)
        if (item.bytes.n > 0)
            memcpy(merged + n, item.bytes.p, item.bytes.n);
    open_as(run, &a->message->as_value, slice_of(merged, n), out);
}

/* Without items, it is the default or an empty message. */
static void field_value(struct cel_run *run, const struct proto_access *a, struct slice items,
                        struct cel_value *out)
{
    struct wire w = {items.p, items.p + items.n};
    struct wire_item item;
    if (a->collection)
        cel_lazy_collection(run, a->collection, (struct cel_source){.data = items}, out);
    else if (items.n > 0 && take_item(run, &w, &item) && w.p == w.end)
        item_value(run, a, &item, out);
    else if (a->message)
        merged_value(run, a, items, out);
    else
        *out = a->unset;
}

static __attribute__((noinline)) struct cel_value date_value(struct cel_run *run,
                                                             const int64_t *part)
{
    char text[40];
    (void)cel_charge(run, NUMBER_TEXT_STEPS);
    (void)snprintf(text, sizeof text, "%04d-%02d-%02d", (int)part[0], (int)part[1], (int)part[2]);
    return cel_lazy_date(slice_str(text));
}

/* Times and decimals, whose fields are scalars with the numbers 1 to at most 4. */
static void scalar_view(struct cel_run *run, const struct proto_view_type *as, struct slice data,
                        struct cel_value *out)
{
    bool is_decimal = as->type.kind == CEL_DECIMAL;
    struct slice digits = SLICE_NULL;
    struct wire_item item;
    int64_t part[4] = {0};
    for (struct wire w = wire_of(data); w.p < w.end;) {
        if (!take_item(run, &w, &item)) {
            *out = cel_unreadable();
            return;
        }
        if (item.kind == WIRE_VARINT) {
            if (item.number <= 4)
                part[item.number - 1] =
                    item.number == 1 ? (int64_t)item.value : (int32_t)item.value;
        } else if (item.bytes.p && item.number == 1 && is_decimal && item.kind != WIRE_BEGIN) {
            digits = item.bytes;
        }
    }
    (void)cel_charge_bytes(run, digits.n);
    if (as->view == VIEW_TIMESTAMP)
        cel_set_timestamp(out, part[0], part[1]);
    else if (as->view == VIEW_SCALED_DECIMAL)
        cel_set_decimal_bytes(out, digits, part[2]);
    else if (as->view == VIEW_TEXT_DECIMAL)
        *out = cel_decimal_of_text(digits.n ? digits : SLICE_LIT("0"));
    else if (as->view == VIEW_DURATION)
        *out = cel_duration(part[0], part[1]);
    else if (as->view == VIEW_DATE)
        *out = date_value(run, part);
    else
        *out = cel_duration((int32_t)part[0] * INT64_C(3600) + part[1] * 60 + part[2], part[3]);
}

/* A message that stands for one of its fields. The first field of Value is its null. */
static __attribute__((noinline)) void field_view(struct cel_run *run,
                                                 const struct proto_view_type *as,
                                                 struct slice data, struct cel_value *out)
{
    const struct proto_message *m = as->of->message;
    struct extent extent[VIEW_EXTENTS_MAX] = {0};
    ASSERT(m->n + m->oneofs_n <= VIEW_EXTENTS_MAX);
    if (!find_extents(run, m, data, extent)) {
        *out = cel_unreadable();
    } else if (as->view == VIEW_VALUE && extent[m->n].to <= 1) {
        *out = cel_null();
    } else {
        uint32_t i = as->view == VIEW_VALUE ? extent[m->n].to - 1 : 0;
        field_value(run, &as->of->access[i], items_in(data, extent[i]), out);
    }
}

static inline void open_as(struct cel_run *run, const struct proto_view_type *as, struct slice data,
                           struct cel_value *out)
{
    if (as->view == VIEW_MESSAGE)
        cel_lazy_message(run, &as->of->cls, data, NULL, out);
    else if (as->view == VIEW_ONLY_FIELD || as->view == VIEW_VALUE)
        field_view(run, as, data, out);
    else
        scalar_view(run, as, data, out);
}

void proto_cursor_read(const struct cel_type *type, struct slice data, struct cel_run *run,
                       struct cel_value *out)
{
    open_as(run, (const struct proto_view_type *)type, data, out);
}

/* ---- lists and maps: at[0] is the position, and at[1] the end of the last packed item ---- */

bool proto_next_element(struct cel_run *run, const struct cel_lazy_class *cls,
                        const struct cel_source *from, struct cel_iterator *it,
                        struct cel_value *key, struct cel_value *out)
{
    const struct proto_access *a = cls->host;
    const struct proto_field *f = a->field;
    const uint8_t *base = from->data.p;
    struct wire_item item = {.kind = (enum wire_kind)f->wire};
    bool whole = true;
    (void)key;
    do {
        bool packed = it->at[0] < it->at[1];
        struct wire w = {base + it->at[0], base + (packed ? it->at[1] : from->data.n)};
        if (!(packed ? cel_charge(run, 1) : take_item_of(run, f, &w, &item)))
            return false;
        if (item.kind != f->wire) {
            it->at[1] = (uint64_t)(w.p - base);
            w = wire_of(item.bytes);
            item.kind = (enum wire_kind)f->wire;
            packed = true;
        }
        whole = !packed || wire_payload(&w, &item);
        it->at[0] = (uint64_t)((whole ? w.p : w.end) - base);
    } while (whole && is_unknown_symbol(f, item.value));
    if (out && whole)
        item_value(run, a, &item, out);
    else if (out)
        *out = cel_unreadable();
    return true;
}

/* Parsers drop the whole entry if its value is not in a closed enum. */
static bool has_unknown_value(struct cel_run *run, const struct proto_field *f, struct slice entry)
{
    struct wire_item item;
    bool unknown = false;
    for (struct wire w = wire_of(entry); f->symbols && w.p < w.end && take_item(run, &w, &item);)
        if (item.number == f->number && item.kind == WIRE_VARINT)
            unknown = is_unknown_symbol(f, item.value);
    return unknown;
}

bool proto_next_entry(struct cel_run *run, const struct cel_lazy_class *cls,
                      const struct cel_source *from, struct cel_iterator *it, struct cel_value *key,
                      struct cel_value *out)
{
    const struct proto_access *a = cls->host, *part = a->message->access;
    const struct proto_message *m = a->message->message;
    struct wire w = {from->data.p + it->at[0], slice_end(from->data)};
    struct extent extent[2] = {0};
    struct wire_item item;
    do {
        if (!take_item_of(run, a->field, &w, &item))
            return false;
    } while (has_unknown_value(run, part[1].field, item.bytes));
    it->at[0] = (uint64_t)(w.p - from->data.p);
    if (out && m->n + m->oneofs_n == 2 && find_extents(run, m, item.bytes, extent)) {
        field_value(run, &part[0], items_in(item.bytes, extent[0]), key);
        field_value(run, &part[1], items_in(item.bytes, extent[1]), out);
    } else if (out) {
        *key = *out = cel_unreadable();
    }
    return true;
}

/* ---- messages ---- */

static __attribute__((noinline)) bool scan_for_field(struct cel_run *run,
                                                     const struct proto_message *m,
                                                     struct cel_lazy_message *state, size_t i,
                                                     struct slice *items)
{
    struct extent temporary[SPARSE_EXTENTS_MAX];
    size_t n = m->n + m->oneofs_n;
    bool sparse = n >= SPARSE_EXTENTS_MIN && n <= SPARSE_EXTENTS_MAX && state->from.data.n < n &&
                  state->count++ < SPARSE_SCANS;
    struct extent *extent =
        sparse ? memset(temporary, 0, n * sizeof *extent) : cel_lazy_index(run, n * sizeof *extent);
    if (!extent || !cel_charge(run, n / EXTENTS_PER_STEP) ||
        !find_extents(run, m, state->from.data, extent))
        return false;
    if (!sparse)
        state->index = extent;
    *items = items_in(state->from.data, extent[i]);
    return true;
}

/* NULL: the message is malformed. */
static inline const struct proto_access *locate_field(struct cel_run *run,
                                                      const struct cel_value *self,
                                                      const struct cel_field *f,
                                                      struct slice *items)
{
    const struct proto_class *c = (const struct proto_class *)self->object.cls;
    struct cel_lazy_message *state = cel_lazy_state(self);
    const struct extent *extent = state->index;
    size_t i = (size_t)(f - c->as_message.type.fields);
    *items = items_in(state->from.data, extent ? extent[i] : (struct extent){0});
    return extent || state->from.data.n == 0 || scan_for_field(run, c->message, state, i, items)
               ? &c->access[i]
               : NULL;
}

static __attribute__((flatten)) bool message_field(struct cel_run *run,
                                                   const struct cel_value *self,
                                                   const struct cel_field *f, struct cel_value *out)
{
    struct slice items;
    if (cel_lazy_recall(run, cel_lazy_state(self), f, out))
        return true;
    const struct proto_access *a = locate_field(run, self, f, &items);
    if (!a) {
        *out = cel_unreadable();
        return true;
    }
    if (items.n == 0 && f->optional)
        *out = cel_null();
    else
        field_value(run, a, items, out);
    cel_lazy_remember(run, cel_lazy_state(self), f, out);
    return out->kind != CEL_NULL || a->standard;
}

/* A field of a malformed message counts as present, so that a guard does not hide the error. */
static bool message_has(struct cel_run *run, const struct cel_value *self,
                        const struct cel_field *f)
{
    struct slice items;
    struct cel_value value;
    struct wire_item item;
    const struct proto_access *a = locate_field(run, self, f, &items);
    if (!a || items.n == 0)
        return !a;
    if (a->collection)
        return a->collection->next(run, a->collection, &(struct cel_source){.data = items},
                                   &(struct cel_iterator){0}, NULL, NULL);
    if (a->field->presence)
        return a->standard || a->kind != CEL_DYN || message_field(run, self, f, &value);
    struct wire w = wire_of(items);
    return take_item(run, &w, &item) && (item.bytes.n > 0 || integer_bits(a->field, item.value));
}

struct cel_class proto_message_class(const struct cel_type *type)
{
    return (struct cel_class){.type = type, .field = message_field, .has = message_has};
}
