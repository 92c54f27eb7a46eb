/* Creation, destruction and timers of the part that holds client sessions. */
#ifndef BROKER_SESSIONS_SESSIONS_H
#define BROKER_SESSIONS_SESSIONS_H

#include "broker/state.h"

void sessions_init(struct broker *b, const struct broker_seeds *seeds);
void sessions_forget_topic_lists(struct broker *b); /* before the view changes */
void sessions_free(struct broker *b); /* first: requests leave the other parts as they are freed */
int64_t sessions_deadline_ms(const struct broker *b);

#endif
