#include "json/cases.h"

#include "base/mem.h"

enum { CHOICES_DEPTH_MAX = 100 };

struct case_splitter {
    struct compare *v;
    struct slice member;
    struct value_cases out;
    uint32_t depth;
};

static bool choice_concerns(struct compare *v, uint32_t side, const struct rule_op *op,
                            struct slice member, uint8_t types, uint32_t depth)
{
    if (depth == CHOICES_DEPTH_MAX || !compare_charge(v, 1))
        return true;
    for (uint32_t k = 0, next; op_subschema(op, k, &next); k++) {
        if (next == RULE_NONE)
            continue;
        const struct rule *r = rule_at(v, (struct part){side, next});
        const struct rule_object *o = r->object;
        if (types & ~types_of(r->types) || r->array || find_property(r, member) ||
            (o && (o->patterns_n > 0 || o->additional != RULE_NONE)))
            return true;
        for (uint32_t i = 0; i < r->ops_n; i++)
            if (choice_concerns(v, side, &r->ops[i], member, types, depth + 1))
                return true;
    }
    return false;
}

/* Returns false past the last case. A dependent schema applies only to some objects. */
static bool take_branch(struct compare *v, uint32_t side, const struct rule_op *op, uint32_t i,
                        struct value_case *c)
{
    bool is_union = op->kind == OP_ANY || op->kind == OP_ONE;
    if (i >= (is_union ? op->branches_n : 2))
        return false;
    struct part branch = {side, is_union ? op->branches[i] : op->rule};
    uint32_t result = op->kind != OP_IF ? RULE_NONE : i == 0 ? op->then_rule : op->else_rule;
    if (is_union || i == 0)
        facts_add(v, &c->facts, branch);
    else if (op->kind == OP_IF)
        facts_deny(v, &c->facts, branch);
    if (result != RULE_NONE)
        facts_add(v, &c->facts, (struct part){side, result});
    c->branches += json_hash_mix(class_of(v, branch), is_union ? 1 : 2 + i);
    return true;
}

static bool is_split_at(struct case_splitter *s, const struct facts *f, uint32_t side,
                        const struct rule_op *op)
{
    return (op->kind == OP_ANY || op->kind == OP_ONE || op->kind == OP_IF ||
            op->kind == OP_DEPENDENT) &&
           (!s->member.p || choice_concerns(s->v, side, op, s->member, f->types, 0));
}

/* The title of the innermost branch, which names a record type. */
static struct slice case_title(struct compare *v, const struct facts *f)
{
    for (uint32_t i = f->is_n; i-- > 1;) {
        const struct json_doc *doc = compare_source(v, f->is[i]);
        uint32_t node = rule_at(v, f->is[i])->node;
        bool is_object = doc->n > 0 && json_type(doc, node) == JSON_OBJECT;
        uint32_t title = is_object ? json_get(doc, node, "title") : JSON_NONE;
        if (title != JSON_NONE)
            return json_raw(doc, title);
    }
    return SLICE_NULL;
}

/* Continues at the k-th operation of the i-th fact. A branch appends its facts to the others. */
static void split_cases(struct case_splitter *s, const struct value_case *c, uint32_t i, uint32_t k)
{
    struct compare *v = s->v;
    v->over |= s->depth == CHOICES_DEPTH_MAX || s->out.n == VALUE_CASES_MAX;
    if (!compare_charge(v, 10) || (c->branches ? is_impossible(v, &c->facts) : !c->facts.types))
        return;
    for (; i < c->facts.is_n; i++, k = 0) {
        const struct rule *r = rule_at(v, c->facts.is[i]);
        uint32_t side = c->facts.is[i].side;
        while (k < r->ops_n && !is_split_at(s, &c->facts, side, &r->ops[k]))
            k++;
        if (k == r->ops_n)
            continue;
        struct value_case *next = MEM_NEW(struct value_case);
        *next = *c;
        s->depth++;
        for (uint32_t b = 0; !v->over && take_branch(v, side, &r->ops[k], b, next); b++) {
            split_cases(s, next, i, k + 1);
            *next = *c;
        }
        s->depth--;
        mem_free(next);
        return;
    }
    MEM_ROOM(s->out.item, s->out.n, s->out.cap, 2);
    struct value_case *added = &s->out.item[s->out.n++];
    *added = *c;
    if (c->branches) { /* record types may differ only in their titles */
        struct slice title = case_title(v, &c->facts);
        added->branches += title.p ? hash_bytes(title, 0) : 0;
    }
}

struct value_cases value_cases_of(struct compare *v, const struct facts *f, struct slice member)
{
    struct case_splitter s = {.v = v, .member = member};
    struct value_case *whole = MEM_NEW(struct value_case);
    whole->facts = *f;
    split_cases(&s, whole, 0, 0);
    mem_free(whole);
    return s.out;
}

void value_cases_free(struct value_cases *cases)
{
    mem_free(cases->item);
    *cases = (struct value_cases){0};
}

uint8_t value_cases_types(const struct value_cases *cases)
{
    uint8_t types = 0;
    for (uint32_t i = 0; i < cases->n; i++)
        types |= cases->item[i].facts.types;
    return types;
}

/* ---- Pairing ---- */

/* A member with the same constant in both is a discriminator, and outweighs many names. */
static int64_t member_likeness(struct compare *v, struct part of, const struct property *p,
                               const struct facts *other)
{
    enum { LACKS_NAME = -1, HAS_NAME = 1, HAS_CONSTANT = 1000 };
    int64_t score = LACKS_NAME;
    for (uint32_t i = 0; i < other->is_n; i++) {
        const struct property *q = find_property(rule_at(v, other->is[i]), p->name);
        if (!q)
            continue;
        score = HAS_NAME;
        if (p->rule == RULE_NONE || q->rule == RULE_NONE)
            continue;
        struct part a = {of.side, p->rule}, b = {other->is[i].side, q->rule};
        const struct rule *r = rule_at(v, a);
        if ((r->constant || (r->values && r->values->n == 1)) && class_of(v, a) == class_of(v, b))
            return HAS_CONSTANT;
    }
    return score;
}

static int64_t members_likeness(struct compare *v, const struct facts *f, const struct facts *other)
{
    int64_t score = 0;
    for (uint32_t i = 0; i < f->is_n; i++) {
        const struct rule_object *o = rule_at(v, f->is[i])->object;
        for (uint32_t k = 0; o && k < o->properties_n && compare_charge(v, 1); k++)
            score += member_likeness(v, f->is[i], &o->properties[k], other);
    }
    return score;
}

int64_t value_case_likeness(struct compare *v, const struct value_cases *was, uint32_t i,
                            const struct value_case *now)
{
    enum { SAME_TITLE = 1 << 20, IS_TAKEN = -(1 << 24) };
    const struct value_case *w = &was->item[i];
    if (!compare_charge(v, 1 + was->n / 16))
        return 0;
    for (uint32_t k = 0; k < was->n; k++)
        if (was->item[k].branches == now->branches)
            return IS_TAKEN; /* it is another case, unchanged */
    struct slice title = case_title(v, &w->facts);
    return (title.p && slice_eq(title, case_title(v, &now->facts)) ? SAME_TITLE : 0) +
           members_likeness(v, &w->facts, &now->facts) +
           members_likeness(v, &now->facts, &w->facts);
}
