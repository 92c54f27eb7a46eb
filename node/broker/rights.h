/* What a connection may do: the answers that it got last, so that a produced batch costs a few
 * nanoseconds and not a search, and what was done, for a dry run (access/seen.h). */
#ifndef BROKER_RIGHTS_H
#define BROKER_RIGHTS_H

#include "broker/conn.h"

/* Answers by the rules of the present view; c NULL: its connection is gone. */
bool rights_may(const struct broker *b, struct conn *c, const struct access_question *q);
void rights_free(const struct broker *b, struct conn *c); /* counts what it still has */

/* What was done outlives the process, in the file `seen` of the data folder. A power cut may take
 * it: it is not synced. */
void rights_begin(struct broker *b);
void rights_tick(struct broker *b);

#endif
