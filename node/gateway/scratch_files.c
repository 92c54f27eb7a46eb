/* The temporary files of events/loop/scratch.h, in the data directory. */
#include "base/mem.h"
#include "gateway/thread.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/statvfs.h>
#include <unistd.h>

/* Not all file systems have O_TMPFILE. A crash can leave only this one file, empty. */
#define SCRATCH_NAME "scratch"

struct scratch_file {
    int fd;
};

static int fail(const char *verb, int number, struct err *err)
{
    return err_set(err, ERR_IO, "the node cannot %s a temporary file: %s", verb, strerror(number));
}

/* As for the index of IDs, twice free-space-min stays free. */
static bool has_room(const struct gateway_config *c, uint64_t size_bytes)
{
    struct statvfs v;
    return fstatvfs(c->dir_fd, &v) < 0 ||
           (uint64_t)v.f_bavail * v.f_frsize >= size_bytes + 2 * (uint64_t)c->free_min_bytes;
}

int scratch_file_open(const struct gateway *g, uint64_t size_bytes, struct scratch_file **out,
                      struct err *err)
{
    struct gateway_threads *all = thread_of(g)->all;
    if (!has_room(&all->config, size_bytes))
        return err_set(err, ERR_IO, "the node's disk is nearly full");
    pthread_mutex_lock(&all->scratch_lock);
    int fd = openat(all->config.dir_fd, SCRATCH_NAME, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    int number = fd < 0 || unlinkat(all->config.dir_fd, SCRATCH_NAME, 0) < 0 ? errno : 0;
    pthread_mutex_unlock(&all->scratch_lock);
    if (number != 0) {
        if (fd >= 0)
            (void)close(fd);
        return fail("create", number, err);
    }
    *out = MEM_NEW(struct scratch_file);
    (*out)->fd = fd;
    return 0;
}

int scratch_file_write(struct scratch_file *f, uint64_t at, struct slice data, struct err *err)
{
    for (size_t done = 0; done < data.n;) {
        ssize_t n = pwrite(f->fd, data.p + done, data.n - done, (off_t)(at + done));
        if (n < 0 && errno != EINTR)
            return fail("write", errno, err);
        done += n > 0 ? (size_t)n : 0;
    }
    return 0;
}

int scratch_file_read(struct scratch_file *f, uint64_t at, void *out, size_t size, struct err *err)
{
    for (size_t done = 0; done < size;) {
        ssize_t n = pread(f->fd, (char *)out + done, size - done, (off_t)(at + done));
        if (n == 0 || (n < 0 && errno != EINTR))
            return fail("read", n == 0 ? EIO : errno, err);
        done += n > 0 ? (size_t)n : 0;
    }
    return 0;
}

void scratch_file_close(struct scratch_file *f)
{
    (void)close(f->fd);
    mem_free(f);
}
