/* One partition's replication as its leader sees it: how far each follower is, who is in sync, and
 * with that the high watermark. Pure rules, no I/O; one object for each led partition and leader
 * epoch. docs/internals/broker.md tells where each rule comes from.
 *
 *   high watermark   the smallest synced offset over the in-sync replicas, this node's stable
 *                    offset included; while a change of the ISR is not decided, over the union of
 *                    old and proposed members (KIP-497). It moves only while the ISR is as large as
 *                    min.insync.replicas (KIP-966) and never goes back.
 *   leaving          a member that was not at the leader's written offset for lag_ms (KIP-16), or
 *                    is not there and says that its disk is full: nobody waits for that.
 *   joining          a follower whose synced offset has reached the high watermark and the start of
 *                    this leader's epoch, with the broker epoch that the catalogue knows (KIP-903),
 *                    on a node that is in service (KIP-841); and that keeps up by the measure by
 *                    which it would leave: while the ISR is too small the high watermark stands
 *                    still, and would let in who left.
 */
#ifndef REPLICA_LEADER_H
#define REPLICA_LEADER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    REPLICA_SET_MAX = 128, /* replicas of one partition, old and new ones of a move together */
    /* A proposal whose answer was lost may still be accepted until then: its new members count in
     * the high watermark for so long, unless the catalogue's state is seen to have moved on. */
    REPLICA_DOUBT_MS = 30000,
    REPLICA_PROPOSE_AGAIN_MS = 200, /* after a proposal that was refused or lost */
};

/* The catalogue's word about the partition. Arrays are borrowed during the call. */
struct replica_assignment {
    int32_t leader_epoch, partition_epoch;
    const int32_t *replicas;
    int32_t replicas_n;
    const int32_t *isr;
    int32_t isr_n;
    int32_t min_insync; /* as configured; at most the number of replicas counts */
};

struct replica_leader;

/* written, stable: plog_written_offset and plog_stable_offset of this node; high_watermark: as far
 * as it is known here (0: unknown); epoch_start: the log end when this node became leader. */
struct replica_leader *replica_leader_new(int32_t node, int64_t lag_ms,
                                          const struct replica_assignment *a,
                                          int64_t high_watermark, int64_t epoch_start,
                                          int64_t written, int64_t stable, int64_t now_ms);
void replica_leader_free(struct replica_leader *l); /* NULL is allowed */

/* Another view of the same leader epoch. A partition epoch below the known one is ignored. */
void replica_leader_assign(struct replica_leader *l, const struct replica_assignment *a,
                           int64_t now_ms);

/* What a follower's fetch says of it. The caller has checked its leader epoch and that its log has
 * not parted from this one (replica_diverges): only then do its offsets mean anything here. */
struct replica_progress {
    int32_t node;
    uint64_t broker_epoch;
    int64_t start, end; /* of its log; it fetches from end. start: durable */
    int64_t synced;     /* all below is durable there; at most end counts */
    bool full;          /* its disk takes no records */
    bool is_loading;    /* as a leader, it would not accept records yet */
};
enum replica_fetch_answer {
    REPLICA_FETCH_OK,
    REPLICA_FETCH_STRANGER, /* not a replica of this partition */
    REPLICA_FETCH_STALE,    /* a later life of that node has fetched already */
};
enum replica_fetch_answer replica_leader_fetched(struct replica_leader *l,
                                                 const struct replica_progress *p, int64_t now_ms);

/* The follower has everything, and its further fetches are not reported. It counts as caught up
 * at *fetched_ms, which is borrowed until replica_leader_idle_end. Call that when the log grows. */
void replica_leader_idle(struct replica_leader *l, int32_t node, const int64_t *fetched_ms);
void replica_leader_idle_end(struct replica_leader *l, const int64_t *fetched_ms);
/* The follower was answered, and so told the high watermark as it is now. */
void replica_leader_told(struct replica_leader *l, int32_t node);
/* Is there a newer high watermark than the one that it was told? */
bool replica_leader_owes(const struct replica_leader *l, int32_t node);

