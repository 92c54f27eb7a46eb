/* The memory of signatures and record IDs, by topic (usage/share.h). Their writers are unknown
 * after a restart and on followers, so the holder is the topic, as a member of its team. */
#ifndef BROKER_PARTITIONS_TOPIC_MEMORY_H
#define BROKER_PARTITIONS_TOPIC_MEMORY_H

#include "broker/partitions/partition.h"

void topic_memory_init(struct broker *b);
void topic_memory_free(struct broker *b); /* after all topics */

struct holder *topic_memory_holder(struct broker *b, struct topic_row *t); /* borrowed */
/* The topic's name or team may have changed. */
void topic_memory_follow(struct broker *b, struct topic_row *t);
/* After its partitions have been freed. Its signatures count until they expire. */
void topic_memory_forget(struct topic_row *t);

/* An empty table for the node's signatures, of which none is counted any more. */
void signatures_begin(struct broker *b, uint64_t seed);
/* The share that refuses the topic n more signatures; NULL: none. */
struct share *signatures_refused(struct broker *b, struct topic_row *t, int64_t n);
/* Counts n signatures until they expire. A negative n takes an addition back. */
void signatures_count(struct broker *b, struct topic_row *t, int64_t n, int64_t expires_ms,
                      int64_t window_ms);
void signatures_expire(struct broker *b, int64_t now_ms);

#endif
