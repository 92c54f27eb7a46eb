/* The certificate that clients are shown, its key, whose certificates they may show, and which of
 * these are revoked: from files, and anew when these change. One thread owns it; sessions that were
 * made of it live on. */
#ifndef TLSPROXY_KEYS_H
#define TLSPROXY_KEYS_H

#include "tlsproxy/tlsproxy.h"

#include <openssl/ssl.h>
#include <stdint.h>

struct keys;

int keys_new(struct keys **out, const struct tlsproxy_config *config, struct err *err);
void keys_free(struct keys *k);
SSL_CTX *keys_context(struct keys *k);       /* borrowed until the next keys_look */
uint64_t keys_edition(const struct keys *k); /* another one with each new context */
/* Reads the files if they have changed. What is wrong with them is logged, and what there was goes
 * on being used. True: there is a new context. */
bool keys_look(struct keys *k);
/* tlsproxy_problem. Any thread. */
bool keys_problem(struct keys *k, char out[TLSPROXY_PROBLEM_BYTES]);
/* tlsproxy_digest. Any thread. */
void keys_digest(struct keys *k, uint8_t out[TLSPROXY_DIGEST_BYTES]);
/* When the first certificate of the chain ends, and from when on a new one is due: two weeks
 * before, or a quarter of its time. Any thread. */
void keys_certificate(const struct keys *k, int64_t *end_ms, int64_t *due_ms);
/* The same of the first revocation list that is overdue; INT64_MAX: none ever. */
void keys_lists(const struct keys *k, int64_t *end_ms, int64_t *due_ms);

#endif
