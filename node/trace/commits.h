/* The history of committed offsets, read from this node's replicas of __consumer_offsets. For
 * each group and partition it keeps a series of (time, offset) that is thinned with age. */
#ifndef TRACE_COMMITS_H
#define TRACE_COMMITS_H

#include "base/json.h"
#include "log/segment_list.h"

enum {
    COMMITS_SERIES_MAX = 200000,
    COMMITS_POINTS_MAX = 1 << 20, /* shared equally by all series */
    COMMITS_SERIES_POINTS_MIN = 4,
    COMMITS_SERIES_POINTS_MAX = 256,
};

struct view;
struct commits;
struct commits *commits_new(uint64_t seed);
void commits_free(struct commits *c);

/* Borrows the view until the next call. With one, a commit counts only for the records that its
 * partition still has after a change of history. */
void commits_set_view(struct commits *c, const struct view *view);

/* Reads about max_bytes of what is new in one replica, below the high watermark. Returns the number
 * of bytes read; fewer than max_bytes means that it has caught up, or that a batch is damaged. */
uint64_t commits_read(struct commits *c, struct disk *disk, const struct plog_segments *log,
                      int64_t high_watermark, uint64_t max_bytes);
/* Forgets the replicas for which commits_read was not called since the last sweep. */
void commits_sweep(struct commits *c);
/* Has a series been left out because of COMMITS_SERIES_MAX? */
bool commits_are_partial(const struct commits *c);

/* Writes an object for each group that has committed on the topic, saying whether and when it first
 * committed past the offset. *room limits their number. Returns false if it was exceeded. */
bool commits_put(const struct commits *c, struct slice topic, int32_t partition, int64_t offset,
                 size_t *room, struct json_writer *w);
/* Writes such an object for a group that has no commit in the partition. */
void commits_put_none(struct slice group, struct json_writer *w);

/* The lowest of the groups' latest commits in the partition, or INT64_MAX if it has none. */
int64_t commits_slowest(const struct commits *c, struct slice topic, int32_t partition);

void commits_encode(const struct commits *c, struct bytes *out);
/* Returns NULL if the bytes are damaged or were written with another seed. */
struct commits *commits_decode(struct slice in, uint64_t seed);

#endif
