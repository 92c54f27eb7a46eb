/* Writes that will not be read from the file soon (disk_op.unread) bypass the page cache. The
 * cache needs a new page for every 4 KiB, and allocating those, not the disk, limits a node to a
 * few hundred MB/s. O_DIRECT needs whole pages, so the first page is rewritten with its existing
 * contents, as the cache would do, and the last is padded with zeros where the file already has
 * them. Nothing is durable until the following sync. Compaction also reads this way. */
#ifndef DISK_UNCACHED_WRITE_H
#define DISK_UNCACHED_WRITE_H

#include "disk/fdcache.h"
#include "disk/limits.h"
#include "log/disk.h"

struct bypass {
    uint8_t *stage; /* BYPASS_STAGE_BYTES; allocated on first use */
    bool unusable;  /* the file system rejects O_DIRECT: use the cache */
    uint64_t bytes; /* written with O_DIRECT */
};

/* Writes all of op to the file, whose descriptor no other thread may use. Returns 0 or -errno.
 * On -ENOTSUP, the caller must write all of it normally. */
int bypass_write(struct bypass *b, struct fdcache_file *file, const struct disk_op *op);
/* Reads n uncached bytes without adding them to the page cache. Returns n or -errno. On
 * -ENOTSUP, the caller must read them normally. */
int64_t bypass_read(struct bypass *b, int fd, uint64_t offset, void *p, size_t n);
void bypass_free(struct bypass *b);

#endif
