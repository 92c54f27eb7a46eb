/* Builds objects and arrays from the demands on their members and items. */
#include "json/solver.h"

#include "base/json_value.h"

enum { DISTINCT_ATTEMPTS = 24 };

struct counts {
    uint32_t min, max;
};

static void narrow_counts(struct counts *c, uint32_t min, uint32_t max)
{
    c->min = min > c->min ? min : c->min;
    c->max = max < c->max ? max : c->max;
}

static struct counts counts_of(const struct solver *s, const struct demand *list, bool is_object)
{
    struct counts c = {0, UINT32_MAX};
    for (const struct demand *d = list; d; d = d->next) {
        const struct rule *r = d->kind == DEMAND_VALID ? solver_rule(s, d->part) : NULL;
        if (r && is_object && r->object)
            narrow_counts(&c, r->object->min, r->object->max);
        else if (r && !is_object && r->array)
            narrow_counts(&c, r->array->min, r->array->max);
        else if (d->kind == DEMAND_AT_LEAST)
            narrow_counts(&c, d->number, UINT32_MAX);
        else if (d->kind == DEMAND_AT_MOST)
            narrow_counts(&c, 0, d->number);
    }
    return c;
}

/* For values that must differ from others. Unlike solve_value, this is random at any depth. */
static bool solve_randomly(struct solver *s, const struct demand *list)
{
    enum generation_style style = s->g->style;
    s->g->style = GENERATION_RANDOM;
    s->level++;
    bool is_solved = s->level < SOLVER_LEVELS_MAX && solve_rest(s, list);
    s->level--;
    s->g->style = style;
    return is_solved;
}

/* ---- objects ---- */

static const struct rule_object *object_of(const struct solver *s, const struct demand *d)
{
    return d->kind == DEMAND_VALID ? solver_rule(s, d->part)->object : NULL;
}

struct invented {
    struct slice *name;
    size_t n;
};

static void add_name(struct solver *s, struct invented *names, struct slice name)
{
    if (names->n < SOLVER_NAMES_MAX)
        names->name[names->n++] = name.n ? arena_copy(&s->arena, name) : SLICE_LIT("");
}

/* Adds a name that the string demands allow. */
static void add_solved_name(struct solver *s, struct invented *names, const struct demand *list)
{
    struct json_doc doc = {0};
    size_t start = s->out->n;
    if ((s->g->style == GENERATION_RANDOM ? solve_randomly : solve_value)(s, list) &&
        json_parse(&doc, slice_from(bytes_slice(s->out), start), NULL, NULL) == 0)
        add_name(s, names, json_string_or_null(&doc, 0, &s->arena));
    json_free(&doc);
    s->out->n = start;
}

static void add_pattern_names(struct solver *s, struct invented *names, const struct rule_object *o)
{
    enum { ATTEMPTS = 8 }; /* the last ones are random */
    struct bytes text = {0};
    uint32_t first = s->g->style == GENERATION_SMALLEST ? 0 : ATTEMPTS + generation_pick(s->g, 64);
    uint32_t attempts = o->patterns_n > 2 ? 1 : ATTEMPTS;
    for (uint32_t i = 0; i < o->patterns_n * attempts && names->n < SOLVER_NAMES_MAX; i++) {
        bytes_clear(&text);
        solver_sample(s, o->patterns[i % o->patterns_n].pattern, first + i / o->patterns_n, 1,
                      &text);
        add_name(s, names, bytes_slice(&text));
    }
    bytes_free(&text);
}

size_t invent_names(struct solver *s, const struct demand *list, const struct demand *negated,
                    struct slice out[SOLVER_NAMES_MAX])
{
    struct invented names = {out, 0};
    const struct rule_object *other = negated ? solver_rule(s, negated->part)->object : NULL;
    const struct demand *string = demands_types(s, demands_empty(), TYPE_STRING), *any = string;
    for (const struct demand *d = list; d; d = d->next)
        if (object_of(s, d))
            string = demands_valid(s, string, (struct part){d->part.side, object_of(s, d)->names});
    if (other && other->names != RULE_NONE)
        add_solved_name(
            s, &names,
            demands_invalid(s, string, (struct part){negated->part.side, other->names}, false));
    if (string != any || s->g->style != GENERATION_SMALLEST)
        add_solved_name(s, &names, string);
    add_name(s, &names, SLICE_LIT("x"));
    add_name(s, &names, SLICE_LIT("X-0"));
    for (const struct demand *d = list; d; d = d->next)
        if (object_of(s, d))
            add_pattern_names(s, &names, object_of(s, d));
    if (other)
        add_pattern_names(s, &names, other);
    if (other && other->patterns_n > 0)
        add_name(s, &names, SLICE_LIT("x\ny")); /* which even ^.*$ does not match */
    return names.n;
}

struct object_builder {
    struct solver *s;
    const struct demand *list;
    struct map written; /* the names */
    struct counts counts;
    uint32_t required_n; /* may count a member twice */
    bool has_failed;
};

