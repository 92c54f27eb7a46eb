#include "main/start_reserve.h"

#include "base/log.h"
#include "commands/recover/install.h"
#include "disk/volume.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#define RESERVE_FILE "start-reserve"

enum { RESERVE_BYTES = 16 << 20 };

void start_reserve_keep(int dir_fd, int64_t free_min_bytes)
{
    struct stat st;
    struct volume_space space;
    if (fstatat(dir_fd, RESERVE_FILE, &st, 0) == 0 && st.st_size >= RESERVE_BYTES)
        return;
    /* A disk counts as nearly full below twice the minimum. */
    if (!volume_measure(dir_fd, &space) ||
        space.free_bytes / 2 < (uint64_t)free_min_bytes + RESERVE_BYTES)
        return;
    int fd = openat(dir_fd, RESERVE_FILE, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0640);
    if (fd < 0)
        return;
    (void)posix_fallocate(fd, 0, RESERVE_BYTES);
    close(fd);
}

static bool is_needed(int dir_fd)
{
    struct volume_space space;
    return faccessat(dir_fd, RESERVE_FILE, F_OK, 0) == 0 && volume_measure(dir_fd, &space) &&
           space.free_bytes < RESERVE_BYTES;
}

void start_reserve_release(const char *data)
{
    int lock_fd;
    struct err err;
    int dir_fd = open(data, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (dir_fd < 0)
        return;
    /* The start cannot take its own lock first, because it writes to the lock file. */
    if (is_needed(dir_fd) && install_lock(data, &lock_fd, &err) == 0) {
        if (unlinkat(dir_fd, RESERVE_FILE, 0) == 0) {
            (void)fsync(dir_fd); /* some file systems free the space only at their next commit */
            log_event(LOG_WARN, "main",
                      "the disk is full, so the node starts with its reserved space");
        }
        close(lock_fd);
    }
    close(dir_fd);
}
