/* Records on their way back into a cluster: load.c. */
#ifndef BACKUP_LOAD_H
#define BACKUP_LOAD_H

#include "backup/parts.h"

struct load {
    struct place *place;
    struct kafka k;
    struct bytes data; /* of one file */
    struct progress progress;
    uint64_t done, total; /* records */
    uint64_t sent;        /* those that were not there */
};

/* One partition as it was: its records at their offsets, with their times, and where its log
 * begins. What is there already is passed over. */
int load_partition(struct load *l, const struct manifest_topic *t, size_t number, struct err *err);

#endif
