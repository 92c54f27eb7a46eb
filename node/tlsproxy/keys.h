/* The server certificate, its key, the client CAs and the revocation lists. They are loaded from
 * files and reloaded when these change. One thread owns the object; existing sessions remain
 * valid after a reload. */
#ifndef TLSPROXY_KEYS_H
#define TLSPROXY_KEYS_H

#include "tlsproxy/tlsproxy.h"

#include <openssl/ssl.h>
#include <stdint.h>

struct keys;

int keys_new(struct keys **out, const struct tlsproxy_config *config, struct err *err);
void keys_free(struct keys *k);
SSL_CTX *keys_context(struct keys *k);       /* borrowed until the next keys_look */
uint64_t keys_edition(const struct keys *k); /* changes with each new context */
/* Reloads the files if they have changed. On error, logs it and keeps the previous context.
 * A certificate that clients would reject does not replace one that they accept.
 * Returns true if there is a new context. */
bool keys_look(struct keys *k);
/* See tlsproxy_problem. Callable from any thread. */
bool keys_problem(struct keys *k, char out[TLSPROXY_PROBLEM_BYTES]);
bool keys_is_holding_back(const struct keys *k);
/* See tlsproxy_digest. Callable from any thread. */
void keys_digest(struct keys *k, uint8_t out[TLSPROXY_DIGEST_BYTES]);
/* Gets the earliest expiry in the chain, and when renewal is due: two weeks earlier, or a
 * quarter of the validity period if that is shorter. Callable from any thread. */
void keys_certificate(const struct keys *k, int64_t *end_ms, int64_t *due_ms);
/* The same for the revocation list that expires first; INT64_MAX if none expires. */
void keys_lists(const struct keys *k, int64_t *end_ms, int64_t *due_ms);
/* See tlsproxy_begin_ms. Callable from any thread. */
int64_t keys_begin_ms(const struct keys *k);

#endif
