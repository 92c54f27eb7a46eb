/* The coordinator of the transactional ids that belong to one partition of the internal topic
 * (KIP-98, KIP-360). Pure core: requests, messages of partitions, time and what the log has
 * committed go in; records, messages and answers come out. docs/internals/txn.md has the protocol.
 *
 * It keeps no requests. One that cannot be answered yet is told TXN_WAIT; its number comes back in
 * txn_out.woken when something has changed, and the same call is made again. */
#ifndef TXN_COORDINATOR_H
#define TXN_COORDINATOR_H

#include "txn/limits.h"
#include "txn/post.h"

struct txn_coordinator;

/* Beside Kafka's errors, of which a fenced producer gets PRODUCER_FENCED. */
enum {
    TXN_WAIT = -2,
    TXN_NEEDS_ID = -3, /* call again with a producer id that was never used */
    TXN_LATE = -4,     /* it belongs to a transaction that has ended: answer nothing */
};

struct txn_coordinator_config {
    int32_t epoch;           /* of its leadership, for markers */
    int32_t timeout_max_ms;  /* that a producer may ask for */
    size_t record_max_bytes; /* that the log takes; 0: enough */
    uint64_t seed;
    struct txn_out *out; /* borrowed */
    void *arg;
    /* Writes the id's record (value NULL: it is gone); returns its rising number in the log. */
    uint64_t (*put)(void *arg, struct slice id, struct slice value);
    bool (*has_room)(void *arg, size_t more_bytes);
    /* -1: the partition does not exist any more. */
    int32_t (*leader_epoch)(void *arg, const uint8_t topic[16], int32_t partition);
};

/* What time it is; every call that can change something is told. */
struct txn_time {
    int64_t now_ms; /* only runs */
    int64_t day_ms; /* of the day, for what is written down; -1: in doubt */
};

struct txn_coordinator *txn_coordinator_new(const struct txn_coordinator_config *config);
/* Who waits is woken. */
void txn_coordinator_free(struct txn_coordinator *c);
/* The last record of an id, before any other call. False: it cannot be read. */
bool txn_coordinator_load(struct txn_coordinator *c, struct slice id, struct slice value,
                          struct txn_time now);
/* Records up to this number are on all replicas in sync. */
void txn_coordinator_stored(struct txn_coordinator *c, uint64_t number, struct txn_time now);
void txn_coordinator_tick(struct txn_coordinator *c, struct txn_time now);
int64_t txn_coordinator_deadline_ms(const struct txn_coordinator *c);
void txn_coordinator_check_invariants(const struct txn_coordinator *c);

/* ---- producers ---- */

struct txn_call {
    uint64_t request;
    uint64_t connection; /* higher for one that was opened later */
    struct slice id;
    int64_t producer_id; /* InitProducerId: -1, or what it has had so far */
    int16_t epoch;
    struct txn_time now;
};

/* Kept from one try of a request to the next. */
struct txn_init {
    int32_t timeout_ms;
    int64_t unused_id; /* -1 until TXN_NEEDS_ID */
    bool granted;
    int64_t producer_id; /* the answer */
    int16_t epoch;
};
int16_t txn_init(struct txn_coordinator *c, const struct txn_call *call, struct txn_init *init);

struct txn_partition {
    uint8_t topic[16];
    int32_t partition;
};
int16_t txn_add(struct txn_coordinator *c, const struct txn_call *call,
                const struct txn_partition *partition, size_t n);
int16_t txn_end(struct txn_coordinator *c, const struct txn_call *call, bool commit);

/* ---- partitions ---- */

void txn_hear(struct txn_coordinator *c, const struct wire_txn_post *post, struct txn_time now);

/* ---- what is told ---- */

struct txn_fact {
    struct slice id;
    const char *state; /* Kafka's: "Empty", "Ongoing", "PrepareCommit", ... */
    int64_t producer_id;
    int16_t epoch;
    int32_t timeout_ms;
    int64_t started_ms; /* of the day; -1: none is going on */
};
void txn_each(const struct txn_coordinator *c, void (*visit)(void *arg, const struct txn_fact *f),
              void *arg);
/* False: no such id. *partition: those of the transaction that is going on, sorted, in `a`. */
bool txn_describe(const struct txn_coordinator *c, struct slice id, struct arena *a,
                  struct txn_fact *fact, struct txn_partition **partition, size_t *n);

struct txn_stats {
    uint64_t ids, open, ending; /* now */
    uint64_t commits, aborts, timeouts, dooms;
};
void txn_coordinator_stats(const struct txn_coordinator *c, struct txn_stats *out);

#endif
