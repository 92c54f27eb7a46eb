/* The key that seals the tickets of HTTP readers. It is derived from the key of the nodes'
 * certificate authority, so all nodes have the same one, and it changes when that is rotated. */
#ifndef CATALOGUE_TICKET_KEY_H
#define CATALOGUE_TICKET_KEY_H

#include "base/slice.h"

struct catalogue;
struct view;

void secrets_derive_ticket_key(struct slice authority_key_pem, uint8_t out[32]);
bool secrets_ticket_key(struct catalogue *c, uint8_t out[32]); /* false: there is no authority */
const uint8_t *view_ticket_key(const struct view *v);          /* 32 bytes, or NULL */

#endif
