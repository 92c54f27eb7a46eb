/* How the descriptors of the process are shared out: files have theirs before connections, because
 * a node that cannot open its journal's next file must end. */
#ifndef DISK_DESCRIPTORS_H
#define DISK_DESCRIPTORS_H

#include <stdint.h>

struct descriptors {
    uint32_t files;   /* kept open by all caches together (limits.h) */
    uint32_t clients; /* Kafka connections */
};

/* limit: of the process (RLIMIT_NOFILE). clients: as many as are wanted, or what is left. */
struct descriptors descriptors_share(uint64_t limit, uint32_t clients);
/* For all caches that are made from now on; before there are threads. */
void descriptors_set_files(uint32_t files);
/* What a cache may keep open that would like to keep so many. */
unsigned descriptors_of_cache(unsigned most);

#endif
