#include "trace/thread/plain_disk.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

static struct plain_disk *of(struct disk *d)
{
    return (struct plain_disk *)d;
}

static void close_file(struct plain_file *f)
{
    if (f->fd >= 0)
        (void)close(f->fd);
    f->fd = -1;
}

void plain_disk_close(struct plain_disk *d)
{
    close_file(&d->reading);
    close_file(&d->writing);
    bypass_free(&d->bypass);
    d->bypass.stage = NULL;
}

static bool is_segment(const char *path)
{
    return slice_starts(slice_str(path), SLICE_LIT("topics/"));
}

static int open_file(struct disk *d, const char *path, bool writes)
{
    struct plain_file *f = writes ? &of(d)->writing : &of(d)->reading;
    if (f->fd >= 0 && strcmp(f->path, path) == 0)
        return f->fd;
    close_file(f);
    (void)snprintf(f->path, sizeof f->path, "%s", path);
    f->fd = openat(of(d)->dir_fd, path, O_CLOEXEC | (writes ? O_WRONLY | O_CREAT : O_RDONLY), 0640);
    if (f->fd >= 0 && is_segment(path)) /* no read-ahead */
        (void)posix_fadvise(f->fd, 0, 0, POSIX_FADV_RANDOM);
    return f->fd;
}

static int64_t plain_size(struct disk *d, const char *path)
{
    struct stat st;
    return fstatat(of(d)->dir_fd, path, &st, 0) < 0 ? -errno : st.st_size;
}

static int64_t plain_read(struct disk *d, const char *path, uint64_t offset, void *p, size_t n)
{
    int fd = open_file(d, path, false);
    size_t done = 0;
    if (fd < 0)
        return -errno;
    while (done < n) {
        size_t piece = n - done < BYPASS_STAGE_BYTES / 2 ? n - done : BYPASS_STAGE_BYTES / 2;
        uint8_t *to = (uint8_t *)p + done;
        int64_t got =
            is_segment(path) ? bypass_read(&of(d)->bypass, fd, offset + done, to, piece) : -ENOTSUP;
        if (got == -ENOTSUP)
            got = pread(fd, to, piece, (off_t)(offset + done));
        if (got <= 0)
            return got < 0 ? -EIO : (int64_t)done;
        done += (size_t)got;
    }
    return (int64_t)done;
}

static int plain_write(struct disk *d, const char *path, uint64_t offset, const void *p, size_t n)
{
    int fd = open_file(d, path, true);
    ssize_t done = fd < 0 ? -1 : pwrite(fd, p, n, (off_t)offset);
    return done < 0 ? -errno : (size_t)done < n ? -ENOSPC : 0;
}

static int plain_truncate(struct disk *d, const char *path, uint64_t size_bytes)
{
    int fd = open_file(d, path, true);
    return fd < 0 || ftruncate(fd, (off_t)size_bytes) < 0 ? -errno : 0;
}

static int plain_make_dir(struct disk *d, const char *path)
{
    return mkdirat(of(d)->dir_fd, path, 0750) < 0 && errno != EEXIST ? -errno : 0;
}

static int plain_rename(struct disk *d, const char *from, const char *to)
{
    plain_disk_close(of(d));
    return renameat(of(d)->dir_fd, from, of(d)->dir_fd, to) < 0 ? -errno : 0;
}

static int plain_remove(struct disk *d, const char *path)
{
    plain_disk_close(of(d));
    int status = unlinkat(of(d)->dir_fd, path, 0);
    if (status < 0 && errno == EISDIR)
        status = unlinkat(of(d)->dir_fd, path, AT_REMOVEDIR);
    return status < 0 && errno != ENOENT ? -errno : 0;
}

/* Unlike other implementations, it does not sort the names. */
static int plain_list(struct disk *d, const char *path, void (*entry)(void *arg, const char *name),
                      void *arg)
{
    int fd = openat(of(d)->dir_fd, path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *dir = fd < 0 ? NULL : fdopendir(fd);
    if (!dir) {
        int status = -errno;
        if (fd >= 0)
            (void)close(fd);
        return status;
    }
    for (const struct dirent *e; (e = readdir(dir));)
        if (e->d_name[0] != '.')
            entry(arg, e->d_name);
    (void)closedir(dir);
    return 0;
}

void plain_disk_init(struct plain_disk *d, int dir_fd)
{
    *d = (struct plain_disk){.disk = {.size = plain_size,
                                      .read = plain_read,
                                      .write = plain_write,
                                      .truncate = plain_truncate,
                                      .make_dir = plain_make_dir,
                                      .rename = plain_rename,
                                      .remove = plain_remove,
                                      .list = plain_list},
                             .dir_fd = dir_fd,
                             .reading.fd = -1,
                             .writing.fd = -1};
}
