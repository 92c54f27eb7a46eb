/* Order and equality. */
#include "cel/decimal.h"
#include "cel/library.h"
#include "cel/order.h"

enum { DECIMAL_TO_DOUBLE_STEPS = 10 };

static bool holds_number(const struct cel_value *v)
{
    return v->kind >= CEL_INT && v->kind <= CEL_DECIMAL;
}

static bool holds_exact_number(const struct cel_value *v)
{
    return v->kind != CEL_DOUBLE || v->exact != NULL;
}

/* As in CEL, the number beside a double is rounded to a double, unless the double is a literal. */
static int order_of_numbers(struct cel_run *run, const struct cel_value *a,
                            const struct cel_value *b)
{
    if (holds_exact_number(a) && holds_exact_number(b)) {
        struct cel_value x = cel_decimal_of_number(a), y = cel_decimal_of_number(b);
        int sign = cel_decimal_compare(&x.decimal, &y.decimal);
        return ORDER_OF(sign, 0);
    }
    if (a->kind == CEL_DECIMAL || b->kind == CEL_DECIMAL)
        cel_charge(run, DECIMAL_TO_DOUBLE_STEPS);
    double x = cel_number_to_double(a), y = cel_number_to_double(b);
    return ORDER_OF(x, y);
}

/* Of two numbers, or two scalars of one kind. */
static int order_of_scalars(struct cel_run *run, const struct cel_value *a,
                            const struct cel_value *b)
{
    if (a->kind != b->kind || a->kind == CEL_DECIMAL)
        return order_of_numbers(run, a, b);
    switch (a->kind) {
    case CEL_BOOL:
        return ORDER_OF(a->b, b->b);
    case CEL_INT:
        return ORDER_OF(a->i, b->i);
    case CEL_UINT:
        return ORDER_OF(a->u, b->u);
    case CEL_DOUBLE:
        return ORDER_OF(a->d, b->d);
    case CEL_TIMESTAMP:
    case CEL_DURATION:
        return a->time.seconds != b->time.seconds ? ORDER_OF(a->time.seconds, b->time.seconds)
                                                  : ORDER_OF(a->time.nanos, b->time.nanos);
    default:
        if (!cel_charge_bytes(run, a->s.n < b->s.n ? a->s.n : b->s.n))
            return 0;
        int sign = slice_cmp(a->s, b->s);
        return ORDER_OF(sign, 0);
    }
}

static struct cel_value test_order(const struct cel_call *c)
{
    return cel_bool((order_of_scalars(c->run, &c->args[0], &c->args[1]) & c->overload->variant) !=
                    0);
}

static struct cel_value equal_values(struct cel_run *run, const struct cel_value *a,
                                     const struct cel_value *b, int depth);

static bool found_equal(struct cel_value result)
{
    return result.kind == CEL_BOOL && result.b;
}

static struct cel_value equal_lists(struct cel_run *run, const struct cel_value *a,
                                    const struct cel_value *b, int depth)
{
    struct cel_iterator i = {0}, j = {0};
    struct cel_value x, y, result = cel_bool(true);
    while (found_equal(result) && cel_charge(run, 1)) {
        bool in_a = a->object.cls->next(run, a, &i, NULL, &x);
        bool in_b = b->object.cls->next(run, b, &j, NULL, &y);
        if (!in_a || !in_b)
            return cel_bool(in_a == in_b);
        result = equal_values(run, &x, &y, depth);
    }
    return result;
}

/* A lookup may scan the map, so it is needed only where the keys are in different orders. */
static struct cel_value equal_maps(struct cel_run *run, const struct cel_value *a,
                                   const struct cel_value *b, int depth)
{
    struct cel_iterator i = {0}, j = {0};
    struct cel_value key, other_key, x, y, result = cel_bool(true);
    while (found_equal(result) && cel_charge(run, 2)) {
        bool in_a = a->object.cls->next(run, a, &i, &key, &x);
        bool in_b = b->object.cls->next(run, b, &j, &other_key, &y);
        if (!in_a || !in_b)
            return cel_bool(in_a == in_b);
        result = equal_values(run, &key, &other_key, depth);
        if (result.kind == CEL_BOOL && (result.b || cel_find(run, b, &key, &y)))
            result = equal_values(run, &x, &y, depth);
    }
    return result;
}

