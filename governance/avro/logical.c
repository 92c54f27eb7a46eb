/* Logical types. As the specification requires, one that does not apply to its underlying type
 * is ignored. It causes a warning. */
#include "avro/internal.h"

#include "base/codec.h"
#include "base/uuid_text.h"

enum { DECIMAL_DIGITS_EXACT = 38 }; /* fits in 128 bits; beyond it, bit counts are compared */

static const struct {
    const char *name;
    uint8_t kind;
    uint8_t other; /* an alternative underlying type */
    uint8_t logical;
    uint32_t size; /* of a fixed; 0: any */
} logicals[] = {
    {"decimal", AVRO_BYTES, AVRO_FIXED, LOGICAL_DECIMAL, 0},
    {"big-decimal", AVRO_BYTES, AVRO_BYTES, LOGICAL_NONE, 0},
    {"uuid", AVRO_STRING, AVRO_FIXED, LOGICAL_UUID, 16},
    {"date", AVRO_INT, AVRO_INT, LOGICAL_NONE, 0},
    {"time-millis", AVRO_INT, AVRO_INT, LOGICAL_TIME_MILLIS, 0},
    {"time-micros", AVRO_LONG, AVRO_LONG, LOGICAL_TIME_MICROS, 0},
    {"timestamp-millis", AVRO_LONG, AVRO_LONG, LOGICAL_NONE, 0},
    {"timestamp-micros", AVRO_LONG, AVRO_LONG, LOGICAL_NONE, 0},
    {"timestamp-nanos", AVRO_LONG, AVRO_LONG, LOGICAL_NONE, 0},
    {"local-timestamp-millis", AVRO_LONG, AVRO_LONG, LOGICAL_NONE, 0},
    {"local-timestamp-micros", AVRO_LONG, AVRO_LONG, LOGICAL_NONE, 0},
    {"local-timestamp-nanos", AVRO_LONG, AVRO_LONG, LOGICAL_NONE, 0},
    {"duration", AVRO_FIXED, AVRO_FIXED, LOGICAL_NONE, 12},
};

/* The bits needed for a number with this many digits, including the sign. */
static uint64_t digits_bits(uint64_t digits)
{
    return digits * 3321928 / 1000000 + 2; /* log2(10) is 3.321928 */
}

static const char *read_decimal(const struct json_doc *doc, uint32_t node, struct avro_type *t)
{
    int64_t precision = 0, scale = 0;
    uint32_t given = json_get(doc, node, "scale");
    if (!json_int64(doc, json_get(doc, node, "precision"), &precision) || precision < 1 ||
        precision > INT32_MAX)
        return "is ignored: a decimal needs its precision, a number above 0";
    if (given != JSON_NONE && (!json_int64(doc, given, &scale) || scale < 0 || scale > precision))
        return "is ignored: the scale of a decimal must be from 0 to its precision";
    if (t->kind == AVRO_FIXED && digits_bits((uint64_t)precision) > (uint64_t)t->n * 8)
        return "is ignored: the fixed is too short for the precision";
    t->precision = (uint32_t)precision;
    t->scale = (uint32_t)scale;
    return NULL;
}

const char *logical_read(const struct json_doc *doc, uint32_t node, struct avro_type *t)
{
    uint32_t name = json_get(doc, node, "logicalType");
    if (name == JSON_NONE)
        return NULL;
    for (size_t i = 0; i < sizeof logicals / sizeof *logicals; i++) {
        if (!json_string_is(doc, name, slice_str(logicals[i].name)))
            continue;
        bool fits = t->kind == logicals[i].kind || t->kind == logicals[i].other;
        if (!fits || (t->kind == AVRO_FIXED && logicals[i].size > 0 && t->n != logicals[i].size))
            return "is ignored: it does not apply to this type";
        const char *why =
            logicals[i].logical == LOGICAL_DECIMAL ? read_decimal(doc, node, t) : NULL;
        if (why == NULL) {
            t->logical = logicals[i].logical;
            t->meaning = (uint8_t)(i + 1);
        }
        return why;
    }
    return "is ignored: the specification does not define it";
}

const char *logical_name(const struct avro_type *t)
{
    return t->meaning ? logicals[t->meaning - 1].name : NULL;
}

struct slice logical_connect_name(const struct avro_schema *s, const struct avro_type *t)
{
    const struct json_doc *doc = &s->documents[t->document];
    bool may_have = (t->kind == AVRO_INT || t->kind == AVRO_LONG) && !t->meaning &&
                    json_type(doc, t->node) == JSON_OBJECT;
    uint32_t name = may_have ? json_get(doc, t->node, "connect.name") : JSON_NONE;
    return json_type(doc, name) == JSON_STRING ? json_raw(doc, name) : SLICE_LIT("");
}

