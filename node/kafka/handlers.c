/* The table of Kafka request handlers, generated from wire/api.def. */
#include "kafka/handlers.h"
#include "kafka/kafka.h"

const struct handler *const kafka_handlers[WIRE_API_KEYS] = {
#define API(key, NAME, sname, ...) [key] = &handler_##sname,
#include "wire/api.def"
};
