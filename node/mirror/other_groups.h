/* The groups of a source that had no offsets in the link's topics when they were last read, and
 * when each is to be read again. Kafka does not announce commits, so a group is read soon after the
 * brokers' lists show a change, and otherwise rarely. */
#ifndef MIRROR_OTHER_GROUPS_H
#define MIRROR_OTHER_GROUPS_H

#include "base/map.h"

struct other_groups {
    struct map by_id; /* the values are owned */
    uint64_t topics;  /* a digest of the link's topics */
    int64_t now_ms, swept_ms;
    int64_t settled_ms;      /* a group that is first listed after this time is new */
    bool needs_single_reads; /* the source takes only one group in an OffsetFetch */
};

void other_groups_init(struct other_groups *o, uint64_t seed);
void other_groups_free(struct other_groups *o);
/* Begins a round. All groups are due in it if `topics` has changed, or if `needs_all` is set. */
void other_groups_begin(struct other_groups *o, int64_t now_ms, uint64_t topics, bool needs_all);
/* Notes that a broker lists the group in this state. Returns whether it is due. */
bool other_groups_note_listed(struct other_groups *o, struct slice id, struct slice state);
/* For a value of by_id. A group stays due until other_groups_note_read. */
bool other_group_is_due(const struct other_groups *o, const void *group);
/* The group has no offsets in the link's topics. It is forgotten if no broker has listed it. */
void other_groups_note_read(struct other_groups *o, struct slice id);
void other_groups_remove(struct other_groups *o, struct slice id);

#endif
