/* The known facts about a value, and those that follow for its members and items. */
#include "json/compare.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/poison.h"

uint8_t types_of(uint8_t types)
{
    return types & TYPE_NUMBER ? types | TYPE_INTEGER : types;
}

static void begin(struct facts *out)
{
    memset(out, 0, offsetof(struct facts, is));
    out->types = TYPE_ANY;
}

struct facts *facts_new(struct compare *v, const struct facts *like)
{
    if (v->spare_n == v->spare_cap) {
        v->spare = mem_realloc(v->spare, (v->spare_cap + 1) * sizeof(struct facts *));
        v->spare[v->spare_cap++] = MEM_NEW(struct facts);
    }
    struct facts *f = v->spare[v->spare_n++];
    unpoison_region(f, sizeof *f);
    if (like)
        facts_copy(f, like);
    else
        begin(f);
    return f;
}

void facts_done(struct compare *v, struct facts *f)
{
    ASSERT(v->spare_n > 0 && v->spare[v->spare_n - 1] == f);
    v->spare_n--;
    poison_region(f, sizeof *f);
}

bool facts_have(const struct compare *v, const struct facts *f, struct part p)
{
    uint64_t class = class_of(v, p);
    for (uint32_t i = 0; i < f->is_n; i++)
        if (class_of(v, f->is[i]) == class)
            return true;
    return false;
}

bool facts_have_own(const struct compare *v, const struct facts *f, struct part p)
{
    uint64_t class = class_of(v, p);
    for (uint32_t i = 0; i < f->is_n; i++)
        if (class_of(v, f->is[i]) == class && (f->is[i].side == WRITER || p.side == READER))
            return true;
    return false;
}

bool facts_have_denied(const struct compare *v, const struct facts *f, struct part p)
{
    for (uint32_t i = 0; i < f->isnt_n; i++)
        if (class_of(v, f->isnt[i]) == class_of(v, p))
            return true;
    return false;
}

void facts_add(struct compare *v, struct facts *f, struct part p)
{
    const struct rule *r = rule_at(v, p);
    if (f->is_n == FACTS_IS_MAX || facts_have_own(v, f, p) || !compare_charge(v, 1))
        return;
    f->is[f->is_n++] = p;
    f->tried_types = 0;
    f->types &= r->never ? 0 : types_of(r->types);
    if (r->number && r->number->has_divisor && decimal_is_integer(&r->number->divisor))
        f->types &= (uint8_t)~TYPE_NUMBER;
    if (r->values)
        f->types &= types_of(r->values->types);
    if (r->constant)
        f->types &= types_of(r->constant->types);
    for (uint32_t i = 0; i < r->ops_n; i++) {
        struct part q = {p.side, r->ops[i].rule};
        if (r->ops[i].kind == OP_MUST || r->ops[i].kind == OP_DYNAMIC ||
            (r->ops[i].kind == OP_DEPENDENT && f->types == TYPE_OBJECT &&
             facts_require(v, f, r->ops[i].name)))
            facts_add(v, f, q);
        else if (r->ops[i].kind == OP_NOT)
            facts_deny(v, f, q);
        else if (v->is_exact && r->ops[i].branches_n == 1)
            facts_add(v, f, (struct part){p.side, r->ops[i].branches[0]});
    }
}

void facts_deny(struct compare *v, struct facts *f, struct part p)
{
    const struct rule *r = rule_at(v, p);
    bool only_types = !r->never && r->leaf == 0 && r->frames == 0;
    if (only_types)
        f->types &= (uint8_t)~types_of(r->types);
    else if (f->isnt_n < FACTS_ISNT_MAX)
        f->isnt[f->isnt_n++] = p;
    f->tried_types = 0;
    if (v->is_exact && r->types == TYPE_ANY && r->leaf == 0 && !r->object && !r->array &&
        r->ops_n == 1 && r->ops[0].kind == OP_NOT)
        facts_add(v, f, (struct part){p.side, r->ops[0].rule});
}

