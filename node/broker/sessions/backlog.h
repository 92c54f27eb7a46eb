/* The memory of writes in progress, by holder. One holder's writes that wait for validation, the
 * disk or other replicas must not fill the budget for requests, because nobody else could then be
 * read. The holder that gives way (usage/share.h) is not refused, but its connections pause. */
#ifndef BROKER_SESSIONS_BACKLOG_H
#define BROKER_SESSIONS_BACKLOG_H

#include "broker/sessions/conn.h"

void backlog_init(struct broker *b);
void backlog_set_budget(struct broker *b, int64_t requests_bytes); /* 0: there is none */
/* Counts the request if it is a client's write, and may pause its connection. */
void backlog_add(struct broker *b, struct conn *c, struct request_row *row);
void backlog_remove(struct broker *b, struct request_row *row); /* it need not be counted */
void backlog_conn_gone(struct broker *b, struct conn *c);

#endif
