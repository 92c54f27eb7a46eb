#include "policy/rules/internal.h"

#include "base/codec.h"
#include "protovalidate/addresses.h"

enum string_test { IS_EMAIL, IS_HOSTNAME, IS_IPV4, IS_IPV6, IS_URI, IS_URI_REFERENCE, IS_UUID };

/* The form of RFC 9562, section 4. */
static bool is_canonical_uuid(struct slice s)
{
    static const char form[] = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";
    bool matches = s.n == sizeof form - 1;
    for (size_t i = 0; i < s.n && matches; i++)
        matches = form[i] == '-' ? s.p[i] == '-' : hex_digit(s.p[i]) >= 0;
    return matches;
}

static struct cel_value call_string_test(const struct cel_call *c)
{
    struct slice s = c->args[0].s;
    int test = c->overload->variant;
    if (!cel_charge(c->run, s.n))
        return cel_null();
    switch (test) {
    case IS_EMAIL:
        return cel_bool(pv_is_email(s));
    case IS_HOSTNAME:
        return cel_bool(pv_is_hostname(s));
    case IS_IPV4:
    case IS_IPV6:
        return cel_bool(pv_is_ip(s, test == IS_IPV4 ? 4 : 6));
    case IS_UUID:
        return cel_bool(is_canonical_uuid(s));
    default:
        return cel_bool(pv_is_uri(s, test == IS_URI_REFERENCE));
    }
}

#define STRING_TEST(name, test)                                                                    \
    {                                                                                              \
        name, true, CEL_T(BOOL), {CEL_T(STRING)}, call_string_test, test, 0, NULL                  \
    }

static const struct cel_overload string_tests[] = {
    STRING_TEST("isEmail", IS_EMAIL), STRING_TEST("isHostname", IS_HOSTNAME),
    STRING_TEST("isIpv4", IS_IPV4),   STRING_TEST("isIpv6", IS_IPV6),
    STRING_TEST("isUri", IS_URI),     STRING_TEST("isUriRef", IS_URI_REFERENCE),
    STRING_TEST("isUuid", IS_UUID),
};

const struct cel_overloads rule_confluent_functions = {string_tests,
                                                       sizeof string_tests / sizeof *string_tests};
