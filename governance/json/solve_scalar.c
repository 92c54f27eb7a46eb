/* Finds constants and numbers, by trying the values that the rules' keywords suggest. */
#include "json/solver.h"

#include <stdio.h>

static const struct rule_values *constants_in(const struct rule *r)
{
    return r->constant ? r->constant : r->values;
}

const struct demand *demands_constants(const struct solver *s, const struct demand *list)
{
    const struct demand *fewest = NULL;
    for (const struct demand *d = list; d; d = d->next) {
        const struct rule_values *values =
            d->kind == DEMAND_VALID ? constants_in(solver_rule(s, d->part)) : NULL;
        if (values && (!fewest || values->n < constants_in(solver_rule(s, fewest->part))->n))
            fewest = d;
    }
    return fewest;
}

bool solve_constant(struct solver *s, const struct demand *list, struct part constants)
{
    const struct rule_values *values = constants_in(solver_rule(s, constants));
    const struct json_doc *doc = &s->program[constants.side].constants;
    uint32_t first = values->n > 0 ? generation_pick(s->g, values->n) : 0;
    /* The value that the conflict names comes first. */
    for (int pass = s->conflict ? 0 : 1; pass < 2; pass++) {
        for (uint32_t i = 0; i < values->n && generation_charge(s->g, 1); i++) {
            uint32_t node = values->list[(first + i) % values->n].node;
            struct slice json = json_verbatim(doc, node);
            if ((types_of(node_type_bit(&doc->node[node])) & list->types) &&
                (pass == 1 || solver_mentions(s, json)) && solver_try(s, list, json))
                return true;
        }
    }
    return false;
}

static void add_hint(const struct solver *s, struct hints *h, struct part p)
{
    if (p.rule == RULE_NONE || h->n == SOLVER_HINTS_MAX)
        return;
    for (uint32_t i = 0; i < h->n; i++)
        if (h->rule[i] == solver_rule(s, p))
            return;
    h->side[h->n] = (uint8_t)p.side;
    h->rule[h->n++] = solver_rule(s, p);
}

static void collect_hints(struct solver *s, const struct demand *list, struct hints *h)
{
    h->n = 0;
    for (const struct demand *d = list; d; d = d->next)
        if (d->kind == DEMAND_VALID)
            add_hint(s, h, d->part);
    h->valid_n = h->n;
    for (const struct demand *d = list; d; d = d->next)
        if (d->kind == DEMAND_INVALID)
            add_hint(s, h, d->part);
    for (uint32_t i = 0; i < h->n; i++) {
        for (uint32_t k = 0; k < h->rule[i]->ops_n && generation_charge(s->g, 1); k++) {
            const struct rule_op *op = &h->rule[i]->ops[k];
            uint32_t inner = RULE_NONE;
            for (uint32_t b = 0; b < SOLVER_HINTS_MAX && op_subschema(op, b, &inner); b++)
                add_hint(s, h, (struct part){h->side[i], inner});
            if (op->kind == OP_NOT)
                add_hint(s, h, (struct part){h->side[i], op->rule});
        }
    }
}

/* ---- numbers ---- */

/* A number with 12 decimal places, so that every machine computes the same candidates. */
typedef __int128 fixed_point;
enum { FIXED_PLACES = 12, FIXED_DIGITS_MAX = 24, CONSTANTS_TRIED_MAX = 300 };
#define FIXED_ONE ((fixed_point)1000000000000)
/* Where a rule has no bound: the integers that a double holds exactly. */
#define FIXED_UNBOUNDED (((fixed_point)1 << 53) * FIXED_ONE - FIXED_ONE)

/* Drops further decimal places. False: the number is too large. */
static bool fixed_of(const struct decimal *d, fixed_point *out)
{
    *out = 0;
    if (d->n > 0 && (d->huge || d->exponent > FIXED_DIGITS_MAX))
        return false;
    for (int64_t i = 0; d->n > 0 && i < d->exponent + FIXED_PLACES; i++)
        *out = 10 * *out + (i < d->n ? decimal_digit(d, (uint32_t)i) : 0);
    *out = d->negative ? -*out : *out;
    return true;
}

struct number_trial {
    struct solver *s;
    const struct demand *list;
    bool is_integer;
    bool has_low, has_high;
    fixed_point low, high;
    fixed_point unit; /* of which the value must be a multiple; 0: none */
};

static bool try_fixed(const struct number_trial *t, fixed_point v)
{
    char text[48];
    size_t at = sizeof text;
    if ((v % FIXED_ONE == 0) != t->is_integer || (t->has_low && v < t->low) ||
        (t->has_high && v > t->high))
        return false;
    fixed_point rest = v < 0 ? -v : v;
    for (int digits = 0; rest > 0 || digits <= FIXED_PLACES; digits++, rest /= 10) {
        if (digits == FIXED_PLACES && at < sizeof text)
            text[--at] = '.';
        if (rest % 10 != 0 || digits >= FIXED_PLACES || at < sizeof text)
            text[--at] = (char)('0' + (int)(rest % 10));
    }
    if (v < 0)
        text[--at] = '-';
    return solver_try(t->s, t->list, slice_of(text + at, sizeof text - at));
}

static bool try_near(const struct number_trial *t, fixed_point v)
{
    static const int multiples[] = {0, 1, -1, 2, -2, 3, -3};
    const fixed_point fractions[] = {FIXED_ONE / 2, FIXED_ONE / 10, FIXED_ONE / 1000, 1};
    size_t units_n = t->unit ? 1 : sizeof fractions / sizeof *fractions;
    if (!t->unit && try_fixed(t, v))
        return true;
    for (size_t u = 0; u < units_n; u++) {
        fixed_point unit = t->unit ? t->unit : fractions[u];
        for (size_t i = 0; i < sizeof multiples / sizeof *multiples; i++)
            if (try_fixed(t, (v / unit + multiples[i]) * unit))
                return true;
    }
    return false;
}

