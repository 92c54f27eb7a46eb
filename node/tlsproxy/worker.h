/* A thread and its connections. The handshake thread runs at a lower priority, so that a flood
 * of new clients does not slow established ones; the other threads transfer data. Internal to
 * the module. */
#ifndef TLSPROXY_WORKER_H
#define TLSPROXY_WORKER_H

#include "tlsproxy/connection.h"

#include <pthread.h>

struct carrier {
    struct scratch scratch;
    pthread_t thread;
    bool started, yields; /* yields: runs at a lower priority */
    int wake_fd;
    struct side wake; /* identifies wake_fd in epoll events */
    pthread_mutex_t lock;
    TAILQ_HEAD(passages, passage) arriving; /* from other threads */
    bool ending;                            /* set by another thread */
    struct trust {
        X509_STORE *store; /* owned; decides which certificates are trusted */
        uint64_t edition;
    } trust, new_trust; /* new_trust is set by other threads */
    bool doubts;        /* some connections still need revalidation */
    struct passages passages, dead;
    _Atomic uint32_t passages_n; /* includes `arriving` */
    uint64_t swept_ms;
    /* Called after a handshake to pass the connection on. If NULL, connections stay on this
     * thread. */
    void (*proven)(void *arg, struct passage *s);
    void (*heard)(void *arg, struct passage *s);        /* likewise, in PASSAGE_HEARD */
    void (*failed)(void *arg, const struct passage *s); /* ended before its first data */
    /* `other` handles events that belong to no connection, and `round` runs once per iteration.
     * Either may be NULL. */
    void (*other)(void *arg, struct side *side);
    void (*round)(void *arg);
    void *arg;
};

int carrier_start(struct carrier *c, const char *name, struct err *err);
/* Take ownership of a connection: carrier_take from any thread, carrier_take_own from the
 * carrier's own. */
void carrier_take(struct carrier *c, struct passage *s);
void carrier_take_own(struct carrier *c, struct passage *s);
void carrier_end(struct carrier *c, struct passage *s, const char *why); /* own thread only */
/* Sets a new trust store; connections whose certificates it rejects are closed. Callable from
 * any thread. */
void carrier_trust(struct carrier *c, X509_STORE *trust, uint64_t edition);
void carrier_wake(struct carrier *c);
/* Stops the thread and closes all its connections. */
void carrier_stop(struct carrier *c);

#endif
