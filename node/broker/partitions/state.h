/* The state of topics and partitions: appends, reads, replication, compaction and repair. Appends
 * and reads belong to their callers, and are linked into the queues of partitions while they wait.
 */
#ifndef BROKER_PARTITIONS_STATE_H
#define BROKER_PARTITIONS_STATE_H

#include "base/arena.h"
#include "base/map.h"
#include "broker/idmap.h"
#include "broker/partitions/once/once_state.h"
#include "broker/partitions/once/reused_state.h"
#include "broker/partitions/usage_state.h"
#include "broker/pending.h"
#include "catalogue/fitness.h"
#include "timer/deadline.h"
#include "txn/producer_holders.h"

#include <sys/queue.h>

struct fetch_work;
struct partition;
struct produce_part;

/* The partitions' side of transactions. */
struct partition_txns {
    struct idmap questions; /* requests for permits (txn_gate.c) */
    struct deadlines questions_due;
    uint64_t next_question, asked;
    struct marker_wait *marker; /* owned; not yet replicated (txn_markers.c) */
    size_t markers_n, markers_cap;
    bool markers_moved; /* some may be replicated now */
};

/* Requests of one kind to the catalogue (history_start.c, deferred_sync.c). */
struct catalogue_reports {
    bool due;  /* some partition may need one */
    bool sent; /* a request is with the catalogue */
    int64_t again_ms;
};

/* Comparisons of logs between replicas (compare_ask.c, compare_serve.c, orphans.c). */
struct comparisons {
    LIST_HEAD(, compare_call) calls; /* owned; pending */
    size_t calls_n;
    int64_t expire_ms;          /* of the next search for waits that are over; 0: none waits */
    bool yield_due, yield_sent; /* REQUEST_YIELD may be needed; one is with the catalogue */
    int64_t yield_again_ms;
    bool orphans_due; /* a replica that was moved away may wait for its leader's consent */
    int64_t orphans_again_ms;
};

/* The question to all coordinators at the start (positions_ask.c). */
struct positions_inquiry {
    struct positions_call *call; /* owned; one for each partition of the groups' topic */
    int32_t calls_n, missing;
    int64_t again_ms, until_ms;
    bool ended;
};

struct partitions {
    const struct coordinator_hooks *hooks;
    const struct queue_hooks *queue_hooks;
    struct map topics_by_name; /* -> struct topic_row */
    struct map topics_by_id;
    bool has_view;             /* the first one has been applied */
    bool registered;           /* the view knows this run of the node */
    uint64_t orphan_replicas;  /* on the disk, and not assigned to this node (orphans.h) */
    struct cleaner *cleaner;   /* owned */
    struct repairs *repairs;   /* owned */
    struct scrubber *scrubber; /* owned */
    struct tiering *tiering;   /* owned */
    struct redactor *redactor; /* owned */
    int64_t groups_topic_ms;   /* when waiting.c may next have that topic created */
    unsigned pool_checks_n;    /* ranges that the pool is verifying */

    /* Erasures (erase.c). */
    struct eraser *eraser;                     /* owned */
    struct erase_confirmations *confirmations; /* owned */
    int64_t erase_wake_ms;
    bool erase_rewrites;   /* a segment is being rewritten; one at a time */
    bool erase_taken_back; /* a replica has lowered its progress since the last look */

    /* Both lists are empty between steps. */
    struct partition *changed; /* partition_note */
    struct fetch_work *dirty;  /* reads to resume */

    /* Batches in progress, and what is remembered of those that were stored. */
    struct partition *room_first, *room_last; /* whose next batch waits for space in the store */
    struct idmap judging;                     /* job ID -> struct produce_part */
    uint64_t next_job_id;
    struct admit_scratch *scratch; /* broker_scratch */
    struct txn_replay *replay;     /* owned; one for all partitions */
    uint64_t next_replay_id;
    struct share *signatures; /* owned; replay-memory (topic_memory.h) */
    LIST_HEAD(, topic_signatures) signed_topics;
    uint64_t replay_refusals; /* batches */
    struct txn_usage producers;
    struct once_state once;
    struct reused_recent reused;
    struct partition_txns txn;
    struct partition *unnoted; /* written to since their producer state was saved */
    int64_t expire_at_ms;      /* of the next search for idle producers */
    int64_t unled_until_ms;    /* until then, batches that came before a leadership are retried */

    /* Following other nodes. */
    struct fetcher *fetchers;
    bool fetchers_dirty;        /* within a step: some may have something to send */
    int64_t copy_paid_us;       /* what copies have fetched is within the rate from then on */
    uint32_t copy_slowdown;     /* broker_set_move_slowdown */
    struct arena replica_arena; /* scratch for one response of a leader */

    /* Leading other nodes. */
    size_t led_replicated;     /* partitions that this node leads and others follow */
    struct isr_wish *isr_wish; /* owned; the first isr_sent are with the catalogue */
    size_t isr_wishes, isr_wish_cap, isr_sent;
    int64_t isr_sweep_ms; /* of the next search for lagging followers */
    struct exclusions exclusions;
    struct catalogue_reports history, deferrals;
    struct comparisons comparisons;
    struct positions_inquiry positions;

    /* Queues (unfinished.c, superseded.c). */
    int64_t queues_listed_ms; /* those that were stored before this time have been opened */
    bool needs_queue_list;
    int64_t limits_send_ms; /* when followers get all limits of compaction again */

    struct usage_state usage;
    struct storage_rounds *storage;  /* owned; NULL: no team has had a limit (team_storage.h) */
    uint64_t storage_definitions;    /* view_definitions_version, when the limits were read */
    struct broker_timer stores_look; /* erase_stores.c */
};

#endif
