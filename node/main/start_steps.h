/* Steps of a node's start. */
#ifndef MAIN_START_STEPS_H
#define MAIN_START_STEPS_H

#include "main/node.h"

/* ---- start_damage.c: What a node says when its data directory is too damaged for a start. */
/* Fails if a node that has run has no Raft log. */
int check_raft_folder(const struct node *n, struct err *err);
/* Adds the ways out to an error of the journal or of the Raft directory. Returns rc. */
int advise_on_damage(int rc, struct err *err);

/* ---- start_identity.c: The first step of a start: which node of which cluster this process is. */
/* Opens the data directory, and fills in the node's bundle and peers. While it waits for a cluster,
 * a pending SIGTERM or SIGINT ends it. */
int start_identity(struct node *n, struct err *err);
/* The result borrows n->runs, which start_tier_run fills before the broker runs. */
struct tier_config start_tier_config(const struct node *n);
/* Records this run in the data directory, for the tier store's lease. Call it last: a supervisor
 * repeats a failing start without end, which must not push the lease's run out of the file. */
void start_tier_run(struct node *n);

#endif
