/* Reads ahead across partitions. A run saves one partition after the other, but each of its Fetch
 * requests also asks for the next partitions of the same leader. Their responses are kept as they
 * came, so the run examines them as if it had just fetched them. */
#ifndef BACKUP_SAVE_AHEAD_H
#define BACKUP_SAVE_AHEAD_H

#include "commands/backup/save.h"

void save_ahead_begin(struct save *s);
/* Announces a partition, whose saved records are `p`. Call it in the order of s->bound. */
void save_ahead_add(struct save *s, const struct bound *b, const struct manifest_partition *p);
/* As records_fetch_committed, but a surplus gets all records. `b` is an element of s->bound. The
 * partitions before it will not be asked for again. */
int save_ahead_fetch(struct save *s, const struct bound *b, int64_t offset,
                     const struct wire_fetch_response_partition **got, struct err *err);
/* After save_ahead_fetch has returned records of a new epoch: has their leader confirmed since it
 * sent them that its log still has this batch? False if that is not known. */
bool save_ahead_follows_tip(struct save *s, struct manifest_tip tip);
void save_ahead_end(struct save *s);

#endif
