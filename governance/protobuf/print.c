/* Prints a value in Protobuf's JSON mapping. The value has been validated, so its nesting is
 * bounded. On the wire, the fields of a message may come in any order, more than once and in
 * pieces, so they are first gathered and sorted. */
#include "base/json_write.h"
#include "protobuf/known.h"
#include "protobuf/wire.h"

#include "base/base64.h"
#include "base/decimal.h"
#include "base/json.h"
#include "base/map.h"
#include "base/mem.h"
#include "base/number_text.h"

#include <math.h>
#include <stdlib.h>

struct item {
    const struct proto_field *field;
    struct wire_item is;
    uint32_t order;
};

/* The items of all open messages are stored consecutively in one list. A span of it uses
 * indexes, because the list moves when it grows. */
struct span {
    uint32_t from, to;
};

enum form { FORM_STANDARD, FORM_READABLE, FORM_PLAIN };

struct printer {
    struct json_writer w;
    struct proto_scratch *scratch;
    struct item *item;
    uint32_t n, cap, depth;
    size_t end; /* limit on the output length */
    bool stopped;
    enum form form;
};

enum {
    PRINT_DEPTH_MAX = 3 * PROTO_VALUE_DEPTH_MAX
}; /* the content of an Any has its own depth limit */

static int by_field(const void *a, const void *b)
{
    const struct item *x = a, *y = b;
    if (x->field != y->field)
        return x->field->number > y->field->number ? 1 : -1;
    return (x->order > y->order) - (x->order < y->order);
}

static int by_oneof(const void *a, const void *b)
{
    const struct item *x = a, *y = b;
    if (x->field->oneof != y->field->oneof)
        return x->field->oneof > y->field->oneof ? 1 : -1;
    return (x->order > y->order) - (x->order < y->order);
}

/* ---- gathering ---- */

static struct item *add_item(struct printer *p)
{
    MEM_ROOM(p->item, p->n, p->cap, 64);
    return &p->item[p->n++];
}

/* Returns the contents of the group whose start tag was just read. */
static struct slice read_group(struct wire *w)
{
    const uint8_t *start = w->p, *last = w->p;
    struct wire_item item;
    uint32_t depth = 1;
    while (depth > 0 && (last = w->p, wire_next(w, &item)))
        depth = item.kind == WIRE_BEGIN ? depth + 1 : depth - (item.kind == WIRE_END);
    return slice_of(start, (size_t)(last - start));
}

static void gather_bytes(struct printer *p, const struct proto_message *m, struct slice bytes)
{
    struct wire w = wire_of(bytes);
    for (;;) {
        struct item *to = add_item(p); /* reading into a copy would stall the processor */
        struct wire_item *is = &to->is;
        to->order = --p->n;
        if (!wire_next(&w, is))
            return;
        const struct proto_field *f = to->field = proto_field_at(m, is->number);
        if (is->kind == WIRE_BEGIN)
            is->bytes = read_group(&w);
        bool fits = f && (is->kind == f->wire || (f->packs && is->kind == WIRE_SIZED));
        if (fits && f->symbols && f->symbols->closed && is->kind == WIRE_VARINT)
            fits = proto_symbol_at(f->symbols, (int32_t)is->value) != NULL;
        p->n += fits;
    }
}

/* In a oneof, the last member wins. Only its items after the last item of any other member are
 * kept. */
static void settle_oneofs(struct printer *p, struct span all)
{
    uint32_t kept = all.from, to = all.to;
    qsort(p->item + all.from, all.to - all.from, sizeof *p->item, by_oneof);
    for (uint32_t i = all.from; i < to;) {
        uint32_t oneof = p->item[i].field->oneof, end = i, from = i;
        for (; end < to && p->item[end].field->oneof == oneof; end++)
            if (oneof > 0 && p->item[end].field != p->item[from].field)
                from = end;
        for (i = end; from < end; from++)
            p->item[kept++] = p->item[from];
    }
    p->n = kept;
}

/* Gathers and sorts the fields of a message whose encoding is the concatenation of the items in
 * `of`. */
