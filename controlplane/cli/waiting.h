/* Is a node in sync? What node wait and upgrade wait for. */
#ifndef CLI_WAITING_H
#define CLI_WAITING_H

#include "cli/internal.h"
#include "cli/release.h"

enum { WAITING_WHY_BYTES = 256, WAITING_NODES_MAX = 128 };

/* A node as the cluster tells it. */
struct waiting_node {
    int32_t id;
    bool gone;
    bool answers; /* it has told its own status */
    bool in_sync; /* it serves, and all its replicas are in the ISRs; else `why` says what is
                     missing */
    char why[WAITING_WHY_BYTES];
    struct release runs;
    char host[256]; /* at which its admin port is reached */
    bool voter, controller;
    int64_t broker_epoch; /* rises with each start */
    int64_t replicas, applied;
};

/* All nodes, those that are gone left out. 0, or an exit code: with `quiet` nothing is told. */
int waiting_look(const struct cli *c, struct waiting_node *list, size_t *n, bool quiet);
struct waiting_node *waiting_find(struct waiting_node *list, size_t n, int32_t id);

struct waiting_for {
    int32_t node;
    const struct release *release; /* NULL: whatever it runs */
    int64_t after_epoch;           /* it must have started since; 0: any */
    int64_t timeout_ms;
};
/* 0 when it is so; CLI_REFUSED after the time, CLI_UNREACHABLE when nobody answers for long; told.
 */
int waiting_until(const struct cli *c, const struct waiting_for *w, struct waiting_node *out);
/* node.c: the admin addresses of the other nodes, to be asked when this one is away. */
void node_know_others(struct cli *c, const char *id);
/* restart_turn.c: the cluster's word that this node may restart now, waited for; a controller of a
 * release that gives none is no hindrance. */
int turn_take(const struct cli *c, int32_t node, int64_t timeout_ms);
/* The value of --to or --version. False: it is invalid, which has been reported. */
bool waiting_release(const struct cli *c, const char *option, struct release *out);
/* --timeout, 10 minutes without it; false: it has been told that it is none. */
bool waiting_timeout(const struct cli *c, int64_t *ms);

#endif
