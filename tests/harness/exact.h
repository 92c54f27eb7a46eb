/* Exactly once in the simulated cluster: ids that are stored once, and transactions. With
 * `cluster_sim --exact` these clients play in the place of the others. */
#ifndef HARNESS_EXACT_H
#define HARNESS_EXACT_H

#include "harness/cluster_impl.h"

enum {
    /* Partitions: two of a topic without rules, two with once, three with once in the topic. */
    EXACT_PLAIN = 0,
    EXACT_NARROW = 2,
    EXACT_WIDE = 4,
    EXACT_PLACES = 7,
    EXACT_SENDERS = 6,
    EXACT_RENUMBERERS = 2,
    EXACT_VARIANTS = 3,
    EXACT_BATCH_MAX = 4,
    EXACT_IDS_MAX = 1 << 15,
    EXACT_GIVE_UP_US = 3500000,
    EXACT_NO_ID = -1, /* a record without the header, which contracts refuse */
};

/* A record's value. */
struct exact_value {
    int32_t id;      /* also its header */
    int32_t txn;     /* -1: of none */
    int32_t fenced;  /* first sent when a later epoch had been told: it must not be stored */
    int32_t variant; /* below EXACT_VARIANTS; a sender gives an id to different records */
};

/* A client's connection, with one request at a time. */
struct line {
    struct sim_caller at; /* the first member */
    const char *address;  /* as in struct sim_conn */
    int16_t api, version;
    /* The decoded answer; NULL: the connection is lost, and nobody knows what became of it. */
    void (*heard)(struct cluster *c, struct line *l, void *answer);
};

/* A producer outside transactions that sends ids which others send too. */
struct sender {
    struct line line;    /* the first member */
    int64_t producer_id; /* -1: it is not idempotent */
    int32_t sequence[EXACT_PLACES];
    int place, n; /* of its batch; n 0: it has none */
    struct exact_value value[EXACT_BATCH_MAX];
    bool again;     /* it was sent before */
    int acked_last; /* batches, since all faults have ended */
    /* Of a producer that raises its epoch and numbers its batch anew, as librdkafka does: */
    int16_t epoch;
    bool keeps_numbers; /* it has new ones, or a response was lost that may be an acknowledgement */
    int64_t time_ms;
};

/* An offset that is committed: below the high watermark of some replica. */
struct fact {
    enum { FACT_EMPTY, FACT_OPEN, FACT_COUNTS, FACT_ABORTED } state;
    struct exact_value value;
    int64_t producer_id;
    int32_t leader_epoch;
};

struct ledger { /* of one partition */
    struct fact *fact;
    int64_t n, cap;
    int64_t open_from; /* the first FACT_OPEN, or n */
    int64_t committed; /* above n while damage keeps the ledger from following */
};

struct id_fate {                /* in one partition, or in the whole of EXACT_WIDE */
    bool logged, counts, owed;  /* owed: somebody was told that it is stored */
    uint8_t acked, quarantined; /* a bit for each variant, outside transactions */
    int place;                  /* where it counts */
    int64_t offset;
};

struct exact {
    int64_t setup_us;
    bool made;
    struct ledger ledger[EXACT_PLACES];
    struct id_fate id[EXACT_WIDE + 1][EXACT_IDS_MAX];
    int32_t next_id;
    int32_t renumbered_ids;
    struct sender sender[EXACT_SENDERS + EXACT_RENUMBERERS];
    struct transactions *txn; /* exact_txn.h */
};

/* ---- exact.c: the play, and its connections ---- */

bool exact_is_in_sync(const struct cluster *c); /* every replica of every topic */

const char *exact_topic(int place, int32_t *index);
struct partition *exact_partition(const struct sim_node *n, int place);
int exact_leader(struct cluster *c, int place); /* by some node's view; -1: none */

/* May it send? Ends a request that has had no answer for too long. */
bool line_is_free(struct cluster *c, struct line *l);
void line_pause(struct cluster *c, struct line *l);
/* False: nobody is there, and it pauses. */
bool line_ask(struct cluster *c, struct line *l, int node, int16_t api, int16_t version,
              const void *request);

struct exact_batch {
    int place;
    const char *transactional_id; /* NULL: none */
    int64_t producer_id;
    int16_t epoch;
    int32_t sequence;
    const struct exact_value *value;
    int n;
    int64_t time_ms; /* not 0: the batch has the same records whenever it is made */
};
/* In the cluster's arena. */
struct wire_produce_request *exact_produce(struct cluster *c, const struct exact_batch *b);
enum { EXACT_PRODUCE_VERSION = 9 };

/* ---- exact_ledger.c: what is committed, read from the logs ---- */

void ledger_follow(struct cluster *c, struct sim_node *n); /* after each step of a node */
struct id_fate *ledger_id(struct cluster *c, int place, int32_t id);
bool exact_marker_commits(const struct wire_batch *marker);
void ledger_check_end(struct cluster *c);

/* ---- exact_once.c ---- */

int32_t once_pick_id(struct cluster *c);
struct slice exact_key(int place, const int32_t *id); /* borrows the id */
void senders_open(struct cluster *c);
void senders_tick(struct cluster *c);
bool senders_are_done(const struct cluster *c);

#endif
