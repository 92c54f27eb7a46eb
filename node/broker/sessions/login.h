/* Client logins (SASL): what is served before a login, the identity that it gives a connection,
 * and how long that lasts. The SASL messages themselves are handled in sasl/sasl.h. */
#ifndef BROKER_SESSIONS_LOGIN_H
#define BROKER_SESSIONS_LOGIN_H

#include "broker/sessions/conn.h"
#include "broker/work.h"
#include "sasl/sasl.h"

struct logins; /* broker-wide: secrets, cached passwords, waiting logins */
struct logins *logins_new(const struct broker_config *config, uint64_t seed);
void logins_free(struct logins *l);

/* A connection's login state. Owned by the connection; NULL before its first SaslHandshake. */
struct login {
    struct sasl sasl;
    bool begun;   /* SASL tokens are expected */
    bool bare;    /* without Kafka's header (SaslHandshake 0) */
    bool counted; /* by the guard */
    uint64_t rev; /* of the password that is being checked; 0: none */
    enum scram_hash hash;
    bool done;
    struct request_row *row; /* the request waiting for a pool thread */
    struct login *next;      /* next in that queue */
};

/* ---- admission of connections and requests ---- */

void login_opened(struct broker *b, struct conn *c);
void login_closed(struct broker *b, struct conn *c);
/* Closes connections that have not logged in in time. */
void login_tick(struct broker *b);
int64_t login_deadline_ms(const struct broker *b);
/* Closes connections whose credential has been revoked, however they authenticated. */
void login_view_moved(struct broker *b);
/* The credential or the login has expired: nothing is served until the client reauthenticates. */
static inline bool login_has_expired(const struct broker *b, const struct conn *c)
{
    return (c->login_until_ms && b->now_ms > c->login_until_ms) ||
           (c->expires_ms && b->time_ms >= c->expires_ms);
}
/* Returns why the request is rejected, or NULL if it may be served. */
const char *login_refuses(const struct broker *b, struct conn *c, int16_t api_key, size_t size);
/* Is the next frame a bare SASL token, without a Kafka header? */
bool login_is_bare(const struct conn *c);

/* ---- the requests ---- */

/* login_begin starts a login and returns a Kafka error code. login_offers returns the mechanisms
 * (LOGIN_*) that the connection's listener offers. */
int16_t login_begin(struct broker *b, struct request_row *row, struct slice mechanism);
unsigned login_offers(const struct broker *b, const struct conn *c);
/* Responds now or later. */
void login_token(struct broker *b, struct request_row *row, struct slice token);
void login_expire(struct broker *b, struct request_row *row);
bool login_abandon(struct broker *b, struct request_row *row);
/* Handles the result of a check on a pool thread. Takes ownership of the work. */
void login_worked(struct broker *b, struct work *work);

#endif
