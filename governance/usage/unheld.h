/* The limit of a share whose table also has entries without a holder.
 *
 * A follower or a restarted node does not know who made an entry. Charging all such entries to one
 * holder would make that holder the largest, so that nobody who is really at fault gives way.
 * They lower the limit instead. */
#ifndef USAGE_UNHELD_H
#define USAGE_UNHELD_H

#include "base/minmax.h"

#include <stdint.h>

/* `held` is what the share counts. The result leaves an eighth of `limit` to holders, and keeps
 * half of the reserve free if they already have more, but it never exceeds `most`. */
static inline int64_t share_limit_beside(int64_t limit, int64_t unheld, int64_t held, int64_t most)
{
    int64_t least = max_i64(limit / 8, held - held / 9);
    return min_i64(max_i64(limit - unheld, least), most);
}

#endif
