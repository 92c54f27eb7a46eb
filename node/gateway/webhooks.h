/* The webhooks of this node, as the gateway thread sees them. See docs/internals/webhook.md. */
#ifndef GATEWAY_WEBHOOKS_H
#define GATEWAY_WEBHOOKS_H

#include "gateway/gateway.h"

/* Follows the views from now on. */
void webhooks_start(struct gateway *g);
/* Lets requests finish for a moment, and returns the other records to their queues. */
void webhooks_stop(struct gateway *g);
bool webhooks_are_stopped(struct gateway *g);
void webhooks_ask(struct gateway *g, struct webhook_question *q); /* takes it */

#endif
