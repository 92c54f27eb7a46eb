#include "policy/rules/rule_programs.h"

#include "base/mem.h"

#include <stdatomic.h>
#include <stdio.h>

const char *rule_entry_id(const struct rule_entry *e, char out[RULE_ID_SIZE])
{
    if (e->policy)
        (void)snprintf(out, RULE_ID_SIZE, "policy.%.*s#%.*s", SLICE_FMT(e->policy->name),
                       SLICE_FMT(e->rule->name));
    else
        (void)snprintf(out, RULE_ID_SIZE, "rules#%.*s", SLICE_FMT(e->rule->name));
    return out;
}

static bool policy_precedes(const struct policy *a, const struct policy *b)
{
    return a->prefix.n != b->prefix.n ? a->prefix.n < b->prefix.n : slice_cmp(a->name, b->name) < 0;
}

static const struct policy *next_with_rules(const struct policy *const *policies, size_t n,
                                            struct slice topic, const struct policy *after)
{
    const struct policy *next = NULL;
    for (size_t i = 0; i < n; i++) {
        const struct policy *p = policies[i];
        if (p->rules.n > 0 && slice_starts(topic, p->prefix) &&
            (!after || policy_precedes(after, p)) && (!next || policy_precedes(p, next)))
            next = p;
    }
    return next;
}

/* Returns how many entries remain. */
static size_t drop_replaced(struct rule_entry *list, size_t n, const struct rule_entry *by)
{
    size_t kept = 0;
    for (size_t i = 0; i < n; i++)
        if (list[i].policy->prefix.n == by->policy->prefix.n ||
            !slice_eq(list[i].rule->name, by->rule->name))
            list[kept++] = list[i];
    return kept;
}

size_t rules_inherited(const struct policy *const *policies, size_t n, struct slice topic,
                       struct rule_entry out[POLICY_INHERITED_RULES_MAX])
{
    size_t found = 0;
    for (const struct policy *p = NULL; (p = next_with_rules(policies, n, topic, p)) != NULL;) {
        for (size_t i = 0; i < p->rules.n; i++) {
            const struct rule_entry e = {&p->rules.item[i], p};
            found = drop_replaced(out, found, &e);
            if (found == POLICY_INHERITED_RULES_MAX)
                return found + 1;
            out[found++] = e;
        }
    }
    return found;
}

struct rule_set *rule_set_new(const struct contract *c, const struct policy *const *policies,
                              size_t n)
{
    struct rule_entry inherited[POLICY_INHERITED_RULES_MAX];
    size_t found = rules_inherited(policies, n, c->name, inherited);
    if (found == 0 && c->rules.n == 0 && c->value.protovalidate == RULE_IGNORE)
        return NULL;
    struct rule_set *s = mem_zalloc(1, sizeof *s + (found + c->rules.n) * sizeof *s->entry);
    atomic_init(&s->refs, 1);
    s->contract = c;
    s->has_too_many = found > POLICY_INHERITED_RULES_MAX;
    s->n = found - s->has_too_many;
    memcpy(s->entry, inherited, s->n * sizeof *s->entry);
    for (size_t i = 0; i < c->rules.n; i++)
        s->entry[s->n++].rule = &c->rules.item[i];
    return s;
}

struct rule_set *rule_set_ref(struct rule_set *s)
{
    if (s)
        atomic_fetch_add_explicit(&s->refs, 1, memory_order_relaxed);
    return s;
}

void rule_set_unref(struct rule_set *s)
{
    if (!s || atomic_fetch_sub_explicit(&s->refs, 1, memory_order_acq_rel) != 1)
        return;
    rule_programs_free(s->programs);
    mem_free(s);
}

size_t rule_set_entries(const struct rule_set *s, const struct rule_entry **out)
{
    *out = s ? s->entry : NULL;
    return s ? s->n : 0;
}

struct rule_programs *rule_set_programs(struct rule_set *s, struct schema *value,
                                        struct schema *key)
{
    struct rule_programs *kept = atomic_load_explicit(&s->programs, memory_order_acquire);
    if (kept)
        return kept;
    struct rule_programs *made = rule_programs_new(s, value, key, NULL);
    if (atomic_compare_exchange_strong(&s->programs, &kept, made))
        return made;
    rule_programs_free(made); /* another thread was faster */
    return kept;
}

bool rule_is_covered(const struct contract_rule *rule, const struct rule_entry *by, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (slice_eq(by[i].rule->expression, rule->expression) &&
            by[i].rule->dialect == rule->dialect && by[i].rule->mode >= rule->mode)
            return true;
    return false;
}
