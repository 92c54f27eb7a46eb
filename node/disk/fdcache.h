/* A bounded cache of open files, least recently used first out. Entries are reference-counted, so a
 * file that is being sent stays open after it has left the cache. The cache is owned by one thread.
 * References may be passed to others, which may use fd, tag, path and the atomic members. */
#ifndef DISK_FDCACHE_H
#define DISK_FDCACHE_H

#include "base/map.h"
#include "base/slice.h"

struct fdcache_file {
    int fd;
    _Atomic uint32_t refs;              /* the cache's own counts */
    struct fdcache_file *newer, *older; /* NULL, NULL when not in the cache */
    bool cached;
    uint64_t tag;             /* which file it was when it was opened; the caller's */
    _Atomic bool random;      /* the kernel reads nothing ahead */
    _Atomic uint64_t cold_to; /* up to there it is being read from the disk; the caller's */
    uint8_t
        *page; /* owned, or NULL: the last one that went past the page cache (uncached_write.h) */
    uint64_t page_end; /* where that write ended; 0: the page says nothing */
    char path[];
};

struct fdcache {
    int dir_fd;  /* paths are relative to it; borrowed */
    int flags;   /* of openat, besides O_CLOEXEC */
    bool random; /* the kernel reads nothing ahead: the reader thread does, at its pace */
    unsigned max;
    unsigned n;
    struct map by_path;
    struct fdcache_file *newest, *oldest;
};

void fdcache_init(struct fdcache *c, int dir_fd, int flags, unsigned max);
void fdcache_clear(struct fdcache *c); /* drops all; referenced files stay open until put */
void fdcache_free(struct fdcache *c);
/* Opens or finds; a cached file with another tag is replaced. NULL with errno set. The reference is
 * given back with fdcache_put. */
struct fdcache_file *fdcache_get(struct fdcache *c, const char *path, uint64_t tag);
struct fdcache_file *fdcache_ref(struct fdcache_file *f); /* one more reference; returns f */
void fdcache_put(struct fdcache_file *f);

#endif
