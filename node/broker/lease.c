/* The controller confirms this node's view with a lease (EVENT_LEASE). Without a valid lease,
 * other nodes may have become leaders and the rules may have changed. */
#include "broker/lease.h"
#include "broker/partitions/partition.h"
#include "broker/sessions/conn.h"

bool lease_confirmed(const struct broker *b)
{
    return !b->config.lease_checked || b->boot_ms <= b->lease_until_ms;
}

bool lease_holds(const struct broker *b, const struct partition *p)
{
    const struct view_topic *t = p->topic->view;
    return (!t->governed && !view_is_ladder(t) && !b->view->access) || lease_confirmed(b);
}

bool lease_lets_read(const struct broker *b, const struct conn *c)
{
    /* A backup must be possible when the cluster has lost its majority. */
    return !b->view->access || c->node != PEER_CLIENT || lease_confirmed(b) ||
           caller_is_root(&c->caller) || c->is_link || (c->administers && c->backs_up);
}
