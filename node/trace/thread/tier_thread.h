/* The thread that searches tiered records, so that the tracer thread never waits for the store.
 * Internal to the module. */
#ifndef TRACER_TIER_THREAD_H
#define TRACER_TIER_THREAD_H

#include "threads/worker.h"
#include "trace/thread/tracer.h"
#include "trace/tiered.h"

struct tier_thread {
    struct runtime *runtime;
    struct worker worker;
    bool is_started; /* on first use */
};

void tier_thread_init(struct tier_thread *t, struct runtime *rt);
/* Takes the search and a reference to its view, and completes the job. */
void tier_thread_submit(struct tier_thread *t, struct tracer_job *job, struct tiered *search,
                        const struct view *view);
/* Calls tiered_fetch on the data thread, from any other thread. */
enum tiered_state tier_thread_fetch(struct runtime *rt, struct tiered *search);
void tier_thread_free(struct tier_thread *t); /* ends the searches, and joins it */

#endif
