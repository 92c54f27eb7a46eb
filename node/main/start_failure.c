#include "main/start_failure.h"

#include "main/node.h"

#include <errno.h>
#include <fts.h>
#include <stdio.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

enum {
    ERRNO_LAST = EHWPOISON,
    FULL_BELOW_BYTES = 1 << 20, /* a full XFS still reports some blocks as free */
};

/* Returns 0 if the message names no error of the system. Some texts begin with others. */
static int find_errno(const char *message)
{
    char text[128];
    int found = 0, longest = 0;
    for (int error = 1; error <= ERRNO_LAST; error++) {
        int n = snprintf(text, sizeof text, ": %s", strerror(error));
        if (n > longest && strstr(message, text) != NULL) {
            found = error;
            longest = n;
        }
    }
    return found;
}

/* The machine lacks something that other processes may free. EMFILE is this process's own limit. */
static bool is_shortage(int error)
{
    return error == ENOSPC || error == EDQUOT || error == ENOMEM || error == ENOBUFS ||
           error == ENFILE || error == EAGAIN;
}

static bool is_full(const char *data)
{
    struct statvfs v;
    return statvfs(data, &v) == 0 && ((uint64_t)v.f_bavail * v.f_frsize < FULL_BELOW_BYTES ||
                                      (v.f_files > 0 && v.f_favail == 0));
}

/* A node that ran as root, or a copy by root, leaves such files. */
static void advise_on_owner(const char *data, struct err *err)
{
    char top[CONFIG_TEXT_MAX];
    (void)snprintf(top, sizeof top, "%s", data);
    FTS *tree = fts_open((char *[]){top, NULL}, FTS_PHYSICAL | FTS_COMFOLLOW | FTS_NOCHDIR, NULL);
    if (tree == NULL)
        return;
    for (const FTSENT *e; (e = fts_read(tree)) != NULL;) {
        if (e->fts_info == FTS_NS || e->fts_level == 0 || e->fts_statp->st_uid == geteuid() ||
            strcmp(e->fts_name, "lost+found") == 0)
            continue;
        (void)err_set(err, err->code,
                      "%.250s. Files such as %s belong to user id %u. If this node is meant to run "
                      "as user id %u, run chown -R %u:%u %s",
                      err->msg, e->fts_name, e->fts_statp->st_uid, geteuid(), geteuid(), getegid(),
                      data);
        break;
    }
    (void)fts_close(tree);
}

int start_failure_explain(const char *data, struct err *err)
{
    if (err->code == ERR_UNAVAILABLE) /* an address, or a name */
        return EXIT_AGAIN;
    if (err->code != ERR_IO && err->code != ERR_LIMIT)
        return EXIT_REFUSED;
    int error = find_errno(err->msg);
    if (error == EACCES || error == EPERM)
        advise_on_owner(data, err);
    if (error == 0) /* a long path has displaced it, or a library has dropped it */
        return err->code == ERR_IO && is_full(data) ? EXIT_AGAIN : EXIT_REFUSED;
    return is_shortage(error) ? EXIT_AGAIN : EXIT_REFUSED;
}
