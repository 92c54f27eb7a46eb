/* The functions that are named after a type. */
#include "base/codec.h"
#include "cel/decimal.h"
#include "cel/double.h"
#include "cel/library.h"
#include "cel/times.h"

#include <math.h>

static struct cel_value number_out_of_range(void)
{
    return cel_error("the number is out of range for the conversion");
}

static struct cel_value integer_of_kind(enum cel_kind kind, bool negative, uint64_t magnitude)
{
    if (kind == CEL_UINT)
        return negative ? number_out_of_range() : cel_uint(magnitude);
    if (magnitude > (uint64_t)INT64_MAX + negative)
        return number_out_of_range();
    return cel_int((int64_t)(negative ? 0 - magnitude : magnitude));
}

static struct cel_value integer_of_string(enum cel_kind kind, struct slice s)
{
    bool negative = kind == CEL_INT && !slice_take(&s, "+") && slice_take(&s, "-");
    uint64_t magnitude = 0;
    size_t i = 0;
    for (; i < s.n && s.p[i] >= '0' && s.p[i] <= '9'; i++)
        if (__builtin_mul_overflow(magnitude, 10, &magnitude) ||
            __builtin_add_overflow(magnitude, s.p[i] - '0', &magnitude))
            return number_out_of_range();
    if (i == 0 || i < s.n)
        return cel_error("the string is not an integer");
    return integer_of_kind(kind, negative, magnitude);
}

static struct cel_value double_of_string(struct slice s)
{
    double d;
    if (cel_double_parse(s, &d))
        return cel_double(d);
    if (slice_eq_nocase(s, SLICE_LIT("nan")))
        return cel_double(NAN);
    bool negative = !slice_take(&s, "+") && slice_take(&s, "-");
    if (slice_eq_nocase(s, SLICE_LIT("inf")) || slice_eq_nocase(s, SLICE_LIT("infinity")))
        return cel_double(negative ? -INFINITY : INFINITY);
    return cel_error("the string is not a number in the range of a double");
}

static struct cel_value bool_of_string(struct slice s)
{
    static const char words[][6] = {"false", "true", "False", "True", "FALSE", "TRUE",
                                    "f",     "t",    "F",     "T",    "0",     "1"};
    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        if (slice_eq_str(s, words[i]))
            return cel_bool(i % 2 == 1);
    return cel_error("the string is not a bool");
}

static struct cel_value convert_from_string(const struct cel_call *c)
{
    struct slice s = c->args[0].s;
    if (!cel_charge(c->run, s.n))
        return cel_over_budget();
    switch (c->overload->result->kind) {
    case CEL_BOOL:
        return bool_of_string(s);
    case CEL_DOUBLE:
        return double_of_string(s);
    case CEL_DECIMAL:
        return cel_decimal_of_text(s);
    case CEL_TIMESTAMP:
        return cel_timestamp_parse(s, false);
    case CEL_DURATION:
        return cel_duration_parse(s);
    default:
        return integer_of_string(c->overload->result->kind, s);
    }
}

static struct cel_value convert_to_integer(const struct cel_call *c)
{
    const struct cel_value *v = &c->args[0];
    enum cel_kind kind = c->overload->result->kind;
    uint64_t magnitude;
    switch (v->kind) {
    case CEL_INT:
        return integer_of_kind(kind, v->i < 0, cel_int_magnitude(v->i));
    case CEL_UINT:
        return integer_of_kind(kind, false, v->u);
    case CEL_DOUBLE: /* CEL excludes -2^63, to which smaller numbers are rounded */
        if (v->d > -0x1p63 && v->d < 0x1p64)
            return integer_of_kind(kind, v->d < 0, (uint64_t)fabs(v->d));
        return number_out_of_range();
    case CEL_DECIMAL:
        if (cel_decimal_magnitude(&v->decimal, &magnitude))
            return integer_of_kind(kind, v->decimal.negative, magnitude);
        return number_out_of_range();
    default:
        return cel_int(v->time.seconds);
    }
}

static struct cel_value convert_to_double(const struct cel_call *c)
{
    double d = cel_number_to_double(&c->args[0]);
    return c->args[0].kind == CEL_DECIMAL && isinf(d) ? number_out_of_range() : cel_double(d);
}

static struct cel_value convert_to_decimal(const struct cel_call *c)
{
    return cel_decimal_of_number(&c->args[0]);
}

static struct cel_value convert_to_timestamp(const struct cel_call *c)
{
    return cel_timestamp(c->args[0].i, 0);
}

static struct cel_value convert_unchanged(const struct cel_call *c)
{
    struct cel_value v = c->args[0];
    v.kind = c->overload->result->kind;
    return v;
}

