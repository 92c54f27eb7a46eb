/* Encodes JSON in Protobuf's JSON mapping, such as a contract's examples, as a binary value.
 * Fields are written in number order, as Protobuf's own writers do. Nesting is bounded by that
 * of the JSON text. */
#include "base/compare.h"
#include "protobuf/known.h"
#include "protobuf/wire.h"

#include "base/base64.h"
#include "base/decimal.h"
#include "base/json.h"
#include "base/short_bytes.h"

#include <endian.h>
#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

struct encoder {
    const struct json_doc *doc;
    struct arena *arena;
    struct bytes *out;
    struct schema_problem *problem; /* NULL: only the verdict */
    bool converts;                  /* the JSON is a sender's, and not an example */
};

/* A member of an object, and the field that it names. */
struct field_value {
    const struct proto_field *field;
    uint32_t node;
};

static bool encode_message(struct encoder *e, const struct proto_message *m, uint32_t node);

static bool fail(struct encoder *e, uint32_t node, const char *rule, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));

static bool fail(struct encoder *e, uint32_t node, const char *rule, const char *fmt, ...)
{
    if (e->problem == NULL)
        return false;
    struct bytes path = {0};
    va_list ap;
    *e->problem = (struct schema_problem){0};
    json_pointer(e->doc, node, &path);
    snprintf(e->problem->path, sizeof e->problem->path, "%s", bytes_cstr(&path));
    snprintf(e->problem->rule, sizeof e->problem->rule, "%s", rule);
    va_start(ap, fmt);
    vsnprintf(e->problem->message, sizeof e->problem->message, fmt, ap);
    va_end(ap);
    bytes_free(&path);
    return false;
}

static void put_tag(struct encoder *e, uint32_t number, enum wire_kind kind)
{
    short_add_varint(e->out, (uint64_t)number << 3 | kind);
}

static void put_unless_zero(struct encoder *e, uint32_t number, int64_t v)
{
    if (v == 0)
        return;
    put_tag(e, number, WIRE_VARINT);
    bytes_add_varint(e->out, (uint64_t)v);
}

/* Inserts a length prefix before the bytes written since `start`. */
static void put_length(struct bytes *out, size_t start)
{
    uint8_t text[10];
    size_t n = out->n - start, k = varint_put(text, n);
    bytes_reserve(out, k);
    memmove(out->p + start + k, out->p + start, n);
    memcpy(out->p + start, text, k);
    out->n += k;
}

/* ---- scalars ---- */

static bool number_in(struct encoder *e, uint32_t node, struct decimal *out)
{
    enum json_type type = json_type(e->doc, node);
    return type == JSON_STRING ? decimal_parse(json_string(e->doc, node, e->arena), out)
                               : type == JSON_NUMBER && decimal_parse(json_raw(e->doc, node), out);
}

/* 1e18 and 2.0 count as integers. */
static bool whole_of(struct encoder *e, uint32_t node, bool *negative, uint64_t *out)
{
    struct decimal d;
    int64_t plain;
    if (json_int64(e->doc, node, &plain) && plain > 0) {
        *negative = false;
        *out = (uint64_t)plain;
        return true;
    }
    if (!number_in(e, node, &d))
        return false;
    *negative = d.negative;
    return decimal_magnitude(&d, out);
}

static bool encode_whole(struct encoder *e, const struct proto_field *f, uint32_t node,
                         uint64_t *bits)
{
    bool negative, small = f->type == PROTO_INT32 || f->type == PROTO_SINT32 ||
                           f->type == PROTO_SFIXED32 || f->type == PROTO_ENUM;
    bool without_sign = f->type == PROTO_UINT32 || f->type == PROTO_FIXED32 ||
                        f->type == PROTO_UINT64 || f->type == PROTO_FIXED64;
    uint64_t v, most = small ? INT32_MAX : INT64_MAX;
    if (f->type == PROTO_UINT32 || f->type == PROTO_FIXED32)
        most = UINT32_MAX;
    else if (without_sign)
        most = UINT64_MAX;
    if (!whole_of(e, node, &negative, &v))
        return fail(e, node, proto_type_names[f->type], "must be a whole number");
    if (negative && v > 0 ? without_sign || v > most + 1 : v > most)
        return fail(e, node, proto_type_names[f->type], "does not fit %s",
                    proto_type_names[f->type]);
    *bits = negative ? 0 - v : v;
    if (f->type == PROTO_SINT32 || f->type == PROTO_SINT64)
        *bits = zigzag_encode((int64_t)*bits);
    return true;
}

