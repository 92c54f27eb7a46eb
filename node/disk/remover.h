/* The remover thread frees the space of large files in pieces. The last close of a deleted file
 * frees all its pages and blocks at once, which would delay producers. A large file is therefore
 * only renamed into the directory `removed`, and truncated step by step there. Files that a
 * crash leaves there are removed after the next start. */
#ifndef DISK_REMOVER_H
#define DISK_REMOVER_H

#include "disk/activity.h"
#include "disk/files.h"

struct remover;
/* root and watch are borrowed. */
int remover_start(struct remover **out, struct files_root *root, struct watch *watch,
                  struct err *err);
/* May be called from any thread. Returns true if the path is gone. Returns false if the file is
 * small or cannot be moved, and the caller must then remove it as usual. */
bool remover_take(struct remover *r, const char *path);
void remover_stop(struct remover *r); /* leaves the rest for the next start, joins, frees */

#endif