static struct span gather(struct printer *p, const struct proto_message *m, struct span of)
{
    struct span all = {p->n, 0};
    uint32_t members = 0;
    for (uint32_t i = of.from; i < of.to; i++)
        gather_bytes(p, m, p->item[i].is.bytes);
    for (uint32_t i = all.from; i < p->n; i++)
        members += p->item[i].field->oneof > 0;
    all.to = p->n;
    if (members > 1)
        settle_oneofs(p, all);
    all.to = p->n;
    uint32_t sorted_to = all.from + 1; /* writers normally keep the order of the numbers */
    while (sorted_to < all.to && by_field(&p->item[sorted_to - 1], &p->item[sorted_to]) < 0)
        sorted_to++;
    if (sorted_to < all.to)
        qsort(p->item + all.from, all.to - all.from, sizeof *p->item, by_field);
    return all;
}

/* Returns the run of items that starts at `from` and belongs to one field. */
static struct span same_field(const struct printer *p, struct span all, uint32_t from)
{
    struct span r = {from, from};
    while (r.to < all.to && p->item[r.to].field == p->item[from].field)
        r.to++;
    return r;
}

/* ---- scalars ---- */

static void print_real(struct printer *p, double v, bool is_float)
{
    char text[NUMBER_TEXT_SIZE];
    if (!isfinite(v)) {
        json_put_cstr(&p->w, isnan(v) ? "NaN" : v > 0 ? "Infinity" : "-Infinity");
        return;
    }
    if (!is_float) {
        json_put_double(&p->w, v);
        return;
    }
    json_put_raw(&p->w, slice_of(text, number_write_float((float)v, text)));
}

static void print_symbol(struct printer *p, const struct proto_enum *e, int32_t number)
{
    const struct proto_symbol *symbol = proto_symbol_at(e, number);
    if (slice_eq_str(e->name, "google.protobuf.NullValue"))
        json_put_null(&p->w);
    else if (symbol)
        json_put_string(&p->w, symbol->name);
    else
        json_put_int(&p->w, number);
}

/* Many readers parse JSON numbers as doubles, so 64-bit integers are printed as strings. */
static void print_number(struct printer *p, const struct proto_field *f, uint64_t v)
{
    char text[NUMBER_TEXT_SIZE];
    double real = 0;
    float small = 0;
    uint32_t low = (uint32_t)v;
    switch ((enum proto_type)f->type) {
    case PROTO_DOUBLE:
        memcpy(&real, &v, sizeof real);
        print_real(p, real, false);
        return;
    case PROTO_FLOAT:
        memcpy(&small, &low, sizeof small);
        print_real(p, (double)small, true);
        return;
    case PROTO_BOOL:
        json_put_bool(&p->w, v != 0);
        return;
    case PROTO_ENUM:
        print_symbol(p, f->symbols, (int32_t)low);
        return;
    case PROTO_INT32:
    case PROTO_SFIXED32:
        json_put_int(&p->w, (int32_t)low);
        return;
    case PROTO_SINT32:
        json_put_int(&p->w, zigzag_decode(low));
        return;
    case PROTO_UINT32:
    case PROTO_FIXED32:
        json_put_int(&p->w, low);
        return;
    case PROTO_UINT64:
    case PROTO_FIXED64:
        json_put_string(&p->w, slice_of(text, number_write_unsigned(v, text)));
        return;
    case PROTO_SINT64:
        json_put_string(&p->w, slice_of(text, number_write_signed(zigzag_decode(v), text)));
        return;
    default:
        json_put_string(&p->w, slice_of(text, number_write_signed((int64_t)v, text)));
        return;
    }
}

static void print_scalar(struct printer *p, const struct proto_field *f, const struct wire_item *is)
{
    if (f->type == PROTO_STRING)
        json_put_string(&p->w, is->bytes);
    else if (f->type == PROTO_BYTES)
        json_put_base64(&p->w, is->bytes);
    else
        print_number(p, f, is->value);
}

static void print_packed(struct printer *p, const struct proto_field *f, struct slice items)
{
    struct wire w = wire_of(items);
    struct wire_item is = {.number = f->number, .kind = (enum wire_kind)f->wire};
    while (w.p < w.end && wire_payload(&w, &is))
        if (!(f->symbols && f->symbols->closed) ||
            proto_symbol_at(f->symbols, (int32_t)is.value) != NULL)
            print_scalar(p, f, &is);
}