struct cel_value cel_to_string(struct cel_run *run, const struct cel_value *v)
{
    char text[CEL_NUMBER_TEXT_SIZE];
    struct cel_builder out = {.run = run};
    struct cel_value number;
    switch (v->kind) {
    case CEL_STRING:
        return *v;
    case CEL_BOOL:
        return cel_string(slice_str(v->b ? "true" : "false"));
    case CEL_BYTES:
        if (!cel_charge_bytes(run, v->s.n))
            return cel_over_budget();
        return utf8_valid(v->s) ? cel_string(v->s) : cel_error("the bytes are not valid UTF-8");
    case CEL_DOUBLE:
        if (!isfinite(v->d))
            return cel_string(slice_str(isnan(v->d) ? "NaN" : v->d < 0 ? "-Inf" : "+Inf"));
        cel_builder_add(&out, slice_of(text, cel_double_to_chars(v->d, text)));
        break;
    case CEL_TIMESTAMP:
    case CEL_DURATION:
        cel_builder_add(&out, cel_time_text(v, text));
        break;
    default:
        number = cel_decimal_of_number(v);
        cel_builder_add(&out, cel_decimal_text(&number.decimal, text));
    }
    return cel_builder_string(&out);
}

static struct cel_value convert_to_string(const struct cel_call *c)
{
    return cel_to_string(c->run, &c->args[0]);
}

#define CONVERSION(name, to, from, call, steps)                                                    \
    CEL_FUNCTION(name, call, 0, steps, CEL_T(to), CEL_T(from))

static const struct cel_overload conversion_rows[] = {
    CONVERSION("int", INT, INT, convert_unchanged, 0),
    CONVERSION("int", INT, UINT, convert_to_integer, 0),
    CONVERSION("int", INT, DOUBLE, convert_to_integer, 0),
    CONVERSION("int", INT, DECIMAL, convert_to_integer, 4),
    CONVERSION("int", INT, TIMESTAMP, convert_to_integer, 0),
    CONVERSION("int", INT, STRING, convert_from_string, 4),
    CONVERSION("uint", UINT, INT, convert_to_integer, 0),
    CONVERSION("uint", UINT, UINT, convert_unchanged, 0),
    CONVERSION("uint", UINT, DOUBLE, convert_to_integer, 0),
    CONVERSION("uint", UINT, DECIMAL, convert_to_integer, 4),
    CONVERSION("uint", UINT, STRING, convert_from_string, 4),
    CONVERSION("double", DOUBLE, INT, convert_to_double, 0),
    CONVERSION("double", DOUBLE, UINT, convert_to_double, 0),
    CONVERSION("double", DOUBLE, DOUBLE, convert_to_double, 0),
    CONVERSION("double", DOUBLE, DECIMAL, convert_to_double, 10),
    CONVERSION("double", DOUBLE, STRING, convert_from_string, 4),
    CONVERSION("decimal", DECIMAL, INT, convert_to_decimal, 0),
    CONVERSION("decimal", DECIMAL, UINT, convert_to_decimal, 0),
    CONVERSION("decimal", DECIMAL, DOUBLE, convert_to_decimal, 10),
    CONVERSION("decimal", DECIMAL, DECIMAL, convert_unchanged, 0),
    CONVERSION("decimal", DECIMAL, STRING, convert_from_string, 4),
    CONVERSION("string", STRING, STRING, convert_unchanged, 0),
    CONVERSION("string", STRING, BYTES, convert_to_string, 0),
    CONVERSION("string", STRING, BOOL, convert_to_string, 0),
    CONVERSION("string", STRING, INT, convert_to_string, 10),
    CONVERSION("string", STRING, UINT, convert_to_string, 10),
    CONVERSION("string", STRING, DOUBLE, convert_to_string, 10),
    CONVERSION("string", STRING, DECIMAL, convert_to_string, 10),
    CONVERSION("string", STRING, TIMESTAMP, convert_to_string, 20),
    CONVERSION("string", STRING, DURATION, convert_to_string, 20),
    CONVERSION("bytes", BYTES, BYTES, convert_unchanged, 0),
    CONVERSION("bytes", BYTES, STRING, convert_unchanged, 0),
    CONVERSION("bool", BOOL, BOOL, convert_unchanged, 0),
    CONVERSION("bool", BOOL, STRING, convert_from_string, 4),
    CONVERSION("timestamp", TIMESTAMP, TIMESTAMP, convert_unchanged, 0),
    CONVERSION("timestamp", TIMESTAMP, INT, convert_to_timestamp, 0),
    CONVERSION("timestamp", TIMESTAMP, STRING, convert_from_string, 4),
    CONVERSION("duration", DURATION, DURATION, convert_unchanged, 0),
    CONVERSION("duration", DURATION, STRING, convert_from_string, 4),
};

const struct cel_overloads cel_conversion_overloads = CEL_ROWS(conversion_rows);
