/* Bugs for `cluster_sim --power` to find. */
#include "harness/cluster.h"
#include "harness/cluster_plant.h"

#include "broker/partitions/deferred_sync.h"
#include "broker/partitions/standing.h"
#include "catalogue/deferral.h"
#include "decide/decide_deferral.h"
#include "replica/compare.h"

enum power_plant {
    PLANT_STAYS_ELIGIBLE = 1500,
    PLANT_ABSENT_NOT_AWAITED,
    PLANT_LOGS_NOT_COMPARED,
    PLANT_LENGTH_IGNORED,
    PLANT_EPOCH_IGNORED,
    PLANT_DEFERS_AT_ONCE,
    PLANT_KILL_IS_A_LOSS,
    PLANT_COMMITS_BEFORE_EPOCH,
};

const struct cluster_plant power_plants[] = {
    {PLANT_STAYS_ELIGIBLE, "141", "a node that has lost power stays eligible to lead"},
    {PLANT_ABSENT_NOT_AWAITED, "141", "logs are compared while a replica is away"},
    {PLANT_LOGS_NOT_COMPARED, "141", "the first node that is elected after a power cut leads"},
    {PLANT_LENGTH_IGNORED, "141", "all logs that end in one epoch are equally good"},
    {PLANT_EPOCH_IGNORED, "141", "the longest log wins, whatever its epoch"},
    {PLANT_DEFERS_AT_ONCE, "143", "a node defers syncs before the catalogue knows it"},
    {PLANT_KILL_IS_A_LOSS, "140", "every restart counts as a loss of power"},
    {PLANT_COMMITS_BEFORE_EPOCH, "141", "a new leader commits before its epoch is synced"},
    {0},
};

static bool power_planted(enum power_plant which)
{
    return cluster_planted((enum plant)which);
}

WRAPPED(void, deferral_after_event, struct placing *g, const struct view_topic *t, int32_t number,
        enum placing_event event, struct partition_state *s)
{
    if (power_planted(PLANT_STAYS_ELIGIBLE))
        return;
    if (power_planted(PLANT_KILL_IS_A_LOSS) && g->p->r->kind == REQUEST_NODE_REGISTER)
        ((struct request *)(uintptr_t)g->p->r)->registration.lost_unsynced = true;
    __real_deferral_after_event(g, t, number, event, s);
    if (power_planted(PLANT_ABSENT_NOT_AWAITED) && s->leader < 0 &&
        deferral_awaits_comparison(g->p->v, t, number))
        partition_elect_unclean(s, &g->members);
}

WRAPPED(bool, standing_is_best, const struct broker *b, const struct partition *p)
{
    return power_planted(PLANT_LOGS_NOT_COMPARED) || __real_standing_is_best(b, p);
}

WRAPPED(bool, replica_is_better, const struct replica_summary *a, const struct replica_summary *b)
{
    if (power_planted(PLANT_LENGTH_IGNORED))
        return replica_summary_epoch_at(a, a->end) > replica_summary_epoch_at(b, b->end);
    return power_planted(PLANT_EPOCH_IGNORED) ? a->end > b->end : __real_replica_is_better(a, b);
}

WRAPPED(bool, deferred_sync_choose, const struct broker *b, struct partition *p)
{
    return __real_deferred_sync_choose(b, p) ||
           (power_planted(PLANT_DEFERS_AT_ONCE) && p->topic->wants_deferral);
}

WRAPPED(int64_t, deferred_sync_committable, const struct partition *p)
{
    return power_planted(PLANT_COMMITS_BEFORE_EPOCH) ? plog_stable_offset(p->log)
                                                     : __real_deferred_sync_committable(p);
}
