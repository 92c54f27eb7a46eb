/* Bugs for the simulated cluster to find, one for each rule. The linker puts these functions before
 * the real ones (--wrap), so nothing of this is in what is shipped; without a plant they only hand
 * on. */
#include "harness/cluster_plant.h"
#include "harness/accident.h"
#include "harness/cluster_calls.h"
#include "harness/cluster_impl.h"
#include "harness/damage.h"
#include "harness/exact_plant.h"
#include "harness/table_plant.h"

#include "broker/coordinators/groups.h"
#include "broker/partitions/cut.h"
#include "broker/partitions/lead_check.h"
#include "broker/partitions/produce_steps.h"
#include "broker/partitions/rebuild.h"
#include "broker/partitions/sequence.h"
#include "replica/follower.h"
#include "replica/leader.h"

const struct cluster_plant cluster_plants[] = {
    {PLANT_TRUNCATE_TO_WATERMARK, "KIP-101", "a follower truncates to its own high watermark"},
    {PLANT_NO_DIVERGENCE, "KIP-279", "a leader does not say that logs have parted"},
    {PLANT_BELIEVES_ITS_PROPOSAL, "KIP-497", "a leader uses the ISR that it only proposed"},
    {PLANT_NO_BROKER_EPOCH, "KIP-903", "broker epochs are not compared"},
    {PLANT_WATERMARK_BELOW_MIN_ISR, "KIP-966",
     "the high watermark moves below min.insync.replicas"},
    {PLANT_LEADER_UNSYNCED, "sync before acknowledgement", "the leader's unsynced end counts"},
    {PLANT_ISR_IGNORED, "acks=all", "the high watermark is the leader's own"},
    {PLANT_WATERMARK_FROM_END, "KIP-101", "a new leader's high watermark is its log end"},
    {PLANT_NO_PRODUCER_STATE, "KIP-98", "followers do not keep producer state"},
    {PLANT_NO_LEASE, "safety 36", "a node without a lease accepts governed records"},
    {PLANT_NOT_ENFORCED, "safety 38", "a change is acknowledged before nodes enforce it"},
    {PLANT_LEASE_NOT_WAITED, "safety 39", "silent nodes' leases are not waited for"},
    {PLANT_NO_DUPLICATES, "safety 19", "sequences are not compared"},
    {PLANT_STABLE_BEFORE_SYNC, "Redpanda's fsync argument", "written counts as synced"},
    {PLANT_SHORT_TRUNCATION, "KIP-101", "a truncation leaves one batch too many"},
    {PLANT_FETCHED_COUNTS, "acks=all", "what a follower has fetched counts as synced there"},
    {PLANT_GAP_ACCEPTED, "safety 20", "a gap in a producer's sequence is accepted"},
    {PLANT_NOT_FENCED, "safety 21", "a batch of a fenced epoch is accepted"},
    {PLANT_IDS_TWICE, "safety 22", "nodes give out producer ids of one another's blocks"},
    {PLANT_NOT_REBUILT, "KIP-98", "producer state is not rebuilt after a start"},
    {PLANT_TRUNCATED_KEPT, "KIP-98", "sequences outlive the truncation of their records"},
    {PLANT_FORGOTTEN_WITH_RECORDS, "KIP-360", "producer state goes with the records deleted"},
    {PLANT_GAPS_NOT_EXPLAINED, "safety 20", "45 for a gap that the cluster made itself"},
    {PLANT_GROUP_HALF_LOADED, "safety 27", "a coordinator skips batches when it loads"},
    {PLANT_GROUP_SHOWS_UNCOMMITTED, "safety 27",
     "a commit is answered when it is appended, before the others have it"},
    {PLANT_START_ALONE, "safety 13", "a leader raises its log start before the others"},
    {PLANT_OLD_GENERATION_COMMITS, "safety 28", "a member commits in a generation that is over"},
    {PLANT_ASSIGNMENT_TOLD_EARLY, "safety 28", "an assignment is told before it is committed"},
    {PLANT_COORDINATOR_STAYS, "safety 29",
     "a coordinator goes on when another leads its partition"},
    {PLANT_COORDINATOR_GOES_SILENTLY, "safety 29",
     "a coordinator that gives up does not answer the members that wait"},
    {PLANT_DEAD_MEMBERS_AWAITED, "safety 29", "sessions and phases of a rebalance have no end"},
    {PLANT_OLD_OFFSETS_SHOWN, "safety 27",
     "a node that is cut off goes on showing what groups had committed"},
    {PLANT_CLOCK_BELIEVED, "safety 14", "a clock that has jumped is believed at once"},
    {PLANT_WAITS_BY_THE_DAY, "safety 29", "what waits goes by the time of the day"},
    {PLANT_LEASE_TOO_LONG, "safety 36", "a node takes its lease for longer than it was granted"},
    {PLANT_LEFT_BEHIND, "forwarding", "requests stay where they wait when leadership goes"},
    {PLANT_APPLIED_IS_ENFORCED, "safety 38",
     "a node says that it enforces what its data thread has not switched to"},
    {PLANT_ANSWERED_EARLY, "safety 38", "a change of governance waits for this node only"},
    {PLANT_FEED_WITH_GAPS, "safety 31", "entries before a snapshot count as kept for who follows"},
    {PLANT_QUARANTINE_ALONE, "quarantine",
     "refused records count as stored before the other replicas have them"},
    {PLANT_QUARANTINED_TWICE, "quarantine", "a batch that comes again is quarantined again"},
    {PLANT_DELAY_OF_ONE_LEADER, "retry", "a new leader shows what waited at the one before"},
    {PLANT_DELAY_OF_NEXT_RUNG, "retry", "a rung has the delay of the next one"},
    {PLANT_HANDED_BACK_ALONE, "retry", "a hand-back is answered before the other replicas have it"},
    {PLANT_HANDED_BACK_TO_TOPIC, "retry", "the last rung directs records to the topic itself"},
    {PLANT_SUBJECT_MOVED, "registry",
     "a schema is registered though its subject has moved since it was compared"},
    {PLANT_REVOCATION_NOT_AWAITED, "KIP-848", "a partition is given on before it is given back"},
    {PLANT_EPOCH_TOLD_EARLY, "safety 28", "a member hears its epoch before that is committed"},
    {PLANT_HOLDINGS_NOT_LOADED, "KIP-848", "the next coordinator forgets what members hold"},
    {PLANT_HOLDINGS_NOT_TAKEN_OVER, "KIP-848", "a change of protocol forgets what members hold"},
    {PLANT_STALE_EPOCH_COMMITS, "KIP-1251", "any older epoch of a member commits"},
    {PLANT_CLASSIC_NOT_CALLED, "safety 29", "classic members of a new group are never called"},
    EXACT_PLANTS,
    TABLE_PLANTS,
    DAMAGE_PLANTS,
    CALLS_PLANTS,
    ACCIDENT_PLANTS,
    {0},
};

