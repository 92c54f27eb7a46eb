/* What a reset of a consumer group does with its waiting retries.
 *
 * The group gets each record from the new offset on from the topic, so a waiting retry of such a
 * record is *replaced*, and the group skips it. Every other waiting retry is *kept*. A group has
 * only one offset in a partition, so kept retries that precede a replaced one are first copied to
 * the end of their retry topic. */
#ifndef COMMANDS_GROUP_RESET_RETRIES_H
#define COMMANDS_GROUP_RESET_RETRIES_H

#include "base/json_write.h"
#include "commands/records/group/waiting.h"

/* The records of one topic that the group gets after the reset. */
struct replay {
    struct slice topic;
    struct replay_range {
        int64_t first, end; /* empty if the partition is not reset */
    } * partition;
    int32_t partitions_n;
};

struct retry_counts {
    int64_t replaced, kept;
    int64_t without_origin; /* among the kept: they do not say which record they are */
    int64_t dead_letters;   /* of records that the group gets again; they stay */
    int64_t rejected;       /* kept ones that the contract has turned into dead letters */
};

/* Set the first two members, and zero the rest. */
struct reset_retries {
    struct kafka *k;
    struct arena *arena;
    struct retry_counts counts;
    struct retry_skip *first, *last;
};

/* Counts the records of one of the group's retry or dead-letter topics, and fails if the caller
 * could not carry the result out. It changes nothing. The arguments must outlive *r. */
int reset_retries_plan(struct reset_retries *r, struct slice topic, const struct replay *replay,
                       struct err *err);
/* Call it when the new offsets are committed, so that an interruption loses no record. */
int reset_retries_apply(struct reset_retries *r, struct err *err);

/* Both report nothing if the group has no such records. The first adds the member "retries". */
void reset_retries_write(const struct retry_counts *counts, struct json_writer *w);
void reset_retries_print(const struct retry_counts *counts);

#endif
