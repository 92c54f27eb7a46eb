/* Runs each operation as a child process, `writ run-operation` (commands/records/operation.h). The
 * command line and the API therefore share one implementation, which blocks freely, has only the
 * caller's permissions, and returns its memory when it ends. The child's input, output, errors and
 * progress are files in memory, so the node never waits for it. */
#include "admin/internal.h"

#include "base/codec.h"
#include "base/log.h"
#include "base/mem.h"
#include "threads/thread.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/queue.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    RUNNING_MAX = 4,
    SHARE_MAX = 2, /* of those, for one principal */
    STALLED_MINUTES = 10,
    PROGRESS_BYTES = 24, /* see progress_report_to */
    KEPT_MAX = 64,
    KEPT_MS = 15 * 60 * 1000,
    POLL_MS = 1000,
    OUTPUT_MAX_BYTES = 2 << 20,
    ERRORS_MAX_BYTES = 16 << 10,
};
/* The child's file descriptors. */
enum { FILE_INPUT, FILE_OUTPUT, FILE_ERRORS, FILE_PROGRESS, FILES };

struct operation {
    TAILQ_ENTRY(operation) link;
    char *id, *owner, *principal;
    const char *kind;
    pid_t pid; /* 0: it has ended, and its files are closed */
    int fd[FILES];
    bool canceled, failed, stalled, result_omitted;
    uint8_t progress[PROGRESS_BYTES];
    uint64_t progress_ms; /* when that last changed, by the loop's clock */
    int64_t started_ms, ended_ms, done, total;
    struct bytes result, error;
};

struct operations {
    TAILQ_HEAD(, operation) all; /* oldest first */
    size_t n, running;
    uv_timer_t timer;
};

/* ---- The child ---- */

static void close_files(struct operation *o)
{
    for (int i = 0; i < FILES; i++) {
        if (o->fd[i] >= 0)
            (void)close(o->fd[i]);
        o->fd[i] = -1;
    }
}

/* The descriptors lie above the child's, so that no dup2 replaces the source of another. */
static bool open_files(struct operation *o, struct slice input)
{
    bool ok = true;
    for (int i = 0; i < FILES; i++) {
        int fd = ok ? memfd_create("writ-operation", MFD_CLOEXEC) : -1;
        o->fd[i] = fd < 0 ? -1 : fcntl(fd, F_DUPFD_CLOEXEC, FILES);
        ok = o->fd[i] >= 0;
        if (fd >= 0)
            (void)close(fd);
    }
    return ok && pwrite(o->fd[FILE_INPUT], input.p, input.n, 0) == (ssize_t)input.n;
}

/* Returns 0 or an errno value. */
static int spawn(struct operation *o, const char *directory, const struct api_operation *work)
{
    const char **argv = mem_zalloc(work->words_n + 5, sizeof *argv);
    posix_spawn_file_actions_t files;
    posix_spawnattr_t attributes;
    sigset_t none;
    argv[0] = "writ";
    argv[1] = "run-operation";
    argv[2] = directory;
    argv[3] = work->kind;
    for (size_t i = 0; i < work->words_n; i++)
        argv[4 + i] = work->word[i];
    sigemptyset(&none);
    posix_spawnattr_init(&attributes);
    posix_spawnattr_setsigmask(&attributes, &none);
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK);
    posix_spawn_file_actions_init(&files);
    for (int i = 0; i < FILES; i++)
        posix_spawn_file_actions_adddup2(&files, o->fd[i], i);
    /* This is the running program even if an upgrade has replaced its file. */
    int rc = posix_spawn(&o->pid, "/proc/self/exe", &files, &attributes,
                         (char *const *)(uintptr_t)argv, environ);
    posix_spawn_file_actions_destroy(&files);
    posix_spawnattr_destroy(&attributes);
    mem_free((void *)argv);
    return rc;
}

static void read_file(int fd, size_t most, struct bytes *out)
{
    off_t size = lseek(fd, 0, SEEK_END);
    size_t n = size < 0 ? 0 : (size_t)size < most ? (size_t)size : most;
    bytes_reserve(out, n + 1);
    ssize_t got = pread(fd, out->p, n, 0);
    out->n = got > 0 ? (size_t)got : 0;
}

