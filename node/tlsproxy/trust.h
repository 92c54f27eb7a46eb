/* Whose certificates count: of the clients' authorities, less those that these have revoked. A list
 * counts wherever there is one; the authority that has signed a client's own certificate must have
 * one. An overdue list goes on counting: who is in it stays out. Internal to the room. */
#ifndef TLSPROXY_TRUST_H
#define TLSPROXY_TRUST_H

#include <openssl/ssl.h>
#include <stdbool.h>
#include <stdint.h>

/* Makes the store check certificates against these lists. */
void trust_add_lists(X509_STORE *store, STACK_OF(X509_CRL) * lists, int64_t *end_ms,
                     int64_t *due_ms);
/* OpenSSL's verification callback for the rules above. */
int trust_verify(int ok, X509_STORE_CTX *ctx);
/* Does the certificate that somebody has shown count still? Who has shown none is trusted. */
bool trust_holds(X509_STORE *store, const SSL *ssl);

/* When it ends, Unix time in ms; INT64_MAX: never. */
int64_t trust_time_ms(const ASN1_TIME *t);

#endif
