/* Recognizes client libraries by the name and version that they give in ApiVersions (KIP-511).
 * A client can give any name, so this must never decide what it is permitted to see. */
#ifndef KAFKA_SOFTWARE_H
#define KAFKA_SOFTWARE_H

#include "broker/sessions/conn.h"

#include <string.h>

/* Bindings put librdkafka's name into their own name or version. */
static inline bool software_is_librdkafka(const struct conn *c)
{
    return strstr(c->software, "rdkafka") || strstr(c->software, "confluent-kafka");
}

/* franz-go and kafka-python. Java's consumer does the same, but its `listTopics`, from which
 * frameworks select by pattern, includes internal topics. */
static inline bool software_skips_internal_topics(const struct conn *c)
{
    struct slice software = slice_str(c->software);
    return slice_starts(software, SLICE_LIT("kgo/")) ||
           slice_starts(software, SLICE_LIT("kafka-python/"));
}

#endif
