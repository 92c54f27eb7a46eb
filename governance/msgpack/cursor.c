/* Steps through a value that is known to be valid. It has the same JSON form as in read.c. */
#include "msgpack/cursor.h"

#include "base/codec.h"
#include "base/number_text.h"
#include "cel/decimal.h"
#include "cel/times.h"
#include "msgpack/internal.h"
#include "msgpack/item.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>

enum { ITEM_TEXT_SIZE = 64, ITEM_TEXT_STEPS = 8 };

static bool item_time(struct item item, int64_t *seconds, uint32_t *nanos)
{
    return item.kind == ITEM_EXT && *item.p == 0xff &&
           reader_timestamp(slice_of(item.p + 1, item.n - 1), seconds, nanos);
}

static struct slice real_item_text(struct cel_run *run, struct item item, char text[ITEM_TEXT_SIZE],
                                   bool *finite)
{
    bool single = item.kind == ITEM_FLOAT;
    double d = (single ? cel_lazy_float(run, (uint32_t)item.n, true) : cel_lazy_double(item.n)).d;
    *finite = isfinite(d);
    if (!*finite)
        return slice_str(isnan(d) ? "NaN" : d > 0 ? "Infinity" : "-Infinity");
    return slice_of(text, single ? number_write_shortest_float((float)d, text)
                                 : number_write_shortest(d, text));
}

/* The text of a scalar that is not a string, or the JSON of an extension. The buffer is large
 * enough, so it is never grown. */
static __attribute__((noinline)) struct slice item_text(struct cel_run *run, struct item item)
{
    size_t size = ITEM_TEXT_SIZE + (item.kind >= ITEM_STRING ? item.n / 3 * 4 : 0);
    struct bytes out = {.p = cel_alloc(run, size), .cap = size};
    char text[ITEM_TEXT_SIZE] = "";
    int64_t seconds;
    uint32_t nanos;
    bool finite;
    if (!out.p || !cel_charge(run, ITEM_TEXT_STEPS) || item.kind == ITEM_NIL)
        return SLICE_LIT("null");
    if (item.kind <= ITEM_TRUE)
        return slice_str(item.kind == ITEM_TRUE ? "true" : "false");
    if (item.kind == ITEM_UINT) {
        (void)snprintf(text, sizeof text, "%" PRIu64, item.n);
    } else if (item.kind == ITEM_INT) {
        (void)snprintf(text, sizeof text, "%" PRId64, (int64_t)item.n);
    } else if (item.kind <= ITEM_DOUBLE) {
        return real_item_text(run, item, (char *)out.p, &finite);
    } else if (item.kind == ITEM_BINARY) {
        base64_add(&out, slice_of(item.p, item.n));
    } else if (item_time(item, &seconds, &nanos)) {
        reader_timestamp_text(seconds, nanos, text);
    } else {
        out.n = (size_t)snprintf((char *)out.p, size, "{\"type\":%d,\"data\":\"", (int8_t)*item.p);
        base64_add(&out, slice_of(item.p + 1, item.n - 1));
        bytes_add_str(&out, "\"}");
    }
    bytes_add_str(&out, text);
    return slice_of(out.p, out.n);
}

/* At most one decimal of 15 digits rounds to a given double, so if one does, it is the shortest. */
static bool short_decimal(double d, struct cel_value *out)
{
    int64_t scaled = fabs(d) < 1e11 ? (int64_t)(fabs(d) * 1e4 + 0.25) : 0;
    cel_set_decimal(out, (uint64_t)scaled, -4, d < 0);
    return (double)scaled / 1e4 == fabs(d);
}

static void real_value(struct cel_run *run, const struct json_shape *shape, struct item item,
                       struct cel_value *out)
{
    char buffer[ITEM_TEXT_SIZE];
    bool finite;
    if (item.kind == ITEM_DOUBLE && shape->number == CEL_DECIMAL &&
        short_decimal(cel_lazy_double(item.n).d, out))
        return;
    struct slice text = real_item_text(run, item, buffer, &finite);
    (void)cel_charge(run, ITEM_TEXT_STEPS);
    if (finite)
        *out = json_shape_number(run, shape, text);
    else
        json_shape_string(run, shape, text, out);
}