/* ---- messages ---- */

static void print_message(struct printer *p, const struct proto_message *m, struct span of);

/* Prints one value from its items, or the zero value if there are none. */
static void print_one(struct printer *p, const struct proto_field *f, struct span of)
{
    static const struct wire_item none = {0};
    if (f->message)
        print_message(p, f->message, of);
    else
        print_scalar(p, f, of.from < of.to ? &p->item[of.to - 1].is : &none);
}

static void put_key(const struct proto_field *f, const struct wire_item *is, struct bytes *out)
{
    struct printer p = {0};
    if (f->type == PROTO_STRING) {
        bytes_add_slice(out, is->bytes);
        return;
    }
    json_writer_init(&p.w, out);
    print_scalar(&p, f, is);
    if (out->n > 0 && out->p[0] == '"') { /* a quoted 64-bit integer */
        memmove(out->p, out->p + 1, out->n - 2);
        out->n -= 2;
    }
}

/* If a key occurs more than once, the last entry wins. */
static void print_map(struct printer *p, const struct proto_field *f, struct span of)
{
    const struct proto_field *key = proto_field_at(f->message, 1),
                             *value = proto_field_at(f->message, 2);
    struct map last = {0};
    struct bytes name = {0};
    uint32_t base = p->n;
    json_begin_object(&p->w);
    for (int pass = 0; pass < 2 && !p->stopped; pass++) {
        for (uint32_t i = of.from; i < of.to && !p->stopped; i++) {
            struct span all = gather(p, f->message, (struct span){i, i + 1});
            struct span keys = all, values;
            while (keys.to > keys.from && p->item[keys.to - 1].field != key)
                keys.to--;
            values = (struct span){keys.to, all.to};
            bytes_clear(&name);
            if (keys.to > keys.from)
                put_key(key, &p->item[keys.to - 1].is, &name);
            else
                put_key(key, &(struct wire_item){0}, &name);
            uintptr_t here = (uintptr_t)i + 1;
            if (pass == 0) {
                map_put(&last, bytes_slice(&name), (void *)here);
            } else if ((uintptr_t)map_get(&last, bytes_slice(&name)) == here) {
                json_name_slice(&p->w, bytes_slice(&name));
                print_one(p, value, values);
            }
            p->n = base;
        }
    }
    json_end_object(&p->w);
    map_free(&last);
    bytes_free(&name);
}

static void print_list(struct printer *p, const struct proto_field *f, struct span of)
{
    json_begin_array(&p->w);
    for (uint32_t i = of.from; i < of.to && !p->stopped; i++) {
        if (f->packs && p->item[i].is.kind == WIRE_SIZED)
            print_packed(p, f, p->item[i].is.bytes);
        else
            print_one(p, f, (struct span){i, i + 1});
    }
    json_end_array(&p->w);
}

static void print_field(struct printer *p, const struct proto_field *f, struct span of)
{
    if (f->repeated && f->message && f->message->entry)
        print_map(p, f, of);
    else if (f->repeated)
        print_list(p, f, of);
    else
        print_one(p, f, of);
}

/* Are all the items empty packed runs? */
static bool is_nothing(const struct printer *p, struct span of)
{
    for (uint32_t i = of.from; i < of.to; i++)
        if (p->item[i].is.kind != WIRE_SIZED || p->item[i].is.bytes.n > 0)
            return false;
    return true;
}

static bool is_empty(const struct printer *p, const struct proto_field *f, struct span of)
{
    const struct wire_item *last = &p->item[of.to - 1].is;
    if (f->repeated && f->packs) /* packed runs may be empty */
        return is_nothing(p, of);
    return !f->repeated && !f->presence && last->value == 0 && last->bytes.n == 0;
}

