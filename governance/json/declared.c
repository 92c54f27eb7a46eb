/* Decides which members a writer sends. Most objects allow any further member, so no optional
 * property could ever be added if those counted. A member counts if it is *declared*: a subschema
 * of the writer that may apply to the value names it, matches it with a pattern, or constrains all
 * further members. `additionalProperties: true` constrains nothing, and so declares nothing. */
#include "json/compare.h"

#include "base/mem.h"

enum { DECLARATION_DEPTH_MAX = 60 };

enum child_kind { CHILD_MEMBER, CHILD_OTHERS, CHILD_ITEMS };

/* A search for the rules that declare a child of the value. */
struct declaration_search {
    struct compare *v;
    const struct facts *parent;
    enum child_kind kind;
    struct slice name; /* for CHILD_MEMBER */
    bool is_declared;
    struct part *found; /* owned; the child's rules that may declare its own children */
    uint32_t found_n, found_cap;
};

/* ---- Rules that accept everything ---- */

static bool accepts_all(struct compare *v, uint32_t rule, uint32_t depth);

static bool accepts_all_members(struct compare *v, const struct rule_object *o, uint32_t depth)
{
    return o == NULL ||
           (o->properties_n == 0 && o->patterns_n == 0 && o->dependents_n == 0 && o->min == 0 &&
            o->max == UINT32_MAX && accepts_all(v, o->additional, depth) &&
            accepts_all(v, o->unevaluated, depth) && accepts_all(v, o->names, depth));
}

static bool accepts_all_items(struct compare *v, const struct rule_array *a, uint32_t depth)
{
    return a == NULL ||
           (a->prefix_n == 0 && a->contains == RULE_NONE && a->min == 0 && a->max == UINT32_MAX &&
            !a->unique && accepts_all(v, a->items, depth) && accepts_all(v, a->unevaluated, depth));
}

/* Recognizes `true`, `{}` and their like among the writer's rules. `rule` may be RULE_NONE. */
static bool accepts_all(struct compare *v, uint32_t rule, uint32_t depth)
{
    enum { NESTING_MAX = 4 };
    if (rule == RULE_NONE)
        return true;
    const struct rule *r = rule_at(v, (struct part){WRITER, rule});
    if (r->never || types_of(r->types) != TYPE_ANY || r->leaf != 0 || depth == NESTING_MAX ||
        !compare_charge(v, 1))
        return false;
    for (uint32_t i = 0; i < r->ops_n; i++) {
        const struct rule_op *op = &r->ops[i];
        bool holds = op->kind == OP_MUST && accepts_all(v, op->rule, depth + 1);
        for (uint32_t k = 0; op->kind == OP_ANY && k < op->branches_n && !holds; k++)
            holds = accepts_all(v, op->branches[k], depth + 1);
        if (!holds)
            return false;
    }
    return accepts_all_members(v, r->object, depth + 1) &&
           accepts_all_items(v, r->array, depth + 1);
}

/* ---- What one rule declares ---- */

static void declare(struct declaration_search *s, uint32_t rule)
{
    struct part p = {WRITER, rule};
    if (rule != RULE_NONE && rule_at(s->v, p)->never)
        return;
    s->is_declared = true;
    if (rule != RULE_NONE && rule_at(s->v, p)->frames != 0 && compare_charge(s->v, 1)) {
        MEM_ROOM(s->found, s->found_n, s->found_cap, 8);
        s->found[s->found_n++] = p;
    }
}

static void declare_if_constrained(struct declaration_search *s, uint32_t rule)
{
    if (!accepts_all(s->v, rule, 0))
        declare(s, rule);
}

static void declare_by_pattern(struct declaration_search *s, const struct pattern_property *p)
{
    if (pattern_matches_all(p->pattern))
        declare_if_constrained(s, p->rule);
    else
        declare(s, p->rule);
}

