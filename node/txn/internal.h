/* The coordinator's internal state and the functions that its files share. Each file calls only
 * those listed before it. */
#ifndef TXN_INTERNAL_H
#define TXN_INTERNAL_H

#include "base/check.h"
#include "base/map.h"
#include "base/mem.h"
#include "timer/deadline.h"
#include "txn/coordinator.h"
#include "txn/id_table.h"
#include "usage/share.h"
#include "wire/error.h"

enum { TXN_VALUE_VERSION = 0 };

/* The values of these enums are stored in records. */
enum result { RESULT_NONE, RESULT_COMMIT, RESULT_ABORT };
enum ending {
    ENDING_NONE,
    ENDING_DECIDED, /* the outcome is in `result` */
    /* For a transaction that may not exist (`unsure`): send abort markers, and let the
     * partitions report whether it had records. Only if it did does the abort become the result. */
    ENDING_PROBE,
    ENDING_PROBE_FENCE, /* probe on timeout; if it had records, also fence */
};

struct place {
    struct txn_partition at;
    int32_t permitted; /* the highest leader epoch that was given a permit */
    int64_t used;      /* number of the last transaction that added it */
    bool listed;       /* per the last record, the transaction may write here */
    bool added;        /* part of the current transaction */
    bool unmarked;     /* the previous marker is not known to be stored */
    bool sealed;       /* no leader accepts the previous one's batches */
};

struct tenant {
    struct holder *holder; /* a reference */
    size_t index;          /* in txn_coordinator.tenant */
    int64_t ids, bytes;
};

/* An ID that has a transaction, or has just been used. */
struct txn_id {
    struct slice name;   /* owned */
    struct slice record; /* owned; the value of its latest record */
    int64_t written_ms;  /* of that record; wall clock */
    struct tenant *tenant;
    int64_t memory_bytes; /* counted for the tenant */
    int64_t producer_id, former_id;
    int16_t epoch, former_epoch; /* former_*: may request the current ID and epoch */
    int32_t timeout_ms;
    int64_t number;    /* number of the open or next transaction */
    int64_t inherited; /* other coordinators may have permitted up to this */
    bool open, doomed;
    bool cut;    /* timed out and fenced while the previous one lacked markers */
    bool unsure; /* loaded as open: the previous coordinator may have begun it */
    bool moved;  /* another coordinator may have received the last EndTxn of this epoch */
    enum result result;
    enum ending ending;  /* for transaction number - 1 */
    bool had;            /* some partition had records of number - 1 */
    struct place *place; /* owned, sorted */
    size_t places_n, places_cap, unmarked_n;
    int64_t started_ms; /* wall clock */
    int64_t decided_ms; /* when `ending` began; INT64_MIN: under another coordinator */
    /* Deadlines on the now_ms clock; INT64_MAX: never. */
    int64_t timeout_at_ms, tidy_at_ms, mark_at_ms, finish_at_ms, expire_at_ms;
    int32_t mark_pause_ms;
    uint64_t needed;   /* record that must be stored before responding */
    uint64_t ended_by; /* the connection of the last EndTxn or, if `moved`, request */
    uint64_t waiter[TXN_WAITERS_MAX];
    size_t waiters_n;
    struct deadline timer, storing; /* nodes in `timers` and `storing` (keyed by `needed`) */
};

/* Any other ID, unpacked. */
struct finished {
    struct wire_txn_state_value record;
    struct tenant *tenant;
    int64_t expire_at_ms;
    uint64_t ended_by;
    bool moved;
    bool is_inherited; /* txn_id.inherited equals the number */
};

struct expiry {
    bool is_scanning;
    struct bytes after;  /* the last name that the scan has examined */
    int64_t earliest_ms; /* no finished ID expires before this, once the scan has ended */
    int64_t next_ms;     /* the earliest time of the next step */
};

