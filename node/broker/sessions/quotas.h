/* Client quotas (quota/quota.h): charges usage to clients and pauses them. As in Kafka
 * (KIP-219), the response reports the pause in throttle_time_ms, and the connection is not read
 * during it. A quota throttles only its own kind of request. Nodes, and administrators on the
 * admin listener, have no quota. */
#ifndef BROKER_SESSIONS_QUOTAS_H
#define BROKER_SESSIONS_QUOTAS_H

#include "broker/sessions/conn.h"

void quotas_view_moved(struct broker *b);
void quotas_teams_moved(struct broker *b); /* clients may belong to other teams now */
/* Charges this amount to the client's quotas and, if it is bytes, to its account. */
void quotas_charge(struct broker *b, struct conn *c, enum quota_kind kind, uint64_t amount);
/* The client was asked to send these bytes of records again. Its account has them already, but its
 * quotas are charged for every transmission. c may be NULL. */
void quotas_expect_again(struct conn *c, uint64_t size_bytes);
/* Returns the pause to report in the response to a request of this API; 0: none. */
int32_t quotas_pause_ms(struct broker *b, struct conn *c, int16_t api_key);
/* Returns the limit on the record data that one Fetch may return to the client. */
uint64_t quotas_fetch_most(struct broker *b, struct conn *c);
/* Starts the pause. The connection is not read until it ends (EFFECT_RESUME). */
void quotas_rest(struct broker *b, struct conn *c, int16_t api_key);
/* Charges a new connection, which may begin with a pause. */
void quotas_conn_opened(struct broker *b, struct conn *c);
/* Returns true if a queued request of the connection must wait for the end of a pause. Pauses
 * follow responses, so a client could otherwise avoid them all by reconnecting, or by
 * closing its side. Not asked for a request without a response, which its client counts as sent. */
bool quotas_hold_request(struct broker *b, struct conn *c, int16_t api_key);
/* Ends one pause that is due, and returns its connection; NULL: there is none. */
struct conn *quotas_next_rested(struct broker *b);
void quotas_conn_gone(struct broker *b, struct conn *c);

#endif
