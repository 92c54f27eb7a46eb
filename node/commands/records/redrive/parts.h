/* Divides a batch of the quarantine by the partitions to which its records return. If the contract
 * has `key.partitioner`, a record goes to the partition of its key. Otherwise, or if it has no key,
 * it goes to the partition that rejected it. */
#ifndef COMMANDS_REDRIVE_PARTS_H
#define COMMANDS_REDRIVE_PARTS_H

#include "catalogue/redrive/offset_set.h"
#include "cli/tool.h"
#include "policy/partitioner.h"
#include "wire/batch.h"

enum { REDRIVE_RECORDS_MAX_BYTES = 64 << 20 }; /* of a batch, decompressed */

struct redrive_part {
    int32_t partition;
    struct wire_batch batch; /* the original, or in `bytes` */
    struct bytes bytes;
};

struct redrive_parts {
    struct redrive_part *part; /* owned; by partition */
    size_t n, cap;
    int32_t left; /* the partition that rejected the records that go elsewhere; -1: none does */
};

/* Reads the topic's contract into *out, except for the number of partitions. Returns 0, or an exit
 * code after printing a message. */
int redrive_read_layout(const struct cli *c, const char *topic, struct key_layout *out);
/* Reads the partition that has rejected a quarantined record. */
bool redrive_find_origin(const struct wire_record *record, int32_t *out);
/* The partition to which a record returns that `origin` has rejected. */
int32_t redrive_partition_of(struct key_layout layout, struct slice key, int32_t origin);
/* The result depends only on the arguments, so a repeated redrive submits the same batches. It may
 * borrow from `b`. Call redrive_parts_free also after a failure. */
int redrive_parts_of(const struct wire_batch *b, struct key_layout layout,
                     struct redrive_parts *out, struct err *err);
void redrive_parts_free(struct redrive_parts *parts);

/* Removes the records before `start` from *b, because a log can start within a batch, the resolved
 * ones, and the empty offsets of forwarded or erased records, which a node does not accept. *b
 * keeps its position, by which a repetition is recognized, and then borrows from `room`. */
int redrive_drop_deleted(struct wire_batch *b, int64_t start, const struct offset_set *resolved,
                         struct bytes *room, struct err *err);

#endif
