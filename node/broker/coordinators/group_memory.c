#include "broker/coordinators/coordinators.h"

#include "base/minmax.h"
#include "broker/coordinators/groups.h"

uint64_t groups_fullest_bytes(const struct broker *b)
{
    uint64_t most = 0;
    for (const struct coordinator *c = b->coordinators.first; c; c = c->next) {
        struct group_stats one;
        if (!c->shard)
            continue;
        group_shard_stats(c->shard, &one);
        most = max_u64(most, one.memory_bytes);
    }
    return most;
}
