/* The groups that process the records of TOPIC.retry-1.GROUP on behalf of GROUP. Spring reads a
 * retry topic in a group of its own, whose name is the listener's group and the topic's suffix. */
#ifndef POLICY_RETRY_READERS_H
#define POLICY_RETRY_READERS_H

#include "policy/delivery/retry.h"

/* Nodes send these numbers to each other. */
enum retry_reader {
    RETRY_READER_GROUP = 0,           /* GROUP */
    RETRY_READER_SPRING = 1,          /* GROUP.retry-1.GROUP */
    RETRY_READER_SPRING_NUMBERED = 2, /* NAME.retry-1.GROUP, where GROUP is NAME-0, NAME-1, ... */
    RETRY_READERS,
};

/* Writes the name of that group to `room`. Returns SLICE_NULL if the topic cannot have one. */
struct slice retry_reader_name(const struct ladder_name *l, enum retry_reader reader,
                               char room[LADDER_NAME_SIZE]);

#endif
