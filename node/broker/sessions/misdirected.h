/* Kafka clients at a site that is not the primary. A client resolves names again only when it
 * reconnects, so those that need the primary are disconnected until they have found it. */
#ifndef BROKER_SESSIONS_MISDIRECTED_H
#define BROKER_SESSIONS_MISDIRECTED_H

#include "broker/sessions/conn.h"

/* c may be NULL. */
static inline bool conn_is_off_primary(const struct broker *b, const struct conn *c)
{
    return !site_role_leads(b->view->site.status.role) && c && conn_is_application(c) &&
           !c->by_gateway;
}

/* A current leader epoch, as it is told to the client or taken from it. This site's epochs may be
 * above the primary's, and a client ignores a leader with a lower epoch than it has seen. */
static inline int32_t conn_leader_epoch(const struct broker *b, const struct conn *c, int32_t epoch)
{
    return conn_is_off_primary(b, c) ? -1 : epoch;
}

/* For each request of a connection for which conn_is_off_primary holds. */
void misdirected_note(struct broker *b, const struct conn *c, int16_t api_key);
void misdirected_close_all(struct broker *b);

#endif
