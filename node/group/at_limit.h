/* The classic group protocol has no error messages, so the limit that a request hit is logged
 * instead. */
#ifndef GROUP_AT_LIMIT_H
#define GROUP_AT_LIMIT_H

#include "base/log.h"

/* Returns `error`. */
static inline int16_t group_at_limit(int16_t error, struct slice group, const char *limit,
                                     const char *why, int64_t most)
{
    log_limit("group", limit, why, LOG_S("group", group), LOG_I("most", most));
    return error;
}

#endif
