/* The broker's state for topics and partitions, and functions to look them up. */
#ifndef BROKER_PARTITIONS_PARTITION_H
#define BROKER_PARTITIONS_PARTITION_H

#include "broker/committed_call.h"
#include "broker/state.h"
#include "log/place.h"
#include "policy/partitioner.h"

#include <sys/queue.h>

/* The attempts to write to a linked topic before its promotion (links/early_producers.h). */
struct early_producers {
    bool has_tried;
    int64_t first_ms, last_ms;
    char principal[96], client_id[64]; /* of the last attempt, cut to fit */
};

struct topic_row {
    const struct view_topic *view; /* of the current view */
    struct topic_id id;
    struct slice name;            /* owned copy */
    bool closed;                  /* no contract in a governed namespace: no writes */
    struct partition **partition; /* owned array of owned rows, by partition number */
    int32_t partitions_n;
    struct topic_counters counters;
    struct key_layout layout; /* of `view` */
    struct layout_history earlier_layouts;
    int64_t spared_from_ms; /* start of spared_told's minute (BROKER_SPARED_A_MINUTE) */
    uint32_t spared_told;
    struct rule_counts *rule_counts;     /* owned; NULL: no rule has been violated */
    int64_t record_limit_bytes;          /* the contract's, when last compared with the node's */
    struct txn_once_topic once;          /* of its local replicas (topic_memory.h) */
    struct once_summary *once_summary;   /* owned; with once.replay: topic and several partitions */
    struct topic_signatures *signatures; /* as `once`; NULL: none is remembered */
    int64_t once_full_ms, once_logged_ms; /* last time once-memory was full; 0: never */
    bool wants_deferral;                  /* deferred_sync.h */
    uint64_t ended_deferral;              /* the version of the last one that was given up */
    uint64_t described_in;                /* request row that already lists it; avoids duplicates */
    struct early_producers early;
    struct team_storage *storage; /* NULL: no limit applies to it (team_storage.h) */
    int64_t longest_retention_ms; /* view_longest_retention_ms */
    /* Of a retry or dead-letter topic, at its group's coordinator (waiting_survey.c). */
    struct {
        uint64_t number;        /* of the newest survey or notice */
        int64_t empty_until_ms; /* it counts as empty before then */
    } surveyed;
};

struct produce_queue {
    struct produce_part *first, *last;
};

/* What has changed in a partition. The code that makes a change only records it. waiters.c
 * notifies the waiters after the event has been processed. */
enum partition_change {
    CHANGED_LOG = 1 << 0,       /* the written, stable or start offset */
    CHANGED_WATERMARK = 1 << 1, /* the high watermark has risen */
    CHANGED_START = 1 << 2,     /* the log start reported to clients or the leader */
    CHANGED_WISH = 1 << 3,      /* followers must raise their log start */
    CHANGED_ROLE = 1 << 4,      /* the leader epoch */
    CHANGED_ISR = 1 << 5,
    CHANGED_HEAD = 1 << 6, /* the batch at the head of the admission queue may proceed */
    CHANGED_TIER = 1 << 7, /* a read of tiered records may succeed now */
};

enum partition_role {
    ROLE_NONE, /* no leader that this node could follow */
    ROLE_LEADER,
    ROLE_FOLLOWER,
};

/* What was read from a partition's log is valid as long as this is the same. */
struct partition_version {
    int32_t leader_epoch;
    uint32_t generation; /* plog_generation */
};

/* For a retry topic: the first record that was not yet due at the last lookup in the log. */
struct partition_waiting {
    int64_t offset, appended_ms; /* appended_ms 0: no such record is known */
    int64_t found_ms;            /* all earlier records were appended by this time */
    struct partition_version version;
};

/* Progress of the repair of a damaged replica (repair.c). */
struct partition_repair {
    int64_t found_ms;     /* when damage was last found, or an intact replica was last known */
    int64_t again_ms;     /* earliest time of the next attempt */
    int64_t at;           /* the attempt continues with the damage above this offset */
    int64_t hand_over_ms; /* earliest time to offer the leadership to another replica */
    /* If not 0, the log up to adopt_until is being replaced by another replica's, because that
     * replica has compacted away what this one still needs. adopt_at is the progress so far. */
    int64_t adopt_until, adopt_at, adopt_cleaned;
    int64_t recheck_next; /* end of the last rechecked range; 0: none */
    const char *why;      /* static string: what the repair is waiting for */
    uint32_t attempts;
    bool rechecked;    /* in this attempt */
    bool no_overwrite; /* overwriting the damage has failed */
};

