/* Checks of this node's catalogue lease, which confirms that its view is current. */
#ifndef BROKER_LEASE_H
#define BROKER_LEASE_H

#include "broker/state.h"
#include "catalogue/access/disclosure.h"

struct partition;

/* Is the controller's lease on this node's view still valid? If not, other nodes may have taken
 * over its partitions. */
bool lease_confirmed(const struct broker *b);
/* May the partition accept and acknowledge records now? A topic without a contract needs the
 * lease while access control is on, because write permissions may have changed. */
bool lease_holds(const struct broker *b, const struct partition *p);
/* For view_disclose. At a standby, this includes the primary's lease. */
struct view_lease lease_of(const struct broker *b);
bool lease_is_whole(const struct broker *b);

#endif
