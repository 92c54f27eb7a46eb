/* Transactions in the broker: messages between coordinators and partitions are carried, to other
 * nodes or to this one; requests that waited are resumed. */
#ifndef BROKER_TRANSACTIONS_H
#define BROKER_TRANSACTIONS_H

#include "broker/groups.h"
#include "broker/txn_state.h"

/* The coordinator of this id, which serves; or Kafka's error, as of groups_find. */
int16_t transactions_find(struct broker *b, struct slice id, struct coordinator **out);
void transactions_hear(struct broker *b, const struct wire_txn_post *post);
void transactions_tick(struct broker *b);
bool transactions_step(struct broker *b); /* false: there was nothing to do */
int64_t transactions_deadline_ms(const struct broker *b);
void transactions_free(struct broker *b); /* after the coordinators */
void transactions_metrics(const struct broker *b, struct bytes *out);

#endif
