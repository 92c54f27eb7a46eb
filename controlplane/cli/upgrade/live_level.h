/* Checks, before any node stops, that a cluster can be upgraded one node at a time. */
#ifndef CLI_LIVE_LEVEL_H
#define CLI_LIVE_LEVEL_H

#include "cli/upgrade/waiting.h"

enum live_level {
    LIVE_LEVEL_REACHED,     /* the cluster has at least the level of release 0.7.0 */
    LIVE_LEVEL_OLDER_NODE,  /* it has not, and a node runs an earlier release */
    LIVE_LEVEL_ABSENT_NODE, /* it has not, but may reach it when a node is ready again */
    LIVE_LEVEL_UNKNOWN,     /* the cluster did not respond */
};

/* `nodes` is from waiting_look. Unless the level is reached, `why` gets a message with the remedy.
 */
enum live_level live_level_find(const struct cli *c, const struct waiting_node *nodes, size_t n,
                                char why[WAITING_WHY_BYTES]);

#endif
