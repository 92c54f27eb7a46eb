#include "schema/decimal_pattern.h"

#include "base/decimal.h"
#include "json/decimal_string.h"

#include <stdlib.h>

enum {
    LIMIT_DIGITS_MAX = 60, /* of a limit, before and after its point; each is a nested group */
    PLAIN_ZEROS_MAX = 6,   /* after the point; a smaller number has an exponent */
    STEP_DIGITS_MAX = 2,   /* on which it depends whether a number is a multiple */
    DECIMAL_PATTERNS_MAX = 12,
};

struct decimal_patterns {
    struct arena *arena;
    struct {
        const char *text;
        bool is_forbidden;
    } item[DECIMAL_PATTERNS_MAX];
    size_t n;
};

static void add_pattern(struct decimal_patterns *p, bool is_forbidden, const char *text)
{
    p->item[p->n].text = text;
    p->item[p->n++].is_forbidden = is_forbidden;
}

/* Appends what matches the start of each number that is at least `digits`, of which `whole_n` are
 * before the point, if the number has as many there. `digits` must end with its last nonzero one.
 */
static void put_at_least(const char *digits, size_t whole_n, bool is_strict, struct bytes *out)
{
    size_t n = strlen(digits), groups = 0;
    for (size_t i = 0; i < n; i++) {
        bytes_add_str(out, i == whole_n ? "\\." : "");
        if (digits[i] < '9') {
            bytes_printf(out, "([%c-9]", digits[i] + 1);
            if (i + 1 < whole_n)
                bytes_printf(out, "[0-9]{%zu}", whole_n - i - 1);
            bytes_add_u8(out, '|');
            groups++;
        }
        bytes_add_u8(out, (uint8_t)digits[i]);
    }
    if (is_strict)
        bytes_add_str(out, n > whole_n ? "0*[1-9]" : "\\.0*[1-9]");
    while (groups-- > 0)
        bytes_add_u8(out, ')');
}

/* Appends what matches each exponent, with its sign, that is greater than `exponent`. */
static void put_greater_exponent(int exponent, struct arena *a, struct bytes *out)
{
    const char *least = arena_printf(a, "%d", exponent < 0 ? 1 : exponent + 1);
    bytes_printf(out, "(\\+([0-9]{%zu,}|", strlen(least) + 1);
    put_at_least(least, strlen(least), false, out);
    bytes_add_u8(out, ')');
    for (int n = 1; n < -exponent; n++)
        bytes_printf(out, "|-%d", n);
    bytes_add_u8(out, ')');
}

/* Returns the pattern of the numbers with this sign whose magnitude is at least that of `bound`. */
static const char *pattern_beyond(const struct decimal *bound, const char *sign, bool is_strict,
                                  struct arena *a)
{
    struct bytes out = {0}, plain = {0}, digits = {0};
    int exponent = (int)bound->exponent;
    if (bound->n == 0)
        return arena_printf(a, "^%s[0.]*[1-9]", sign);
    for (uint32_t i = 0; i < bound->n; i++)
        bytes_add_u8(&digits, (uint8_t)('0' + decimal_digit(bound, i)));
    for (int i = exponent; i <= 0; i++)
        bytes_add_u8(&plain, '0');
    bytes_add_slice(&plain, bytes_slice(&digits));
    size_t whole_n = exponent > 0 ? (size_t)exponent : 1;
    while (plain.n < whole_n)
        bytes_add_u8(&plain, '0');
    bytes_printf(&out, "^%s(([0-9]{%zu}|", sign, whole_n + 1);
    put_at_least(bytes_cstr(&plain), whole_n, is_strict, &out);
    bytes_add_str(&out, ")[0-9.]*|[1-9][0-9.]*E");
    put_greater_exponent(exponent - 1, a, &out);
    bytes_add_u8(&out, '|');
    put_at_least(bytes_cstr(&digits), 1, is_strict, &out);
    bytes_printf(&out, "[0-9.]*E%s%d)$", exponent > 1 ? "\\+" : "", exponent - 1);
    const char *pattern = arena_strdup(a, bytes_slice(&out));
    bytes_free(&out);
    bytes_free(&plain);
    bytes_free(&digits);
    return pattern;
}

/* A bound either demands a magnitude on its own side of zero, or forbids one. */
static void add_bound(struct decimal_patterns *p, const struct decimal *bound, bool is_lower,
                      bool is_inclusive)
{
    bool is_demand = bound->n == 0 ? !is_inclusive : bound->negative != is_lower;
    const char *sign = is_demand == is_lower ? "" : "-";
    if (bound->n == 0 && is_lower && is_inclusive) /* the usual bound gets the clearer verdict */
        add_pattern(p, false, "^([0-9]|-[0.]*(E.*)?$)");
    else
        add_pattern(p, !is_demand,
                    pattern_beyond(bound, sign, is_demand != is_inclusive, p->arena));
}

