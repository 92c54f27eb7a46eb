/* A thread with its connections. Some shake hands, with a lower priority, so that a storm of
 * newcomers takes nothing from those who are in; the others carry bytes. Internal to the room. */
#ifndef TLSPROXY_WORKER_H
#define TLSPROXY_WORKER_H

#include "tlsproxy/connection.h"

#include <pthread.h>

struct carrier {
    struct scratch scratch;
    pthread_t thread;
    bool started, yields; /* yields: to the other threads of the process */
    int wake_fd;
    struct side wake; /* what epoll tells of it */
    pthread_mutex_t lock;
    struct passage *arriving; /* from other threads */
    bool ending;              /* likewise */
    struct trust {
        X509_STORE *store; /* owned: whose certificates count */
        uint64_t edition;
    } trust, new_trust; /* new_trust: likewise from other threads */
    bool doubts;        /* some passages are still to be judged by it */
    struct passage *first, *last, *dead;
    _Atomic uint32_t passages_n; /* with those that arrive */
    uint64_t swept_ms;
    /* A passage's handshake is done, and it is to go elsewhere. NULL: they stay. */
    void (*proven)(void *arg, struct passage *s);
    void (*failed)(void *arg, const struct passage *s); /* it ends before it was let in */
    /* Of what is no passage's; and once in each round. NULL: there is none. */
    void (*other)(void *arg, struct side *side);
    void (*round)(void *arg);
    void *arg;
};

int carrier_start(struct carrier *c, const char *name, struct err *err);
/* Takes the passage; from any thread, or from its own. */
void carrier_take(struct carrier *c, struct passage *s);
void carrier_take_own(struct carrier *c, struct passage *s);
void carrier_end(struct carrier *c, struct passage *s, const char *why); /* from its own */
/* Who came by a certificate that does not count here goes. From any thread. */
void carrier_trust(struct carrier *c, X509_STORE *trust, uint64_t edition);
void carrier_wake(struct carrier *c);
/* Ends the thread with all its passages. */
void carrier_stop(struct carrier *c);

#endif
