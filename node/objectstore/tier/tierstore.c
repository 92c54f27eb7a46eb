/* The store's thread: it admits operations at the configured rate and watches their deadlines. */
#include "objectstore/tier/tierstore.h"

#include "base/codec.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "objectstore/tier/internal.h"
#include "objectstore/tier/limits.h"
#include "objectstore/tier/names.h"

#include <stdio.h>
#include <sys/random.h>
#include <unistd.h>

enum { NS_PER_MS = 1000000 };
static const char stopping[] = "the node is stopping";

static void run_in_directory(struct job *j)
{
    directory_execute(&j->store->directory, &j->op, &j->progress);
    tier_op_verify(&j->op);
}

static void start(struct job *j)
{
    if (j->store->bucket != NULL)
        bucket_start(j);
    else
        tier_job_run(j, run_in_directory, tier_job_finish);
}

/* Returns when the rate allows the operation, which then runs at full speed. Small ones, such as
 * manifests and probes, wait only for each other, and the large ones pay for them. */
static int64_t reserve(struct job *j, int64_t now_ms)
{
    struct lane *lane = tier_job_lane(j);
    size_t n = j->op.kind == TIER_OP_GET ? j->op.size_bytes : j->op.body ? j->op.body->n : 0;
    if (j->store->rate_bytes == 0 || n == 0)
        return now_ms;
    int64_t cost_ns = (int64_t)((double)n * 1e9 / (double)j->store->rate_bytes);
    int64_t start_ns = max_i64(lane->free_ns, now_ms * NS_PER_MS);
    lane->free_ns = start_ns + cost_ns;
    if (n <= TIERSTORE_SMALL_BYTES) {
        start_ns = max_i64(lane->small_free_ns, now_ms * NS_PER_MS);
        lane->small_free_ns = start_ns + cost_ns;
    }
    return start_ns / NS_PER_MS;
}

static void note_progress(struct job *j)
{
    struct lane *lane = tier_job_lane(j);
    if (j->state == JOB_RUNNING)
        lane->progress_ms = max_i64(lane->progress_ms, atomic_load(&j->progress.at_ms));
    if (j->state == JOB_QUEUED && lane->progress_ms > atomic_load(&j->progress.at_ms))
        atomic_store(&j->progress.at_ms, lane->progress_ms);
    if (j->state == JOB_SENT && outgoing_progress(j->transfer) != j->transferred_bytes) {
        j->transferred_bytes = outgoing_progress(j->transfer);
        (void)progress_note(&j->progress);
    }
}

/* The margin lets libcurl's timeout for connecting come first, because its message says more. */
static void check_deadline(struct job *j, int64_t now_ms)
{
    char why[96], limit[TIME_TEXT_SIZE];
    if (j->store->for_backup) /* it waits for a file system, and libcurl watches a request */
        return;
    note_progress(j);
    bool stalls =
        now_ms - atomic_load(&j->progress.at_ms) > j->store->stall_ms + TIERSTORE_WATCH_MS;
    if (!stalls && now_ms - j->start_ms <= TIERSTORE_OPERATION_MS)
        return;
    duration_text(stalls ? j->store->stall_ms : TIERSTORE_OPERATION_MS, limit);
    (void)snprintf(why, sizeof why, "%s %s",
                   !stalls                    ? "it has not finished within"
                   : j->state == JOB_UNSIGNED ? "the credentials were not obtained within"
                   : j->store->bucket != NULL ? "the server has not responded for"
                                              : "the file system has not responded for",
                   limit);
    tier_job_abort(j, TIER_SLOW, why);
}

static void on_timer(uv_timer_t *timer);

static void wake_within(struct tierstore *s, int64_t wait_ms)
{
    uint64_t ms = (uint64_t)max_i64(1, min_i64(wait_ms, TIERSTORE_WATCH_MS));
    if (!uv_is_active((uv_handle_t *)&s->timer) || ms < uv_timer_get_due_in(&s->timer))
        (void)uv_timer_start(&s->timer, on_timer, ms, 0);
}

static void on_timer(uv_timer_t *timer)
{
    struct tierstore *s = timer->data;
    int64_t now_ms = clock_monotonic_ms(), wait_ms = TIERSTORE_WATCH_MS;
    for (struct job *j = TAILQ_FIRST(&s->jobs), *next; j != NULL; j = next) {
        next = TAILQ_NEXT(j, link);
        if (j->state != JOB_THROTTLED)
            check_deadline(j, now_ms);
        else if (j->start_ms <= now_ms)
            start(j);
        else
            wait_ms = min_i64(wait_ms, j->start_ms - now_ms);
    }
    if (!TAILQ_EMPTY(&s->jobs))
        wake_within(s, wait_ms);
}

