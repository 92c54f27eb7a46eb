/* Enumerates the ways in which a value can violate a rule. If the demand is for the conflict, only
 * those are tried that lead to the conflict's keyword. */
#include "json/solver.h"

struct violation {
    struct solver *s;
    const struct demand *list, *negated;
    const struct rule *rule;
    uint32_t side;
    bool is_for_conflict, is_target;
};

/* May the value violate this keyword of the rule? */
static bool may_violate(const struct violation *v, const char *keyword)
{
    return !v->is_for_conflict || (v->is_target && strcmp(v->s->conflict->rule, keyword) == 0);
}

static bool leads_to_conflict(const struct violation *v, uint32_t rule)
{
    return v->is_for_conflict && rule != RULE_NONE &&
           v->s->relevance[v->side][rule] != RELEVANCE_NONE;
}

/* May the value or one of its parts violate `rule`, the subschema under this keyword? */
static bool may_violate_inner(const struct violation *v, const char *keyword, uint32_t rule)
{
    return rule != RULE_NONE && (may_violate(v, keyword) || leads_to_conflict(v, rule));
}

static const struct demand *with_invalid(const struct violation *v, const struct demand *list,
                                         uint32_t rule)
{
    return demands_invalid(v->s, list, (struct part){v->side, rule}, leads_to_conflict(v, rule));
}

static const struct demand *with_valid(const struct violation *v, const struct demand *list,
                                       uint32_t rule)
{
    return demands_valid(v->s, list, (struct part){v->side, rule});
}

static const struct demand *with_name(const struct violation *v, const struct demand *list,
                                      enum demand_kind kind, struct slice name)
{
    return demands_add(v->s, list, (struct demand){.kind = kind, .name = name});
}

static bool try_demand(const struct violation *v, struct demand d)
{
    return solve_rest(v->s, demands_add(v->s, v->list, d));
}

static bool try_counts(const struct violation *v, uint32_t min, const char *min_keyword,
                       uint32_t max, const char *max_keyword)
{
    return (min > 0 && may_violate(v, min_keyword) &&
            try_demand(v, (struct demand){.kind = DEMAND_AT_MOST, .number = min - 1})) ||
           (max < UINT32_MAX && may_violate(v, max_keyword) &&
            try_demand(v, (struct demand){.kind = DEMAND_AT_LEAST, .number = max + 1}));
}

/* ---- objects ---- */

static bool try_invalid_member(const struct violation *v, struct slice name, const char *keyword,
                               uint32_t rule)
{
    if (!may_violate_inner(v, keyword, rule))
        return false;
    struct demand d = {.kind = DEMAND_MEMBER, .name = name, .part = {v->side, rule}};
    d.is_for_conflict = leads_to_conflict(v, rule) && !may_violate(v, keyword);
    const struct demand *list = demands_add(v->s, v->list, d);
    return is_solvable(v->s, demands_of_member(v->s, list, name)) && solve_rest(v->s, list);
}

static bool rejects_name(const struct violation *v, struct slice name)
{
    struct json_writer w;
    size_t start = v->s->out->n;
    json_writer_init(&w, v->s->out);
    json_put_string(&w, name);
    bool is_valid = solver_accepts(v->s, (struct part){v->side, v->rule->object->names}, start);
    v->s->out->n = start;
    return !is_valid;
}

/* Tries to violate each subschema that applies to the member. */
static bool try_member(const struct violation *v, struct slice name)
{
    const struct rule_object *o = v->rule->object;
    const struct property *listed = find_property(v->rule, name);
    bool is_matched = listed && listed->rule != RULE_NONE;
    if (is_matched && try_invalid_member(v, name, "properties", listed->rule))
        return true;
    for (uint32_t i = 0; i < o->patterns_n && v->s->g->steps >= 0; i++) {
        if (!solver_matches(v->s, o->patterns[i].pattern, name))
            continue;
        is_matched = true;
        if (try_invalid_member(v, name, "patternProperties", o->patterns[i].rule))
            return true;
    }
    if (may_violate_inner(v, "propertyNames", o->names) && rejects_name(v, name) &&
        try_demand(v, (struct demand){.kind = DEMAND_PRESENT, .name = name}))
        return true;
    return !is_matched &&
           (o->additional != RULE_NONE
                ? try_invalid_member(v, name, "additionalProperties", o->additional)
                : try_invalid_member(v, name, "unevaluatedProperties", o->unevaluated));
}