/* One cluster is played at a time, in a process of its own. */
static enum plant plant;

void cluster_plant_set(unsigned number)
{
    plant = (enum plant)number;
}

bool cluster_planted(enum plant which)
{
    return plant == which;
}

bool cluster_planted_lease(void)
{
    return plant == PLANT_NO_LEASE;
}

WRAPPED(void, fetcher_follow, struct broker *b, struct partition *p, int32_t node)
{
    struct err err;
    if (plant == PLANT_TRUNCATE_TO_WATERMARK && p->high_watermark < plog_end_offset(p->log) &&
        plog_truncate(b->store, p->log, p->high_watermark, &err) == 0)
        rebuild_truncated(b, p, false);
    __real_fetcher_follow(b, p, node);
}

WRAPPED(bool, replica_diverges, int32_t last_epoch, int64_t offset, int32_t found_epoch,
        int64_t found_end)
{
    return plant != PLANT_NO_DIVERGENCE &&
           __real_replica_diverges(last_epoch, offset, found_epoch, found_end);
}

static struct replica_assignment assignment(const struct replica_assignment *a, int32_t *self,
                                            int32_t node)
{
    struct replica_assignment out = *a;
    if (plant == PLANT_WATERMARK_BELOW_MIN_ISR)
        out.min_insync = 1;
    if (plant == PLANT_ISR_IGNORED) {
        *self = node;
        out.isr = self;
        out.isr_n = 1;
        out.min_insync = 1;
    }
    return out;
}

