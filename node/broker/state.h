/* The broker's data, for the files of this room and for handlers (kafka). What a file does for
 * others stands in the header of its name.
 *
 * Who owns what: struct broker owns every row below. A connection owns the order of its requests; a
 * request row owns its frame and an arena with everything decoded from it and prepared for its
 * answer. Work in other rooms (disk, pool, catalogue) is remembered by id in an idmap; rows wait in
 * lists of the partition they wait for, and leave them before they are freed. */
#ifndef BROKER_STATE_H
#define BROKER_STATE_H

#include "access/seen.h"
#include "base/arena.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/map.h"
#include "base/mem.h"
#include "base/random.h"
#include "broker/broker.h"
#include "broker/idmap.h"
#include "broker/limits.h"
#include "broker/metrics.h"
#include "broker/once_state.h"
#include "broker/peer_call.h"
#include "broker/pending.h"
#include "group/group.h"
#include "quota/quota.h"
#include "replica/follower.h"
#include "replica/leader.h"
#include "timer/deadline.h"
#include "txn/ids.h"
#include "txn/outcomes.h"
#include "txn/producer.h"
#include "txn/replay.h"
#include "wire/api.h"
#include "wire/batch.h"
#include "wire/error.h"
#include "wire/header.h"
#include "wire/message.h"

struct broker;
struct catalogue_wait;
struct cleaner;
struct coordinator;
struct fetch_work;
struct fetcher;
struct isr_wish;
struct logins;
struct partition;
struct produce_part;
struct repairs;
struct request_row;
struct scrubber;
struct transactions;

struct node_left {
    int32_t id;
    int64_t ms; /* when, by now_ms */
};

/* A name that a client asked for, and that no topic has (vain.c). */
struct unknown_topic {
    uint64_t name;   /* its hash */
    int64_t told_ms; /* 0: the place is free */
};

/* A denied write that the ledger was told of recently (kafka/denied.c). */
struct denial {
    uint64_t principal, what; /* hashes */
    int64_t told_ms;          /* 0: the place is free */
    uint32_t untold;          /* repetitions since then */
};

struct broker {
    struct broker_config config;
    char host[256];
    char log_dir[4096];              /* for DescribeLogDirs */
    int64_t free_bytes, total_bytes; /* of its volume, -1: not known yet */
    struct disk *disk;               /* borrowed */
    struct store *store;
    const struct view *view; /* owned reference; NULL before the first EVENT_VIEW */
    uint64_t rng;
    bool failed; /* EFFECT_FATAL was given */

    int64_t woke_ms; /* when this process last went on after it had stood still; 0: never */

    /* The running step. */
    int64_t now_ms;  /* only runs */
    int64_t time_ms; /* of the day, for what is written down and what outlives a process */
    int64_t early_ms, late_ms;    /* what it may be while the clock is in doubt; else the same */
    struct group_time group_time; /* the same, for the coordinators */
    int64_t boot_ms;              /* CLOCK_BOOTTIME */
    bool timed;                   /* there was a step */
    struct effects *fx;
    struct disk_ops ops;       /* scratch */
    struct bytes out;          /* scratch: the response being encoded */
    struct partition *changed; /* partition_note; empty between steps, as is: */
    struct fetch_work *dirty;  /* reads to look at again */
    int64_t second_at_ms;      /* what is done once a second */
    bool second_wakes;

    /* Pending work. */
    struct deadlines timers; /* of struct broker_timer */
    struct idmap reads;      /* read id -> struct broker_read */
    uint64_t next_read_id;
    struct broker_read times_read; /* for store_times_next */
    struct peer_calls peers;

    /* This node among others. */
    uint64_t broker_epoch;                    /* 0: nobody else could tell */
    bool registered;                          /* the view knows this life of the node */
    int64_t lease_until_ms;                   /* on the clock of boot_ms */
    struct node_left left[BROKER_LEFT_NODES]; /* nodes that stopped serving, the last ones */
    size_t left_at;                           /* the next place in it */

