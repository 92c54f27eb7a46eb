/* Creation and timers of the part that holds coordinators, and its interface to partitions. */
#ifndef BROKER_COORDINATORS_COORDINATORS_H
#define BROKER_COORDINATORS_COORDINATORS_H

#include "broker/partitions/coordinator_hooks.h"

extern const struct coordinator_hooks coordinator_hooks;

void coordinators_init(struct broker *b, group_reply_function *deliver);
/* Starts or ends all coordinators, which run only while the site originates records. */
void coordinators_follow_site(struct broker *b);
int64_t coordinators_deadline_ms(const struct broker *b);

#endif
