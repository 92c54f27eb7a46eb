#include "json/internal.h"

/* Integers of up to 18 digits, most numbers of most payloads, need no decimal. */
static bool small_integer(struct slice text, bool integer, int64_t *out)
{
    if (!integer || text.n > 18)
        return false;
    const uint8_t *p = text.p;
    const uint8_t *end = p + text.n;
    bool negative = *p == '-';
    p += negative;
    int64_t v = 0;
    for (; p < end; p++)
        v = v * 10 + (*p - '0');
    *out = negative ? -v : v;
    return true;
}

static uint64_t mul_mod(uint64_t a, uint64_t b, uint64_t m)
{
    return (uint64_t)((__extension__(unsigned __int128) a) * b % m);
}

static uint64_t power_of_ten_mod(int64_t exponent, uint64_t m)
{
    uint64_t result = 1 % m;
    uint64_t factor = 10 % m;
    for (; exponent > 0; exponent >>= 1) {
        if (exponent & 1)
            result = mul_mod(result, factor, m);
        factor = mul_mod(factor, factor, m);
    }
    return result;
}

/* value = V * 10^v, divisor = D * 10^d, neither V nor D ends in 0. The quotient is whole iff D
 * divides V * 10^(v - d); with v < d it never is, since then 10 would divide V. */
bool number_is_multiple(const struct decimal *value, const struct rule_number *r)
{
    if (value->n == 0)
        return true;
    int64_t power = value->exponent - (int64_t)value->n - r->divisor_power;
    if (value->huge || power < 0)
        return false;
    uint64_t m = r->divisor_digits;
    uint64_t rest = 0;
    for (uint32_t i = 0; i < value->n; i++)
        rest = (uint64_t)(((__extension__(unsigned __int128) rest) * 10 + decimal_digit(value, i)) %
                          m);
    return mul_mod(rest, power_of_ten_mod(power, m), m) == 0;
}

static int compare(const struct bound *b, struct slice text, const int64_t *small)
{
    if (small && b->small)
        return (*small > b->small_value) - (*small < b->small_value);
    struct decimal d = decimal_of(text);
    return decimal_cmp(&d, &b->value);
}

static bool is_multiple(struct slice text, const struct rule_number *r)
{
    struct decimal d = decimal_of(text);
    return number_is_multiple(&d, r);
}

bool number_in_bounds(const struct rule_number *r, struct slice text, bool integer,
                      enum kind *broken)
{
    int64_t v;
    const int64_t *pv = small_integer(text, integer, &v) ? &v : NULL;
    if (r->minimum.present && compare(&r->minimum, text, pv) < 0) {
        *broken = KIND_MINIMUM;
        return false;
    }
    if (r->maximum.present && compare(&r->maximum, text, pv) > 0) {
        *broken = KIND_MAXIMUM;
        return false;
    }
    if (r->exclusive_minimum.present && compare(&r->exclusive_minimum, text, pv) <= 0) {
        *broken = KIND_EXCLUSIVE_MINIMUM;
        return false;
    }
    if (r->exclusive_maximum.present && compare(&r->exclusive_maximum, text, pv) >= 0) {
        *broken = KIND_EXCLUSIVE_MAXIMUM;
        return false;
    }
    if (r->has_divisor && !is_multiple(text, r)) {
        *broken = KIND_MULTIPLE_OF;
        return false;
    }
    return true;
}
