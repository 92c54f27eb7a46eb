/* Writes the records of a backup into a cluster, and the offsets of its groups. */
#ifndef BACKUP_LOAD_H
#define BACKUP_LOAD_H

#include "commands/backup/erasing.h"
#include "commands/backup/parts.h"
#include "commands/restore/load_queue.h"

enum { LOAD_COMMIT_ITEMS_MAX = 500 }; /* offsets in one request */

struct load {
    bool defers; /* load_partition may leave a small partition to load_flush */
    struct load_queue queue;
    bool splits; /* the log may end within a saved batch, because it has no other records */
    struct location *location;
    struct kafka k;
    struct bytes data; /* of one file */
    size_t send_bytes; /* in one request; lowered when a node's journal is smaller. 0: default */
    bool has_waited;   /* for uploads to the tier store */
    struct salvage *salvage; /* NULL: a damaged file is an error */
    struct erasing erasing;
    struct progress progress;
    uint64_t done, total; /* offsets */
    uint64_t sent;        /* records that were missing */
};

/* load.c: appends what the partition lacks, at the old offsets, and sets the start of its log. The
 * caller has made sure that it holds no other records. `now` has its start and end. */
int load_partition(struct load *l, const struct manifest_topic *t, const struct bound *now,
                   struct err *err);
/* Loads the partitions that were deferred, with overlapping requests. Calls `failed` for each topic
 * of which one could not be loaded. */
void load_flush(struct load *l,
                void (*failed)(void *arg, const struct manifest_topic *t, const struct err *why),
                void *arg);
/* Returns when all in-sync replicas start at the offset or later. */
int load_delete_before(struct load *l, const struct bound *at, int64_t offset, struct err *err);

/* load_offsets.c: commits the offsets for which the group has none yet. All items belong to one
 * group and are sorted. *added is their number; with dry_run they are only counted. */
int load_offsets(struct kafka *k, struct offset *const *item, size_t n, bool dry_run, size_t *added,
                 struct err *err);
/* Commits such items, none of which is a queue, whatever the group has. */
int load_commit(struct kafka *k, struct offset *const *item, size_t n, struct err *err);

/* If a log that has had records ends before the saved ones begin, appends empty batches up to there
 * and updates the end in *now. */
int load_gap(struct load *l, const struct manifest_partition *p, struct bound *now,
             struct err *err);

#endif
