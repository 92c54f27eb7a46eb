/* What a connection may do: the answers that it got last, so that a produced batch costs a few
 * nanoseconds and not a search, and what was done, for a dry run (access/seen.h). */
#ifndef BROKER_PERMISSIONS_H
#define BROKER_PERMISSIONS_H

#include "broker/conn.h"

/* The question about this connection's caller in the present view, without the host; c NULL: the
 * connection is gone. */
struct access_question rights_question(const struct broker *b, const struct conn *c,
                                       struct access_need need, struct slice name);
/* Answers such a question, and counts it as something that the client has done. */
bool rights_may(const struct broker *b, struct conn *c, const struct access_question *q);
/* The same answer, neither cached nor counted. */
bool rights_allow(const struct broker *b, const struct conn *c, const struct access_question *q);
/* As api_is_administrator. */
bool rights_administers(const struct broker *b, const struct conn *c);
void rights_free(const struct broker *b, struct conn *c); /* counts what it still has */

/* What was done outlives the process, in the file `seen` of the data folder. A power cut may take
 * it: it is not synced. */
void rights_begin(struct broker *b);
void rights_tick(struct broker *b);

#endif