static bool encode_real(struct encoder *e, const struct proto_field *f, uint32_t node,
                        uint64_t *bits)
{
    double v = 0;
    if (json_type(e->doc, node) == JSON_STRING) {
        const char *text = json_cstr(e->doc, node, e->arena);
        struct decimal d;
        if (strcmp(text, "NaN") == 0)
            v = (double)NAN;
        else if (strcmp(text, "Infinity") == 0 || strcmp(text, "-Infinity") == 0)
            v = *text == '-' ? -(double)INFINITY : (double)INFINITY;
        else if (!number_in(e, node, &d) || (v = strtod(text, NULL), e->converts && isinf(v)))
            return fail(e, node, proto_type_names[f->type], "must be a number");
    } else if (!json_double(e->doc, node, &v)) {
        return fail(e, node, proto_type_names[f->type], "must be a number");
    }
    *bits = 0;
    if (f->type == PROTO_DOUBLE) {
        memcpy(bits, &v, sizeof v);
        return true;
    }
    float small = (float)v;
    if (isinf(small) && !isinf(v))
        return fail(e, node, "float", "does not fit float");
    memcpy(bits, &small, sizeof small);
    return true;
}

static bool encode_symbol(struct encoder *e, const struct proto_field *f, uint32_t node,
                          uint64_t *bits)
{
    const struct proto_enum *s = f->symbols;
    if (json_type(e->doc, node) == JSON_NULL) { /* only for NullValue */
        *bits = 0;
        return true;
    }
    if (json_type(e->doc, node) == JSON_STRING) {
        uint32_t i = proto_find_name(s->by_name, s->n, json_string(e->doc, node, e->arena));
        if (i != UINT32_MAX) {
            *bits = (uint64_t)(int64_t)s->symbol[i].number;
            return true;
        }
        return fail(e, node, "enum", "is not a value of %.*s", SLICE_FMT(s->name));
    }
    if (!encode_whole(e, f, node, bits))
        return false;
    return !s->closed || proto_symbol_at(s, (int32_t)*bits) ||
           fail(e, node, "enum", "is not a value of %.*s", SLICE_FMT(s->name));
}

/* Base64 with either alphabet, with padding or without. */
static bool bytes_of(struct encoder *e, uint32_t node, struct slice *out)
{
    struct slice text = json_string(e->doc, node, e->arena);
    uint8_t *plain = arena_alloc(e->arena, text.n + 1), *made = arena_alloc(e->arena, text.n + 1);
    size_t n = text.n, made_n = 0;
    while (n > 0 && text.n - n < 2 && text.p[n - 1] == '=')
        n--;
    for (size_t i = 0; i < n; i++)
        plain[i] = text.p[i] == '+' ? '-' : text.p[i] == '/' ? '_' : text.p[i];
    if (!base64url_get_public(slice_of(plain, n), made, text.n + 1, &made_n))
        return fail(e, node, "bytes", "must be base64");
    *out = slice_of(made, made_n);
    return true;
}

static bool encode_text(struct encoder *e, const struct proto_field *f, uint32_t node,
                        struct slice *out)
{
    if (json_type(e->doc, node) != JSON_STRING)
        return fail(e, node, proto_type_names[f->type], "must be a string%s",
                    f->type == PROTO_BYTES ? ", in base64" : "");
    if (f->type == PROTO_BYTES)
        return bytes_of(e, node, out);
    *out = json_string(e->doc, node, e->arena);
    return true;
}

