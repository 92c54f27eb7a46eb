/* `cluster_sim --calls`: peer calls and their responses are lost, delayed and repeated, and
 * histories with an odd seed use the wire forms of 0.2.0 for the first half of their faults. */
#ifndef HARNESS_CLUSTER_CALLS_H
#define HARNESS_CLUSTER_CALLS_H

#include "harness/cluster_impl.h"

enum calls_plant {
    PLANT_CALLS_FIRST = 400,
    PLANT_RESPONSE_BY_NODE = PLANT_CALLS_FIRST,
    PLANT_TIMEOUT_IS_SUCCESS,
    PLANT_NEW_FORM_TOO_EARLY,
    PLANT_CALLS_END,
};

/* Rows of cluster_plants. */
/* clang-format off */
#define CALLS_PLANTS \
    {PLANT_RESPONSE_BY_NODE, "peer calls", "a response completes any call to its node"}, \
    {PLANT_TIMEOUT_IS_SUCCESS, "peer calls", "a call that timed out counts as served"}, \
    {PLANT_NEW_FORM_TOO_EARLY, "peer calls", "a call has the new form while a node runs 0.2.0"}
/* clang-format on */

void calls_open(struct cluster *c);
void calls_close(struct cluster *c);
/* Takes a frame between two nodes, and sends it now, later, twice or never. */
void calls_carry(struct cluster *c, struct sim_conn *k, int direction, struct buf *frame);
void calls_release(struct cluster *c,
                   struct sim_conn *k); /* sends the delayed frames that are due */

#endif
