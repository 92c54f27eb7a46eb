/* Kafka clients at a site that is not the primary. A client resolves names again only when it
 * reconnects, so those that need the primary are disconnected until they have found it. */
#ifndef BROKER_SESSIONS_MISDIRECTED_H
#define BROKER_SESSIONS_MISDIRECTED_H

#include "broker/sessions/conn.h"

#define MISDIRECTED_REASON "this site is not the primary"

/* Call it for each request while the site originates nothing. */
bool misdirected_must_leave(const struct broker *b, struct conn *c, int16_t api_key);
void misdirected_close_all(struct broker *b);

#endif
