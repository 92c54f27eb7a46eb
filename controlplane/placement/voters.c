#include "placement/voters.h"

enum { VOTERS_LEAST = 3 }; /* with fewer, every failure loses the majority */

static size_t votes_in_rack(const struct voter_facts *node, size_t n, struct slice rack,
                            const struct voter_facts *except)
{
    size_t votes = 0;
    for (size_t i = 0; i < n && rack.n; i++)
        votes +=
            node[i].votes && !node[i].is_dead && &node[i] != except && slice_eq(node[i].rack, rack);
    return votes;
}

const struct voter_facts *voters_choose(const struct voter_facts *node, size_t n,
                                        const struct voter_facts *leaving)
{
    const struct voter_facts *best = NULL;
    size_t least = 0;
    for (const struct voter_facts *x = node; x < node + n; x++) {
        if (x->votes || !x->can_vote)
            continue;
        /* By rank: demoted by an operator, the votes in its rack, not settled. */
        size_t cost = (x->is_chosen * (n + 1) + votes_in_rack(node, n, x->rack, leaving)) * 2 +
                      !x->is_settled;
        if (!best || cost < least) {
            best = x;
            least = cost;
        }
    }
    return best;
}

static struct vote_move spread_votes(const struct voter_facts *node, size_t n)
{
    struct vote_move move = {0};
    size_t most = 0, least = 0;
    for (const struct voter_facts *x = node; x < node + n; x++) {
        if (x->is_chosen || !x->rack.n)
            continue;
        size_t votes = votes_in_rack(node, n, x->rack, NULL);
        if (x->votes && (votes > most || (move.from && votes == most && !x->is_controller))) {
            move.from = x;
            most = votes;
        } else if (!x->votes && x->can_vote && x->is_settled && (!move.to || votes < least)) {
            move.to = x;
            least = votes;
        }
    }
    return move.from && move.to && most >= least + 2 ? move : (struct vote_move){0};
}

struct vote_move voters_plan(const struct voter_facts *node, size_t n)
{
    const struct voter_facts *dead = NULL;
    size_t voters = 0, running = 0;
    for (const struct voter_facts *x = node; x < node + n; x++) {
        voters += x->votes;
        running += x->votes && x->can_vote;
        dead = !dead && x->votes && x->is_dead ? x : dead;
    }
    if (voters < VOTERS_LEAST)
        return (struct vote_move){0};
    if (dead) {
        const struct voter_facts *to = voters_choose(node, n, dead);
        return (struct vote_move){to ? dead : NULL, to};
    }
    return running == voters && voters % 2 ? spread_votes(node, n) : (struct vote_move){0};
}
