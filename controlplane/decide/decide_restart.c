/* Coordinates restarts. One node at a time gets the turn, and only while the others can do
 * without it, so that machines that upgrade themselves simultaneously never break the majority. */
#include "base/codec.h"
#include "decide/plan.h"

/* The meta row holds the turn's owner, as "<node> <broker epoch>", and its expiry. A node that
 * has registered since then has used its turn. */
static const enum meta_key row_key = META_KEY_RESTART_TURN;
enum {
    TURN_MS = 5 * 60 * 1000, /* expiry if the holder does not restart */
    /* Minimum interval between turns. librdkafka waits up to 10 s before it reconnects to a
     * node, and should always have a node that it is connected to. */
    TURN_APART_MS = 15 * 1000,
};

static struct slice claim_of(struct plan *p, const struct view_node *n)
{
    return slice_str(
        arena_printf(&p->arena, "%d %llu", n->id, (unsigned long long)n->broker_epoch));
}

static bool is_free(struct plan *p, const struct row *turn, int32_t node)
{
    int64_t left_ms = turn->cell[META_NUMBER].i - p->r->now_ms;
    int64_t apart_ms = left_ms - (TURN_MS - TURN_APART_MS);
    if (left_ms > 2 * TURN_MS) /* set by a wrong clock; do not wait for hours */
        return true;
    for (size_t i = 0; left_ms > 0 && i < p->v->nodes_n; i++) {
        const struct view_node *n = &p->v->node[i];
        struct slice whose = turn->cell[META_CONTENT].b;
        bool had = slice_starts(whose, slice_str(arena_printf(&p->arena, "%d ", n->id)));
        bool has = slice_eq(whose, claim_of(p, n));
        if (!had || n->id == node || view_node_is_gone(n) || (!has && apart_ms <= 0))
            continue;
        if (has)
            outcome_set(p->out, ERR_CONFLICT, "turn.taken",
                        "node %d holds the turn to restart until it is back, or %s", n->id,
                        TIME_TEXT(turn->cell[META_NUMBER].i));
        else
            outcome_set(p->out, ERR_CONFLICT, "turn.taken",
                        "node %d has just restarted, and clients need time to reconnect to it",
                        n->id);
        return false;
    }
    return true;
}

/* The node's partitions could otherwise pass to a leader that clients cannot reach yet. */
static bool addresses_are_known(struct plan *p, int32_t node)
{
    const struct exclusions *e = &p->c->exclusions;
    for (const struct exclusion *x = e->item; x < e->item + e->n; x++) {
        if (!x->has_new_address || x->node == node)
            continue;
        outcome_set(p->out, ERR_CONFLICT, "turn.taken",
                    "node %d has a new address, and clients may still have cached the old one",
                    x->node);
        return false;
    }
    return true;
}

/* A majority of voters must remain. If all other voters are serving, waiting would not help. */
static bool voters_spare(struct plan *p, const struct view_node *node)
{
    size_t voters = 0, serving = 0;
    int32_t away = -1;
    for (size_t i = 0; i < p->v->nodes_n; i++) {
        const struct view_node *n = &p->v->node[i];
        if (!slice_eq_str(n->role, "voter") || view_node_is_gone(n))
            continue;
        voters++;
        if (n->id == node->id)
            continue;
        serving += !n->fenced;
        if (n->fenced)
            away = n->id;
    }
    if (away < 0 || serving > voters / 2 || !slice_eq_str(node->role, "voter"))
        return true;
    outcome_set(p->out, ERR_CONFLICT, "turn.voters",
                "node %d is down or not ready yet: without node %d too, no majority of the %zu "
                "voters would be left",
                away, node->id, voters);
    return false;
}

/* Enough replicas must be in sync without this node, unless there are no others to wait for. */
static bool replicas_spare(struct plan *p, int32_t node)
{
    for (size_t i = 0; i < p->v->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(p->v, i);
        int32_t least = t->min_insync_replicas > 1 ? t->min_insync_replicas : 1;
        for (int32_t k = 0; k < t->partitions_n; k++) {
            const struct view_partition *x = &t->partition[k];
            if (x->isr_n > least || !view_is_under_replicated(x) ||
                !view_ids_have(x->isr, x->isr_n, node))
                continue;
            outcome_set(p->out, ERR_CONFLICT, "turn.replicas",
                        "partition %d of %.*s has %d of %d replicas in sync: without node %d it "
                        "would accept no records until another has caught up",
                        k, SLICE_FMT(t->name), x->isr_n, x->replicas_n - x->adding_n, node);
            return false;
        }
    }
    return true;
}

void decide_node_turn(struct plan *p)
{
    const struct request *r = p->r;
    const struct view_node *n = view_node_by_id(p->v, r->node.id);
    plan_set_action(p, "node.turn");
    if (!plan_owner(p, -1, SLICE_NULL))
        return;
    if (!n || view_node_is_gone(n)) {
        outcome_set(p->out, ERR_NOT_FOUND, "node.unknown", "there is no node %d", r->node.id);
        return;
    }
    struct row turn;
    bool found = meta_get(p->c, meta_name(row_key), &turn);
    if ((found && !is_free(p, &turn, n->id)) || !voters_spare(p, n) || !replicas_spare(p, n->id) ||
        !addresses_are_known(p, n->id))
        return;
    struct row row = meta_row(row_key, r->now_ms + TURN_MS, claim_of(p, n));
    facts_put(&p->facts, &row, found ? turn.rev : 0);
    node_target(p, n->id);
    plan_require_same_version(p); /* no node may have left in the meantime */
}
