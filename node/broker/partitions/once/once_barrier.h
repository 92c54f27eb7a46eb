/* A former leader's log can have records that the present leader lacks. They return if that log
 * takes over after an outage, unless the partition has committed a batch in a later epoch. A leader
 * therefore reports an ID as unused only after such a batch, and writes an empty one if needed. */
#ifndef BROKER_PARTITIONS_ONCE_BARRIER_H
#define BROKER_PARTITIONS_ONCE_BARRIER_H

#include "broker/partitions/partition.h"

/* May leaders append to the topic? Otherwise a restore or a copy decides what its logs have. */
bool once_barrier_is_allowed(const struct broker *b, const struct topic_row *t);
/* For a leader: is it certain that no record that its log lacks can return? */
bool once_barrier_is_passed(const struct partition *p);
/* Appends the empty batch, unless the epoch has a batch or the partition cannot take one now. */
void once_barrier_append(struct broker *b, struct partition *p);

#endif
