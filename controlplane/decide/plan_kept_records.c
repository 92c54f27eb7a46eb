#include "decide/plan_steps.h"

#include "base/codec.h"
#include "catalogue/kept_records.h"
#include "decide/plan_consent.h"
#include "decide/record_counts.h"

/* An alarm precedes the deletion of records that grow old. It cannot precede a change that lowers
 * the limit below their age, so such a change needs a guard. */
static void guard_limit(struct plan *p, int index, const struct contract *k,
                        const struct view_topic *t)
{
    int64_t was_ms = view_longest_retention_ms(p->v, t);
    int64_t limit_ms = kept_records_limit_ms(t, k, p->policy, p->policies_n);
    if (limit_ms < 0 || (was_ms >= 0 && limit_ms >= was_ms))
        return;

    /* No record is older than its topic. */
    if (p->r->now_ms - t->created_ms <= limit_ms)
        return;
    if (!plan_may_have_records(p, t))
        return;
    char limit[TIME_TEXT_SIZE];
    duration_text(limit_ms, limit);
    plan_guard(p, index, GUARD_LOSES_RECORDS, "/retention",
               "records of %.*s that are older than %s will be deleted, although nobody has "
               "processed them: redrive them first; %s",
               SLICE_FMT(t->name), limit, plan_describe_records(p, t));
    consent_ask_second(p, t, "shorten the retention of");
}

void plan_kept_records(struct plan *p, int index, const struct contract *k)
{
    const struct view_topic *parent = view_topic_live(p->v, k->name), *t;
    if (!parent || !parent->contract)
        return;
    t = view_quarantine(p->v, parent);
    if (t)
        guard_limit(p, index, k, t);
    for (size_t at = 0; (t = ladder_next(p, parent, &at));)
        guard_limit(p, index, k, t);
}
