/* The queue, and the thread that empties it and writes the files. */
#include "diagnostics/internal.h"

#include "base/codec.h"
#include "base/json.h"
#include "base/mem.h"
#include "threads/logger.h"
#include "threads/worker.h"

#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <unistd.h>

/* A field that has the name of a fixed member gets a prefix. */
static void put_field(struct json_writer *w, const struct log_field *f)
{
    static const char *const fixed[] = {"seq", "node", "time", "level", "room", "event"};
    char name[80];
    bool collides = false;
    for (size_t i = 0; i < sizeof fixed / sizeof *fixed; i++)
        collides |= strcmp(f->name, fixed[i]) == 0;
    (void)snprintf(name, sizeof name, "%s%s", collides ? "field_" : "", f->name);
    json_name(w, name);
    struct slice text = f->type == LOG_FIELD_TEXT ? slice_str(f->text) : f->bytes;
    text.n = text.n < LOGSTORE_TEXT_BYTES ? text.n : LOGSTORE_TEXT_BYTES;
    if (f->type == LOG_FIELD_INT)
        json_put_int(w, f->number);
    else if (f->type == LOG_FIELD_TEXT && f->text == NULL)
        json_put_null(w);
    else
        json_put_string(w, text);
}

void logstore_add(void *store, int64_t time_ms, enum log_level level, const char *room,
                  const char *event, const struct log_field *fields, size_t n)
{
    struct logstore *s = store;
    struct json_writer w;
    pthread_mutex_lock(&s->worker.lock);
    if (s->own.n >= LOGSTORE_QUEUE_BYTES) {
        s->dropped++;
    } else {
        bytes_printf(&s->own, "%" PRId64 "000", time_ms > 0 ? time_ms : 0);
        json_writer_init(&w, &s->own);
        json_begin_object(&w);
        json_member_time(&w, "time", time_ms);
        json_member_cstr(&w, "level", logger_level_name(level));
        json_member_cstr(&w, "room", room);
        json_member_cstr(&w, "event", event);
        for (size_t i = 0; i < n; i++)
            put_field(&w, &fields[i]);
        json_end_object(&w);
        bytes_add_u8(&s->own, '\n');
    }
    pthread_mutex_unlock(&s->worker.lock);
    worker_wake(&s->worker);
}

bool logstore_receive(struct logstore *s, struct slice batch)
{
    pthread_mutex_lock(&s->worker.lock);
    bool fits = s->copies.n + batch.n <= LOGSTORE_QUEUE_BYTES;
    if (fits)
        bytes_add_slice(&s->copies, batch);
    pthread_mutex_unlock(&s->worker.lock);
    worker_wake(&s->worker);
    return fits;
}

int64_t logstore_batch(struct logstore *s, int64_t after, struct bytes *out)
{
    if (pthread_mutex_trylock(&s->lock) != 0)
        return after;
    streams_take_queue(s);
    const struct stream *t = s->node != 0 ? stream_of(s, s->node) : NULL;
    if (t != NULL && t->newest > after) {
        /* A peer keeps only the newest lines, so older ones are not worth sending. */
        size_t at = stream_after(t, after);
        bool skips = t->lines.n - at > LOGSTORE_COPY_BYTES;
        at = skips ? t->lines.n - LOGSTORE_COPY_BYTES : at;
        struct slice rest = slice_of(t->lines.p + at, t->lines.n - at);
        struct line line;
        if (skips)
            (void)line_take(&rest);
        while (out->n < LOGSTORE_BATCH_BYTES && line_parse(line_take(&rest), &line)) {
            bytes_add(out, line.text.p, line.text.n + 1);
            after = line.seq;
        }
    }
    pthread_mutex_unlock(&s->lock);
    return after;
}

void logstore_sent(struct logstore *s, int64_t seq)
{
    s->sent = seq;
}

void logstore_set_sender(struct logstore *s, void (*wake)(void *arg, bool urgent), void *arg)
{
    pthread_mutex_lock(&s->sender_lock);
    s->wake = wake;
    s->wake_arg = arg;
    pthread_mutex_unlock(&s->sender_lock);
}

static bool wake_sender(struct logstore *s, bool urgent)
{
    pthread_mutex_lock(&s->sender_lock);
    bool has_sender = s->wake != NULL;
    if (has_sender)
        s->wake(s->wake_arg, urgent);
    pthread_mutex_unlock(&s->sender_lock);
    return has_sender;
}

/* Returns the sequence number of this node's last line. */
static int64_t take_queue(struct logstore *s)
{
    pthread_mutex_lock(&s->lock);
    streams_take_queue(s);
    int64_t newest = s->node != 0 ? stream_of(s, s->node)->newest : 0;
    pthread_mutex_unlock(&s->lock);
    return newest;
}

static void save(struct logstore *s)
{
    pthread_mutex_lock(&s->lock);
    for (size_t i = 0; i < s->streams_n; i++) {
        struct stream t = s->stream[i];
        s->stream[i].unsaved = (struct bytes){0};
        if (t.unsaved.n == 0)
            continue;
        pthread_mutex_unlock(&s->lock);
        struct slice lines = bytes_slice(&t.unsaved);
        if (!log_files_append(s, t.node, lines))
            while (line_take(&lines).p != NULL)
                s->dropped++;
        bytes_free(&t.unsaved);
        pthread_mutex_lock(&s->lock);
    }
    pthread_mutex_unlock(&s->lock);
}

static void *run(void *arg)
{
    struct logstore *s = arg;
    for (bool last = false; !last;) {
        last = !worker_wait(&s->worker, WORKER_FOREVER);
        int64_t newest = take_queue(s);
        if (newest != s->saved)
            (void)wake_sender(s, false);
        save(s);
        s->saved = newest;
    }
    return NULL;
}

void logstore_flush(struct logstore *s, int wait_ms)
{
    int64_t newest = take_queue(s), end_ms = thread_boot_ms() + wait_ms;
    s->sent = -1; /* the sender may have gained a peer since it last reported that it has none */
    while (thread_boot_ms() < end_ms) {
        bool sends = wake_sender(s, true);
        if (s->saved >= newest && (!sends || s->sent >= newest))
            return;
        (void)poll(NULL, 0, 2);
    }
}

uint64_t logstore_dropped(struct logstore *s)
{
    return s->dropped;
}

struct logstore *logstore_new(void)
{
    struct logstore *s = MEM_NEW(struct logstore);
    s->dir_fd = -1;
    pthread_mutex_init(&s->lock, NULL);
    pthread_mutex_init(&s->sender_lock, NULL);
    worker_init(&s->worker, 0);
    return s;
}

int logstore_start(struct logstore *s, int dir_fd, int32_t node, struct err *err)
{
    pthread_mutex_lock(&s->lock);
    s->dir_fd = openat(dir_fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    s->node = node;
    log_files_load(s);
    int rc = worker_start(&s->worker, "logstore", run, s, err);
    s->node = rc == 0 ? node : 0;
    pthread_mutex_unlock(&s->lock);
    return rc;
}

void logstore_free(struct logstore *s)
{
    worker_stop(&s->worker);
    worker_free(&s->worker);
    for (size_t i = 0; i < s->streams_n; i++) {
        bytes_free(&s->stream[i].lines);
        bytes_free(&s->stream[i].unsaved);
    }
    if (s->dir_fd >= 0)
        close(s->dir_fd);
    bytes_free(&s->own);
    bytes_free(&s->copies);
    mem_free(s);
}
