/* Compares the object keywords: required members, allowed members and their values. */
#include "json/compare.h"

enum { IN_PLACE_DEPTH_MAX = 60 };

/* One member, or all members that match the pattern whose source is `name`. */
struct members {
    struct slice name;
    bool is_pattern;
};

/* `depth` counts against the nesting limit. */
static bool branch_always_fits(struct compare *v, const struct facts *f, struct part r,
                               uint32_t depth)
{
    v->depth += depth;
    bool ok = is_provable(v, f, r, true);
    v->depth -= depth;
    return ok;
}

/* Does the k-th subschema of the operation apply to every value with these facts? */
static bool always_applies(struct compare *v, const struct facts *f, uint32_t side,
                           const struct rule_op *op, uint32_t k, uint32_t depth)
{
    struct part condition = {side, op->rule};
    if (op->kind == OP_ANY || op->kind == OP_ONE)
        return branch_always_fits(v, f, (struct part){side, op->branches[k]}, depth);
    if (op->kind == OP_IF)
        return k < 2 ? facts_have(v, f, condition) : facts_have_denied(v, f, condition);
    for (uint32_t i = 0; op->kind == OP_DEPENDENT && i < f->done_n; i++)
        if (f->done[i]->kind == OP_DEPENDENT && slice_eq(f->done[i]->name, op->name))
            return true;
    return op->kind == OP_MUST;
}

/* Do r's keywords evaluate the members in every value with these facts? */
static bool is_evaluated(struct compare *v, const struct facts *f, struct part r, struct members m,
                         uint32_t depth)
{
    const struct rule *rule = rule_at(v, r);
    const struct rule_object *o = rule->object;
    const struct property *p = m.is_pattern ? NULL : find_property(rule, m.name);
    if ((p && p->rule != RULE_NONE) || (o && o->additional != RULE_NONE))
        return true;
    for (uint32_t i = 0; o && i < o->patterns_n; i++)
        if (m.is_pattern ? slice_eq(o->patterns[i].pattern->source, m.name)
                         : name_matches(v, o->patterns[i].pattern, m.name))
            return true;
    for (uint32_t i = 0; i < rule->ops_n && depth < IN_PLACE_DEPTH_MAX; i++)
        for (uint32_t k = 0, next; op_subschema(&rule->ops[i], k, &next); k++)
            if (next != RULE_NONE && compare_charge(v, 1) &&
                is_evaluated(v, f, (struct part){r.side, next}, m, depth + 1) &&
                always_applies(v, f, r.side, &rule->ops[i], k, depth))
                return true;
    return false;
}

bool has_same_op(const struct compare *v, struct part r, uint64_t class)
{
    const struct rule *rule = rule_at(v, r);
    for (uint32_t i = 0; i < rule->ops_n; i++)
        if (op_class(v->side[r.side].classes, &rule->ops[i]) == class)
            return true;
    return false;
}

/* Does r evaluate the member under the same conditions as a rule that the value is known to
 * satisfy and that has an equivalent unevaluatedProperties? */
static bool is_evaluated_alike(struct compare *v, const struct facts *f, struct part r,
                               struct slice name)
{
    struct part rest = {r.side, rule_at(v, r)->object->unevaluated};
    for (uint32_t i = 0; i < f->is_n; i++) {
        const struct rule *w = rule_at(v, f->is[i]);
        uint32_t side = f->is[i].side;
        if (!w->object || w->object->unevaluated == RULE_NONE ||
            class_of(v, (struct part){side, w->object->unevaluated}) != class_of(v, rest) ||
            is_evaluated(v, f, f->is[i], (struct members){name, false}, 0))
            continue;
        bool alike = true;
        for (uint32_t k = 0; k < w->ops_n && alike; k++)
            alike = has_same_op(v, r, op_class(v->side[side].classes, &w->ops[k])) ||
                    !op_may_evaluate(v, side, &w->ops[k], name, 0);
        if (alike)
            return true;
    }
    return false;
}

