/* A temporary stand-in for a data directory: its small files are copied, and its segments are
 * symbolic links (disk/linked_directory.h). Whatever is done in it leaves the original
 * unchanged. */
#ifndef RECOVER_TEMPORARY_COPY_H
#define RECOVER_TEMPORARY_COPY_H

#include "base/err.h"

#include <limits.h>

struct shadow {
    char path[PATH_MAX]; /* in TMPDIR, mode 0700 */
    char data[PATH_MAX]; /* the original, absolute */
    int lifeline;        /* closing it, also by the end of the process, removes the directory */
    int keeper;          /* the process that does that */
};

/* shadow_close in any case. Forks, so the process must not have other threads yet. */
int shadow_open(struct shadow *s, const char *data, struct err *err);
void shadow_close(struct shadow *s);

/* Removes a directory with all that is in it, without following links. 0 or -errno. */
int tree_remove(const char *path);

#endif
