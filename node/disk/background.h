/* The manners of disk work that nobody waits for: it goes in pieces, so that a sync of producers
 * meets one at most, and rests between them as long as read_throttle.h says. */
#ifndef DISK_BACKGROUND_H
#define DISK_BACKGROUND_H

#include "disk/activity.h"

/* A piece that began at start_ns is done. */
void background_rest(struct watch *w, uint64_t start_ns);
/* Sends what is dirty of a file, from a place on, to the disk, so that a sync finds little left. An
 * error is that of the sync: the kernel tells it only once. 0 or -errno. */
int background_write_out(struct watch *w, int fd, uint64_t from);

#endif
