/* A resynced site can take over before its log of groups has been truncated. That log then ends in
 * positions of the history that the site has abandoned, whereas the other logs may have been
 * replaced. The failover moves these positions back, so that work is repeated and not skipped. */
#ifndef BROKER_PARTITIONS_ABANDONED_POSITIONS_H
#define BROKER_PARTITIONS_ABANDONED_POSITIONS_H

#include "broker/partitions/partition.h"

/* A key of that log that the abandoned history has written. A missing value is empty. */
struct abandoned_position {
    struct slice key;
    struct slice shared;  /* the value when the histories diverged, if the log still shows it */
    struct slice current; /* the last one */
    int32_t epoch;        /* of its first abandoned record */
};

/* On the new primary's leader: the offset from which the batches that precede the failover are
 * abandoned. INT64_MAX if the site had caught up, or was never resynced. */
int64_t abandoned_positions_from(const struct broker *b, const struct partition *p);

/* These return the new value, which is empty for a deletion. It is borrowed from the argument or
 * allocated in the arena. Applying them to their own result changes nothing. */
struct slice abandoned_offset_rewind(const struct broker *b, const struct partition *p,
                                     const struct abandoned_position *offset, struct arena *a);
/* The new head has no unfinished records, so the caller deletes the queue's pages. */
struct slice abandoned_queue_rewind(const struct abandoned_position *head, struct arena *a);

/* Such a site cannot show that it has the output of any transaction: a log may be incomplete, or
 * have a revocation that the log of groups lacks. Only the start of the input is then safe.
 *
 * Fills the map with the log starts that the failover has listed, which are borrowed from the view.
 * It stays empty if the site had no need to list them. */
void abandoned_list_starts(const struct broker *b, struct map *starts);
/* Returns the offset's value at the start of its input, as the functions above do. */
struct slice abandoned_offset_restart(const struct broker *b, const struct map *starts,
                                      struct slice key, struct slice value, struct arena *a);

#endif
