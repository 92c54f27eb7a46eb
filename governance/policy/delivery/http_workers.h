/* Why the group of HTTP workers cannot be deleted or renamed yet. */
#ifndef POLICY_HTTP_WORKERS_H
#define POLICY_HTTP_WORKERS_H

#include "base/arena.h"
#include "base/minmax.h"

/* `left_ms` is for how much longer they count as running. */
static inline const char *http_workers_refusal(struct slice group, int64_t left_ms, struct arena *a)
{
    enum { NAME_SHOWN_BYTES = 250 };
    return arena_printf(a,
                        "HTTP workers of the group %.*s take or hold records, and would get every "
                        "stored record again. Stop them, and try again in %lld s",
                        (int)min_i64((int64_t)group.n, NAME_SHOWN_BYTES), (const char *)group.p,
                        (long long)((left_ms + 999) / 1000));
}

#endif