static bool name_fits(struct compare *v, const struct facts *f, const struct facts *member,
                      struct part r, struct slice name)
{
    const struct rule *rule = rule_at(v, r);
    const struct rule_object *o = rule->object;
    const struct property *p = find_property(rule, name);
    bool matched = p && p->rule != RULE_NONE, ok = true;
    if (matched)
        ok = child_fits(v, member, (struct part){r.side, p->rule});
    for (uint32_t i = 0; i < o->patterns_n; i++) {
        if (name_matches(v, o->patterns[i].pattern, name)) {
            ok = child_fits(v, member, (struct part){r.side, o->patterns[i].rule}) && ok;
            matched = true;
        }
    }
    bool unevaluated = o->additional == RULE_NONE && o->unevaluated != RULE_NONE;
    struct part rest = {r.side, unevaluated ? o->unevaluated : o->additional};
    if (matched || rest.rule == RULE_NONE ||
        (unevaluated && (is_evaluated(v, f, r, (struct members){name, false}, 0) ||
                         is_evaluated_alike(v, f, r, name))))
        return ok;
    if (rule_at(v, rest)->never && !is_impossible(v, member))
        return conflict_of_addition(
            v, f, r, unevaluated ? "unevaluatedProperties" : "additionalProperties",
            "rejects the member %.*s, which the writer allows", SLICE_FMT(name));
    return child_fits(v, member, rest) && ok;
}

/* Is the value known to satisfy r's i-th entry of patternProperties? */
static bool has_same_pattern(struct compare *v, const struct facts *f, struct part r, uint32_t i)
{
    const struct rule_object *o = rule_at(v, r)->object;
    uint64_t class = class_of(v, (struct part){r.side, o->patterns[i].rule});
    for (const struct part *is = f->is; is < f->is + f->is_n; is++) {
        const struct rule_object *w = rule_at(v, *is)->object;
        for (uint32_t k = 0; w && k < w->patterns_n && compare_charge(v, 1); k++)
            if (class_of(v, (struct part){is->side, w->patterns[k].rule}) == class &&
                pattern_includes(v, w->patterns[k].pattern, o->patterns[i].pattern))
                return true;
    }
    return false;
}

/* Does one of the patterns match every name, so that there are no additional members? */
static bool matches_all_names(const struct rule_object *o)
{
    for (uint32_t i = 0; o && i < o->patterns_n; i++)
        if (pattern_matches_all(o->patterns[i].pattern))
            return true;
    return false;
}

/* Adds what is known of the members that match the pattern and that no fact lists. */
static void add_pattern_facts(struct compare *v, const struct facts *f,
                              const struct pattern *pattern, struct facts *member)
{
    for (const struct part *is = f->is; v->is_exact && is < f->is + f->is_n; is++) {
        const struct rule_object *w = rule_at(v, *is)->object;
        if (w && w->patterns_n == 0 && w->additional != RULE_NONE)
            facts_add(v, member, (struct part){is->side, w->additional});
        for (uint32_t k = 0; w && k < w->patterns_n && compare_charge(v, k % 8 == 0); k++)
            if (pattern_includes(v, w->patterns[k].pattern, pattern))
                facts_add(v, member, (struct part){is->side, w->patterns[k].rule});
    }
}

