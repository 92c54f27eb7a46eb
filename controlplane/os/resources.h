/* The processors and the memory that this process may use, according to its control group. */
#ifndef OS_RESOURCES_H
#define OS_RESOURCES_H

#include <stdint.h>

struct resource_limits {
    int64_t cpus;         /* the quota, rounded up; 0: no limit */
    int64_t memory_bytes; /* 0: no limit */
};

/* The lowest limits of the process's cgroup and its ancestors, of version 1 or 2. `root` is put
 * before /proc and /sys, and is "" except in tests. A file that cannot be read sets no limit. */
struct resource_limits resources_limits(const char *root);

/* The kernel's socket buffers that count against the memory limit of a cgroup of version 2. In
 * version 1 they do not count, and the result is 0. */
int64_t resources_socket_bytes(const char *root);

/* The number of threads that can run at once, given the quota and the CPU affinity; at least 1. */
int resources_cpus(void);

#endif
