/* `--power`: topics with `flush: replicated` beside one with `sync`, while one, several or all
 * nodes are killed or lose power (docs/internals/testing.md). */
#ifndef HARNESS_POWER_H
#define HARNESS_POWER_H

#include "harness/exact.h"

enum {
    /* The places: two partitions with `replicated`, one whose contract alternates, one with `sync`.
     * A transaction has a record in each place from POWER_IN_TRANSACTIONS on. */
    POWER_IN_TRANSACTIONS = 1,
    POWER_ALTERNATING = 2,
    POWER_SYNCED = 3,
    POWER_PLACES = 4,
    /* In a log, beside the numbers of records. */
    POWER_ABORT = -1,
    POWER_COMMIT = -2,
    POWER_UNSEEN = -3, /* it was in the tier when the replica was read */
};

struct power_record {
    int place;
    int32_t txn;   /* -1: of none */
    int32_t epoch; /* of its batch, once a log has it */
    int64_t acked; /* the offset that its producer was told; -1: none */
};

struct power_log {
    int32_t *record; /* by offset */
    int64_t n, cap;
    int64_t high_watermark;    /* after the last step */
    int64_t kept;              /* what the node must have after its next start */
    int64_t waiting, since_us; /* the stable offset at that time, which is to be synced */
};

struct power {
    struct power_record *record;
    size_t records_n, records_cap;
    bool *committed; /* by transaction: its producer was told so */
    size_t txns_n, txns_cap;
    struct power_log log[POWER_PLACES][CLUSTER_NODES_MAX];
    uint64_t life[CLUSTER_NODES_MAX];
    bool has_elected; /* an operator has accepted a loss */
    bool has_deferred;
};

/* As it is committed; NULL: not created yet. Borrowed, as by truth(). */
const struct view_topic *power_topic(const struct cluster *c, int place, int32_t *index);
struct slice power_topic_name(int place, int32_t *index);

/* ---- power_clients.c ---- */

void power_clients_open(struct power *w);
void power_clients_tick(struct cluster *c);
bool power_clients_are_done(void);

/* ---- power_check.c ---- */

void power_follow(struct cluster *c, struct power *w, struct sim_node *n); /* after each step */
void power_note_killed(struct cluster *c, struct power *w, const struct sim_node *n);
bool power_replicas_agree(const struct cluster *c, char *why, size_t size);
void power_check_end(struct cluster *c, const struct power *w);

/* ---- power_plant.c ---- */

extern const struct cluster_plant power_plants[];

#endif
