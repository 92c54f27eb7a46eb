#include "commands/recover/temporary_copy.h"

#include "disk/linked_directory.h"
#include "identity/cluster_file.h"
#include "log/discarded.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

enum { WALK_DESCRIPTORS = 8, NAME_BYTES = 600 };

static int remove_one(const char *path, const struct stat *st, int kind, struct FTW *at)
{
    (void)st, (void)kind, (void)at;
    return remove(path);
}

int tree_remove(const char *path)
{
    bool ok = nftw(path, remove_one, WALK_DESCRIPTORS, FTW_DEPTH | FTW_PHYS) == 0;
    return ok || errno == ENOENT ? 0 : -errno;
}

/* Forks a process that removes the directory. It holds the node's keys, so it must be removed no
 * matter how this process and its children exit. */
static int start_keeper(struct shadow *s, struct err *err)
{
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) < 0 || (s->keeper = fork()) < 0)
        return err_set(err, ERR_IO, "cannot start a process: %s", strerror(errno));
    if (s->keeper == 0) {
        char byte;
        (void)setsid();
        (void)signal(SIGTERM, SIG_IGN);
        (void)dup2(ends[0], STDIN_FILENO);
        closefrom(STDIN_FILENO + 1); /* in particular, do not keep the data directory's lock */
        while (read(STDIN_FILENO, &byte, 1) < 0 && errno == EINTR)
            ;
        _exit(tree_remove(s->path) ? 1 : 0);
    }
    close(ends[0]);
    s->lifeline = ends[1];
    return 0;
}

/* ---- filling the copy ---- */

struct filling {
    const struct shadow *s;
    int from, to; /* directory descriptors */
    struct err *err;
};
typedef int (*entry_visit)(struct filling *f, const char *name);

static int failed(const struct filling *f, const char *what, const char *name, int error)
{
    return err_set(f->err, ERR_IO, "cannot %s %s/%s: %s%s", what, f->s->data, name, strerror(error),
                   error == ENOSPC ? "; set TMPDIR to a directory with more free space" : "");
}

/* Skips a missing file, because a running node may just have removed it. */
static int copy_file(struct filling *f, const char *name)
{
    int from = openat(f->from, name, O_RDONLY | O_CLOEXEC);
    if (from < 0)
        return errno == ENOENT ? 0 : failed(f, "read", name, errno);
    int to = openat(f->to, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    int rc = to >= 0 ? borrowed_copy(from, to) : errno == EEXIST ? 0 : -errno;
    close(from);
    if (to >= 0)
        close(to);
    return rc ? failed(f, "make a temporary copy of", name, -rc) : 0;
}

static int link_file(struct filling *f, const char *name)
{
    char target[PATH_MAX + NAME_BYTES];
    (void)snprintf(target, sizeof target, "%s/%s", f->s->data, name);
    return symlinkat(target, f->to, name) < 0 ? failed(f, "link to", name, errno) : 0;
}

static int each_entry(struct filling *f, const char *dir, entry_visit visit)
{
    int fd = openat(f->from, dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *d = fd < 0 ? NULL : fdopendir(fd);
    if (!d)
        return errno == ENOENT || errno == ENOTDIR ? 0 : failed(f, "read", dir, errno);
    int rc = mkdirat(f->to, dir, 0700) < 0 && errno != EEXIST
                 ? failed(f, "make a temporary copy of", dir, errno)
                 : 0;
    for (const struct dirent *e; !rc && (e = readdir(d));) {
        char name[NAME_BYTES];
        (void)snprintf(name, sizeof name, "%s/%s", dir, e->d_name);
        rc = e->d_name[0] == '.' ? 0 : visit(f, name);
    }
    closedir(d);
    return rc;
}

static int link_replica(struct filling *f, const char *name)
{
    return each_entry(f, name, link_file);
}

static int copy_checkpoint(struct filling *f, const char *name)
{
    return strstr(name, "/checkpoint.") ? copy_file(f, name) : 0;
}

static int copy_directory(struct filling *f, const char *name)
{
    return each_entry(f, name, copy_file);
}

static int copy_site(struct filling *f, const char *name)
{
    return each_entry(f, name, copy_directory);
}

/* Copies in the order in which the files refer to each other, in case the node is running. */
static int fill(struct filling *f)
{
    static const char *const files[] = {"node.json", "token",    CLUSTER_FILE,
                                        PEERS_FILE,  EPOCH_FILE, IMAGE_FILE};
    int rc = 0;
    for (size_t i = 0; i < sizeof files / sizeof *files && !rc; i++)
        rc = copy_file(f, files[i]);
    rc = rc ? rc : each_entry(f, "raft", copy_file);
    rc = rc ? rc : each_entry(f, "sites", copy_site);
    rc = rc ? rc : each_entry(f, "journal", copy_checkpoint);
    rc = rc ? rc : each_entry(f, "journal", copy_file);
    if (!rc && faccessat(f->from, DISCARDED_DIR, R_OK, AT_EACCESS) == 0) /* no log needs it */
        rc = each_entry(f, DISCARDED_DIR, link_file);
    return rc ? rc : each_entry(f, "topics", link_replica);
}

int shadow_open(struct shadow *s, const char *data, struct err *err)
{
    const char *tmp = getenv("TMPDIR");
    *s = (struct shadow){.lifeline = -1};
    if (!realpath(data, s->data))
        return err_set(err, ERR_NOT_FOUND, "cannot open %s: %s", data, strerror(errno));
    (void)snprintf(s->path, sizeof s->path, "%s/writ-XXXXXX", tmp && *tmp ? tmp : "/tmp");
    if (!mkdtemp(s->path))
        return err_set(err, ERR_IO, "cannot create the temporary directory %s: %s; set TMPDIR",
                       s->path, strerror(errno));
    int rc = start_keeper(s, err);
    if (rc) {
        (void)rmdir(s->path);
        return rc;
    }
    struct filling f = {s, open(s->data, O_RDONLY | O_DIRECTORY | O_CLOEXEC), -1, err};
    f.to = f.from < 0 ? -1 : open(s->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    rc = f.to < 0 ? failed(&f, "read", "", errno) : fill(&f);
    if (f.from >= 0)
        close(f.from);
    if (f.to >= 0)
        close(f.to);
    return rc;
}

void shadow_close(struct shadow *s)
{
    if (s->lifeline < 0)
        return;
    close(s->lifeline);
    s->lifeline = -1;
    while (waitpid(s->keeper, NULL, 0) < 0 && errno == EINTR)
        ;
}
