/* The broker's part in the judgement of nodes (docs/internals/raft.md). Called on the broker's
 * thread, between steps. */
#ifndef BROKER_FITNESS_H
#define BROKER_FITNESS_H

#include "catalogue/fitness.h"

struct broker;

/* The leader does not propose these nodes for an ISR that can do without them. Copied. */
void broker_set_exclusions(struct broker *b, const struct exclusions *e);
/* The connections to leaders that have missing or late responses, as of the last step. */
void broker_link_faults(const struct broker *b, struct link_faults *out);
/* Halves the rate of copies for moves this many times, at most MOVE_SLOWDOWN_MAX. */
void broker_set_move_slowdown(struct broker *b, uint32_t slowdown);
/* The Produce requests since the start, and their total duration. */
void broker_write_timings(const struct broker *b, uint64_t *writes, uint64_t *writes_ms);

#endif
