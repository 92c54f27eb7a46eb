/* Finds and moves the records that wait for a group in its retry and dead-letter topics, for a
 * reset and a rename. Each function retries while the cluster is unavailable. */
#ifndef COMMANDS_GROUP_WAITING_H
#define COMMANDS_GROUP_WAITING_H

#include "catalogue/redrive/offset_set.h"
#include "commands/client/records.h"
#include "policy/delivery/retry_readers.h"

/* Offsets of one partition. The name must not point into the client's metadata. */
struct waiting_range {
    struct slice topic;
    int32_t partition;
    int64_t from, end;
};

struct waiting_topic {
    struct slice name;
    struct ladder_name parent;
    uint64_t id_hash;
    struct slice reader;           /* the group that commits there */
    enum retry_reader reader_kind; /* of that group */
    struct waiting_range *range;   /* for each partition */
    int32_t partitions_n;
};

/* Finds the retries that their reader has not committed past, or all dead letters. A share group
 * has no commits. `name` is borrowed, and the rest of *out is in the arena. */
int waiting_find_topic(struct kafka *k, struct arena *a, struct slice name, bool is_share,
                       struct waiting_topic *out, struct err *err);

/* Sets the range to all that its partition has now. */
int waiting_find_all(struct kafka *k, struct waiting_range *range, struct err *err);

typedef void waiting_visit(void *arg, const struct wire_record *record, int64_t offset);
/* Visits the committed records of the range, masked if the caller has no clearance. `record` is
 * NULL for some that cannot be masked, of which the first is at `offset`. */
int waiting_each(struct kafka *k, const struct waiting_range *range, waiting_visit *visit,
                 void *arg, struct err *err);

struct waiting_move {
    struct kafka *k;
    struct slice destination; /* its partition with the range's number gets the copies */
    /* A move with the same ID and selection stores no record again. Each source needs its own. */
    uint64_t id;
    bool (*selects)(void *arg, const struct wire_record *record); /* NULL: all */
    const struct offset_set *resolved; /* NULL, or offsets that are not moved */
    struct slice old_group, new_group; /* if set, replaced in the headers of a queue's letters */
    /* Records that all before `offset` has moved. It is called after this many batches, and at the
     * end of the range. */
    int (*save)(void *arg, const struct waiting_range *range, int64_t offset, struct err *err);
    int save_batches;
    void *arg;
    int64_t moved;    /* result: it is added to */
    int64_t rejected; /* likewise; those of them that have become dead letters */
};

/* Fails as a move to this partition would for lack of a permission, and changes nothing. */
int waiting_check_move(struct kafka *k, struct slice destination, int32_t partition,
                       struct err *err);
int waiting_move(struct waiting_move *m, const struct waiting_range *range, struct err *err);

#endif
