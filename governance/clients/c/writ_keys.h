/* Verifies records with the public keys that a cluster has; needs libcurl beside libsodium.
 * SPDX-License-Identifier: Apache-2.0
 *
 *     struct writ_keys *keys = writ_keys_new(&(struct writ_keys_settings){
 *         .servers = (const char *[]){"http://broker-1:9192", NULL}});
 *     char kid[WRIT_KID_SIZE];
 *     if (writ_keys_verify(keys, &record, kid) == WRIT_OK)
 *         ; // kid says who wrote it
 *
 * A producer's keys are asked for once in max_age_ms, so a revocation is seen after that time at
 * the latest; a key that is new at once. One struct writ_keys serves one thread at a time; call
 * curl_global_init and sodium_init before the first. */
#ifndef WRIT_KEYS_H
#define WRIT_KEYS_H

#include "writ_sign.h"

#ifdef __cplusplus
extern "C" {
#endif

struct writ_keys_settings {
    const char *const *servers; /* admin addresses of one node or several, NULL behind the last; the
                                   first that answers counts */
    const char *token;          /* NULL: none */
    int64_t max_age_ms;         /* 0: a minute */
    long timeout_ms;            /* for each server; 0: 5 s */
    size_t most;                /* keep the keys of so many producers; 0: 1000 */
};

/* Copies what it is given; NULL without memory. */
struct writ_keys *writ_keys_new(const struct writ_keys_settings *settings);
void writ_keys_free(struct writ_keys *k);

/* Trusts the authorities in a PEM file for https://, in place of the system's. The file is read
 * when a node is asked. Copies the path; returns 0 without memory. */
int writ_keys_ca_file(struct writ_keys *k, const char *path);

/* Verifies a record as a consumer got it, with its signature among its headers. kid, which may be
 * NULL, gets who signed it, or "". */
enum writ_status writ_keys_verify(struct writ_keys *k, const struct writ_record *r,
                                  char kid[WRIT_KID_SIZE]);

/* What went wrong at the last WRIT_UNAVAILABLE. */
const char *writ_keys_fault(const struct writ_keys *k);

#ifdef __cplusplus
}
#endif
#endif