/* Keeps the command's messages, without their prefix and without its hints on usage. */
static void take_errors(struct operation *o)
{
    const struct slice prefix = SLICE_LIT("writ: ");
    struct bytes text = {0};
    read_file(o->fd[FILE_ERRORS], ERRORS_MAX_BYTES, &text);
    for (size_t from = 0, to; from < text.n; from = to + 1) {
        for (to = from; to < text.n && text.p[to] != '\n';)
            to++;
        struct slice line = slice_of(text.p + from, to - from);
        size_t skip = slice_starts(line, prefix) ? prefix.n : 0;
        if (slice_starts(line, SLICE_LIT("Usage: ")))
            break;
        bytes_add_str(&o->error, o->error.n ? "\n" : "");
        bytes_add(&o->error, line.p + skip, line.n - skip);
    }
    bytes_free(&text);
}

static void take_outcome(struct operation *o, int status)
{
    struct json_doc doc = {0};
    read_file(o->fd[FILE_OUTPUT], OUTPUT_MAX_BYTES + 1, &o->result);
    o->result_omitted = o->result.n > OUTPUT_MAX_BYTES;
    if (o->result_omitted || json_parse(&doc, bytes_slice(&o->result), NULL, NULL) ||
        json_type(&doc, 0) != JSON_OBJECT)
        bytes_free(&o->result);
    json_free(&doc);
    o->failed = status != 0;
    if (o->failed && !o->canceled && o->stalled)
        bytes_printf(&o->error, "the operation was ended after %d minutes without progress",
                     STALLED_MINUTES);
    else if (o->failed && !o->canceled)
        take_errors(o);
    if (!o->failed && o->result_omitted)
        bytes_printf(&o->error,
                     "the operation succeeded, but its result exceeds %d MiB and is omitted: "
                     "select fewer topics, or use the writ command",
                     OUTPUT_MAX_BYTES >> 20);
    if (o->failed && !o->canceled && !o->error.n)
        bytes_printf(&o->error, "the operation's process ended with status %d", status);
    if (!o->failed && o->total > 0)
        o->done = o->total;
}

static void take_progress(struct operation *o, uint64_t now_ms)
{
    uint8_t progress[PROGRESS_BYTES] = {0};
    if (pread(o->fd[FILE_PROGRESS], progress, sizeof progress, 0) < 0 ||
        memcmp(progress, o->progress, sizeof progress) == 0)
        return;
    memcpy(o->progress, progress, sizeof progress);
    o->progress_ms = now_ms;
    o->done = (int64_t)be64_get(progress);
    o->total = (int64_t)be64_get(progress + 8);
}

static void poll_child(struct operations *all, struct operation *o)
{
    uint64_t now_ms = uv_now(all->timer.loop);
    int status = -1;
    if (!o->pid)
        return;
    bool ended = waitpid(o->pid, &status, WNOHANG) != 0;
    take_progress(o, now_ms);
    if (!ended && now_ms - o->progress_ms >= STALLED_MINUTES * UINT64_C(60000)) {
        o->stalled = true;
        (void)kill(o->pid, SIGKILL);
    }
    if (!ended)
        return;
    take_outcome(o, status);
    close_files(o);
    o->pid = 0;
    o->ended_ms = thread_time_ms();
    all->running--;
    log_event(LOG_INFO, "main", "operation ended", LOG_T("id", o->id), LOG_T("kind", o->kind),
              LOG_I("status", status));
}

/* ---- The list ---- */

static void free_operation(struct operation *o)
{
    close_files(o);
    bytes_free(&o->result);
    bytes_free(&o->error);
    mem_free(o->id);
    mem_free(o->owner);
    mem_free(o->principal);
    mem_free(o);
}

/* Collects the children that have ended, and forgets old operations. */
static void review(struct operations *all)
{
    for (struct operation *o = TAILQ_FIRST(&all->all), *next; o; o = next) {
        next = TAILQ_NEXT(o, link);
        poll_child(all, o);
        if (o->pid || (all->n <= KEPT_MAX && thread_time_ms() - o->ended_ms < KEPT_MS))
            continue;
        TAILQ_REMOVE(&all->all, o, link);
        all->n--;
        free_operation(o);
    }
    if (all->n == 0)
        uv_timer_stop(&all->timer);
}

static void on_timer(uv_timer_t *timer)
{
    review(timer->data);
}

