/* Bugs for `cluster_sim --snapshots` and `--losses` to find; to plant one chooses its mode. */
#include "harness/accident.h"
#include "harness/cluster_plant.h"

#include "broker/partitions/standing.h"
#include "replica/compare.h"

static bool planted(enum accident_plant which)
{
    return cluster_planted((enum plant)which);
}

WRAPPED(void, standing_look, struct broker *b, struct partition *p)
{
    __real_standing_look(b, p);
    if (planted(PLANT_LEADS_AT_ONCE))
        p->standing.term.wait_until_ms = 0;
}

WRAPPED(enum replica_verdict, replica_compare, const struct replica_summary *leader,
        const struct replica_summary *follower, bool unproven)
{
    enum replica_verdict verdict = __real_replica_compare(leader, follower, unproven);
    if (verdict == REPLICA_LONGER)
        return planted(PLANT_ONLY_WATERMARK_COUNTS) ? REPLICA_FOLLOWS : verdict;
    if (verdict == REPLICA_CONFLICT && planted(PLANT_CONFLICT_NOT_SEEN))
        return REPLICA_COMPLETE;
    return planted(PLANT_FOLLOWS_ANY_LEADER) ? REPLICA_FOLLOWS : verdict;
}

WRAPPED(bool, history_changed_since, struct partition_history h, int32_t leader_epoch)
{
    return !planted(PLANT_ELECTION_NOT_ACCEPTED) && __real_history_changed_since(h, leader_epoch);
}

WRAPPED(void, history_settle, struct history_list *list, int64_t end, int32_t last_epoch)
{
    __real_history_settle(list, end + planted(PLANT_HISTORY_BEGINS_LATE), last_epoch);
}

WRAPPED(void, view_history_chain, const struct view_topic *t, int32_t partition,
        struct history_chain *out)
{
    __real_view_history_chain(t, partition, out);
    if (planted(PLANT_CHANGE_KEEPS_ID) && out->n > 1)
        out->step[out->n - 1].id = out->step[out->n - 2].id;
}
