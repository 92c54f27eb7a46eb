/* Keeps a shard's groups sorted by ID, for paged listing. The structure is a treap whose
 * priorities are seeded hashes, so that no choice of IDs can make it deep. */
#include "group/internal.h"

static struct group **child_towards(struct group *parent, const struct group *g)
{
    return slice_cmp(g->id, parent->id) < 0 ? &parent->lower : &parent->higher;
}

void group_order_add(struct group *g)
{
    struct group **at = &g->shard->ordered, **lower = &g->lower, **higher = &g->higher;
    g->priority = hash_bytes(g->id, g->shard->groups.seed ^ 6);
    while (*at && (*at)->priority > g->priority)
        at = child_towards(*at, g);
    for (struct group *rest = *at; rest;) { /* split the subtree that g replaces */
        if (slice_cmp(rest->id, g->id) < 0) {
            *lower = rest;
            lower = &rest->higher;
            rest = rest->higher;
        } else {
            *higher = rest;
            higher = &rest->lower;
            rest = rest->lower;
        }
    }
    *lower = *higher = NULL;
    *at = g;
}

void group_order_remove(struct group *g)
{
    struct group **at = &g->shard->ordered, *lower = g->lower, *higher = g->higher;
    while (*at != g) {
        ASSERT(*at);
        at = child_towards(*at, g);
    }
    while (lower && higher) { /* merges its two subtrees */
        if (lower->priority > higher->priority) {
            *at = lower;
            at = &lower->higher;
            lower = lower->higher;
        } else {
            *at = higher;
            at = &higher->lower;
            higher = higher->lower;
        }
    }
    *at = lower ? lower : higher;
}

const struct group *group_order_next(const struct group_shard *s, struct slice from, bool inclusive)
{
    const struct group *found = NULL;
    for (const struct group *g = s->ordered; g;) {
        int order = slice_cmp(g->id, from);
        bool fits = order > 0 || (order == 0 && inclusive);
        found = fits ? g : found;
        g = fits ? g->lower : g->higher;
    }
    return found;
}
