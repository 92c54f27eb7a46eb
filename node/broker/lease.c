/* The controller confirms this node's view with a lease (EVENT_LEASE). Without a valid lease,
 * other nodes may have become leaders and the rules may have changed. */
#include "broker/lease.h"
#include "broker/partitions/partition.h"

bool lease_confirmed(const struct broker *b)
{
    return !b->config.lease_checked || b->boot_ms <= b->lease_until_ms;
}

bool lease_holds(const struct broker *b, const struct partition *p)
{
    const struct view_topic *t = p->topic->view;
    return (!t->governed && !view_is_ladder(t) && !b->view->access) || lease_confirmed(b);
}

struct view_lease lease_of(const struct broker *b)
{
    return (struct view_lease){.node = lease_confirmed(b),
                               .site = b->boot_ms < b->site.lease_until_ms};
}

bool lease_is_whole(const struct broker *b)
{
    return view_lease_is_whole(b->view, lease_of(b));
}
