#include "objectstore/tier/internal.h"
#include "objectstore/tier/limits.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

static void fail(const struct directory *d, struct tier_op *op, int error)
{
    enum tier_status status = error == ENOSPC || error == EDQUOT                    ? TIER_FULL
                              : error == EACCES || error == EPERM || error == EROFS ? TIER_DENIED
                              : error == ETIMEDOUT                                  ? TIER_SLOW
                                                   : TIER_UNAVAILABLE;
    tier_op_fail(op, status, "%s in %s: %s%s", tier_op_kind_name(op->kind), d->path,
                 strerror(error),
                 error == EROFS ? " (under systemd, add the directory to ReadWritePaths=)" : "");
    op->cause.os_error = error;
}

/* Never 0. The device alone is not enough: it stays the same when a bind mount ends, or when the
 * directory or a link to it is replaced. */
static uint64_t identity_of(const struct stat *st)
{
    return ((uint64_t)st->st_dev << 32 ^ (uint64_t)st->st_ino) << 1 | 1;
}

/* An unmounted file system leaves an empty directory, in which objects would seem to be missing
 * and uploads would seem to succeed. Another directory is therefore accepted only if it has the
 * first directory of the name, as it does after a remount. */
static bool accept_root(struct directory *d, int root, uint64_t identity, struct tier_op *op)
{
    char first[TIER_NAME_MAX];
    struct stat st;
    uint64_t known = atomic_load(&d->identity); /* another thread may have just accepted it */
    const char *why = NULL;
    (void)snprintf(first, sizeof first, "%.*s", (int)strcspn(op->name, "/"), op->name);
    if (location_resolves_into(d->path, d->data))
        why = "it is inside the data directory, and would be lost with it";
    else if (known != 0 && known != identity && fstatat(root, first, &st, 0) != 0)
        why = "it is now another directory, without the objects; mount the store again, or "
              "restart the node if the change is intended";
    if (why != NULL)
        tier_op_fail(op, TIER_UNAVAILABLE, "%s in %s: %s", tier_op_kind_name(op->kind), d->path,
                     why);
    else
        atomic_store(&d->identity, identity);
    return why == NULL;
}

/* Opened for each operation, so that the store can be unmounted and mounted again. */
static int open_root(struct directory *d, struct tier_op *op)
{
    struct stat st;
    int root = open(d->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (root < 0 && errno == ENOENT) {
        tier_op_fail(op, TIER_UNAVAILABLE,
                     "%s in %s: the directory does not exist; create or mount it",
                     tier_op_kind_name(op->kind), d->path);
        return -1;
    }
    if (root < 0 || fstat(root, &st) != 0)
        fail(d, op, errno);
    else if (atomic_load(&d->identity) == identity_of(&st) ||
             accept_root(d, root, identity_of(&st), op))
        return root;
    if (root >= 0)
        (void)close(root);
    return -1;
}

/* A short file gives a short body, which tier_op_verify rejects. */
static int read_range(int fd, size_t size_bytes, struct tier_op *op, struct progress *p)
{
    struct buf *body = op->body = buf_new(size_bytes);
    int error = 0;
    if (!op->is_whole)
        (void)posix_fadvise(fd, 0, 0, POSIX_FADV_RANDOM);
    while (body->n < body->cap && error == 0) {
        size_t left = body->cap - body->n;
        ssize_t n = pread(fd, body->data + body->n,
                          left < TIERSTORE_PIECE_BYTES ? left : TIERSTORE_PIECE_BYTES,
                          (off_t)(op->position + body->n));
        if (n == 0)
            break;
        if (n > 0)
            body->n += (size_t)n;
        error = n < 0 && errno != EINTR ? errno : progress_note(p) ? 0 : ECANCELED;
    }
    /* The kernel keeps pages that the range covers only in part. */
    uint64_t page = (uint64_t)sysconf(_SC_PAGESIZE), before = op->position % page;
    (void)posix_fadvise(fd, (off_t)(op->position - before), (off_t)(before + body->n + page - 1),
                        POSIX_FADV_DONTNEED);
    op->cause.error = error == EIO ? ERR_CORRUPT : ERR_OK; /* a bad sector */
    return error;
}

static int get(const struct directory *d, int root, struct tier_op *op, struct progress *p)
{
    struct stat st;
    int fd = openat(root, op->name, O_RDONLY | O_CLOEXEC);
    int error = fd < 0 || fstat(fd, &st) != 0 ? errno : S_ISREG(st.st_mode) ? 0 : ENOENT;
    op->object_bytes = error == 0 ? (uint64_t)st.st_size : 0;
    if (error == 0 && op->is_whole && st.st_size > op->size_bytes)
        tier_op_fail_with(op, TIER_DAMAGED, ERR_LIMIT, "the file is larger than expected");
    else if (error == 0 && (op->is_whole || op->size_bytes > 0))
        error = read_range(fd, op->is_whole ? (size_t)st.st_size : op->size_bytes, op, p);
    if (fd >= 0)
        (void)close(fd);
    if (error != ENOENT && error != ENOTDIR)
        return error;
    tier_op_fail(op, TIER_MISSING, "get in %s: there is no file %s", d->path, op->name);
    op->cause.os_error = error;
    return 0;
}

/* Not synced: an object that returns after a crash is an orphan, which a sweep deletes. A tier
 * keeps the first directory of the name, for accept_root. */
static int remove_object(const struct directory *d, int root, const struct tier_op *op)
{
    char path[TIER_OP_NAME_MAX];
    if (unlinkat(root, op->name, 0) != 0 && errno != ENOENT && errno != ENOTDIR)
        return errno;
    memcpy(path, op->name, sizeof path);
    for (char *slash; (slash = strrchr(path, '/')) != NULL &&
                      (d->backup_fd >= 0 || slash != strchr(path, '/'));) {
        *slash = '\0';
        if (unlinkat(root, path, AT_REMOVEDIR) != 0 && errno != ENOENT)
            break;
    }
    return 0;
}

void directory_execute(struct directory *d, struct tier_op *op, struct progress *p)
{
    int root = d->backup_fd >= 0 ? d->backup_fd : open_root(d, op);
    if (root < 0)
        return;
    int error = op->kind == TIER_OP_GET    ? get(d, root, op, p)
                : op->kind == TIER_OP_PUT  ? directory_put(d, root, op, p)
                : op->kind == TIER_OP_LIST ? directory_list(root, op, p)
                                           : remove_object(d, root, op);
    if (root != d->backup_fd)
        (void)close(root);
    if (error != 0)
        fail(d, op, error);
}
