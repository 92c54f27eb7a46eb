/* The addresses and ports of the cluster's own listeners, which no webhook may reach. Names are
 * resolved in the background, when the nodes change and at intervals. */
#ifndef GATEWAY_WEBHOOK_LISTENERS_H
#define GATEWAY_WEBHOOK_LISTENERS_H

#include "events/loop/loop.h"
#include "policy/webhooks/destination.h"

struct sockaddr;

/* Also starts to find them, if that is due. */
bool cluster_listeners_are_known(struct gateway *g);
/* destination_check for the URL `text`, with the cluster's listeners, which must be known. */
enum destination_verdict cluster_check_destination(struct gateway *g,
                                                   const struct destination_rules *rules,
                                                   struct slice text, const struct sockaddr *to);

#endif
