/* A temporary copy of a data directory. Small files are copied, and segments are symbolic links
 * (disk/linked_directory.h). Changes to the copy do not affect the original. */
#ifndef RECOVER_TEMPORARY_COPY_H
#define RECOVER_TEMPORARY_COPY_H

#include "base/err.h"

#include <limits.h>

struct shadow {
    char path[PATH_MAX]; /* in TMPDIR, mode 0700 */
    char data[PATH_MAX]; /* absolute path of the original */
    int lifeline;        /* pipe; closing it, or exiting, removes the copy */
    int keeper;          /* PID of the process that removes the copy */
};

/* Call shadow_close even on failure. Forks, so the process must not have other threads yet. */
int shadow_open(struct shadow *s, const char *data, struct err *err);
void shadow_close(struct shadow *s);

/* Removes a directory recursively, without following links. Returns 0 or -errno. */
int tree_remove(const char *path);

#endif
