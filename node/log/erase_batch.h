/* Removes erased records from one stored batch. Uses no store, so it can run on any thread. */
#ifndef LOG_ERASE_BATCH_H
#define LOG_ERASE_BATCH_H

#include "wire/batch_filter.h"
#include "wire/record_identity.h"

/* What is erased. The log does not know how the caller describes that. */
struct erase_rule {
    /* May a batch with these offsets and this leader epoch have an erased record? */
    bool (*overlaps)(const void *ctx, int64_t first, int64_t last, int32_t leader_epoch);
    bool (*contains)(const void *ctx, const struct record_identity *record);
    const void *ctx;
    int64_t below;  /* all records before this offset are removed too */
    bool reads_all; /* `contains` can also select records of batches that `overlaps` does not */
};

/* Sets *dropped to the number of records that the rule removes from the batch, whose CRC the caller
 * has verified. If there are any, it appends the batch without them to *out. A batch that cannot be
 * decoded and that `overlaps` selects loses all its records. `scratch` begins zeroed, and is freed
 * with wire_filter_free. Errors are those of wire_compress. */
int erase_batch(const struct erase_rule *rule, const struct wire_batch *b,
                struct wire_filter *scratch, struct bytes *out, int32_t *dropped, struct err *err);

#endif