/* Whether b has each member of a, apart from the fields of a common type. */
static struct cel_value shares_undeclared(struct cel_run *run, const struct cel_value *a,
                                          const struct cel_value *b, int depth)
{
    const struct cel_class *cls = a->object.cls;
    struct cel_iterator i = {0};
    struct cel_value key, x, y, result = cel_bool(true);
    bool common = cls->type == b->object.cls->type;
    if ((common && !cls->type->open) || cls->next == NULL)
        return result;
    while (found_equal(result) && cel_charge(run, 1 + cls->type->n_fields / 4) &&
           cls->next(run, a, &i, &key, &x)) {
        if (key.kind == CEL_ERROR)
            return key;
        if (x.kind == CEL_NULL ||
            (common && key.kind == CEL_STRING && cel_type_field(cls->type, key.s)))
            continue;
        result = cel_find(run, b, &key, &y) ? equal_values(run, &x, &y, depth) : cel_bool(false);
    }
    return result;
}

static struct cel_value equal_messages(struct cel_run *run, const struct cel_value *a,
                                       const struct cel_value *b, int depth)
{
    const struct cel_type *type = a->object.cls->type;
    bool common = type == b->object.cls->type;
    struct cel_value x, y,
        result = cel_bool(common || (a->object.cls->next && b->object.cls->next));
    for (uint32_t i = 0; common && i < type->n_fields && found_equal(result) && cel_charge(run, 2);
         i++) {
        const struct cel_field *f = &type->fields[i];
        bool in_a = cel_has(run, a, f) && a->object.cls->field(run, a, f, &x);
        bool in_b = cel_has(run, b, f) && b->object.cls->field(run, b, f, &y);
        result = in_a && in_b ? equal_values(run, &x, &y, depth) : cel_bool(in_a == in_b);
    }
    if (found_equal(result))
        result = shares_undeclared(run, a, b, depth);
    return found_equal(result) ? shares_undeclared(run, b, a, depth) : result;
}

static struct cel_value equal_values(struct cel_run *run, const struct cel_value *a,
                                     const struct cel_value *b, int depth)
{
    if (a->kind == CEL_ERROR || b->kind == CEL_ERROR)
        return a->kind == CEL_ERROR ? *a : *b;
    if (a->kind != b->kind && !(holds_number(a) && holds_number(b)))
        return cel_bool(false);
    if (depth > CEL_VALUE_DEPTH_MAX)
        return cel_error("the values are nested too deeply to be compared");
    switch (a->kind) {
    case CEL_NULL:
        return cel_bool(true);
    case CEL_STRING:
    case CEL_BYTES:
    case CEL_TYPE:
        return cel_bool(a->s.n == b->s.n && cel_charge_bytes(run, a->s.n) && slice_eq(a->s, b->s));
    case CEL_LIST:
        return equal_lists(run, a, b, depth + 1);
    case CEL_MAP:
        return equal_maps(run, a, b, depth + 1);
    case CEL_MESSAGE:
        return equal_messages(run, a, b, depth + 1);
    default:
        return cel_bool(order_of_scalars(run, a, b) == ORDER_EQUAL);
    }
}

struct cel_value cel_equal(struct cel_run *run, const struct cel_value *a,
                           const struct cel_value *b)
{
    return equal_values(run, a, b, 0);
}

#define ORDER_ROW(name, orders, a, b)                                                              \
    CEL_FUNCTION(name, test_order, orders, 0, CEL_T(BOOL), CEL_T(a), CEL_T(b))
#define ORDERED(a, b)                                                                              \
    ORDER_ROW("_<_", ORDER_LESS, a, b), ORDER_ROW("_<=_", ORDER_LESS | ORDER_EQUAL, a, b),         \
        ORDER_ROW("_>_", ORDER_GREATER, a, b),                                                     \
        ORDER_ROW("_>=_", ORDER_GREATER | ORDER_EQUAL, a, b)
#define ORDERED_NUMBER(a) ORDERED(a, INT), ORDERED(a, DECIMAL), ORDERED(a, DOUBLE), ORDERED(a, UINT)

static const struct cel_overload order_rows[] = {
    ORDERED_NUMBER(INT),     ORDERED_NUMBER(DECIMAL),       ORDERED_NUMBER(DOUBLE),
    ORDERED_NUMBER(UINT),    ORDERED(TIMESTAMP, TIMESTAMP), ORDERED(DURATION, DURATION),
    ORDERED(STRING, STRING), ORDERED(BYTES, BYTES),         ORDERED(BOOL, BOOL),
};

const struct cel_overloads cel_order_overloads = CEL_ROWS(order_rows);
