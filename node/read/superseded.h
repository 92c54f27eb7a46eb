/* Which quarantined records of a compacted topic have a key that has been written since. Redriving
 * one would make an old value the current one, or bring back a deleted key. */
#ifndef READ_SUPERSEDED_H
#define READ_SUPERSEDED_H

#include "base/arena.h"
#include "base/map.h"
#include "cli/tool.h"
#include "kafkaclient/reader.h"

struct superseded {
    bool compacted; /* otherwise no record is superseded, and only superseded_free may be called */
    int64_t memory_ms; /* how long the topic keeps the last write of a key at least */
    /* Records that are older than that and whose key the topic lacks: it may have been deleted. */
    uint64_t doubtful;
    struct reader topic;
    struct map keys; /* partition and key of each quarantined record -> its last writes */
    struct arena arena;
    struct bytes key;
};

/* Reads the topic's contract. 0, or an exit code after a message. superseded_free in any case. */
int superseded_init(struct superseded *s, const struct cli *c, const char *topic);
/* Reads the quarantine and the partitions of the topic that its records are for. */
int superseded_scan(struct superseded *s, struct kafka *k, struct slice topic,
                    struct slice quarantine, struct err *err);
/* Reads what has been written to the partition meanwhile. *undecided: a transaction that is still
 * open hides part of it. */
int superseded_catch_up(struct superseded *s, int32_t partition, bool *undecided, struct err *err);
/* Appends the quarantine's batch without its superseded records, or nothing if none is left, and
 * sets *left_out to their number. */
int superseded_filter(struct superseded *s, const struct wire_batch *b, struct bytes *out,
                      int32_t *left_out, struct err *err);
void superseded_free(struct superseded *s);

#endif
