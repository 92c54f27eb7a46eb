/* The remover thread: gives the space of large files back in pieces. Whoever closes a removed file
 * last pays for all of it, its pages and its blocks, and producers would wait for him. So a large
 * file only moves into the folder `removed`, which takes no time, and is cut shorter there. What a
 * crash leaves in that folder goes after the next start. */
#ifndef DISK_REMOVER_H
#define DISK_REMOVER_H

#include "disk/activity.h"
#include "disk/files.h"

struct remover;
/* root and watch are borrowed. */
int remover_start(struct remover **out, struct files_root *root, struct watch *watch,
                  struct err *err);
/* From any thread. True: the name is gone. False: remove it as usual; it is small, or cannot move.
 */
bool remover_take(struct remover *r, const char *path);
void remover_stop(struct remover *r); /* leaves the rest for the next start, joins, frees */

#endif
