/* Kafka requests, each with its own handler. The handlers sit above the broker module, which
 * receives this table in its configuration. */
#ifndef KAFKA_KAFKA_H
#define KAFKA_KAFKA_H

struct handler;

extern const struct handler *const kafka_handlers[]; /* by WIRE_SLOT; WIRE_API_SLOTS entries */

#endif