/* Offsets [from, to) in which unread.c has found no record for consumers. */
struct partition_gap {
    int64_t from, to;
    struct partition_version version;
};

/* Consecutive batches in which validation has found no record with headers. */
struct partition_headerless {
    int64_t from, to;
    struct partition_version version;
};

/* In a quarantine: the last call that brought records (quarantine.c). */
struct partition_sender {
    int32_t partition, leader_epoch; /* of the partition that rejected them */
    int32_t correlation_id;
    bool is_queue;    /* its epochs are of another topic than those of a retry topic */
    int64_t until_ms; /* it is forgotten then */
};

/* In a retry or dead-letter topic: an offset that the coordinator of a reader has reported. */
struct partition_committed {
    int64_t offset, heard_ms;
    struct partition_version version;
};

/* In such a topic: the group's coordinator knows that records below `end` wait. */
struct partition_reported {
    int64_t end;
    struct partition_version version;
};

struct partition_kept {
    struct partition_committed committed[RETRY_READERS];
    struct plog_place place; /* of the first kept record */
};

/* On a leader: what retention waits for, on behalf of queues (unfinished.h). */
struct partition_unfinished {
    int64_t doubted_ms; /* a queue that was stored by then may not be open */
    int64_t asked_ms;   /* since when a list of the queues has been needed; 0: it is not */
    /* Retention is about to delete the records below expiring_end. Those from expiring_from on
     * become dead letters if they are begun. */
    int64_t expiring_from, expiring_end;
    bool ends_locks;                       /* also those that a worker holds */
    int64_t awaited_end, awaited_since_ms; /* the oldest deletion that still waits; 0: none */
};

/* What compaction waits for, on behalf of queues (superseded.h). */
struct partition_superseded {
    int64_t blocked_since_ms;   /* on a leader: when it gave up a round; 0: the last one finished */
    int64_t again_ms;           /* the earliest time of the next round */
    int64_t below, purge_below; /* the followers' limits, as last sent or received */
};

/* The time of the first kept record, remembered to spare the disk (quarantine_report.c). */
struct partition_oldest {
    int64_t offset, time_ms;
    struct partition_version version;
};

/* In a quarantine: offsets [from, to) have no record, except ones with reused IDs. */
struct partition_reused {
    int64_t from, to;
    struct partition_version version;
};

/* The request with which a leader gives up the partition (enum yield_cause). */
struct standing_yield {
    enum yield_cause cause;
    int32_t node, last_epoch;
    uint64_t broker_epoch;
    int64_t offset;
};

/* What comparisons of logs have shown in one leader epoch. */
struct standing_term {
    int32_t leader_epoch;
    bool may_truncate;     /* on a follower: the leader has agreed */
    int64_t wait_until_ms; /* on the elected node: it waits for comparisons; 0: it does not */
    uint64_t agreed;       /* a bit for each replica, by its position */
    bool disputed;         /* a replica has a longer log, but cannot lead yet */
    int32_t agreed_in;     /* after a loss of power: the partition epoch of `agreed` */
    bool saw_empty;        /* likewise: a replica has no log, so it may have lost its disk */
    bool saves_log;        /* on the elected node: before it begins again at the tiered end */
    struct standing_yield yield;
};

/* How far this replica's log can be relied on (standing.h). */
struct partition_standing {
    bool unproven; /* no other replica has confirmed it since the node started */
    /* It lacks records that had been read by that leader epoch (positions_ask.h). */
    bool outdated;
    int32_t outdated_epoch;
    struct standing_term term;
};

