/* Whose certificates count: of the clients' authorities, less those that these have revoked. A list
 * counts wherever there is one; the authority that has signed a client's own certificate must have
 * one. An overdue list goes on counting: who is in it stays out. Internal to the room. */
#ifndef FRONT_TRUST_H
#define FRONT_TRUST_H

#include <openssl/ssl.h>
#include <stdbool.h>
#include <stdint.h>

/* The lists of a file in PEM, from now on looked at. False: OpenSSL's queue says why. */
bool trust_add_lists(X509_STORE *store, const char *file, int64_t *end_ms, int64_t *due_ms);
/* For callbacks of OpenSSL: an error that is none here. */
bool trust_forgives(X509_STORE_CTX *ctx);
/* Does the certificate that somebody has shown count still? Who has shown none is trusted. */
bool trust_holds(X509_STORE *store, const SSL *ssl);

/* When it ends, Unix time in ms; INT64_MAX: never. */
int64_t trust_time_ms(const ASN1_TIME *t);

#endif