static bool allows_name(struct object_builder *b, size_t start)
{
    for (const struct demand *d = b->list; d; d = d->next) {
        const struct rule_object *o = object_of(b->s, d);
        if (o && o->names != RULE_NONE &&
            !solver_accepts(b->s, (struct part){d->part.side, o->names}, start))
            return false;
    }
    return true;
}

static void put_required_member(struct object_builder *b, struct slice name);

static void put_dependent_members(struct object_builder *b, struct slice name)
{
    if (b->s->nesting == SOLVER_NESTING_MAX)
        return;
    b->s->nesting++;
    for (const struct demand *d = b->list; d; d = d->next) {
        const struct rule_object *o = object_of(b->s, d);
        for (uint32_t i = 0; o && i < o->dependents_n && generation_charge(b->s->g, 1); i++)
            for (uint32_t k = 0; slice_eq(o->dependents[i].name, name) && k < o->dependents[i].n;
                 k++)
                put_required_member(b, o->dependents[i].required[k]);
    }
    b->s->nesting--;
}

/* Returns whether the object has the member now. */
static bool put_object_member(struct object_builder *b, struct slice name)
{
    struct solver *s = b->s;
    struct json_writer w;
    size_t start = s->out->n;
    if (b->has_failed || !generation_charge(s->g, 2 + name.n / SOLVER_BYTES_PER_STEP))
        return false;
    if (map_get(&b->written, name))
        return true;
    bytes_add_str(s->out, b->written.n ? "," : "");
    json_writer_init(&w, s->out);
    json_put_string(&w, name);
    bool is_allowed = allows_name(b, start + (b->written.n > 0));
    bytes_add_u8(s->out, ':');
    if (!is_allowed || !solve_value(s, demands_of_member(s, b->list, name))) {
        s->out->n = start;
        return false;
    }
    map_put(&b->written, name, b);
    put_dependent_members(b, name);
    return true;
}

static void put_required_member(struct object_builder *b, struct slice name)
{
    if (!put_object_member(b, name))
        b->has_failed = true;
}

static bool wants_optional_member(struct object_builder *b)
{
    return b->written.n + b->required_n < b->counts.max &&
           b->s->out->n < GENERATION_OPTIONAL_BYTES_MAX && generation_has_optional(b->s->g);
}

/* With `fills`, adds optional members until there are enough. */
static void put_listed_members(struct object_builder *b, bool fills)
{
    for (const struct demand *d = b->list; d && !b->has_failed; d = d->next) {
        const struct rule_object *o = object_of(b->s, d);
        if (o)
            generation_charge(b->s->g, o->properties_n / 16);
        for (uint32_t i = 0; o && i < o->properties_n && !b->has_failed; i++) {
            if (o->properties[i].required)
                put_required_member(b, o->properties[i].name);
            else if (fills ? b->written.n < b->counts.min : wants_optional_member(b))
                put_object_member(b, o->properties[i].name);
        }
    }
}

static void put_invented_members(struct object_builder *b, size_t wanted_n)
{
    struct solver *s = b->s;
    struct slice *name = arena_zalloc(&s->arena, SOLVER_NAMES_MAX, sizeof *name);
    enum generation_style style = s->g->style;
    for (uint32_t failures = 0, round = 0; b->written.n < wanted_n && failures < 3; round++) {
        size_t before = b->written.n;
        s->g->style = round > 0 ? GENERATION_RANDOM : style;
        size_t n =
            generation_charge(s->g, SOLVER_NAMES_MAX) ? invent_names(s, b->list, NULL, name) : 0;
        s->g->style = style;
        for (size_t i = 0; i < n && b->written.n < wanted_n; i++)
            put_object_member(b, name[i]);
        failures = b->written.n > before ? 0 : failures + 1;
    }
}

bool build_object(struct solver *s, const struct demand *list)
{
    struct object_builder b = {.s = s, .list = list, .counts = counts_of(s, list, true)};
    size_t start = s->out->n;
    bool is_map = false;
    for (const struct demand *d = list; d; d = d->next) {
        const struct rule_object *o = object_of(s, d);
        b.required_n += o ? o->required_n : 0;
        is_map |= o && (o->patterns_n > 0 ||
                        (o->additional != RULE_NONE &&
                         !solver_rule(s, (struct part){d->part.side, o->additional})->never));
    }
    b.has_failed = b.counts.min > b.counts.max;
    bytes_add_u8(s->out, '{');
    put_listed_members(&b, false);
    for (const struct demand *d = list; d; d = d->next)
        if (d->kind == DEMAND_PRESENT || d->kind == DEMAND_MEMBER)
            put_required_member(&b, d->name);
    for (const struct demand *d = list; d; d = d->next)
        if (d->kind == DEMAND_TAG && b.written.n < b.counts.max)
            put_object_member(&b, d->name);
    if (b.written.n < b.counts.min)
        put_listed_members(&b, true);
    size_t wanted_n = b.written.n + (is_map ? generation_count(s->g) : 0);
    wanted_n = wanted_n < b.counts.min ? b.counts.min : wanted_n;
    wanted_n = wanted_n > b.counts.max ? b.counts.max : wanted_n;
    if (b.written.n < wanted_n && !b.has_failed)
        put_invented_members(&b, wanted_n);
    bytes_add_u8(s->out, '}');
    bool is_built = !b.has_failed && b.written.n >= b.counts.min && b.written.n <= b.counts.max;
    if (!is_built)
        s->out->n = start;
    map_free(&b.written);
    return is_built;
}

