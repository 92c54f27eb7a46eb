#include "runtime/batch_memory.h"

#include "admit/within.h"
#include "base/minmax.h"

void batch_memory_set(struct batch_memory *m, const struct memory_plan *plan, unsigned threads)
{
    pthread_mutex_lock(&m->lock);
    m->large_bytes = (size_t)plan->batch_bytes;
    m->large_max = plan->validations_n;
    m->small_bytes = plan->validations_n >= threads && plan->batch_bytes >= ADMIT_RECORDS_MAX_BYTES
                         ? 0
                         : (size_t)min_i64(plan->batch_bytes / threads, ADMIT_SCRATCH_KEEP_BYTES);
    pthread_cond_broadcast(&m->has_room);
    pthread_mutex_unlock(&m->lock);
}

void batch_memory_judge(struct batch_memory *m, struct admit_job *job,
                        struct admit_scratch *scratch)
{
    size_t small_bytes = m->small_bytes;
    bool is_rebuilt = small_bytes && job->stored; /* which decompresses it without this limit */
    if (!is_rebuilt &&
        admit_judge_within(job, scratch, small_bytes ? small_bytes : ADMIT_RECORDS_MAX_BYTES))
        return;
    pthread_mutex_lock(&m->lock);
    while (m->large_n >= m->large_max)
        pthread_cond_wait(&m->has_room, &m->lock);
    m->large_n++;
    size_t large_bytes = m->large_bytes;
    pthread_mutex_unlock(&m->lock);

    if (!admit_judge_within(job, scratch, large_bytes))
        admit_exceeds(job, large_bytes);

    pthread_mutex_lock(&m->lock);
    m->large_n--;
    pthread_cond_signal(&m->has_room);
    pthread_mutex_unlock(&m->lock);
}