/* This node's own offsets have moved. */
void replica_leader_moved(struct replica_leader *l, int64_t written, int64_t stable);

int64_t replica_leader_high_watermark(const struct replica_leader *l);
int64_t replica_leader_epoch_start(const struct replica_leader *l);
/* Is the ISR large enough for acks=all? */
bool replica_leader_accepts(const struct replica_leader *l);
/* False: a follower may have joined the ISR, and this node has not been told yet. */
bool replica_leader_is_settled(const struct replica_leader *l);

/* ---- log start: once told to a client it never goes back, also when another replica leads ---- */

/* The leader raises its own log start last: it wishes (and tells followers) a higher one, and goes
 * where every other member of the ISR already is, those of a change that is not decided included,
 * and only while the ISR is large enough: then no replica that may lead is left out (KIP-966).
 * Nobody joins the ISR with a lower start. */

/* This node's log start, durable or on its way. known_held: a start that every replica that may
 * lead is known to have (-1: none), as the leader before has told. */
void replica_leader_set_start(struct replica_leader *l, int64_t start, int64_t known_held);
/* Does every replica that may lead have this node's start? Only then may a client be told it: a
 * former leader told the same or a lower one, and whoever leads next has a higher one or the same.
 * Once true it stays so. A start of 0 is always held. */
bool replica_leader_start_is_held(const struct replica_leader *l);
/* Raises the start towards `wish` as far as it may be now. False: not at all; else *start is what
 * the caller makes durable. */
bool replica_leader_raise_start(struct replica_leader *l, int64_t wish, int64_t *start);

/* ---- changes of the ISR ---- */

struct replica_proposal {
    int32_t leader_epoch;
    int32_t partition_epoch; /* compare-and-set; names the proposal in replica_leader_settle */
    int32_t member[REPLICA_SET_MAX];
    uint64_t broker_epoch[REPLICA_SET_MAX]; /* of each member */
    int32_t members_n;
};
/* May the node be in an ISR (registered, not fenced)? Its broker epoch as the catalogue knows it.
 */
typedef bool (*replica_eligible)(void *arg, int32_t node, uint64_t *broker_epoch);

/* The ISR that ought to be, when it differs from the one that is and no proposal is under way.
 * True: *out is under way from now on, until it is settled or another partition epoch is seen. */
bool replica_leader_propose(struct replica_leader *l, replica_eligible eligible, void *arg,
                            int64_t now_ms, struct replica_proposal *out);

enum replica_outcome {
    REPLICA_ACCEPTED, /* partition_epoch: after it */
    REPLICA_REFUSED,  /* partition_epoch: the present one */
    REPLICA_UNKNOWN,  /* no answer, or nobody to decide: it may be accepted yet */
};
void replica_leader_settle(struct replica_leader *l, int32_t proposed_at,
                           enum replica_outcome outcome, int32_t partition_epoch, int64_t now_ms);

/* When replica_leader_propose should be asked again although nothing has moved; INT64_MAX: never.
 */
int64_t replica_leader_deadline_ms(const struct replica_leader *l);

/* ---- for reports ---- */

struct replica_follower_facts {
    int32_t node;
    bool in_sync;
    int64_t end, synced;  /* -1: it has not fetched from this leader */
    int64_t caught_up_ms; /* when it was last at the leader's end; 0: never */
};
/* Facts of followers into out; returns their number (at most cap are written). */
size_t replica_leader_facts(const struct replica_leader *l, struct replica_follower_facts *out,
                            size_t cap);
void replica_leader_check_invariants(const struct replica_leader *l);

/* ---- divergence (KIP-320, KIP-595) ---- */

/* A reader's last record is of epoch last_epoch and ends at offset. found_epoch, found_end: the
 * largest epoch <= last_epoch in this log and its end (plog_epoch_end). True: the reader's log has
 * parted from this one, and is told found_epoch and found_end. */
bool replica_diverges(int32_t last_epoch, int64_t offset, int32_t found_epoch, int64_t found_end);

#endif
