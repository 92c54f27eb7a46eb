#include "commands/recover/install.h"

#include "identity/cluster_file.h"
#include "identity/removal.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define PENDING "recovery"

enum { RECOVERIES_MAX = 10000, NAME_BYTES = 64 };

static int failed(const char *data, struct err *err)
{
    return err_set(err, ERR_IO, "cannot install the recovered files in %s: %s", data,
                   strerror(errno));
}

static bool exists(int dir_fd, const char *name)
{
    return faccessat(dir_fd, name, F_OK, AT_EACCESS) == 0;
}

static bool sync_dir(int dir_fd, const char *name)
{
    int fd = openat(dir_fd, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    bool ok = fd >= 0 && fsync(fd) == 0;
    if (fd >= 0)
        close(fd);
    return ok;
}

int install_lock(const char *data, int *lock_fd, struct err *err)
{
    char path[PATH_MAX];
    (void)snprintf(path, sizeof path, "%s/lock", data);
    *lock_fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0640);
    if (*lock_fd < 0)
        return err_set(err, ERR_IO, "cannot open %s: %s", path, strerror(errno));
    if (flock(*lock_fd, LOCK_EX | LOCK_NB) == 0)
        return 0;
    close(*lock_fd);
    *lock_fd = -1;
    return err_set(err, ERR_CONFLICT, "%s is in use by another process: stop the node first", data);
}

bool install_is_pending(const char *data)
{
    char path[PATH_MAX];
    (void)snprintf(path, sizeof path, "%s/" PENDING, data);
    return exists(AT_FDCWD, path);
}

int install_commit(const char *data, struct err *err)
{
    int fd = open(data, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    bool ok = fd >= 0 && sync_dir(fd, INSTALL_STAGE_NEW "/audit") &&
              sync_dir(fd, INSTALL_STAGE_NEW) && sync_dir(fd, INSTALL_STAGE) &&
              renameat(fd, INSTALL_STAGE, fd, PENDING) == 0 && fsync(fd) == 0;
    int rc = ok ? 0 : failed(data, err);
    if (fd >= 0)
        close(fd);
    return rc;
}

static bool move_aside(int fd, const char *name)
{
    char aside[NAME_BYTES];
    (void)snprintf(aside, sizeof aside, PENDING "/%s", name);
    return !exists(fd, name) ||
           (renameat(fd, name, fd, aside) == 0 && sync_dir(fd, PENDING) && fsync(fd) == 0);
}

static bool replace(int fd, const char *name)
{
    char fresh[NAME_BYTES];
    (void)snprintf(fresh, sizeof fresh, PENDING "/new/%s", name);
    return !exists(fd, fresh) || (move_aside(fd, name) && renameat(fd, fresh, fd, name) == 0 &&
                                  fsync(fd) == 0 && sync_dir(fd, PENDING "/new"));
}

static bool retire(int fd)
{
    char name[NAME_BYTES];
    int n = 1;
    do
        (void)snprintf(name, sizeof name, "before-recovery-%d", n);
    while (exists(fd, name) && ++n < RECOVERIES_MAX);
    (void)unlinkat(fd, PENDING "/new", AT_REMOVEDIR);
    return renameat(fd, PENDING, fd, name) == 0 && fsync(fd) == 0;
}

int install_finish(const char *data, struct err *err)
{
    static const char *const names[] = {"raft", "audit", "journal", PEERS_FILE, CLUSTER_FILE};
    int fd = open(data, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    bool ok = fd >= 0 && move_aside(fd, IMAGE_FILE) && move_aside(fd, REMOVAL_FILE);
    for (size_t i = 0; ok && i < sizeof names / sizeof *names; i++)
        ok = replace(fd, names[i]);
    int rc = ok && retire(fd) ? 0 : failed(data, err);
    if (fd >= 0)
        close(fd);
    return rc;
}

int install_resume(const char *data, struct err *err)
{
    int lock_fd;
    if (!install_is_pending(data))
        return 0;
    int rc = install_lock(data, &lock_fd, err);
    if (rc)
        return rc;
    rc = install_is_pending(data) ? install_finish(data, err) : 0;
    close(lock_fd);
    return rc;
}
