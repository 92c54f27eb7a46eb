/* Compares the batches of a partition with saved ones, record by record. Compaction may have
 * removed records on either side. No I/O. */
#ifndef BACKUP_OVERLAP_H
#define BACKUP_OVERLAP_H

#include "wire/batch.h"

/* The records of one batch, uncompressed. */
struct overlap_side {
    struct wire_record_iter records;
    struct bytes scratch;
};

/* Start with zeroes. The findings accumulate over all files. */
struct overlap {
    int64_t start; /* may be set: the saved batches may lack the records before this offset */
    bool is_blank; /* may be set: the partition's records have only offsets and times */

    bool conflict;    /* an offset has a record that the backup's history cannot have had */
    bool other_epoch; /* an offset has another leader epoch than when it was saved */
    bool matched;     /* a record is in both */
    bool rewritten;   /* a record is in both, under different epochs: it was restored */

    struct slice left;       /* the saved batches after `batch` */
    struct wire_batch batch; /* the saved batch at the position; without bytes at first */
    struct wire_record record;
    bool is_open, has_record; /* whether `saved` reads `batch`, and `record` is from it */
    struct overlap_side saved, live;
};

/* Starts on a file of consecutive batches, which must stay valid until the next call. */
void overlap_begin(struct overlap *o, struct slice saved);
/* Compares the next batch of the partition. Offsets that the file lacks are ignored. */
void overlap_take(struct overlap *o, const struct wire_batch *live);
void overlap_free(struct overlap *o);

#endif
