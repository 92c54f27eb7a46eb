/* The policy for votes: they belong on live nodes, in as many racks as possible. */
#ifndef PLACEMENT_VOTERS_H
#define PLACEMENT_VOTERS_H

#include "base/slice.h"

struct voter_facts {
    int32_t id;
    struct slice rack; /* borrowed; empty: unknown */
    bool votes;
    bool can_vote; /* running, caught up and not draining */
    bool is_settled;
    bool is_dead;   /* down for so long that its vote should move */
    bool is_chosen; /* an operator has given it its role */
    bool is_controller;
};

/* The node `to` takes the vote of `from`. Both are NULL if no vote should move. */
struct vote_move {
    const struct voter_facts *from, *to;
};

/* The best observer to promote, or NULL. `leaving` is a voter that does not count, or NULL. */
const struct voter_facts *voters_choose(const struct voter_facts *node, size_t n,
                                        const struct voter_facts *leaving);
/* Replaces a dead voter, or else moves a vote to a rack that has at least two fewer. The latter
 * requires that all voters are running, and changes no role that an operator has chosen. */
struct vote_move voters_plan(const struct voter_facts *node, size_t n);

#endif
