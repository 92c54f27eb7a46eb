/* The functions that Protovalidate adds to CEL. */
#include "protovalidate/addresses.h"
#include "protovalidate/compiler.h"

#include <math.h>
#include <stdlib.h>

enum address { EMAIL, HOSTNAME, IP, IP_PREFIX, HOST_AND_PORT, URI, URI_REFERENCE };
enum position { ANYWHERE, AT_START, AT_END };
enum { UNIQUE_PAIRWISE_MAX = 4 };

/* The optional arguments are an IP version and a flag. */
static struct cel_value call_is_address(const struct cel_call *c)
{
    struct slice s = c->args[0].s;
    int64_t version = 0;
    bool flag = false;
    for (size_t i = 1; i < CEL_ARGS_MAX && c->overload->args[i]; i++) {
        if (c->args[i].kind == CEL_INT)
            version = c->args[i].i;
        else
            flag = c->args[i].b;
    }
    if (!cel_charge(c->run, s.n))
        return cel_null();
    switch (c->overload->variant) {
    case EMAIL:
        return cel_bool(pv_is_email(s));
    case HOSTNAME:
        return cel_bool(pv_is_hostname(s));
    case IP:
        return cel_bool(pv_is_ip(s, version));
    case IP_PREFIX:
        return cel_bool(pv_is_ip_prefix(s, version, flag));
    case HOST_AND_PORT:
        return cel_bool(pv_is_host_and_port(s, flag));
    default:
        return cel_bool(pv_is_uri(s, c->overload->variant == URI_REFERENCE));
    }
}

static struct cel_value call_is_nan(const struct cel_call *c)
{
    return cel_bool(isnan(c->args[0].d));
}

static struct cel_value call_is_inf(const struct cel_call *c)
{
    int64_t sign = c->overload->args[1] ? c->args[1].i : 0;
    return cel_bool(isinf(c->args[0].d) && (sign == 0 || (sign > 0) == (c->args[0].d > 0)));
}

static struct cel_value call_has_bytes(const struct cel_call *c)
{
    struct slice s = c->args[0].s, part = c->args[1].s;
    int where = c->overload->variant;
    if (part.n > s.n || !cel_charge_bytes(c->run, where == ANYWHERE ? s.n + part.n : part.n))
        return cel_bool(false);
    if (where == ANYWHERE)
        return cel_bool(part.n == 0 || memmem(s.p, s.n, part.p, part.n) != NULL);
    return cel_bool(slice_starts(slice_from(s, where == AT_END ? s.n - part.n : 0), part));
}

static struct cel_value call_get_field(const struct cel_call *c)
{
    const struct cel_class *cls = c->args[0].object.cls;
    const struct cel_field *f = cel_type_field(cls->type, c->args[1].s);
    struct cel_value out;
    if (!cel_charge(c->run, cls->type->n_fields) || !f || !cls->field(c->run, &c->args[0], f, &out))
        return cel_error("no such field");
    return out;
}

/* Of two numbers, strings or bytes of one kind. Equal values become neighbours. */
static int order_scalars(const void *a, const void *b)
{
    const struct cel_value *x = a, *y = b;
    if (x->kind == CEL_STRING || x->kind == CEL_BYTES)
        return slice_cmp(x->s, y->s);
    if (x->kind == CEL_DOUBLE)
        return (x->d > y->d) - (x->d < y->d);
    return (x->u > y->u) - (x->u < y->u);
}

/* The price does not depend on the C library's algorithm. */
static struct cel_value unique_by_sorting(struct cel_run *run, struct cel_value *items, size_t n)
{
    size_t steps = n;
    for (size_t i = 0; i < n; i++)
        if (items[i].kind == CEL_STRING || items[i].kind == CEL_BYTES)
            steps += items[i].s.n / CEL_BYTES_PER_STEP;
    for (size_t left = n; left > 1; left /= 2)
        if (!cel_charge(run, steps))
            return cel_null();
    qsort(items, n, sizeof *items, order_scalars);
    for (size_t i = 1; i < n; i++)
        if (order_scalars(&items[i - 1], &items[i]) == 0)
            return cel_bool(false);
    return cel_bool(true);
}

