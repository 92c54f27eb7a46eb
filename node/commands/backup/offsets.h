/* The committed offsets of consumer groups, and their form in a backup's groups-*.json. Leader
 * epochs are not kept: those of another cluster would make consumers assume a truncated log. */
#ifndef BACKUP_OFFSETS_H
#define BACKUP_OFFSETS_H

#include "base/arena.h"
#include "base/bytes.h"
#include "base/err.h"
#include "base/map.h"

struct offset {
    struct slice group, topic;
    int32_t partition;
    int64_t offset; /* below 0: none */
    struct bytes metadata;
    struct bytes
        queue;      /* not empty: the state of a queue (queue/format.h), whose front is `offset` */
    bool is_copied; /* a link has committed it for the group, and may do so again */
    /* Not saved: when the offset was committed, or the leader epoch of a queue's last save. */
    int64_t time_ms;
    int32_t leader_epoch;
};

struct offsets {
    struct offset **item;
    size_t n, cap;
    struct map by_key;
    struct bytes key;
    struct arena arena;
};

void offsets_init(struct offsets *o);
void offsets_free(struct offsets *o);
/* Copies its arguments. An offset below 0 deletes. */
struct offset *offsets_set(struct offsets *o, struct slice group, struct slice topic,
                           int32_t partition, int64_t offset, struct slice metadata);
void offsets_copy(struct offsets *o, const struct offset *from); /* from another list */
const struct offset *offsets_get(struct offsets *o, struct slice group, struct slice topic,
                                 int32_t partition); /* or NULL */
/* Orders `item` by group, topic and partition. */
void offsets_sort(struct offsets *o);
void offsets_write(struct offsets *o, struct bytes *json);
int offsets_read(struct offsets *o, struct slice json, struct err *err); /* ERR_CORRUPT */

#endif
