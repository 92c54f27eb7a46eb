/* Which nodes new replicas go to: spread over racks, balanced by count, the same for the same view
 * and the same random number. For new topics, and for the controller's moves (placement/). */
#ifndef DECIDE_ASSIGN_H
#define DECIDE_ASSIGN_H

#include "catalogue/limits.h"
#include "catalogue/view.h"

struct assign_node {
    int32_t id;
    struct slice rack;                     /* borrowed from the view */
    bool serves;                           /* not fenced */
    bool eligible;                         /* a member that is not draining */
    bool unfit;                            /* slow, or its disk is full: leads last */
    int64_t replicas, leaders;             /* in all; leaders: by preference, the first replica */
    int64_t topic_replicas, topic_leaders; /* of the topic at hand */
};
struct assign {
    struct assign_node node[CATALOGUE_NODES_MAX];
    size_t n;
    uint64_t random;
};

/* Counts what the view has. A reassignment under way counts with its target. */
void assign_load(struct assign *a, const struct view *v, uint64_t random);
/* The topic at hand: NULL for a new one. */
void assign_topic(struct assign *a, const struct view_topic *t);
/* How many nodes may get replicas; *serving: of them, not fenced. */
int32_t assign_eligible(const struct assign *a, int32_t *serving);
/* Adds nodes to list[0..have) until it has `want`, and counts them. A first one leads, and must
 * serve; others do if possible. false: there are not enough nodes; the counts then stay. */
bool assign_more(struct assign *a, int32_t *list, int32_t have, int32_t want);
/* The replica is somewhere else: takes it off the counts. */
void assign_forget(struct assign *a, int32_t node, bool leader);
struct assign_node *assign_find(struct assign *a, int32_t id); /* NULL: unknown */

#endif
