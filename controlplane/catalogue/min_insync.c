#include "catalogue/min_insync.h"

#include "base/minmax.h"
#include "catalogue/config.h"

/* Replicas that are still being copied do not count, or writes would stop until they are done. */
static int32_t complete_replicas(const struct view_partition *p)
{
    return p->replicas_n - p->adding_n;
}

int32_t min_insync_unstated(const struct view_topic *t)
{
    for (int32_t i = 0; i < t->partitions_n; i++) {
        const struct view_partition *p = &t->partition[i];
        bool shrinks = p->target_n > 0 && p->target_n < MIN_INSYNC_SAFE_REPLICAS;
        if (complete_replicas(p) < MIN_INSYNC_SAFE_REPLICAS || shrinks)
            return 1;
    }
    return t->has_default_min_insync ? MIN_INSYNC_SAFE : 1;
}

/* An eligible leader replica beside a single in-sync one has all acknowledged records only as long
 * as that one cannot acknowledge alone. So the default does not fall while a partition is in this
 * state, even if another partition gives up replicas. */
static bool relies_on_two(const struct view_topic *t)
{
    for (int32_t i = 0; t->has_default_min_insync && i < t->partitions_n; i++)
        if (t->partition[i].elr_n > 0 && t->partition[i].isr_n == 1)
            return true;
    return false;
}

static bool is_stated(const struct view_topic *t)
{
    return t->contract || config_own_number(t, "min.insync.replicas") > 0;
}

int32_t min_insync_replicas_needed(const struct view_topic *t)
{
    return is_stated(t) ? t->min_insync_replicas : 1;
}

void min_insync_settle(struct view_topic *t)
{
    if (!is_stated(t)) {
        t->min_insync_replicas = relies_on_two(t) ? MIN_INSYNC_SAFE : min_insync_unstated(t);
        return;
    }
    int64_t in_force = t->min_insync_wanted;
    for (int32_t i = 0; t->replicas_wanted && i < t->partitions_n; i++)
        in_force = min_i64(in_force, complete_replicas(&t->partition[i]));
    t->min_insync_replicas = (int32_t)in_force;
}
