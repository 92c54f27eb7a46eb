#include "trace/thread/tracer.h"

#include "base/backoff.h"
#include "base/check.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "broker/erasure_parts.h"
#include "threads/worker.h"
#include "trace/thread/erasing.h"
#include "trace/thread/finders.h"
#include "trace/thread/search.h"

#include <stdatomic.h>
#include <sys/statvfs.h>

enum {
    JOBS_MAX = 64,
    STEP_BYTES = 4 << 20,
    FREE_LEAST_BYTES = 64 << 20, /* more than one step writes */
    ROUND_MS = 1000,
    IDLE_ROUNDS = 8,
    /* A round visits every replica, so a node with many of them has longer rounds. */
    REPLICAS_PER_MS = 2,
    ROUND_MAX_MS = 16000,
    SAVE_COMMITS_MS = 60000,
    WARN_MS = 600000,
    /* While records arrive, a smaller backlog is indexed only in every so many rounds. */
    EAGER_BYTES = 64 << 10,
    SMALL_ROUNDS = 8,
    /* While records arrive, the thread rests for a multiple of the duration of a step, which limits
       its share of both a processor and the disk. */
    REST_WITH_IDS = 9,
    REST_WITHOUT_IDS = 32,
    REST_LEAST_NS = 10000000,
    REST_MOST_NS = 2000000000,
};

struct tracer {
    struct tracer_config config;
    struct worker worker; /* of pointers to struct tracer_job */
    _Atomic uint64_t backlog_bytes;
    struct erasing erasing;
    /* Only the thread uses the rest. */
    struct search_state state;
    struct finders finders;
    uint64_t rounds;
    uint64_t log_sum; /* changes when a log grows */
    bool is_busy;     /* a log has grown since the previous round */
    size_t next;      /* the replica with which the next round begins */
    uint64_t rest_ns; /* that the thread owes */
    bool lacks_room;  /* and that has been logged */
    int64_t listed_ms, saved_ms, warned_ms;
};

/* Derived files must not use the space that keeps the node writable, so they stop growing when the
 * disk is nearly full. */
static bool has_room(const struct tracer *t)
{
    struct statvfs v;
    if (fstatvfs(t->config.dir_fd, &v) < 0)
        return true;
    uint64_t free_bytes = (uint64_t)v.f_bavail * v.f_frsize;
    return free_bytes >= FREE_LEAST_BYTES && free_bytes / 2 >= (uint64_t)t->config.free_min_bytes;
}

static bool begin_round(struct tracer *t)
{
    struct search_state *s = &t->state;
    uint64_t sum = 0;
    if (!search_state_refresh(s))
        return false;
    for (size_t i = 0; i < s->list.n; i++) {
        const struct plog_segments *log = &s->list.replica[i].log;
        sum += log->n ? (uint64_t)log->segment[log->n - 1].end : 0;
        if (replica_is_indexed(&s->list.replica[i]))
            index_keep(s->index, &(struct index_replica){.log = log});
    }
    index_sweep(s->index);
    t->rounds++;
    t->is_busy = sum != t->log_sum;
    t->log_sum = sum;
    (void)search_state_read_commits(s);
    if (thread_steady_ms() - t->saved_ms >= SAVE_COMMITS_MS && has_room(t)) {
        t->saved_ms = thread_steady_ms();
        search_state_save_commits(s);
    }
    return true;
}

static void measure_backlog(struct tracer *t)
{
    struct search_state *s = &t->state;
    uint64_t sum = 0;
    for (size_t i = 0; i < s->list.n; i++) {
        struct index_replica r = search_state_replica(s, i);
        for (size_t k = 0; k < r.log->n && replica_is_indexed(&s->list.replica[i]); k++)
            sum += index_backlog_bytes(s->index, &r, k);
    }
    t->backlog_bytes = sum;
}

static void note_failure(struct tracer *t, const struct index_replica *r)
{
    if (t->warned_ms && thread_steady_ms() - t->warned_ms < WARN_MS)
        return;
    t->warned_ms = thread_steady_ms();
    log_event(LOG_INFO, "trace", "indexing of a segment is postponed",
              LOG_S("topic", r->topic->name), LOG_I("partition", r->log->id.partition),
              LOG_T("why", "the segment was removed or is damaged, or the disk is full"));
}

/* Takes one step in the newest segment that needs one. Returns whether it made progress. */
static bool index_replica(struct tracer *t, size_t i)
{
    ASSERT(t->config.rate_bytes != 0 && replica_is_indexed(&t->state.list.replica[i]));
    struct index *x = t->state.index;
    struct index_replica r = search_state_replica(&t->state, i);
    bool takes_small = !t->is_busy || t->rounds % SMALL_ROUNDS == 0;
    for (size_t k = r.log->n; k-- > 0;) {
        if (!r.log->segment[k].closed && !takes_small &&
            index_backlog_bytes(x, &r, k) < EAGER_BYTES)
            continue;
        uint64_t began_ns = thread_clock_ns();
        struct index_progress p = index_extend(x, &r, k, STEP_BYTES);
        if (p.failed)
            note_failure(t, &r);
        if (!p.read_bytes)
            continue;
        uint64_t by_rate_ns = p.read_bytes * 1000000000 / (uint64_t)t->config.rate_bytes;
        uint64_t factor = !t->is_busy ? 0 : p.entries ? REST_WITH_IDS : REST_WITHOUT_IDS;
        uint64_t by_load_ns = (thread_clock_ns() - began_ns) * factor;
        by_load_ns = by_load_ns < REST_MOST_NS ? by_load_ns : REST_MOST_NS;
        t->rest_ns += by_rate_ns > by_load_ns ? by_rate_ns : by_load_ns;
        return !p.failed;
    }
    return false;
}

