/* A backup or a copy of a segment file, as a source of the batches of one partition. */
#ifndef BACKUP_REPAIR_SOURCE_H
#define BACKUP_REPAIR_SOURCE_H

#include "commands/backup/parts.h"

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

#endif
