/* Several brokers over simulated disks with a network between them that can be cut, and a catalogue
 * that is played by the test: one ungoverned topic whose leaders, ISRs and replicas the test sets.
 * Changes of ISRs that brokers ask for are decided by compare-and-set as the catalogue does.
 * Deterministic: the same seed gives the same history. */
#ifndef TRIO_H
#define TRIO_H

#include "broker/partitions/start.h"
#include "broker/sessions/nodes.h"

#include "catalogue/internal.h"
#include "harness/sim_disk.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { TRIO_NODES = 4, TRIO_PARTITIONS = 4, TRIO_CONNS = 4096 };

struct trio_set {
    int32_t node[TRIO_NODES];
    int32_t n;
};

/* The catalogue's state of one partition. */
struct trio_part {
    int32_t leader, leader_epoch, partition_epoch;
    struct trio_set replicas, isr;
    int32_t adding; /* so many of the last replicas come by a reassignment that is under way */
};

enum trio_kind {
    TRIO_DISK,
    TRIO_OPEN,
    TRIO_FRAME,    /* to a broker, on a connection */
    TRIO_RESPONSE, /* to a broker that dialled */
    TRIO_RECEIVING,
    TRIO_PEER_GONE,
    TRIO_CONN_GONE,
    TRIO_VIEW,
    TRIO_DECIDE,
    TRIO_RESULT,
    TRIO_WORK,
};

struct trio_item {
    int64_t at_us;
    uint64_t order;
    enum trio_kind kind;
    int32_t node;
    uint64_t life; /* of that node's broker: what belongs to an earlier one is dropped */
    uint64_t conn;
    struct buf *frame;
    const struct view *view;
    struct request *request;
    struct result *result;
    struct work *work;
};

struct trio_conn {
    uint64_t id;
    int32_t from, to; /* from -1: a client of the test */
    bool open, broken;
    int64_t arrives_us, returns_us;
    struct buf **answer; /* of clients; owned */
    size_t answers_n, answers_cap, taken;
};

struct trio_node {
    struct sim_disk *disk;
    struct broker *broker; /* NULL: down */
    uint64_t life;
    uint64_t epoch; /* as the view says */
    uint64_t ahead; /* the broker's is so much higher: its registration is not in the view yet */
    struct effects fx;
    bool hears_views;
    const char *rack; /* NULL: none */
};

struct trio {
    uint64_t rng;
    int64_t now_us;
    uint64_t order, hash;
    struct trio_item *heap;
    size_t heap_n, heap_cap;
    struct trio_node node[TRIO_NODES + 1]; /* 1.. */
    int nodes_n;
    bool cut[TRIO_NODES + 1][TRIO_NODES + 1]; /* [from][to]: frames are lost */
    struct trio_conn conn[TRIO_CONNS];
    size_t conns_n;
    struct trio_part part[TRIO_PARTITIONS];
    int parts_n;
    uint64_t version;
    int32_t min_insync;
    int64_t retention_ms;                /* -1: everything is kept */
    const struct history_change *change; /* of every partition; NULL: none */
    const struct topic_erasures *erasures;
    bool is_retained; /* by a standby that has been resynced */
    bool log_append_time;
    const struct contract *contract; /* NULL: none. Records are never validated. */
    bool refilling;                  /* a restore holds every partition back from clients */
    bool refuse_alter;               /* the catalogue answers that it is away */
    bool silent_alter;               /* ... although it has done it */
    uint64_t alters;
    uint64_t groups_asked;                 /* REQUEST_GROUPS_TOPIC; nothing comes of it */
    uint64_t damage_events[DAMAGE_EVENTS]; /* that the catalogue has accepted */
    int64_t scrub_bytes; /* for nodes that start from now on; they scrub every 10 s */
    uint64_t garble;     /* one answer of a leader in so many is damaged on its way; 0: none */
    uint64_t garbled;
    int64_t lag_ms;
    int64_t response_delay_ms; /* of responses to other brokers */
    int64_t link_bytes_per_s;  /* of each connection's responses to other brokers; 0: no limit */
    uint64_t response_bytes;   /* that have been sent to other brokers */
    int64_t sync_delay_ms;
    bool lease_checked;
    bool groups; /* the topic is __consumer_offsets; a topic "t" is known beside it */
    struct group_config group_config;
    struct arena arena;
};

