/* Evaluates rules on partly known values, and expands a set of rules into a conjunction. */
#include "json/plain_build.h"

#include "base/mem.h"

/* ---- three-valued evaluation: TRUTH_NO and TRUTH_YES hold for every such value ---- */

static enum truth truth_of_rule(struct plain_builder *b, uint32_t rule, const struct known *k,
                                uint32_t depth);

static enum truth truth_both(enum truth a, enum truth b)
{
    return a < b ? a : b;
}

static uint8_t with_integers(uint8_t types)
{
    return (types & TYPE_NUMBER) != 0 ? types | TYPE_INTEGER : types;
}

struct slice plain_key_of(struct plain_builder *b, const struct constant *c)
{
    const struct json_doc *doc = &b->program->constants;
    const struct json_node *node = &doc->node[c->node];
    struct slice text = node->type == JSON_STRING ? c->text : json_raw(doc, c->node);
    if (node->type > JSON_STRING || text.n >= PLAIN_KEY_BYTES_MAX ||
        (node->type == JSON_NUMBER && (!node->integer || slice_eq_str(text, "-0"))))
        return SLICE_NULL;
    bytes_clear(&b->key);
    bytes_add_str(&b->key, node->type == JSON_STRING ? "\"" : "");
    bytes_add_slice(&b->key, text);
    return bytes_slice(&b->key);
}

static enum truth truth_of_constant(struct plain_builder *b, const struct rule_values *v,
                                    const struct constant *c)
{
    const struct json_doc *doc = &b->program->constants;
    if (c->text.p != NULL)
        return values_have_text(v, c->text) ? TRUTH_YES : TRUTH_NO;
    for (uint32_t i = 0; i < v->n; i++) {
        bool is_compared = v->list[i].hash == c->hash; /* 1.000 may have any number of zeros */
        if (!plain_charge(b, 1 + (is_compared ? doc->node[v->list[i].node].length / 8 : 0)))
            return TRUTH_MAYBE;
        if (is_compared && json_equal(doc, v->list[i].node, doc, c->node))
            return TRUTH_YES;
    }
    return TRUTH_NO;
}

static enum truth truth_of_values(struct plain_builder *b, const struct rule_values *v,
                                  const struct known *k)
{
    if (v == NULL)
        return TRUTH_YES;
    if ((with_integers(v->types) & k->types) == 0)
        return TRUTH_NO;
    if (k->types == TYPE_NULL)
        return TRUTH_YES;
    if (k->value != NULL)
        return truth_of_constant(b, v, k->value);
    if (k->excluded == NULL)
        return TRUTH_MAYBE;
    for (uint32_t i = 0; i < v->n; i++) {
        struct slice key = plain_key_of(b, &v->list[i]);
        if (!plain_charge(b, PLAIN_VISIT_STEPS + key.n) || !key.p || !map_get(k->excluded, key))
            return TRUTH_MAYBE;
    }
    return TRUTH_NO;
}

static bool requires_absent_marker(struct plain_builder *b, const struct rule_object *o,
                                   const struct known *k)
{
    for (uint32_t i = 0; k->markers != NULL && o->required_n > 0 && i < o->properties_n; i++) {
        const struct property *p = &o->properties[i];
        if (!plain_charge(b, p->required ? PLAIN_VISIT_STEPS + p->name.n / 8 : 1))
            return false;
        if (p->required && map_get(k->markers, p->name) != NULL &&
            (k->marker.p == NULL || !slice_eq(p->name, k->marker)))
            return true;
    }
    return false;
}

static enum truth truth_of_members(struct plain_builder *b, const struct rule_object *o,
                                   const struct known *k, uint32_t depth)
{
    uint64_t proven = 0;
    if (requires_absent_marker(b, o, k))
        return TRUTH_NO;
    for (const struct known *m = k->members; m != NULL; m = m->next) {
        const struct property *p = object_property(o, m->name);
        if (p == NULL)
            continue;
        enum truth t = m->types != 0 ? truth_of_rule(b, p->rule, m, depth + 1)
                       : p->required ? TRUTH_NO
                                     : TRUTH_YES;
        if (t == TRUTH_NO)
            return TRUTH_NO;
        if (t == TRUTH_YES)
            proven |= UINT64_C(1) << (p - o->properties) % 64;
    }
    bool is_complete = (uint32_t)__builtin_popcountll(proven) == o->properties_n;
    return is_complete && o->dependents_n == 0 && !object_reads_all_members(o) ? TRUTH_YES
                                                                               : TRUTH_MAYBE;
}

