/* `cluster_sim --calls`: peer calls and their responses are lost, delayed and repeated. */
#ifndef HARNESS_CLUSTER_CALLS_H
#define HARNESS_CLUSTER_CALLS_H

#include "harness/cluster_impl.h"

enum calls_plant {
    PLANT_CALLS_FIRST = 400,
    PLANT_RESPONSE_BY_NODE = PLANT_CALLS_FIRST,
    PLANT_TIMEOUT_IS_SUCCESS,
    PLANT_CALLS_END,
};

/* Rows of cluster_plants. */
/* clang-format off */
#define CALLS_PLANTS \
    {PLANT_RESPONSE_BY_NODE, "peer calls", "a response completes any call to its node"}, \
    {PLANT_TIMEOUT_IS_SUCCESS, "peer calls", "a call that timed out counts as served"}
/* clang-format on */

void calls_close(void);
/* Takes a frame between two nodes, and sends it now, later, twice or never. */
void calls_carry(struct cluster *c, struct sim_conn *k, int direction, struct buf *frame);
void calls_release(struct cluster *c,
                   struct sim_conn *k); /* sends the delayed frames that are due */

#endif