/* For a number that fixed_point cannot hold, it tries the text, and the next power of ten. */
static bool try_near_decimal(const struct number_trial *t, const struct decimal *d)
{
    char text[32];
    fixed_point v = 0;
    if (fixed_of(d, &v) && try_near(t, v))
        return true;
    (void)snprintf(text, sizeof text, "%s1e%lld", d->negative ? "-" : "", (long long)d->exponent);
    return (decimal_is_integer(d) == t->is_integer && solver_try(t->s, t->list, d->text)) ||
           (d->n > 0 && (d->exponent >= 0) == t->is_integer &&
            solver_try(t->s, t->list, slice_str(text)));
}

static bool try_near_keywords(const struct number_trial *t, const struct rule *r, uint32_t side)
{
    const struct rule_number *n = r->number;
    const struct rule_values *values = constants_in(r);
    const struct json_doc *doc = &t->s->program[side].constants;
    if (n) {
        const struct bound *bounds[] = {&n->minimum, &n->exclusive_minimum, &n->maximum,
                                        &n->exclusive_maximum};
        for (size_t i = 0; i < 4; i++)
            if (bounds[i]->present && try_near_decimal(t, &bounds[i]->value))
                return true;
        if (n->has_divisor && try_near_decimal(t, &n->divisor))
            return true;
    }
    for (uint32_t i = 0; values && i < values->n && i < CONSTANTS_TRIED_MAX; i++) {
        if (json_type(doc, values->list[i].node) != JSON_NUMBER)
            continue;
        struct decimal d = decimal_of(json_raw(doc, values->list[i].node));
        if (try_near_decimal(t, &d))
            return true;
    }
    return false;
}

static void narrow_to(struct number_trial *t, const struct bound *b, bool is_low)
{
    fixed_point v = 0;
    if (!b->present || !fixed_of(&b->value, &v))
        return;
    if (is_low && (!t->has_low || v > t->low))
        t->low = v;
    if (!is_low && (!t->has_high || v < t->high))
        t->high = v;
    *(is_low ? &t->has_low : &t->has_high) = true;
}

/* The unit becomes the least common multiple, unless that is too large. */
static void add_divisor(struct number_trial *t, const struct decimal *d)
{
    fixed_point divisor = 0, multiple = 0;
    if (!fixed_of(d, &divisor) || divisor == 0)
        return;
    fixed_point a = t->unit ? t->unit : divisor, b = divisor, first = a;
    while (b != 0) {
        fixed_point rest = a % b;
        a = b;
        b = rest;
    }
    fixed_point largest = FIXED_ONE * FIXED_ONE * FIXED_ONE;
    multiple = first / a <= largest / divisor ? first / a * divisor : first;
    t->unit = multiple;
}

/* The number that the style of the record asks for. */
static fixed_point styled_number(const struct number_trial *t)
{
    struct generation *g = t->s->g;
    fixed_point low = t->has_low ? t->low : -FIXED_UNBOUNDED;
    fixed_point high = t->has_high ? t->high : FIXED_UNBOUNDED;
    if (g->style == GENERATION_LOWEST || g->style == GENERATION_HIGHEST || low >= high)
        return g->style == GENERATION_LOWEST ? low : high;
    fixed_point unit = t->unit ? t->unit : FIXED_ONE / 100;
    fixed_point first = low / unit, last = high / unit;
    if (first > INT64_MAX || last < INT64_MIN)
        return low;
    return unit * generation_integer(g, first < INT64_MIN ? INT64_MIN : (int64_t)first,
                                     last > INT64_MAX ? INT64_MAX : (int64_t)last);
}

static bool solve_number(struct solver *s, const struct demand *list, const struct hints *h,
                         bool is_integer)
{
    struct number_trial t = {
        .s = s, .list = list, .is_integer = is_integer, .unit = is_integer ? FIXED_ONE : 0};
    for (uint32_t i = 0; i < h->valid_n; i++) {
        const struct rule_number *n = h->rule[i]->number;
        if (!n)
            continue;
        narrow_to(&t, &n->minimum, true);
        narrow_to(&t, &n->exclusive_minimum, true);
        narrow_to(&t, &n->maximum, false);
        narrow_to(&t, &n->exclusive_maximum, false);
        if (n->has_divisor)
            add_divisor(&t, &n->divisor);
    }
    if (try_near(&t, styled_number(&t)))
        return true;
    for (uint32_t i = 0; i < h->n && s->g->steps >= 0; i++)
        if (try_near_keywords(&t, h->rule[i], h->side[i]))
            return true;
    return t.has_low && t.has_high && try_near(&t, t.low + (t.high - t.low) / 2);
}

bool solve_scalar(struct solver *s, const struct demand *list, enum type_bit type)
{
    static const char *const booleans[] = {"false", "true", "false"};
    struct hints h;
    if (type == TYPE_NULL)
        return solver_try(s, list, SLICE_LIT("null"));
    if (type == TYPE_BOOLEAN) {
        uint32_t first = generation_pick(s->g, 2);
        return solver_try(s, list, slice_str(booleans[first])) ||
               solver_try(s, list, slice_str(booleans[first + 1]));
    }
    collect_hints(s, list, &h);
    return type == TYPE_STRING ? solve_string(s, list, &h)
                               : solve_number(s, list, &h, type == TYPE_INTEGER);
}