    /* Connections and requests. */
    struct idmap conns;
    struct access_seen *seen; /* owned: what they did */
    uint64_t seen_kept;       /* access_seen_moves when it was written last, and when that was */
    int64_t seen_kept_ms;
    struct idmap rows; /* active requests by id */
    struct request_row *free_rows;
    size_t free_rows_n;
    uint64_t next_row_id;
    struct logins *logins; /* owned */
    const void
        *credentials; /* view_credentials_id of the view by which connections were looked at */
    struct deadlines deadlines;
    struct quota_book *quotas; /* owned; made of so many documents, the newest of this version: */
    size_t quotas_n;
    uint64_t quotas_newest;
    struct deadlines rests;            /* of connections that have used up their quota */
    struct idmap catalogue;            /* request id -> struct catalogue_wait */
    struct catalogue_wait *view_waits; /* answered, waiting for the view */
    uint64_t next_catalogue_id;
    size_t sessions_n, sessions_bytes; /* fetch sessions of consumers */

    /* Topics and partitions. */
    struct map topics_by_name; /* -> struct topic_row */
    struct map topics_by_id;
    uint64_t orphan_replicas;  /* on the disk, and the view does not know their topic */
    struct cleaner *cleaner;   /* owned */
    struct repairs *repairs;   /* owned */
    struct scrubber *scrubber; /* owned */

    /* Batches on their way, and what is remembered of those that were stored. */
    struct partition *room_first, *room_last;    /* whose next batch waits for room in the store */
    struct idmap judging;                        /* job id -> struct produce_part */
    struct produce_part *pool_first, *pool_last; /* wait for room in the pool */
    uint64_t next_job_id;
    struct admit_scratch *scratch; /* broker_scratch */
    struct txn_replay *replay;     /* owned; one for all partitions */
    uint64_t next_replay_id;
    struct once_state once;
    struct partition *unnoted; /* with bytes since the note of their producers */
    int64_t expire_at_ms;      /* when silent producers are looked for again */
    int64_t unled_until_ms; /* until then batches that came too early for a leadership come again */

    /* Following others. */
    struct fetcher *fetchers;
    bool fetchers_dirty;        /* within a step: some may have something to send */
    int64_t copy_paid_us;       /* what copies have fetched is within the rate from then on */
    struct arena replica_arena; /* scratch of one answer of a leader */

    /* Leading others. */
    size_t led_replicated;     /* partitions that it leads and others follow */
    struct isr_wish *isr_wish; /* owned; the first isr_sent are with the catalogue */
    size_t isr_wishes, isr_wish_cap, isr_sent;
    int64_t isr_sweep_ms; /* when lagging followers are looked for again */

    /* Consumer groups. */
    struct coordinator *coordinators; /* owned */
    bool groups_dirty;                /* some have something to do */
    int64_t groups_require_ms;  /* when the catalogue is asked for min.insync.replicas 2 of their
                                 * topic; INT64_MAX: never */
    struct group_out group_out; /* answers of one call; empty between calls */
    struct group_stats groups_gone; /* counters of coordinators that ended */

    struct transactions *txn; /* owned: txn_state.h */

    /* For handlers (the room kafka). */
    struct txn_ids ids;
    struct request_row *ids_first, *ids_last; /* InitProducerId requests that wait for a block */
    struct unknown_topic unknown[BROKER_UNKNOWN_TOPICS];
    struct denial denial[BROKER_DENIALS];

    struct metrics metrics;
};

struct effect *broker_effect(struct broker *b, enum effect_kind kind); /* appended, zeroed */
/* Completes the frame begun in b->out with `tail`, and sets its length prefix. */
struct buf *broker_frame(struct broker *b, struct slice tail);
/* A request of this node's own, with its length. */
struct buf *broker_request(struct broker *b, const struct wire_request_header *h, const void *body);
/* Such a one, which is taken, to the replica port of another node. */
struct effect *broker_peer_send(struct broker *b, const struct view_node *to, struct buf *request);
/* For looking into stored batches; made when first needed. */
static inline struct admit_scratch *broker_scratch(struct broker *b)
{
    if (!b->scratch)
        b->scratch = admit_scratch_new();
    return b->scratch;
}
static inline uint64_t broker_random(struct broker *b)
{
    return random_next(&b->rng);
}

#endif