/* Visits the replicas in turn. Returns true if it stopped before all of them were complete. */
static bool index_some(struct tracer *t)
{
    const struct replica_list *list = &t->state.list;
    for (size_t complete = 0; complete < list->n;) {
        t->next = (t->next + 1) % list->n;
        if (!replica_is_indexed(&list->replica[t->next]) || !index_replica(t, t->next)) {
            complete++;
            continue;
        }
        complete = 0;
        if (t->rest_ns >= REST_LEAST_NS || worker_is_wanted(&t->worker))
            return true;
    }
    return false;
}

static bool may_build(struct tracer *t)
{
    if (t->config.rate_bytes == 0)
        return false;
    bool room = has_room(t), warns = !room && (t->lacks_room || t->backlog_bytes > 0);
    if (warns && !t->lacks_room)
        log_event(LOG_WARN, "trace", "indexing is paused", LOG_T("why", "the disk is nearly full"));
    t->lacks_room = warns;
    return room;
}

static int64_t round_ms(const struct tracer *t)
{
    return min_i64(max_i64((int64_t)t->state.list.n / REPLICAS_PER_MS, ROUND_MS), ROUND_MAX_MS);
}

/* Returns how long to wait before the next call. */
static uint64_t work(struct tracer *t, int64_t *pause_ms)
{
    if (!t->state.list.view || thread_steady_ms() - t->listed_ms >= round_ms(t)) {
        t->listed_ms = thread_steady_ms();
        if (!begin_round(t))
            return ROUND_MS * UINT64_C(1000000);
        measure_backlog(t);
    }
    if (may_build(t) && index_some(t)) {
        uint64_t rest_ns = t->rest_ns;
        t->rest_ns = 0;
        return rest_ns;
    }
    t->rest_ns = 0;
    measure_backlog(t);
    index_release_memory(t->state.index);
    int64_t least_ms = round_ms(t);
    *pause_ms =
        t->is_busy ? least_ms : backoff_next_ms(*pause_ms, least_ms, IDLE_ROUNDS * least_ms);
    return (uint64_t)*pause_ms * 1000000;
}

static void *tracer_main(void *arg)
{
    struct tracer *t = arg;
    int64_t pause_ms = ROUND_MS;
    uint64_t next_ns = thread_clock_ns() + ROUND_MS * UINT64_C(1000000);
    uint64_t erasing_ns = WORKER_FOREVER, finders_ns = WORKER_FOREVER;
    thread_yield_to_others();
    t->saved_ms = thread_steady_ms();
    for (bool stopping = false; !stopping;) {
        struct tracer_job *job = NULL;
        uint64_t due_ns = erasing_ns < finders_ns ? erasing_ns : finders_ns;
        stopping = !worker_take(&t->worker, next_ns < due_ns ? next_ns : due_ns, &job,
                                sizeof(struct tracer_job *));
        if (job && job->search.p)
            finders_submit(&t->finders, &t->state, job);
        else if (job)
            search_run(&t->state, job);
        finders_ns = finders_work(&t->finders, &t->state);
        if (!stopping && thread_clock_ns() >= next_ns) {
            uint64_t wait_ns = work(t, &pause_ms);
            next_ns = thread_clock_ns() + wait_ns;
        }
        if (!stopping)
            erasing_ns = erasing_work(&t->erasing, &t->state, &t->config);
        plain_disk_close(&t->state.disk);
    }
    finders_free(&t->finders);
    if (has_room(t))
        search_state_save_commits(&t->state);
    search_state_free(&t->state);
    return NULL;
}

int tracer_start(struct tracer **out, const struct tracer_config *config, struct err *err)
{
    struct tracer *t = MEM_NEW(struct tracer);
    t->config = *config;
    search_state_init(&t->state, config);
    worker_init(&t->worker, JOBS_MAX * sizeof(struct tracer_job *));
    int rc = worker_start(&t->worker, "writ-tracer", tracer_main, t, err);
    if (rc)
        tracer_free(t);
    else
        *out = t;
    return rc;
}

void tracer_submit(struct tracer *t, struct tracer_job *job)
{
    ASSERT(job->done);
    struct err err;
    job->submitted_ms = thread_steady_ms();
    if (worker_push(&t->worker, &job, sizeof(struct tracer_job *)))
        return;
    err_set(&err, ERR_UNAVAILABLE, "too many searches are pending: try again");
    job->done(job, &err);
}

void tracer_note_view(struct tracer *t, const struct view *v, int32_t node_id)
{
    int64_t sequence = view_erasure_sequence(v);
    int64_t logs = view_erasure_confirmed(v, node_id, ERASURE_LOGS);
    bool differs = atomic_exchange(&t->erasing.sequence, sequence) != sequence;
    if (atomic_exchange(&t->erasing.logs, logs) != logs || differs)
        worker_wake(&t->worker);
}

void tracer_metrics(const struct tracer *t, struct metric_set *out)
{
#include "trace/thread/metrics.def"
}

void tracer_stop(struct tracer *t)
{
    worker_stop(&t->worker);
}

void tracer_free(struct tracer *t)
{
    worker_free(&t->worker);
    mem_free(t);
}
