/* Waits for nodes to be in sync, for writ node wait and writ upgrade. */
#ifndef CLI_WAITING_H
#define CLI_WAITING_H

#include "cli/internal.h"
#include "cli/upgrade/release.h"

enum { WAITING_WHY_BYTES = 256, WAITING_NODES_MAX = 128 };

/* A node's state as reported by the cluster. */
struct waiting_node {
    int32_t id;
    bool gone;
    bool answers;  /* it has reported its own status */
    bool is_ready; /* by that status */
    bool in_sync;  /* serving, with all replicas in ISRs; else see `why` */
    char why[WAITING_WHY_BYTES];
    struct release runs;
    char host[256]; /* host of its admin listener */
    bool voter, controller;
    int64_t broker_epoch; /* increases with each restart */
    int64_t replicas, applied;
};

/* Lists all nodes except those that have left. Returns 0 or an exit code. `quiet` suppresses
 * error messages. */
int waiting_look(const struct cli *c, struct waiting_node *list, size_t *n, bool quiet);
struct waiting_node *waiting_find(struct waiting_node *list, size_t n, int32_t id);

struct waiting_for {
    int32_t node;
    const struct release *release; /* NULL: any release */
    int64_t after_epoch;           /* broker epoch must exceed this; 0: any */
    int64_t timeout_ms;
};
/* Returns 0 once the conditions are met. On a timeout, prints an error and returns CLI_REFUSED,
 * or CLI_UNREACHABLE if no node responds. */
int waiting_until(const struct cli *c, const struct waiting_for *w, struct waiting_node *out);
/* node.c: learns the admin addresses of the other nodes, for use while this one is down. */
void node_know_others(struct cli *c, const char *id);
/* restart_turn.c: waits for the cluster's permission to restart the node. */
int turn_take(const struct cli *c, int32_t node, int64_t timeout_ms);
/* Parses --to or --version, if it is given. A shell splits the unquoted output of `writ version`,
 * so the words of a build are taken from the arguments too. *id, which must be NULL, gets the one
 * other argument; with id NULL, none is allowed. On an error, prints it and returns false. */
bool waiting_release(const struct cli *c, const char *option, struct release *out, const char **id);
/* Parses --timeout (default: 10 minutes). If it is invalid, prints an error and returns false. */
bool waiting_timeout(const struct cli *c, int64_t *ms);

#endif
