/* The broker's state: four parts, and the services that they share. Each part has its own
 * directory, and touches neither the state nor the headers of the others; tests/layer enforces
 * this (docs/internals/broker.md). The files of this directory and the handlers in node/kafka
 * connect the parts. */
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
#include "broker/budgets.h"
#include "broker/coordinators/state.h"
#include "broker/flows.h"
#include "broker/idmap.h"
#include "broker/limits.h"
#include "broker/metrics.h"
#include "broker/partitions/state.h"
#include "broker/peer_call.h"
#include "broker/pending.h"
#include "broker/queues/state.h"
#include "broker/sessions/state.h"
#include "broker/watch.h"
#include "catalogue/access/principal_teams.h"
#include "group/group.h"
#include "quota/quota.h"
#include "replica/follower.h"
#include "replica/leader.h"
#include "timer/deadline.h"
#include "txn/ids.h"
#include "txn/outcomes.h"
#include "txn/post.h"
#include "txn/producer.h"
#include "txn/replay.h"
#include "usage/share.h"
#include "wire/api.h"
#include "wire/batch.h"
#include "wire/error.h"
#include "wire/header.h"
#include "wire/message.h"

struct broker;
struct catalogue_wait;

/* Messages between transaction coordinators and partitions (transactions.c). */
struct txn_posts {
    struct txn_out out;   /* sent before the step ends */
    struct txn_out taken; /* the messages being sent */
    struct bytes payload; /* scratch: those for one node, encoded */
};

/* The broker in a pair of sites (site.h). */
struct broker_site {
    bool holds_writes;      /* it may no longer be at the primary */
    int64_t lease_until_ms; /* of a standby, on the clock of boot_ms; 0: none */
    struct broker_timer hold_timer;
    struct broker_timer cut_timer; /* for the transactions that a failover has left open */
    uint64_t checkpoint_version;   /* the one that the partitions have */
    bool is_releasing;             /* a CHECKPOINT_RELEASE is in flight */
};

struct broker {
    struct broker_config config;
    char host[256];
    char log_dir[4096];              /* for DescribeLogDirs */
    int64_t free_bytes, total_bytes; /* of its volume, -1: not known yet */
    int64_t reserved_bytes;          /* of the total: neither used nor available to the node */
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
    bool flush_is_due;            /* the last step has left its writes to the next one */
    struct effects *fx;
    const struct batch_notes *notes; /* of the frame that is being handled */
    struct disk_ops ops;             /* scratch */
    struct bytes out;                /* scratch: the response being encoded */
    int64_t second_at_ms;            /* what is done once a second */
    bool second_wakes;

    /* Pending work. */
    struct deadlines timers; /* of struct broker_timer */
    struct idmap reads;      /* read id -> struct broker_read */
    uint64_t next_read_id;
    struct broker_read times_read; /* for store_times_next */
    struct peer_calls peers;
    struct txn_posts posts;
    struct idmap catalogue;            /* request id -> struct catalogue_wait */
    struct catalogue_wait *view_waits; /* answered, waiting for the view */
    uint64_t next_catalogue_id;
    struct {
        bool is_running;
        uint64_t id;
        int64_t until_ms;
        struct broker_timer timer;
    } reset; /* reset.h */

    /* This node among others. */
    uint64_t broker_epoch;  /* 0: nobody else could tell */
    int64_t lease_until_ms; /* on the clock of boot_ms */
    bool is_isolated;       /* it has no lease, and reaches no majority of the voters */

    struct broker_site site;
    struct broker_flows flows;

    /* What clients use. The four parts count into it. */
    struct account *account;
    struct principal_teams teams;
    struct share *memory; /* the bytes of all state that clients leave behind */
    struct broker_budgets budgets;

    /* The four parts. */
    struct sessions sessions;
    struct partitions partitions;
    struct coordinators coordinators;
    struct queues queues;

    struct metrics metrics;
};

/* For the hash tables that the parts create at startup. */
struct broker_seeds {
    uint64_t topic_names, topic_ids, replay, seen, quotas, logins;
};

struct effect *broker_effect(struct broker *b, enum effect_kind kind); /* appended, zeroed */
/* Completes the frame begun in b->out with `tail`, and sets its length prefix. */
struct buf *broker_frame(struct broker *b, struct slice tail);
/* A request of this node's own, with its length. */
struct buf *broker_request(struct broker *b, const struct wire_request_header *h, const void *body);
/* Such a one, which is taken, to the replica port of another node. */
struct effect *broker_peer_send(struct broker *b, const struct view_node *to, struct buf *request);
static inline uint64_t broker_random(struct broker *b)
{
    return random_next(&b->rng);
}

#endif