const struct property *find_property(const struct rule *r, struct slice name)
{
    return r->object ? object_property(r->object, name) : NULL;
}

bool facts_require(const struct compare *v, const struct facts *f, struct slice name)
{
    for (uint32_t i = 0; i < f->is_n; i++) {
        const struct property *p = find_property(rule_at(v, f->is[i]), name);
        if (p && p->required)
            return true;
    }
    return false;
}

static bool has_member(const struct compare *v, const struct facts *f, struct slice name)
{
    return (f->present.p && slice_eq(f->present, name)) || facts_require(v, f, name);
}

bool facts_imply_member(struct compare *v, const struct facts *f, struct slice name)
{
    if (has_member(v, f, name))
        return true;
    for (uint32_t i = 0; i < f->is_n; i++) {
        const struct rule_object *o = rule_at(v, f->is[i])->object;
        for (uint32_t k = 0; o && k < o->dependents_n; k++) {
            const struct dependent_required *d = &o->dependents[k];
            for (uint32_t n = 0; n < d->n && compare_charge(v, 1); n++)
                if (slice_eq(d->required[n], name) && has_member(v, f, d->name))
                    return true;
        }
    }
    return false;
}

/* Does the rule only require members that the value is known to have? */
static bool has_required_members(const struct compare *v, const struct facts *f, struct part p)
{
    const struct rule *r = rule_at(v, p);
    const struct rule_object *o = r->object;
    if (f->types != TYPE_OBJECT || !(r->types & TYPE_OBJECT) || r->leaf || r->ops_n > 0 || !o ||
        o->patterns_n > 0 || o->dependents_n > 0 || o->min > 0 || o->max != UINT32_MAX ||
        o->additional != RULE_NONE || o->names != RULE_NONE || o->unevaluated != RULE_NONE)
        return false;
    for (uint32_t i = 0; i < o->properties_n; i++)
        if (o->properties[i].rule != RULE_NONE || !has_member(v, f, o->properties[i].name))
            return false;
    return true;
}

/* The subschema of a conditional operation that is known to apply, or RULE_NONE. */
static uint32_t known_consequence(const struct compare *v, const struct facts *f, uint32_t side,
                                  const struct rule_op *op)
{
    struct part condition = {side, op->rule};
    if (op->kind == OP_DEPENDENT)
        return f->types == TYPE_OBJECT && has_member(v, f, op->name) ? op->rule : RULE_NONE;
    if (op->kind != OP_IF)
        return RULE_NONE;
    if (facts_have(v, f, condition) || has_required_members(v, f, condition))
        return op->then_rule;
    return facts_have_denied(v, f, condition) ? op->else_rule : RULE_NONE;
}

void facts_apply_conditions(struct compare *v, struct facts *f)
{
    for (uint32_t i = 0; v->is_exact && i < f->is_n; i++) {
        const struct rule *r = rule_at(v, f->is[i]);
        for (uint32_t k = 0; k < r->ops_n && compare_charge(v, 1); k++) {
            uint32_t next = known_consequence(v, f, f->is[i].side, &r->ops[k]);
            if (next != RULE_NONE)
                facts_add(v, f, (struct part){f->is[i].side, next});
        }
    }
}

void facts_assume_member(struct compare *v, struct facts *f, struct slice name)
{
    f->types &= TYPE_OBJECT;
    f->present = name;
    f->tried_types = 0;
    facts_apply_conditions(v, f);
}

bool name_matches(struct compare *v, const struct pattern *pattern, struct slice name)
{
    enum { STEPS = 5000 };
    struct json_scratch_run *s = v->scratch;
    compare_charge(v, 50 + (int64_t)name.n / 8);
    enum regex_result result = regex_match(pattern->code, name, STEPS, s->match, s->context);
    v->over |= result == REGEX_LIMIT;
    return result == REGEX_YES;
}

