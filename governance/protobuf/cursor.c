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

/* Like wire_next, but a group is one item, with its contents in `bytes`. */
static inline bool take_item(struct cel_run *run, struct wire *w, struct wire_item *item)
{
    return cel_charge(run, 1) && wire_next(w, item) && item->kind != WIRE_END &&
           (item->kind != WIRE_BEGIN || take_group(run, w, &item->bytes));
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
        const struct proto_field *f = proto_field_at(m, item.number);
        if (!f || !counts_for(f, &item))
            continue;
        uint32_t i = (uint32_t)(f - m->field);
        if (f->oneof) {
            uint32_t *member = &extent[m->n + f->oneof - 1].to;
            if (*member && *member != i + 1)
                extent[*member - 1] = (struct extent){0};
            *member = i + 1;
        }
        if (extent[i].to == 0 || !(f->repeated || f->message))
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

static void open_as(struct cel_run *run, const struct proto_view_type *as, struct slice data,
                    struct cel_value *out);

/* A number without a symbol is written in digits, which no symbol can equal. */
static struct cel_value symbol_value(struct cel_run *run, const struct proto_enum *e,
                                     int32_t number)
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

static void item_value(struct cel_run *run, const struct proto_access *a,
                       const struct wire_item *item, struct cel_value *out)
{
    const struct proto_field *f = a->field;
    if (a->message)
        open_as(run, &a->message->as_value, item->bytes, out);
    else if (a->kind == CEL_INT || a->kind == CEL_UINT)
        *out = (struct cel_value){.kind = a->kind, .u = integer_bits(f, item->value)};
    else if (f->type == PROTO_STRING)
        *out = cel_lazy_text(run, item->bytes);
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
static bool merge_pieces(struct cel_run *run, const struct proto_field *f, struct slice items,
                         struct slice *out)
{
    struct wire_item item;
    size_t n = 0;
    for (struct wire w = wire_of(items); take_item_of(run, f, &w, &item);)
        n += item.bytes.n;
    uint8_t *merged = cel_alloc(run, n);
    if (!merged)
        return false;
    *out = slice_of(merged, 0);
    for (struct wire w = wire_of(items); take_item_of(run, f, &w, &item); out->n += item.bytes.n)
        if (item.bytes.n > 0)
            memcpy(merged + out->n, item.bytes.p, item.bytes.n);
    return true;
}

/* Without items, it is the default or an empty message. */
static void field_value(struct cel_run *run, const struct proto_access *a, struct slice items,
                        struct cel_value *out)
{
    struct wire w = wire_of(items);
    struct wire_item item = {0};
    if (a->collection)
        cel_lazy_collection(run, a->collection, (struct cel_source){.data = items}, out);
    else if (items.n == 0 && !a->message)
        *out = a->unset;
    else if ((items.n > 0 && !take_item(run, &w, &item)) ||
             (w.p < w.end && !merge_pieces(run, a->field, items, &item.bytes)))
        *out = cel_unreadable();
    else
        item_value(run, a, &item, out);
}

static struct cel_value date_value(struct cel_run *run, const int32_t *part)
{
    char text[40];
    (void)cel_charge(run, NUMBER_TEXT_STEPS);
    (void)snprintf(text, sizeof text, "%04d-%02d-%02d", part[0], part[1], part[2]);
    return cel_lazy_date(slice_str(text));
}

/* Times and decimals, whose fields are scalars with the numbers 1 to at most 4. */
static struct cel_value scalar_view(struct cel_run *run, const struct proto_view_type *as,
                                    struct slice data)
{
    const struct proto_message *m = as->of->message;
    struct wire_item item, first = {0};
    int32_t part[4] = {0};
    for (struct wire w = wire_of(data); w.p < w.end;) {
        if (!take_item(run, &w, &item))
            return cel_unreadable();
        if (item.number > m->n || item.kind != m->field[item.number - 1].wire)
            continue;
        part[item.number - 1] = (int32_t)item.value;
        if (item.number == 1)
            first = item;
    }
    (void)cel_charge_bytes(run, first.bytes.n);
    switch (as->view) {
    case VIEW_TIMESTAMP:
        return cel_timestamp((int64_t)first.value, part[1]);
    case VIEW_DURATION:
        return cel_duration((int64_t)first.value, part[1]);
    case VIEW_SCALED_DECIMAL:
        return cel_decimal_of_bytes(first.bytes, part[2]);
    case VIEW_TEXT_DECIMAL:
        return cel_decimal_of_text(first.bytes.n ? first.bytes : SLICE_LIT("0"));
    case VIEW_DATE:
        return date_value(run, part);
    default:
        return cel_duration(((int64_t)part[0] * 60 + part[1]) * 60 + part[2], part[3]);
    }
}

/* A message that stands for one of its fields. The first field of Value is its null. */
static void field_view(struct cel_run *run, const struct proto_view_type *as, struct slice data,
                       struct cel_value *out)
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

static void open_as(struct cel_run *run, const struct proto_view_type *as, struct slice data,
                    struct cel_value *out)
{
    if (as->view == VIEW_MESSAGE)
        cel_lazy_message(run, &as->of->cls, (struct cel_source){.data = data}, out);
    else if (as->view == VIEW_ONLY_FIELD || as->view == VIEW_VALUE)
        field_view(run, as, data, out);
    else
        *out = scalar_view(run, as, data);
}

struct cel_value proto_cursor_open(const struct cel_type *type, struct slice data,
                                   struct cel_run *run)
{
    struct cel_value value;
    open_as(run, (const struct proto_view_type *)type, data, &value);
    return value;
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

static bool scan_for_field(struct cel_run *run, const struct proto_message *m,
                           struct cel_lazy_message *state, size_t i, struct slice *items)
{
    struct extent temporary[SPARSE_EXTENTS_MAX];
    size_t n = m->n + m->oneofs_n;
    bool sparse = n >= SPARSE_EXTENTS_MIN && n <= SPARSE_EXTENTS_MAX && state->from.data.n < n &&
                  state->count++ < SPARSE_SCANS;
    struct extent *extent = sparse ? temporary : cel_alloc(run, n * sizeof *extent);
    if (!extent || !cel_charge(run, n / EXTENTS_PER_STEP) ||
        !find_extents(run, m, state->from.data, memset(extent, 0, n * sizeof *extent)))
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

static bool message_field(struct cel_run *run, const struct cel_value *self,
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
