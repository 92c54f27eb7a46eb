/* Scripts for the planted bugs that random faults rarely show. Each must hold without its bug, so
 * found_seeds.txt plays it with --script NAME. */
#ifndef HARNESS_PLANT_SCRIPTS_H
#define HARNESS_PLANT_SCRIPTS_H

#include "harness/known_faults.h"

/* Both return NULL if there is none. */
const struct fixed_case *plant_script_of(unsigned plant);
const struct fixed_case *plant_script_named(const char *name);

/* Assigns REPLICATION node IDs to partition 0, and elects the first. */
void script_assign(struct cluster *c, struct topic_id topic, const int32_t *replicas);
/* Holds new views back from the node's gateway (sim_gateway.c). */
void script_delay_views(struct cluster *c, struct sim_node *n, int64_t delay_ms);

/* These need the private state of their workloads. */
void script_repair_erased_batch(struct cluster *c); /* damage.c */
void script_recreate_at_source(struct cluster *c);  /* moving.c */
void script_replace_link_leader(struct cluster *c); /* moving.c */

#endif
