/* The complete searches that the tracer thread runs between its other work (trace/finder.h). A
 * search is known by its bytes: the first job starts it, and later ones ask how far it is. It is
 * dropped when nobody has asked for a while. Internal to the module. */
#ifndef TRACER_FINDERS_H
#define TRACER_FINDERS_H

#include "trace/thread/search.h"

enum { FINDERS_MAX = 32, FINDER_JOBS_MAX = 4 };

/* Zero-initialize it. */
struct finders {
    struct running_finder {
        struct finder *finder; /* NULL: the slot is free */
        struct bytes search;
        bool is_done;
        int64_t asked_ms;
        struct tracer_job *job[FINDER_JOBS_MAX]; /* that wait for its end */
    } slot[FINDERS_MAX];
    size_t turn;
};

/* Takes a job whose `search` is set. */
void finders_submit(struct finders *all, struct search_state *s, struct tracer_job *job);
/* Takes one short step, and completes the jobs that are due. Returns the thread_clock_ns at which
 * it must be called again. */
uint64_t finders_work(struct finders *all, struct search_state *s);
void finders_free(struct finders *all); /* completes the jobs */

#endif
