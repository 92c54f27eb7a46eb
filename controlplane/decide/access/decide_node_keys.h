/* What keeps a node's data directory from opening the cluster (catalogue/access/node_keys.h). */
#ifndef DECIDE_NODE_KEYS_H
#define DECIDE_NODE_KEYS_H

#include "decide/plan.h"

/* Records n->keys, if the cluster's level allows it. */
void node_keys_record(struct plan *p, const struct view_node *n);
/* Stores the digests of the admin token and of the previous one, which is valid until until_ms. */
void admin_digests_put(struct plan *p, const uint8_t sha256[SECRETS_BYTES],
                       const uint8_t before_sha256[SECRETS_BYTES], int64_t until_ms);
/* Called when a data directory stops being a member's. The new secrets follow in another entry,
 * because that directory may still receive this one. */
void secrets_note_exposed(struct plan *p);

#endif
