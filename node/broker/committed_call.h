/* The one-way peer call from a coordinator to the leader of retry and dead-letter topics.
 *
 *   COMMITTED  An entry for each offset that a reader has committed there: the topic's ID (16
 *              bytes), the partition (4), its leader epoch in the coordinator's view (4), the
 *              offset (8) and a retry_reader (1). */
#ifndef BROKER_COMMITTED_CALL_H
#define BROKER_COMMITTED_CALL_H

#include "policy/delivery/retry_readers.h"

enum {
    COMMITTED_ENTRY_BYTES = 33,
    COMMITTED_ENTRIES_MAX = 1000, /* in one call */
    COMMITTED_EVERY_MS = 5000,
    COMMITTED_VALID_MS = 3 * COMMITTED_EVERY_MS,
};

#endif
