#include "disk/volume.h"

#include <sys/statvfs.h>

bool volume_measure(int dir_fd, struct volume_space *out)
{
    struct statvfs v;
    if (fstatvfs(dir_fd, &v) < 0)
        return false;
    bool has_reserve = v.f_bavail < v.f_bfree && v.f_bfree <= v.f_blocks;
    *out = (struct volume_space){
        .total_bytes = (uint64_t)v.f_blocks * v.f_frsize,
        .reserved_bytes = has_reserve ? (uint64_t)(v.f_bfree - v.f_bavail) * v.f_frsize : 0,
        .free_bytes = (uint64_t)v.f_bavail * v.f_frsize};
    return true;
}
