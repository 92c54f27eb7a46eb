/* The inside of the runtime: the data thread's state. runtime.c builds and stops it, turn.c runs
 * it, metrics.c describes it. */
#ifndef RUNTIME_INTERNAL_H
#define RUNTIME_INTERNAL_H

#include "base/metrics.h"
#include "disk/compaction_thread.h"
#include "disk/reader.h"
#include "disk/writer.h"
#include "net/net.h"
#include "runtime/pool.h"
#include "runtime/runtime.h"

enum message_kind {
    MESSAGE_DISK_DONE,
    MESSAGE_JUDGED,
    MESSAGE_WORKED,
    MESSAGE_READ_DONE,
    MESSAGE_TIER_DONE,
    MESSAGE_WARMED, /* id: the connection */
    MESSAGE_VIEW,
    MESSAGE_ANSWER,
    MESSAGE_REPORT,
    MESSAGE_METRICS,
    MESSAGE_CALL, /* id: the function */
    MESSAGE_GROUP_DELETE,
    MESSAGE_BUDGET,
    MESSAGE_LEASE, /* id: until when */
    MESSAGE_EPOCH, /* id */
    MESSAGE_ISOLATION,
    MESSAGE_PING, /* of runtime_health */
    MESSAGE_STOP,
};

struct runtime_stats {
    struct histogram turn; /* of the data thread's turns that did something */
    uint64_t turns, steps, longest_step_ns;
};

/* A group that an operator deletes, or a reset. */
struct group_delete {
    struct group_delete *next;
    bool is_reset;
    uint64_t id;
    struct bytes group;
    struct broker_unused *unused;     /* owned; may be NULL */
    struct broker_deletion *deletion; /* borrowed; may be NULL */
    runtime_groups_done *done;
    void *arg;
};

/* Operations that have not been passed to their writer yet. */
struct disk_batch {
    struct disk_op *op;
    size_t n, cap;
    bool has_punch;
};

struct runtime {
    struct runtime_config config;
    uv_loop_t loop;
    pthread_t thread;
    atomic_bool running; /* the thread has been started */
    /* Of runtime_health: since when a ping waits for the data thread, 0: none does. */
    _Atomic uint64_t ping_sent_ns;
    atomic_bool full;                               /* as the data thread found at the last ping */
    _Atomic uint64_t spared_replicas, spared_bytes; /* likewise: broker_spared */
    _Atomic int64_t spared_until_ms;
    pthread_mutex_t damage_lock;
    struct damage_summary damage;               /* likewise, under that lock: broker_damage */
    struct broker_health broker_health;         /* likewise */
    struct alarms damage_alarms, broker_alarms; /* likewise */
    uint64_t epoch_told; /* the broker knows this broker epoch; before the thread runs */

    struct inbox inbox;
    uv_prepare_t prepare;
    uv_check_t check;
    uv_idle_t more; /* active while a turn has left something: the loop does not sleep */
    bool more_active;
    uv_timer_t tick, second, grace;
    bool tick_armed;
    int64_t tick_at_ms;

    struct budget budget, replica_budget;
    struct tls *tls; /* of the replica port; NULL: plain */
    struct net *net;
    struct files files; /* the data thread's own door to the disk */
    struct writer *writer[DISK_QUEUES_N];
    struct sync_order journal_order;
    struct histogram journal_syncs, checkpoint_syncs;
    struct pool *pool;
    struct compaction_thread *slow;
    struct compaction_thread *uploads; /* NULL until it is needed */
    struct compaction_thread *lookups; /* likewise */
    struct tierstore *tier_store;      /* may be NULL */
    struct reader *reader;
    struct remover *remover;
    struct watch watch;
    uint64_t removals_told; /* to all who keep files open */
    bool owes_tick;         /* event.more_follow was set for the last step */
    struct disk_batch batch[DISK_QUEUES_N];
    uint64_t last_lent_id;      /* of the writes that runtime_lend_writes has under way; 0: none */
    struct disk_result *result; /* owned; of which the broker learns in the next turn */
    size_t results_n, results_cap;

    struct broker *broker;
    struct effects fx;
    struct arena arena; /* for reports */
    struct runtime_stats stats;

    uint64_t disk_under_way, judges_under_way, asks_under_way;
    struct group_delete *deletes; /* owned; under way */
    uint64_t deletes_n;           /* id of the last one */
    bool stopping, ended;
};

void group_delete_free(struct group_delete *d);

void runtime_step(struct runtime *rt, struct event *ev); /* fills in the clock */
/* Executes effects until there are none. looked: the loop has just looked at the sockets. */
void runtime_turn(struct runtime *rt, bool looked);
int runtime_start_writers(struct runtime *rt, struct err *err);
uint64_t runtime_journal_busy_since_ns(const struct runtime *rt); /* 0: it is idle */
/* Lends a small group's writes to segments to the thread that writes the group, if their order
 * permits. */
void runtime_lend_writes(struct runtime *rt);
/* Passes a batch to its writer, unless it must wait for writes that were lent. */
void runtime_submit(struct runtime *rt, enum disk_queue queue);
void runtime_receive(void *arg, const struct inbox_message *m);
void runtime_write_metrics(struct runtime *rt, struct metric_set *out);
/* Nothing is under way that a client waits for. */
bool runtime_quiet(const struct runtime *rt);

#endif