static bool try_without(const struct violation *v, const struct demand *list, struct slice name)
{
    for (const struct demand *d = list; d; d = d->next) {
        const struct property *p =
            d->kind == DEMAND_VALID ? find_property(solver_rule(v->s, d->part), name) : NULL;
        if (p && p->required)
            return false;
    }
    return solve_rest(v->s, with_name(v, list, DEMAND_ABSENT, name));
}

static bool has_other_members(const struct rule_object *o)
{
    return o->patterns_n > 0 || o->additional != RULE_NONE || o->unevaluated != RULE_NONE ||
           o->names != RULE_NONE;
}

/* Tries the members that the conflict names, or those that it does not. */
static bool try_listed_members(const struct violation *v, bool are_mentioned)
{
    struct solver *s = v->s;
    const struct rule_object *o = v->rule->object;
    for (uint32_t i = 0; may_violate(v, "required") && i < o->properties_n; i++)
        if (o->properties[i].required && generation_charge(s->g, 1) &&
            (v->is_target && solver_mentions(s, o->properties[i].name)) == are_mentioned &&
            try_without(v, v->list, o->properties[i].name))
            return true;
    for (uint32_t i = 0; !are_mentioned && i < o->properties_n && generation_charge(s->g, 1); i++)
        if (try_member(v, o->properties[i].name))
            return true;
    for (const struct demand *d = v->list; d && has_other_members(o); d = d->next) {
        const struct rule_object *w =
            d->kind == DEMAND_VALID ? solver_rule(s, d->part)->object : NULL;
        for (uint32_t i = 0; w && i < w->properties_n && generation_charge(s->g, 1); i++) {
            struct slice name = w->properties[i].name;
            if (!find_property(v->rule, name) &&
                (v->is_target && solver_mentions(s, name)) == are_mentioned && try_member(v, name))
                return true;
        }
    }
    return false;
}

static bool try_invented_members(const struct violation *v)
{
    if (!has_other_members(v->rule->object) || !generation_charge(v->s->g, SOLVER_NAMES_MAX))
        return false;
    struct slice *name = arena_zalloc(&v->s->arena, SOLVER_NAMES_MAX, sizeof *name);
    for (size_t i = 0, n = invent_names(v->s, v->list, v->negated, name); i < n; i++)
        if (try_member(v, name[i]))
            return true;
    return false;
}

static bool try_object(struct violation v)
{
    const struct rule_object *o = v.rule->object;
    if (!o || !(v.list->types & TYPE_OBJECT))
        return false;
    v.list = demands_types(v.s, v.list, TYPE_OBJECT);
    if ((v.is_target && try_listed_members(&v, true)) || try_listed_members(&v, false) ||
        try_counts(&v, o->min, "minProperties", o->max, "maxProperties"))
        return true;
    for (uint32_t i = 0; may_violate(&v, "dependentRequired") && i < o->dependents_n; i++) {
        const struct dependent_required *d = &o->dependents[i];
        for (uint32_t k = 0; k < d->n && v.s->g->steps >= 0; k++)
            if (try_without(&v, with_name(&v, v.list, DEMAND_PRESENT, d->name), d->required[k]))
                return true;
    }
    return try_invented_members(&v);
}

/* ---- arrays ---- */

static bool try_invalid_item(const struct violation *v, uint32_t index, const char *keyword,
                             uint32_t rule)
{
    if (!may_violate_inner(v, keyword, rule))
        return false;
    struct demand d = {.kind = DEMAND_ITEM, .number = index, .part = {v->side, rule}};
    d.is_for_conflict = leads_to_conflict(v, rule) && !may_violate(v, keyword);
    const struct demand *list = demands_add(v->s, v->list, d);
    return is_solvable(v->s, demands_of_item(v->s, list, index)) && solve_rest(v->s, list);
}

