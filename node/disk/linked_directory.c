#include "disk/linked_directory.h"

#include "base/mem.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

enum { COPY_BYTES = 64 << 20 };

bool borrowed_is_link(const struct files_root *root, const char *path)
{
    struct stat st;
    return root->borrowed && fstatat(root->dir_fd, path, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
           S_ISLNK(st.st_mode);
}

bool borrowed_has(struct files *f, const char *path, uint64_t offset, const void *p, size_t n)
{
    if (!borrowed_is_link(f->root, path))
        return false;
    void *there = mem_alloc(n + 1);
    bool same =
        f->disk.read(&f->disk, path, offset, there, n) == (int64_t)n && !memcmp(there, p, n);
    mem_free(there);
    return same;
}

int borrowed_copy(int from_fd, int to_fd)
{
    for (;;) {
        ssize_t n = sendfile(to_fd, from_fd, NULL, COPY_BYTES);
        if (n == 0 || (n < 0 && errno != EINTR))
            return n ? -errno : 0;
    }
}

int borrowed_own(struct files_root *root, const char *path)
{
    char copy[DISK_PATH_MAX + 8];
    if (!borrowed_is_link(root, path))
        return 0;
    (void)snprintf(copy, sizeof copy, "%s.copy", path);
    int from = openat(root->dir_fd, path, O_RDONLY | O_CLOEXEC);
    int to =
        from < 0 ? -1 : openat(root->dir_fd, copy, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    int rc = to < 0 ? -errno : borrowed_copy(from, to);
    if (!rc && renameat(root->dir_fd, copy, root->dir_fd, path) < 0)
        rc = -errno;
    if (rc && to >= 0)
        unlinkat(root->dir_fd, copy, 0);
    if (from >= 0)
        close(from);
    if (to >= 0)
        close(to);
    atomic_fetch_add(&root->removals, 1);
    return rc;
}
