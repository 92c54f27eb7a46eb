/* The one-way peer call from a coordinator to the leader of retry and dead-letter topics.
 *
 *   COMMITTED  An entry for each offset that a reader has committed there: the topic's ID (16
 *              bytes), the partition (4), its leader epoch in the coordinator's view (4), the
 *              offset (8) and a committed_by (1). */
#ifndef BROKER_COMMITTED_CALL_H
#define BROKER_COMMITTED_CALL_H

/* The groups that process the records of TOPIC.retry-1.GROUP on behalf of GROUP. Spring reads a
 * retry topic in a group of its own, whose name is the listener's group and the topic's suffix. */
enum committed_by {
    COMMITTED_BY_GROUP = 0,           /* GROUP */
    COMMITTED_BY_SPRING = 1,          /* GROUP.retry-1.GROUP */
    COMMITTED_BY_SPRING_NUMBERED = 2, /* NAME.retry-1.GROUP, where GROUP is NAME-0, NAME-1, ... */
    COMMITTED_READERS,
};

enum {
    COMMITTED_ENTRY_BYTES = 33,
    COMMITTED_ENTRIES_MAX = 1000, /* in one call */
    COMMITTED_EVERY_MS = 5000,
    COMMITTED_VALID_MS = 3 * COMMITTED_EVERY_MS,
};

#endif