/* What the site's checkpoint means for a replica (standby/checkpoint_hold.h). */
struct partition_checkpoint {
    bool holds;          /* readers wait for the transactions with markers from `end` on */
    bool is_pending;     /* the decision of a failover has not been applied here yet */
    bool has_readers;    /* a consumer has been held since `end` last moved */
    int64_t stable, end; /* as in struct checkpoint_partition */
    int64_t first_held;  /* those transactions have no record below this either */
    /* On a leader of the groups' topic: the primary's log start, and an earlier one that is
     * followed when `end` has reached start_end. */
    int64_t wanted_start, start, start_end;
    /* The log is copied again, and holds readers at again_from until it has reached again_end. */
    bool must_copy_again;
    int64_t again_from, again_end;
    struct checkpoint_tail *tail; /* owned; on a leader that reads beyond the checkpoint */
};

/* One replica on this node. Any file may read its members, but each group is written only by its
 * owner: a directory, or a file with its header. Other files call the owner's functions, and
 * tests/layer/owners.py checks that.
 *
 * Each group says what happens to it when the leader epoch or this node's role changes (role.c),
 * and when the log is truncated or emptied (cut.h). Around a cut, a standby's leader gives up its
 * whole role, and a restore only the leadership and the tier. */
struct partition {
    /* Which replica this is.
     * Owner: topics.c
     * New leader: `view` is that of the new view.
     * Cut: no change. */
    struct topic_row *topic;
    int32_t index;
    const struct view_partition *view;
    struct plog *log;
    bool is_local_only; /* of a borrowed directory without a store: the tier is ignored */

    /* The role.
     * Owner: role.c
     * New leader: it ends, and the view gives the next one.
     * Cut: it is the same afterwards, and so is the epoch. */
    enum partition_role role;
    int32_t leader_epoch; /* of the role */
    bool replicated;      /* this is the leader, and it has followers */
    int32_t known_leader; /* in leader_epoch; -1: none */
    int32_t known_partition_epoch;
    bool handed_over; /* the leader of the previous epoch had not failed */

    /* The leadership.
     * Owner: lead.c
     * New leader: it ends, and begins anew if this node leads.
     * Cut: it ends before, and begins anew afterwards. */
    struct replica_leader *lead; /* owned; only on the leader */
    int64_t led_since_ms;        /* on the leader */
    int64_t link_session; /* the one that may append in this leader epoch (linked.c); 0: none */

    /* Comparisons with other replicas.
     * Owner: standing.c
     * New leader: `term` begins anew with the epoch.
     * Cut: no change. */
    struct partition_standing standing;

    /* The high watermark.
     * Owner: offsets.c
     * New leader: this replica's stays, and the former leader's is forgotten.
     * Cut: it falls to the stable offset. That of a follower's emptied log moves to the new
     * start. */
    int64_t high_watermark; /* as this node knows it; on a leader, never above the stable offset */
    int64_t leader_high_watermark; /* on a follower: as last reported by the leader; -1: not yet */

    /* The local start.
     * Owner: start.c
     * New leader: start_wish begins again at the log's start. start_held does not fall.
     * Cut: likewise, except that a resync can lower start_held. */
    /* On a leader, the offset to which followers must raise theirs; the leader raises its own last.
     * On a follower, the value last reported to the leader. */
    int64_t start_wish;
    int64_t start_noted; /* start_told at the last check */
    int64_t start_held;  /* log start known on every possible leader; -1: unknown */

    /* Deferred syncs.
     * Owner: deferred_sync.c
     * New leader: no change.
     * Cut: no change. The bound is then too high, which is safe. */
    int64_t deferred_end; /* no record from here on is stable before its sync */

    /* Following a leader.
     * Owner: follow.c
     * New leader: all is cleared, and the partition moves to that node's fetcher.
     * Cut: the partition is barred until the cut is stable. */
    struct fetcher *fetcher; /* for the leader's node; has a list of partitions */
    struct partition *fetch_prev, *fetch_next;
    bool barred;   /* no fetch until the whole log is stable: may need truncating */
    bool unsynced; /* fetched records are not stable yet */
    bool asked;    /* in the leader's session, or in the Fetch that starts one */
    bool stale;    /* on the fetcher's list of partitions with changes to send */
    LIST_ENTRY(partition) stale_link;
    int64_t fetch_again_ms;  /* earliest time of the next fetch; 0: no pause */
    uint32_t fetch_failures; /* consecutive */

