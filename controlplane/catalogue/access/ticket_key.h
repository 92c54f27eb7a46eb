/* Secrets that are derived from the key of the nodes' certificate authority, so all nodes have the
 * same ones, and they change when that is rotated. One signs proofs. The other, the ticket key,
 * seals tickets and sessions. It also depends on random bytes that are replaced after a node has
 * been removed or replaced, because whoever has it can make a session for any caller. */
#ifndef CATALOGUE_TICKET_KEY_H
#define CATALOGUE_TICKET_KEY_H

#include "base/slice.h"

struct catalogue;
struct view;

void secrets_derive_proof_secret(struct slice authority_key_pem, uint8_t out[32]);
/* These return false if there is no authority. */
bool secrets_proof_secret(struct catalogue *c, uint8_t out[32]);
bool secrets_ticket_key(struct catalogue *c, uint8_t out[32]);
/* These return 32 bytes, or NULL. */
const uint8_t *view_proof_secret(const struct view *v);
const uint8_t *view_ticket_key(const struct view *v);

#endif
