#include "replica/follower.h"

#include "base/backoff.h"
#include "base/minmax.h"

/* KIP-279. The leader named the largest epoch that it has of those up to ours, and its end. If this
 * log has that epoch, the two agree up to the smaller of both ends. If not, this log's next lower
 * epoch may agree: step back to its end and ask again; and beyond the end of the epoch that the
 * leader named, all of its records are of newer epochs than ours.
 *
 * When the leader has none of them, all that it keeps is newer; what it had of our epochs it has
 * deleted, and whether the logs agreed there matters to nobody. So no more than what lies beyond
 * goes: this log's own records may be acknowledged ones that only this node still has. */
static struct replica_decision decide_truncation(const struct replica_answer *a,
                                                 const struct replica_log *log)
{
    bool deleted = a->diverging_epoch < 0 && a->diverging_end <= a->leader_start;
    int64_t own = deleted ? log->end : log->own_end;
    int64_t to = min_i64(min_i64(own, a->diverging_end), log->end);
    /* There is no such offset, or nothing would change: neither records nor an epoch without
     * records goes. The leader's answer makes no sense, and asking again at once would not end. */
    if (to < 0 || (to == log->end && log->own_epoch == log->last_epoch))
        return (struct replica_decision){.step = REPLICA_WAIT};
    /* What the leader does not keep itself is not lost: its epochs are gone with it, so this log
     * may have to step back further than where the two have parted. */
    int64_t kept = to > a->leader_start ? to : a->leader_start;
    return (struct replica_decision){
        .step = REPLICA_TRUNCATE, .offset = to, .loses_acknowledged = kept < log->high_watermark};
}

static struct replica_decision decide_range(const struct replica_answer *a,
                                            const struct replica_log *log)
{
    /* The leader keeps nothing of what this log ends with: retention has passed it. A log without
     * any epoch is empty and has nothing to lose, whichever side of the leader's log it is on. */
    bool behind = a->leader_start > log->end;
    bool empty = log->last_epoch < 0 && log->start == log->end && a->leader_start >= 0 &&
                 a->leader_start != log->end;
    if (behind || empty)
        return (struct replica_decision){.step = REPLICA_RESET, .offset = a->leader_start};
    return (struct replica_decision){.step = REPLICA_WAIT};
}

struct replica_decision replica_follower_decide(const struct replica_answer *a,
                                                const struct replica_log *log)
{
    if (a->error == REPLICA_E_OUT_OF_RANGE)
        return decide_range(a, log);
    if (a->error != REPLICA_E_NONE)
        return (struct replica_decision){.step = REPLICA_WAIT};
    if (a->diverges)
        return decide_truncation(a, log);
    return (struct replica_decision){.step = REPLICA_APPEND};
}

bool replica_follower_takes(int32_t batch_epoch, int32_t leader_epoch, int32_t last_epoch)
{
    return batch_epoch >= 0 && batch_epoch <= leader_epoch && batch_epoch >= last_epoch;
}

int64_t replica_follower_high_watermark(int64_t leader_high_watermark, int64_t stable)
{
    return min_i64(leader_high_watermark, stable);
}

int64_t replica_backoff_ms(uint32_t failures)
{
    return backoff_after_ms(failures, REPLICA_BACKOFF_FIRST_MS, REPLICA_BACKOFF_MOST_MS);
}
