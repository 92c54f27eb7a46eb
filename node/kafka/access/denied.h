/* Denied writes, for the ledger. A client without permission rarely gets as far as Produce, so the
 * requests that precede it count too. */
#ifndef KAFKA_DENIED_H
#define KAFKA_DENIED_H

#include "broker/sessions/conn.h"

/* Records that the client lacks `operation` on this resource (on any, if name is SLICE_NULL).
 * Repeats are aggregated so that one client cannot fill the ledger; see BROKER_DENIALS. */
void denied_tell(struct broker *b, const struct request_row *row, enum access_operation operation,
                 enum access_resource resource, struct slice name);
/* Likewise if `error` denies a read, but only in writ dev. */
void denied_tell_read(struct broker *b, const struct request_row *row, int16_t error,
                      enum access_resource resource, struct slice name);
/* Likewise for a topic that a link has closed. */
void denied_tell_linked(struct broker *b, const struct request_row *row, struct slice topic);

#endif
