/* The index of IDs: one file of sorted runs for each segment (docs/internals/tools.md). The files
 * are derived data and are never synced. Whatever is missing, damaged or outdated is scanned by
 * searches and rebuilt by index_extend. One thread owns the index and its directory. */
#ifndef TRACE_INDEX_H
#define TRACE_INDEX_H

#include "log/segment_list.h"
#include "trace/batch_search.h"
#include "trace/run.h"

#define INDEX_DIRECTORY "ids"

struct index;

/* A replica, as the owner of the log has last described it. */
struct index_replica {
    const struct plog_segments *log;
    const struct view *view;
    const struct view_topic *topic;         /* NULL: only well-known headers count */
    uint64_t digest;                        /* record_ids_digest */
    int64_t headerless_from, headerless_to; /* no record at these offsets has headers */
};

/* `seed` keys the hash of IDs and must stay the same for the data directory. */
struct index *index_new(struct disk *disk, uint64_t seed);
void index_free(struct index *x);
void index_release_memory(struct index *x); /* frees the working memory */

/* Call index_keep for every replica, then index_sweep to remove the files of all other segments. */
void index_keep(struct index *x, const struct index_replica *r);
void index_sweep(struct index *x);
/* For erasures. The first is index_sweep with a listing of the directory. The second cuts the
 * replica's files to the runs that are still valid. Both return false if the disk has failed. */
bool index_sweep_all(struct index *x);
bool index_trim(struct index *x, const struct index_replica *r);

/* Bytes of the i-th segment that a search would have to scan. */
uint32_t index_backlog_bytes(struct index *x, const struct index_replica *r, size_t i);

struct index_progress {
    uint64_t read_bytes; /* of the segment */
    size_t entries;
    bool failed; /* a batch was unreadable, or the file could not be written */
};
/* Indexes about max_bytes more of the i-th segment. Does nothing if the index is complete. */
struct index_progress index_extend(struct index *x, const struct index_replica *r, size_t i,
                                   uint32_t max_bytes);

enum index_outcome { INDEX_COMPLETE, INDEX_LATE, INDEX_DAMAGED };

/* Together, in this order, these report each matching record of the i-th segment once: first from
 * the indexed part, and then by scanning the backlog. */
enum index_outcome index_look_up(struct index *x, const struct index_replica *r, size_t i,
                                 const struct index_search *q);
enum index_outcome index_scan(struct index *x, const struct index_replica *r, size_t i,
                              const struct index_search *q);

/* For a search that reads the batches itself. `hashes` has erasure_index_hash values in the upper
 * halves. Replaces *out with the positions of the batches that may have one, sorted and likewise in
 * the upper halves. Returns the position from which the segment is not indexed. */
uint32_t index_positions(struct index *x, const struct index_replica *r, size_t i,
                         const struct entries *hashes, struct entries *out);

#endif