static struct cel_value unique_by_pairs(struct cel_run *run, const struct cel_value *items,
                                        size_t n)
{
    for (size_t i = 1; i < n && cel_charge(run, i); i++)
        for (size_t k = 0; k < i && run->steps >= 0; k++) {
            struct cel_value same = cel_equal(run, &items[k], &items[i]);
            if (same.kind != CEL_BOOL)
                return same;
            if (same.b)
                return cel_bool(false);
        }
    return cel_bool(true);
}

static struct cel_value call_unique(const struct cel_call *c)
{
    const struct cel_value *list = &c->args[0];
    size_t size = list->object.cls->size(c->run, list), n = 0;
    struct cel_value *items = cel_alloc(c->run, (size + 1) * sizeof *items);
    struct cel_iterator it = {0};
    bool sortable = size > UNIQUE_PAIRWISE_MAX;
    if (!items)
        return cel_null();
    while (n < size && list->object.cls->next(c->run, list, &it, NULL, &items[n])) {
        enum cel_kind kind = items[n].kind;
        if (kind == CEL_ERROR)
            return items[n];
        sortable = sortable && kind == items[0].kind &&
                   (kind == CEL_INT || kind == CEL_UINT || kind == CEL_DOUBLE ||
                    kind == CEL_STRING || kind == CEL_BYTES);
        if (kind != CEL_DOUBLE || !isnan(items[n].d)) /* NaN equals nothing */
            n++;
    }
    return sortable ? unique_by_sorting(c->run, items, n) : unique_by_pairs(c->run, items, n);
}

#define PREDICATE(name, call, variant, ...)                                                        \
    {                                                                                              \
        name, true, CEL_T(BOOL), {__VA_ARGS__}, call, variant, 0, NULL                             \
    }

static const struct cel_overload function_rows[] = {
    PREDICATE("isEmail", call_is_address, EMAIL, CEL_T(STRING)),
    PREDICATE("isHostname", call_is_address, HOSTNAME, CEL_T(STRING)),
    PREDICATE("isIp", call_is_address, IP, CEL_T(STRING)),
    PREDICATE("isIp", call_is_address, IP, CEL_T(STRING), CEL_T(INT)),
    PREDICATE("isIpPrefix", call_is_address, IP_PREFIX, CEL_T(STRING)),
    PREDICATE("isIpPrefix", call_is_address, IP_PREFIX, CEL_T(STRING), CEL_T(INT)),
    PREDICATE("isIpPrefix", call_is_address, IP_PREFIX, CEL_T(STRING), CEL_T(BOOL)),
    PREDICATE("isIpPrefix", call_is_address, IP_PREFIX, CEL_T(STRING), CEL_T(INT), CEL_T(BOOL)),
    PREDICATE("isHostAndPort", call_is_address, HOST_AND_PORT, CEL_T(STRING), CEL_T(BOOL)),
    PREDICATE("isUri", call_is_address, URI, CEL_T(STRING)),
    PREDICATE("isUriRef", call_is_address, URI_REFERENCE, CEL_T(STRING)),
    PREDICATE("isNan", call_is_nan, 0, CEL_T(DOUBLE)),
    PREDICATE("isInf", call_is_inf, 0, CEL_T(DOUBLE)),
    PREDICATE("isInf", call_is_inf, 0, CEL_T(DOUBLE), CEL_T(INT)),
    PREDICATE("contains", call_has_bytes, ANYWHERE, CEL_T(BYTES), CEL_T(BYTES)),
    PREDICATE("startsWith", call_has_bytes, AT_START, CEL_T(BYTES), CEL_T(BYTES)),
    PREDICATE("endsWith", call_has_bytes, AT_END, CEL_T(BYTES), CEL_T(BYTES)),
    PREDICATE("unique", call_unique, 0, CEL_T(LIST)),
    {"getField", false, CEL_T(DYN), {CEL_T(MESSAGE), CEL_T(STRING)}, call_get_field, 0, 0, NULL},
};

const struct cel_overloads pv_functions = {function_rows,
                                           sizeof function_rows / sizeof *function_rows};