    /* What the follower has sent.
     * Owner: fetcher_request.c
     * New leader: it is ignored until `asked` is set again.
     * Cut: no change. Responses are ignored while told_end is not the log's end. */
    int32_t asked_in;              /* correlation ID of the first Fetch that reflects told_end */
    int64_t told_end, told_synced; /* end and stable offset last sent to the leader */

    /* The rate of a reassignment's copy.
     * Owner: fetcher_copy.c
     * New leader: the rounds begin again.
     * Cut: no change. */
    int64_t copy_from, copy_to; /* this round's range; -1: none yet */
    bool copy_free;             /* that range is no longer held */

    /* Reads from a follower.
     * Owner: kafka/fetch_nearest.c
     * New leader: no change.
     * Cut: no change. */
    int64_t readers_until_ms; /* consumers may read from this replica until then */

    /* The state of producers, and its note in the journal.
     * Owner: rebuild.c
     * New leader: it stays, because followers keep it too.
     * Cut: it loses the removed batches or is loaded again, and a new note is written. */
    struct txn_producers *producers;
    /* Damage prevented the producer and transaction state from being loaded. Until it is loaded,
     * the replica does not lead and writes no note. */
    bool incomplete;
    /* If not 0, that state was loaded without the lost records, while this many offsets were
     * damaged. No note is written, and the state is reloaded when fewer are damaged. */
    int64_t gapped;
    int64_t noted_offset; /* producer state is saved up to here */
    uint64_t since_note_bytes, note_after_bytes;
    int64_t appended_ms; /* last append */
    bool unnoted;        /* on the broker's list of partitions with bytes since the note */
    struct partition *unnoted_next;

    /* The replay memory.
     * Owner: rebuild.c
     * New leader: it stays, because followers keep it too.
     * Cut: it forgets the removed signatures, or is filled again under a new ID. */
    uint64_t replay_id;            /* its ID in the replay memory */
    int64_t replay_window_ms;      /* 0: not governed */
    int64_t replay_blind_until_ms; /* replay memory incomplete: reject until then */
    int64_t signed_until_ms;       /* its last signature is remembered until then */
    int64_t unsigned_from; /* no batch of the log from this offset on has a signature to remember */

    /* The latest batches that the index of IDs need not decompress.
     * Owner: produce.c
     * New leader: their version is outdated.
     * Cut: likewise. */
    struct partition_headerless headerless;

    /* Transactions.
     * Owner: transactions/
     * New leader: they stay, because followers keep them too.
     * Cut: they lose the removed batches and markers, or are loaded again. */
    struct txn_outcomes *outcomes; /* owned; NULL: no transaction seen */

    /* Deduplication.
     * Owner: once/
     * New leader: `once` stays. A former leader frees `keys` when its log next moves.
     * Cut: `once` forgets the removed IDs, and `keys` is freed. */
    struct once_memory *once; /* owned; when its contract has `once` */
    struct once_memory *keys; /* owned; on a leader that has received idempotency keys */

    /* Deferred batches.
     * Owner: sequence.c
     * New leader: no change.
     * Cut: no change. */
    int64_t put_off_ms;    /* when a batch was last deferred; later ones are too */
    int16_t put_off_error; /* the error that deferred batches get */

    /* Batches that are not appended yet.
     * Owner: produce.c
     * New leader: they fail with NOT_LEADER_OR_FOLLOWER.
     * Cut: likewise at a standby. A restore cuts for the first batch, and all of them stay. */
    struct produce_queue admission; /* first in, first out */

    /* Waiting for room in the store.
     * Owner: produce_room.h
     * New leader: the partition leaves the list.
     * Cut: likewise at a standby. */
    bool waits_room; /* on the broker's list of partitions that wait for the store */
    struct partition *room_next;

    /* Batches that wait for their acknowledgement.
     * Owner: produce_ack.c
     * New leader: those that cannot be acknowledged at once fail with NOT_LEADER_OR_FOLLOWER.
     * Cut: likewise at a standby. A restore cuts before it has appended anything. */
    struct produce_queue ack;       /* acks=all: appended batches and their duplicates */
    struct produce_queue ack_local; /* acks=1: appended batches and their duplicates */

    /* The order of a quarantine's calls.
     * Owner: quarantine.c
     * New leader: no change.
     * Cut: no change. */
    struct partition_sender sender;

