/* The peer calls by which a coordinator learns what its groups have in their retry and dead-letter
 * topics. A retry waits until the group has committed past it, and a dead letter until it is gone.
 *
 *   WAITING         From a coordinator to a leader: an enum waiting_step (1 byte), and for each
 *                   partition the topic's ID (16), the partition (4), its leader epoch in the
 *                   coordinator's view (4), and the group's offset or -1 (8).
 *                   The response has, for each, an enum waiting_state (1) and an upper limit of the
 *                   waiting records (8), after the step.
 *   WAITING_NOTICE  One-way, from a leader to the coordinator: the ID of a topic in which records
 *                   have begun to wait. If it is lost, the next WAITING finds them. */
#ifndef BROKER_WAITING_CALL_H
#define BROKER_WAITING_CALL_H

#include <stdbool.h>
#include <stdint.h>

enum waiting_step {
    WAITING_COUNT = 0,
    WAITING_DROP_PROCESSED = 1, /* deletes the retries that the group has committed past */
    WAITING_DROP_ALL = 2,
};

enum waiting_state { WAITING_UNKNOWN = 0, WAITING_EMPTY = 1, WAITING_HAS_RECORDS = 2 };

enum {
    WAITING_ENTRY_BYTES = 32,
    WAITING_RESULT_BYTES = 9,
    WAITING_ENTRIES_MAX = 1000, /* in one call */
    WAITING_CALL_MS = 1200,     /* a deletion makes two calls in turn, and the API waits 3 s */
    WAITING_EVERY_MS = 5000,
    WAITING_VALID_MS = 3 * WAITING_EVERY_MS,
};

/* An operator's deletion of a group (EVENT_GROUP_DELETE). */
struct broker_deletion {
    bool discards; /* the waiting records may be deleted */
    /* Set by the broker: what was waiting. If that prevents the deletion, its error is
     * NON_EMPTY_GROUP. With members, they are not counted. */
    int64_t retries, dead_letters;
    int64_t workers_ms; /* likewise: for how much longer its HTTP workers count as running */
};

#endif