static int32_t leader_node[8];
static const struct replica_leader *leader_of[8];

static void remember_leader(const struct replica_leader *l, int32_t node)
{
    for (size_t i = 7; i > 0; i--) {
        leader_of[i] = leader_of[i - 1];
        leader_node[i] = leader_node[i - 1];
    }
    leader_of[0] = l;
    leader_node[0] = node;
}

static int32_t node_of_leader(const struct replica_leader *l)
{
    for (size_t i = 0; i < 8; i++)
        if (leader_of[i] == l)
            return leader_node[i];
    return 0;
}

WRAPPED(struct replica_leader *, replica_leader_new, int32_t node, int64_t lag_ms,
        const struct replica_assignment *a, int64_t high_watermark, int64_t epoch_start,
        int64_t written, int64_t stable, int64_t now_ms)
{
    int32_t self;
    struct replica_assignment b = assignment(a, &self, node);
    if (plant == PLANT_WATERMARK_FROM_END)
        high_watermark = stable;
    if (plant == PLANT_LEADER_UNSYNCED)
        stable = written;
    struct replica_leader *l = __real_replica_leader_new(node, lag_ms, &b, high_watermark,
                                                         epoch_start, written, stable, now_ms);
    remember_leader(l, node);
    return l;
}

WRAPPED(void, replica_leader_assign, struct replica_leader *l, const struct replica_assignment *a,
        int64_t now_ms)
{
    int32_t self;
    struct replica_assignment b = assignment(a, &self, node_of_leader(l));
    __real_replica_leader_assign(l, &b, now_ms);
}

WRAPPED(enum replica_fetch_answer, replica_leader_fetched, struct replica_leader *l,
        const struct replica_progress *p, int64_t now_ms)
{
    struct replica_progress q = *p;
    if (plant == PLANT_NO_BROKER_EPOCH) /* the fetches of a former life are not told apart */
        q.broker_epoch = 1;
    if (plant == PLANT_FETCHED_COUNTS)
        q.synced = q.end;
    return __real_replica_leader_fetched(l, &q, now_ms);
}

WRAPPED(void, replica_leader_moved, struct replica_leader *l, int64_t written, int64_t stable)
{
    __real_replica_leader_moved(l, written, plant == PLANT_LEADER_UNSYNCED ? written : stable);
}

static struct replica_assignment last_assignment; /* of the partition that proposes */

WRAPPED(bool, replica_leader_propose, struct replica_leader *l, replica_eligible eligible,
        void *arg, int64_t now_ms, struct replica_proposal *out)
{
    bool proposes = __real_replica_leader_propose(l, eligible, arg, now_ms, out);
    if (proposes && plant == PLANT_BELIEVES_ITS_PROPOSAL) {
        last_assignment = (struct replica_assignment){
            .leader_epoch = out->leader_epoch,
            .partition_epoch = out->partition_epoch + 1,
            .replicas = out->member,
            .replicas_n = out->members_n,
            .isr = out->member,
            .isr_n = out->members_n,
            .min_insync = MIN_INSYNC,
        };
        __real_replica_leader_assign(l, &last_assignment, now_ms);
    }
    return proposes;
}

WRAPPED(void, rebuild_replicated, struct broker *b, struct partition *p,
        const struct wire_batch *batch, bool is_unsigned)
{
    if (plant != PLANT_NO_PRODUCER_STATE)
        __real_rebuild_replicated(b, p, batch, is_unsigned);
}

WRAPPED(bool, sequence_is_stored, const struct broker *b, struct partition *p,
        const struct wire_batch *batch, struct txn_stored *stored)
{
    bool twice = plant == PLANT_NO_DUPLICATES ||
                 (plant == PLANT_QUARANTINED_TWICE && view_is_quarantine(p->topic->view));
    return !twice && __real_sequence_is_stored(b, p, batch, stored);
}

WRAPPED(bool, quarantine_decide, struct broker *b, struct produce_part *part)
{
    if (plant == PLANT_QUARANTINE_ALONE)
        part->acks = 1;
    return __real_quarantine_decide(b, part);
}

