/* The addresses by which the two sites of a pair are known (docs/internals/standby.md).
 *
 * A list has lines "client HOST:PORT" and "link HOST:PORT". A site describes itself to the other
 * by the addresses of its Kafka and events listeners, and by the servers of its Link. The other
 * site stores the client addresses that it advertises too, and the servers, which lead to itself.
 */
#ifndef CATALOGUE_SITE_ADDRESSES_H
#define CATALOGUE_SITE_ADDRESSES_H

#include "base/bytes.h"
#include "catalogue/view.h"

#define SITE_ADDRESSES_ROW "site" /* after the prefix of META_KEY_LINK_ADDRESSES */

enum {
    SITE_ADDRESSES_MAX_BYTES = 64 << 10, /* of a list; further addresses are left out */
    SITE_LINK_ADDRESSES_MAX = 64,        /* stored; the oldest are dropped */
};

void site_addresses_describe(const struct view *v, struct bytes *out);
/* Writes the list to store, given the other site's description. `out` must be empty. */
void site_addresses_compare(const struct view *v, struct slice described, struct bytes *out);
struct slice view_site_addresses(const struct view *v); /* the stored list */
/* Removes the next client address from a list. Returns false if none is left. */
bool site_addresses_take_client(struct slice *list, struct slice *address);

/* Does the site refuse the clients of this Kafka listener? The name of the first one is empty. */
bool site_refuses_kafka(const struct view *v, enum after_handover option, struct slice listener);
/* Likewise for an events listener that advertises this URL. */
bool site_refuses_events(const struct view *v, enum after_handover option, struct slice url);

/* Is this server of a Link the admin address of one of this site's nodes? */
bool site_has_admin_address(const struct view *v, struct slice url);
/* Has the other site's Link used this server, which may be a proxy, to reach this site? */
bool site_is_reached_by(const struct view *v, struct slice url);
bool site_link_has_server(const struct view *v, struct slice url); /* this site's own Link */

#endif
