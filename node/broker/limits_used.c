#include "broker/limits_used.h"

#include "broker/coordinators/coordinators.h"
#include "broker/state.h"

struct broker_limits_used broker_limits_used(const struct broker *b)
{
    return (struct broker_limits_used){
        .connections = b->sessions.conns.n,
        .replay_bytes = (uint64_t)share_used(b->partitions.signatures),
        .once_bytes = (uint64_t)share_used(b->partitions.once.budget.share),
        .group_bytes = groups_fullest_bytes(b)};
}
