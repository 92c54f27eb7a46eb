/* How much the broker uses of what its settings limit. */
#ifndef BROKER_LIMITS_USED_H
#define BROKER_LIMITS_USED_H

#include <stdint.h>

struct broker;

struct broker_limits_used {
    uint64_t connections, replay_bytes, once_bytes;
    uint64_t group_bytes; /* of the coordinator that uses most */
};
struct broker_limits_used broker_limits_used(const struct broker *b);

#endif