static void packed_value(struct cel_run *run, const struct json_shape *shape, struct slice data,
                         struct cel_value *out)
{
    struct item item = item_at(data.p);
    bool negative = item.kind == ITEM_INT && (int64_t)item.n < 0;
    int64_t seconds;
    uint32_t nanos;
    if (item.kind <= ITEM_TRUE)
        *out = item.kind == ITEM_NIL ? cel_null() : cel_bool(item.kind == ITEM_TRUE);
    else if (item.kind <= ITEM_INT)
        json_shape_integer(shape, negative ? 0 - item.n : item.n, negative, out);
    else if (item.kind <= ITEM_DOUBLE)
        real_value(run, shape, item, out);
    else if (item.kind <= ITEM_MAP)
        json_shape_container(run, shape, item.kind == ITEM_MAP, &msgpack_syntax, data, out);
    else if (item.kind == ITEM_STRING)
        json_shape_string(run, shape, slice_of(item.p, item.n), out);
    else if (item.kind == ITEM_BINARY && shape->text == FORM_BASE64)
        *out = cel_bytes(slice_of(item.p, item.n));
    else if (shape->text == FORM_DATE_TIME && item_time(item, &seconds, &nanos))
        cel_set_timestamp(out, seconds, nanos);
    else if (item.kind == ITEM_BINARY || item_time(item, &seconds, &nanos))
        json_shape_string(run, shape, item_text(run, item), out);
    else
        json_text_syntax.value(run, shape, item_text(run, item), out);
}

static inline bool packed_next(struct cel_run *run, struct slice data, uint32_t *at, uint32_t *left,
                               struct slice *name)
{
    const uint8_t *p = data.p + *at;
    size_t steps = 1;
    if (*at == 0) {
        struct item head = item_at(p);
        *left = (uint32_t)head.n;
        p = head.p;
    }
    if (*left == 0)
        return false;
    if (*at > 0)
        p = after_value(p, &steps);
    if (name) {
        struct item key = item_at(p);
        *name = key.kind == ITEM_STRING ? slice_of(key.p, key.n) : item_text(run, key);
        steps += name->n / CEL_BYTES_PER_STEP;
        p = after_item(key);
    }
    --*left;
    *at = (uint32_t)(p - data.p);
    return cel_charge(run, steps);
}

static inline enum json_scan_step packed_step(struct cel_run *run, struct slice data, uint32_t *at,
                                              uint32_t *left, struct slice *name,
                                              const struct json_shape_field *expected)
{
    (void)expected;
    return packed_next(run, data, at, left, name) ? JSON_SCAN_NAME : JSON_SCAN_END;
}

static __attribute__((flatten)) void packed_scan(struct cel_run *run,
                                                 const struct json_shape *shape,
                                                 struct cel_lazy_message *m, const uint32_t *wanted)
{
    json_shape_scan(run, shape, m, wanted, packed_step);
}

const struct json_syntax msgpack_syntax = {
    .value = packed_value, .next = packed_next, .scan = packed_scan};

/* ---- binary keys ---- */

struct key_conversion {
    struct slice value;
    struct arena *arena;
    uint8_t *copy; /* NULL: no key has been converted */
};

/* The heads of bin and str differ only in their first byte. */
static void convert_key(struct key_conversion *c, const uint8_t *p)
{
    enum { BIN_8 = 0xc4, STR_8 = 0xd9 };
    struct item key = item_at(p);
    if (key.kind != ITEM_BINARY || !utf8_valid(slice_of(key.p, key.n)))
        return;
    if (!c->copy)
        c->copy = memcpy(arena_alloc(c->arena, c->value.n), c->value.p, c->value.n);
    c->copy[p - c->value.p] = (uint8_t)(*p - BIN_8 + STR_8);
}

/* Returns the end of the value. Validation has limited the depth. */
static const uint8_t *convert_keys(struct key_conversion *c, const uint8_t *p)
{
    struct item head = item_at(p);
    p = after_item(head);
    for (uint64_t i = 0; (head.kind == ITEM_MAP || head.kind == ITEM_ARRAY) && i < head.n; i++) {
        if (head.kind == ITEM_MAP) {
            convert_key(c, p);
            p = after_item(item_at(p));
        }
        p = convert_keys(c, p);
    }
    return p;
}

bool msgpack_keys_to_strings(struct slice *value, struct arena *a)
{
    struct key_conversion c = {.value = *value, .arena = a};
    (void)convert_keys(&c, value->p);
    if (!c.copy)
        return true;
    struct json_doc doc = {0};
    struct reader r = {0};
    reader_init(&r);
    value->p = c.copy;
    bool valid = reader_read(&r, *value, &doc);
    reader_free(&r);
    json_free(&doc);
    return valid;
}
