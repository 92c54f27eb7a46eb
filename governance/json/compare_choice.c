/* Compares the keywords that choose between subschemas: anyOf, oneOf, not, if and
 * dependentSchemas. A union of n branches is compared in n cases, each of which must exclude the
 * other branches, so that test takes only a few steps wherever possible. */
#include "json/compare.h"

/* ---- Excluding a rule ---- */

struct branch_key {
    const struct rule_op *op;
    uint64_t class;
};

static uintptr_t branches_of_class(const struct compare *v, struct branch_key key)
{
    return (uintptr_t)map_get(&v->branches, slice_of(&key, sizeof key));
}

static void count_branches(struct compare *v, uint32_t side, const struct rule_op *op)
{
    if (branches_of_class(v, (struct branch_key){op, v->side[side].classes[op->branches[0]]}) > 0)
        return;
    (void)compare_charge(v, op->branches_n);
    for (uint32_t i = 0; i < op->branches_n; i++) {
        struct branch_key key = {op, v->side[side].classes[op->branches[i]]};
        map_put(&v->branches, slice_of(&key, sizeof key), (void *)(branches_of_class(v, key) + 1));
    }
}

/* Is the value known to match one branch of a oneOf in which r is another? */
static bool is_other_branch(struct compare *v, const struct facts *f, struct part r)
{
    for (uint32_t i = 0; i < f->done_n; i++) {
        if (f->done[i]->kind != OP_ONE)
            continue;
        count_branches(v, f->taken[i].side, f->done[i]);
        uintptr_t own = class_of(v, f->taken[i]) == class_of(v, r) ? 1 : 0;
        if (branches_of_class(v, (struct branch_key){f->done[i], class_of(v, r)}) > own)
            return true;
    }
    return false;
}

/* Would a value with the facts f that is valid under r also be valid under `other`? That proves
 * nothing about r if it holds for all values that have only declared members. */
static bool implies_branch(struct compare *v, const struct facts *f, struct part r,
                           struct part other)
{
    if (v->strict || !v->is_exact)
        return false;
    struct facts *with = facts_new(v, f);
    with->isnt_n = 0;
    bool implies = !is_provable(v, with, other, false);
    facts_add(v, with, r);
    implies = implies && is_provable(v, with, other, false);
    facts_done(v, with);
    return implies;
}

/* Is r a changed form of another branch of a oneOf than the one that the value matches? The search
 * begins at `position`, which r has in its own union. */
static bool is_changed_branch(struct compare *v, const struct facts *f, struct part r,
                              uint32_t position)
{
    struct facts *alone = facts_new(v, NULL);
    bool is_found = false;
    facts_add(v, alone, r);
    for (uint32_t i = 0; i < f->done_n && !is_found; i++) {
        const struct rule_op *op = f->done[i];
        for (uint32_t k = 0; op->kind == OP_ONE && k < op->branches_n && !is_found && !v->over;
             k++) {
            struct part other = {f->taken[i].side, op->branches[(position + k) % op->branches_n]};
            is_found = other.rule != f->taken[i].rule &&
                       discriminate(v, alone, other) == DISCRIMINATORS_MAY_AGREE &&
                       (is_provable(v, alone, other, true) || implies_branch(v, f, r, other));
        }
    }
    facts_done(v, alone);
    return is_found;
}

static bool is_excluded_quickly(struct compare *v, const struct facts *f, struct part r)
{
    return compare_charge(v, 1) && (facts_have_denied(v, f, r) || is_other_branch(v, f, r) ||
                                    discriminate(v, f, r) == DISCRIMINATORS_EXCLUDE);
}

static bool is_excluded_by_proof(struct compare *v, const struct facts *f, struct part r)
{
    struct facts *both = facts_new(v, f);
    facts_add(v, both, r);
    bool is_excluded = is_impossible(v, both);
    facts_done(v, both);
    return is_excluded;
}

static bool excludes_branch(struct compare *v, const struct facts *f, struct part r,
                            uint32_t position)
{
    return is_excluded_quickly(v, f, r) || is_changed_branch(v, f, r, position) ||
           is_excluded_by_proof(v, f, r);
}

/* Does r accept only objects with a member that the writer does not send? */
static bool needs_undeclared_member(struct compare *v, const struct facts *f, struct part r)
{
    if (v->strict || !v->is_exact)
        return false;
    struct facts *of_r = facts_new(v, NULL);
    bool needs = false;
    facts_add(v, of_r, r);
    for (uint32_t i = 0; i < of_r->is_n && (f->types & of_r->types) == TYPE_OBJECT; i++) {
        const struct rule_object *o = rule_at(v, of_r->is[i])->object;
        for (uint32_t k = 0; o != NULL && k < o->properties_n && !needs && compare_charge(v, 1);
             k++)
            needs = o->properties[k].required != 0 && !may_have(v, f, o->properties[k].name);
    }
    facts_done(v, of_r);
    return needs;
}

/* ---- Unions ---- */

/* oneOf: one branch accepts all the values, so check that the others accept none of them. */
static bool is_only_branch(struct compare *v, const struct facts *f, uint32_t side,
                           const struct rule_op *op, uint32_t branch)
{
    for (uint32_t i = 0; op->kind == OP_ONE && i < op->branches_n; i++) {
        struct part other = {side, op->branches[i]};
        if (i != branch && !is_excluded_quickly(v, f, other) &&
            !needs_undeclared_member(v, f, other) && !excludes_branch(v, f, other, i))
            return false;
    }
    return true;
}

