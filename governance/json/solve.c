/* Solves a list of demands. Unions and demands for the conflict are split into cases first.
 * Conditions and other demands for an invalid value are split only if a candidate fails them,
 * because most are met anyway, and their combinations are too many to try. */
#include "json/solver.h"

enum { REFERENCES_FOLLOWED_MAX = 4 };

/* Marks in solver.solved, and the subject of a decision to force a condition. */
static const struct slice unsolvable = {0}, being_solved = {0}, forced_condition = {0};

static bool is_union(const struct rule_op *op)
{
    return op->kind == OP_ANY || op->kind == OP_ONE;
}

static bool is_condition(const struct rule_op *op)
{
    return op->kind == OP_IF || op->kind == OP_DEPENDENT;
}

/* The values that a member's rule lists, perhaps behind references. NULL: it lists none. */
static const struct rule_values *values_of_member(struct solver *s, const struct property *p)
{
    uint32_t rule = p ? p->rule : RULE_NONE;
    for (int depth = 0; rule != RULE_NONE && depth < REFERENCES_FOLLOWED_MAX; depth++) {
        const struct rule *r = solver_rule(s, (struct part){WRITER, rule});
        if (r->constant || r->values)
            return r->constant ? r->constant : r->values;
        rule = r->ops_n > 0 && r->ops[0].kind == OP_MUST ? r->ops[0].rule : RULE_NONE;
    }
    return NULL;
}

/* Does the branch list values for the member, and not this one? */
static bool branch_excludes(struct solver *s, uint32_t rule, struct slice name,
                            const struct constant *value)
{
    const struct rule_values *values = NULL;
    for (int depth = 0; !values && rule != RULE_NONE && depth < REFERENCES_FOLLOWED_MAX; depth++) {
        const struct rule *r = solver_rule(s, (struct part){WRITER, rule});
        values = r->object ? values_of_member(s, find_property(r, name)) : NULL;
        rule = r->ops_n > 0 && r->ops[0].kind == OP_MUST ? r->ops[0].rule : RULE_NONE;
    }
    generation_charge(s->g, values ? 1 + values->n / 16 : 1);
    for (uint32_t i = 0; values && i < values->n; i++)
        if (values->list[i].hash == value->hash)
            return false;
    return values != NULL;
}

/* Readers such as pydantic choose the branch by a tag, even if it has a default and so is optional.
 * A tag is a member with one value, or with a value that the next branch excludes. Those of the
 * demands that are newer than `older` are added. */
static const struct demand *demand_tags(struct solver *s, const struct demand *list,
                                        const struct demand *older, uint32_t next_branch)
{
    for (const struct demand *d = list; d != older && list->types; d = d->next) {
        const struct rule_object *o =
            d->kind == DEMAND_VALID ? solver_rule(s, d->part)->object : NULL;
        if (!o || !generation_charge(s->g, o->properties_n / 16))
            continue;
        for (uint32_t i = 0; i < o->properties_n; i++) {
            const struct property *p = &o->properties[i];
            const struct rule_values *values = p->required ? NULL : values_of_member(s, p);
            if (values && values->n > 0 &&
                (values->n == 1 || branch_excludes(s, next_branch, p->name, values->list)))
                list = demands_add(s, list, (struct demand){.kind = DEMAND_TAG, .name = p->name});
        }
    }
    return list;
}

static bool solve_branch(struct solver *s, const struct demand *list, uint32_t side,
                         const struct rule_op *op, uint32_t branch)
{
    const struct demand *older = list;
    list = demands_valid(s, list, (struct part){side, op->branches[branch]});
    if (side == WRITER)
        list = demand_tags(s, list, older, op->branches[(branch + 1) % op->branches_n]);
    for (uint32_t i = 0; op->kind == OP_ONE && i < op->branches_n && list->types; i++)
        if (i != branch)
            list = demands_invalid(s, list, (struct part){side, op->branches[i]}, false);
    return solve_rest(s, list);
}

/* The branches that lead to the conflict come first. */
static bool solve_union(struct solver *s, const struct demand *list, uint32_t side,
                        const struct rule_op *op)
{
    uint32_t first = op->branches_n > 0 ? generation_pick(s->g, op->branches_n) : 0;
    list = demands_decided(s, list, op);
    for (int pass = 0; pass < 2; pass++) {
        for (uint32_t i = 0; i < op->branches_n && generation_charge(s->g, 1); i++) {
            uint32_t branch = (first + i) % op->branches_n;
            bool leads =
                s->relevance[side] && s->relevance[side][op->branches[branch]] != RELEVANCE_NONE;
            if (leads == (pass == 0) && solve_branch(s, list, side, op, branch))
                return true;
        }
    }
    return false;
}

