/* The memory of group coordinators, each of which has the limit group-memory. */
#ifndef BROKER_COORDINATORS_GROUP_MEMORY_H
#define BROKER_COORDINATORS_GROUP_MEMORY_H

#include <stdint.h>

struct broker;

uint64_t groups_fullest_bytes(const struct broker *b);

#endif
