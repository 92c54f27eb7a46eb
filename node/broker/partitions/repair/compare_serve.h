/* The leader's side of PEER_CALL_COMPARE (compare_ask.h). If the other replica must lead, or an
 * operator must choose, this one resigns at once and then asks the catalogue for that change. It
 * never leads in that epoch again, so it acknowledges nothing that the comparison has not seen. */
#ifndef BROKER_PARTITIONS_COMPARE_SERVE_H
#define BROKER_PARTITIONS_COMPARE_SERVE_H

#include "broker/partitions/partition.h"

void compare_serve(struct broker *b, struct peer_incoming *in);
/* Ends the waits that are over (standing.h), and sends the next request to the catalogue. */
void compare_step(struct broker *b);
int64_t compare_deadline_ms(const struct broker *b);

#endif
