/* The offsets of a group without members, as a reset and a rename read and change them. Each
 * function retries while the cluster is unavailable. Names must not point into the client's
 * metadata. */
#ifndef COMMANDS_GROUP_OFFSETS_H
#define COMMANDS_GROUP_OFFSETS_H

#include "commands/client/kafka.h"

struct group_position {
    struct slice topic;
    int32_t partition;
    int64_t offset;
    int32_t leader_epoch;
    struct slice metadata;
};

/* Reads an offset or a shift, in decimal and with an optional sign. */
bool offsets_parse(const char *text, int64_t *out);

/* Sends a request to the group's coordinator, once. */
int offsets_call(struct kafka *k, struct slice group, int16_t api, int16_t version,
                 const void *request, void **response, struct err *err);
/* Converts the error of a request that changes an offset of the group. */
int offsets_error(int16_t code, struct slice group, struct slice topic, int32_t partition,
                  struct err *err);

/* Sets the first n partitions' offsets; -1: none is committed. */
int offsets_fetch(struct kafka *k, struct slice group, struct slice topic, int64_t *offset,
                  int32_t n, struct err *err);
int offsets_commit(struct kafka *k, struct slice group, const struct group_position *position,
                   size_t n, struct err *err);
int offsets_commit_one(struct kafka *k, struct slice group, struct slice topic, int32_t partition,
                       int64_t offset, struct err *err);

/* For a share group. */
int offsets_set_queue(struct kafka *k, struct slice group, struct slice topic, int32_t partition,
                      int64_t offset, struct err *err);
int offsets_delete_queues(struct kafka *k, struct slice group, struct slice topic, struct err *err);

#endif