    /* Waiting fetches.
     * Owner: fetch_wait.c
     * New leader: they are checked again.
     * Cut: they drop what they have found (fetch_read.c). */
    LIST_HEAD(, fetch_part) waiters;

    /* Fetch sessions that have everything. They add and remove themselves (broker/watch.h).
     * Owner: kafka/fetch_response.c
     * New leader: they are woken.
     * Cut: they are woken on a leader. */
    struct partition_watches watches;

    /* DeleteRecords that wait for the journal.
     * Owner: deletes.c
     * New leader: they fail with NOT_LEADER_OR_FOLLOWER.
     * Cut: likewise at a standby. */
    struct delete_part *deletes;

    /* Resets of writ dev.
     * Owner: emptying.c
     * New leader: no change.
     * Cut: no change. */
    int64_t emptied_offset; /* the log's end at the last reset; 0: there was none */
    bool is_emptying;       /* the records below it are not yet deleted and forgotten */

    /* A cache of the next retry that is due.
     * Owner: retry_delay.c
     * New leader: its version is outdated.
     * Cut: likewise. */
    struct partition_waiting waiting;

    /* A cache of offsets without records.
     * Owner: unread.c
     * New leader: its version is outdated.
     * Cut: likewise. */
    struct partition_gap gap;

    /* Which records are kept.
     * Owner: kept_records.c
     * New leader: its versions are outdated.
     * Cut: likewise. */
    struct partition_kept kept;

    /* What the group's coordinator knows of waiting records.
     * Owner: waiting.c
     * New leader: its version is outdated.
     * Cut: likewise. */
    struct partition_reported reported;

    /* Retention of the records that queues have not finished.
     * Owner: unfinished.c
     * New leader: it begins anew if this node leads.
     * Cut: likewise. */
    struct partition_unfinished unfinished;

    /* Compaction of such records.
     * Owner: superseded.c
     * New leader: no change.
     * Cut: no change. */
    struct partition_superseded superseded;

    /* A cache of the age of kept records.
     * Owner: broker/quarantine_report.c
     * New leader: its version is outdated.
     * Cut: likewise. */
    struct partition_oldest oldest;

    /* A cache of the quarantined records that need nobody's attention.
     * Owner: once/reused_expiry.c
     * New leader: its version is outdated.
     * Cut: likewise. */
    struct partition_reused reused;

    /* Compaction.
     * Owner: cleaner.c
     * New leader: no change.
     * Cut: no change. */
    int64_t standby_offset, standby_until_ms; /* the standby has fetched here */
    int64_t clean_again_ms; /* retry time after a failed compaction; 0: no failure */

    /* Repairs.
     * Owner: repair/
     * New leader: no change.
     * Cut: no change. It is cleared later if no damage is left. */
    struct partition_repair repair;

    /* Erasures.
     * Owner: erasure/
     * New leader: no change.
     * Cut: no change. Records that are copied again are checked as they arrive. */
    struct erase_pass *erase_pass;           /* owned; NULL: none is under way (erase_state.h) */
    struct erased_at_source *erased_by_name; /* owned; of a linked topic (erase_arrival.c) */
    bool is_rewritten; /* an erasure is rewriting a segment, so compaction waits */

    /* A standby's checkpoint.
     * Owner: standby/
     * New leader: `tail` and the delayed start are dropped.
     * Cut: likewise on a standby's leader. first_held is cleared if it is beyond the end, and
     * emptying the log clears must_copy_again. */
    struct partition_checkpoint checkpoint;

    /* Tiered storage.
     * Owner: tier/
     * New leader: `tier` is freed, and created anew if this node leads. The rest stays.
     * Cut: likewise. */
    struct tier_leader *tier; /* owned; on the leader of a tiered partition */
    bool awaits_tier;         /* it is in the list of those whose readers wait for a block */
    LIST_ENTRY(partition) tier_link;
    struct {
        int64_t end;             /* this node needs the space of the records below it; 0: none */
        int64_t start, moved_ms; /* the local start, and since when it has not moved towards it */
    } drop;                      /* tier/space.c */

