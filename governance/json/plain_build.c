/* Fills in the plain rules of a program, beginning at its root: scalars and arrays here, and
 * objects in plain_object.c. */
#include "json/plain_build.h"

#include "base/mem.h"
#include "base/minmax.h"

enum { RANGE_PLACES_MAX = 9, LITERALS_MAX = 256 };

#define RANGE_SCALED_MAX INT64_C(100000000000000000) /* 10^PLAIN_DIGITS_MAX */

/* Expands the set for a value of these types. False: they are deferred. */
static bool expand_for(struct plain_builder *b, const struct plain_set *set, uint8_t types)
{
    return plain_expand(b, set, &(struct known){.types = types}) && b->is.open_n == 0;
}

/* ---- strings ---- */

static void add_text(struct plain_builder *b, struct plain_rule *r,
                     const struct rule_values *values, const struct rule_string *string)
{
    if (values == NULL && string == NULL)
        return;
    if (string != NULL && string->pattern != NULL && string->pattern->table == NULL)
        (void)plain_dfa_of(b, string->pattern);
    struct plain_text text = {values, string, NULL};
    if (r->text.values != NULL || r->text.string != NULL)
        text.next = memcpy(plain_alloc(b, 1, sizeof text), &r->text, sizeof text);
    r->text = text;
}

static void fill_strings(struct plain_builder *b, const struct plain_set *set, struct plain_rule *r)
{
    if (!expand_for(b, set, TYPE_STRING))
        return;
    r->types |= TYPE_STRING;
    r->free |= b->is.n == 0 ? TYPE_STRING : 0;
    for (uint32_t i = 0; i < b->is.n; i++) {
        add_text(b, r, plain_term(b, i)->values, plain_term(b, i)->string);
        add_text(b, r, plain_term(b, i)->constant, NULL);
    }
    if (r->text.string == NULL || r->text.values != NULL || r->text.next != NULL)
        return;
    r->only_string = r->text.string;
    r->only_table = r->only_string->pattern != NULL ? r->only_string->pattern->table : NULL;
}

/* ---- numbers ---- */

static int64_t places_of(const struct decimal *d)
{
    return d->huge ? INT64_MAX : d->n == 0 ? 0 : (int64_t)d->n - d->exponent;
}

/* An absent bound or divisor is zero. */
static int64_t places_needed(const struct rule_number *n)
{
    const struct decimal *all[] = {&n->minimum.value, &n->exclusive_minimum.value,
                                   &n->maximum.value, &n->exclusive_maximum.value, &n->divisor};
    int64_t places = 0;
    for (size_t i = 0; i < sizeof all / sizeof(void *); i++)
        places = max_i64(places, places_of(all[i]));
    return places;
}

/* The number in the form of a range. False: it is too large, and *twice is the largest such form
 * with the same sign. */
static bool scale_decimal(struct decimal d, uint32_t places, int64_t *twice)
{
    uint64_t magnitude = 0;
    d.exponent += places;
    bool fits = d.n == 0 || (d.exponent <= PLAIN_DIGITS_MAX && decimal_magnitude(&d, &magnitude));
    *twice = (d.negative ? -2 : 2) * (fits ? (int64_t)magnitude : RANGE_SCALED_MAX);
    return fits;
}

/* `inward` is 1 for a lower bound, and -1 for an upper one. A bound that is too large is replaced
 * by a narrower one. False: there is no such bound. */
static bool narrow_to(struct plain_range *r, const struct bound *bound, int inward,
                      bool is_exclusive)
{
    int64_t twice = 0;
    if (!bound->present)
        return true;
    if (!scale_decimal(bound->value, r->places, &twice) && (twice > 0) == (inward > 0))
        return false;
    twice += is_exclusive ? inward : 0;
    if (inward > 0)
        r->low = max_i64(r->low, twice);
    else
        r->high = min_i64(r->high, twice);
    return true;
}

static bool narrow_range(struct plain_range *r, const struct rule_number *n)
{
    if (n->has_divisor && (r->step != 0 || !scale_decimal(n->divisor, r->places, &r->step)))
        return false;
    return narrow_to(r, &n->minimum, 1, false) && narrow_to(r, &n->exclusive_minimum, 1, true) &&
           narrow_to(r, &n->maximum, -1, false) && narrow_to(r, &n->exclusive_maximum, -1, true);
}

static void fill_numbers(struct plain_builder *b, const struct plain_set *set, struct plain_rule *r)
{
    uint8_t types = TYPE_NUMBER | TYPE_INTEGER;
    const struct rule_number *constraints[PLAIN_TERMS_MAX];
    uint32_t n = 0;
    int64_t places = 0;
    if (!expand_for(b, set, types))
        return;
    for (uint32_t i = 0; i < b->is.n; i++) {
        const struct rule *term = plain_term(b, i);
        if (term->values != NULL || term->constant != NULL)
            return;
        types = (term->types & TYPE_NUMBER) != 0 ? types : TYPE_INTEGER;
        if (term->number != NULL) {
            constraints[n++] = term->number;
            places = max_i64(places, places_needed(term->number));
        }
    }
    bool has_range = places <= RANGE_PLACES_MAX;
    r->range = (struct plain_range){INT64_MIN, INT64_MAX, .places = (uint32_t)places};
    for (uint32_t i = 0; i < n && has_range; i++)
        has_range = narrow_range(&r->range, constraints[i]);
    if (!has_range)
        r->range = (struct plain_range){.low = 1, .high = 0};
    r->range.exact = n == 1 ? constraints[0] : NULL;
    r->types |= types;
    r->free |= n == 0 ? types : 0;
}

