/* Reads the gauges and sums that Writ subscribes to from an OTLP MetricsData message. The nesting
 * is fixed, unknown fields are skipped, and nothing is allocated. */
#include "flows/telemetry.h"

#include <math.h>

#define PRODUCER(name) "producer." name
#define CONSUMER(name) "consumer." name
#define BOTH(name)     PRODUCER(name), CONSUMER(name)

const struct telemetry_metric telemetry_metrics[TELEMETRY_METRICS] = {
    {"connections_created", BOTH("connection.creation.total")},
    {"request_latency_avg_ms", BOTH("node.request.latency.avg")},
    {"request_latency_max_ms", BOTH("node.request.latency.max")},
    {"queue_time_avg_ms", PRODUCER("record.queue.time.avg"), NULL},
    {"throttle_time_avg_ms", PRODUCER("produce.throttle.time.avg"), NULL},
    {"record_errors", PRODUCER("record.error.total"), NULL},
    {"record_retries", PRODUCER("record.retry.total"), NULL},
    {"assigned_partitions", NULL, CONSUMER("coordinator.assigned.partitions")},
    {"rebalance_latency_max_ms", NULL, CONSUMER("coordinator.rebalance.latency.max")},
    {"commit_latency_avg_ms", NULL, CONSUMER("coordinator.commit.latency.avg")},
    {"fetch_latency_avg_ms", NULL, CONSUMER("fetch.manager.fetch.latency.avg")},
    {"poll_idle_ratio", NULL, CONSUMER("poll.idle.ratio.avg")},
};

enum wire_type { VARINT = 0, FIXED64 = 1, DELIMITED = 2, FIXED32 = 5 };

/* Field numbers of opentelemetry-proto. */
enum {
    DATA_RESOURCE_METRICS = 1,
    RESOURCE_METRICS_RESOURCE = 1,
    RESOURCE_METRICS_SCOPE_METRICS = 2,
    RESOURCE_ATTRIBUTES = 1,
    ATTRIBUTE_KEY = 1,
    ATTRIBUTE_VALUE = 2,
    VALUE_STRING = 1,
    SCOPE_METRICS_METRICS = 2,
    METRIC_NAME = 1,
    METRIC_GAUGE = 5,
    METRIC_SUM = 7,
    SERIES_DATA_POINTS = 1,
    POINT_AS_DOUBLE = 4,
    POINT_AS_INT = 6,
};

struct parser {
    struct telemetry_client *out;
    bool malformed;
};

struct field {
    uint64_t number;
    unsigned type;
    struct slice bytes;
};

static bool take_varint(struct slice *in, uint64_t *value)
{
    *value = 0;
    for (size_t i = 0; i < in->n && i < 10; i++) {
        *value |= (uint64_t)(in->p[i] & 0x7f) << (7 * i);
        if (in->p[i] < 0x80) {
            *in = slice_of(in->p + i + 1, in->n - i - 1);
            return true;
        }
    }
    return false;
}

static bool next_field(struct parser *p, struct slice *in, struct field *f)
{
    uint64_t tag, size = 0, ignored;
    if (in->n == 0 || p->malformed)
        return false;
    bool valid = take_varint(in, &tag) && tag >> 3 != 0;
    *f = (struct field){.number = tag >> 3, .type = tag & 7};
    if (f->type == FIXED64 || f->type == FIXED32)
        size = f->type == FIXED64 ? 8 : 4;
    else if (f->type == VARINT)
        valid = valid && take_varint(in, &ignored);
    else
        valid = valid && f->type == DELIMITED && take_varint(in, &size);
    p->malformed = !valid || size > in->n;
    if (p->malformed)
        return false;
    f->bytes = slice_of(in->p, size);
    *in = slice_of(in->p + size, in->n - size);
    return true;
}

/* Advances to the next string or message with this number. */
static bool next_member(struct parser *p, struct slice *in, uint64_t number, struct slice *out)
{
    for (struct field f; next_field(p, in, &f);) {
        if (f.number == number && f.type == DELIMITED) {
            *out = f.bytes;
            return true;
        }
    }
    return false;
}

static struct slice member(struct parser *p, struct slice in, uint64_t number)
{
    struct slice last = SLICE_NULL;
    while (next_member(p, &in, number, &last))
        continue;
    return last;
}

static void read_point(struct parser *p, struct slice point, size_t metric)
{
    for (struct field f; next_field(p, &point, &f);) {
        uint64_t bits = 0;
        double value;
        if (f.type != FIXED64 || (f.number != POINT_AS_DOUBLE && f.number != POINT_AS_INT))
            continue;
        for (size_t i = f.bytes.n; i-- > 0;)
            bits = bits << 8 | f.bytes.p[i];
        memcpy(&value, &bits, sizeof value);
        if (f.number == POINT_AS_INT)
            value = (double)(int64_t)bits;
        /* Java reports NaN for an average without samples. */
        if (isfinite(value) &&
            (!(p->out->reported >> metric & 1) || value > p->out->value[metric])) {
            p->out->value[metric] = value;
            p->out->reported |= 1U << metric;
        }
    }
}

static void read_metric(struct parser *p, struct slice metric)
{
    struct slice name = member(p, metric, METRIC_NAME), point;
    const struct slice prefix = SLICE_LIT(TELEMETRY_PREFIX);
    if (slice_starts(name, prefix))
        name = slice_of(name.p + prefix.n, name.n - prefix.n);
    for (size_t i = 0; i < TELEMETRY_METRICS && name.n; i++) {
        bool consumes = slice_eq_str(name, telemetry_metrics[i].consumer);
        if (!consumes && !slice_eq_str(name, telemetry_metrics[i].producer))
            continue;
        p->out->consumes = consumes;
        struct slice gauge = member(p, metric, METRIC_GAUGE);
        struct slice points = gauge.p ? gauge : member(p, metric, METRIC_SUM);
        while (next_member(p, &points, SERIES_DATA_POINTS, &point))
            read_point(p, point, i);
    }
}

static void read_resource(struct parser *p, struct slice resource)
{
    for (struct slice attribute; next_member(p, &resource, RESOURCE_ATTRIBUTES, &attribute);)
        if (slice_eq_str(member(p, attribute, ATTRIBUTE_KEY), "group_id"))
            p->out->group = member(p, member(p, attribute, ATTRIBUTE_VALUE), VALUE_STRING);
}

bool telemetry_parse(struct slice message, struct telemetry_client *out)
{
    struct parser p = {.out = out};
    struct slice resource, scope, metric;
    while (next_member(&p, &message, DATA_RESOURCE_METRICS, &resource)) {
        read_resource(&p, member(&p, resource, RESOURCE_METRICS_RESOURCE));
        while (next_member(&p, &resource, RESOURCE_METRICS_SCOPE_METRICS, &scope))
            while (next_member(&p, &scope, SCOPE_METRICS_METRICS, &metric))
                read_metric(&p, metric);
    }
    return !p.malformed;
}
