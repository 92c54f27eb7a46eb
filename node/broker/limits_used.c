#include "broker/limits_used.h"

#include "broker/coordinators/group_memory.h"
#include "broker/state.h"
#include "txn/replay.h"

struct broker_limits_used broker_limits_used(const struct broker *b)
{
    struct txn_replay_stats replay;
    txn_replay_stats(b->partitions.replay, &replay);
    return (struct broker_limits_used){.connections = b->sessions.conns.n,
                                       .replay_bytes = replay.memory_bytes,
                                       .once_bytes = b->partitions.once.budget.bytes,
                                       .group_bytes = groups_fullest_bytes(b)};
}
