/* Rebuilds stored batches for a reader without clearance (docs/internals/erasure.md). Pure, and
 * meant for the validation pool.
 *
 * A batch keeps its header and codec, and its records keep their offsets and times. Each record
 * gets its masked value and key, and HEADER_MASKED, and loses the headers that hold personal data
 * or could confirm a guess. A record that cannot be masked is withheld. A batch of which no record
 * is left becomes an empty one. Control batches are copied. */
#ifndef ADMIT_MASK_H
#define ADMIT_MASK_H

#include "admit/admit.h"
#include "catalogue/masks/view_mask.h"
#include "wire/record_identity.h"

/* Everything is borrowed during a call. */
struct admit_masking {
    const struct view *view;
    const struct view_topic *topic; /* that stores the batches */
    int32_t partition;
    const struct view_topic *origin; /* view_mask_origin; NULL: records are only dropped */
    bool blanks;                     /* with `origin`: a record keeps only its offset and time */
    /* Is the record erased? It is then dropped, and not reported as withheld. May be NULL. */
    bool (*is_erased)(void *arg, const struct record_identity *record);
    /* Called for each withheld record, in order. May be NULL. */
    void (*on_withheld)(void *arg, int64_t offset, enum mask_outcome why);
    void *arg;

    uint64_t plain_bytes; /* grows by each record that is read, decompressed */
    int64_t rest_offset;  /* the first offset that did not fit into the last result; 0: all did */
};

/* Appends one batch to `out` for each whole batch in `batches`, and ignores a partial one at the
 * end. The result may be larger than the input. If a batch's records would exceed
 * ADMIT_RECORDS_MAX_BYTES, `out` ends with a batch of those that fit, and rest_offset is set.
 * Returns 0, or ERR_CORRUPT, ERR_INVALID, ERR_LIMIT or ERR_UNSUPPORTED if a batch is damaged or
 * cannot be decompressed. `out` then ends with the batch before it. */
int admit_mask_batches(struct admit_masking *m, struct slice batches, struct admit_scratch *scratch,
                       struct bytes *out, struct err *err);

#endif
