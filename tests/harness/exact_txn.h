/* Transactions in the simulated cluster: what their clients share. */
#ifndef HARNESS_EXACT_TXN_H
#define HARNESS_EXACT_TXN_H

#include "harness/exact.h"

enum {
    TXN_NAMES = 3,   /* transactional ids; each commits offsets for a group of the same name */
    TXN_WORKERS = 6, /* two processes for each, which fence one another */
    TXN_PLAYED_MAX = 4096,
    TXN_VALUES_MAX = 16,
    TXN_GHOSTS_MAX = 32,
};

enum outcome { OUTCOME_UNKNOWN, OUTCOME_COMMITTED, OUTCOME_ABORTED };

/* A transaction as its producer meant it. Its number is also the offset that it commits. */
struct played {
    int name;
    bool may_commit; /* that was asked for, by one who was not fenced, and no record was refused */
    bool offsets;    /* they were acknowledged */
    enum outcome outcome; /* as first seen by anybody */
    struct {
        int place;
        int32_t id;
    } acked[TXN_VALUES_MAX];
    int acked_n;
};

/* Looks at the offsets of a name's group. */
struct onlooker {
    struct line line; /* the first member */
    int name, coordinator;
    bool stable; /* it has asked for that */
    int64_t least, shown;
};

struct name {
    char text[16];
    int64_t producer_id; /* -1: nobody was told yet */
    int16_t epoch;       /* the highest that was told */
    bool told[INT16_MAX + 1];
    struct group_progress offsets; /* of transactions that are known to have committed */
    struct onlooker onlooker;
};

enum step { STEP_INIT, STEP_ADD, STEP_PRODUCE, STEP_ADD_OFFSETS, STEP_OFFSETS, STEP_END };

struct worker_line {
    struct line line; /* the first member */
    struct worker *worker;
};

struct worker {
    struct worker_line control, data;         /* to its coordinator; to all others */
    int name, coordinator, group_coordinator; /* -1: to be found */
    int64_t producer_id;                      /* -1: a new process */
    int16_t epoch;
    int32_t timeout_ms, sequence[EXACT_PLACES];
    enum step step;
    int tries; /* of this step that have brought no verdict */
    int64_t sleeps_until_us;
    int32_t txn;
    int batches; /* left in it */
    bool added[EXACT_PLACES];
    bool commits, doomed;
    bool tainted; /* what may still come of it would pass for the next one: another epoch first */
    int place, n;
    struct exact_value value[EXACT_BATCH_MAX];
    bool committed_last, done; /* when all faults have ended */
};

/* A request that is held up in a connection which its client has left. */
struct ghost {
    uint64_t conn;     /* 0: the place is free */
    struct buf *frame; /* NULL: it has arrived */
    int64_t at_us;
};

struct committed_reader {
    struct line line; /* the first member */
    int place;
    int64_t offset;
};

struct transactions {
    struct name name[TXN_NAMES];
    struct worker worker[TXN_WORKERS];
    struct ghost ghost[TXN_GHOSTS_MAX];
    struct committed_reader reader[EXACT_PLACES];
    struct played played[TXN_PLAYED_MAX];
    int32_t played_n, plain_ids;
    uint64_t calm; /* so many times more seldom producers misbehave */
};

/* ---- exact_txn.c: producers ---- */

void workers_open(struct cluster *c);
void workers_tick(struct cluster *c);
bool workers_are_done(const struct cluster *c);

/* ---- exact_ghost.c ---- */

/* In place of line_ask: it arrives later, and the client hears at once that it is lost. False:
 * not this one. */
bool ghost_ask(struct cluster *c, struct line *l, int node, int16_t api, int16_t version,
               const void *request);
void ghosts_tick(struct cluster *c);
bool ghosts_are_gone(const struct cluster *c);
void ghosts_free(struct cluster *c);

/* ---- exact_read.c: consumers of committed records and offsets ---- */

void readers_open(struct cluster *c);
void readers_tick(struct cluster *c);
bool readers_are_done(const struct cluster *c);
/* Asks some node who coordinates the key; coordinator_heard has the answer. */
void coordinator_find(struct cluster *c, struct line *l, const char *key, bool of_transactions);
int coordinator_heard(struct cluster *c, struct line *l, const void *answer); /* -1: nobody */

/* ---- exact_ledger.c ---- */

/* Somebody sees how a transaction has ended; `by` says who. */
void ledger_outcome(struct cluster *c, int32_t txn, enum outcome outcome, const char *by);
bool ledger_is_decided(const struct cluster *c); /* no transaction is open, for any replica */

#endif
