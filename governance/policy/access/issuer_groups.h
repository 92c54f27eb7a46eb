/* The groups that a token issuer states for a caller. They are kept as digests of their names, so
 * that all of them fit into a cookie: leaving one out could lift a deny. */
#ifndef POLICY_ISSUER_GROUPS_H
#define POLICY_ISSUER_GROUPS_H

#include "base/slice.h"

enum {
    ISSUER_GROUPS_MAX = 200,
    ISSUER_GROUP_BYTES = 10, /* the beginning of the name's SHA-256 */
    ISSUER_GROUPS_TEXT_BYTES = ISSUER_GROUPS_MAX * ISSUER_GROUP_BYTES * 4 / 3 + 2,
};

struct issuer_groups {
    size_t size_bytes;
    uint8_t digests[ISSUER_GROUPS_MAX * ISSUER_GROUP_BYTES];
};

static inline struct slice issuer_groups_digests(const struct issuer_groups *g)
{
    return slice_of(g->digests, g->size_bytes);
}

void issuer_group_digest(struct slice name, uint8_t out[ISSUER_GROUP_BYTES]);
bool issuer_groups_add(struct issuer_groups *g, struct slice name); /* false: too many */
bool issuer_groups_have(struct slice digests, struct slice name);

/* Convert digests to and from base64url. */
void issuer_groups_write(struct slice digests, char out[ISSUER_GROUPS_TEXT_BYTES]);
bool issuer_groups_read(struct slice text, struct issuer_groups *out);

#endif
