/* Probation: a node that is likely to fail its clients leads no partition that another in-sync
 * replica can lead. Each cause has a term, which counts from the last time that the cause was seen.
 * Pure. See docs/internals/raft.md. */
#ifndef PLACEMENT_PROBATION_H
#define PLACEMENT_PROBATION_H

#include <stdbool.h>
#include <stdint.h>

enum {
    PROBATION_FIRST_MS = 5000, /* the term doubles whenever its cause recurs, */
    PROBATION_MAX_MS = 300000,
    PROBATION_MEMORY_MS = 600000, /* unless it has not been seen for this long */
    /* A JVM caches an address for 30 s, and then needs up to 10 s to give up an attempt to connect
     * to it. The Helm chart's hook waits 60 s for the next node's turn, which includes this. */
    PROBATION_ADDRESS_MS = 45000,
};

/* The numbers are on the wire. */
enum probation_cause {
    PROBATION_SLOW,    /* a symptom (symptoms.h) */
    PROBATION_FULL,    /* its disk takes no records */
    PROBATION_ABSENCE, /* it was fenced more than once without having announced a stop */
    PROBATION_ADDRESS, /* clients may still have its former IP address */
    PROBATION_CAUSES
};

/* Zero-initialize it. */
struct probation {
    struct probation_term {
        bool is_running;
        int64_t length_ms; /* 0: the cause has never been seen */
        int64_t seen_ms;
    } term[PROBATION_CAUSES];
};

/* The cause is seen now. Returns true if that puts the node on probation for it. */
bool probation_note(struct probation *p, enum probation_cause cause, int64_t now_ms);
/* Ends a term that has been served. Returns true if it has done so. */
bool probation_review(struct probation *p, enum probation_cause cause, int64_t now_ms);
int64_t probation_left_ms(const struct probation *p, enum probation_cause cause, int64_t now_ms);
bool probation_is_running(const struct probation *p); /* for any cause */
/* Moves all times, to convert them from one clock to another. */
void probation_shift(struct probation *p, int64_t by_ms);
const char *probation_cause_name(enum probation_cause cause); /* for the API and metrics */

#endif