static bool try_contains(const struct violation *v)
{
    const struct rule_array *a = v->rule->array;
    struct part contains = {v->side, a->contains};
    bool is_wanted = may_violate_inner(v, "contains", a->contains) ||
                     may_violate(v, "minContains") || may_violate(v, "maxContains");
    if (a->contains == RULE_NONE || !is_wanted)
        return false;
    const struct demand *all =
        demands_add(v->s, v->list, (struct demand){.kind = DEMAND_MATCHES, .part = contains});
    struct demand many = {.kind = DEMAND_AT_LEAST, .number = a->max_contains + 1};
    return try_demand(
               v, (struct demand){.kind = DEMAND_ITEM, .number = EVERY_ITEM, .part = contains}) ||
           (a->min_contains > 1 && try_demand(v, (struct demand){.kind = DEMAND_AT_MOST,
                                                                 .number = a->min_contains - 1})) ||
           (a->max_contains < UINT32_MAX && solve_rest(v->s, demands_add(v->s, all, many)));
}

static bool try_array(struct violation v)
{
    const struct rule_array *a = v.rule->array;
    if (!a || !(v.list->types & TYPE_ARRAY))
        return false;
    v.list = demands_types(v.s, v.list, TYPE_ARRAY);
    uint32_t last = a->prefix_n; /* from here on, the same rules apply to all items */
    for (const struct demand *d = v.list; d; d = d->next) {
        const struct rule_array *w =
            d->kind == DEMAND_VALID ? solver_rule(v.s, d->part)->array : NULL;
        last = w && w->prefix_n > last ? w->prefix_n : last;
    }
    if (try_counts(&v, a->min, "minItems", a->max, "maxItems") ||
        (a->unique && may_violate(&v, "uniqueItems") &&
         try_demand(&v, (struct demand){.kind = DEMAND_DUPLICATE})))
        return true;
    const char *items = may_violate(&v, "additionalItems") ? "additionalItems" : "items";
    for (uint32_t i = 0; i <= last && generation_charge(v.s->g, 1); i++) {
        bool is_found = i < a->prefix_n ? try_invalid_item(&v, i, "prefixItems", a->prefix[i])
                        : a->items != RULE_NONE
                            ? try_invalid_item(&v, i, items, a->items)
                            : try_invalid_item(&v, i, "unevaluatedItems", a->unevaluated);
        if (is_found)
            return true;
    }
    return try_contains(&v);
}

/* ---- subschemas that apply to the same value ---- */

/* No branch accepts the value, and the one at `conflicting` rejects it because of the conflict. */
static bool try_no_branch(const struct violation *v, const struct rule_op *op, uint32_t conflicting)
{
    const struct demand *list = v->list;
    for (uint32_t i = 0; i < op->branches_n && list->types; i++)
        list =
            demands_invalid(v->s, list, (struct part){v->side, op->branches[i]}, i == conflicting);
    return solve_rest(v->s, list);
}

/* Only the rules under which the value must be valid. */
static const struct demand *demands_without_invalid(struct solver *s, const struct demand *list)
{
    const struct demand *valid = demands_empty();
    for (const struct demand *d = list; d; d = d->next) {
        if (d->kind == DEMAND_VALID && !d->is_implied)
            valid = demands_valid(s, valid, d->part);
        else if (d->kind == DEMAND_DECIDED)
            valid = demands_decided(s, valid, d->subject);
    }
    return demands_types(s, valid, list->types);
}

static bool try_two_branches(const struct violation *v, const struct rule_op *op)
{
    for (uint32_t i = 0; i + 1 < op->branches_n && v->s->g->steps >= 0; i++) {
        const struct demand *list = with_valid(v, v->list, op->branches[i]);
        bool is_possible = is_solvable(v->s, demands_without_invalid(v->s, list));
        for (uint32_t k = i + 1; is_possible && k < op->branches_n && v->s->g->steps >= 0; k++)
            if (solve_rest(v->s, with_valid(v, list, op->branches[k])))
                return true;
    }
    return false;
}