static bool dependents_name(struct compare *v, const struct rule_object *o, struct slice name)
{
    for (uint32_t i = 0; i < o->dependents_n; i++)
        for (uint32_t k = 0; k < o->dependents[i].n && compare_charge(v, 1); k++)
            if (slice_eq(o->dependents[i].required[k], name) ||
                slice_eq(o->dependents[i].name, name))
                return true;
    return false;
}

static void search_member(struct declaration_search *s, const struct rule *r)
{
    const struct rule_object *o = r->object;
    const struct property *p = find_property(r, s->name);
    bool is_matched = p != NULL && p->rule != RULE_NONE;
    if (p != NULL)
        declare(s, p->rule);
    else if (dependents_name(s->v, o, s->name))
        declare(s, RULE_NONE);
    for (uint32_t i = 0; i < o->patterns_n && !s->v->over; i++) {
        if (name_matches(s->v, o->patterns[i].pattern, s->name)) {
            declare_by_pattern(s, &o->patterns[i]);
            is_matched = true;
        }
    }
    if (!is_matched)
        declare_if_constrained(s, o->additional != RULE_NONE ? o->additional : o->unevaluated);
}

/* The properties and patterns of a rule that certainly applies are compared one by one. */
static void search_others(struct declaration_search *s, const struct rule_object *o,
                          bool is_certain)
{
    declare_if_constrained(s, o->additional != RULE_NONE ? o->additional : o->unevaluated);
    if (o->dependents_n > 0)
        declare(s, RULE_NONE);
    if (is_certain || !compare_charge(s->v, (int64_t)o->properties_n + o->patterns_n))
        return;
    for (uint32_t i = 0; i < o->properties_n; i++)
        declare(s, o->properties[i].rule);
    for (uint32_t i = 0; i < o->patterns_n; i++)
        declare_by_pattern(s, &o->patterns[i]);
}

static void search_items(struct declaration_search *s, const struct rule_array *a, bool is_certain)
{
    declare_if_constrained(s, a->contains);
    declare_if_constrained(s, a->unevaluated);
    if (is_certain || !compare_charge(s->v, a->prefix_n))
        return;
    declare_if_constrained(s, a->items);
    for (uint32_t i = 0; i < a->prefix_n; i++)
        declare(s, a->prefix[i]);
}

/* ---- The rules that may apply ---- */

static void search_rule(struct declaration_search *s, uint32_t rule, bool is_certain,
                        uint32_t depth);

/* The subschema applies only to values that are valid under `condition`. */
static void search_subschema(struct declaration_search *s, uint32_t rule, uint32_t condition,
                             uint32_t depth)
{
    bool was_declared = s->is_declared;
    uint32_t found_n = s->found_n;
    if (rule == RULE_NONE || !compare_charge(s->v, 1 + (s->parent->is_n / 32)) ||
        facts_have_own(s->v, s->parent, (struct part){WRITER, rule}))
        return;
    search_rule(s, rule, false, depth + 1);
    bool has_added = s->is_declared != was_declared || s->found_n > found_n;
    struct part needed = {WRITER, condition};
    if (has_added && (facts_have_denied(s->v, s->parent, needed) ||
                      discriminate(s->v, s->parent, needed) == DISCRIMINATORS_EXCLUDE)) {
        s->is_declared = was_declared;
        s->found_n = found_n;
    }
}

static void search_union(struct declaration_search *s, const struct rule_op *op, uint32_t depth)
{
    for (uint32_t i = 0; i < s->parent->done_n; i++) {
        if (s->parent->done[i] == op) {
            search_subschema(s, s->parent->taken[i].rule, s->parent->taken[i].rule, depth);
            return;
        }
    }
    for (uint32_t i = 0; i < op->branches_n && !s->v->over; i++)
        search_subschema(s, op->branches[i], op->branches[i], depth);
}

