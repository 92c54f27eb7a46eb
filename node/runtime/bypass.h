/* Runs that nobody is going to read soon (disk_op.unread) go past the page cache. A copy into the
 * cache needs a new page for every 4 KiB, and getting those, not the disk, is what limits a node at
 * some hundred MB/s. Whole pages are written with O_DIRECT; the two that the write shares with its
 * neighbours go through the cache, so no byte but its own is written, and the file ends where it
 * would otherwise. Nothing is durable before the sync that follows. */
#ifndef RUNTIME_BYPASS_H
#define RUNTIME_BYPASS_H

#include "log/disk.h"

struct bypass {
    uint8_t *stage; /* BYPASS_STAGE_BYTES; made with the first write */
    bool unusable;  /* the file system refuses: everything goes through the cache */
    uint64_t bytes; /* that went past the cache */
};

/* Writes all of op to fd, which no other thread uses, at a time when nobody else writes to its
 * file. 0 or -errno; -ENOTSUP: write all of it the other way. */
int bypass_write(struct bypass *b, int fd, const struct disk_op *op);
void bypass_free(struct bypass *b);

#endif