static bool bits_of(struct encoder *e, const struct proto_field *f, uint32_t node, uint64_t *bits)
{
    enum json_type type = json_type(e->doc, node);
    switch ((enum proto_type)f->type) {
    case PROTO_DOUBLE:
    case PROTO_FLOAT:
        return encode_real(e, f, node, bits);
    case PROTO_ENUM:
        return encode_symbol(e, f, node, bits);
    case PROTO_BOOL:
        *bits = type == JSON_TRUE || json_string_is(e->doc, node, SLICE_LIT("true"));
        return type == JSON_TRUE || type == JSON_FALSE ||
               (e->doc->node[node].is_name &&
                (*bits || json_string_is(e->doc, node, SLICE_LIT("false")))) ||
               fail(e, node, "bool", "must be true or false");
    default:
        return encode_whole(e, f, node, bits);
    }
}

static void put_bits(struct encoder *e, const struct proto_field *f, uint64_t bits)
{
    if (f->wire == WIRE_VARINT) {
        short_add_varint(e->out, bits);
        return;
    }
    bits = htole64(bits);
    short_add(e->out, slice_of(&bits, f->wire == WIRE_64 ? 8 : 4));
}

/* ---- fields ---- */

static inline void put_text(struct encoder *e, const struct proto_field *f, struct slice text,
                            bool zero)
{
    if (!zero && text.n == 0)
        return;
    put_tag(e, f->number, WIRE_SIZED);
    short_add_varint(e->out, text.n);
    short_add(e->out, text);
}

/* Writes one value with its tag. A zero or empty scalar is written only if `zero` is set. */
static bool encode_one(struct encoder *e, const struct proto_field *f, uint32_t node, bool zero)
{
    uint64_t bits = 0;
    struct slice text = SLICE_NULL;
    if (f->message) {
        put_tag(e, f->number, (enum wire_kind)f->wire);
        size_t start = e->out->n;
        if (!encode_message(e, f->message, node))
            return false;
        if (f->type == PROTO_GROUP)
            put_tag(e, f->number, WIRE_END);
        else
            put_length(e->out, start);
        return true;
    }
    if (f->wire == WIRE_SIZED) {
        if (!encode_text(e, f, node, &text))
            return false;
        put_text(e, f, text, zero);
        return true;
    }
    if (!bits_of(e, f, node, &bits))
        return false;
    if (zero || bits != 0) {
        put_tag(e, f->number, (enum wire_kind)f->wire);
        put_bits(e, f, bits);
    }
    return true;
}

/* Null means that the field is absent, except in the types that can represent null. */
static bool takes_null(const struct proto_field *f)
{
    return (f->message && f->message->known == KNOWN_VALUE) ||
           (f->symbols && slice_eq_str(f->symbols->name, "google.protobuf.NullValue"));
}

static bool encode_list(struct encoder *e, const struct proto_field *f, uint32_t node)
{
    uint64_t bits;
    if (json_type(e->doc, node) != JSON_ARRAY)
        return fail(e, node, "repeated", "must be an array");
    if (f->packed && e->doc->node[node].count > 0)
        put_tag(e, f->number, WIRE_SIZED);
    size_t start = e->out->n;
    for (uint32_t i = json_first(e->doc, node); i != JSON_NONE; i = json_sibling(e->doc, node, i)) {
        if (json_type(e->doc, i) == JSON_NULL && !takes_null(f))
            return fail(e, i, "repeated", "may not be null");
        if (!f->packed && !encode_one(e, f, i, true))
            return false;
        if (f->packed) {
            if (!bits_of(e, f, i, &bits))
                return false;
            put_bits(e, f, bits);
        }
    }
    if (f->packed && e->doc->node[node].count > 0)
        put_length(e->out, start);
    return true;
}

struct map_key {
    uint64_t bits;
    uint32_t node;
};

