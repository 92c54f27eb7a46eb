/* Invariant 195: what a node does when it is cut off from the controller. */
#include "harness/cluster_impl.h"

enum {
    ISOLATED_US = 2500000, /* a lease, and a margin */
    INFORMED_US = 3600000, /* a request for entries that was lost, and a margin */
    STALL_US = 200000,
};

static bool is_voter(const struct view *v, const struct sim_node *n)
{
    const struct view_node *row = view_node_by_id(v, n->at + 1);
    return row && slice_eq_str(row->role, "voter");
}

static void check_informed(struct cluster *c, struct sim_node *n, const struct sim_node *other,
                           bool has_stalled)
{
    struct sim_contact *k = &n->contact[other->at];
    const struct view *v = member_view(n->core);
    bool talks = !has_stalled && other->serving && node_runs(c, other) && is_voter(v, other) &&
                 nodes_linked(c, n->at, other->at) && nodes_linked(c, other->at, n->at);
    if (!talks || v->version >= k->version)
        *k = (struct sim_contact){c->now_us, talks ? member_view(other->core)->version : 0};
    else if (c->now_us - k->since_us > INFORMED_US)
        cluster_violation(c, "node %d does not learn version %llu from node %d", n->at + 1,
                          (unsigned long long)k->version, other->at + 1);
}

void contact_check(struct cluster *c, struct sim_node *n)
{
    bool has_stalled = !n->serving || c->now_us - n->ticked_us > STALL_US;
    bool hears = false;
    bool needs_others = false;
    n->ticked_us = c->now_us;
    for (const struct sim_node *other = c->node; other < c->node + c->nodes; other++) {
        if (other == n)
            continue;
        check_informed(c, n, other, has_stalled);
        hears |= other->core && nodes_linked(c, other->at, n->at);
        needs_others |= is_voter(member_view(n->core), other);
    }
    if (has_stalled || hears || !needs_others)
        n->heard_us = c->now_us;
    else if (c->now_us - n->heard_us > ISOLATED_US && !n->broker->is_isolated)
        cluster_violation(c, "node %d hears nobody, and keeps its clients", n->at + 1);
}