/* Checks members whose names are in neither schema. */
static bool others_fit(struct compare *v, const struct facts *f, struct part r)
{
    const struct rule_object *o = rule_at(v, r)->object;
    bool unevaluated = o->additional == RULE_NONE && o->unevaluated != RULE_NONE, ok = true;
    struct part rest = {r.side, unevaluated ? o->unevaluated : o->additional};
    for (uint32_t i = 0; i < f->is_n; i++)
        if (matches_all_names(rule_at(v, f->is[i])->object))
            return true;
    if (matches_all_names(o))
        rest.rule = RULE_NONE;
    struct facts *member = facts_new(v, NULL);
    bool are_sent = declared_others(v, f, member);
    if (rest.rule != RULE_NONE && rule_at(v, rest)->never && !is_impossible(v, member))
        ok = conflict(v, f, r, unevaluated ? "unevaluatedProperties" : "additionalProperties",
                      "accepts only the members that it names; the writer allows others");
    else if (rest.rule != RULE_NONE)
        ok = child_fits(v, member, rest);
    for (uint32_t i = 0; i < o->patterns_n && (ok || v->found); i++) {
        const struct pattern *pattern = o->patterns[i].pattern;
        if ((!are_sent && !(v->is_exact && pattern_matches_all(pattern))) ||
            has_same_pattern(v, f, r, i))
            continue;
        struct facts *matching = facts_new(v, member);
        add_pattern_facts(v, f, pattern, matching);
        ok = child_fits(v, matching, (struct part){r.side, o->patterns[i].rule}) && ok;
        facts_done(v, matching);
    }
    facts_done(v, member);
    return ok;
}

/* Checks members that match one of the writer's patterns and are not listed as properties. */
static bool pattern_fits(struct compare *v, const struct facts *f, const struct pattern *pattern,
                         const struct facts *member, struct part r)
{
    const struct rule_object *o = rule_at(v, r)->object;
    uint32_t rest = o->additional != RULE_NONE ? o->additional : o->unevaluated;
    bool same = o->additional == RULE_NONE && rest != RULE_NONE &&
                is_evaluated(v, f, r, (struct members){pattern->source, true}, 0);
    bool ok = true;
    for (uint32_t i = 0; i < o->patterns_n; i++) {
        same |= pattern_includes(v, o->patterns[i].pattern, pattern);
        if (!has_same_pattern(v, f, r, i))
            ok = child_fits(v, member, (struct part){r.side, o->patterns[i].rule}) && ok;
    }
    return same || rest == RULE_NONE ? ok
                                     : child_fits(v, member, (struct part){r.side, rest}) && ok;
}

/* Checks the patterns of w, which is a rule that the value satisfies. */
static bool patterns_fit(struct compare *v, const struct facts *f, struct part w, struct part r)
{
    const struct rule_object *o = rule_at(v, w)->object;
    bool ok = true;
    for (uint32_t k = 0; o && k < o->patterns_n && (ok || v->found); k++) {
        struct facts *member = facts_new(v, NULL);
        facts_add(v, member, (struct part){w.side, o->patterns[k].rule});
        add_pattern_facts(v, f, o->patterns[k].pattern, member);
        ok = pattern_fits(v, f, o->patterns[k].pattern, member, r) && ok;
        facts_done(v, member);
    }
    return ok;
}

/* Likewise for the properties of w that r does not list. */
static bool unlisted_fit(struct compare *v, const struct facts *f, struct part w, struct part r)
{
    const struct rule_object *o = rule_at(v, w)->object;
    struct facts *member = facts_new(v, NULL);
    bool ok = true;
    for (uint32_t k = 0; o && k < o->properties_n && (ok || v->found) && !v->over; k++) {
        struct slice name = o->properties[k].name;
        const struct property *p = find_property(rule_at(v, r), name);
        if (!(p && p->rule != RULE_NONE) && declared_member(v, f, name, member))
            ok = name_fits(v, f, member, r, name) && ok;
    }
    facts_done(v, member);
    return ok;
}

/* Adds what is known where the k-th subschema of the operation applies. */
static void assume_applies(struct compare *v, struct facts *f, struct part subschema,
                           const struct rule_op *op, uint32_t k)
{
    facts_add(v, f, subschema);
    if (op->kind == OP_IF && k == 1)
        facts_add(v, f, (struct part){subschema.side, op->rule});
    else if (op->kind == OP_IF && k == 2)
        facts_deny(v, f, (struct part){subschema.side, op->rule});
    else if (op->kind == OP_DEPENDENT && f->done_n < FACTS_CASES_MAX) {
        f->taken[f->done_n] = subschema;
        f->done[f->done_n++] = op;
    }
}