static bool has_valid_name(const struct tier_op *op)
{
    struct slice name = slice_str(op->name);
    if (op->kind != TIER_OP_LIST)
        return object_name_is_valid(name);
    return name.n == 0 ||
           (name.p[name.n - 1] == '/' && object_name_is_valid(slice_of(name.p, name.n - 1)));
}

static void admit(struct tierstore *s, struct job *j)
{
    int64_t now_ms = clock_monotonic_ms();
    TAILQ_INSERT_TAIL(&s->jobs, j, link);
    if (!s->for_backup && !has_valid_name(&j->op)) {
        tier_job_abort(j, TIER_DENIED, "the object's name is invalid");
    } else if (s->read_only && (j->op.kind == TIER_OP_PUT || j->op.kind == TIER_OP_DELETE)) {
        tier_job_abort(j, TIER_DENIED, "this process only reads the store");
    } else {
        j->start_ms = reserve(j, now_ms);
        wake_within(s, j->start_ms > now_ms ? j->start_ms - now_ms : TIERSTORE_WATCH_MS);
        if (j->start_ms <= now_ms)
            start(j);
    }
}

static void stop_loop(struct tierstore *s)
{
    for (struct job *j = TAILQ_FIRST(&s->jobs), *next; j != NULL; j = next) {
        next = TAILQ_NEXT(j, link);
        tier_job_abort(j, TIER_UNAVAILABLE, stopping);
    }
    uv_stop(&s->loop);
}

static void receive(void *arg, const struct inbox_message *m)
{
    struct tierstore *s = arg;
    if (m->kind == MESSAGE_JOB)
        admit(s, m->p);
    else if (m->kind == MESSAGE_RAN)
        tier_job_ran(m->p);
    else if (m->kind == MESSAGE_KEYS)
        bucket_take_keys(s, m->p);
    else
        stop_loop(s);
}

static void *store_main(void *arg)
{
    struct tierstore *s = arg;
    if (!s->for_backup)
        thread_yield_to_others();
    (void)uv_run(&s->loop, UV_RUN_DEFAULT);
    return NULL;
}

/* ---- Other threads ---- */

static int start_thread(struct tierstore *s, struct err *err)
{
    int rc = inbox_open(&s->inbox, &s->loop, receive, s, err);
    if (rc != 0)
        return rc;
    (void)uv_timer_init(&s->loop, &s->timer);
    s->timer.data = s;
    rc = thread_start(&s->thread, "writ-tier", store_main, s, err);
    if (rc != 0) {
        uv_close((uv_handle_t *)&s->timer, NULL);
        inbox_end(&s->inbox);
    }
    s->started = rc == 0;
    return rc;
}

void tierstore_submit(struct tierstore *s, struct tier_op *op, tierstore_done *done, void *arg)
{
    struct err err;
    struct job *j = MEM_NEW(struct job);
    if (op->kind != TIER_OP_PUT) {
        buf_unref(op->body);
        op->body = NULL;
    }
    op->status = TIER_OK;
    op->message[0] = '\0';
    op->cause = (struct tier_cause){0};
    op->has_more = op->was_read_back = false;
    *j = (struct job){.store = s, .op = *op, .original = op, .done = done, .arg = arg};
    if (op->body != NULL)
        (void)buf_ref(op->body);
    pthread_mutex_lock(&s->lock);
    int rc = s->stopped   ? err_set(&err, ERR_UNAVAILABLE, "%s", stopping)
             : s->started ? 0
                          : start_thread(s, &err);
    if (rc == 0)
        inbox_send(&s->inbox, MESSAGE_JOB, 0, j);
    pthread_mutex_unlock(&s->lock);
    if (rc == 0)
        return;
    tier_job_free(j);
    tier_op_fail(op, TIER_UNAVAILABLE, "%s in %s: %s", tier_op_kind_name(op->kind), s->location,
                 err.msg);
    done(arg, op);
}

struct waiter {
    struct tierstore *store;
    bool is_done;
};

static void wake_waiter(void *arg, struct tier_op *op)
{
    struct waiter *w = arg;
    struct tierstore *s = w->store;
    (void)op;
    pthread_mutex_lock(&s->lock);
    w->is_done = true;
    pthread_cond_broadcast(&s->executed);
    pthread_mutex_unlock(&s->lock);
}

