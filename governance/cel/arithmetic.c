/* Arithmetic on numbers. A row's variant is the character of its operator. */
#include "cel/decimal.h"
#include "cel/library.h"

static struct cel_value integer_overflow(void)
{
    return cel_error("integer overflow");
}

static struct cel_value calculate_int(const struct cel_call *c)
{
    int64_t a = c->args[0].i, b = c->args[1].i, result;
    switch (c->overload->variant) {
    case '+':
        return __builtin_add_overflow(a, b, &result) ? integer_overflow() : cel_int(result);
    case '-':
        return __builtin_sub_overflow(a, b, &result) ? integer_overflow() : cel_int(result);
    case '*':
        return __builtin_mul_overflow(a, b, &result) ? integer_overflow() : cel_int(result);
    default:
        if (b == 0)
            return cel_error("division by zero");
        if (a == INT64_MIN && b == -1)
            return integer_overflow();
        return cel_int(c->overload->variant == '/' ? a / b : a % b);
    }
}

static struct cel_value calculate_uint(const struct cel_call *c)
{
    uint64_t a = c->args[0].u, b = c->args[1].u, result;
    switch (c->overload->variant) {
    case '+':
        return __builtin_add_overflow(a, b, &result) ? integer_overflow() : cel_uint(result);
    case '-':
        return __builtin_sub_overflow(a, b, &result) ? integer_overflow() : cel_uint(result);
    case '*':
        return __builtin_mul_overflow(a, b, &result) ? integer_overflow() : cel_uint(result);
    default:
        if (b == 0)
            return cel_error("division by zero");
        return cel_uint(c->overload->variant == '/' ? a / b : a % b);
    }
}

static struct cel_value calculate_double(const struct cel_call *c)
{
    double a = c->args[0].d, b = c->args[1].d;
    switch (c->overload->variant) {
    case '+':
        return cel_double(a + b);
    case '-':
        return cel_double(a - b);
    case '*':
        return cel_double(a * b);
    default:
        return cel_double(a / b);
    }
}

static struct cel_decimal opposite_decimal(struct cel_decimal d)
{
    d.negative = !d.negative && (d.low | d.high) != 0;
    return d;
}

static struct cel_value calculate_decimal(const struct cel_call *c)
{
    struct cel_decimal a = cel_decimal_of_number(&c->args[0]).decimal;
    struct cel_decimal b = cel_decimal_of_number(&c->args[1]).decimal;
    switch (c->overload->variant) {
    case '+':
        return cel_decimal_add(&a, &b);
    case '-':
        b = opposite_decimal(b);
        return cel_decimal_add(&a, &b);
    case '*':
        return cel_decimal_multiply(&a, &b);
    default:
        return cel_decimal_remainder(&a, &b);
    }
}

static struct cel_value negate_number(const struct cel_call *c)
{
    struct cel_value v = c->args[0];
    if (v.kind == CEL_INT)
        return v.i == INT64_MIN ? integer_overflow() : cel_int(-v.i);
    if (v.kind == CEL_DECIMAL) {
        v.decimal = opposite_decimal(v.decimal);
        return v;
    }
    v.d = -v.d;
    if (v.exact != NULL) { /* it remains a literal */
        struct cel_decimal *exact = cel_alloc(c->run, sizeof *exact);
        if (exact == NULL)
            return cel_over_budget();
        *exact = opposite_decimal(*v.exact);
        v.exact = exact;
    }
    return v;
}

#define ON_KIND(name, op, call, kind)                                                              \
    CEL_FUNCTION(name, call, op, 0, CEL_T(kind), CEL_T(kind), CEL_T(kind))
#define ON_INTEGERS(name, op)                                                                      \
    ON_KIND(name, op, calculate_int, INT), ON_KIND(name, op, calculate_uint, UINT)
#define ON_DOUBLES(name, op) ON_KIND(name, op, calculate_double, DOUBLE)
#define AS_DECIMALS(name, op, a, b)                                                                \
    CEL_FUNCTION(name, calculate_decimal, op, CEL_DECIMAL_STEPS, CEL_T(DECIMAL), CEL_T(a), CEL_T(b))
#define ON_DECIMALS(name, op)                                                                      \
    AS_DECIMALS(name, op, DECIMAL, DECIMAL), AS_DECIMALS(name, op, DECIMAL, INT),                  \
        AS_DECIMALS(name, op, INT, DECIMAL), AS_DECIMALS(name, op, DECIMAL, UINT),                 \
        AS_DECIMALS(name, op, UINT, DECIMAL)

static const struct cel_overload arithmetic_rows[] = {
    ON_INTEGERS("_+_", '+'),
    ON_DOUBLES("_+_", '+'),
    ON_DECIMALS("_+_", '+'),
    ON_INTEGERS("_-_", '-'),
    ON_DOUBLES("_-_", '-'),
    ON_DECIMALS("_-_", '-'),
    ON_INTEGERS("_*_", '*'),
    ON_DOUBLES("_*_", '*'),
    ON_DECIMALS("_*_", '*'),
    ON_INTEGERS("_/_", '/'),
    ON_DOUBLES("_/_", '/'),
    ON_INTEGERS("_%_", '%'),
    ON_DECIMALS("_%_", '%'),
    CEL_FUNCTION("-_", negate_number, 0, 0, CEL_T(INT), CEL_T(INT)),
    CEL_FUNCTION("-_", negate_number, 0, 0, CEL_T(DOUBLE), CEL_T(DOUBLE)),
    CEL_FUNCTION("-_", negate_number, 0, 0, CEL_T(DECIMAL), CEL_T(DECIMAL)),
};

const struct cel_overloads cel_arithmetic_overloads = CEL_ROWS(arithmetic_rows);
