/* Steps of a restore. */
#ifndef COMMANDS_RESTORE_STEPS_H
#define COMMANDS_RESTORE_STEPS_H

#include "cli/tool.h"
#include "commands/backup/parts.h"

/* ---- lost_ranges.c: Records that the cluster lists as lost, on the nodes' disks or in its tier
 * store. Neither a restore nor a repair can put the latter back in place, because a log grows only
 * at its end and the catalogue names each object by its digest. */
struct lost_range {
    const char *topic; /* borrowed from the listing */
    int32_t partition;
    int64_t first, end;
};

/* Sets the i-th range of the tier store in a response of GET /v1/damage. False: there is none. */
bool lost_tier_at(const struct answer *damage, size_t i, struct lost_range *out);
/* The same for the ranges on the nodes' disks that have no intact copy. A repair can fill those. */
bool lost_local_at(const struct answer *damage, size_t i, struct lost_range *out);
/* Prints how to get the topic's records back. `backup` is a backup's location. */
void lost_tier_tell_remedy(const char *topic, const char *backup);

/* ---- repair_source.c: A backup or a copy of a segment file, as a source of the batches of one
 * partition. */
struct repair_source {
    struct slice file; /* mapped; empty for a backup */
    struct location *location;
    struct manifest m;
    const struct manifest_topic *topic;
    const struct manifest_partition *partition; /* the history that is read */
    const struct manifest_chunk *loaded;        /* whose file is in `data` */
    struct bytes data;
};

/* Call repair_source_close even on failure. */
int repair_source_open(struct repair_source *s, const struct cli *c, const char *where,
                       const char *topic, int32_t partition, struct err *err);
void repair_source_close(struct repair_source *s);
/* Replaces *out with the intact batches that have records and overlap the offsets [from, to), until
 * it has `enough_bytes`. They are unchanged, so they have their producer and leader epoch. */
int repair_source_read(struct repair_source *s, int64_t from, int64_t to, size_t enough_bytes,
                       struct bytes *out, struct err *err);

/* ---- restore_hold.c: writ restore --open, and the note that a restore leaves a hold. */
struct cli;
int restore_hold_open(const struct cli *c); /* returns an exit code */
/* After a restore has ended. Returns whether anything is held. */
bool restore_hold_tell(const struct cli *c);

#endif