/* Every partition on all nodes, led by node 1 + index % nodes; in the ISR all of them. */
struct trio *trio_new(uint64_t seed, int nodes, int partitions, int32_t min_insync);
/* The partitions are those of __consumer_offsets. */
struct trio *trio_new_groups(uint64_t seed, int nodes, int partitions, int32_t min_insync,
                             const struct group_config *groups);
void trio_free(struct trio *t);
/* Its disk takes no records, or does again. */
void trio_set_full(struct trio *t, int32_t node, bool full);
void trio_set_space(struct trio *t, int32_t node, uint64_t free_bytes, uint64_t total_bytes);
void trio_set_isolated(struct trio *t, int32_t node, bool is_isolated);
bool trio_step(struct trio *t);
void trio_run_ms(struct trio *t, int64_t ms);
int64_t trio_now_ms(const struct trio *t);
/* Runs until it holds; fails the test after ms. */
#define TRIO_UNTIL(t, ms, cond)                                                                    \
    do {                                                                                           \
        int64_t trio_end = trio_now_ms(t) + (ms);                                                  \
        while (!(cond)) {                                                                          \
            if (trio_now_ms(t) >= trio_end)                                                        \
                fail_msg("not within %d ms: %s", (int)(ms), #cond);                                \
            trio_run_ms(t, 1);                                                                     \
        }                                                                                          \
    } while (0)

void trio_publish(struct trio *t); /* the state as a view, to every node that hears views */
void trio_elect(struct trio *t, int part, int32_t leader); /* a new epoch; publishes */
void trio_crash(struct trio *t, int32_t node, bool power);
void trio_start(struct trio *t, int32_t node);         /* with a new broker epoch; publishes */
void trio_cut(struct trio *t, int32_t node, bool cut); /* from all others, both ways */
struct partition *trio_part(struct trio *t, int32_t node, int part);
bool trio_in_isr(const struct trio *t, int part, int32_t node);

uint64_t trio_connect(struct trio *t, int32_t node, int32_t as); /* as: PEER_* or a node */
void trio_hang_up(struct trio *t, uint64_t conn);
int32_t trio_send(struct trio *t, uint64_t conn, int16_t api, int16_t version, const void *req);
/* The next answer on this connection, or NULL when there is none yet; decoded. */
void *trio_poll(struct trio *t, uint64_t conn, int16_t api, int16_t version);
void *trio_call(struct trio *t, uint64_t conn, int16_t api, int16_t version, const void *req);
/* One record; idempotent when pid >= 0. */
void trio_produce(struct trio *t, uint64_t conn, int part, int16_t acks, int32_t timeout_ms,
                  int64_t pid, int32_t sequence, const char *value);
struct wire_produce_response_partition *trio_produced(struct trio *t, uint64_t conn);
struct wire_produce_response_partition *trio_put(struct trio *t, uint64_t conn, int part,
                                                 int16_t acks, int64_t pid, int32_t sequence,
                                                 const char *value);
struct wire_fetch_response_partition *trio_fetch(struct trio *t, uint64_t conn, int part,
                                                 int64_t offset);
int64_t trio_end(struct trio *t, int32_t node, int part); /* the stable offset */
/* All replicas that are up have the leader's log. */
void trio_assert_same(struct trio *t, int part);
/* A Fetch of partition 0 as a node that has everything below `end` synced; waits for the answer. */
struct wire_fetch_response_partition *trio_fetch_as(struct trio *t, uint64_t conn, int32_t node,
                                                    int64_t end, int32_t last_epoch);
/* All bytes of a replica's log from its start to `end`. */
struct slice trio_log(struct trio *t, int32_t node, int part, int64_t end);

#endif