static int by_bits(const void *a, const void *b)
{
    const struct map_key *x = a, *y = b;
    if (x->bits != y->bits)
        return x->bits > y->bits ? 1 : -1;
    return (x->node > y->node) - (x->node < y->node);
}

/* "1" and "01" are the same integer, and readers would keep only the last of their values. */
static bool has_one_value_per_key(struct encoder *e, const struct proto_field *key, uint32_t map)
{
    if (!e->converts || key->type == PROTO_STRING || key->type == PROTO_BOOL)
        return true;
    struct map_key *keys = arena_zalloc(e->arena, e->doc->node[map].count + 1, sizeof *keys);
    size_t n = 0;
    for (uint32_t i = map + 1; i < e->doc->node[map].next; i = e->doc->node[i + 1].next) {
        keys[n].node = i + 1;
        if (!encode_whole(e, key, i, &keys[n++].bits))
            return false;
    }
    qsort(keys, n, sizeof *keys, by_bits);
    for (size_t i = 1; i < n; i++)
        if (keys[i].bits == keys[i - 1].bits &&
            !json_equal(e->doc, keys[i].node, e->doc, keys[i - 1].node))
            return fail(e, keys[i].node, "map", "has the same key as an earlier entry");
    return true;
}

static bool encode_map(struct encoder *e, const struct proto_field *f, uint32_t node)
{
    const struct proto_field *key = proto_field_at(f->message, 1),
                             *value = proto_field_at(f->message, 2);
    if (json_type(e->doc, node) != JSON_OBJECT)
        return fail(e, node, "map", "must be an object");
    for (uint32_t i = json_first(e->doc, node); i != JSON_NONE; i = json_sibling(e->doc, node, i)) {
        put_tag(e, f->number, WIRE_SIZED);
        size_t start = e->out->n;
        if (!encode_one(e, key, i, true))
            return false;
        i = json_sibling(e->doc, node, i);
        if (json_type(e->doc, i) == JSON_NULL && !takes_null(value))
            return fail(e, i, "map", "may not be null");
        if (!encode_one(e, value, i, true))
            return false;
        put_length(e->out, start);
    }
    return has_one_value_per_key(e, key, node);
}

static inline __attribute__((always_inline)) bool
encode_field(struct encoder *e, const struct proto_field *f, uint32_t node)
{
    if (f->type == PROTO_STRING && !f->repeated && json_type(e->doc, node) == JSON_STRING &&
        !e->doc->node[node].escaped) { /* the most frequent case needs no call */
        put_text(e, f, json_raw(e->doc, node), f->presence);
        return true;
    }
    if (f->repeated && f->message && f->message->entry)
        return encode_map(e, f, node);
    return f->repeated ? encode_list(e, f, node) : encode_one(e, f, node, f->presence);
}

static int by_number(const void *a, const void *b)
{
    const struct field_value *x = a, *y = b;
    return (x->field->number > y->field->number) - (x->field->number < y->field->number);
}

static uint32_t find_field(const struct proto_message *m, struct slice name, uint32_t likely)
{
    if (likely < m->n && !m->has_shared_name &&
        (short_eq(m->field[likely].json, name) || short_eq(m->field[likely].name, name)))
        return likely;
    return proto_find_name(m->by_name, m->by_name_n, name);
}

/* Collects the members that have a value, sorted by field number. */
static bool find_members(struct encoder *e, const struct proto_message *m, uint32_t node,
                         bool in_any, struct field_value *list, uint32_t *n)
{
    uint32_t next = 0; /* members usually have the order of the fields */
    bool is_sorted = true;
    const struct json_node *tape = e->doc->node;
    for (uint32_t i = node + 1; i < tape[node].next; i = tape[i].next) {
        struct slice name =
            tape[i].escaped ? json_string(e->doc, i, e->arena) : json_raw(e->doc, i);
        uint32_t at = find_field(m, name, next);
        i++; /* a value follows its name */
        if (in_any && slice_eq_str(name, "@type"))
            continue;
        if (at == UINT32_MAX)
            return fail(e, i, "unknown", "is not a field of %.*s", SLICE_FMT(m->name));
        const struct proto_field *f = &m->field[at];
        if (json_type(e->doc, i) == JSON_NULL && !takes_null(f))
            continue;
        list[(*n)++] = (struct field_value){f, i};
        is_sorted &= at >= next;
        next = at + 1;
    }
    if (is_sorted)
        return true;
    qsort(list, *n, sizeof *list, by_number);
    for (uint32_t i = 1; i < *n; i++)
        if (list[i].field == list[i - 1].field)
            return fail(e, list[i].node, "duplicate", "appears twice, under both of its names");
    return true;
}

