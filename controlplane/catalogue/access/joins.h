/* Join tokens. An automatic token is requested by an empty node instead of an operator. It does not
 * replace a node that holds a last copy. */
#ifndef CATALOGUE_JOINS_H
#define CATALOGUE_JOINS_H

#include "base/slice.h"

#include <stdbool.h>
#include <stdint.h>

struct catalogue;
struct view;

enum { TOKEN_SECRET_BYTES = 32 };

/* The column TOKEN_SECRET has this byte, followed by the SHA-256 of the secret. A token that was
 * created before FEATURE_NODE_KEYS has the secret itself. */
enum { TOKEN_DIGEST_MARK = 1 };

struct join_secret {
    bool is_digest;
    uint8_t bytes[TOKEN_SECRET_BYTES];
};

/* Returns false if the column has neither form. */
bool join_secret_read(struct slice column, struct join_secret *out);
/* What verifies a join (identity/join.h) with a token that is neither used nor expired. The join
 * itself is REQUEST_NODE_JOIN. */
bool catalogue_join_secret(struct catalogue *c, struct slice token_id, int64_t now_ms,
                           struct join_secret *out);

/* The ID of an automatic token begins with this. It consists of base64url characters. */
#define JOIN_AUTOMATIC_PREFIX "auto--"

static inline bool join_is_automatic(struct slice token_id)
{
    return slice_starts(token_id, SLICE_LIT(JOIN_AUTOMATIC_PREFIX));
}

struct last_copies {
    size_t n;
    struct slice topic; /* with `partition`: the first of them */
    int32_t partition;
};

/* The partitions whose acknowledged records may exist only in this node's data directory. */
struct last_copies view_last_copies(const struct view *v, int32_t node);

#endif
