/* Decides which records of one partition a record_search wants, for all its queries in one pass.
 * It may be given a batch more than once, and batches in any order. */
#ifndef TRACE_MATCHER_H
#define TRACE_MATCHER_H

#include "catalogue/erasure/record_search.h"
#include "trace/run.h"
#include "wire/batch.h"

struct matcher;

/* For the places [first, first + n), which are of the same partition. The search and the view are
 * borrowed. found[i] receives the records of the i-th of them, as far as they are not erased yet.
 */
struct matcher *matcher_new(const struct record_search *s, size_t first, size_t n,
                            const struct view *v, struct search_reported *found);
void matcher_free(struct matcher *m); /* NULL is allowed */

/* Adds those people of the query's list who have a record to *set (search_people.h). Both are
 * borrowed. */
void matcher_note_people(struct matcher *m, const struct search_query *q, struct bytes *set);

/* Can a wanted record be at the offsets [first, end)? */
bool matcher_wants(const struct matcher *m, int64_t first, int64_t end);
/* Each batch with a wanted record has an index entry for one of these erasure_index_hash values,
 * which are in the upper halves. NULL: the index does not help. */
const struct entries *matcher_hashes(const struct matcher *m);

struct matcher_batch {
    const struct wire_batch *batch;
    int64_t first, below; /* only these offsets count */
    int64_t high_watermark;
    /* For a transactional batch: "committed", "aborted" or "open". */
    const char *(*transaction)(void *arg, const struct wire_batch *b);
    void *arg;
};
/* Returns false if the records of the batch cannot be read. */
bool matcher_read(struct matcher *m, const struct matcher_batch *b);

/* After each pass. If it returns true, the partition must be read again, for the earlier
 * records of the keys that were found, or for their tombstones. */
bool matcher_begin_keys(struct matcher *m);

/* Texts are limited to this size, or to one record, by leaving out the highest offsets. */
void matcher_limit_texts(struct matcher *m, size_t room_bytes);
/* Sorts the findings. `more_records` counts the hits that are left out because they would take the
 * earlier records of their keys, but are not committed yet. Returns the offset from which texts
 * were left out, or INT64_MAX. */
int64_t matcher_finish(struct matcher *m);

#endif