static bool solve_condition(struct solver *s, const struct demand *list, uint32_t side,
                            const struct rule_op *op, bool holds)
{
    struct part condition = {side, op->rule};
    list = demands_decided(s, list, op);
    if (op->kind == OP_DEPENDENT) {
        struct demand member = {.kind = holds ? DEMAND_PRESENT : DEMAND_ABSENT, .name = op->name};
        list = demands_add(s, list, member);
        return solve_rest(s, holds ? demands_valid(s, list, condition) : list);
    }
    list = holds ? demands_valid(s, list, condition) : demands_invalid(s, list, condition, false);
    return solve_rest(
        s, demands_valid(s, list, (struct part){side, holds ? op->then_rule : op->else_rule}));
}

/* Does the value that was appended since `start` violate the condition's consequence? */
static bool violates_condition(struct solver *s, uint32_t side, const struct rule_op *op,
                               size_t start)
{
    bool holds = solver_accepts(s, (struct part){side, op->rule}, start);
    if (op->kind == OP_DEPENDENT)
        return !holds;
    uint32_t consequence = holds ? op->then_rule : op->else_rule;
    return consequence != RULE_NONE && !solver_accepts(s, (struct part){side, consequence}, start);
}

/* An operation of a rule under which the value must be valid. */
struct open_operation {
    const struct demand *demand;
    uint32_t index; /* of the next one */
    const struct rule_op *op;
};

/* Advances to the next operation of this kind for which no case has been chosen. */
static bool next_open(struct solver *s, const struct demand *list,
                      bool (*is_wanted)(const struct rule_op *), struct open_operation *at)
{
    for (; at->demand; at->demand = at->demand->next, at->index = 0) {
        const struct rule *r =
            at->demand->kind == DEMAND_VALID ? solver_rule(s, at->demand->part) : NULL;
        while (r && at->index < r->ops_n && generation_charge(s->g, 1)) {
            at->op = &r->ops[at->index++];
            if (is_wanted(at->op) && !demands_have_decided(s, list, at->op))
                return true;
        }
    }
    return false;
}

/* Builds a candidate. If it fails a demand, splits that into cases. */
static bool solve_container(struct solver *s, const struct demand *list, enum type_bit type)
{
    size_t start = s->out->n;
    list = list->types == type ? list : demands_types(s, list, type);
    if (!(type == TYPE_OBJECT ? build_object(s, list) : build_array(s, list)))
        return false;
    const struct demand *unmet = demands_unmet(s, list, start);
    if (!unmet)
        return true;
    struct open_operation at = {.demand = unmet->kind == DEMAND_VALID ? list : NULL};
    bool has_condition = false;
    while (!has_condition && next_open(s, list, is_condition, &at))
        has_condition = violates_condition(s, at.demand->part.side, at.op, start);
    s->out->n = start;
    if (has_condition)
        return solve_condition(s, list, at.demand->part.side, at.op, true) ||
               solve_condition(s, list, at.demand->part.side, at.op, false);
    return unmet->kind == DEMAND_INVALID && !demands_have_decided(s, list, unmet) &&
           solve_invalid(s, list, unmet);
}

/* If the rules allow every type: those that they describe, or else the scalars. */
static uint8_t described_types(const struct solver *s, const struct demand *list)
{
    uint8_t types = 0;
    for (const struct demand *d = list; d && list->types == TYPE_ANY; d = d->next) {
        const struct rule *r = d->kind == DEMAND_VALID ? solver_rule(s, d->part) : NULL;
        if (r)
            types |= (r->object ? TYPE_OBJECT : 0) | (r->array ? TYPE_ARRAY : 0) |
                     (r->string ? TYPE_STRING : 0) | (r->number ? TYPE_INTEGER | TYPE_NUMBER : 0);
    }
    return types == 0 && list->types == TYPE_ANY ? TYPE_ARRAY - 1 : types;
}

static bool solve_types(struct solver *s, const struct demand *list, unsigned types)
{
    enum type_bit possible[7];
    uint32_t n = 0;
    for (unsigned bit = 1; bit < TYPE_ANY; bit *= 2)
        if (types & bit)
            possible[n++] = (enum type_bit)bit;
    for (uint32_t i = 0, first = n ? generation_pick(s->g, n) : 0; i < n; i++) {
        enum type_bit type = possible[(first + i) % n];
        if (type >= TYPE_ARRAY ? solve_container(s, list, type) : solve_scalar(s, list, type))
            return true;
    }
    return false;
}

