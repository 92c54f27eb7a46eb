/* Runs that nobody is going to read soon (disk_op.unread) go past the page cache. A copy into the
 * cache needs a new page for every 4 KiB, and getting those, not the disk, is what limits a node at
 * some hundred MB/s. O_DIRECT takes whole pages, so the first one is written with what it had
 * before, as the cache would write it, and the last one is filled with zeros where the file has
 * them anyway. Nothing is durable before the sync that follows. Compaction reads that way too. */
#ifndef DISK_UNCACHED_WRITE_H
#define DISK_UNCACHED_WRITE_H

#include "disk/fdcache.h"
#include "disk/limits.h"
#include "log/disk.h"

struct bypass {
    uint8_t *stage; /* BYPASS_STAGE_BYTES; made with the first write */
    bool unusable;  /* the file system refuses: everything goes through the cache */
    uint64_t bytes; /* that went past the cache */
};

/* Writes all of op to the file, whose descriptor no other thread uses. 0 or -errno; -ENOTSUP: write
 * all of it the other way. */
int bypass_write(struct bypass *b, struct fdcache_file *file, const struct disk_op *op);
/* Reads n bytes that are not in the page cache without bringing them there. n or -errno; -ENOTSUP:
 * read them the other way. */
int64_t bypass_read(struct bypass *b, int fd, uint64_t offset, void *p, size_t n);
void bypass_free(struct bypass *b);

#endif
