/* A struct disk for derived files and for reading segments. It cannot sync, and keeps at most two
 * files open. Its removals do not make other threads close their files, as those of disk/files.h
 * do. Reading a segment adds nothing to the page cache. */
#ifndef TRACER_PLAIN_DISK_H
#define TRACER_PLAIN_DISK_H

#include "disk/uncached_write.h"

struct plain_disk {
    struct disk disk; /* must be the first member */
    int dir_fd;
    struct bypass bypass;
    struct plain_file {
        int fd; /* -1: none */
        char path[DISK_PATH_MAX];
    } reading, writing;
};

void plain_disk_init(struct plain_disk *d, int dir_fd);
/* Frees the buffer, and closes the open files so that deleted ones release their space. */
void plain_disk_close(struct plain_disk *d);

#endif
