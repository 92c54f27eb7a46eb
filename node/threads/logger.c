#include "threads/logger.h"

#include "base/codec.h"
#include "base/json.h"
#include "base/map.h"
#include "threads/limits.h"
#include "threads/log_output.h"
#include "threads/thread.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <unistd.h>

/* The process's one log (docs/decisions/0003). */
static struct {
    pthread_mutex_t lock;
    struct {
        logger_tap *call;
        void *arg;
    } tap[LOGGER_TAPS];
    _Atomic uint64_t dropped_total;
    char path[4096];
    int32_t node_id;
    int64_t second;
    uint32_t in_second, dropped;
    struct limit_count {
        uint64_t name; /* its hash; 0: the place is free */
        int64_t since_ms;
        uint32_t lines;
    } limit[LOG_LIMITS];
} logger = {.lock = PTHREAD_MUTEX_INITIALIZER};

static const char *const level_name[] = {"debug", "info", "warn", "error"};

static void put_field(struct json_writer *w, const struct log_field *f)
{
    json_name(w, f->name);
    switch (f->type) {
    case LOG_FIELD_TEXT:
        json_put_cstr(w, f->text);
        break;
    case LOG_FIELD_INT:
        json_put_int(w, f->number);
        break;
    case LOG_FIELD_SLICE:
        json_put_string(w, f->bytes);
        break;
    }
}

static void add_line(struct bytes *out, int64_t now_ms, enum log_level level, const char *room,
                     const char *event, const struct log_field *fields, size_t n)
{
    struct json_writer w;
    json_writer_init(&w, out);
    json_begin_object(&w);
    json_member_time(&w, "time", now_ms);
    json_name(&w, "level");
    json_put_cstr(&w, level_name[level]);
    json_name(&w, "node");
    json_put_int(&w, logger.node_id);
    json_name(&w, "room");
    json_put_cstr(&w, room);
    json_name(&w, "event");
    json_put_cstr(&w, event);
    for (size_t i = 0; i < n; i++)
        put_field(&w, &fields[i]);
    json_end_object(&w);
    bytes_add_u8(out, '\n');
    for (size_t i = 0; i < LOGGER_TAPS; i++)
        if (logger.tap[i].call)
            logger.tap[i].call(logger.tap[i].arg, now_ms, level, room, event, fields, n);
}

/* Of an event of log_limit. The last place is shared by the limits that find none. */
static bool limit_is_written(const char *name, int64_t now_ms)
{
    uint64_t hash = hash_bytes(slice_str(name), 0) | 1;
    struct limit_count *c = logger.limit;
    while (c->name && c->name != hash && c < &logger.limit[LOG_LIMITS - 1])
        c++;
    if (!c->name || now_ms < c->since_ms || now_ms - c->since_ms >= LOG_LIMIT_EVERY_MS)
        *c = (struct limit_count){.name = hash, .since_ms = now_ms};
    if (c->lines == LOG_LIMIT_LINES)
        return false;
    c->lines++;
    return true;
}

static void sink(void *arg, enum log_level level, const char *room, const char *event,
                 const struct log_field *fields, size_t n)
{
    (void)arg;
    int64_t now_ms = thread_wall_ms();
    struct bytes lines = {0};
    pthread_mutex_lock(&logger.lock);
    if (strcmp(event, LOG_LIMIT_EVENT) == 0 && !limit_is_written(fields[0].text, now_ms)) {
        pthread_mutex_unlock(&logger.lock);
        return;
    }
    if (now_ms / 1000 != logger.second) {
        uint32_t dropped = logger.dropped;
        logger.second = now_ms / 1000;
        logger.in_second = logger.dropped = 0;
        if (dropped) {
            struct log_field f = LOG_I("lines", dropped);
            add_line(&lines, now_ms, LOG_WARN, "runtime", "log lines dropped", &f, 1);
        }
    }
    if (logger.in_second++ < LOG_LINES_PER_S || level == LOG_ERROR) {
        add_line(&lines, now_ms, level, room, event, fields, n);
    } else {
        logger.dropped++;
        logger.dropped_total++;
    }
    pthread_mutex_unlock(&logger.lock);
    if (lines.n) /* without the lock, because a write can wait for the disk */
        log_output_write(bytes_slice(&lines));
    bytes_free(&lines);
}

static int open_file(void)
{
    return open(logger.path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0640);
}

int logger_open(const char *path, enum log_level least, int32_t node_id, struct err *err)
{
    logger.node_id = node_id;
    if (path && *path) {
        snprintf(logger.path, sizeof logger.path, "%s", path);
        int fd = open_file();
        if (fd < 0)
            return err_set(err, ERR_IO, "cannot open log file %s: %s", path, strerror(errno));
        log_output_set(fd);
    }
    log_set_sink(sink, NULL, least);
    return 0;
}

void logger_set_node(int32_t node_id)
{
    logger.node_id = node_id;
}

void logger_reopen(void)
{
    if (!*logger.path)
        return;
    int fd = open_file();
    if (fd < 0) {
        log_event(LOG_ERROR, "runtime", "log file cannot be reopened", LOG_T("path", logger.path),
                  LOG_T("why", strerror(errno)));
        return;
    }
    log_output_set(fd);
    log_event(LOG_INFO, "runtime", "log file reopened", LOG_T("path", logger.path));
}

bool logger_level(const char *name, enum log_level *out)
{
    for (size_t i = 0; i < sizeof level_name / sizeof *level_name; i++) {
        if (strcmp(name, level_name[i]))
            continue;
        *out = (enum log_level)i;
        return true;
    }
    return false;
}

const char *logger_level_name(enum log_level level)
{
    return level_name[level];
}

void logger_set_tap(enum logger_place place, logger_tap *tap, void *arg)
{
    pthread_mutex_lock(&logger.lock);
    logger.tap[place].call = tap;
    logger.tap[place].arg = arg;
    pthread_mutex_unlock(&logger.lock);
}

uint64_t logger_dropped(void)
{
    return logger.dropped_total;
}
