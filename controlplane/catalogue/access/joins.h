/* Join tokens. An automatic token is requested by an empty node instead of an operator. It does not
 * replace a node that holds a last copy. */
#ifndef CATALOGUE_JOINS_H
#define CATALOGUE_JOINS_H

#include "base/slice.h"

#include <stdbool.h>
#include <stdint.h>

struct view;

enum { TOKEN_SECRET_BYTES = 32 };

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
