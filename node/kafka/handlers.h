/* Common includes for handlers: requests, topics and partitions, and permission checks. */
#ifndef KAFKA_HANDLERS_H
#define KAFKA_HANDLERS_H

#include "broker/partitions/partition.h"
#include "broker/sessions/conn.h"
#include "kafka/access/access.h"
#include "kafka/access/audit.h"

#define API(key, NAME, sname, ...) extern const struct handler handler_##sname;
#include "wire/api.def"

#endif