WRAPPED(struct sequence_result, sequence_check, struct broker *b, const struct produce_part *part)
{
    const struct sequence_result next = {0};
    if (plant == PLANT_NO_DUPLICATES)
        return next;
    struct sequence_result answer = __real_sequence_check(b, part);
    struct txn_batch t = sequence_batch(&part->batch);
    bool fenced = answer.error == WIRE_E_INVALID_PRODUCER_EPOCH, gap = answer.error && !fenced;
    if (plant == PLANT_GAP_ACCEPTED && gap && txn_is_ahead(part->partition->producers, &t))
        return next;
    return plant == PLANT_NOT_FENCED && fenced ? next : answer;
}

WRAPPED(int64_t, plog_stable_offset, const struct plog *p)
{
    return plant == PLANT_STABLE_BEFORE_SYNC ? plog_written_offset(p)
                                             : __real_plog_stable_offset(p);
}

int64_t cluster_stable_offset(const struct plog *p)
{
    return __real_plog_stable_offset(p);
}

WRAPPED(int, cut_truncate, struct broker *b, struct partition *p, int64_t offset, struct err *err)
{
    if (plant == PLANT_SHORT_TRUNCATION && offset < plog_end_offset(p->log))
        offset++;
    return __real_cut_truncate(b, p, offset, err);
}

WRAPPED(void, sequence_put_off, const struct broker *b, struct partition *p,
        const struct wire_batch *batch, int16_t error)
{
    if (plant != PLANT_GAPS_NOT_EXPLAINED)
        __real_sequence_put_off(b, p, batch, error);
}

WRAPPED(void, sequence_lead, const struct broker *b, struct partition *p)
{
    if (plant != PLANT_GAPS_NOT_EXPLAINED)
        __real_sequence_lead(b, p);
}

static void forget_producers(struct partition *p)
{
    txn_producers_free(p->producers);
    p->producers = txn_producers_new(&(struct txn_config){.seed = 1});
}

WRAPPED(void, rebuild_producers, struct broker *b, struct partition *p)
{
    __real_rebuild_producers(b, p);
    if (plant == PLANT_NOT_REBUILT)
        forget_producers(p);
}

WRAPPED(void, rebuild_truncated, struct broker *b, struct partition *p, bool signatures_gone)
{
    if (plant != PLANT_TRUNCATED_KEPT)
        __real_rebuild_truncated(b, p, signatures_gone);
}

WRAPPED(void, rebuild_start_moved, struct broker *b, struct partition *p)
{
    __real_rebuild_start_moved(b, p);
    if (plant == PLANT_FORGOTTEN_WITH_RECORDS)
        forget_producers(p);
}

WRAPPED(bool, txn_ids_add, struct txn_ids *ids, int64_t first, int64_t n)
{
    return __real_txn_ids_add(ids, plant == PLANT_IDS_TWICE ? ids->highest_end : first, n);
}

/* Until this node leads the partition again. */
WRAPPED(void, groups_resign, struct broker *b, struct partition *p)
{
    if (plant != PLANT_COORDINATOR_STAYS)
        __real_groups_resign(b, p);
}

WRAPPED(void, groups_lead, struct broker *b, struct partition *p)
{
    if (p->coordinator)
        __real_groups_resign(b, p);
    __real_groups_lead(b, p);
}

WRAPPED(enum lead_status, lead_check_poll, struct broker *b, struct lead_check *check,
        const struct partition *p)
{
    return plant == PLANT_OLD_OFFSETS_SHOWN ? LEAD_CONFIRMED : __real_lead_check_poll(b, check, p);
}

WRAPPED(bool, groups_may_be_old, const struct broker *b, const struct coordinator *c)
{
    return plant != PLANT_OLD_OFFSETS_SHOWN && __real_groups_may_be_old(b, c);
}

WRAPPED(void, groups_check_invariants, const struct broker *b)
{
    if (plant != PLANT_COORDINATOR_STAYS)
        __real_groups_check_invariants(b);
}

WRAPPED(bool, replica_leader_accepts, const struct replica_leader *l)
{
    return l && __real_replica_leader_accepts(l);
}

WRAPPED(bool, replica_leader_raise_start, struct replica_leader *l, int64_t wish, int64_t *start)
{
    if (plant != PLANT_START_ALONE)
        return __real_replica_leader_raise_start(l, wish, start);
    replica_leader_set_start(l, wish, wish);
    *start = wish;
    return true;
}
