/* The latest metrics that each Kafka client has pushed (KIP-714), in a bounded table. */
#ifndef FLOWS_TELEMETRY_H
#define FLOWS_TELEMETRY_H

#include "flows/flows.h"

enum {
    TELEMETRY_CLIENTS_MAX = 4096, /* on one node */
    TELEMETRY_KEEP_MS = 15 * 60000,
    TELEMETRY_PUSH_MAX_BYTES = 256 << 10,
    TELEMETRY_INSTANCE_BYTES = 16,
    TELEMETRY_METRICS = 12,
    TELEMETRY_TEXT_MAX = 255,
};

#define TELEMETRY_PREFIX "org.apache.kafka."

/* The position of a metric is part of the encoding between nodes: only append. */
struct telemetry_metric {
    const char *field;               /* in the API */
    const char *producer, *consumer; /* after TELEMETRY_PREFIX; NULL: that client has none */
};
extern const struct telemetry_metric telemetry_metrics[TELEMETRY_METRICS];

struct telemetry_client {
    uint8_t instance[TELEMETRY_INSTANCE_BYTES];
    struct slice principal, client_id, software;
    struct slice group; /* as the client reports it; may be empty */
    bool consumes;
    uint32_t reported; /* bit i: value[i] is set */
    double value[TELEMETRY_METRICS];
    int64_t time_ms;
};

/* Reads an OTLP MetricsData message into group, consumes, reported and value. Of several data
 * points, such as one for each broker, the largest counts. Returns false if it is malformed. */
bool telemetry_parse(struct slice message, struct telemetry_client *out);

struct telemetry;
struct telemetry *telemetry_new(uint64_t seed, size_t max);
void telemetry_free(struct telemetry *t); /* NULL is allowed */
/* Copies c, unless a later report of the same principal and instance is known. If the table is
 * full, the oldest report is dropped. */
void telemetry_put(struct telemetry *t, const struct telemetry_client *c);
const struct telemetry_client *telemetry_find(const struct telemetry *t, struct slice principal,
                                              const uint8_t instance[TELEMETRY_INSTANCE_BYTES]);
void telemetry_expire(struct telemetry *t, int64_t now_ms);
size_t telemetry_size(const struct telemetry *t);
const struct telemetry_client *telemetry_at(const struct telemetry *t, size_t i);
/* Stores at most `max` clients of a flow, and returns their number. They have its principal, and
 * its group or else its client ID. The first call after a change sorts the table. */
size_t telemetry_of(struct telemetry *t, const struct flow_id *id,
                    const struct telemetry_client **out, size_t max);

#endif
