/* Logins of clients (SASL): the gate before them, whom they make of a connection, and how long that
 * lasts. The messages' own rules are in sasl/sasl.h. */
#ifndef BROKER_LOGIN_H
#define BROKER_LOGIN_H

#include "broker/conn.h"
#include "broker/work.h"
#include "sasl/sasl.h"

struct logins; /* the broker's: secrets, what is remembered, who waits */
struct logins *logins_new(const struct broker_config *config, uint64_t seed);
void logins_free(struct logins *l);

/* Of a connection's login; owned by the connection, NULL before its first SaslHandshake. */
struct login {
    struct sasl sasl;
    bool begun;   /* tokens may come */
    bool bare;    /* without Kafka's header (SaslHandshake 0) */
    bool counted; /* by the guard */
    uint64_t rev; /* of the password that is being checked; 0: none */
    enum scram_hash hash;
    bool done;
    struct request_row *row; /* that waits for a thread of the pool */
    struct login *next;      /* behind it in that line */
};

/* ---- the gate ---- */

void login_opened(struct broker *b, struct conn *c);
void login_closed(struct broker *b, struct conn *c);
/* Closes connections that have taken too long. */
void login_tick(struct broker *b);
int64_t login_deadline_ms(const struct broker *b);
/* Closes connections whose credential has been revoked, however they came in. */
void login_view_moved(struct broker *b);
/* The credential or the login has expired: nothing is served until the client reauthenticates. */
static inline bool login_has_expired(const struct broker *b, const struct conn *c)
{
    return (c->login_until_ms && b->now_ms > c->login_until_ms) ||
           (c->expires_ms && b->time_ms >= c->expires_ms);
}
/* Why this request is not served now; NULL: it is. */
const char *login_refuses(const struct broker *b, struct conn *c, int16_t api_key, size_t size);
/* The next frame is a message of the mechanism and nothing else. */
bool login_is_bare(const struct conn *c);

/* ---- the requests ---- */

/* A listener offers these (LOGIN_*). Kafka's error. */
int16_t login_begin(struct broker *b, struct request_row *row, struct slice mechanism);
unsigned login_offers(const struct broker *b, const struct conn *c);
/* Answers now or later. */
void login_token(struct broker *b, struct request_row *row, struct slice token);
void login_expire(struct broker *b, struct request_row *row);
bool login_abandon(struct broker *b, struct request_row *row);
/* What a thread has checked; taken. */
void login_worked(struct broker *b, struct work *work);

#endif
