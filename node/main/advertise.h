/* Where this node listens for others, and what they are told to connect to. */
#ifndef MAIN_ADVERTISE_H
#define MAIN_ADVERTISE_H

#include "main/node.h"

bool reach_has_others(const struct node *n); /* as far as its folder knows */
/* For node.linked: an error when the others could not reach it. */
int reach_check(const struct node *n, struct err *err);
/* "host:port" of the control plane's listener: the key, else as the others know it; "": none. */
void reach_peer_listen(const struct node *n, char out[300]);
void reach_replica_listen(const struct node *n, char host[256], int *port);
/* When the listeners are there: fills the node's replica_* and admin_*. */
void reach_set_replica(struct node *n, const char *listen);
void reach_set_admin(struct node *n);

#endif