/* Zeros at the end do not count. A number has a positive exponent only if it is an integer. */
static void add_places(struct decimal_patterns *p, int places)
{
    struct bytes out = {0};
    bytes_printf(&out, "^-?([0-9]+(\\.[0-9]{0,%d}0*)?|0E.*|.*E\\+.*", places);
    for (int n = PLAIN_ZEROS_MAX + 1; n <= places; n++)
        bytes_printf(&out, "|[1-9](\\.[0-9]{0,%d}0*)?E-%d", places - n, n);
    add_pattern(p, false, arena_printf(p->arena, "%s)$", bytes_cstr(&out)));
    bytes_free(&out);
}

/* As in pydantic, the places count toward the digits even if a value does not use them. */
static void add_digits(struct decimal_patterns *p, int digits, int places)
{
    int whole_n = places < 0 ? digits : places < digits ? digits - places : 0;
    struct decimal bound = decimal_of(slice_str(arena_printf(p->arena, "1e%d", whole_n)));
    add_pattern(p, true, pattern_beyond(&bound, "-?", false, p->arena));
    if (places >= 0 && places <= digits)
        return;
    add_places(p, digits);
    add_pattern(p, true, arena_printf(p->arena, "^-?[1-9](\\.?[0-9]){%d}[0.]*[1-9]", digits - 1));
}

/* Only for a step that divides 1, such as 0.01 or 0.25. A few digits then decide. */
static bool add_step(struct decimal_patterns *p, const struct decimal *step)
{
    int places = (int)step->n - (int)step->exponent, deciding = 0;
    unsigned unit = 0, power = 1;
    if (step->n == 0 || step->n > STEP_DIGITS_MAX || places < 0)
        return false;
    for (uint32_t i = 0; i < step->n; i++)
        unit = unit * 10 + decimal_digit(step, i);
    for (; power % unit != 0 && deciding < STEP_DIGITS_MAX; deciding++)
        power *= 10;
    if (power % unit != 0 || deciding > places || (deciding > 0 && places > PLAIN_ZEROS_MAX))
        return false;
    if (deciding == 0) {
        add_places(p, places);
        return true;
    }
    struct bytes out = {0};
    bytes_printf(&out, "^-?(0E.*|.*E\\+.*|[0-9]+(\\.([0-9]{0,%d}|[0-9]{%d}(", places - deciding,
                 places - deciding);
    for (unsigned multiple = unit; multiple < power; multiple += unit) {
        bytes_printf(&out, "%s%0*u", multiple > unit ? "|" : "", deciding, multiple);
        out.n -= multiple % 10 == 0;
    }
    add_pattern(p, false, arena_printf(p->arena, "%s))0*)?)$", bytes_cstr(&out)));
    bytes_free(&out);
    return true;
}

static bool add_limit(struct decimal_patterns *p, const struct slice limit[DECIMAL_LIMITS],
                      enum decimal_limit which)
{
    struct decimal value;
    int count = (int)slice_to_int(limit[which], LIMIT_DIGITS_MAX);
    if (!decimal_parse(limit[which], &value) || value.huge || value.n > LIMIT_DIGITS_MAX ||
        llabs(value.exponent) > LIMIT_DIGITS_MAX)
        return false;
    if (which <= DECIMAL_LT) {
        add_bound(p, &value, which <= DECIMAL_GT, which == DECIMAL_GE || which == DECIMAL_LE);
        return true;
    }
    if (which == DECIMAL_MULTIPLE_OF)
        return add_step(p, &value);
    if (count < (which == DECIMAL_MAX_DIGITS))
        return false;
    if (which == DECIMAL_PLACES)
        add_places(p, count);
    else
        add_digits(p, count, (int)slice_to_int(limit[DECIMAL_PLACES], LIMIT_DIGITS_MAX));
    return true;
}

unsigned decimal_pattern_write(const struct slice limit[DECIMAL_LIMITS], struct json_writer *w,
                               struct arena *a)
{
    struct decimal_patterns p = {.arena = a};
    unsigned unchecked = 0;
    for (enum decimal_limit i = 0; i < DECIMAL_LIMITS; i++)
        if (limit[i].n > 0 && !add_limit(&p, limit, i))
            unchecked |= 1U << i;
    json_member_cstr(w, "pattern", DECIMAL_SYNTAX); /* the other patterns rely on this one */
    if (p.n == 0)
        return unchecked;
    json_name(w, "allOf");
    json_begin_array(w);
    for (size_t i = 0; i < p.n; i++) {
        json_begin_object(w);
        if (p.item[i].is_forbidden) {
            json_name(w, "not");
            json_begin_object(w);
        }
        json_member_cstr(w, "pattern", p.item[i].text);
        if (p.item[i].is_forbidden)
            json_end_object(w);
        json_end_object(w);
    }
    json_end_array(w);
    return unchecked;
}
