/* Sizes and concatenation. */
#include "base/ascii.h"
#include "base/codec.h"
#include "cel/library.h"

static struct cel_value size_of_value(const struct cel_call *c)
{
    const struct cel_value *v = &c->args[0];
    if (v->kind == CEL_BYTES)
        return cel_int((int64_t)v->s.n);
    if (v->kind != CEL_STRING)
        return cel_int((int64_t)v->object.cls->size(c->run, v));
    if (!cel_charge_bytes(c->run, v->s.n))
        return cel_over_budget();
    return cel_int((int64_t)(is_ascii(v->s) ? v->s.n : utf8_length(v->s)));
}

static struct cel_value concatenate_bytes(const struct cel_call *c)
{
    struct slice a = c->args[0].s, b = c->args[1].s;
    if (a.n == 0 || b.n == 0)
        return c->args[a.n == 0];
    uint8_t *p = cel_alloc(c->run, a.n + b.n);
    if (p == NULL)
        return cel_over_budget();
    memcpy(p, a.p, a.n);
    memcpy(p + a.n, b.p, b.n);
    return (struct cel_value){.kind = c->args[0].kind, .s = slice_of(p, a.n + b.n)};
}

static struct cel_value concatenate_lists(const struct cel_call *c)
{
    const struct cel_value *a = &c->args[0], *b = &c->args[1];
    size_t in_a = a->object.cls->size(c->run, a), in_b = b->object.cls->size(c->run, b), n = 0;
    if (in_a == 0 || in_b == 0)
        return in_a == 0 ? *b : *a;
    struct cel_value *items = cel_alloc_values(c->run, in_a + in_b);
    if (items == NULL)
        return cel_over_budget();
    for (const struct cel_value *list = a; list <= b; list++) {
        struct cel_iterator it = {0};
        while (n < in_a + in_b && c->run->steps >= 0 &&
               list->object.cls->next(c->run, list, &it, NULL, &items[n]))
            n++;
    }
    return cel_list(items, n);
}

static const struct cel_type list_of_a = {.kind = CEL_LIST, .element = CEL_T(PARAM_A)};

#define SIZED(kind)                                                                                \
    CEL_FUNCTION("size", size_of_value, 0, 0, CEL_T(INT), CEL_T(kind)),                            \
        CEL_METHOD("size", size_of_value, 0, 0, CEL_T(INT), CEL_T(kind))

static const struct cel_overload sequence_rows[] = {
    SIZED(STRING),
    SIZED(BYTES),
    SIZED(LIST),
    SIZED(MAP),
    CEL_FUNCTION("_+_", concatenate_bytes, 0, 1, CEL_T(STRING), CEL_T(STRING), CEL_T(STRING)),
    CEL_FUNCTION("_+_", concatenate_bytes, 0, 1, CEL_T(BYTES), CEL_T(BYTES), CEL_T(BYTES)),
    CEL_FUNCTION("_+_", concatenate_lists, 0, 1, &list_of_a, &list_of_a, &list_of_a),
};

const struct cel_overloads cel_sequence_overloads = CEL_ROWS(sequence_rows);