/* The writer's unevaluatedProperties does not restrict the members that a subschema of w evaluates,
 * and the facts lack the subschemas that apply only to some values. So check each of them.
 * `checked` has the rules whose members need no further check. */
static bool branches_fit(struct compare *v, const struct facts *checked, const struct facts *f,
                         struct part w, struct part r, uint32_t depth)
{
    const struct rule *rule = rule_at(v, w);
    const struct rule_object *o = rule_at(v, r)->object;
    bool only_unevaluated = o->additional == RULE_NONE && o->patterns_n == 0;
    bool ok = true;
    if (depth == IN_PLACE_DEPTH_MAX)
        return false;
    struct facts *in = facts_new(v, NULL);
    v->depth++;
    for (uint32_t i = 0; i < rule->ops_n; i++) {
        const struct rule_op *op = &rule->ops[i];
        if (only_unevaluated && has_same_op(v, r, op_class(v->side[w.side].classes, op)))
            continue; /* it evaluates the same members for the reader */
        for (uint32_t k = 0, next; (ok || v->found) && op_subschema(op, k, &next); k++) {
            struct part branch = {w.side, next};
            if (next == RULE_NONE || !compare_charge(v, 1) || facts_have_denied(v, f, branch))
                continue;
            facts_copy(in, f);
            assume_applies(v, in, branch, op, k);
            if (!(in->types & TYPE_OBJECT))
                continue;
            if (!facts_have(v, checked, branch)) {
                ok = unlisted_fit(v, in, branch, r) && ok;
                ok = patterns_fit(v, in, branch, r) && ok;
            }
            ok = branches_fit(v, checked, in, branch, r, depth + 1) && ok;
        }
    }
    v->depth--;
    facts_done(v, in);
    return ok && !v->over;
}

static bool members_fit(struct compare *v, const struct facts *f, struct part r)
{
    const struct rule_object *o = rule_at(v, r)->object;
    struct facts *member = facts_new(v, NULL);
    bool ok = true;
    bool rest = o->additional != RULE_NONE || o->patterns_n > 0 || o->unevaluated != RULE_NONE;
    for (uint32_t k = 0; k < o->properties_n && (ok || v->found) && !v->over; k++) {
        struct slice name = o->properties[k].name;
        if (o->properties[k].rule != RULE_NONE && declared_member(v, f, name, member))
            ok = name_fits(v, f, member, r, name) && ok;
    }
    for (uint32_t i = 0; rest && i < f->is_n && (ok || v->found); i++)
        ok = unlisted_fit(v, f, f->is[i], r) && ok;
    if (rest && (ok || v->found))
        ok = others_fit(v, f, r) && ok;
    for (uint32_t i = 0; rest && i < f->is_n && (ok || v->found); i++) {
        ok = patterns_fit(v, f, f->is[i], r) && ok;
        if (limits_others(v, f->is[i]))
            ok = branches_fit(v, f, f, f->is[i], r, 0) && ok;
    }
    facts_done(v, member);
    return ok;
}

static bool required_meet(struct compare *v, const struct facts *f, struct part r)
{
    const struct rule_object *o = rule_at(v, r)->object;
    bool ok = true;
    for (uint32_t i = 0; i < o->properties_n && compare_charge(v, f->is_n); i++)
        if (o->properties[i].required && !facts_imply_member(v, f, o->properties[i].name))
            ok = conflict(v, f, r, "required", "requires %.*s, which the writer may omit",
                          SLICE_FMT(o->properties[i].name));
    return ok;
}

bool dependent_meets(struct compare *v, const struct facts *f, const struct dependent_required *d,
                     struct slice needed)
{
    for (uint32_t i = 0; i < f->is_n; i++) {
        const struct rule_object *w = rule_at(v, f->is[i])->object;
        for (uint32_t k = 0; w && k < w->dependents_n && compare_charge(v, 1); k++)
            for (uint32_t n = 0; slice_eq(w->dependents[k].name, d->name) && n < w->dependents[k].n;
                 n++)
                if (slice_eq(w->dependents[k].required[n], needed))
                    return true;
    }
    return facts_require(v, f, needed);
}

