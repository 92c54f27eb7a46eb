/* The coordinator's rows, and what its files offer each other. Each calls those above it. */
#ifndef TXN_INTERNAL_H
#define TXN_INTERNAL_H

#include "base/check.h"
#include "base/map.h"
#include "base/mem.h"
#include "timer/deadline.h"
#include "txn/coordinator.h"
#include "wire/error.h"

/* The numbers are in records. */
enum result { RESULT_NONE, RESULT_COMMIT, RESULT_ABORT };
enum ending {
    ENDING_NONE,
    ENDING_DECIDED, /* as `result` says */
    /* Of a transaction that may not exist (`unsure`): it is aborted, and the partitions tell
     * whether there was anything. Only then does it become the result, and: */
    ENDING_PROBE,
    ENDING_PROBE_FENCE, /* its producer is fenced, whose time was over */
};

struct place {
    struct txn_partition at;
    int32_t permitted; /* the highest leader epoch that was given a permit */
    int64_t used;      /* number of the last transaction that had it */
    bool listed;       /* the last record says that the present transaction may have written here */
    bool added;        /* it is in the present transaction */
    bool unmarked;     /* the marker of the one before is not known to be stored */
    bool sealed;       /* but no leader takes batches for that one any more */
};

struct txn_id {
    struct slice name; /* owned */
    int64_t producer_id, former_id;
    int16_t epoch, former_epoch; /* former: who may ask for the present ones again */
    int32_t timeout_ms;
    int64_t number;    /* of the transaction that is open, or next */
    int64_t inherited; /* up to this one other coordinators may have given permits */
    bool open, doomed;
    bool cut;    /* its time was over while the one before still lacked markers: it is fenced */
    bool unsure; /* open as far as the log says: the coordinator before may have begun it */
    enum result result;
    enum ending ending;  /* of number - 1 */
    bool had;            /* some partition had records of it */
    struct place *place; /* owned, sorted */
    size_t places_n, places_cap, unmarked_n;
    int64_t started_ms; /* of the day */
    /* By now_ms; INT64_MAX: never. */
    int64_t timeout_at_ms, tidy_at_ms, mark_at_ms, expire_at_ms;
    int32_t mark_pause_ms;
    uint64_t needed;   /* the record without which nothing may be said of it */
    uint64_t ended_by; /* the connection of the last EndTxn */
    uint64_t waiter[TXN_WAITERS_MAX];
    size_t waiters_n;
    struct deadline timer, storing; /* in timers; in storing, by `needed` */
};

struct txn_coordinator {
    struct txn_coordinator_config config;
    struct map ids;
    struct deadlines timers, storing;
    uint64_t stored;
    /* Does it still lead? A record that is stored says so; 0: none is on its way for that. */
    uint64_t confirming;
    int64_t confirmed_until_ms;
    uint64_t doubter[TXN_DOUBTERS_MAX]; /* requests that wait for it */
    size_t doubters_n;
    struct txn_time now;
    struct txn_stats stats;
    struct bytes value; /* scratch */
    struct arena arena; /* scratch */
};

static inline bool id_is_stored(const struct txn_coordinator *c, const struct txn_id *t)
{
    return t->needed <= c->stored;
}

/* ---- state.c: rows and their records ---- */
struct txn_id *id_new(struct txn_coordinator *c, struct slice name);
void id_free(struct txn_coordinator *c, struct txn_id *t);
void id_schedule(struct txn_coordinator *c, struct txn_id *t); /* after a time of it has changed */
int16_t id_wait(struct txn_id *t, uint64_t request);
void id_wake(struct txn_coordinator *c, struct txn_id *t);
struct place *place_find(const struct txn_id *t, const struct txn_partition *at);
struct place *place_new(struct txn_id *t, const struct txn_partition *at);
/* needed: nothing more is said of the id until the record is stored. */
void id_write(struct txn_coordinator *c, struct txn_id *t, bool needed);
/* Soon its record says exactly what is. */
void id_tidy_soon(struct txn_coordinator *c, struct txn_id *t);

/* ---- ending.c: from the decision to the last marker ---- */
void ending_begin(struct txn_coordinator *c, struct txn_id *t, enum ending ending,
                  enum result result);
/* The open transaction is aborted against its producer's will, who is fenced. */
void ending_force(struct txn_coordinator *c, struct txn_id *t);
/* The same while the one before lacks markers: a partition that is away must not hold up the
 * readers of the others. These get their abort markers at once, and the ending follows. */
void ending_cut(struct txn_coordinator *c, struct txn_id *t);
void ending_mark(struct txn_coordinator *c, struct txn_id *t);
void ending_hear(struct txn_coordinator *c, struct txn_id *t, const struct wire_txn_post *post);
struct wire_txn_post post_about(const struct txn_id *t, const struct txn_partition *at);
struct txn_partition post_partition(const struct wire_txn_post *post);

#endif
