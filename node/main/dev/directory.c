#include "main/dev/directory.h"

#include "commands/recover/temporary_copy.h"
#include "os/files.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define MARK_NAME "writ-dev"
#define MARK_TEXT "This directory belongs to writ dev. These documents came from its files:\n"

enum { MARK_MAX_BYTES = 64 << 20 };

static int read_mark(const char *directory, struct bytes *out, struct err *err)
{
    char path[PATH_MAX + sizeof MARK_NAME];
    (void)snprintf(path, sizeof path, "%s/" MARK_NAME, directory);
    return file_read(path, MARK_MAX_BYTES, out, err);
}

static bool is_marked(const char *directory)
{
    struct bytes text = {0};
    struct err err;
    bool found = read_mark(directory, &text, &err) == 0 &&
                 slice_starts(bytes_slice(&text), SLICE_LIT(MARK_TEXT));
    bytes_free(&text);
    return found;
}

static bool is_empty(const char *directory)
{
    DIR *list = opendir(directory);
    bool empty = list != NULL;
    for (const struct dirent *e; empty && (e = readdir(list));)
        empty = strcmp(e->d_name, ".") == 0 || strcmp(e->d_name, "..") == 0 ||
                strcmp(e->d_name, "lost+found") == 0;
    if (list)
        (void)closedir(list);
    return empty;
}

static int fail(const char *path, struct err *err)
{
    return err_set(err, ERR_IO, "cannot use the directory %s: %s", path, strerror(errno));
}

static bool make_with_parents(char *path)
{
    for (char *slash = path; *slash && (slash = strchr(slash + 1, '/'));) {
        *slash = '\0';
        (void)mkdir(path, 0750);
        *slash = '/';
    }
    return mkdir(path, 0700) == 0 || errno == EEXIST;
}

static int create(struct dev_directory *d, const char *given, struct err *err)
{
    char path[PATH_MAX], real[PATH_MAX];
    const char *temporary = getenv("TMPDIR");
    if (given)
        (void)snprintf(path, sizeof path, "%s", given);
    else
        (void)snprintf(path, sizeof path, "%s/writ-dev.XXXXXX",
                       temporary && *temporary ? temporary : "/tmp");
    if (!(given ? make_with_parents(path) : mkdtemp(path) != NULL) || !realpath(path, real))
        return fail(path, err);
    if (strlen(real) >= sizeof d->path) {
        if (!given)
            (void)rmdir(real);
        return err_set(err, ERR_LIMIT, "the path of the directory is too long: %s", real);
    }
    memcpy(d->path, real, strlen(real) + 1);
    d->is_temporary = !given;
    return 0;
}

int dev_directory_open(struct dev_directory *d, const char *given, struct err *err)
{
    char path[PATH_MAX];
    *d = (struct dev_directory){.mark_fd = -1};
    int rc = create(d, given, err);
    if (rc)
        return rc;
    if (access(d->path, R_OK | W_OK | X_OK) != 0)
        return fail(d->path, err);
    bool is_new = !is_marked(d->path);
    if (is_new && !is_empty(d->path))
        return err_set(err, ERR_CONFLICT,
                       "%s has data that writ dev did not create; name a new or empty directory "
                       "with --data, or omit --data",
                       d->path);
    (void)snprintf(path, sizeof path, "%s/" MARK_NAME, d->path);
    d->mark_fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0640);
    if (d->mark_fd < 0)
        return fail(d->path, err);
    if (flock(d->mark_fd, LOCK_EX | LOCK_NB) != 0)
        return err_set(err, ERR_CONFLICT,
                       "another writ dev uses %s; stop it, or name another directory", d->path);
    if (is_new && !file_write_all(d->mark_fd, SLICE_LIT(MARK_TEXT)))
        return fail(d->path, err);
    (void)snprintf(path, sizeof path, "%s/tier", d->path);
    return mkdir(path, 0750) == 0 || errno == EEXIST ? 0 : fail(path, err);
}

void dev_directory_close(struct dev_directory *d)
{
    if (d->mark_fd >= 0)
        (void)close(d->mark_fd);
    if (d->is_temporary)
        (void)tree_remove(d->path);
    *d = (struct dev_directory){.mark_fd = -1};
}

int dev_directory_load(const struct dev_directory *d, struct bytes *out, struct err *err)
{
    struct bytes text = {0};
    int rc = read_mark(d->path, &text, err);
    struct slice list = bytes_slice(&text);
    if (!rc && slice_take(&list, MARK_TEXT))
        bytes_add_slice(out, list);
    bytes_free(&text);
    return rc;
}

int dev_directory_store(const struct dev_directory *d, struct slice list, struct err *err)
{
    const off_t from = sizeof MARK_TEXT - 1;
    bool ok = lseek(d->mark_fd, from, SEEK_SET) == from && file_write_all(d->mark_fd, list) &&
              ftruncate(d->mark_fd, from + (off_t)list.n) == 0;
    return ok ? 0 : fail(d->path, err);
}

int dev_directory_refuse(const char *data, struct err *err)
{
    char real[PATH_MAX];
    if (!realpath(data, real))
        return 0;
    char *name = strrchr(real, '/');
    if (strcmp(name, "/node") == 0 && !is_marked(real))
        *name = '\0';
    return !is_marked(real) ? 0
                            : err_set(err, ERR_CONFLICT,
                                      "%s belongs to writ dev, which skips replication and "
                                      "approvals; run writ dev --data %s, or use another directory",
                                      data, real);
}
