/* The coordinator for the transactional IDs of one partition of the internal topic (KIP-98,
 * KIP-360). It is a pure core: its inputs are requests, messages from partitions, time and the
 * log's commits; its outputs are records, messages and responses. docs/internals/group.md
 * describes the protocol.
 *
 * It does not store requests. A call that cannot complete yet returns TXN_WAIT. When something
 * has changed, the request's number appears in txn_out.woken, and the caller repeats the call. */
#ifndef TXN_COORDINATOR_H
#define TXN_COORDINATOR_H

#include "txn/limits.h"
#include "txn/post.h"

struct account;
struct holder;
struct share;
struct txn_coordinator;

/* Results in addition to Kafka's error codes. A fenced producer gets PRODUCER_FENCED. */
enum {
    TXN_WAIT = -2,
    TXN_NEEDS_ID = -3, /* call again with an unused producer ID */
    TXN_LATE = -4,     /* for a finished transaction: send no response */
};

struct txn_coordinator_config {
    int32_t epoch;            /* leader epoch, written into markers */
    int32_t timeout_max_ms;   /* longest timeout that a producer may request */
    size_t record_max_bytes;  /* the log's record size limit; 0: none */
    uint64_t last_connection; /* the last one that was opened before this coordinator began */
    uint64_t seed;
    struct txn_out *out;     /* borrowed */
    struct account *account; /* borrowed; counts each holder's IDs */
    struct share *memory;    /* borrowed; counts their bytes */
    void *arg;
    /* Writes the ID's record (a NULL value deletes it) and returns its increasing number in the
     * log. */
    uint64_t (*put)(void *arg, struct slice id, struct slice value, struct holder *holder);
    /* Asks for a new ID of this holder or, if that is NULL, for the growth of an existing ID. */
    bool (*has_room)(void *arg, struct holder *holder, size_t more_bytes);
    /* Returns -1 if the partition no longer exists. */
    int32_t (*leader_epoch)(void *arg, const uint8_t topic[16], int32_t partition);
};

/* The current time, passed to every call that can change state. */
struct txn_time {
    int64_t now_ms; /* monotonic */
    int64_t day_ms; /* wall clock, for records; -1: not trusted */
};

struct txn_coordinator *txn_coordinator_new(const struct txn_coordinator_config *config);
/* Wakes all waiting requests. */
void txn_coordinator_free(struct txn_coordinator *c);
/* Loads the next record of the log, which replaces the ID's earlier ones. A NULL value deletes the
 * ID, and so does a malformed one, for which the result is false. `holder` is empty if unknown. */
bool txn_coordinator_load(struct txn_coordinator *c, struct slice id, struct slice value,
                          struct slice holder, struct txn_time now);
/* Ends the loading, which must precede all other calls. */
void txn_coordinator_loaded(struct txn_coordinator *c, struct txn_time now);
/* For a rewrite of the log: writes the next ID's record again. Returns false after the last. */
bool txn_coordinator_repeat(struct txn_coordinator *c, bool from_start);
uint64_t txn_coordinator_live_bytes(const struct txn_coordinator *c); /* of those records */
/* Reports that the records up to this number are on all in-sync replicas. */
void txn_coordinator_stored(struct txn_coordinator *c, uint64_t number, struct txn_time now);
void txn_coordinator_tick(struct txn_coordinator *c, struct txn_time now);
/* Makes the open transactions time out at `at_ms` at the latest. */
void txn_coordinator_shorten(struct txn_coordinator *c, int64_t at_ms);
/* Is a transaction open that times out by `at_ms`, or does any still lack markers? */
bool txn_coordinator_is_ending(const struct txn_coordinator *c, int64_t at_ms);
int64_t txn_coordinator_deadline_ms(const struct txn_coordinator *c);
void txn_coordinator_check_invariants(const struct txn_coordinator *c);

/* ---- producers ---- */

struct txn_call {
    uint64_t request;
    uint64_t connection; /* higher for later connections */
    struct slice id;
    int64_t producer_id; /* InitProducerId: its current ID, or -1 */
    int16_t epoch;
    struct holder *holder; /* the client; NULL: unknown */
    struct txn_time now;
};

/* State kept between attempts of one request. */
struct txn_init {
    int32_t timeout_ms;
    int64_t unused_id; /* -1 until TXN_NEEDS_ID */
    bool granted;
    int64_t producer_id; /* result, together with epoch */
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

/* ---- removal ---- */

/* Returns true to delete the ID. */
typedef bool txn_sweep_visit(void *arg, const struct holder *holder, int64_t unused_ms);
/* Examines up to ids_max IDs whose names follow *after, which it advances, and visits those that
 * have no transaction. Returns false at the end. */
bool txn_sweep(struct txn_coordinator *c, struct bytes *after, size_t ids_max,
               txn_sweep_visit *visit, void *arg, struct txn_time now);

/* ---- reporting ---- */

struct txn_fact {
    struct slice id;
    const char *state; /* Kafka's: "Empty", "Ongoing", "PrepareCommit", ... */
    int64_t producer_id;
    int16_t epoch;
    int32_t timeout_ms;
    int64_t started_ms; /* wall clock; -1: no transaction in progress */
};
/* The IDs in the facts are valid until the coordinator next changes. */
void txn_each(const struct txn_coordinator *c, void (*visit)(void *arg, const struct txn_fact *f),
              void *arg);
/* The same, but skips most IDs that have no transaction, of which there can be millions. */
void txn_each_active(const struct txn_coordinator *c,
                     void (*visit)(void *arg, const struct txn_fact *f), void *arg);
/* Returns false if the ID does not exist. *partition receives the partitions of the current
 * transaction, sorted and allocated in `a`. */
bool txn_describe(const struct txn_coordinator *c, struct slice id, struct arena *a,
                  struct txn_fact *fact, struct txn_partition **partition, size_t *n);

struct txn_stats {
    uint64_t ids, open, ending; /* current counts */
    uint64_t commits, aborts, timeouts, dooms;
};
void txn_coordinator_stats(const struct txn_coordinator *c, struct txn_stats *out);

#endif
