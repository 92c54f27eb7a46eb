/* Turns the batches of a source's Fetch response into batches for the local log, which has no gaps
 * and knows nothing of the source's producers. Markers, aborted batches and missing offsets become
 * empty batches. The bytes of all other records stay as they are. */
#ifndef MIRROR_BATCHES_H
#define MIRROR_BATCHES_H

#include "wire/aborted.h"

/* No CRC covers a base offset, and a wrong one must not fill the disk with empty batches. */
#define BATCHES_OFFSET_MAX (INT64_C(1) << 46)

enum batches_result {
    BATCHES_END,
    BATCHES_MORE,      /* the output is large enough; call again */
    BATCHES_NEW_EPOCH, /* the next batch has a higher leader epoch than max_epoch */
    BATCHES_COMPACTED, /* records are missing at the next batch, and forbids_gaps is set */
    BATCHES_DIVERGED,  /* the next batch has offsets that were copied from another one */
    BATCHES_OLD_FORMAT,
    BATCHES_INVALID,
};

/* Enough of a source's batch to recognize it. */
struct batch_summary {
    int64_t base, end, max_timestamp;
    bool is_whole; /* it has a record at every offset */
};

struct batches {
    int64_t next;      /* the offset at which the output continues */
    int64_t first;     /* records below this offset are left out */
    int32_t max_epoch; /* at the source */
    bool forbids_gaps;
    struct batch_summary last; /* the last batch that was converted; all 0: unknown */
    struct slice input;        /* what is left; it may end with a part of a batch */
    struct records_aborted aborted;
    uint64_t records_n; /* in the output of the last call */
    struct err err;     /* BATCHES_INVALID */
};

/* Appends to *out, whatever the result, and advances `next`, `last` and `input`. */
enum batches_result batches_convert(struct batches *b, struct bytes *out);
/* Appends empty batches for the offsets [from, end). */
void batches_put_empty(int64_t from, int64_t end, int32_t leader_epoch, struct bytes *out);
/* The highest leader epoch among complete batches; -1 if there is none. */
int32_t batches_last_epoch(struct slice input);

#endif
