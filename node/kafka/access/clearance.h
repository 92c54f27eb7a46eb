/* Asks view_disclose about the client of a Kafka request. */
#ifndef KAFKA_CLEARANCE_H
#define KAFKA_CLEARANCE_H

#include "broker/sessions/conn.h"
#include "catalogue/access/disclosure.h"

/* `t` may be NULL. With `as_uncleared`, the gateway reads for others. */
enum disclosure clearance_of(const struct broker *b, const struct request_row *row,
                             const struct view_topic *t, enum disclosure_purpose purpose,
                             bool as_uncleared);
/* PURPOSE_COMPARE: is the topic masked, itself or by its parent, for this client? */
bool clearance_is_lacking(const struct broker *b, const struct request_row *row,
                          const struct view_topic *t);
/* The error with which a read fails, or 0. */
int16_t clearance_error(enum disclosure d);

#endif
