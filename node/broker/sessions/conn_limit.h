/* The limit on clients' connections, max-connections (usage/connections.h). Other nodes are not
 * counted, and administrators' commands and links are never refused. */
#ifndef BROKER_SESSIONS_CONN_LIMIT_H
#define BROKER_SESSIONS_CONN_LIMIT_H

#include "broker/sessions/conn.h"

void conn_limit_opened(struct broker *b, struct conn *c, const struct event *ev);
/* Call when the connection has logged in. False: it is refused, and nothing more is sent on it. */
bool conn_limit_admit(struct broker *b, struct conn *c);
void conn_limit_closed(struct broker *b, struct conn *c);

#endif
