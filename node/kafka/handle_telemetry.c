/* GetTelemetrySubscriptions (71) and PushTelemetry (72), of KIP-714. All clients get the same
 * subscription, so any node accepts a push, also after a restart. Compression is not offered:
 * the few metrics are small, and nothing has to be decompressed on the data thread. */
#include "kafka/handlers.h"

enum { OFF_INTERVAL_MS = 300000, SUBSCRIPTION_VERSION = 1 };

static const uint8_t no_instance[TELEMETRY_INSTANCE_BYTES] = {0};

static int32_t subscription_id(const struct broker *b)
{
    return (int32_t)b->config.telemetry_interval_ms << 8 | SUBSCRIPTION_VERSION;
}

static void request_metric(struct request_row *row,
                           struct wire_get_telemetry_subscriptions_response *resp, const char *name)
{
    if (!name)
        return;
    resp->requested_metrics[resp->requested_metrics_n++] =
        slice_str(arena_printf(&row->arena, TELEMETRY_PREFIX "%s", name));
}

static void subscriptions_begin(struct broker *b, struct request_row *row)
{
    const struct wire_get_telemetry_subscriptions_request *req = row->request;
    struct wire_get_telemetry_subscriptions_response resp =
        wire_get_telemetry_subscriptions_response_default;
    struct slice names[2 * TELEMETRY_METRICS];
    bool on = b->config.telemetry_interval_ms > 0;
    memcpy(resp.client_instance_id, req->client_instance_id, sizeof no_instance);
    if (memcmp(req->client_instance_id, no_instance, sizeof no_instance) == 0) {
        /* Hashed, so that a client learns nothing about the broker's random numbers. */
        const uint64_t unique[] = {row->id, (uint64_t)b->time_ms, (uint64_t)b->config.node_id};
        const uint64_t id[] = {hash_bytes(slice_of(unique, sizeof unique), b->config.seed),
                               hash_bytes(slice_of(unique, sizeof unique), b->config.seed + 1)};
        memcpy(resp.client_instance_id, id, sizeof id);
        resp.client_instance_id[6] = (resp.client_instance_id[6] & 0x0f) | 0x40; /* UUID v4 */
        resp.client_instance_id[8] = (resp.client_instance_id[8] & 0x3f) | 0x80;
    }
    resp.subscription_id = subscription_id(b);
    resp.push_interval_ms = on ? (int32_t)b->config.telemetry_interval_ms : OFF_INTERVAL_MS;
    resp.telemetry_max_bytes = TELEMETRY_PUSH_MAX_BYTES;
    resp.requested_metrics = names;
    /* Java's client has hundreds of metrics, so it gets a list. Others get one prefix: older
     * versions of librdkafka match nothing in such a list, and 2.5.0 then aborts the application.
     */
    bool java =
        row->conn && slice_starts(slice_str(row->conn->software), SLICE_LIT("apache-kafka-java"));
    if (on && !java)
        names[resp.requested_metrics_n++] = SLICE_LIT(TELEMETRY_PREFIX);
    for (size_t i = 0; on && java && i < TELEMETRY_METRICS; i++) {
        request_metric(row, &resp, telemetry_metrics[i].producer);
        request_metric(row, &resp, telemetry_metrics[i].consumer);
    }
    row_answer(b, row, &resp);
}

static int16_t take_push(struct broker *b, const struct request_row *row)
{
    const struct wire_push_telemetry_request *req = row->request;
    struct telemetry_client c = {.principal = conn_principal(row->conn),
                                 .client_id = row->header.client_id,
                                 .software = slice_str(row->conn ? row->conn->software : ""),
                                 .time_ms = b->time_ms};
    memcpy(c.instance, req->client_instance_id, sizeof c.instance);
    if (memcmp(c.instance, no_instance, sizeof no_instance) == 0)
        return WIRE_E_INVALID_REQUEST;
    if (b->config.telemetry_interval_ms == 0 || req->subscription_id != subscription_id(b))
        return WIRE_E_UNKNOWN_SUBSCRIPTION_ID;
    if (req->compression_type != 0)
        return WIRE_E_UNSUPPORTED_COMPRESSION_TYPE;
    if (req->metrics.n > TELEMETRY_PUSH_MAX_BYTES)
        return WIRE_E_TELEMETRY_TOO_LARGE;
    const struct telemetry_client *last =
        telemetry_find(b->flows.telemetry, c.principal, c.instance);
    int64_t since_ms = last ? c.time_ms - last->time_ms : -1;
    if (!req->terminating && since_ms >= 0 && since_ms < b->config.telemetry_interval_ms / 4)
        return WIRE_E_THROTTLING_QUOTA_EXCEEDED; /* clients vary the interval by up to a half */
    if (!telemetry_parse(req->metrics, &c))
        return WIRE_E_INVALID_RECORD;
    if (c.reported && row->conn)
        telemetry_put(b->flows.telemetry, &c);
    return 0;
}

static void push_begin(struct broker *b, struct request_row *row)
{
    struct wire_push_telemetry_response resp = wire_push_telemetry_response_default;
    resp.error_code = take_push(b, row);
    row_answer(b, row, &resp);
}

const struct handler handler_get_telemetry_subscriptions = {.begin = subscriptions_begin};
const struct handler handler_push_telemetry = {.begin = push_begin};
