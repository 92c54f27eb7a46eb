/* This node's role for a partition (role.c). */
#ifndef BROKER_PARTITIONS_ROLE_H
#define BROKER_PARTITIONS_ROLE_H

#include "broker/partitions/partition.h"

void role_init(const struct broker *b, struct partition *p); /* of a new partition: no role yet */
/* Call when the partition's entry in the view has changed. */
void role_apply(struct broker *b, struct partition *p);
void role_forget(struct broker *b, struct partition *p); /* the partition is being removed */
/* Ends the role until the next role_apply, so that the log can be changed in between. */
void role_resign(struct broker *b, struct partition *p);
/* Call when the view or this node's broker epoch has changed. Decides whether the node may lead
 * at all. */
void role_registration(struct broker *b);
void role_apply_all(struct broker *b);

#endif
