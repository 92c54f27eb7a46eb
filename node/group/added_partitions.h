/* A group starts at the beginning of partitions that were added while it read their topic. It reads
 * a topic if it has an offset there, or a member that subscribes to it.
 *
 * The shard stores the partition count of each topic that its groups read. When a topic has more
 * partitions than that, a pass gives those groups the offset 0 in the new ones. These are ordinary
 * offsets, so lag, backups and standbys have them too. The count rises only when all of them are
 * committed, so a new coordinator completes the pass. A group that first reads the topic after that
 * gets no offsets, and its clients choose where to start. */
#ifndef GROUP_ADDED_PARTITIONS_H
#define GROUP_ADDED_PARTITIONS_H

#include "group/group.h"

/* For a partition in which the group has no committed offset: is the offset 0 due to it, but not
 * stored yet? Also true if this node has yet to learn of the partition. */
bool group_awaits_first_offset(struct group_shard *s, struct slice group_id, struct slice topic,
                               int32_t partition);

/* ---- within the group module ---- */

void added_init(struct group_shard *s);
void added_free(struct group_shard *s);
/* Stores the topic's partition count, unless the shard has one. Call when a group reads it. */
void added_record_topic(struct group_shard *s, struct slice topic);
void added_tick(struct group_shard *s);
int64_t added_deadline_ms(const struct group_shard *s);

#endif
