/* Times the write and sync of one block in the data directory, on a thread of its own. The file
 * has no name, so nothing is left behind. */
#ifndef CONTROL_DISK_PROBE_H
#define CONTROL_DISK_PROBE_H

#include "placement/vitals.h"

struct disk_probe;

struct disk_probe *disk_probe_new(int dir_fd); /* borrowed until disk_probe_free */
/* Starts a probe unless one is in progress. The first call starts the thread. A probe that fails,
 * as on a full disk, is not counted. */
void disk_probe_start(struct disk_probe *p);
void disk_probe_timings(struct disk_probe *p, struct disk_timings *out);
void disk_probe_free(struct disk_probe *p); /* waits for a probe in progress */

#endif