/* The type's logical type, or the one that its connect.name stands for. NULL: neither. */
static const char *time_name(const struct avro_schema *s, const struct avro_type *t)
{
    static const char *const names[][2] = {
        {"io.debezium.time.Date", "date"},
        {"io.debezium.time.Time", "time-millis"},
        {"io.debezium.time.MicroTime", "time-micros"},
        {"io.debezium.time.Timestamp", "timestamp-millis"},
        {"io.debezium.time.MicroTimestamp", "timestamp-micros"},
        {"io.debezium.time.NanoTimestamp", "timestamp-nanos"},
        {"org.apache.kafka.connect.data.Date", "date"},
        {"org.apache.kafka.connect.data.Time", "time-millis"},
        {"org.apache.kafka.connect.data.Timestamp", "timestamp-millis"},
    };
    struct slice name = logical_connect_name(s, t);
    for (size_t i = 0; name.n && i < sizeof names / sizeof *names; i++)
        if (slice_eq_str(name, names[i][0]))
            return names[i][1];
    return logical_name(t);
}

bool logical_same_time(const struct avro_schema *a, const struct avro_type *of_a,
                       const struct avro_schema *b, const struct avro_type *of_b)
{
    const char *one = time_name(a, of_a), *other = time_name(b, of_b);
    return !(of_a->meaning && of_b->meaning) && one && other && strcmp(one, other) == 0;
}

/* Returns the raw text of an attribute of a type that has no valid logical type. */
static struct slice ignored(const struct avro_schema *s, const struct avro_type *t,
                            const char *name, const char *otherwise)
{
    const struct json_doc *doc = &s->documents[t->document];
    bool may_have = !t->meaning && json_type(doc, t->node) == JSON_OBJECT;
    uint32_t i = may_have ? json_get(doc, t->node, name) : JSON_NONE;
    return json_type(doc, i) == JSON_NULL ? slice_str(otherwise) : json_raw(doc, i);
}

bool logical_ignored_differ(const struct avro_schema *a, const struct avro_type *of_a,
                            const struct avro_schema *b, const struct avro_type *of_b)
{
    struct slice one = ignored(a, of_a, "logicalType", "");
    struct slice other = one.n ? ignored(b, of_b, "logicalType", "") : one;
    if (!one.n || !other.n)
        return false;
    return !slice_eq(one, other) ||
           !slice_eq(ignored(a, of_a, "scale", "0"), ignored(b, of_b, "scale", "0"));
}

/* s is a big-endian two's complement integer. */
static bool fits_precision(struct slice s, uint32_t precision)
{
    uint8_t sign = s.n > 0 && s.p[0] & 0x80 ? 0xff : 0;
    while (s.n > 0 && s.p[0] == sign)
        s = slice_of(s.p + 1, s.n - 1);
    if (s.n <= 16 && precision <= DECIMAL_DIGITS_EXACT) {
        unsigned __int128 limit = 1, v = 0;
        for (uint32_t i = 0; i < precision; i++)
            limit *= 10;
        for (size_t i = 0; i < s.n; i++)
            v = v << 8 | (uint8_t)(s.p[i] ^ sign);
        return v < limit - (sign & 1);
    }
    size_t bits = s.n * 8;
    for (uint8_t top = s.n > 0 ? (uint8_t)(s.p[0] ^ sign) : 0; s.n > 0 && top < 0x80;
         top = (uint8_t)(top << 1))
        bits--;
    return bits < digits_bits(precision);
}

const char *logical_check(const struct avro_type *t, int64_t v, struct slice bytes)
{
    enum { DAY_MS = 24 * 60 * 60 * 1000 };
    switch ((enum avro_logical)t->logical) {
    case LOGICAL_DECIMAL:
        return fits_precision(bytes, t->precision) ? NULL : "has more digits than its precision";
    case LOGICAL_UUID:
        return t->kind == AVRO_FIXED || uuid_text_is_valid(bytes) ? NULL : "is not a UUID";
    case LOGICAL_TIME_MILLIS:
        return v >= 0 && v < DAY_MS ? NULL : "is not a time of day";
    case LOGICAL_TIME_MICROS:
        return v >= 0 && v < DAY_MS * INT64_C(1000) ? NULL : "is not a time of day";
    case LOGICAL_NONE:
        break;
    }
    return NULL;
}
