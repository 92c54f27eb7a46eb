#include "identity/run_file.h"

#include "threads/thread.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { RUN_CHARS = THREAD_BOOT_ID_CHARS };

/* Padded with spaces, and followed by a newline. */
struct run_text {
    char text[RUN_CHARS + 2];
};

static struct run_text run_text_of(const char *word)
{
    struct run_text t;
    (void)snprintf(t.text, sizeof t.text, "%-*.*s\n", RUN_CHARS, RUN_CHARS, word);
    return t;
}

static bool read_boot(struct run_text *out)
{
    char id[RUN_CHARS + 1] = "";
    bool known = thread_boot_id(id);
    *out = run_text_of(known ? id : "unknown");
    return known;
}

static bool run_file_has(int dir_fd, struct run_text expected)
{
    struct run_text found = {""};
    int fd = openat(dir_fd, RUN_FILE, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return false;
    ssize_t n = read(fd, found.text, RUN_CHARS + 1);
    close(fd);
    return n == RUN_CHARS + 1 && strcmp(found.text, expected.text) == 0;
}

/* In place, so that it needs no room on a full disk. After a restart of the machine, all texts but
 * "stopped" mean the same, so only a change from or to that needs a sync. */
static bool run_file_write(int dir_fd, struct run_text t, bool syncs)
{
    int fd = openat(dir_fd, RUN_FILE, O_WRONLY | O_CREAT | O_CLOEXEC, 0640);
    if (fd < 0)
        return false;
    errno = ENOSPC; /* a short write sets none */
    bool ok = pwrite(fd, t.text, RUN_CHARS + 1, 0) == RUN_CHARS + 1 && (!syncs || fsync(fd) == 0);
    int saved = errno;
    close(fd);
    errno = saved;
    return ok;
}

bool run_file_shows_loss(int dir_fd)
{
    struct run_text boot;
    return !run_file_has(dir_fd, run_text_of("stopped")) &&
           !(read_boot(&boot) && run_file_has(dir_fd, boot));
}

int run_file_begin(int dir_fd, struct err *err)
{
    struct run_text boot;
    bool was_stopped = run_file_has(dir_fd, run_text_of("stopped"));
    (void)read_boot(&boot);
    /* Always synced, because a previous start may have ended between its write and its sync. */
    if (run_file_write(dir_fd, boot, true) || !was_stopped)
        return 0;
    return err_set(err, ERR_IO, RUN_FILE " cannot be written: %s", strerror(errno));
}

void run_file_end(int dir_fd)
{
    (void)run_file_write(dir_fd, run_text_of("stopped"), true);
}

void run_file_fail(int dir_fd)
{
    if (!run_file_has(dir_fd, run_text_of("stopped")) &&
        !run_file_write(dir_fd, run_text_of("failed"), false))
        (void)unlinkat(dir_fd, RUN_FILE, 0);
}
