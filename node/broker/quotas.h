/* Quotas of clients (quota/quota.h): what is charged to whom, and the pauses that follow. A client
 * hears of its pause by the answer (throttle_time_ms), and is not read from while it lasts, as with
 * Kafka (KIP-219). A quota throttles only its own kind of request. Nodes, and administrators on the
 * admin listener, have no quota. */
#ifndef BROKER_QUOTAS_H
#define BROKER_QUOTAS_H

#include "broker/conn.h"

void quotas_view_moved(struct broker *b);
/* The client has taken so much. */
void quotas_charge(struct broker *b, struct conn *c, enum quota_kind kind, uint64_t amount);
/* How long it has to pause after a request of this API, as the answer says; 0: not at all. */
int32_t quotas_pause_ms(struct broker *b, struct conn *c, int16_t api_key);
/* The most records that one Fetch may bring it. */
uint64_t quotas_fetch_most(struct broker *b, struct conn *c);
/* The pause begins: it is not read from until that is over (EFFECT_RESUME). */
void quotas_rest(struct broker *b, struct conn *c, int16_t api_key);
/* Charges a new connection, which may begin with a pause. */
void quotas_conn_opened(struct broker *b, struct conn *c);
void quotas_tick(struct broker *b);
void quotas_conn_gone(struct broker *b, struct conn *c);

#endif
