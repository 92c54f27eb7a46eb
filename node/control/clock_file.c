#include "control/clock_file.h"

#include "base/log.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "identity/cluster_file.h"
#include "identity/run_file.h"
#include "placement/clock_note.h"
#include "threads/worker.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define CLOCK_FILE "clock"

enum { WRITE_AGAIN_MS = 10000 }; /* after a failure */

struct clock_file {
    struct worker worker;
    int dir_fd;
    char boot_id[THREAD_BOOT_ID_CHARS + 1];
    bool has_thread, has_stored, has_sent;
    struct clock_note stored; /* what the file is known to hold */
    struct clock_note sent;   /* to the thread */
    atomic_bool is_writing, has_failed;
};

/* ---- Reading ---- */

static void read_boot_id(struct clock_file *f)
{
    if (thread_boot_id(f->boot_id))
        return;
    memcpy(f->boot_id, CLOCK_NO_BOOT_ID, sizeof CLOCK_NO_BOOT_ID);
    log_event(LOG_WARN, "main", "the boot id cannot be read, which weakens the clock guard",
              LOG_T("file", THREAD_BOOT_ID_FILE),
              LOG_T("then", "a reboot can be mistaken for a jump of the clock, after which nothing "
                            "is deleted by time for an hour"),
              LOG_T("do", "remove ProcSubset=pid from the systemd unit, or mount all of /proc"));
}

static int64_t modified_ms(int dir_fd, const char *name)
{
    struct stat st;
    return fstatat(dir_fd, name, &st, 0) == 0 ? (int64_t)st.st_mtime * 1000 : 0;
}

/* Returns when an earlier process last started, stopped or wrote records, or 0 for a new node. This
 * process has not yet touched these files. */
static int64_t last_activity_ms(int dir_fd)
{
    int64_t last_ms = modified_ms(dir_fd, RUN_FILE);
    int fd = openat(dir_fd, "journal", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *entries = fd < 0 ? NULL : fdopendir(fd);
    if (!entries) {
        if (fd >= 0)
            (void)close(fd);
        return last_ms;
    }
    for (const struct dirent *e = readdir(entries); e; e = readdir(entries))
        if (e->d_name[0] != '.')
            last_ms = max_i64(last_ms, modified_ms(fd, e->d_name));
    (void)closedir(entries);
    return last_ms;
}

static void recall(struct clock_file *f, struct clock *clock)
{
    struct bytes text = {0};
    struct err err;
    struct clock_note note;
    bool is_found = false;
    enum clock_note_origin origin = CLOCK_NOTE_DAMAGED;
    if (small_file_load(f->dir_fd, CLOCK_FILE, &text, &is_found, &err) == 0 && is_found)
        origin = clock_note_decode(bytes_cstr(&text), f->boot_id, clock->look_ms, &note);
    bytes_free(&text);
    if (origin == CLOCK_NOTE_THIS_BOOT || origin == CLOCK_NOTE_EARLIER_BOOT) {
        f->has_stored = origin == CLOCK_NOTE_THIS_BOOT;
        f->stored = note;
        clock_note_apply(&note, origin == CLOCK_NOTE_EARLIER_BOOT, clock);
        return;
    }
    /* The times of files stand in for the note. Nobody has checked them, so they may suspend
     * deletion, but never advance the node's time. */
    note = (struct clock_note){.own_ms = last_activity_ms(f->dir_fd)};
    if (note.own_ms > 0 && note.own_ms <= clock->look_ms + clock->wall_ms + CLOCK_JUMP_MS)
        clock_note_apply(&note, true, clock);
}

struct clock_file *clock_file_open(int dir_fd, struct clock *clock)
{
    struct clock_file *f = MEM_NEW(struct clock_file);
    worker_init(&f->worker, WORKER_UNLIMITED); /* is_writing admits one item at a time */
    f->dir_fd = dir_fd;
    read_boot_id(f);
    recall(f, clock);
    return f;
}

void clock_file_free(struct clock_file *f)
{
    worker_stop(&f->worker);
    worker_free(&f->worker);
    mem_free(f);
}

/* ---- Writing ---- */

/* Needs no free space, so the note stays current on a full disk. */
static bool overwrite(int dir_fd, const char text[CLOCK_NOTE_BYTES])
{
    int fd = openat(dir_fd, CLOCK_FILE, O_WRONLY | O_CLOEXEC);
    if (fd < 0)
        return false;
    bool is_synced =
        pwrite(fd, text, CLOCK_NOTE_BYTES, 0) == CLOCK_NOTE_BYTES && fdatasync(fd) == 0;
    (void)close(fd);
    return is_synced;
}

/* The event's name is a released one, for which operators may have alerts. */
static void report_failure(struct clock_file *f, const struct err *err)
{
    if (!atomic_exchange(&f->has_failed, true))
        log_event(LOG_WARN, "main", "the clock's jump is not noted", LOG_T("why", err->msg));
}

static void write_note(struct clock_file *f, const struct clock_note *note)
{
    char text[CLOCK_NOTE_BYTES];
    struct err err;
    clock_note_encode(note, f->boot_id, text);
    if (small_file_store(f->dir_fd, CLOCK_FILE, 0640, slice_of(text, sizeof text), &err) == 0 ||
        ((errno == ENOSPC || errno == EDQUOT) && overwrite(f->dir_fd, text)))
        atomic_store(&f->has_failed, false);
    else
        report_failure(f, &err);
}

static void *write_notes(void *arg)
{
    struct clock_file *f = arg;
    struct clock_note note = {.uptime_ms = -1};
    while (worker_take(&f->worker, WORKER_FOREVER, &note, sizeof note)) {
        if (note.uptime_ms < 0)
            continue;
        write_note(f, &note);
        note.uptime_ms = -1;
        atomic_store(&f->is_writing, false);
    }
    return NULL;
}

static void send_note(struct clock_file *f, const struct clock_note *note)
{
    struct err err;
    f->has_sent = true;
    f->sent = *note;
    if (!f->has_thread && worker_start(&f->worker, "writ-clock", write_notes, f, &err) != 0) {
        report_failure(f, &err);
        return;
    }
    f->has_thread = true;
    atomic_store(&f->is_writing, true);
    (void)worker_push(&f->worker, note, sizeof *note);
}

void clock_file_update(struct clock_file *f, const struct clock *clock)
{
    struct clock_note now;
    if (atomic_load(&f->is_writing) || !clock_note_make(clock, &now))
        return;
    if (f->has_sent && !clock_file_has_failed(f)) {
        f->has_stored = true;
        f->stored = f->sent;
    }
    if (f->has_stored && clock_note_is_current(&f->stored, &now)) {
        f->has_sent = false;
        atomic_store(&f->has_failed, false);
    } else if (!clock_file_has_failed(f) || now.uptime_ms - f->sent.uptime_ms >= WRITE_AGAIN_MS) {
        send_note(f, &now);
    }
}

bool clock_file_was_deleted(const struct clock_file *f)
{
    return f->has_stored && f->stored.jumped_ms != 0 &&
           faccessat(f->dir_fd, CLOCK_FILE, F_OK, 0) != 0 && errno == ENOENT;
}

bool clock_file_has_failed(const struct clock_file *f)
{
    return atomic_load(&f->has_failed);
}

bool clock_file_knows_boot(const struct clock_file *f)
{
    return strcmp(f->boot_id, CLOCK_NO_BOOT_ID) != 0;
}