    /* Attachments.
     * Owner: objects/
     * New leader: `objects` is freed, and loaded anew if this node leads.
     * Cut: likewise at a standby. The next sweep scans the whole log. */
    struct object_keeper *objects; /* owned; on the leader of an object index */
    uint64_t object_scans;         /* sweeps that have begun to scan it (attachments/sweep.h) */

    /* The group coordinator.
     * Owner: broker/coordinators/
     * New leader: it resigns, and the new leader loads the log.
     * Cut: likewise at a standby. */
    struct coordinator *coordinator; /* on a leader of the internal topic */

    /* Queues.
     * Owner: broker/queues/
     * New leader: they are closed, and the new leader opens them on demand.
     * Cut: likewise at a standby. None is served during a refill. */
    struct led_queue *queues; /* of the groups that take its records, on a leader */

    /* Usage.
     * Owner: usage.c
     * New leader: `leads` follows the role.
     * Cut: the size is measured again when the log next moves. */
    struct partition_usage usage;

    /* Changes that the waiters have not seen yet.
     * Owner: partition.h
     * New leader: CHANGED_ROLE is recorded.
     * Cut: likewise on a leader. */
    unsigned changed; /* partition_change bits; not 0: on b->partitions.changed */
    struct partition *changed_next;
};

static inline void partition_note(struct broker *b, struct partition *p,
                                  enum partition_change change)
{
    if (!p->changed) {
        p->changed_next = b->partitions.changed;
        b->partitions.changed = p;
    }
    p->changed |= change;
}

/* Returns the recorded changes, and forgets them. */
static inline unsigned partition_take_changes(struct broker *b, struct partition *p)
{
    unsigned changes = p->changed;
    struct partition **at = &b->partitions.changed;
    if (!changes)
        return 0;
    while (*at != p)
        at = &(*at)->changed_next;
    *at = p->changed_next;
    p->changed = 0;
    return changes;
}

static inline struct partition_version partition_version(const struct partition *p)
{
    return (struct partition_version){p->leader_epoch, plog_generation(p->log)};
}

/* Has the partition had neither another leader nor a cut since it had this version? */
static inline bool partition_has_version(const struct partition *p, struct partition_version v)
{
    return v.leader_epoch == p->leader_epoch && v.generation == plog_generation(p->log);
}

static inline struct partition_tier partition_tier_row(const struct partition *p)
{
    return view_tier(p->topic->view, p->index);
}

/* The first offset that is not deleted. It is plog_start_offset unless the partition has used the
 * tier, and may then be lower or higher (docs/internals/history.md). */
static inline int64_t partition_start(const struct partition *p)
{
    if (!p->topic->view->tier)
        return plog_start_offset(p->log);
    struct partition_tier row = partition_tier_row(p);
    return row.version > 0 && !p->is_local_only ? row.start : plog_start_offset(p->log);
}

/* Transaction markers of this partition may have become durable. */
static inline void partition_recheck_markers(struct broker *b, const struct partition *p)
{
    b->partitions.txn.markers_moved |= p->outcomes != NULL;
}

/* For looking into stored batches; made when first needed. */
static inline struct admit_scratch *broker_scratch(struct broker *b)
{
    if (!b->partitions.scratch)
        b->partitions.scratch = admit_scratch_new();
    return b->partitions.scratch;
}

struct topic_row *topic_by_name(const struct broker *b, struct slice name);
struct topic_row *topic_by_id(const struct broker *b, const uint8_t id[16]);
/* Lookup for clients: excludes soft-deleted topics. */
struct topic_row *topic_by_id_live(const struct broker *b, const uint8_t id[16]);
/* Returns the partition that a message refers to, if this node leads it. Includes soft-deleted
 * topics, because they may be restored. */
struct partition *txn_led(const struct broker *b, const struct wire_txn_post *post);
/* Returns the partition if this node leads it, or NULL with the Kafka error in *error. */
struct partition *partition_find(const struct broker *b, struct topic_row *t, int32_t index,
                                 int16_t *error);
/* Applies Kafka's fencing rules (KIP-320). Returns 0, FENCED_LEADER_EPOCH or
 * UNKNOWN_LEADER_EPOCH. An epoch of -1 skips the check. */
int16_t partition_check_epoch(const struct partition *p, int32_t epoch);

#endif
