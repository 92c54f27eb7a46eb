#include "disk/descriptors.h"

#include "address/address.h"
#include "disk/limits.h"
#include "log/disk.h"

/* Each writer has a descriptor cache, which is smaller for those that only sync. The journal
 * writer has a second one for direct writes. The broker and the reader each have one for their
 * disk. */
enum {
    FILES_MOST = FDCACHE_READ_MAX + 3 * FDCACHE_WRITE_MAX + FDCACHE_DIRECT_MAX +
                 DISK_JOURNAL_SYNCS_N * FDCACHE_OVERLAP_MAX + (2 + DISK_DATA_N) * FDCACHE_DISK_MAX
};

static uint32_t files_share = FILES_MOST;

struct descriptors descriptors_share(uint64_t limit, uint32_t clients)
{
    uint64_t files = limit / DESCRIPTORS_FILES_PART;
    files = files < FILES_MOST ? files : FILES_MOST;
    uint64_t doors = address_share_of(limit, DESCRIPTORS_ADMIN) +
                     address_share_of(limit, DESCRIPTORS_LINK) +
                     address_share_of(limit, NET_REPLICAS_MAX);
    uint64_t taken = DESCRIPTORS_OWN + files + doors;
    uint64_t left = limit > taken ? limit - taken : 1;
    return (struct descriptors){.files = (uint32_t)files,
                                .clients = left < clients ? (uint32_t)left : clients};
}

void descriptors_set_files(uint32_t files)
{
    files_share = files;
}

unsigned descriptors_of_cache(unsigned most)
{
    unsigned share = (unsigned)((uint64_t)most * files_share / FILES_MOST);
    return share > 2 ? share : 2;
}
