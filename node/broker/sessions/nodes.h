/* The nodes of the cluster as advertised to clients (nodes.c). */
#ifndef BROKER_SESSIONS_NODES_H
#define BROKER_SESSIONS_NODES_H

#include "broker/state.h"

struct conn;

/* nodes_told lists the nodes to advertise to the request's client, with their addresses on the
 * listener that it used: the serving nodes that have this listener, this node, and with left_too
 * the nodes that stopped serving within BROKER_LEFT_TOLD_MS. The list is in the row's arena.
 * Returns the number of nodes. */
struct node_address {
    int32_t id, port;
    struct slice host, rack;
};
size_t nodes_told(const struct broker *b, struct request_row *row, bool left_too,
                  struct node_address **out);
const struct node_address *nodes_find(const struct node_address *node, size_t n,
                                      int32_t id); /* or NULL */
/* Does the node have the listener that this client used? */
bool nodes_reached(const struct broker *b, const struct conn *c, const struct view_node *node);
/* Before a view change, notes the nodes that serve now and do not under the next view. */
void nodes_note_left(struct broker *b, const struct view *next);

size_t nodes_members(const struct broker *b); /* number of nodes, up or down; at least 1 */
/* The default replication factor: the configured one, or the number of nodes up to 3. */
int32_t default_replicas(const struct broker *b);
/* Is the default of this new topic limited only by the nodes, and not by a Policy or a setting? */
bool default_replicas_may_grow(const struct broker *b, struct slice topic);
/* The replicas on nodes that are fenced or unknown; in the arena. Returns their number. */
int32_t replicas_offline(const struct broker *b, const struct view_partition *p, struct arena *a,
                         int32_t **out);

/* The controller ID to advertise to clients. It must be among the advertised brokers, or the
 * admin clients of sarama and kafka-go fail. Any node will do, so it is this one while the
 * controller is unknown or not serving. */
int32_t controller_told(const struct broker *b);

#endif
