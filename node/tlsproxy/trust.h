/* Client certificate trust: a certificate must come from a client CA and must not be revoked.
 * Revocation lists are checked at every level of the chain that has one, and the CA that signed
 * the client's own certificate must have one. An expired list still applies, so the certificates
 * on it stay rejected. All lists of a CA apply, except those that a later one replaces. Internal
 * to the module. */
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
/* True if the client's certificate is still trusted, or if it presented none. */
bool trust_holds(X509_STORE *store, const SSL *ssl);
/* Logs how many connections were closed because it no longer was, if any. */
void trust_log_ended(uint32_t ended);

/* Converts to Unix time in ms. Returns INT64_MAX (never) if the time is absent or invalid. */
int64_t trust_time_ms(const ASN1_TIME *t);

#endif