static void search_operation(struct declaration_search *s, const struct rule_op *op, uint32_t depth)
{
    if (op->kind == OP_ANY || op->kind == OP_ONE) {
        search_union(s, op, depth);
    } else if (op->kind == OP_IF) {
        search_rule(s, op->rule, false, depth + 1); /* a member that it tests may fail the test */
        search_subschema(s, op->then_rule, op->rule, depth);
        if (op->else_rule != RULE_NONE &&
            !facts_have(s->v, s->parent, (struct part){WRITER, op->rule}))
            search_subschema(s, op->else_rule, op->else_rule, depth);
    } else if (op->kind != OP_NOT) {
        s->is_declared |=
            op->kind == OP_DEPENDENT &&
            (s->kind == CHILD_OTHERS || (s->kind == CHILD_MEMBER && slice_eq(op->name, s->name)));
        search_subschema(s, op->rule, op->rule, depth);
    }
}

static void search_rule(struct declaration_search *s, uint32_t rule, bool is_certain,
                        uint32_t depth)
{
    const struct rule *r = rule_at(s->v, (struct part){WRITER, rule});
    s->v->over |= depth >= DECLARATION_DEPTH_MAX;
    if (!compare_charge(s->v, 1))
        return;
    if (s->kind == CHILD_ITEMS && r->array != NULL)
        search_items(s, r->array, is_certain);
    else if (s->kind == CHILD_MEMBER && r->object != NULL)
        search_member(s, r);
    else if (s->kind == CHILD_OTHERS && r->object != NULL)
        search_others(s, r->object, is_certain);
    for (uint32_t i = 0; i < r->ops_n && !s->v->over; i++)
        search_operation(s, &r->ops[i], depth);
}

/* Returns whether the child is declared, and gives it the rules that may apply to it. */
static bool search_declarations(struct declaration_search s, struct facts *child)
{
    const struct facts *f = s.parent;
    for (uint32_t i = 0; i < f->is_n; i++)
        if (f->is[i].side == WRITER)
            search_rule(&s, f->is[i].rule, true, 0);
    for (uint32_t i = 0; i < f->maybe_n; i++)
        search_rule(&s, f->maybe[i].rule, false, 0);
    uint32_t n = 0;
    for (uint32_t i = 0; i < s.found_n; i++) {
        bool is_known = facts_have_own(s.v, child, s.found[i]);
        for (uint32_t k = 0; k < n && !is_known && compare_charge(s.v, k % 16 == 0); k++)
            is_known = class_of(s.v, s.found[k]) == class_of(s.v, s.found[i]);
        if (!is_known)
            s.found[n++] = s.found[i];
    }
    if (n > 0) {
        size_t size_bytes = n * sizeof *s.found;
        child->maybe = memcpy(arena_alloc(&s.v->arena, size_bytes), s.found, size_bytes);
        child->maybe_n = n;
    }
    mem_free(s.found);
    return s.is_declared;
}

bool declared_member(struct compare *v, const struct facts *f, struct slice name, struct facts *out)
{
    bool is_covered = facts_member(v, f, name, out);
    if (out->types == 0)
        return false;
    if (v->strict || !v->is_exact)
        return v->strict || is_covered;
    return search_declarations(
        (struct declaration_search){.v = v, .parent = f, .kind = CHILD_MEMBER, .name = name}, out);
}

bool declared_others(struct compare *v, const struct facts *f, struct facts *out)
{
    facts_others(v, f, out);
    if (v->strict || !v->is_exact)
        return v->strict || out->is_n > 0;
    return search_declarations(
        (struct declaration_search){.v = v, .parent = f, .kind = CHILD_OTHERS}, out);
}

void declared_item(struct compare *v, const struct facts *f, uint32_t index, struct facts *out)
{
    facts_item(v, f, index, out);
    if (!v->strict && v->is_exact)
        (void)search_declarations(
            (struct declaration_search){.v = v, .parent = f, .kind = CHILD_ITEMS}, out);
}

bool may_have(struct compare *v, const struct facts *f, struct slice name)
{
    struct facts *member = facts_new(v, NULL);
    bool may = declared_member(v, f, name, member);
    facts_done(v, member);
    return may;
}
