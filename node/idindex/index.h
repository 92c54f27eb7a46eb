/* The IDs of one replica on its disk (docs/decisions/0022-index-of-ids.md): a sequence of runs
 * (run.h) that covers the offsets [from, to) without a gap. The index is derived from the log, so
 * whatever is missing, damaged or in doubt is dropped, which lowers `to`. The owner then adds the
 * IDs from there on again.
 *
 * Only the functions that take a disk do I/O. All else is done by jobs (job.h). At most one job of
 * an index may be running, apart from lookups (lookup.h). */
#ifndef IDINDEX_INDEX_H
#define IDINDEX_INDEX_H

#include "base/map.h"
#include "idindex/job.h"
#include "idindex/totals.h"

/* What the index must agree with. */
struct id_log {
    int64_t start, end;
    int64_t since_ms; /* IDs that were stored earlier have expired */
    /* Returns the leader epoch of an offset, or -1 if that is no longer known. */
    int32_t (*epoch_at)(const void *arg, int64_t offset);
    const void *arg;
};

enum id_index_state { ID_INDEX_UNLISTED, ID_INDEX_LOADING, ID_INDEX_OPEN };

/* Only this module changes the fields. */
struct id_index {
    char dir[DISK_PATH_MAX];
    struct id_totals *totals; /* borrowed */
    uint64_t random;
    enum id_index_state state;
    bool has_dir;       /* the last flush has succeeded */
    int64_t from, to;   /* -1: no range has been begun */
    uint32_t earlier_s; /* as in a run's header */
    struct id_run *run; /* owned; oldest first */
    size_t runs_n, runs_cap;
    struct id_job *removal; /* owned; the files that wait to be removed, or NULL */
    uint64_t cuts;          /* counts the times that `to` was lowered */
    int64_t cut_offset;     /* the lowest truncation before the directory was listed */

    struct map results;    /* by hash, of lookups on the disk; the values are owned */
    struct id_job *lookup; /* owned; the probes that wait for id_index_take_lookup, or NULL */
};

/* `dir` is a child of ID_INDEX_ROOT. If it cannot exist yet, the index is open at once. */
struct id_index *id_index_new(const char *dir, bool may_exist, struct id_totals *totals,
                              uint64_t seed);
void id_index_free(struct id_index *x); /* frees memory only; NULL is allowed */
/* Gives an open index without a range an empty one. */
void id_index_begin(struct id_index *x, int64_t offset, uint32_t earlier_s);
/* Does the range begin early enough for all IDs that count? A longer window can end that. */
bool id_index_covers(const struct id_index *x, const struct id_log *log);

/* Drops the runs that reach beyond `end`, and the whole range if it begins there or later. The
 * files are removed at once, because the log may soon have other records at these offsets. */
void id_index_truncate(struct id_index *x, struct disk *disk, int64_t end);
/* Drops the oldest runs while all their IDs have expired or been deleted. */
void id_index_expire(struct id_index *x, const struct id_log *log);
/* Folds the filters that have been folded `folds` times, oldest first, until the totals have at
 * most limit_bytes of memory. */
void id_index_fold(struct id_index *x, int folds, int64_t limit_bytes);

/* These return NULL if there is nothing to do. The first opens the index or removes files. */
struct id_job *id_index_next_job(struct id_index *x);
/* The IDs of a merged run span at most span_ms, because a run expires as a whole. */
struct id_job *id_index_merge_job(struct id_index *x, int64_t span_ms);
/* Takes `entry`: the IDs of the offsets [x->to, to), of which none may be aborted any more. */
struct id_job *id_index_flush_job(struct id_index *x, struct id_entry *entry, size_t entries_n,
                                  int64_t to, int32_t epoch, uint64_t home_layout);
/* Applies the result of such a job. Returns true if it needs another step, which may be postponed
 * for other jobs. Otherwise the caller frees it. After an error in job->status, try again later. */
bool id_index_apply(struct id_index *x, struct id_job *job, const struct id_log *log);

/* For lookup.c: drops a run that could not be read and all later ones, if it is still there. */
void id_index_drop_damaged(struct id_index *x, uint64_t number);

#endif