static bool check_oneofs(struct encoder *e, const struct proto_message *m, uint32_t node,
                         const struct field_value *list, uint32_t n)
{
    uint32_t *oneof = NULL, oneofs_n = 0;
    for (uint32_t i = 0; i < n; i++) {
        if (list[i].field->oneof == 0)
            continue;
        oneof = oneof ? oneof : arena_zalloc(e->arena, n, sizeof *oneof);
        oneof[oneofs_n++] = list[i].field->oneof;
    }
    if (oneofs_n > 1)
        qsort(oneof, oneofs_n, sizeof *oneof, compare_as_u32);
    for (uint32_t i = 1; i < oneofs_n; i++)
        if (oneof[i] == oneof[i - 1])
            return fail(e, node, "oneof", "has two members of the oneof %.*s",
                        SLICE_FMT(m->oneof[oneof[i] - 1]));
    return true;
}

static bool encode_fields(struct encoder *e, const struct proto_message *m, uint32_t node,
                          bool in_any)
{
    if (json_type(e->doc, node) != JSON_OBJECT)
        return fail(e, node, "message", "must be an object: a %.*s", SLICE_FMT(m->name));
    enum { FEW_MEMBERS = 12 };
    uint32_t n = 0, count = e->doc->node[node].count;
    struct field_value few[FEW_MEMBERS];
    struct field_value *list =
        count <= FEW_MEMBERS ? few : arena_zalloc(e->arena, count, sizeof *list);
    if (!find_members(e, m, node, in_any, list, &n) || !check_oneofs(e, m, node, list, n))
        return false;
    for (uint32_t i = 0; i < n; i++)
        if (!encode_field(e, list[i].field, list[i].node))
            return false;
    return true;
}

/* ---- well-known types with a special JSON form ---- */

static bool encode_time(struct encoder *e, const struct proto_message *m, uint32_t node)
{
    int64_t seconds;
    int32_t nanos;
    bool stamp = m->known == KNOWN_TIMESTAMP;
    struct slice text = json_string(e->doc, node, e->arena);
    if (!(stamp ? known_timestamp_read : known_duration_read)(text, &seconds, &nanos))
        return fail(e, node, stamp ? "Timestamp" : "Duration", "must be a %s",
                    stamp ? "time such as 2026-01-31T09:30:00Z" : "number of seconds such as 1.5s");
    put_unless_zero(e, 1, seconds);
    put_unless_zero(e, 2, nanos);
    return true;
}

static bool encode_mask(struct encoder *e, uint32_t node)
{
    struct slice s = json_string(e->doc, node, e->arena);
    while (s.n > 0) {
        const uint8_t *comma = memchr(s.p, ',', s.n);
        size_t n = comma ? (size_t)(comma - s.p) : s.n;
        put_tag(e, 1, WIRE_SIZED);
        size_t start = e->out->n;
        if (!known_mask_read(slice_of(s.p, n), e->out))
            return fail(e, node, "FieldMask", "must be comma-separated paths in lowerCamelCase");
        put_length(e->out, start);
        s = comma ? slice_of(comma + 1, s.n - n - 1) : SLICE_NULL;
    }
    return true;
}

