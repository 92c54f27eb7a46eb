/* The judge pool: threads that run admit_judge, each with its own scratch memory, and post the
 * judged job back; likewise other work that is too long for the data thread. The holders of
 * jobs, and each kind of other work, take turns (usage/turns.h). Jobs finish in any order, and the
 * broker puts them in order. */
#ifndef RUNTIME_POOL_H
#define RUNTIME_POOL_H

#include "admit/admit.h"
#include "broker/work.h"
#include "threads/histogram.h"
#include "threads/inbox.h"

struct files_root;
struct memory_plan;

struct pool_config {
    /* For one holder. The pool has one more, so that a small job need not wait for the end of
     * another holder's long ones. */
    unsigned threads;
    struct inbox *inbox;
    int done_kind;           /* message: id = job->id, p = job */
    int worked_kind;         /* message: p = work */
    struct files_root *root; /* for work.pool_disk */
};

struct pool_stats {
    struct histogram judge;
    _Atomic uint64_t jobs, queued; /* queued: wait or run */
};

struct pool;
int pool_start(struct pool **out, const struct pool_config *config, struct err *err);
void pool_push(struct pool *p, struct admit_job *job);  /* takes it */
void pool_push_work(struct pool *p, struct work *work); /* likewise */
/* Validates the job on the calling thread, if it is cheap (admit/cheap.h). False: it must be
 * pushed. The same thread passes every validated job to pool_note_judged. */
bool pool_judge_here(struct pool *p, struct admit_job *job);
void pool_note_judged(struct pool *p, const struct admit_job *job);
void pool_set_memory(struct pool *p, const struct memory_plan *plan);
const struct pool_stats *pool_stats(const struct pool *p);
void pool_stop(struct pool *p); /* does what is queued, joins, frees */

#endif
