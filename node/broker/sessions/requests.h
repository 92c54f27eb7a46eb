/* The life of a request, for broker.c and the files of this directory. Handlers use conn.h. */
#ifndef BROKER_SESSIONS_REQUESTS_H
#define BROKER_SESSIONS_REQUESTS_H

#include "broker/sessions/conn.h"

/* ---- requests.c ---- */

/* Takes a decoded request of the connection. It begins in a later call of requests_step. */
void requests_add(struct broker *b, struct conn *c, struct request_row *row);
/* Sends the responses that are ready, frees their rows, and begins one request. Returns false if
 * none was due. Only broker.c may call it, and only between the stages of a step. */
bool requests_step(struct broker *b);
bool requests_have_work(const struct broker *b); /* false between steps */
void requests_expire(struct broker *b);          /* deadlines of requests, and pauses of quotas */
void requests_conn_gone(struct broker *b, struct conn *c);

/* ---- conn_output.c ---- */

void conn_send_responses(struct broker *b, struct conn *c);
/* Closes a connection without requests if its node is stopping, or has dismissed it. */
void conn_close_if_finished(struct broker *b, struct conn *c);

/* ---- rows.c ---- */

typedef void row_callback(struct broker *b, struct request_row *row);

struct request_row *request_row_new(struct broker *b);
void request_row_free(struct broker *b, struct request_row *row);
void request_rows_free_all(struct broker *b); /* after all connections */
/* Calls a function of the row's handler, during which no request may begin. */
void row_call(struct broker *b, struct request_row *row, row_callback *callback);
void conn_mark_ready(struct broker *b, struct conn *c);

static inline bool row_is_answered(const struct request_row *row)
{
    return row->state == ROW_DONE || row->state == ROW_SENT;
}

/* Returns the request for which the client waits first, or NULL. */
static inline struct request_row *conn_first_unanswered(const struct conn *c)
{
    struct request_row *row = c->first;
    while (row && row_is_answered(row))
        row = row->next;
    return row;
}

#endif
