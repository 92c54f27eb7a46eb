/* --illness: nodes that are ill but not dead. Without that workload, these functions do nothing. */
#ifndef HARNESS_ILLNESS_H
#define HARNESS_ILLNESS_H

#include "harness/cluster_impl.h"

/* How much longer an operation on the node's disk must wait; 0: it completes now. */
int64_t illness_disk_wait_us(struct cluster *c, const struct sim_node *n);
/* For a connection between two brokers: the delay of one frame, and whether none gets through. */
int64_t illness_loss_us(struct cluster *c, const struct sim_conn *k);
bool illness_blocks(const struct cluster *c, const struct sim_conn *k);

/* These two do what node/control/fitness.c does in a real node. */
void illness_measure(struct cluster *c, struct sim_node *n);
void illness_look(const struct sim_node *n, struct member_now *now);
int64_t illness_lease_ms(const struct sim_node *n); /* its setting */

#endif