/* The order in which branches are tried. */
enum branch_rank { RANK_UNCHANGED, RANK_LIKELY, RANK_UNLIKELY, RANKS };

static bool has_rank(struct compare *v, const struct facts *f, struct part branch,
                     enum branch_rank rank)
{
    if (facts_have(v, f, branch) != (rank == RANK_UNCHANGED))
        return false;
    return rank == RANK_UNCHANGED ||
           discriminate(v, f, branch) ==
               (rank == RANK_LIKELY ? DISCRIMINATORS_MAY_AGREE : DISCRIMINATORS_DIFFER);
}

enum union_result { UNION_MEETS, UNION_OVERLAPS, UNION_HAS_NO_BRANCH };

static enum union_result find_branch(struct compare *v, const struct facts *f, uint32_t side,
                                     const struct rule_op *op)
{
    enum union_result result = UNION_HAS_NO_BRANCH;
    (void)compare_charge(v, op->branches_n / 8);
    for (enum branch_rank rank = RANK_UNCHANGED; rank < RANKS; rank++) {
        for (uint32_t i = 0; i < op->branches_n && !v->over; i++) {
            struct part branch = {side, op->branches[i]};
            if (!has_rank(v, f, branch, rank) || !fits(v, f, branch))
                continue;
            if (is_only_branch(v, f, side, op, i))
                return UNION_MEETS;
            result = UNION_OVERLAPS;
        }
    }
    return result;
}

/* Are the values objects whose discriminator selects none of the union's types of object? */
static bool is_new_record_type(struct compare *v, const struct facts *f, uint32_t side,
                               const struct rule_op *op)
{
    bool has_objects = false;
    for (uint32_t i = 0; i < op->branches_n; i++) {
        struct part branch = {side, op->branches[i]};
        if (discriminate(v, f, branch) != DISCRIMINATORS_EXCLUDE)
            return false;
        has_objects |= (rule_at(v, branch)->types & TYPE_OBJECT) != 0;
    }
    return f->types == TYPE_OBJECT && has_objects;
}

/* If only one branch can match the values, its conflicts are the ones to report. */
static bool report_union(struct compare *v, const struct facts *f, struct part r,
                         const struct rule_op *op, enum union_result result)
{
    const char *keyword = op->kind == OP_ONE ? "oneOf" : "anyOf";
    uint32_t candidate = 0;
    uint32_t candidates = 0;
    if (result == UNION_OVERLAPS)
        return conflict(v, f, r, keyword, "may match a writer's value with two branches");
    for (uint32_t i = 0; i < op->branches_n && candidates < 2 && !v->over; i++) {
        if (!excludes_branch(v, f, (struct part){r.side, op->branches[i]}, i)) {
            candidate = i;
            candidates++;
        }
    }
    if (candidates == 1 && !fits(v, f, (struct part){r.side, op->branches[candidate]}))
        return false;
    if (candidates == 0 && is_new_record_type(v, f, r.side, op))
        return conflict_of_addition(v, f, r, keyword,
                                    "has no branch that accepts the writer's values");
    return conflict(v, f, r, keyword,
                    candidates == 0
                        ? "has no branch that accepts the writer's values"
                        : "has no branch that is certain to accept all of the writer's values");
}

static bool union_meets(struct compare *v, const struct facts *f, struct part r,
                        const struct rule_op *op)
{
    struct schema_conflicts *found = v->found;
    v->found = NULL;
    enum union_result result = find_branch(v, f, r.side, op);
    v->found = found;
    return result == UNION_MEETS || (found != NULL && report_union(v, f, r, op, result));
}

/* ---- Conditions ---- */

static bool consequence_meets(struct compare *v, const struct facts *f, struct part condition,
                              bool holds, uint32_t consequence)
{
    if (consequence == RULE_NONE)
        return true;
    if (holds ? needs_undeclared_member(v, f, condition)
              : v->is_exact && is_provable(v, f, condition, v->strict))
        return true;
    struct facts *known = facts_new(v, f);
    if (holds)
        facts_add(v, known, condition);
    else
        facts_deny(v, known, condition);
    facts_apply_conditions(v, known);
    bool ok = fits(v, known, (struct part){condition.side, consequence});
    facts_done(v, known);
    return ok;
}

static bool if_meets(struct compare *v, const struct facts *f, struct part r,
                     const struct rule_op *op)
{
    struct part condition = {r.side, op->rule};
    bool ok = consequence_meets(v, f, condition, true, op->then_rule);
    return (ok || v->found != NULL) && consequence_meets(v, f, condition, false, op->else_rule) &&
           ok;
}

static bool dependent_schema_meets(struct compare *v, const struct facts *f, struct part r,
                                   const struct rule_op *op)
{
    if (!may_have(v, f, op->name))
        return true;
    struct facts *known = facts_new(v, f);
    facts_assume_member(v, known, op->name);
    bool ok = fits(v, known, (struct part){r.side, op->rule});
    facts_done(v, known);
    return ok;
}

bool choice_meets(struct compare *v, const struct facts *f, struct part r, const struct rule_op *op)
{
    struct part negated = {r.side, op->rule};
    if (op->kind == OP_ANY || op->kind == OP_ONE)
        return union_meets(v, f, r, op);
    if (op->kind == OP_IF)
        return if_meets(v, f, r, op);
    if (op->kind == OP_DEPENDENT)
        return dependent_schema_meets(v, f, r, op);
    return is_excluded_quickly(v, f, negated) || is_excluded_by_proof(v, f, negated) ||
           conflict(v, f, r, "not", "may reject a value that the writer allows");
}
