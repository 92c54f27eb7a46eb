/* Rebuilds a stored batch without some of its records, or with other contents in them. The result
 * has the same offsets, leader epoch, producer, sequence and codec, and each record that remains
 * keeps its offset and time. If replacements make it too large, it has only the first offsets. */
#ifndef WIRE_BATCH_FILTER_H
#define WIRE_BATCH_FILTER_H

#include "wire/batch.h"

enum wire_filter_action { WIRE_FILTER_KEEP, WIRE_FILTER_DROP, WIRE_FILTER_REPLACE };

/* The new contents of a record. The memory must stay valid until the next call of `decide`. */
struct wire_replacement {
    struct slice key, value;                 /* p == NULL: null. Preset to the record's. */
    const struct wire_record_header *header; /* all of its headers. Preset to none. */
    size_t headers_n;                        /* at most WIRE_RECORD_HEADERS_MAX */
};

/* Returns a wire_filter_action, or an error (negative), which ends the filter. */
typedef int wire_filter_fn(void *ctx, const struct wire_batch *b, const struct wire_record *record,
                           struct wire_replacement *replacement);

/* Zero it and set the first group of fields. It can be used for any number of batches. */
struct wire_filter {
    wire_filter_fn *decide; /* called once for each record, in order, until the result ends */
    void *ctx;
    size_t max_bytes;                 /* of the decompressed records of a batch and of its result */
    struct wire_codec_scratch *codec; /* borrowed; may be NULL */
    bool omits_ids;                   /* of removed records, in a result without records */

    int32_t kept, dropped, replaced; /* records of the last batch */
    int32_t rest_delta;              /* offset delta of the first that did not fit; 0: all did */

    struct bytes records, built; /* owned scratch space */
};

void wire_filter_free(struct wire_filter *f);

/* Appends the filtered batch to *out. Control batches, empty batches and batches whose records are
 * all kept are appended byte for byte. If records are dropped, the largest timestamp becomes that
 * of the others. If none is left, the result is an empty batch without a codec or timestamps, which
 * is still transactional if the batch was. Dropping records in several steps therefore gives the
 * same bytes as dropping them in one.
 *
 * If records are only dropped, the IDs of those that compaction has removed stay, and with them the
 * largest timestamp (removed_ids.h). A replacement removes them.
 *
 * The result ends before a replaced record that would take it beyond max_bytes, unless that would
 * be its only record. To get the rest, filter the batch again and drop the records before
 * rest_delta.
 *
 * The caller has verified the CRC; the result gets a new one. It can be larger than the batch,
 * because the producer may have compressed better. Errors are those of wire_record_next,
 * wire_compress and `decide`; *out is then unchanged. */
int wire_batch_filter(struct wire_filter *f, const struct wire_batch *b, struct bytes *out,
                      struct err *err);

/* Appends the batch without any record, as wire_batch_filter would, but reads only its header. */
void wire_batch_add_emptied(const struct wire_batch *b, struct bytes *out);

/* The steps of a rebuild, for a caller that has its own pass over the records. `begin` initialises
 * the builder with the batch's header, whose attributes and times the caller may then change.
 * `keep` takes records in order. After `finish`, the caller frees the builder. */
void wire_rebuild_begin(struct wire_batch_builder *bb, const struct wire_batch *b);
void wire_rebuild_keep(struct wire_batch_builder *bb, const struct wire_batch *b,
                       const struct wire_record *record);
int wire_rebuild_finish(struct wire_batch_builder *bb, const struct wire_batch *b,
                        struct bytes *out, struct err *err);

#endif
