/* Transactions in the broker: delivers messages between coordinators and partitions, on this
 * node or others, and resumes the requests that waited for them. */
#ifndef BROKER_TRANSACTIONS_H
#define BROKER_TRANSACTIONS_H

#include "broker/groups.h"
#include "broker/txn_state.h"

/* Finds the serving coordinator of this transactional ID. Returns Kafka's error, as groups_find
 * does. */
int16_t transactions_find(struct broker *b, struct slice id, struct coordinator **out);
peer_handler transactions_serve;
void transactions_tick(struct broker *b);
bool transactions_step(struct broker *b); /* false: there was nothing to do */
int64_t transactions_deadline_ms(const struct broker *b);
void transactions_free(struct broker *b); /* call after freeing the coordinators */
void transactions_metrics(const struct broker *b, struct bytes *out);

#endif