static bool encode_value(struct encoder *e, const struct proto_message *m, uint32_t node)
{
    static const uint32_t numbers[] = {
        [JSON_NULL] = 1,   [JSON_FALSE] = 4, [JSON_TRUE] = 4,   [JSON_NUMBER] = 2,
        [JSON_STRING] = 3, [JSON_ARRAY] = 6, [JSON_OBJECT] = 5,
    };
    const struct proto_field *f = proto_field_at(m, numbers[json_type(e->doc, node)]);
    return f && encode_one(e, f, node, true);
}

/* Could another member of the Any be a part of its well-known message? A Struct takes any name. */
static bool has_data_beside_value(struct encoder *e, const struct proto_message *m, uint32_t any)
{
    for (uint32_t i = any + 1; i < e->doc->node[any].next; i = e->doc->node[i + 1].next) {
        struct slice name = json_string(e->doc, i, e->arena);
        bool is_part = m->known == KNOWN_STRUCT || m->known == KNOWN_VALUE;
        for (uint32_t k = 0; k < m->n; k++)
            is_part |= slice_eq(m->field[k].name, name);
        if (is_part && json_type(e->doc, i + 1) != JSON_NULL && !slice_eq_str(name, "@type") &&
            !slice_eq_str(name, "value"))
            return true;
    }
    return false;
}

static bool encode_any(struct encoder *e, const struct proto_message *any, uint32_t node)
{
    uint32_t type = json_get(e->doc, node, "@type");
    if (json_type(e->doc, type) != JSON_STRING)
        return fail(e, node, "Any", "needs the string \"@type\"");
    struct slice url = json_string(e->doc, type, e->arena), name = url;
    for (size_t i = url.n; i > 0 && name.n == url.n; i--)
        if (url.p[i - 1] == '/')
            name = slice_of(url.p + i, url.n - i);
    const struct proto_message *m = name.n < url.n ? proto_find_message(any->schema, name) : NULL;
    if (!m)
        return fail(e, type, "Any",
                    "is not a type of the schema, such as \"type.googleapis.com/%.*s\"",
                    SLICE_FMT(any->schema->root->name));
    put_tag(e, 1, WIRE_SIZED);
    bytes_add_varint(e->out, url.n);
    bytes_add_slice(e->out, url);
    size_t before = e->out->n;
    put_tag(e, 2, WIRE_SIZED);
    size_t start = e->out->n;
    uint32_t value = json_get(e->doc, node, "value");
    if (m->known && value == JSON_NONE)
        return fail(e, node, "Any", "needs \"value\"");
    if (m->known && e->converts && has_data_beside_value(e, m, node))
        return fail(e, node, "Any", "may have only \"@type\" and \"value\"");
    if (!(m->known ? encode_message(e, m, value) : encode_fields(e, m, node, true)))
        return false;
    if (e->out->n == start) /* an empty field is not written */
        e->out->n = before;
    else
        put_length(e->out, start);
    return true;
}

/* ---- the readable forms of print.c ---- */

/* The precision is the number of digits, as Confluent's serializers write it. */
static bool encode_decimal(struct encoder *e, uint32_t node)
{
    struct decimal d;
    struct slice unscaled = SLICE_NULL;
    if (!number_in(e, node, &d))
        return fail(e, node, "Decimal", "must be a number such as 1234.50");
    int64_t scale = decimal_scale(&d);
    if (scale < INT32_MIN || scale > INT32_MAX || decimal_unscaled(&d, scale, e->arena, &unscaled))
        return fail(e, node, "Decimal", "has too many digits");
    put_tag(e, 1, WIRE_SIZED);
    bytes_add_varint(e->out, unscaled.n);
    bytes_add_slice(e->out, unscaled);
    put_unless_zero(e, 2, d.n > 0 ? d.exponent + scale : 1);
    put_unless_zero(e, 3, scale);
    return true;
}

