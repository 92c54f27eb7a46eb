/* Divides the process's file descriptors. Files take priority over connections, because a node
 * that cannot open its next journal file must exit. */
#ifndef DISK_DESCRIPTORS_H
#define DISK_DESCRIPTORS_H

#include <stdint.h>

struct descriptors {
    uint32_t files;   /* kept open by all caches together (limits.h) */
    uint32_t clients; /* Kafka connections */
};

/* `limit` is RLIMIT_NOFILE. `clients` is the number of connections wanted, and is reduced to
 * what is left. */
struct descriptors descriptors_share(uint64_t limit, uint32_t clients);
/* Applies to all caches created afterwards. Call before starting threads. */
void descriptors_set_files(uint32_t files);
/* Returns how many files a cache may keep open, given the number that it wants. */
unsigned descriptors_of_cache(unsigned most);

#endif
