#include "decide/plan_steps.h"

#include "catalogue/config.h"
#include "decide/decisions.h"
#include "decide/plan_consent.h"
#include "decide/record_counts.h"

static const struct view_config *given(const struct plan *p, const struct view_config *config,
                                       const char *name)
{
    for (size_t i = 0; i < p->r->topic.config_n; i++)
        if (slice_eq_str(config[i].name, name))
            return &config[i];
    return NULL;
}

struct view_config compaction_mark(struct plan *p, const struct view_topic *old,
                                   const struct view_config *config)
{
    const struct view_config *policy = given(p, config, "cleanup.policy");
    struct view_topic now = {.cleanup = CLEANUP_DELETE};
    if (policy && policy->value.p)
        config_apply(policy, &now);
    if (now.cleanup == CLEANUP_DELETE || (old && old->cleanup != CLEANUP_DELETE) ||
        given(p, config, CONFIG_COMPACTION))
        return (struct view_config){0};
    /* If a policy requires a second person, the setting is still accepted, but compaction is
     * held. */
    bool held = old && consent_for_loss(p, old->name);
    return (struct view_config){SLICE_LIT(CONFIG_COMPACTION),
                                held ? SLICE_LIT("held") : SLICE_LIT("on")};
}

bool compaction_may_begin(struct plan *p, const struct view_topic *t,
                          const struct view_config *config)
{
    const struct view_config *mark = given(p, config, CONFIG_COMPACTION);
    if (!mark || !slice_eq_str(mark->value, "on") || t->compaction.on)
        return true;
    if (!consent_for_loss(p, t->name))
        return true;
    outcome_set(p->out, ERR_DENIED, "topic.governed",
                "a policy requires a second person's approval to reduce what %.*s keeps: apply a "
                "contract with retention.cleanup (writ apply) and have the change approved",
                SLICE_FMT(t->name));
    return false;
}

/* `compact` alone has no retention by time or size, whatever these are set to. */
static bool begins_to_expire(const struct view_topic *old, const struct view_topic *now)
{
    return old->cleanup == CLEANUP_COMPACT && now->cleanup != CLEANUP_COMPACT &&
           (now->retention_ms >= 0 || now->retention_bytes >= 0);
}

static bool lags_less(const struct view_topic *old, const struct view_topic *now)
{
    return old->compaction.on && now->cleanup != CLEANUP_DELETE &&
           now->compaction.min_lag_ms < old->compaction.min_lag_ms;
}

bool compaction_keeps_less(const struct view_topic *old, const struct view_topic *now)
{
    return begins_to_expire(old, now) || lags_less(old, now);
}

void compaction_check_contract(struct plan *p, int index, const struct contract *k,
                               const struct view_topic *old)
{
    struct view_topic now = {
        .cleanup = k->retention.cleanup,
        .retention_ms = k->retention.time_ms,
        .retention_bytes = k->retention.size_bytes,
        .compaction.min_lag_ms = k->compaction.min_lag_ms > 0 ? k->compaction.min_lag_ms : 0,
    };
    bool compacts = old && now.cleanup != CLEANUP_DELETE && !old->compaction.on;
    if (!old || (!compacts && !compaction_keeps_less(old, &now)))
        return;
    if (!plan_may_have_records(p, old))
        return;
    bool sooner = !compacts && !begins_to_expire(old, &now);
    const char *what = compacts
                           ? "compaction deletes records that have a newer record with the same key"
                       : sooner ? "compaction deletes younger records than before"
                                : "retention deletes records, including the newest of each key";
    plan_impact(p, IMPACT_RECORDS_LOST, DOCUMENT_TOPIC, old->name,
                plan_count_records(p, old).most_records, "%s", what);
    plan_guard(p, index, GUARD_LOSES_RECORDS, sooner ? "/compaction/min_lag" : "/retention/cleanup",
               "from now on %s; %s", what, plan_describe_records(p, old));
    consent_ask_second(p, old, sooner ? "shorten the compaction lag of" : "change the cleanup of");
}
