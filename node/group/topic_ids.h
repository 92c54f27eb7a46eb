/* Offsets are stored under their topic's name, which a later topic can have too. The shard
 * therefore records the topic's ID before the first offset, and deletes it after the last
 * tombstone, so that a new coordinator notices a deletion that its predecessor has missed. The
 * shard must be loaded. */
#ifndef GROUP_TOPIC_IDS_H
#define GROUP_TOPIC_IDS_H

#include "group/group.h"

/* Call before an offset of the topic is written. */
void group_record_topic(struct group_shard *s, struct slice topic);
/* Deletes the topic's offsets, and hides them until their tombstones are committed. */
void topic_forget_offsets(struct group_shard *s, struct slice topic);
bool group_has_topic_id(struct group_shard *s, struct slice topic);

typedef bool group_topic_test(const void *topics_arg, struct slice id);
/* Drops the topics that are known to be deleted, and records the current IDs of the others. An
 * unknown ID proves nothing: a recovery can lose a topic, and a restore brings it back with another
 * ID. Requires that group_config.topic_id returns IDs. */
void group_reconcile_topics(struct group_shard *s, group_topic_test *is_deleted);

#endif
