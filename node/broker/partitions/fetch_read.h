/* Finds the ranges of the log that a read returns (fetch_wait.h). */
#ifndef BROKER_PARTITIONS_FETCH_READ_H
#define BROKER_PARTITIONS_FETCH_READ_H

#include "broker/partitions/fetch_wait.h"

/* ---- fetch_read.c ---- */

/* Returns the offset up to which this reader may read. */
int64_t fetch_limit(const struct broker *b, const struct fetch_part *part);
/* Sets the error or the available range for one partition. `room` is the number of bytes that
 * may still be sent. `first` means that nothing has been found yet, so the first batch is taken
 * regardless of its size. */
void fetch_look(struct broker *b, struct fetch_part *part, uint64_t room, bool first);
/* Has the unverified ranges read into memory. Returns true if there are any; the work is then
 * resumed when the reads have finished, and its owner calls fetch_verify for each part. */
bool fetch_read_first(struct broker *b, struct fetch_work *work);
void fetch_verify(struct broker *b, struct fetch_part *part);

/* ---- fetch_tier.c ---- */

/* Finds the range that starts at part->from, an offset that tier_serves. */
void fetch_find_tiered(struct broker *b, struct fetch_part *part, int64_t limit,
                       uint64_t max_bytes);

/* ---- fetch_redact.c: masked and erased records ---- */

/* Call when the ranges are verified, just before the response. Returns true if some must be
 * redacted first. The work is then resumed like after fetch_read_first: with redaction.item set if
 * the job has ended, and otherwise to call this again. */
bool fetch_redact_first(struct broker *b, struct fetch_work *work);
/* Replaces the ranges by the job's results, which must be sent in this step. A range that the view
 * no longer allows is left out. Returns whether any part has records. */
bool fetch_use_redacted(struct broker *b, struct fetch_work *work);

/* ---- fetch_gaps.c: offsets without a record ---- */

/* Advances part->from past offsets known to have no record, but not beyond `limit`. */
void fetch_pass_known_gap(struct fetch_part *part, int64_t limit);
/* Must fetch_sift still run before the part's verified range is sent? */
bool fetch_needs_sifting(const struct fetch_part *part);
/* Selects what to send from part->range, once that is verified. Returns true if there is nothing
 * to send, in which case part->from has moved past the range. */
bool fetch_sift(struct broker *b, struct fetch_part *part, int64_t limit);
/* Does the part's response end with a batch that takes the consumer over a gap? */
bool fetch_has_filler(const struct fetch_part *part);
uint32_t fetch_filler_bytes(const struct fetch_work *work);
void fetch_put_filler(const struct fetch_part *part, struct bytes *out);
/* Size of the part's records in the response, including the filler batch. */
uint64_t fetch_size_bytes(const struct fetch_part *part);

#endif
