/* An object is written to FIRST/.uploads/NODE-RUN-NUMBER and then renamed. FIRST is the first part
 * of its name, so clusters that share the store never see each other's temporary files. A
 * backup has its directory to itself, and writes to NAME.part. */
#include "objectstore/tier/internal.h"

#include "objectstore/tier/limits.h"
#include "os/files.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <unistd.h>

enum { OWNER_BYTES = 32, PATH_BYTES = TIER_OP_NAME_MAX + 96 };

static mode_t permitted(const struct directory *d, mode_t mode)
{
    return d->backup_fd >= 0 ? mode & S_IRWXU : mode;
}

static int make_parents(const struct directory *d, int root, const char *name)
{
    char path[PATH_BYTES];
    for (const char *slash = name; (slash = strchr(slash + 1, '/')) != NULL;) {
        (void)snprintf(path, sizeof path, "%.*s", (int)(slash - name), name);
        if (mkdirat(root, path, permitted(d, 0770)) != 0 && errno != EEXIST)
            return errno;
    }
    return 0;
}

static int sync_directory(int root, const char *path)
{
    int fd = openat(root, path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return errno;
    /* Some network file systems cannot sync a directory, and do not need to. */
    int error = fsync(fd) != 0 && errno != EINVAL && errno != ENOTSUP ? errno : 0;
    (void)close(fd);
    return error;
}

/* All of them, because another thread or node may have created one and not synced it yet. */
static int sync_parents(int root, const char *name, struct progress *p)
{
    char path[TIER_OP_NAME_MAX];
    (void)snprintf(path, sizeof path, "%s", name);
    for (char *slash; (slash = strrchr(path, '/')) != NULL;) {
        *slash = '\0';
        int error = progress_note(p) ? sync_directory(root, path) : ECANCELED;
        if (error != 0)
            return error;
    }
    return sync_directory(root, ".");
}

/* Removes what earlier runs of this node have left, and the old files of other nodes. now_s is by
 * the file system's clock. Removing a file that is in use only makes its PUT fail. */
static void remove_stale(const struct directory *d, int root, const char *uploads, time_t now_s)
{
    char node[OWNER_BYTES], run[OWNER_BYTES];
    struct stat st;
    int fd = openat(root, uploads, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *entries = fd >= 0 ? fdopendir(fd) : NULL;
    if (entries == NULL) {
        if (fd >= 0)
            (void)close(fd);
        return;
    }
    (void)snprintf(node, sizeof node, "%d-", d->node_id);
    (void)snprintf(run, sizeof run, "%d-%" PRIx64 "-", d->node_id, d->run_id);
    for (const struct dirent *e; (e = readdir(entries)) != NULL;) {
        struct slice name = slice_str(e->d_name);
        if (e->d_name[0] == '.' || fstatat(fd, e->d_name, &st, AT_SYMLINK_NOFOLLOW) != 0)
            continue;
        if ((slice_starts(name, slice_str(node)) && !slice_starts(name, slice_str(run))) ||
            now_s - st.st_mtime > TIERSTORE_STALE_S)
            (void)unlinkat(fd, e->d_name, 0);
    }
    (void)closedir(entries);
}

static void clean_if_due(struct directory *d, int root, const char *uploads, int new_file)
{
    struct stat st;
    int64_t now_ms = clock_monotonic_ms(), last_ms = atomic_load(&d->cleaned_ms);
    if ((last_ms == 0 || now_ms - last_ms >= TIERSTORE_CLEAN_MS) &&
        atomic_compare_exchange_strong(&d->cleaned_ms, &last_ms, now_ms) &&
        fstat(new_file, &st) == 0)
        remove_stale(d, root, uploads, st.st_mtime);
}

/* An error counts as a failed sync, because the kernel reports it only once. */
static int write_out(int fd, size_t at, unsigned flags)
{
    if (sync_file_range(fd, (off_t)at, TIERSTORE_PIECE_BYTES, flags) == 0)
        return 0;
    return errno == ENOSYS || errno == EOPNOTSUPP || errno == EPERM || errno == EINVAL ? 0 : errno;
}

/* Writes a piece while the one before goes to the disk. The final sync is then short, and a slow
 * disk shows progress. */
static int write_body(int fd, struct slice body, struct progress *p)
{
    for (size_t at = 0; at < body.n; at += TIERSTORE_PIECE_BYTES) {
        size_t n = body.n - at < TIERSTORE_PIECE_BYTES ? body.n - at : TIERSTORE_PIECE_BYTES;
        errno = EIO;
        int error = file_write_all(fd, slice_of(body.p + at, n))
                        ? write_out(fd, at, SYNC_FILE_RANGE_WRITE)
                        : errno;
        if (error == 0 && at > 0) {
            error = write_out(fd, at - TIERSTORE_PIECE_BYTES, SYNC_FILE_RANGE_WAIT_BEFORE);
            (void)posix_fadvise(fd, (off_t)(at - TIERSTORE_PIECE_BYTES), TIERSTORE_PIECE_BYTES,
                                POSIX_FADV_DONTNEED);
        }
        if (error != 0 || !progress_note(p))
            return error != 0 ? error : ECANCELED;
    }
    if (fsync(fd) != 0)
        return errno;
    (void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
    return 0;
}

static int move_into_place(const struct directory *d, int root, const char *temporary,
                           const char *name)
{
    for (int tries = 0;; tries++) {
        if (renameat(root, temporary, root, name) == 0)
            return 0;
        if (errno != ENOENT || tries == TIERSTORE_CREATE_TRIES)
            return errno;
        int error = make_parents(d, root, name);
        if (error != 0 && error != ENOENT)
            return error;
    }
}

static int create(const struct directory *d, int root, const char *path, int *fd)
{
    const int flags = O_WRONLY | O_CREAT | O_CLOEXEC | (d->backup_fd >= 0 ? O_TRUNC : O_EXCL);
    *fd = openat(root, path, flags, permitted(d, 0660));
    if (*fd < 0 && errno == ENOENT) {
        int error = make_parents(d, root, path);
        if (error != 0)
            return error;
        *fd = openat(root, path, flags, permitted(d, 0660));
    }
    return *fd < 0 ? errno : 0;
}

static int write_object(struct directory *d, int root, const struct tier_op *op, struct progress *p)
{
    char uploads[TIER_OP_NAME_MAX + 16], temporary[PATH_BYTES];
    const char *slash = strchr(op->name, '/');
    (void)snprintf(uploads, sizeof uploads, "%.*s.uploads",
                   slash != NULL ? (int)(slash + 1 - op->name) : 0, op->name);
    if (d->backup_fd >= 0)
        (void)snprintf(temporary, sizeof temporary, "%s.part", op->name);
    else
        (void)snprintf(temporary, sizeof temporary, "%s/%d-%" PRIx64 "-%" PRIu64, uploads,
                       d->node_id, d->run_id, atomic_fetch_add(&d->files, 1));
    int fd = -1, error = create(d, root, temporary, &fd);
    if (error != 0)
        return error;
    if (d->backup_fd < 0)
        clean_if_due(d, root, uploads, fd);
    error = write_body(fd, op->body != NULL ? buf_bytes(op->body) : SLICE_NULL, p);
    if (close(fd) != 0 && error == 0)
        error = errno;
    if (error == 0)
        error = progress_note(p) ? move_into_place(d, root, temporary, op->name) : ECANCELED;
    if (error == 0)
        return sync_parents(root, op->name, p);
    (void)unlinkat(root, temporary, 0);
    return error;
}

static int store_object(struct directory *d, int root, const struct tier_op *op, struct progress *p)
{
    if (op->source[0] == '\0')
        return write_object(d, root, op, p);
    int error = make_parents(d, root, op->name);
    if (error == 0 && linkat(root, op->source, root, op->name, 0) != 0)
        error = errno;
    return error != 0 ? error : sync_parents(root, op->name, p);
}

/* The IDs for the file system belong to the calling thread. */
int directory_put(struct directory *d, int root, const struct tier_op *op, struct progress *p)
{
    struct stat owner;
    if (d->owner_file == NULL || geteuid() != 0 || fstatat(root, d->owner_file, &owner, 0) != 0 ||
        owner.st_uid == 0)
        return store_object(d, root, op, p);
    (void)setfsgid(owner.st_gid);
    (void)setfsuid(owner.st_uid);
    int error = store_object(d, root, op, p);
    (void)setfsuid(0);
    (void)setfsgid(getegid());
    return error != 0 && op->source[0] == '\0' ? store_object(d, root, op, p) : error;
}
