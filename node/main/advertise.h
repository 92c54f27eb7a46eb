/* The addresses on which this node listens, and those that it advertises. */
#ifndef MAIN_ADVERTISE_H
#define MAIN_ADVERTISE_H

#include "main/node.h"

bool reach_has_others(const struct node *n); /* according to its data directory */
/* If node.linked is set, returns an error when other nodes could not reach this one. */
int reach_check(const struct node *n, struct err *err);
/* Returns "host:port" of the peer listener: the peer-listen setting, or else the address that
 * other nodes know, or "" if there is none. */
void reach_peer_listen(const struct node *n, char out[300]);
void reach_replica_listen(const struct node *n, char host[256], int *port);
/* Fill in the node's replica_* and admin_* fields, once the listeners are open. */
void reach_set_replica(struct node *n, const char *listen);
void reach_set_admin(struct node *n);

#endif
