/* A backup in a directory. Each file is written under a temporary name, synced, and renamed. */
#include "base/mem.h"
#include "commands/backup/manifest.h"
#include "objectstore/backup/location.h"
#include "os/clock.h"
#include "os/files.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <unistd.h>

enum { PATH_BYTES = 1024 };

struct folder {
    struct place place;
    char path[PATH_BYTES];
    int dir_fd; /* locked against other processes */
};

static int failed(const struct folder *f, const char *name, struct err *err)
{
    return err_set(err, errno == ENOENT ? ERR_NOT_FOUND : ERR_IO, "%s/%s: %s", f->path, name,
                   strerror(errno));
}

/* Makes the entry of a new directory durable. */
static bool sync_parent(int dir_fd, const char *path)
{
    char parent[PATH_BYTES + 4];
    (void)snprintf(parent, sizeof parent, "%s/..", path);
    int fd = openat(dir_fd, parent, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    bool ok = fd >= 0 && fsync(fd) == 0;
    int saved = errno;
    if (fd >= 0)
        (void)close(fd);
    errno = saved;
    return ok;
}

/* Opens the file's directory, creating it and its parents if `make`. Returns -1 and sets errno
 * on failure. */
static int open_parent(const struct folder *f, const char *name, bool make)
{
    char path[PATH_BYTES];
    (void)snprintf(path, sizeof path, "%s", name);
    char *slash = strrchr(path, '/');
    if (slash == NULL)
        return fcntl(f->dir_fd, F_DUPFD_CLOEXEC, 0);
    *slash = '\0';
    for (char *at = strchr(path, '/'); make; at = strchr(at + 1, '/')) {
        if (at != NULL)
            *at = '\0';
        if (mkdirat(f->dir_fd, path, 0700) == 0 ? !sync_parent(f->dir_fd, path) : errno != EEXIST)
            return -1;
        if (at == NULL)
            break;
        *at = '/';
    }
    return openat(f->dir_fd, path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

static const char *base_name(const char *name)
{
    const char *slash = strrchr(name, '/');
    return slash != NULL ? slash + 1 : name;
}

static int write_file(const struct folder *f, const char *name, struct slice data, struct err *err)
{
    char beside[PATH_BYTES];
    int parent = open_parent(f, name, true);
    if (parent < 0)
        return failed(f, name, err);
    (void)snprintf(beside, sizeof beside, "%s.part", base_name(name));
    int fd = openat(parent, beside, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    bool ok = fd >= 0 && file_write_all(fd, data) && fsync(fd) == 0;
    int saved = errno;
    if (fd >= 0)
        (void)close(fd);
    errno = saved;
    ok = ok && renameat(parent, beside, parent, base_name(name)) == 0 && fsync(parent) == 0;
    int rc = ok ? 0 : failed(f, name, err);
    if (!ok) /* on a full disk it would take the space that the next run needs */
        (void)unlinkat(parent, beside, 0);
    (void)close(parent);
    return rc == ERR_NOT_FOUND ? ERR_IO : rc;
}

/* Root writes as the user who made the last backup, whose job could not read root's files. */
static bool become_owner(const struct folder *f)
{
    struct stat last;
    if (geteuid() != 0 || fstatat(f->dir_fd, MANIFEST_DONE, &last, 0) != 0 || last.st_uid == 0)
        return false;
    (void)setfsgid(last.st_gid);
    (void)setfsuid(last.st_uid);
    return true;
}

static void become_root(void)
{
    (void)setfsuid(0);
    (void)setfsgid(getegid());
}

static int folder_put(struct place *p, const char *name, struct slice data, struct err *err)
{
    const struct folder *f = (const struct folder *)p;
    if (become_owner(f)) {
        int rc = write_file(f, name, data, err);
        become_root();
        if (rc == 0)
            return 0;
    }
    return write_file(f, name, data, err);
}

static bool folder_link(struct place *p, const char *name, const char *second)
{
    const struct folder *f = (const struct folder *)p;
    bool is_owner = become_owner(f);
    int parent = open_parent(f, second, true);
    bool ok = parent >= 0 && linkat(f->dir_fd, name, parent, base_name(second), 0) == 0 &&
              fsync(parent) == 0;
    if (parent >= 0)
        (void)close(parent);
    if (is_owner)
        become_root();
    return ok;
}

static int read_all(const struct folder *f, int fd, const char *name, size_t most,
                    struct bytes *out, struct err *err)
{
    struct stat st;
    if (fstat(fd, &st) < 0)
        return failed(f, name, err);
    if ((uint64_t)st.st_size > most)
        return err_set(err, ERR_LIMIT, "%s/%s has %lld bytes", f->path, name,
                       (long long)st.st_size);
    bytes_reserve(out, (size_t)st.st_size + 1);
    for (size_t left = (size_t)st.st_size; left > 0;) {
        ssize_t n = read(fd, out->p + out->n, left);
        if (n < 0 && errno == EINTR)
            continue;
        if (n < 0 && errno == EIO) /* a bad sector */
            return err_set(err, ERR_CORRUPT, "%s is damaged: %s", name, strerror(errno));
        if (n < 0)
            return failed(f, name, err);
        if (n == 0)
            return err_set(err, ERR_CORRUPT, "%s/%s became shorter", f->path, name);
        out->n += (size_t)n;
        left -= (size_t)n;
    }
    return 0;
}

static int folder_get(struct place *p, const char *name, size_t most, struct bytes *out,
                      struct err *err)
{
    const struct folder *f = (const struct folder *)p;
    int fd = openat(f->dir_fd, name, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return failed(f, name, err);
    int rc = read_all(f, fd, name, most, out, err);
    (void)close(fd);
    return rc;
}

static int folder_remove(struct place *p, const char *name, struct err *err)
{
    const struct folder *f = (const struct folder *)p;
    char path[PATH_BYTES];
    if (unlinkat(f->dir_fd, name, 0) < 0 && errno != ENOENT)
        return failed(f, name, err);
    /* Also remove directories that have become empty. */
    (void)snprintf(path, sizeof path, "%s", name);
    for (char *slash = strrchr(path, '/'); slash != NULL; slash = strrchr(path, '/')) {
        *slash = '\0';
        if (unlinkat(f->dir_fd, path, AT_REMOVEDIR) < 0)
            break;
    }
    return 0;
}

/* The length of a path limits the depth. Links are not followed. */
static int folder_list(struct place *p, const char *directory, place_visit *visit, void *arg,
                       struct err *err)
{
    const struct folder *f = (const struct folder *)p;
    int fd = openat(f->dir_fd, directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC), rc = 0;
    DIR *entries = fd >= 0 ? fdopendir(fd) : NULL;
    if (entries == NULL)
        return errno == ENOENT ? 0 : failed(f, directory, err);
    for (const struct dirent *e; rc == 0 && (e = readdir(entries)) != NULL;) {
        char name[PATH_BYTES];
        struct stat st;
        if (strcmp(e->d_name, ".") == 0 || strcmp(e->d_name, "..") == 0 ||
            fstatat(fd, e->d_name, &st, AT_SYMLINK_NOFOLLOW) < 0)
            continue;
        int n = snprintf(name, sizeof name, "%s%s%s", directory, e->d_name,
                         S_ISDIR(st.st_mode) ? "/" : "");
        if (n > 0 && (size_t)n < sizeof name && S_ISDIR(st.st_mode))
            rc = folder_list(p, name, visit, arg, err);
        else if (n > 0 && (size_t)n < sizeof name && S_ISREG(st.st_mode))
            visit(arg, name);
    }
    (void)closedir(entries);
    return rc;
}

static void folder_close(struct place *p)
{
    struct folder *f = (struct folder *)p;
    (void)close(f->dir_fd);
    mem_free(f);
}

int place_open_folder(const char *path, bool make, struct place **out, struct err *err)
{
    if (strlen(path) >= PATH_BYTES)
        return err_set(err, ERR_LIMIT, "the directory's path is too long");
    if (make && mkdir(path, 0700) < 0 && errno != EEXIST)
        return err_set(err, ERR_IO, "%s cannot be created: %s", path, strerror(errno));
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return err_set(err, errno == ENOENT ? ERR_NOT_FOUND : ERR_IO, "%s cannot be opened: %s",
                       path, strerror(errno));
    if (flock(fd, (make ? LOCK_EX : LOCK_SH) | LOCK_NB) < 0 && errno == EWOULDBLOCK) {
        (void)close(fd);
        return err_set(err, ERR_CONFLICT, "another process is using the backup in %s", path);
    }
    struct folder *f = MEM_NEW(struct folder);
    f->place = (struct place){folder_put, folder_get,   folder_remove, folder_list,
                              NULL,       folder_close, folder_link};
    f->dir_fd = fd;
    (void)snprintf(f->path, sizeof f->path, "%s", path);
    *out = &f->place;
    return 0;
}

int place_open(const char *where, bool make, struct place **out, struct err *err)
{
    if (strncmp(where, "s3://", 5) == 0)
        return place_open_s3(where + 5, make, out, err);
    int rc = place_open_folder(where, make, out, err);
    if (rc != 0 && strstr(where, "://") != NULL)
        return err_set(err, ERR_IO,
                       "%s is neither a directory nor s3://BUCKET/PREFIX; for a store other than "
                       "Amazon S3, set AWS_ENDPOINT_URL",
                       where);
    return rc;
}

int place_open_when_free(const char *where, struct place **out, struct err *err)
{
    enum { PAUSE_MS = 50, TRIES_MAX = 10 * 60 * 1000 / PAUSE_MS };
    int rc = place_open(where, false, out, err);
    if (rc == ERR_CONFLICT)
        (void)fprintf(stderr, "Waiting for the backup run that is using %s.\n", where);
    for (int i = 0; rc == ERR_CONFLICT && i < TRIES_MAX; i++) {
        clock_pause_ms(PAUSE_MS);
        rc = place_open(where, false, out, err);
    }
    return rc;
}
