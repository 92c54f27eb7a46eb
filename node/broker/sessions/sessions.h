/* The connections of clients, for the rest of the broker. */
#ifndef BROKER_SESSIONS_SESSIONS_H
#define BROKER_SESSIONS_SESSIONS_H

#include "broker/sessions/conn.h"
#include "broker/state.h"

/* ---- sessions.c: Creation, destruction and timers of the part that holds client sessions. */
void sessions_init(struct broker *b, const struct broker_seeds *seeds);
void sessions_forget_topic_lists(struct broker *b); /* before the view changes */
void sessions_free(struct broker *b); /* first: requests leave the other parts as they are freed */
int64_t sessions_deadline_ms(const struct broker *b);

/* ---- backlog.c: The memory of writes in progress, by holder. One holder's writes that wait for
 * validation, the disk or other replicas must not fill the budget for requests, because nobody else
 * could then be read. The holder that gives way (usage/share.h) is not refused, but its connections
 * pause. */
void backlog_init(struct broker *b);
void backlog_set_budget(struct broker *b, int64_t requests_bytes); /* 0: there is none */
/* Counts the request if it is a client's write, and may pause its connection. */
void backlog_add(struct broker *b, struct conn *c, struct request_row *row);
void backlog_remove(struct broker *b, struct request_row *row); /* it need not be counted */
void backlog_conn_gone(struct broker *b, struct conn *c);

/* ---- conn_limit.c: The limit on clients' connections, max-connections (usage/connections.h).
 * Other nodes are not counted, and administrators' commands and links are never refused. */
void conn_limit_opened(struct broker *b, struct conn *c, const struct event *ev);
/* Call when the connection has logged in. False: it is refused, and nothing more is sent on it. */
bool conn_limit_admit(struct broker *b, struct conn *c);
void conn_limit_closed(struct broker *b, struct conn *c);

#endif
