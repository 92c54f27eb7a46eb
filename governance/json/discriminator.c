/* Tells the branches of a union apart without a proof. Most unions have a *discriminator*: a member
 * for which each branch lists other values. */
#include "json/compare.h"

enum { VALUE_PAIRS_MAX = 256 }; /* longer lists are left to the prover */

static const struct rule_values *listed_values(const struct compare *v, uint32_t side,
                                               const struct property *p)
{
    if (p == NULL || p->rule == RULE_NONE)
        return NULL;
    const struct rule *r = rule_at(v, (struct part){side, p->rule});
    return r->constant != NULL ? r->constant : r->values;
}

/* Equal values have equal hashes, but so have some others. */
static bool may_be_equal(const struct constant *a, const struct constant *b)
{
    return a->hash == b->hash &&
           (a->text.p == NULL || b->text.p == NULL || slice_eq(a->text, b->text));
}

static bool values_are_disjoint(const struct rule_values *a, const struct rule_values *b)
{
    if ((uint64_t)a->n * b->n > VALUE_PAIRS_MAX)
        return false;
    for (uint32_t i = 0; i < a->n; i++)
        for (uint32_t k = 0; k < b->n; k++)
            if (may_be_equal(&a->list[i], &b->list[k]))
                return false;
    return true;
}

static bool member_differs(struct compare *v, const struct facts *f, uint32_t side,
                           const struct property *p)
{
    const struct rule_values *values = listed_values(v, side, p);
    if (values == NULL || !compare_charge(v, 1 + (f->is_n / 8)))
        return false;
    for (uint32_t i = 0; i < f->is_n; i++) {
        const struct rule_values *known =
            listed_values(v, f->is[i].side, find_property(rule_at(v, f->is[i]), p->name));
        if (known != NULL && values_are_disjoint(values, known))
            return true;
    }
    return false;
}

static enum discrimination discriminate_facts(struct compare *v, const struct facts *f,
                                              const struct facts *other)
{
    enum discrimination result = DISCRIMINATORS_MAY_AGREE;
    uint8_t types = f->types & other->types;
    if (types == 0)
        return DISCRIMINATORS_EXCLUDE;
    for (uint32_t i = 0; i < other->is_n; i++) {
        const struct rule_object *o = rule_at(v, other->is[i])->object;
        if (o == NULL || !compare_charge(v, o->properties_n / 16))
            continue;
        for (uint32_t k = 0; k < o->properties_n; k++) {
            struct slice name = o->properties[k].name;
            if (!member_differs(v, f, other->is[i].side, &o->properties[k]))
                continue;
            if (types == TYPE_OBJECT &&
                (facts_require(v, f, name) || facts_require(v, other, name)))
                return DISCRIMINATORS_EXCLUDE;
            result = DISCRIMINATORS_DIFFER;
        }
    }
    return result;
}

enum discrimination discriminate(struct compare *v, const struct facts *f, struct part r)
{
    struct facts *other = facts_new(v, NULL);
    facts_add(v, other, r);
    enum discrimination result = discriminate_facts(v, f, other);
    facts_done(v, other);
    return result;
}