/* A sender that sets false, 0 or an empty list expects to find it, although it is not stored. */
static void print_all_fields(struct printer *p, const struct proto_message *m, struct span all)
{
    uint32_t at = all.from;
    for (const struct proto_field *f = m->field; f < m->field + m->n && !p->stopped; f++) {
        struct span of = {at, at};
        if (at < all.to && p->item[at].field == f)
            of = same_field(p, all, at);
        at = of.to;
        if (of.from == of.to &&
            (f->name.p[0] == '[' || (!f->repeated && (f->presence || f->message || f->oneof))))
            continue;
        json_name_slice(&p->w, f->json);
        print_field(p, f, of);
    }
}

static void print_fields(struct printer *p, const struct proto_message *m, struct span all)
{
    if (p->form == FORM_PLAIN) {
        print_all_fields(p, m, all);
        return;
    }
    for (uint32_t i = all.from; i < all.to && !p->stopped;) {
        struct span of = same_field(p, all, i);
        const struct proto_field *f = p->item[i].field;
        i = of.to;
        if (is_empty(p, f, of))
            continue;
        json_name_slice(&p->w, f->json);
        print_field(p, f, of);
    }
}

static struct span run_of(const struct printer *p, struct span all, uint32_t number)
{
    struct span of = {all.from, all.from};
    while (of.from < all.to && p->item[of.from].field->number != number)
        of.from++;
    return of.from < all.to ? same_field(p, all, of.from) : (struct span){0};
}

static int64_t number_of(const struct printer *p, struct span all, uint32_t number)
{
    struct span of = run_of(p, all, number);
    return of.to > 0 ? (int64_t)p->item[of.to - 1].is.value : 0;
}

static bool print_mask(struct printer *p, struct span all)
{
    struct span of = run_of(p, all, 1);
    struct bytes text = {0};
    bool ok = true;
    for (uint32_t i = of.from; i < of.to && ok; i++) {
        if (i > of.from)
            bytes_add_u8(&text, ',');
        ok = known_mask_put(p->item[i].is.bytes, &text);
    }
    if (ok)
        json_put_string(&p->w, bytes_slice(&text));
    bytes_free(&text);
    return ok;
}

/* Prints the content of an Any, if it is empty or the schema has its type. */
static bool print_any(struct printer *p, const struct proto_message *any, struct span all)
{
    struct span type = run_of(p, all, 1), value = run_of(p, all, 2);
    if ((type.to == 0 || is_empty(p, p->item[type.from].field, type)) &&
        (value.to == 0 || is_empty(p, p->item[value.from].field, value))) {
        json_begin_object(&p->w); /* parsers reject any member without "@type" */
        json_end_object(&p->w);
        return true;
    }
    if (type.to == 0)
        return false;
    struct slice url = p->item[type.to - 1].is.bytes, name = url;
    for (size_t i = url.n; i > 0 && name.n == url.n; i--)
        if (url.p[i - 1] == '/')
            name = slice_of(url.p + i, url.n - i);
    const struct proto_message *m = name.n < url.n ? proto_find_message(any->schema, name) : NULL;
    struct slice bytes = value.to > 0 ? p->item[value.to - 1].is.bytes : SLICE_NULL;
    if (!m || p->depth > PRINT_DEPTH_MAX - PROTO_VALUE_DEPTH_MAX ||
        proto_judge(m, bytes, p->scratch, NULL, 0, NULL) != SCHEMA_VALID)
        return false;
    *add_item(p) = (struct item){.is = {.kind = WIRE_SIZED, .bytes = bytes}};
    struct span in = {p->n - 1, p->n};
    json_begin_object(&p->w);
    json_member_string(&p->w, "@type", url);
    if (m->known) {
        json_name(&p->w, "value");
        print_message(p, m, in);
    } else {
        print_fields(p, m, gather(p, m, in));
    }
    json_end_object(&p->w);
    return true;
}

/* Returns false if the value has no special JSON form and must be printed as an ordinary
 * message. */
