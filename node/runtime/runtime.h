/* The runtime turns the world into the broker's events and its effects into the world: one data
 * thread with a libuv loop, the Kafka listener and its connections; a writer thread for the journal
 * and one for segments; the judge pool; a reader for cold ranges. It decides nothing.
 *
 *   runtime_new    binds the listener
 *   runtime_open   opens the broker: recovery, on the caller's thread
 *   runtime_run    starts the threads with the first view
 *   runtime_stop   stops accepting, finishes what is under way, flushes, joins the threads
 *   runtime_free   when nobody calls it any more
 *
 * Upward it knows only the hooks below; main connects them to the control plane. */
#ifndef RUNTIME_RUNTIME_H
#define RUNTIME_RUNTIME_H

#include "broker/broker.h"
#include "broker/damage.h"
#include "broker/health.h"
#include "disk/files.h"

struct runtime;
struct tierstore;
struct tierstore_config;

/* Called on the data thread; they must not wait. */
struct runtime_hooks {
    void *arg;
    /* Takes the request; answer it once with runtime_answer. */
    void (*catalogue)(void *arg, struct request *r);
    void (*rejection)(void *arg, const struct rejection *r); /* borrowed during the call */
    void (*span)(void *arg, const struct batch_span *s);     /* likewise; with broker.spans */
    void (*note)(void *arg, const struct trace_note *note);  /* likewise; may be NULL */
    void (*enforced)(void *arg, uint64_t version);
    /* The process must end, from whatever thread. Does not return in production. */
    void (*fatal)(void *arg, const char *message);
};

/* Mutual TLS 1.3 of the replica port: PEM texts, borrowed during runtime_new. The other side must
 * show a certificate of the authority; its node id (CN=writ-node-<id>) is what the broker hears,
 * and on dialled connections it must be the node that was meant. */
struct runtime_tls {
    const char *ca_cert_pem, *cert_pem, *key_pem;
};

/* One more for clients. */
struct runtime_listener {
    const char *address;
    int port; /* 0: a free one */
    int *got; /* the one that it has */
    struct broker_visitor visitor;
};

struct runtime_config {
    struct broker_config broker; /* advertised_port 0: the listener's own */
    struct store_config store;
    struct files_root *root;                 /* the data folder; borrowed */
    const char *kafka_address;               /* borrowed during runtime_new; NULL: off */
    int kafka_port;                          /* 0: a free one */
    const struct runtime_listener *listener; /* further ones without TLS; borrowed likewise */
    size_t listeners_n;
    const char *replica_address; /* NULL: no replica port (a node that stays alone); borrowed */
    int replica_port;            /* 0: a free one */
    const struct runtime_tls *replica_tls; /* NULL: plain, loopback only */
    uint32_t max_connections, max_pending;
    uint32_t frame_timeout_ms, idle_timeout_ms, write_timeout_ms;
    uint64_t memory_bytes; /* the budget of requests in memory */
    unsigned cores;        /* threads/cores.h */
    unsigned judge_threads;
    bool journal_direct;      /* journal groups past the page cache (disk/direct.h) */
    bool reading_yields;      /* who reads old records leaves the disk to producers */
    uint64_t watermark_bytes; /* free space below which appends are refused */
    /* Borrowed during runtime_new. Required if, and only if, broker.tier.has_store. */
    const struct tierstore_config *tier_store;
    struct runtime_hooks hooks;
};

int runtime_new(struct runtime **out, const struct runtime_config *config, struct err *err);
int runtime_kafka_port(const struct runtime *rt);
int runtime_replica_port(const struct runtime *rt);
int runtime_open(struct runtime *rt, struct err *err);
bool runtime_was_clean(const struct runtime *rt); /* after runtime_open: log/store.h says of what */
int runtime_run(struct runtime *rt, const struct view *view /* a reference is taken */,
                struct err *err);