struct txn_coordinator {
    struct txn_coordinator_config config;
    struct id_table table;  /* all IDs; the value is a packed struct finished, or empty */
    struct map ids;         /* -> struct txn_id, for those with an empty value */
    struct map tenants;     /* by the holder's name */
    struct tenant **tenant; /* owned; NULL: an unused index */
    size_t tenants_n, tenants_cap;
    size_t tenants_unused; /* no lower index is unused */
    struct expiry expiry;
    struct bytes repeated; /* the last name that a rewrite has repeated */
    int64_t live_bytes;
    struct deadlines timers, storing;
    uint64_t stored;
    /* The number of the pending record that, once stored, confirms that this coordinator still
     * leads; 0: none. */
    uint64_t confirming;
    int64_t confirmed_until_ms;
    uint64_t doubter[TXN_DOUBTERS_MAX]; /* requests awaiting confirmation */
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

/* ---- tenants.c: the holders of IDs ---- */
/* Finds or creates a tenant. A new one must be given an ID at once. */
struct tenant *tenant_of(struct txn_coordinator *c, struct slice holder);
/* Frees the tenant when it has no ID left. */
void tenant_count(struct txn_coordinator *c, struct tenant *t, int64_t ids, int64_t bytes);
void tenants_free(struct txn_coordinator *c);

/* ---- state.c: transactional IDs and their records ---- */
struct txn_id *id_new(struct txn_coordinator *c, struct slice name, struct tenant *tenant);
void id_free(struct txn_coordinator *c, struct txn_id *t); /* leaves `table` and `ids` alone */
uint64_t id_memory_bytes(size_t name_bytes, size_t record_bytes, size_t places);
void id_count_memory(struct txn_coordinator *c, struct txn_id *t);
/* The ID's next record stores the change. */
void id_set_holder(struct txn_coordinator *c, struct txn_id *t, const struct holder *holder);
struct wire_txn_state_value id_record(const struct txn_id *t); /* without its partitions */
/* Sets the fields that a finished ID has too. */
void id_set_fields(struct txn_id *t, const struct wire_txn_state_value *v);
/* The result is valid until the next call. */
struct slice record_encode(struct txn_coordinator *c, const struct wire_txn_state_value *v);
void id_keep_record(struct txn_coordinator *c, struct txn_id *t, struct slice value);
void id_schedule(struct txn_coordinator *c, struct txn_id *t); /* call after changing a deadline */
int16_t id_wait(struct txn_id *t, uint64_t request);
void id_wake(struct txn_coordinator *c, struct txn_id *t);
struct place *place_find(const struct txn_id *t, const struct txn_partition *at);
struct place *place_new(struct txn_id *t, const struct txn_partition *at);
/* Writes the ID's record. If `needed`, responses about the ID wait until it is stored. */
void id_write(struct txn_coordinator *c, struct txn_id *t, bool needed);
/* Schedules a rewrite of the ID's record, so that it matches the current state exactly. */
void id_tidy_soon(struct txn_coordinator *c, struct txn_id *t);

/* ---- finished.c: IDs without a transaction ---- */
struct finished finished_unpack(const struct txn_coordinator *c, struct slice packed);
void finished_put(struct txn_coordinator *c, struct slice name, const struct finished *f);
void id_remove(struct txn_coordinator *c, struct slice name); /* of either kind; writes nothing */
void id_finish(struct txn_coordinator *c, struct txn_id *t);  /* packs it, and frees `t` */
/* Expands the ID if it is finished. Returns NULL if it does not exist. */
struct txn_id *id_find(struct txn_coordinator *c, struct slice name);
int64_t expiry_deadline_ms(const struct txn_coordinator *c);
void expiry_tick(struct txn_coordinator *c);

/* ---- ending.c: from the decision to the last marker ---- */
void ending_begin(struct txn_coordinator *c, struct txn_id *t, enum ending ending,
                  enum result result);
/* Aborts the open transaction and fences its producer. */
void ending_force(struct txn_coordinator *c, struct txn_id *t);
/* The same, while the previous transaction still lacks markers. An unavailable partition must
 * not block consumers of the others, so these get their abort markers immediately, and the
 * regular ending follows later. */
void ending_cut(struct txn_coordinator *c, struct txn_id *t);
void ending_mark(struct txn_coordinator *c, struct txn_id *t);
void ending_hear(struct txn_coordinator *c, struct txn_id *t, const struct wire_txn_post *post);
struct wire_txn_post post_about(const struct txn_id *t, const struct txn_partition *at);
struct txn_partition post_partition(const struct wire_txn_post *post);

#endif
