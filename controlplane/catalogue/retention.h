/* Which topics count retention from a record's arrival, and the time that users get to read the
 * expired records of a topic that an undelete or a restore has brought back. */
#ifndef CATALOGUE_RETENTION_H
#define CATALOGUE_RETENTION_H

#include "catalogue/view.h"

enum {
    RETURN_GRACE_MIN_MS = 60 * 60 * 1000, /* unless the retention is shorter */
    RETURN_GRACE_MAX_MS = 24 * 60 * 60 * 1000,
    RETURNS_MAX = 256,
};

/* Other topics go by timestamps alone, as in Kafka. */
static inline bool view_counts_arrival(const struct view_topic *t)
{
    return t->contract != NULL || view_is_derived(t);
}

/* The topics whose IDs end in `suffix` have returned at this time. The suffix is a whole ID, the
 * mark of a restore, or empty for all topics. */
struct topic_return {
    struct slice suffix;
    int64_t time_ms;
};

/* Writes the row `returns`: the view's returns that can still matter at now_ms, and the new ones.
 */
void returns_write(const struct view *v, const struct topic_return *added, size_t n, int64_t now_ms,
                   struct bytes *out);

/* How long nothing expires after a return, under this retention. */
int64_t return_grace_ms(int64_t retention_ms);
/* Is the topic closed to clients, or in its grace period? No record then expires by age.
 * `retention_ms` is its view_longest_retention_ms. */
bool view_defers_expiry(const struct view *v, const struct view_topic *t, int64_t retention_ms,
                        int64_t now_ms);

#endif
