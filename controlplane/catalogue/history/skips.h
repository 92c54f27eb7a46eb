/* The damaged ranges that an operator has given up. The log has only empty batches there, like
 * those that compaction leaves, so searches learn from the catalogue what they cannot cover. */
#ifndef CATALOGUE_SKIPS_H
#define CATALOGUE_SKIPS_H

#include "catalogue/view.h"

/* The row TOPIC_STATE_SKIPS has lines "partition:time:offsets". */
enum { SKIPS_MAX_BYTES = 64 << 10 }; /* beyond it the oldest lines are dropped */

struct topic_skip {
    int32_t partition;
    int64_t time_ms;
    struct slice offsets; /* such as "10-19, 40-49"; borrowed */
};

struct slice view_skips(const struct view_topic *t); /* the row's text; may be empty */
/* Removes the first line. False: there is none. */
bool skips_take(struct slice *rest, struct topic_skip *out);
/* Removes the first range of a skip's offsets; *end is exclusive. False: there is none. */
bool skips_take_range(struct slice *offsets, int64_t *first, int64_t *end);
/* Narrows the offsets from *from up to *to to their first, or else their last, skipped range.
 * False: there is none, and they are unchanged. */
bool skips_narrow(struct slice text, int32_t partition, bool last, int64_t *from, int64_t *to);
/* The text with one more line. NULL: it has that range, which each replica reports. */
const char *skips_with(struct slice text, struct topic_skip skip, struct arena *a);

#endif
