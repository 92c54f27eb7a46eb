#include "catalogue/deferral.h"

static bool is_being_restored(const struct view *v, const struct view_topic *t)
{
    for (int32_t i = 0; t->history && i < t->partitions_n; i++)
        if (t->history[i].refilling)
            return true;
    return v->restore == RESTORE_ALONE || view_topic_is_restoring(v, t);
}

/* The records that a link, a standby or a restore copies are synced, because their source may be
 * given up as soon as the copy is complete. A recovery can lower min_insync_replicas. */
bool deferral_is_allowed(const struct view *v, const struct view_topic *t)
{
    return t->contract && t->contract->flush == FLUSH_REPLICATED && t->min_insync_replicas >= 2 &&
           site_accepts_writes(&v->site) && !link_forbids_writes(t->link) && !t->kept_until_ms &&
           !is_being_restored(v, t);
}

bool deferral_conditions_differ(const struct view *a, const struct view *b)
{
    return a->restore != b->restore || a->site.status.role != b->site.status.role;
}

uint64_t deferral_version(const struct view_topic *t, int32_t node)
{
    for (int32_t i = 0; i < t->deferrals_n; i++)
        if (t->deferral[i].node == node)
            return t->deferral[i].version;
    return 0;
}

/* A standby has the changes of history of its primary, and none of its own. */
bool deferral_can_compare(const struct view *v, const struct view_topic *t)
{
    enum site_role role = v->site.status.role;
    return !t->is_retained && role != SITE_STANDBY && role != SITE_TAKING_OVER;
}

bool deferral_awaits_comparison(const struct view *v, const struct view_topic *t, int32_t partition)
{
    struct partition_history h = view_history(t, partition);
    return history_is_pending(h) && h.change[h.n - 1].cause == HISTORY_BY_POWER_LOSS &&
           deferral_can_compare(v, t);
}