/* ---- listed values that the other fields cannot express ---- */

struct literal_search {
    const struct plain_set *set;
    uint8_t types; /* that are sought */
    uint32_t tried_n, n;
    struct slice key[LITERALS_MAX];
};

static bool add_literals(struct plain_builder *b, struct literal_search *s,
                         const struct rule_values *v)
{
    for (uint32_t i = 0; v && (v->types & s->types) != 0 && i < v->n; i++) {
        if (s->tried_n++ == LITERALS_MAX)
            return false;
        struct known k = known_constant(b, &v->list[i]);
        bool is_valid = plain_key_of(b, k.value).p != NULL && !json_needs_escape(k.value->text);
        for (uint32_t n = 0; is_valid && n < s->set->n; n++)
            is_valid = plain_truth(b, s->set->rule[n], &k) == TRUTH_YES;
        if (!is_valid)
            continue;
        struct slice key = plain_key_of(b, k.value);
        s->key[s->n++] = slice_of(memcpy(plain_alloc(b, key.n, 1), key.p, key.n), key.n);
    }
    return true;
}

static bool visit_literals(struct plain_builder *b, const struct rule *r, void *context)
{
    return add_literals(b, context, r->values) && add_literals(b, context, r->constant);
}

static void fill_literals(struct plain_builder *b, const struct plain_set *set,
                          struct plain_rule *r)
{
    struct literal_search s;
    s.set = set;
    s.types = TYPE_NUMBER | TYPE_BOOLEAN | (TYPE_STRING & ~r->types);
    s.tried_n = s.n = 0;
    for (uint32_t i = 0; i < set->n && plain_visit_rule(b, set->rule[i], visit_literals, &s);)
        i++;
    if (s.n == 0)
        return;
    struct slice *keys = memcpy(plain_alloc(b, s.n, sizeof *keys), s.key, s.n * sizeof *keys);
    struct name_index *index = plain_alloc(b, 1, sizeof *index);
    *index = name_index_new(keys, s.n, sizeof *keys, &b->program->arena);
    r->literals = index;
}

/* ---- arrays ---- */

static void fill_arrays(struct plain_builder *b, const struct plain_set *set, struct plain_rule *r)
{
    struct plain_set items = {0};
    r->max_items = UINT32_MAX;
    if (!expand_for(b, set, TYPE_ARRAY))
        return;
    for (uint32_t i = 0; i < b->is.n; i++) {
        const struct rule *term = plain_term(b, i);
        const struct rule_array *a = term->array;
        if (term->values != NULL || term->constant != NULL || !array_is_uniform(a))
            return;
        plain_set_add(&items, a->items);
        r->min_items = a->min > r->min_items ? a->min : r->min_items;
        r->max_items = a->max < r->max_items ? a->max : r->max_items;
    }
    r->items = plain_rule_of(b, &items);
}

/* ---- the program ---- */

static void fill_rule(struct plain_builder *b, struct plain_work w)
{
    static const uint8_t words[] = {TYPE_NULL, TYPE_BOOLEAN};
    for (size_t i = 0; i < sizeof words; i++)
        if (expand_for(b, &w.set, words[i]) && b->is.n == 0)
            w.rule->free |= words[i];
    w.rule->types = w.rule->free;
    fill_strings(b, &w.set, w.rule);
    fill_numbers(b, &w.set, w.rule);
    fill_literals(b, &w.set, w.rule);
    fill_arrays(b, &w.set, w.rule);
    w.rule->object = plain_object_of(b, &w.set);
}

static void append_added_rules(const struct plain_builder *b)
{
    struct json_program *p = b->program;
    if (b->added_n == 0)
        return;
    p->rules = mem_realloc(p->rules, (p->rules_n + b->added_n) * sizeof *p->rules);
    memcpy(p->rules + p->rules_n, b->added, b->added_n * sizeof *p->rules);
    p->added_rules_n = b->added_n;
}

void program_build_plain(struct json_program *p)
{
    int64_t text_bytes = 0;
    if (p->dynamic) /* what a dynamic reference means depends on the way to it */
        return;
    for (uint32_t i = 0; i < p->sources_n; i++)
        text_bytes += (int64_t)p->sources[i].text.n;
    int64_t budget = JSON_PLAIN_STEPS_BASE + JSON_PLAIN_STEPS_PER_BYTE * text_bytes;
    budget = min_i64(budget, JSON_PLAIN_STEPS_MAX);
    struct plain_builder b = {.program = p, .steps = budget, .dfa_visits = budget / 2};
    p->plain_of = arena_zalloc(&p->arena, p->rules_n, sizeof(void *));
    (void)plain_rule_of(&b, &(struct plain_set){1, {p->root}});
    for (uint32_t i = 0; i < b.work_n && b.steps >= 0; i++)
        fill_rule(&b, b.work[i]);
    append_added_rules(&b);
    map_free(&b.by_set);
    map_free(&b.by_terms);
    mem_free(b.is.open);
    mem_free(b.work);
    mem_free(b.added);
    bytes_free(&b.key);
}