/* A date or a time of day: its three numbers are the fields 1 to 3. */
static bool encode_calendar(struct encoder *e, uint32_t node, bool is_date)
{
    struct slice s = json_string(e->doc, node, e->arena);
    const char *whole = arena_printf(e->arena, "%s%.*s%s", is_date ? "" : "1970-01-01T",
                                     SLICE_FMT(s), is_date ? "T00:00:00Z" : "Z");
    int64_t seconds;
    int32_t nanos;
    if (slice_find(s, '\0') || !known_timestamp_read(slice_str(whole), &seconds, &nanos))
        return fail(e, node, is_date ? "Date" : "TimeOfDay", "must be a %s",
                    is_date ? "date such as 2026-01-31" : "time such as 09:30:00");
    for (uint32_t number = 1; number <= 3; number++) {
        put_unless_zero(e, number, slice_take_int(&s, INT32_MAX));
        (void)slice_take(&s, is_date ? "-" : ":");
    }
    put_unless_zero(e, 4, nanos);
    return true;
}

static bool encode_readable(struct encoder *e, const struct proto_message *m, uint32_t node)
{
    bool is_date = slice_eq_str(m->name, "google.type.Date");
    if (slice_eq_str(m->name, "confluent.type.Decimal"))
        return encode_decimal(e, node);
    if (json_type(e->doc, node) == JSON_STRING &&
        (is_date || slice_eq_str(m->name, "google.type.TimeOfDay")))
        return encode_calendar(e, node, is_date);
    return encode_fields(e, m, node, false);
}

static bool encode_message(struct encoder *e, const struct proto_message *m, uint32_t node)
{
    enum json_type type = json_type(e->doc, node);
    const struct proto_field *only = m->n > 0 ? &m->field[0] : NULL;
    switch ((enum proto_known)m->known) {
    case KNOWN_TIMESTAMP:
    case KNOWN_DURATION:
        if (type == JSON_STRING)
            return encode_time(e, m, node);
        break; /* otherwise treat it as an ordinary message */
    case KNOWN_FIELD_MASK:
        if (type == JSON_STRING)
            return encode_mask(e, node);
        break;
    case KNOWN_ANY:
        if (type == JSON_OBJECT && json_get(e->doc, node, "@type") != JSON_NONE)
            return encode_any(e, m, node);
        break;
    case KNOWN_VALUE:
        return encode_value(e, m, node);
    case KNOWN_STRUCT:
    case KNOWN_LIST:
    case KNOWN_WRAPPER:
        return only && encode_field(e, only, node);
    default:
        break;
    }
    return e->converts && type != JSON_OBJECT ? encode_readable(e, m, node)
                                              : encode_fields(e, m, node, false);
}

static enum schema_verdict encode_root(const struct proto_message *m, const struct conversion *c,
                                       bool converts)
{
    static const struct json_limits limits = {.max_depth = PROTO_JSON_DEPTH_MAX};
    struct schema_problem *problem = c->problem;
    struct json_doc own = {0}, *doc = c->doc ? c->doc : &own;
    struct arena arena;
    struct encoder e = {
        .doc = doc, .arena = &arena, .out = c->out, .problem = problem, .converts = converts};
    enum schema_verdict verdict = SCHEMA_VALID;
    arena_init(&arena, 0);
    if (json_parse(doc, c->json, &limits, NULL) != 0) {
        if (problem) {
            *problem = (struct schema_problem){.rule = "malformed"};
            snprintf(problem->message, sizeof problem->message, "is not JSON: %s at byte %u",
                     doc->error, doc->error_offset);
        }
        verdict = SCHEMA_MALFORMED;
    } else if (!encode_message(&e, m, 0)) {
        verdict = SCHEMA_INVALID;
    }
    json_free(&own);
    arena_free(&arena);
    return verdict;
}

enum schema_verdict proto_encode(const struct proto_message *m, struct slice json,
                                 struct bytes *out, struct schema_problem *problem)
{
    return encode_root(m, &(struct conversion){.json = json, .out = out, .problem = problem},
                       false);
}

enum schema_verdict proto_from_json(const void *message, const struct conversion *c)
{
    return encode_root(message, c, true);
}
