/* Observes this node's connections to its peers, from which the status derives broken paths
 * (api/health/paths.h). */
#include "control/internal.h"

/* Longer than it takes to notice a dead peer, or to connect to one that has started. */
enum { LASTING_MS = 5000 };

static void observe(struct control_lasting *l, bool is_open, int64_t now_ms)
{
    if (l->since_ms == 0 || l->is_open != is_open)
        *l = (struct control_lasting){.is_open = is_open, .since_ms = now_ms};
    l->lasts = now_ms - l->since_ms >= LASTING_MS;
}

static struct control_peer earlier_of(const struct control_facts *f, int32_t node)
{
    for (size_t i = 0; i < f->peers_n; i++)
        if (f->peer[i].node == node)
            return f->peer[i];
    return (struct control_peer){.node = node};
}

void connections_show(const struct control *c, struct control_facts *f, int64_t now_ms)
{
    const struct view *v = member_view(c->member);
    struct control_peer peer[LINK_PEERS_MAX];
    size_t n = 0;
    for (size_t i = 0; c->link && i < v->nodes_n && n < LINK_PEERS_MAX; i++) {
        int32_t id = v->node[i].id;
        if (id == control_self(c) || view_node_is_gone(&v->node[i]))
            continue;
        peer[n] = earlier_of(f, id);
        observe(&peer[n].out, link_connected(c->link, id), now_ms);
        observe(&peer[n++].in, link_hears(c->link, id), now_ms);
    }
    memcpy(f->peer, peer, n * sizeof *peer);
    f->peers_n = n;
}