/* ---- arrays ---- */

struct array_builder {
    struct solver *s;
    const struct demand *list;
    struct counts counts;
    uint32_t prefix_n;
    bool is_unique, has_duplicate;
    struct map written; /* the texts of the items, if they must be unique */
};

static void read_array_demands(struct array_builder *b)
{
    uint64_t demanded_n = 0, contained_n = 0;
    for (const struct demand *d = b->list; d; d = d->next) {
        const struct rule_array *a =
            d->kind == DEMAND_VALID ? solver_rule(b->s, d->part)->array : NULL;
        if (d->kind == DEMAND_ITEM && d->number != EVERY_ITEM && d->number >= demanded_n)
            demanded_n = d->number + 1;
        b->has_duplicate |= d->kind == DEMAND_DUPLICATE;
        b->is_unique |= a && a->unique;
        b->prefix_n = a && a->prefix_n > b->prefix_n ? a->prefix_n : b->prefix_n;
        contained_n += a && a->contains != RULE_NONE ? a->min_contains : 0;
    }
    if (contained_n > 0)
        contained_n += demanded_n > b->prefix_n ? demanded_n : b->prefix_n;
    narrow_counts(&b->counts, contained_n < b->counts.max ? (uint32_t)contained_n : b->counts.max,
                  UINT32_MAX);
    narrow_counts(&b->counts, b->has_duplicate && demanded_n < 2 ? 2 : (uint32_t)demanded_n,
                  UINT32_MAX);
}

/* The last of the required items are those that `contains` counts. */
static const struct demand *demands_with_contains(struct array_builder *b, uint32_t index)
{
    const struct demand *item = demands_of_item(b->s, b->list, index);
    uint64_t taken_n = 0;
    for (const struct demand *d = b->list; d; d = d->next) {
        const struct rule_array *a =
            d->kind == DEMAND_VALID ? solver_rule(b->s, d->part)->array : NULL;
        if (!a || a->contains == RULE_NONE)
            continue;
        struct part contains = {d->part.side, a->contains};
        taken_n = taken_n + a->min_contains > b->counts.min ? 0 : taken_n;
        uint64_t end = b->counts.min - taken_n;
        if (index < end && (uint64_t)index + a->min_contains >= end)
            item = demands_valid(b->s, item, contains);
        else if (a->max_contains != UINT32_MAX)
            item = demands_invalid(b->s, item, contains, false);
        taken_n += a->min_contains;
    }
    return item;
}

static bool put_array_item(struct array_builder *b, uint32_t index)
{
    struct solver *s = b->s;
    const struct demand *item = demands_with_contains(b, index);
    size_t start = s->out->n;
    for (size_t i = 0; i < DISTINCT_ATTEMPTS + 4 * b->written.n; i++) {
        if (!(i == 0 ? solve_value(s, item) : solve_randomly(s, item)))
            return false;
        if (!b->is_unique || !map_put(&b->written, slice_from(bytes_slice(s->out), start), b))
            return true;
        s->out->n = start;
    }
    return false;
}

bool build_array(struct solver *s, const struct demand *list)
{
    struct array_builder b = {.s = s, .list = list, .counts = counts_of(s, list, false)};
    size_t start = s->out->n;
    uint32_t n = 0;
    read_array_demands(&b);
    uint64_t wanted_n = (uint64_t)b.counts.min + generation_count(s->g);
    if (wanted_n < b.prefix_n && generation_has_optional(s->g))
        wanted_n = b.prefix_n;
    bytes_add_u8(s->out, '[');
    for (; n < wanted_n && n < b.counts.max && b.counts.min <= GENERATION_BYTES_MAX; n++) {
        size_t end = s->out->n;
        bytes_add_str(s->out, n > 0 ? "," : "");
        if (n == 1 && b.has_duplicate) {
            bytes_reserve(s->out, end - start); /* so that the source does not move */
            bytes_add(s->out, s->out->p + start + 1, end - start - 1);
        } else if (!put_array_item(&b, n)) {
            s->out->n = end;
            break;
        }
    }
    bytes_add_u8(s->out, ']');
    if (n < b.counts.min)
        s->out->n = start;
    map_free(&b.written);
    return n >= b.counts.min;
}
