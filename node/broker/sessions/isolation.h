/* Kafka clients of an isolated node, which has no lease and reaches no majority of the voters. The
 * other nodes may have taken over its roles, or they may be down.
 *
 * An error does not move a client, because the client asks this node for metadata and is sent back.
 * Different metadata would strand it if the others are down. The node therefore closes connections
 * on which clients wait in vain. A client then asks another node, and returns if none responds.
 *
 * librdkafka reports the loss of its last connection as ALL_BROKERS_DOWN, at which kcat and many
 * other consumers exit. A consumer of librdkafka is therefore *diverted* instead: for a few
 * seconds, its Fetches fail and its metadata name another replica as the leader. If that node runs,
 * the client learns the real leaders from it. Otherwise it asks this node again every second. */
#ifndef BROKER_SESSIONS_ISOLATION_H
#define BROKER_SESSIONS_ISOLATION_H

#include "broker/sessions/conn.h"

#define ISOLATION_REASON "this node reaches no majority of the voters"

/* c may be NULL. The gateway and Writ's commands would not go to another node. */
static inline bool conn_should_leave(const struct broker *b, const struct conn *c)
{
    return b->is_isolated && c && conn_is_application(c) && !c->by_gateway;
}

void isolation_set(struct broker *b, bool is_isolated);
/* For each request, while the node is isolated. */
void isolation_note_request(const struct broker *b, struct conn *c, int16_t api_key);
/* Records whether the connection's latest read or write was of use to its client. c may be NULL. */
void isolation_note_result(const struct broker *b, struct conn *c, bool is_served);
/* Call if conn_should_leave, and librdkafka asks for the leaders of a topic that this node knows.
 */
void isolation_note_reader(const struct broker *b, struct conn *c);
/* The same for librdkafka's Fetch, after isolation_note_result. `is_replicated`: one of its
 * partitions may have another replica. */
void isolation_note_fetch(const struct broker *b, struct conn *c, bool is_replicated);
/* Call if only another node can give the client a better response, and no diversion leads there. */
void isolation_note_dead_end(const struct broker *b, struct conn *c);

static inline bool conn_is_diverted(const struct broker *b, const struct conn *c)
{
    return c && b->now_ms < c->diversion.until_ms;
}

/* The leader that a diverted connection is told. */
int32_t isolation_diverted_leader(const struct broker *b, const struct conn *c,
                                  const struct view_partition *p);
/* Ends a new connection if its client would return too soon to ask elsewhere.
 * Call it when the client has named its software. */
void isolation_check_client(struct broker *b, struct conn *c);

#endif
