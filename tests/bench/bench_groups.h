/* The modes of bench_groups, and what they share. Each mode takes its words from argv, without the
 * mode's name, and prints one JSON line. */
#ifndef BENCH_GROUPS_H
#define BENCH_GROUPS_H

#include "base/err.h"
#include "kafka_client.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { GROUPS_TIMEOUT_MS = 20000, GROUPS_NAME_BYTES = 48, GROUPS_SERVER_BYTES = 280 };
enum { GROUPS_COMMIT_VERSION = 7 }; /* the last one of fixed lengths */

int bench_members(char **words, struct err *err);
int bench_consumers(char **words, struct err *err);
int bench_failover(char **words, struct err *err);
int bench_commits(char **words, struct err *err); /* words end with NULL */

/* A group and its coordinator; node -1: not known. */
struct groups_group {
    char name[GROUPS_NAME_BYTES];
    int32_t node;
    char server[GROUPS_SERVER_BYTES];
    bool done; /* the caller's */
};

/* Asks for the coordinators of those groups that are not done; a group without one gets node -1. */
int groups_find(struct kafka_client *c, struct groups_group *g, size_t n, struct err *err);
/* The same until all have one, on a connection of its own; names each group PREFIX-NUMBER first. */
int groups_name(const char *bootstrap, const char *prefix, struct groups_group *g, size_t n,
                struct err *err);

/* An OffsetCommit of partition 0, without membership; the structs are the caller's to keep. */
struct groups_commit {
    struct wire_offset_commit_request request;
    struct wire_offset_commit_request_topic topic;
    struct wire_offset_commit_request_partition partition;
};
void groups_commit_fill(struct groups_commit *c, const char *group, const char *topic,
                        int64_t offset);

#endif
