#include "decide/exclusion.h"

/* The member of the ISR with the lowest rank below the leader's; -1: none. */
static int32_t least_ill(const struct placing *g, const struct partition_state *s)
{
    const struct exclusions *e = &g->p->c->exclusions;
    int32_t best = s->leader;
    for (int32_t i = 0; i < s->isr.n; i++) {
        enum fitness_rank rank = exclusions_leader_rank(e, s->isr.id[i]);
        if (rank != FITNESS_FIT && rank < exclusions_leader_rank(e, best) &&
            members_serves(&g->members, s->isr.id[i]))
            best = s->isr.id[i];
    }
    return best == s->leader ? -1 : best;
}

void exclusion_take_roles(const struct placing *g, int32_t node, int32_t min_insync,
                          struct partition_state *s)
{
    int32_t successor = s->leader == node ? least_ill(g, s) : -1;
    if (successor >= 0)
        s->leader = s->last_leader = successor;
    if (s->leader != node &&
        exclusions_keep_out(&g->p->c->exclusions, node, s->isr.id, s->isr.n, min_insync))
        partition_leave(s, node, min_insync);
}

bool exclusion_filter_isr(const struct placing *g, const struct node_set *old, int32_t min_insync,
                          struct node_set *proposed)
{
    const struct node_set all = *proposed;
    int32_t staying = 0;
    for (int32_t i = 0; i < all.n; i++) {
        if (node_set_has(old, all.id[i]))
            staying++;
        else if (exclusions_keep_out(&g->p->c->exclusions, all.id[i], all.id, all.n, min_insync))
            node_set_drop(proposed, all.id[i]);
    }
    return proposed->n == all.n || proposed->n > staying || staying < old->n;
}