static bool print_known(struct printer *p, const struct proto_message *m, struct span all)
{
    char text[KNOWN_TEXT_SIZE];
    const struct proto_field *only = m->n > 0 ? &m->field[0] : NULL;
    switch ((enum proto_known)m->known) {
    case KNOWN_TIMESTAMP:
    case KNOWN_DURATION:
        if (!(m->known == KNOWN_TIMESTAMP ? known_timestamp_text : known_duration_text)(
                number_of(p, all, 1), number_of(p, all, 2), text))
            return false;
        json_put_cstr(&p->w, text);
        return true;
    case KNOWN_FIELD_MASK:
        return print_mask(p, all);
    case KNOWN_ANY:
        return print_any(p, m, all);
    case KNOWN_VALUE:
        if (all.from == all.to)
            json_put_null(&p->w);
        else
            print_field(p, p->item[all.from].field, same_field(p, all, all.from));
        return true;
    case KNOWN_STRUCT:
    case KNOWN_LIST:
    case KNOWN_WRAPPER:
        if (!only)
            return false;
        print_field(p, only, all);
        return true;
    default:
        return false;
    }
}

/* Prints the decimals, dates and times of standard.c. Returns false for other types and for
 * incomplete values. */
static bool print_readable(struct printer *p, const struct proto_message *m, struct span all)
{
    struct span first = run_of(p, all, 1);
    struct bytes text = {0};
    int a = (int32_t)number_of(p, all, 1), b = (int32_t)number_of(p, all, 2),
        c = (int32_t)number_of(p, all, 3);
    int nanos = (int32_t)number_of(p, all, 4);
    if (slice_eq_str(m->name, "confluent.type.Decimal") && first.to > 0)
        (void)decimal_put_scaled(p->item[first.to - 1].is.bytes, c, &text);
    else if (slice_eq_str(m->name, "google.type.Date") && a > 0 && b > 0 && c > 0)
        bytes_printf(&text, "\"%04d-%02d-%02d\"", a, b, c);
    else if (slice_eq_str(m->name, "google.type.TimeOfDay") && (a | b | c | nanos) >= 0 &&
             nanos < 1000000000)
        bytes_printf(&text, "\"%02d:%02d:%02d%s%.*d\"", a, b, c, nanos ? "." : "", nanos ? 9 : 0,
                     nanos);
    bool found = text.n > 0;
    if (found)
        json_put_raw(&p->w, bytes_slice(&text));
    bytes_free(&text);
    return found;
}

static void print_message(struct printer *p, const struct proto_message *m, struct span of)
{
    if (p->w.out->n > p->end || ++p->depth > PRINT_DEPTH_MAX) {
        p->stopped = true;
        json_put_null(&p->w); /* the output will be discarded */
        return;
    }
    uint32_t base = p->n;
    struct span all = gather(p, m, of);
    if (!(p->form == FORM_READABLE && print_readable(p, m, all)) && !print_known(p, m, all)) {
        json_begin_object(&p->w);
        print_fields(p, m, all);
        json_end_object(&p->w);
    }
    p->n = base;
    p->depth--;
}

static bool print_whole(const struct proto_message *m, struct slice value,
                        struct proto_scratch *scratch, enum form form, struct bytes *out)
{
    if (proto_judge(m, value, scratch, NULL, 0, NULL) != SCHEMA_VALID)
        return false;
    size_t before = out->n;
    struct printer p = {.scratch = scratch, .end = before + PROTO_PRINT_MAX, .form = form};
    json_writer_init(&p.w, out);
    *add_item(&p) = (struct item){.is = {.kind = WIRE_SIZED, .bytes = value}};
    print_message(&p, m, (struct span){0, 1});
    mem_free(p.item);
    if (p.stopped)
        out->n = before;
    return !p.stopped;
}

bool proto_print(const struct proto_message *m, struct slice value, struct proto_scratch *scratch,
                 struct bytes *out)
{
    return print_whole(m, value, scratch, FORM_STANDARD, out);
}

bool proto_print_readable(const struct proto_message *m, struct slice value,
                          struct proto_scratch *scratch, struct bytes *out)
{
    return print_whole(m, value, scratch, FORM_READABLE, out);
}

bool proto_print_plain(const void *message, struct slice value, void *scratch, struct bytes *out)
{
    /* The zero values can make the output too long. */
    return print_whole(message, value, scratch, FORM_PLAIN, out) ||
           print_whole(message, value, scratch, FORM_STANDARD, out);
}
