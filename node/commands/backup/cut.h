/* One consistent cut through a running cluster: every transaction is in it completely, with its
 * offsets, or not at all. Reads the logs of __consumer_offsets for cut_log.h. */
#ifndef BACKUP_CUT_H
#define BACKUP_CUT_H

#include "commands/backup/bounds.h"
#include "commands/backup/cut_log.h"
#include "commands/backup/histories.h"

struct cut {
    struct reach *reach;
    const struct cli *cli;
    struct histories histories; /* read when a marker does not arrive at once */
    struct cut_log log;
    struct bound *shard; /* partitions of __consumer_offsets; offset[BOUND_START] is read next */
    size_t shards_n;
    bool is_final;  /* no further markers will arrive */
    bool is_copy;   /* the site is not the primary */
    bool overtaken; /* a rewrite moved a log's start during the read; take another cut */
};

/* Decides what is in the cut. The caller then fixes the ends of the topics, and calls cut_finish.
 * A shard that cannot be reached is marked, and is no error. Call cut_free in any case. */
int cut_begin(struct cut *c, struct reach *reach, const struct cli *cli, struct err *err);
int cut_finish(struct cut *c, struct err *err);
void cut_free(struct cut *c);

#endif
