/* An established connection of a `direct` listener, as a filter that the server's thread runs.
 * Internal to the module. */
#ifndef TLSPROXY_SESSION_H
#define TLSPROXY_SESSION_H

#include "tlsproxy/connection.h"

#include <pthread.h>

/* What all sessions share. */
struct tls_sessions {
    pthread_mutex_t lock;
    X509_STORE *store;          /* owned; under the lock */
    uint64_t period_ms;         /* under the lock: when the current revalidation period began */
    uint32_t revalidated_n;     /* under the lock: in that period */
    _Atomic uint64_t edition;   /* of the store */
    _Atomic uint32_t revoked_n; /* sessions that were ended and not yet logged */
};

void tls_sessions_init(struct tls_sessions *all);
void tls_sessions_free(struct tls_sessions *all); /* after the last session */
/* Sets the trust store against which the sessions' certificates are revalidated. */
void tls_sessions_trust(struct tls_sessions *all, X509_STORE *store, uint64_t edition);
/* Takes a connection whose handshake is complete, and passes it to its listener's server. */
void tls_session_enter(struct tls_sessions *all, struct passage *s);

#endif
