/* Batches of a backup (restore.c). */
#ifndef BROKER_RESTORE_H
#define BROKER_RESTORE_H

#include "broker/produce.h"

/* Does the request come from an operator who restores a backup? */
bool restore_by(const struct broker *b, const struct request_row *row);
/* Whether the request is a client's, for a topic that is still being restored. To clients such a
 * topic has no leader: they neither see half of it, nor write where its records belong. */
bool restore_hides(const struct broker *b, const struct request_row *row,
                   const struct view_topic *t);
/* partition_find, which does not find a partition that is hidden in this way. */
struct partition *restore_find_partition(const struct broker *b, const struct request_row *row,
                                         struct topic_row *t, int32_t index, int16_t *error);
bool restore_decide(struct broker *b, struct produce_part *part); /* false: there is no room now */

#endif