void tierstore_execute(struct tierstore *s, struct tier_op *op)
{
    struct waiter w = {.store = s};
    tierstore_submit(s, op, wake_waiter, &w);
    pthread_mutex_lock(&s->lock);
    while (!w.is_done)
        pthread_cond_wait(&s->executed, &s->lock);
    pthread_mutex_unlock(&s->lock);
}

static char *copy_of(const char *text)
{
    return mem_strdup(text != NULL ? text : "");
}

int tierstore_new(struct tierstore **out, const struct tierstore_config *config, struct err *err)
{
    static const unsigned for_directory[LANES] = {TIERSTORE_READ_THREADS, TIERSTORE_WRITE_THREADS,
                                                  TIERSTORE_OTHER_THREADS};
    int rc = tierstore_check(config, err);
    if (rc != 0)
        return rc;
    struct tierstore *s = MEM_NEW(struct tierstore);
    pthread_mutex_init(&s->lock, NULL);
    pthread_cond_init(&s->executed, NULL);
    TAILQ_INIT(&s->jobs);
    s->location = copy_of(config->location);
    s->rate_bytes = config->rate_bytes;
    s->stall_ms = config->stall_ms > 0 ? config->stall_ms
                  : config->for_backup ? OUTGOING_STALL_MS
                                       : TIERSTORE_STALL_MS;
    s->for_backup = config->for_backup;
    s->read_only = config->read_only;
    s->directory = (struct directory){
        .path = s->location,
        .data = copy_of(config->data),
        .node_id = config->node_id,
        .backup_fd = config->for_backup && !location_is_bucket(config) ? config->directory_fd : -1,
        .owner_file = config->owner_file};
    if (getrandom(&s->directory.run_id, sizeof s->directory.run_id, 0) < 0)
        s->directory.run_id = thread_clock_ns();
    if (location_is_bucket(config)) {
        s->bucket = MEM_NEW(struct bucket);
        s->bucket->credentials_file = copy_of(config->credentials_file);
        s->bucket->credentials_command = copy_of(config->credentials_command);
        s->bucket->encryption = copy_of(config->encryption);
        s->bucket->needs_md5 = config->for_backup; /* for object lock, whatever its error says */
        (void)location_address(config, &s->bucket->address, err);
    }
    unsigned for_bucket = (unsigned)min_i64(max_i64(config->cores, 1), TIERSTORE_HASH_THREADS);
    for (size_t i = 0; i < LANES; i++) {
        s->lane[i].store = s;
        s->lane[i].threads_max = s->bucket != NULL ? for_bucket : for_directory[i];
        worker_init(&s->lane[i].worker, WORKER_UNLIMITED);
    }
    *out = s;
    return 0;
}

void tierstore_stop(struct tierstore *s)
{
    pthread_mutex_lock(&s->lock);
    bool runs = s->started && !s->stopped;
    s->stopped = true;
    pthread_mutex_unlock(&s->lock);
    if (!runs)
        return;
    inbox_send(&s->inbox, MESSAGE_STOP, 0, NULL);
    pthread_join(s->thread, NULL);
    for (size_t i = 0; i < LANES; i++)
        s->hangs |= !worker_stop_within(&s->lane[i].worker, s->hangs ? 0 : TIERSTORE_STOP_S);
    if (s->bucket != NULL && s->bucket->keys_thread != NULL)
        s->hangs |= !keys_thread_stop(s->bucket->keys_thread, TIERSTORE_STOP_S);
}

void tierstore_free(struct tierstore *s)
{
    if (s == NULL)
        return;
    tierstore_stop(s);
    if (s->hangs)
        return;
    if (s->directory.backup_fd >= 0)
        (void)close(s->directory.backup_fd);
    if (s->started) {
        inbox_drain(&s->inbox);
        if (s->bucket != NULL)
            outgoing_free(s->bucket->client);
        uv_close((uv_handle_t *)&s->timer, NULL);
        inbox_end(&s->inbox);
    }
    if (s->bucket != NULL) {
        keys_report_free(s->bucket->keys);
        mem_free(s->bucket->credentials_file);
        mem_free(s->bucket->credentials_command);
        mem_free(s->bucket->encryption);
        mem_free(s->bucket);
    }
    for (size_t i = 0; i < LANES; i++)
        worker_free(&s->lane[i].worker);
    mem_free(s->directory.data);
    mem_free(s->location);
    pthread_cond_destroy(&s->executed);
    pthread_mutex_destroy(&s->lock);
    mem_free(s);
}
