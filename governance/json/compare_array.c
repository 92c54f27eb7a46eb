/* Compares the array keywords: items, their number, uniqueness and `contains`. */
#include "json/compare.h"

struct sizes {
    uint32_t min, max;
    bool unique;
};

static struct sizes sizes_of(struct compare *v, const struct facts *f)
{
    struct sizes s = {.max = UINT32_MAX};
    for (uint32_t i = 0; i < f->is_n; i++) {
        const struct rule_array *a = rule_at(v, f->is[i])->array;
        struct part rest = {f->is[i].side, a ? a->items : RULE_NONE};
        if (!a)
            continue;
        if (rest.rule == RULE_NONE && a->contains == RULE_NONE && rule_at(v, f->is[i])->ops_n == 0)
            rest.rule = a->unevaluated;
        if (a->contains != RULE_NONE && a->min_contains > s.min)
            s.min = a->min_contains;
        s.min = a->min > s.min ? a->min : s.min;
        s.max = a->max < s.max ? a->max : s.max;
        if (rest.rule != RULE_NONE && rule_at(v, rest)->never && a->prefix_n < s.max)
            s.max = a->prefix_n;
        s.unique |= a->unique;
    }
    return s;
}

static bool sizes_meet(struct compare *v, const struct facts *f, struct part r,
                       const struct sizes *s)
{
    const struct rule_array *a = rule_at(v, r)->array;
    bool ok = true;
    if (s->min < a->min)
        ok = conflict(v, f, r, "minItems", "rejects fewer than %u items, which the writer allows",
                      a->min);
    if (s->max > a->max)
        ok = conflict(v, f, r, "maxItems", "rejects more than %u items, which the writer allows",
                      a->max);
    if (a->unique && !s->unique && s->max > 1)
        ok = conflict(v, f, r, "uniqueItems", "rejects duplicate items, which the writer allows");
    return ok;
}

/* Checks each position that either schema describes individually, then all remaining positions
 * at once. */
static bool items_meet(struct compare *v, const struct facts *f, struct part r,
                       const struct sizes *s)
{
    const struct rule_array *a = rule_at(v, r)->array;
    uint32_t apart = a->prefix_n;
    struct facts *item = facts_new(v, NULL);
    bool ok = true;
    for (uint32_t i = 0; i < f->is_n; i++) {
        const struct rule_array *w = rule_at(v, f->is[i])->array;
        apart = w && w->prefix_n > apart ? w->prefix_n : apart;
    }
    for (uint32_t i = 0; i <= apart && i < s->max && (ok || v->found) && !v->over; i++) {
        uint32_t rule = i < a->prefix_n ? a->prefix[i] : a->items;
        if (rule == RULE_NONE && a->unevaluated != RULE_NONE)
            rule = a->unevaluated; /* too strict if a subschema evaluates the item */
        if (rule == RULE_NONE)
            continue;
        declared_item(v, f, i, item);
        ok = child_fits(v, item, (struct part){r.side, rule}) && ok;
    }
    facts_done(v, item);
    return ok;
}

static bool contains_one(struct compare *v, struct part has, struct part wanted)
{
    struct facts *item = facts_new(v, NULL);
    bool must = v->must;
    v->must = false;
    facts_add(v, item, has);
    bool ok = child_fits(v, item, wanted);
    v->must = must;
    facts_done(v, item);
    return ok;
}

bool contains_meets(struct compare *v, const struct facts *f, struct part r)
{
    const struct rule_array *a = rule_at(v, r)->array;
    struct part wanted = {r.side, a->contains};
    if (a->contains == RULE_NONE || (a->min_contains == 0 && a->max_contains == UINT32_MAX))
        return true;
    for (uint32_t i = 0; i < f->is_n; i++) {
        const struct rule_array *w = rule_at(v, f->is[i])->array;
        struct part has = {f->is[i].side, w ? w->contains : RULE_NONE};
        if (has.rule == RULE_NONE || w->min_contains < a->min_contains)
            continue;
        bool same = class_of(v, has) == class_of(v, wanted);
        if (a->max_contains != UINT32_MAX && (!same || w->max_contains > a->max_contains))
            continue;
        if (same || contains_one(v, has, wanted))
            return true;
    }
    return conflict(v, f, r, "contains", "may reject an array that the writer allows");
}

bool array_meets(struct compare *v, const struct facts *f, struct part r)
{
    const struct rule_array *a = rule_at(v, r)->array;
    if (!a)
        return true;
    struct sizes s = sizes_of(v, f);
    bool ok = sizes_meet(v, f, r, &s);
    ok = (ok || v->found) && items_meet(v, f, r, &s) && ok;
    return (ok || v->found) && contains_meets(v, f, r) && ok;
}
