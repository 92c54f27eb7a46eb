/* Whether a directory is on the volume that it is meant to be on. */
#ifndef OS_MOUNTS_H
#define OS_MOUNTS_H

#include "base/bytes.h"

#include <stdbool.h>

/* Returns true, and appends the reason to *why, if `path` is below a mount point of /etc/fstab that
 * is not mounted, or is below /mnt or /media but on the root file system. Its last component need
 * not exist. */
bool mounts_find_missing(const char *path, struct bytes *why);

#endif