/* Without the rule's applicators. */
static enum truth truth_of_keywords(struct plain_builder *b, const struct rule *r,
                                    const struct known *k, uint32_t depth)
{
    uint8_t allowed = r->never ? 0 : with_integers(r->types);
    if ((allowed & k->types) == 0)
        return TRUTH_NO;
    bool is_open = (k->types & ~allowed) != 0 || (r->string && (k->types & TYPE_STRING) != 0) ||
                   (r->number && (k->types & (TYPE_NUMBER | TYPE_INTEGER)) != 0) ||
                   (r->array && (k->types & TYPE_ARRAY) != 0);
    enum truth t = is_open ? TRUTH_MAYBE : TRUTH_YES;
    t = truth_both(t, truth_of_values(b, r->values, k));
    t = truth_both(t, truth_of_values(b, r->constant, k));
    if (r->object != NULL && (k->types & TYPE_OBJECT) != 0)
        t = truth_both(t, truth_of_members(b, r->object, k, depth));
    return t;
}

struct branch_count {
    uint32_t certain, possible; /* the possible ones include the certain ones */
    uint32_t first;             /* the first possible rule */
    bool first_is_certain;
};

static struct branch_count count_branches(struct plain_builder *b, const struct rule_op *op,
                                          const struct known *k, uint32_t depth)
{
    struct branch_count c = {0};
    for (uint32_t i = 0; i < op->branches_n; i++) {
        enum truth t = truth_of_rule(b, op->branches[i], k, depth + 1);
        c.certain += t == TRUTH_YES;
        if (t != TRUTH_NO && c.possible++ == 0) {
            c.first = op->branches[i];
            c.first_is_certain = t == TRUTH_YES;
        }
    }
    return c;
}

static enum truth truth_of_op(struct plain_builder *b, const struct rule_op *op,
                              const struct known *k, uint32_t depth)
{
    if (op->kind == OP_ANY || op->kind == OP_ONE) {
        struct branch_count c = count_branches(b, op, k, depth);
        if (c.possible == 0 || (op->kind == OP_ONE && c.certain > 1))
            return TRUTH_NO;
        return c.first_is_certain && (op->kind == OP_ANY || c.possible == 1) ? TRUTH_YES
                                                                             : TRUTH_MAYBE;
    }
    if (op->kind == OP_DEPENDENT)
        return (k->types & TYPE_OBJECT) != 0 ? TRUTH_MAYBE : TRUTH_YES;
    enum truth t = truth_of_rule(b, op->rule, k, depth + 1);
    if (op->kind == OP_MUST || t == TRUTH_MAYBE)
        return t;
    if (op->kind == OP_NOT)
        return t == TRUTH_YES ? TRUTH_NO : TRUTH_YES;
    return truth_of_rule(b, t == TRUTH_YES ? op->then_rule : op->else_rule, k, depth + 1);
}

static enum truth truth_of_rule(struct plain_builder *b, uint32_t rule, const struct known *k,
                                uint32_t depth)
{
    if (rule == RULE_NONE)
        return TRUTH_YES;
    if (!plain_charge(b, PLAIN_VISIT_STEPS) || depth >= PLAIN_NESTING_MAX)
        return TRUTH_MAYBE;
    const struct rule *r = &b->program->rules[rule];
    enum truth t = truth_of_keywords(b, r, k, depth);
    for (uint32_t i = 0; i < r->ops_n && t != TRUTH_NO; i++) {
        if (!plain_charge(b, 1))
            return TRUTH_MAYBE;
        t = truth_both(t, truth_of_op(b, &r->ops[i], k, depth));
    }
    return t;
}

enum truth plain_truth(struct plain_builder *b, uint32_t rule, const struct known *k)
{
    return truth_of_rule(b, rule, k, 0);
}

/* ---- conjunctions ---- */

static bool expand_rule(struct plain_builder *b, uint32_t rule, const struct known *k,
                        uint32_t depth);

