/* The space of the volume that holds a directory. */
#ifndef DISK_VOLUME_H
#define DISK_VOLUME_H

#include <stdbool.h>
#include <stdint.h>

struct volume_space {
    uint64_t total_bytes;
    /* Unused, but kept by the file system for other users. As in the output of df, it counts
     * neither as used nor as part of the size when deciding how full the volume is. */
    uint64_t reserved_bytes;
    uint64_t free_bytes; /* available to the node */
};

/* False: the file system did not report its space. */
bool volume_measure(int dir_fd, struct volume_space *out);

#endif
