/* Decisions on the keys of deleted Producers (catalogue/proofs/retired_keys.h). */
#ifndef DECIDE_KEY_RETIREMENT_H
#define DECIDE_KEY_RETIREMENT_H

#include "decide/plan.h"

/* Handles a request to revoke a key. Returns false if that is not a retired key. */
bool retirement_revoke(struct plan *p);
/* Revokes the retired keys that have the same public key as `k`, a key of `team`. Anybody can
 * register a retired public key, so this skips other teams' keys and those that the caller may not
 * revoke. */
void retirement_revoke_same(struct plan *p, struct slice team, const struct producer_key *k,
                            struct slice reason);

#endif
