/* Sessions of followers and consumers (KIP-227): fetch_session.c. */
#ifndef BROKER_FETCH_SESSION_H
#define BROKER_FETCH_SESSION_H

#include "broker/fetch_wait.h"

void fetch_session_end(struct broker *b, struct conn *c); /* if it has one */
/* Takes the request into its connection's session, or begins one; row->request is all that is
 * asked then. 0, or the error for all of it. */
int16_t fetch_session_begin(struct broker *b, struct request_row *row, int32_t follower);
/* A follower that only tells: its words count for its next request too. s may be NULL. */
void fetch_session_tell(struct fetch_session *s, const struct wire_fetch_request *req);
int32_t fetch_session_id(const struct fetch_session *s); /* 0: NULL */
/* The partitions in the order of row->request. */
struct session_part *fetch_session_next(const struct fetch_session *s, struct session_part *after);
/* Does the answer have to name the partition? It is answered then. */
bool fetch_session_news(struct fetch_session *s, struct fetch_part *part,
                        const struct wire_fetch_response_partition *out);

#endif