static bool try_union(const struct violation *v, const struct rule_op *op)
{
    if (may_violate(v, op->kind == OP_ONE ? "oneOf" : "anyOf"))
        return try_no_branch(v, op, RULE_NONE) || (op->kind == OP_ONE && try_two_branches(v, op));
    for (uint32_t i = 0; i < op->branches_n && generation_charge(v->s->g, 1); i++)
        if (leads_to_conflict(v, op->branches[i]) && try_no_branch(v, op, i))
            return true;
    return false;
}

static bool try_operation(const struct violation *v, const struct rule_op *op)
{
    struct solver *s = v->s;
    switch ((enum op_kind)op->kind) {
    case OP_ANY:
    case OP_ONE:
        return try_union(v, op);
    case OP_NOT:
        return may_violate_inner(v, "not", op->rule) &&
               solve_rest(s, with_valid(v, v->list, op->rule));
    case OP_IF:
        return (may_violate_inner(v, "then", op->then_rule) &&
                solve_rest(s, with_invalid(v, with_valid(v, v->list, op->rule), op->then_rule))) ||
               (may_violate_inner(v, "else", op->else_rule) &&
                solve_rest(s, with_invalid(v,
                                           demands_invalid(s, v->list,
                                                           (struct part){v->side, op->rule}, false),
                                           op->else_rule)));
    case OP_DEPENDENT:
        return may_violate_inner(v, "dependentSchemas", op->rule) &&
               solve_rest(s, with_invalid(v,
                                          with_name(v, demands_types(s, v->list, TYPE_OBJECT),
                                                    DEMAND_PRESENT, op->name),
                                          op->rule));
    case OP_MUST:
    case OP_DYNAMIC:
        break;
    }
    return may_violate_inner(v, "allOf", op->rule) &&
           solve_rest(s, with_invalid(v, v->list, op->rule));
}

/* ---- the rule ---- */

/* For these keywords, every rejection by the rule shows the conflict. */
static bool concerns_whole_rule(const char *keyword)
{
    return strcmp(keyword, "false") == 0 || strcmp(keyword, "enum") == 0 ||
           strcmp(keyword, "const") == 0;
}

/* A container differs from a constant if it has more or fewer parts. */
static bool try_other_container(const struct violation *v)
{
    for (uint32_t n = 1; (v->rule->values || v->rule->constant) && !v->is_for_conflict && n <= 3;
         n++)
        if (try_demand(v, (struct demand){.kind = DEMAND_AT_LEAST, .number = n}))
            return true;
    return false;
}

bool solve_invalid(struct solver *s, const struct demand *list, const struct demand *negated)
{
    struct part p = negated->part;
    struct violation v = {.s = s,
                          .list = demands_decided(s, list, negated),
                          .negated = negated,
                          .rule = solver_rule(s, p),
                          .side = p.side,
                          .is_for_conflict = negated->is_for_conflict};
    v.is_target = v.is_for_conflict && s->relevance[p.side][p.rule] == RELEVANCE_TARGET;
    if (v.rule->never)
        return solve_rest(s, v.list);
    if (may_violate(&v, "type") &&
        solve_rest(s, demands_types(s, v.list, ~(unsigned)types_of(v.rule->types))))
        return true;
    struct demand keyword = {.kind = DEMAND_KEYWORD, .part = p};
    if (v.is_target && solve_rest(s, demands_types(s, demands_add(s, v.list, keyword),
                                                   ~(unsigned)(TYPE_ARRAY | TYPE_OBJECT))))
        return true;
    if (try_object(v) || try_array(v) || try_other_container(&v))
        return true;
    for (uint32_t i = 0; i < v.rule->ops_n && generation_charge(s->g, 1); i++)
        if (try_operation(&v, &v.rule->ops[i]))
            return true;
    return v.is_target && (concerns_whole_rule(s->conflict->rule) || demands_constants(s, list)) &&
           solve_rest(s, demands_invalid(s, v.list, p, false));
}
