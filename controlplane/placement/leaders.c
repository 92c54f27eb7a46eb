/* Returns leadership to each partition's first replica, as Kafka does. The partitions are examined
 * when a node becomes ready to lead, and otherwise once in balance_ms if the catalogue has changed.
 */
#include "placement/internal.h"

enum { ELECTIONS_MAX = 2048 }; /* in one request; the next follows as soon as it is applied */

static struct node_mask ready_nodes(const struct controller *c)
{
    struct node_mask ready = {0};
    for (size_t i = 0; i < c->view->nodes_n && i < LAYOUT_NODES_MAX; i++)
        if (node_may_lead(c, c->view->node[i].id))
            mask_add(&ready, i);
    return ready;
}

static bool leaders_are_due(struct controller *c)
{
    struct placement_loop *loop = &c->loop;
    struct node_mask ready = ready_nodes(c);
    bool is_round = c->now_ms >= loop->leaders.round_ms;
    if (is_round)
        loop->leaders.round_ms = c->now_ms + c->config.balance_ms;
    loop->leaders.is_due |= !mask_is_empty(mask_without(ready, loop->leaders.ready));
    loop->leaders.is_due |=
        (is_round || loop->leaders.is_waiting) && loop->leaders.version != c->view->version;
    loop->leaders.ready = ready;
    return loop->leaders.is_due && c->now_ms >= loop->leaders.again_ms &&
           c->now_ms >= c->pause_until_ms;
}

/* Appends the topic's elections to the request, which is created for the first one. False: no more
 * can be requested now. */
static bool add_elections(struct controller *c, const struct view_topic *t, struct request **r,
                          struct request_partition **item)
{
    for (int32_t k = 0; k < t->partitions_n; k++) {
        const struct view_partition *p = &t->partition[k];
        if (p->replicas_n == 0 || p->leader < 0 || p->leader == p->replicas[0] || p->target_n)
            continue;
        size_t at = survey_position(c->view, p->replicas[0]);
        if (at == LAYOUT_NONE || !mask_has(c->loop.leaders.ready, at))
            continue;
        if (!view_ids_have(p->isr, p->isr_n, p->replicas[0])) {
            c->loop.leaders.is_waiting = true;
            continue;
        }
        if (!*r) {
            if (!(*r = controller_request(c, REQUEST_ELECT, 0)))
                return false;
            (*r)->partitions.item = *item =
                arena_alloc(&(*r)->arena, ELECTIONS_MAX * sizeof **item);
        }
        (*item)[(*r)->partitions.n++] = (struct request_partition){.topic = t->id, .partition = k};
        if ((*r)->partitions.n == ELECTIONS_MAX)
            return false;
    }
    return true;
}

struct request *leaders_next(struct controller *c)
{
    struct placement_loop *loop = &c->loop;
    struct request *r = NULL;
    struct request_partition *item = NULL;
    bool is_complete = true;
    if (!c->config.balance_ms || !leaders_are_due(c))
        return NULL;
    loop->leaders.is_waiting = false;
    for (size_t i = 0; i < c->view->topics_all_n && is_complete; i++)
        is_complete = add_elections(c, view_topic_at(c->view, i), &r, &item);
    /* The request may fail, so the next round checks again even if the catalogue is unchanged. */
    loop->leaders.version = r ? 0 : c->view->version;
    loop->leaders.is_due = !is_complete;
    loop->leaders.again_ms = is_complete ? c->now_ms + SCAN_MS : c->now_ms;
    return r;
}
