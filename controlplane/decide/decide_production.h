/* What a production cluster has from its first entry on: access control and an administrator.
 * They are part of the entry that creates the cluster, so no
 * version of the catalogue lacks them, and nothing writes them a second time. */
#ifndef DECIDE_DECIDE_PRODUCTION_H
#define DECIDE_DECIDE_PRODUCTION_H

#include "base/slice.h"

enum {
    PRODUCTION_NODES_MIN = 3, /* for the replicas that a contract has by default */
    PRODUCTION_SALTS_BYTES = 48,
    PRODUCTION_VERIFIERS_BYTES = 240,
};

struct plan;

/* Letters, digits and . _ - @, except for the names that stand for other callers. */
bool production_is_user_name(struct slice name);
/* The salt, stored key and server key of SCRAM-SHA-256, and then those of SCRAM-SHA-512. */
void production_verifiers(struct slice password, const uint8_t salts[PRODUCTION_SALTS_BYTES],
                          uint8_t out[PRODUCTION_VERIFIERS_BYTES]);
/* Part of decide_bootstrap. Without request.bootstrap.administrator, it only turns on access
 * control: the users and documents will come from a backup or a primary. */
void production_begin(struct plan *p);

#endif