bool may_evaluate(struct compare *v, struct part p, struct slice name, uint32_t depth)
{
    enum { DEPTH_MAX = 60 };
    const struct rule *r = rule_at(v, p);
    const struct rule_object *o = r->object;
    const struct property *known = find_property(r, name);
    if (depth == DEPTH_MAX || !compare_charge(v, 1) || (known && known->rule != RULE_NONE) ||
        (o && (o->additional != RULE_NONE || (depth > 0 && o->unevaluated != RULE_NONE))))
        return true;
    for (uint32_t i = 0; o && i < o->patterns_n; i++)
        if (name_matches(v, o->patterns[i].pattern, name))
            return true;
    for (uint32_t i = 0; i < r->ops_n; i++)
        if (op_may_evaluate(v, p.side, &r->ops[i], name, depth))
            return true;
    return false;
}

bool op_subschema(const struct rule_op *op, uint32_t k, uint32_t *out)
{
    const uint32_t list[3] = {op->rule, op->then_rule, op->else_rule};
    bool branches = op->kind == OP_ANY || op->kind == OP_ONE;
    if (k >= (branches ? op->branches_n : op->kind == OP_IF ? 3 : op->kind != OP_NOT))
        return false;
    *out = branches ? op->branches[k] : list[k];
    return true;
}

bool op_may_evaluate(struct compare *v, uint32_t side, const struct rule_op *op, struct slice name,
                     uint32_t depth)
{
    for (uint32_t k = 0, next; op_subschema(op, k, &next); k++)
        if (next != RULE_NONE && may_evaluate(v, (struct part){side, next}, name, depth + 1))
            return true;
    return false;
}

static void add_rule(struct compare *v, struct facts *out, uint32_t side, uint32_t rule)
{
    if (rule != RULE_NONE)
        facts_add(v, out, (struct part){side, rule});
}

bool facts_member(struct compare *v, const struct facts *f, struct slice name, struct facts *out)
{
    bool spoken = false;
    begin(out);
    for (uint32_t i = 0; i < f->is_n; i++) {
        const struct rule *r = rule_at(v, f->is[i]);
        const struct rule_object *o = r->object;
        const struct property *p = find_property(r, name);
        bool matched = p && p->rule != RULE_NONE;
        uint32_t side = f->is[i].side;
        if (!o)
            continue;
        if (matched)
            add_rule(v, out, side, p->rule);
        for (uint32_t k = 0; k < o->patterns_n; k++) {
            if (name_matches(v, o->patterns[k].pattern, name)) {
                add_rule(v, out, side, o->patterns[k].rule);
                matched = true;
            }
        }
        if (!matched)
            add_rule(v, out, side, o->additional);
        if (!matched && o->unevaluated != RULE_NONE && !may_evaluate(v, f->is[i], name, 0))
            add_rule(v, out, side, o->unevaluated);
        spoken |= p != NULL || matched;
    }
    return spoken || out->is_n > 0;
}

bool limits_others(struct compare *v, struct part p)
{
    /* a name that matches no property and no realistic pattern */
    static const struct slice nobodys = {(const uint8_t *)"\x01", 1};
    const struct rule_object *o = rule_at(v, p)->object;
    return o && o->unevaluated != RULE_NONE && !may_evaluate(v, p, nobodys, 0);
}

void facts_others(struct compare *v, const struct facts *f, struct facts *out)
{
    begin(out);
    for (uint32_t i = 0; i < f->is_n; i++) {
        const struct rule_object *o = rule_at(v, f->is[i])->object;
        if (!o)
            continue;
        add_rule(v, out, f->is[i].side, o->additional);
        if (limits_others(v, f->is[i]))
            add_rule(v, out, f->is[i].side, o->unevaluated);
    }
}

void facts_item(struct compare *v, const struct facts *f, uint32_t index, struct facts *out)
{
    begin(out);
    for (uint32_t i = 0; i < f->is_n; i++) {
        const struct rule_array *a = rule_at(v, f->is[i])->array;
        if (a)
            add_rule(v, out, f->is[i].side, index < a->prefix_n ? a->prefix[index] : a->items);
    }
}
