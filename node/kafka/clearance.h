/* Decides whether a client gets the real records of a topic, masked ones, or none
 * (docs/internals/broker-fetch.md). The permission to read is checked separately. */
#ifndef KAFKA_CLEARANCE_H
#define KAFKA_CLEARANCE_H

#include "broker/sessions/conn.h"

/* Is the topic masked, itself or by its parent, for the client of this request? */
bool clearance_is_lacking(const struct broker *b, const struct request_row *row,
                          const struct view_topic *t);

enum clearance { CLEARANCE_REAL, CLEARANCE_MASKED, CLEARANCE_DENIED };

/* What the request itself asks for. */
struct clearance_wish {
    bool as_uncleared; /* the gateway reads for others */
    bool needs_real;   /* the client copies the records */
};

enum clearance clearance_to_read(const struct broker *b, const struct request_row *row,
                                 const struct view_topic *t, struct clearance_wish wish);

#endif