static bool expand_op(struct plain_builder *b, const struct rule_op *op, const struct known *k,
                      uint32_t depth)
{
    if (op->kind == OP_MUST)
        return expand_rule(b, op->rule, k, depth + 1);
    if (op->kind == OP_ANY || op->kind == OP_ONE) {
        struct branch_count c = count_branches(b, op, k, depth);
        if (c.possible == 0)
            return false;
        if (c.possible == 1 || (op->kind == OP_ANY && c.first_is_certain))
            return expand_rule(b, c.first, k, depth + 1);
    } else if (op->kind == OP_IF) {
        enum truth t = truth_of_rule(b, op->rule, k, depth + 1);
        if (t == TRUTH_NO)
            return expand_rule(b, op->else_rule, k, depth + 1);
        if (t == TRUTH_YES) /* the members that a true condition names count as evaluated */
            return expand_rule(b, op->rule, k, depth + 1) &&
                   expand_rule(b, op->then_rule, k, depth + 1);
    } else {
        enum truth t = truth_of_op(b, op, k, depth);
        if (t != TRUTH_MAYBE)
            return t == TRUTH_YES;
    }
    MEM_ROOM(b->is.open, b->is.open_n, b->is.open_cap, 16);
    b->is.open[b->is.open_n++] = *op;
    return true;
}

static bool expand_rule(struct plain_builder *b, uint32_t rule, const struct known *k,
                        uint32_t depth)
{
    if (rule == RULE_NONE)
        return true;
    const struct rule *r = &b->program->rules[rule];
    if (!plain_charge(b, PLAIN_VISIT_STEPS + (size_t)r->ops_n) || depth >= PLAIN_NESTING_MAX)
        return false;
    enum truth t = truth_of_keywords(b, r, k, depth);
    bool is_term = t != TRUTH_YES || (r->object != NULL && k->types == TYPE_OBJECT);
    uint32_t term = b->is.n;
    if (t == TRUTH_NO || (is_term && term == PLAIN_TERMS_MAX))
        return false;
    b->is.n += is_term;
    for (uint32_t i = 0; i < r->ops_n; i++)
        if (!expand_op(b, &r->ops[i], k, depth))
            return false;
    if (is_term)
        b->is.term[term] = (struct conjunction_term){rule, b->is.n};
    return true;
}

bool plain_expand(struct plain_builder *b, const struct plain_set *set, const struct known *k)
{
    b->is.n = b->is.open_n = 0;
    for (uint32_t i = 0; i < set->n; i++)
        if (!expand_rule(b, set->rule[i], k, 0))
            return false;
    return true;
}

/* ---- the rules that may apply to the same value ---- */

struct rule_walk {
    struct plain_builder *b;
    plain_visitor *visit;
    void *context;
};

static bool walk_rule(const struct rule_walk *w, uint32_t rule, uint32_t depth);

static bool walk_op(const struct rule_walk *w, const struct rule_op *op, uint32_t depth)
{
    if (op->kind != OP_ANY && op->kind != OP_ONE)
        return walk_rule(w, op->rule, depth + 1) && walk_rule(w, op->then_rule, depth + 1) &&
               walk_rule(w, op->else_rule, depth + 1);
    for (uint32_t i = 0; i < op->branches_n; i++)
        if (!walk_rule(w, op->branches[i], depth + 1))
            return false;
    return true;
}

static bool walk_rule(const struct rule_walk *w, uint32_t rule, uint32_t depth)
{
    if (rule == RULE_NONE)
        return true;
    const struct rule *r = &w->b->program->rules[rule];
    if (!plain_charge(w->b, PLAIN_VISIT_STEPS) || depth >= PLAIN_NESTING_MAX ||
        !w->visit(w->b, r, w->context))
        return false;
    for (uint32_t i = 0; i < r->ops_n; i++)
        if (!walk_op(w, &r->ops[i], depth))
            return false;
    return true;
}

bool plain_visit_rule(struct plain_builder *b, uint32_t rule, plain_visitor *visit, void *context)
{
    return walk_rule(&(struct rule_walk){b, visit, context}, rule, 0);
}

bool plain_visit_op(struct plain_builder *b, const struct rule_op *op, plain_visitor *visit,
                    void *context)
{
    return walk_op(&(struct rule_walk){b, visit, context}, op, 0);
}
