/* A simulator for the core of queues: workers, leaders that crash or are deposed, a coordinator
 * whose log loses its tail, and calls that are lost, late or repeated. A seed decides everything.
 */
#ifndef TEST_QUEUE_SIM_H
#define TEST_QUEUE_SIM_H

#include <stdint.h>

enum plant {
    PLANT_NONE,
    PLANT_CONFIRMS_EARLY,   /* an acknowledgement is confirmed before it is saved */
    PLANT_NO_FENCE,         /* a deposed leader can save */
    PLANT_HEAD_FIRST,       /* the head is written before the pages */
    PLANT_SHORT_LOCK,       /* locks expire too soon */
    PLANT_LOSES_WAITING,    /* waiting records are not stored */
    PLANT_FORGETS_DELAY,    /* they are stored without their time */
    PLANT_FORGETS_COUNT,    /* deliveries are not stored */
    PLANT_FORGETS_SEQUENCE, /* nor is the sequence of dead letters */
    PLANT_IGNORES_KEYS,     /* records are not ordered */
    PLANT_EARLY_TURN,    /* a key's next record is acquired before the last is durably finished */
    PLANT_KEEPS_PAGES,   /* a page that has become empty stays in the store */
    PLANT_RETURN_COUNTS, /* giving a record back uses an attempt */
    PLANTS,
};
extern enum plant planted;

struct sim_totals {
    uint64_t accepted, dead_letters, opened, fenced, split_saves;
};

/* Plays one history and adds to *totals. Returns the first invariant that it violates, or NULL. */
const char *sim_play(uint64_t seed, struct sim_totals *totals);

#endif
