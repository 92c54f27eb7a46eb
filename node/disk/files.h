/* The data folder as the log room's disk (log/disk.h): the synchronous door and the execution of
 * disk operations. One `struct files` belongs to one thread; all of one process share a root, whose
 * counter of removals keeps their descriptor caches from writing to a file that another thread has
 * removed and created anew. */
#ifndef DISK_FILES_H
#define DISK_FILES_H

#include "disk/activity.h"
#include "disk/fdcache.h"
#include "disk/uncached_write.h"
#include "log/disk.h"

#include <stdatomic.h>

struct files_root {
    int dir_fd; /* the data folder, owned by whoever opened it */
    _Atomic uint64_t removals;
    bool borrowed; /* linked_directory.h */
};

struct files {
    struct disk disk; /* first member: the interface of log/disk.h */
    struct files_root *root;
    uint64_t removals_seen;
    struct fdcache cache;
    struct fdcache links; /* of a borrowed directory: open for reading only */
    struct bypass bypass;
};

void files_init(struct files *f, struct files_root *root, unsigned cache_max);
void files_free(struct files *f);
/* As the disk's read, but brings nothing into the page cache where that can be done
 * (uncached_write.h). */
int64_t files_read_past_cache(struct files *f, const char *path, uint64_t offset, void *p,
                              size_t n);
int files_sync_all(struct disk *d, const struct disk_sync *v, size_t n,
                   size_t *which); /* syncs.c */
/* Does one operation: 0 or -errno. */
int files_execute(struct files *f, const struct disk_op *op);
/* A DISK_SYNC that nobody waits for (background.h). */
int files_sync_yielding(struct files *f, const struct disk_op *op, struct watch *watch);
/* Closes the cached files if any has been removed. Each operation does so by itself; who has none
 * to do must be told, because a removed file keeps its space while it is open. */
void files_note_removals(struct files *f);

#endif
