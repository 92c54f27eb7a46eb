/* The nodes of the cluster, as clients are told of them (nodes.c). */
#ifndef BROKER_NODES_H
#define BROKER_NODES_H

#include "broker/state.h"

struct conn;

/* The nodes that whoever sent the request is told of, with their addresses of the listener by which
 * it came: those that have it and serve, this one, and with left_too those that stopped serving a
 * moment ago (BROKER_LEFT_TOLD_MS); in the row's arena. Returns their number. */
struct node_address {
    int32_t id, port;
    struct slice host, rack;
};
size_t nodes_told(const struct broker *b, struct request_row *row, bool left_too,
                  struct node_address **out);
const struct node_address *nodes_find(const struct node_address *node, size_t n,
                                      int32_t id); /* or NULL */
/* Has the node the listener by which this client came? */
bool nodes_reached(const struct broker *b, const struct conn *c, const struct view_node *node);
/* There is a new view: who served under the old one, and does not now? */
void nodes_note_left(struct broker *b, const struct view *old);

size_t nodes_members(const struct broker *b); /* how many there are, up or down; at least 1 */
/* Of a topic whose creator does not say: the configuration's, or as many as nodes, at most 3. */
int32_t default_replicas(const struct broker *b);
/* The replicas on nodes that are fenced or unknown; in the arena. Returns their number. */
int32_t replicas_offline(const struct broker *b, const struct view_partition *p, struct arena *a,
                         int32_t **out);

/* Where clients send what they take for the controller's work. It stands among the brokers that
 * they are told, or sarama and kafka-go cannot administer; any node will do, so it is this one
 * while the controller does not serve or is not known. */
int32_t controller_told(const struct broker *b);

#endif
