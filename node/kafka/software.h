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

/* The blocking Python package of `writ generate`, which sends the other records of a rejected batch
 * again. */
static inline bool software_is_own_package(const struct conn *c)
{
    return slice_starts(slice_str(c->software), SLICE_LIT("confluent-kafka-python-writ/"));
}

/* franz-go and kafka-python. Java's consumer does the same, but its `listTopics`, from which
 * frameworks select by pattern, includes internal topics. */
static inline bool software_skips_internal_topics(const struct conn *c)
{
    struct slice software = slice_str(c->software);
    return slice_starts(software, SLICE_LIT("kgo/")) ||
           slice_starts(software, SLICE_LIT("kafka-python/"));
}

/* Does the producer halve a batch each time that it gets MESSAGE_TOO_LARGE? Java's does from 4.2 on
 * (KAFKA-8350). Earlier ones repeat the batch, and can lose its records (KAFKA-19479), so a version
 * counts only if it has exactly the form of Apache's. Confluent numbers its builds of any Kafka
 * from 5 upwards. */
static inline bool software_halves_batches(const struct conn *c)
{
    struct slice version = slice_str(c->software);
    if (!slice_take(&version, "apache-kafka-java/4."))
        return false;
    int64_t minor = slice_take_int(&version, INT16_MAX);
    return minor >= 2 && slice_take(&version, ".") && slice_to_int(version, INT16_MAX) >= 0;
}

#endif