/* From any thread. */
void runtime_set_view(struct runtime *rt, const struct view *view); /* takes the reference */
void runtime_answer(struct runtime *rt, struct result *result);     /* takes it */
/* This node's view counts as confirmed until then, on CLOCK_BOOTTIME. */
void runtime_set_lease(struct runtime *rt, int64_t until_boot_ms);
void runtime_set_isolated(struct runtime *rt, bool is_isolated);
/* The broker epoch of this life's registration; before runtime_run (by the thread that calls that),
 * and again when the controller has registered the node anew. */
void runtime_set_broker_epoch(struct runtime *rt, uint64_t broker_epoch);
/* Does the data thread run? What it is asked before then waits until it does. */
bool runtime_runs(const struct runtime *rt);
struct runtime_health {
    uint32_t data_age_ms;    /* for how long the data thread has not come round */
    uint32_t disk_age_ms;    /* of the oldest journal write or sync in progress; 0: none */
    uint32_t files_age_ms;   /* likewise, of a segment */
    bool full;               /* too little space, or writes of segments fail */
    uint64_t syncs, sync_ns; /* of the journal since the start, and their total duration */
};
void runtime_health(const struct runtime *rt, struct runtime_health *out); /* cheap; any thread */
/* What retention takes later, after an upgrade (broker_spared), as found at the last look at the
 * health; records are not told. */
void runtime_spared(const struct runtime *rt, struct store_spared *out);
void runtime_damage(struct runtime *rt, struct damage_summary *out);       /* likewise */
void runtime_broker_health(struct runtime *rt, struct broker_health *out); /* likewise */
void runtime_damage_alarms(struct runtime *rt, struct alarms *out);        /* likewise; appends */
void runtime_broker_alarms(struct runtime *rt, struct alarms *out);        /* likewise */
/* Runs `call` on the data thread with the broker's facts, which are valid during the call. */
void runtime_ask_report(struct runtime *rt, void (*call)(void *arg, const struct report *r),
                        void *arg);
/* The same with the node's metrics (broker and runtime), which `call` must free. */
typedef void runtime_metrics_call(void *arg, struct metric_set *set);
void runtime_ask_metrics(struct runtime *rt, runtime_metrics_call *call, void *arg);

/* Runs `call` on the data thread with the broker, for those of its functions that tell something
 * and change nothing that has effects; little at a time: it may ask again. Exactly once; b NULL:
 * the thread has ended (then in runtime_free, when only what `call` itself owns may be touched). */
void runtime_ask_broker(struct runtime *rt, void (*call)(void *arg, struct broker *b), void *arg);

/* Serves a connected socket, the runtime's from now on, as one of its own listeners would. The
 * texts are copied. Also takes `filter`, its TLS session, which may be NULL. */
struct filter;
void runtime_take_client(struct runtime *rt, int fd, struct filter *filter, struct slice peer,
                         const struct broker_visitor *visitor);

/* The node has another certificate, or trusts other authorities, for connections of replicas that
 * begin from now on. Copied; from any thread. */
void runtime_renew(struct runtime *rt, const struct runtime_tls *tls);

/* Deletes a consumer group (copied) if this node coordinates it. done comes on the data thread with
 * the error of EFFECT_GROUP_DONE; not when the thread ends meanwhile. `deletion` is borrowed until
 * then. */
typedef void runtime_groups_done(void *arg, int16_t error, const struct broker_unused *unused);
void runtime_delete_group(struct runtime *rt, struct slice group_id,
                          struct broker_deletion *deletion, runtime_groups_done *done, void *arg);
/* Likewise, carries out `unused`, which is taken. */
void runtime_delete_unused(struct runtime *rt, struct broker_unused *unused,
                           runtime_groups_done *done, void *arg);
/* Likewise, empties a node of writ dev (broker/reset.h). */
void runtime_reset(struct runtime *rt, runtime_groups_done *done, void *arg);

/* Stops in order within grace_ms. Nothing acknowledged is lost either way. Answers and views that
 * still come are thrown away. */
void runtime_stop(struct runtime *rt, unsigned grace_ms);
bool runtime_has_deferred(const struct runtime *rt); /* after runtime_stop: store_has_deferred */
void runtime_free(struct runtime *rt);

#endif
