/* A temporary data directory whose segments are symbolic links into another one, which must not
 * change (files_root.borrowed). A link is only opened for reading, and is replaced by a copy
 * before any write. */
#ifndef DISK_LINKED_DIRECTORY_H
#define DISK_LINKED_DIRECTORY_H

#include "disk/files.h"

bool borrowed_is_link(const struct files_root *root, const char *path);
/* Is the path a link to a file that already has these bytes at this offset? */
bool borrowed_has(struct files *f, const char *path, uint64_t offset, const void *p, size_t n);
/* Replaces a link by a copy of its file; does nothing for other names. 0 or -errno. */
int borrowed_own(struct files_root *root, const char *path);
/* Appends the rest of one file to another. 0 or -errno. */
int borrowed_copy(int from_fd, int to_fd);

#endif
