/* What the gateway loops of a node have in common, so that each limit applies to the node as a
 * whole. State that is more than a counter belongs to the first loop instead, and the others post
 * work to it. See docs/internals/gateway.md. */
#ifndef EVENTS_LOOP_SHARED_H
#define EVENTS_LOOP_SHARED_H

#include "base/map.h"
#include "catalogue/access/principal_teams.h"
#include "events/loop/limits.h"
#include "events/loop/loop.h"
#include "events/loop/quotas.h"

/* An amount that is limited for each principal. */
struct tally {
    struct map by_principal; /* size_t, owned; none is 0 */
    size_t total;
};

struct tally_sums {
    size_t principal, total;
};

/* Connections to brokers, which callers share by the rule of usage/share.h. */
enum shared_table {
    SHARED_CHANNELS,  /* client/pool.c */
    SHARED_EXCLUSIVE, /* those of them that long polls use */
    SHARED_RELAYS,
    SHARED_TABLES
};

struct gateway_shared {
    struct gateway *loop[GATEWAY_LOOPS_MAX]; /* constant while any loop runs */
    unsigned loops_n;

    _Atomic size_t memory_bytes; /* for bodies, under memory-limit; 0: the default */
    _Atomic size_t bodies_bytes, calls_bytes, pages_bytes, cache_bytes;
    _Atomic uint64_t cache_added_bytes; /* so far */
    _Atomic uint64_t batches;           /* sent so far */

    _Atomic size_t dials_n;                                /* client/pool.c */
    _Atomic unsigned fetches_n[GATEWAY_LEADER_BUCKETS][2]; /* read/fetch.c: prompt, and waiting */

    /* Protected by gateway_lock. */
    struct tally streams, send_bytes;
    struct gateway_quotas quotas;
    struct account *account;
    struct principal_teams teams;
    struct share *table[SHARED_TABLES];
};

struct gateway_shared *gateway_shared(const struct gateway *g);
/* One of the gateway's memory budgets. All shrink in proportion under memory-limit. */
static inline size_t gateway_budget(const struct gateway_shared *s, size_t default_bytes)
{
    uint64_t bytes = s->memory_bytes;
    return bytes ? (size_t)(default_bytes * bytes / GATEWAY_BODIES_MAX_BYTES) : default_bytes;
}
struct gateway *gateway_first_loop(const struct gateway *g);
void gateway_lock(const struct gateway *g);
void gateway_unlock(const struct gateway *g);

/* Adds to the principal's amount, and returns the sums as they were before. Takes the lock. */
struct tally_sums tally_add(const struct gateway *g, struct tally *t, const struct caller *c,
                            int64_t delta);

/* For the first loop. */
void gateway_tables_open(struct gateway *g);
void gateway_tables_view_changed(struct gateway *g);
void gateway_tables_close(struct gateway *g);
/* The following take the lock. */
size_t gateway_table_limit(const struct gateway *g, enum shared_table table);
bool gateway_table_is_full(const struct gateway *g, enum shared_table table);
/* May the caller add a connection? Logs a refusal. The gateway's own requests serve many clients,
 * so they may use both reserves. */
bool gateway_may_hold(const struct gateway *g, enum shared_table table, const struct caller *c);
/* Counts a connection. The result is for gateway_release, which ignores NULL. */
struct holder *gateway_hold(const struct gateway *g, enum shared_table table,
                            const struct caller *c);
void gateway_release(const struct gateway *g, enum shared_table table, struct holder *h);

/* Runs a task on loop `to`, whose view is then at least as new as that of `from`. Tasks keep their
 * order, and within one loop they run at once. The first loop outlives the tasks of the others. */
void gateway_post(struct gateway *from, struct gateway *to, void (*task)(void *arg), void *arg);
/* Counts the tasks that this loop expects from the first. It does not stop before they have run. */
void gateway_expect(struct gateway *g, int delta);

#endif
