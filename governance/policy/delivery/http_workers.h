/* Why the group of HTTP workers cannot be deleted or renamed yet. */
#ifndef POLICY_HTTP_WORKERS_H
#define POLICY_HTTP_WORKERS_H

#include "base/arena.h"
#include "base/json_read.h"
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

/* That time, from the body of the admin API's refusal to delete a group. 0 for any other body. */
static inline int64_t http_workers_wait_ms(struct slice body)
{
    struct json_doc doc = {0};
    int64_t wait_ms = 0;
    if (json_parse(&doc, body, NULL, NULL) == 0)
        (void)json_int64(&doc, json_find(&doc, 0, "wait_ms"), &wait_ms);
    json_free(&doc);
    return wait_ms;
}

#endif
