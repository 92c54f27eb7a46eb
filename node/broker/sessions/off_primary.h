/* Kafka clients at a site that is not the primary (docs/internals/standby.md). A client resolves a
 * name again only when it reconnects. */
#ifndef BROKER_SESSIONS_OFF_PRIMARY_H
#define BROKER_SESSIONS_OFF_PRIMARY_H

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

/* Ends a new connection, and returns true, if its listener serves no clients at this site. */
bool off_primary_refuse(struct broker *b, struct conn *c);
/* For each request of a connection for which conn_is_off_primary holds. If only the primary can
 * serve the request, the client's connections are closed soon after its error. */
void off_primary_note_request(struct broker *b, const struct conn *c, int16_t api_key);
/* With `has_left`, the site has ceased to be the primary with this view. */
void off_primary_view_moved(struct broker *b, bool has_left);

#endif
