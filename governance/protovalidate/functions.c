/* The functions that Protovalidate adds to CEL. */
#include "protovalidate/addresses.h"
#include "protovalidate/compiler.h"

#include <math.h>

enum address { EMAIL, HOSTNAME, IP, IP_PREFIX, HOST_AND_PORT, URI, URI_REFERENCE };
enum position { ANYWHERE, AT_START, AT_END };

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
    {"getField", false, CEL_T(DYN), {CEL_T(MESSAGE), CEL_T(STRING)}, call_get_field, 0, 0, NULL},
};

const struct cel_overloads pv_functions = {function_rows,
                                           sizeof function_rows / sizeof *function_rows};
