/* The client side of PLAIN (RFC 4616), SCRAM (RFC 5802, RFC 7677) and OAUTHBEARER (RFC 7628),
 * without channel binding. */
#ifndef SASL_CLIENT_H
#define SASL_CLIENT_H

#include "sasl/sasl.h"

/* Logins that share it derive the keys only once for each salt. Zero-initialize it. */
struct sasl_credential {
    enum sasl_mechanism mechanism;
    struct slice user, password; /* borrowed; with OAUTHBEARER, the password is the token */
    struct slice extensions;     /* borrowed; each is NAME=VALUE and a byte 1 (KIP-342) */
    struct scram_keys keys;
    uint8_t client_key[SCRAM_KEY_MAX];
};

struct sasl_client {
    struct sasl_credential *credential; /* borrowed */
    struct bytes auth;                  /* AuthMessage so far, or why a token was rejected */
    size_t nonce_at;
    struct bytes signature; /* that the server must send, in base64; empty before the proof */
    const char *why;        /* after SASL_FAILED */
};

/* Appends the first message. The nonce consists of random printable characters other than comma. */
void sasl_client_begin(struct sasl_client *c, struct sasl_credential *credential,
                       struct slice nonce, struct bytes *out);
/* Processes a message from the server. Returns SASL_ANSWER, SASL_DONE or SASL_FAILED. */
enum sasl_next sasl_client_take(struct sasl_client *c, struct slice message, struct bytes *out);
void sasl_client_end(struct sasl_client *c);

#endif