static bool solve_choices(struct solver *s, const struct demand *list)
{
    struct open_operation at = {.demand = list};
    if (next_open(s, list, is_union, &at))
        return solve_union(s, list, at.demand->part.side, at.op);
    for (const struct demand *d = list; d; d = d->next)
        if (d->kind == DEMAND_INVALID && d->is_for_conflict && !demands_have_decided(s, list, d))
            return solve_invalid(s, list, d);
    const struct demand *constants = demands_constants(s, list);
    if (constants)
        return solve_constant(s, list, constants->part);
    uint8_t described = described_types(s, list);
    return solve_types(s, list, described) ||
           solve_types(s, list, list->types & ~(unsigned)described);
}

/* Some members are declared only under a condition. So this forces each condition in turn, or only
 * the one at the position `only`, but never two at a time. */
static bool solve_forced(struct solver *s, const struct demand *list, uint32_t only)
{
    struct open_operation at = {.demand = list};
    for (uint32_t i = 0; next_open(s, list, is_condition, &at); i++) {
        if (only != UINT32_MAX && i != only)
            continue;
        const struct demand *forced = demands_decided(s, list, &forced_condition);
        if (solve_condition(s, forced, at.demand->part.side, at.op, true) ||
            solve_condition(s, forced, at.demand->part.side, at.op, false))
            return true;
    }
    return false;
}

/* Is this the first list for its value that has no open union? */
static bool may_force(struct solver *s, const struct demand *list, uint32_t *conditions_n)
{
    struct open_operation at = {.demand = list}, unions = at;
    while (next_open(s, list, is_condition, &at))
        (*conditions_n)++;
    for (const struct demand *d = list; d && *conditions_n > 0; d = d->next)
        if (d->kind == DEMAND_INVALID && demands_have_decided(s, list, d))
            return false;
    return *conditions_n > 0 && !demands_have_decided(s, list, &forced_condition) &&
           !next_open(s, list, is_union, &unions);
}

bool solve_rest(struct solver *s, const struct demand *list)
{
    uint32_t conditions_n = 0;
    if (list->types == 0 || s->nesting == SOLVER_NESTING_MAX || !generation_charge(s->g, 2))
        return false;
    s->nesting++;
    bool forces = may_force(s, list, &conditions_n);
    bool is_solved = (forces && generation_has_optional(s->g) &&
                      solve_forced(s, list, generation_pick(s->g, conditions_n))) ||
                     solve_choices(s, list) || (forces && solve_forced(s, list, UINT32_MAX));
    s->nesting--;
    return is_solved;
}

/* The smallest value for a list never needs to contain another value for the same list. */
static bool solve_smallest(struct solver *s, const struct demand *list)
{
    struct slice key = slice_of(&list->hash, sizeof list->hash);
    const struct slice *known = map_get(&s->solved, key);
    size_t start = s->out->n;
    uint64_t cycles = s->cycles;
    s->cycles += known == &being_solved;
    if (known) {
        bool fits = known->n > 0 && start + known->n <= GENERATION_BYTES_MAX &&
                    generation_charge(s->g, 1 + known->n / SOLVER_BYTES_PER_STEP);
        if (fits)
            bytes_add_slice(s->out, *known);
        return fits;
    }
    map_put(&s->solved, key, (void *)(uintptr_t)&being_solved);
    bool is_solved = solve_rest(s, list);
    if (is_solved) {
        struct slice *value = arena_alloc(&s->arena, sizeof *value);
        *value = arena_copy(&s->arena, slice_from(bytes_slice(s->out), start));
        map_put(&s->solved, key, value);
    } else if (s->cycles == cycles) {
        map_put(&s->solved, key, (void *)(uintptr_t)&unsolvable);
    } else {
        map_remove(&s->solved, key); /* it may have a value outside the cycle */
    }
    return is_solved;
}

bool solve_value(struct solver *s, const struct demand *list)
{
    if (list->types == 0 || s->level >= SOLVER_LEVELS_MAX || s->out->n > GENERATION_BYTES_MAX)
        return false;
    enum generation_style style = generation_enter(s->g, s->level, s->out->n);
    s->level++;
    bool is_solved = s->g->style != GENERATION_SMALLEST && solve_rest(s, list);
    s->g->style = GENERATION_SMALLEST;
    is_solved = is_solved || solve_smallest(s, list);
    s->level--;
    s->g->style = style;
    return is_solved;
}

bool is_solvable(struct solver *s, const struct demand *list)
{
    enum generation_style style = s->g->style;
    size_t start = s->out->n;
    s->g->style = GENERATION_SMALLEST;
    bool is_solved = solve_value(s, list);
    s->g->style = style;
    s->out->n = start;
    return is_solved;
}