static int running_for(const struct operations *all, const char *principal)
{
    int n = 0;
    for (const struct operation *o = TAILQ_FIRST(&all->all); o; o = TAILQ_NEXT(o, link))
        n += o->pid && strcmp(o->principal, principal) == 0;
    return n;
}

static struct operation *start(struct admin *a, const struct api_operation *work, struct err *err)
{
    struct operations *all = a->operations;
    if (running_for(all, work->principal) >= SHARE_MAX) {
        err_set(err, ERR_UNAVAILABLE,
                "this node is running %d of your operations: wait for one to end, or cancel it",
                SHARE_MAX);
        return NULL;
    }
    if (all->running == RUNNING_MAX) {
        err_set(err, ERR_UNAVAILABLE, "this node is running %d operations: try again later",
                RUNNING_MAX);
        return NULL;
    }
    struct operation *o = MEM_NEW(struct operation);
    int rc = open_files(o, work->input) ? spawn(o, a->config.folder->path, work)
             : errno                    ? errno
                                        : ENOSPC;
    if (rc != 0) {
        err_set(err, ERR_UNAVAILABLE, "the operation's process cannot start: %s", strerror(rc));
        free_operation(o);
        return NULL;
    }
    o->id = mem_strdup(work->id);
    o->owner = mem_strdup(work->owner);
    o->principal = mem_strdup(work->principal);
    o->progress_ms = uv_now(&a->loop);
    o->kind = work->kind;
    o->started_ms = thread_time_ms();
    TAILQ_INSERT_TAIL(&all->all, o, link);
    all->n++;
    all->running++;
    uv_timer_start(&all->timer, on_timer, POLL_MS, POLL_MS);
    return o;
}

static struct operation *find(struct operations *all, const struct api_operation *work,
                              struct err *err)
{
    for (struct operation *o = TAILQ_FIRST(&all->all); o; o = TAILQ_NEXT(o, link))
        if (strcmp(o->id, work->id) == 0 && (!work->owner || strcmp(o->owner, work->owner) == 0))
            return o;
    err_set(err, ERR_NOT_FOUND, "there is no such operation");
    return NULL;
}

static void describe(const struct operation *o, struct bytes *out)
{
    const char *ended = !o->failed ? "succeeded" : o->canceled ? "canceled" : "failed";
    struct json_writer w;
    json_writer_init(&w, out);
    json_begin_object(&w);
    json_member_cstr(&w, "id", o->id);
    json_member_cstr(&w, "kind", o->kind);
    json_member_cstr(&w, "state", o->pid ? "running" : ended);
    json_member_time(&w, "started_at", o->started_ms);
    json_member_int(&w, "done", o->done);
    json_member_known(&w, "total", o->total > 0 ? o->total : -1);
    json_name(&w, "result");
    json_put_raw(&w, o->result.n ? bytes_slice(&o->result) : SLICE_LIT("null"));
    json_member_bool(&w, "result_omitted", o->result_omitted);
    json_member_text(&w, "error", bytes_slice(&o->error));
    json_end_object(&w);
}

int answer_operation(struct ask *a, struct err *err)
{
    const struct api_operation *work = &a->question->work;
    struct admin *admin = a->flight->admin;
    if (!admin->operations) {
        admin->operations = MEM_NEW(struct operations);
        TAILQ_INIT(&admin->operations->all);
        uv_timer_init(&admin->loop, &admin->operations->timer);
        admin->operations->timer.data = admin->operations;
    }
    review(admin->operations);
    struct operation *o = work->step == API_OPERATION_START ? start(admin, work, err)
                                                            : find(admin->operations, work, err);
    if (!o)
        return (int)err->code;
    if (work->step == API_OPERATION_CANCEL && o->pid) {
        o->canceled = true;
        (void)kill(o->pid, SIGTERM);
    }
    describe(o, &a->reply->body);
    return 0;
}

static void on_closed(uv_handle_t *timer)
{
    mem_free(timer->data);
}

void operations_close(struct admin *a)
{
    if (!a->operations)
        return;
    for (struct operation *o = TAILQ_FIRST(&a->operations->all), *next; o; o = next) {
        next = TAILQ_NEXT(o, link);
        if (o->pid && kill(o->pid, SIGKILL) == 0)
            (void)waitpid(o->pid, NULL, 0);
        free_operation(o);
    }
    uv_close((uv_handle_t *)&a->operations->timer, on_closed);
    a->operations = NULL;
}
