/* A replica saves records before it removes them, unless it knows that they were not acknowledged
 * (docs/internals/history.md). */
#ifndef BROKER_PARTITIONS_DISCARD_H
#define BROKER_PARTITIONS_DISCARD_H

#include "broker/partitions/partition.h"

/* The topic of a log or a file, even if it is deleted. NULL: the view does not have it. */
const struct view_topic *discard_find_topic(const struct broker *b, const struct plog_id *id);

/* The offset from which a leader's consent does not prove that it has the records of this log.
 * `common_end` is the one that came with the consent, or 0. */
int64_t discard_unproven_from(const struct view_topic *t, const struct plog *log,
                              int64_t common_end);

/* Saves the stable records from this offset on. Returns true if they may be deleted, because they
 * are saved or need not be. Otherwise call it again: when a copy ends, the partition's fetches
 * resume, or its role is applied. */
bool discard_prepare(struct broker *b, const struct view_topic *t, struct plog *log, int64_t from);

/* Begins to remove the files that are due. Returns true while one may have erased records. */
bool discard_expire(struct broker *b);

/* For each EVENT_SPACE. Begins to remove the oldest evictable files, if the files
 * exceed their limits or the disk is too full for writes. */
void discard_observe_space(struct broker *b, uint64_t free_bytes, uint64_t watermark_bytes);

struct alarms;
void discard_alarm(const struct broker *b, struct alarms *out);
/* An unreadable directory and the replicas that wait each count as one file. */
size_t discard_count_for_review(const struct broker *b);

#endif
