/* Permission checks for connections. Each connection caches its latest results, so that a
 * produced batch costs a few nanoseconds instead of a search. Operations are also recorded for
 * dry runs (access/seen.h). */
#ifndef BROKER_SESSIONS_PERMISSIONS_H
#define BROKER_SESSIONS_PERMISSIONS_H

#include "broker/sessions/conn.h"

/* Builds the permission check for this connection's caller in the current view, without the
 * host. c is NULL if the connection has closed. */
struct access_question rights_question(const struct broker *b, const struct conn *c,
                                       struct access_need need, struct slice name);
/* Evaluates the check, and counts it as an operation by the client. */
bool rights_may(const struct broker *b, struct conn *c, const struct access_question *q);
/* Like rights_may, but neither cached nor counted. */
bool rights_allow(const struct broker *b, const struct conn *c, const struct access_question *q);
/* Equivalent to api_is_administrator. */
bool rights_administers(const struct broker *b, const struct conn *c);
void rights_free(const struct broker *b, struct conn *c); /* flushes pending counts */

/* The recorded operations survive restarts in the file `seen` in the data directory. The file is
 * not synced, so a power failure may lose it. */
void rights_begin(struct broker *b);
void rights_tick(struct broker *b);

#endif
