/* Throttling of disk work that nothing waits for. It runs in pieces, so that a producer's sync
 * waits for at most one, and pauses between them as read_throttle.h decides. */
#ifndef DISK_BACKGROUND_H
#define DISK_BACKGROUND_H

#include "disk/activity.h"

/* Pauses after a piece that began at start_ns. */
void background_rest(struct watch *w, uint64_t start_ns);
/* Writes a file's dirty pages from an offset on, so that a later sync has little to do. Treat an
 * error as a failed sync, because the kernel reports it only once. Returns 0 or -errno. */
int background_write_out(struct watch *w, int fd, uint64_t from);

#endif
