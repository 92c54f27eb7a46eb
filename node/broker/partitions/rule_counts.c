#include "broker/partitions/produce_steps.h"

#include "base/mem.h"
#include "base/metrics.h"

enum { RULE_COUNTS_MAX = 256, RULE_OUTCOMES = 3, RULE_MINUTE_MS = 60000 };

struct rule_count {
    char rule[sizeof((struct verdict *)0)->rule];
    uint64_t records[RULE_OUTCOMES];
    int64_t minute_from_ms;
    uint32_t in_minute;
};

struct rule_counts {
    size_t n;
    struct rule_count item[];
};

/* A full table drops the rule that has not been violated for longest. */
static struct rule_count *rule_count_of(struct topic_row *t, const struct verdict *v)
{
    struct rule_counts *all = t->rule_counts;
    size_t n = all ? all->n : 0, at = 0;
    for (size_t i = 0; i < n; i++) {
        if (strcmp(all->item[i].rule, v->rule) == 0)
            return &all->item[i];
        if (all->item[i].minute_from_ms < all->item[at].minute_from_ms)
            at = i;
    }
    if (n < RULE_COUNTS_MAX) {
        all = t->rule_counts = mem_realloc(all, sizeof *all + (n + 1) * sizeof *all->item);
        all->n = n + 1;
        at = n;
    }
    all->item[at] = (struct rule_count){0};
    memcpy(all->item[at].rule, v->rule, sizeof v->rule);
    return &all->item[at];
}

bool rule_counts_add(struct topic_row *t, const struct verdict *v, enum rejection_outcome outcome,
                     uint32_t n, int64_t now_ms)
{
    if (!verdict_is_of_rule(v->code))
        return false;
    struct rule_count *c = rule_count_of(t, v);
    ASSERT((int)outcome < RULE_OUTCOMES);
    c->records[outcome] += n;
    if (c->in_minute == 0 || now_ms - c->minute_from_ms >= RULE_MINUTE_MS) {
        c->minute_from_ms = now_ms;
        c->in_minute = 0;
    }
    return c->in_minute++ < BROKER_SPARED_A_MINUTE;
}

void rule_counts_report(const struct broker *b, struct metric_set *out)
{
    static const char *const names[RULE_OUTCOMES] = {[REJECTION_REFUSED] = "refused",
                                                     [REJECTION_SHADOW] = "shadow",
                                                     [REJECTION_QUARANTINED] = "quarantined"};
    for (struct map_iter it = {0}; map_next(&b->partitions.topics_by_id, &it);) {
        const struct topic_row *t = it.value;
        for (size_t i = 0; t->rule_counts && i < t->rule_counts->n; i++) {
            const struct rule_count *c = &t->rule_counts->item[i];
            for (int k = 0; k < RULE_OUTCOMES; k++)
                if (c->records[k] > 0)
                    METRIC_ADD(out, c->records[k], t->name, slice_str(c->rule),
                               slice_str(names[k]));
        }
    }
}
