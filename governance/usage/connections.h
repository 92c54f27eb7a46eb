/* A listener's connections, limited by the rule of share.h.
 *
 * A connection's holder is known only after its login or its first request. Until then it is an
 * *arrival*, which does not count against the limit. Arrivals cannot lock each other out: when
 * there is no room, an old one from the address that has most is closed.
 *
 * The reserve above the limit needs file descriptors. Where they are lacking, an admitted
 * connection replaces one of the largest holder instead.
 *
 * A connection that a function returns for closing has already been removed from the table. */
#ifndef USAGE_CONNECTIONS_H
#define USAGE_CONNECTIONS_H

#include "base/slice.h"

#include <stdatomic.h>
#include <sys/queue.h>

struct account;
struct connections;
struct holder;

enum connection_state {
    CONNECTION_ABSENT,
    CONNECTION_ARRIVED,
    CONNECTION_ADMITTED,
    CONNECTION_LEAVING, /* it will be closed soon, and sooner if its place is needed */
    CONNECTION_STATES
};

/* Embedded in its owner, and zero-initialized. */
struct connection {
    TAILQ_ENTRY(connection) link;
    enum connection_state state;
    struct holder *holder; /* a reference; NULL unless it has arrived or is admitted */
    _Atomic int64_t active_ms;
    atomic_bool is_busy;
};

/* Records the start or the end of a request. Any thread may call it. */
static inline void connection_note(struct connection *c, int64_t now_ms, bool is_busy)
{
    atomic_store_explicit(&c->active_ms, now_ms, memory_order_relaxed);
    atomic_store_explicit(&c->is_busy, is_busy, memory_order_relaxed);
}

/* The most connections that a table with this limit holds, with the reserve and arrivals. */
int64_t connections_ceiling(int64_t limit);

/* `name` must outlive the table, and names the limit to operators. */
struct connections *connections_new(struct account *a, const char *name, int64_t limit);
void connections_free(struct connections *t);                     /* it must be empty */
void connections_set_limit(struct connections *t, int64_t limit); /* from the next arrival on */

/* Adds an arrival from `host`. `spare` more connections can be opened after it. Returns another
 * connection that must be closed, or NULL. */
struct connection *connections_arrive(struct connections *t, struct connection *c,
                                      struct slice host, int64_t spare);

struct connection_verdict {
    bool is_admitted;
    struct connection *displaced; /* must be closed; may be NULL */
};

/* Decides on a connection whose holder is now known, and logs a refusal, which changes nothing. A
 * holder that would be refused may replace a connection of its own that has been idle since before
 * idle_before_ms. */
struct connection_verdict connections_admit(struct connections *t, struct connection *c,
                                            struct holder *h, int64_t idle_before_ms);
void connections_dismiss(struct connections *t, struct connection *c); /* CONNECTION_LEAVING */
void connections_remove(struct connections *t, struct connection *c);  /* it may be absent */

#endif