static bool dependents_meet(struct compare *v, const struct facts *f, struct part r)
{
    const struct rule_object *o = rule_at(v, r)->object;
    bool ok = true;
    for (uint32_t i = 0; i < o->dependents_n; i++) {
        const struct dependent_required *d = &o->dependents[i];
        if (!may_have(v, f, d->name))
            continue;
        struct facts *known = facts_new(v, f);
        facts_assume_member(v, known, d->name);
        for (uint32_t k = 0; k < d->n; k++)
            if (!facts_imply_member(v, known, d->required[k]))
                ok = conflict(v, f, r, "dependentRequired",
                              "requires %.*s together with %.*s, but the writer may omit it",
                              SLICE_FMT(d->required[k]), SLICE_FMT(d->name));
        facts_done(v, known);
    }
    return ok;
}

/* Computes bounds on the number of members from each rule separately. */
static void count_members(struct compare *v, const struct facts *f, uint32_t *min, uint32_t *max)
{
    for (uint32_t i = 0; i < f->is_n; i++) {
        const struct rule_object *o = rule_at(v, f->is[i])->object;
        if (!o)
            continue;
        uint32_t least = o->min > o->required_n ? o->min : o->required_n;
        bool closed = o->additional != RULE_NONE && o->patterns_n == 0 &&
                      rule_at(v, (struct part){f->is[i].side, o->additional})->never;
        uint32_t most = closed && o->properties_n < o->max ? o->properties_n : o->max;
        *min = least > *min ? least : *min;
        *max = most < *max ? most : *max;
    }
}

static bool counts_meet(struct compare *v, const struct facts *f, struct part r)
{
    const struct rule_object *o = rule_at(v, r)->object;
    uint32_t min = 0, max = UINT32_MAX;
    bool ok = true;
    if (o->min == 0 && o->max == UINT32_MAX)
        return true;
    count_members(v, f, &min, &max);
    if (min < o->min)
        ok = conflict(v, f, r, "minProperties",
                      "rejects fewer than %u members, which the writer allows", o->min);
    if (max > o->max)
        ok = conflict(v, f, r, "maxProperties",
                      "rejects more than %u members, which the writer allows", o->max);
    return ok;
}

/* Does the rule w allow only its own properties, whose names are all valid under `names`? */
static bool listed_names_fit(struct compare *v, struct part w, struct part names)
{
    const struct rule_object *o = rule_at(v, w)->object;
    bool ok = o && o->patterns_n == 0 && o->additional != RULE_NONE &&
              rule_at(v, (struct part){w.side, o->additional})->never;
    for (uint32_t i = 0; ok && i < o->properties_n; i++)
        ok = string_is_valid(v, o->properties[i].name, names);
    return ok;
}

bool names_meet(struct compare *v, const struct facts *f, struct part r)
{
    struct part names = {r.side, rule_at(v, r)->object->names};
    if (names.rule == RULE_NONE)
        return true;
    for (uint32_t i = 0; i < f->is_n; i++)
        if (listed_names_fit(v, f->is[i], names))
            return true;
    struct facts *name = facts_new(v, NULL);
    name->types = TYPE_STRING;
    for (uint32_t i = 0; i < f->is_n; i++) {
        const struct rule_object *o = rule_at(v, f->is[i])->object;
        if (o && o->names != RULE_NONE)
            facts_add(v, name, (struct part){f->is[i].side, o->names});
    }
    bool ok = child_fits(v, name, names);
    facts_done(v, name);
    return ok;
}

bool object_meets(struct compare *v, const struct facts *f, struct part r)
{
    if (!rule_at(v, r)->object)
        return true;
    bool ok = required_meet(v, f, r);
    ok = (ok || v->found) && members_fit(v, f, r) && ok;
    ok = (ok || v->found) && dependents_meet(v, f, r) && ok;
    ok = (ok || v->found) && counts_meet(v, f, r) && ok;
    return (ok || v->found) && names_meet(v, f, r) && ok;
}
