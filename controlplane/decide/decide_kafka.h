/* The decisions of Kafka's requests, for a link. p->r must have the payload `topic`. Policies do
 * not apply, because the source has already made the change. Internal to the module. */
#ifndef DECIDE_DECIDE_KAFKA_H
#define DECIDE_DECIDE_KAFKA_H

#include "decide/plan.h"

void topic_create_linked(struct plan *p); /* sets p->topic_id */
/* Adds partitions and changes settings. The topic has no contract. */
void topic_alter_linked(struct plan *p, const struct view_topic *t);

#endif
