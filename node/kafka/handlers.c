/* The table of Kafka request handlers, generated from wire/api.def. */
#include "kafka/handlers.h"
#include "kafka/kafka.h"

const struct handler *const kafka_handlers[WIRE_API_SLOTS] = {
#define API(key, NAME, sname, ...) [WIRE_SLOT(key)] = &handler_##sname,
#include "wire/api.def"
};
