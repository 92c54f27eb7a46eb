/* A header with a checksum, and then entries, each with its type and length so that a reader can
 * skip unknown entries and trailing fields. Numbers within entries are varints. */
#include "flows/encoding.h"

#include "base/codec.h"
#include "base/crc32c.h"
#include "flows/evictions.h"

#include <math.h>

static const char magic[8] = {'W', 'R', 'I', 'T', 'f', 'l', 'o', '1'};
enum {
    HEADER_BYTES = sizeof magic + 8, /* magic, length of the rest, its CRC */
    ENTRY_FLOW = 1,
    ENTRY_CLIENT = 2,
    ENTRY_COVERAGE = 3, /* says that uses of permissions were recorded; has flows_evicted_ms */
};
#define TIME_MAX_MS (UINT64_C(1) << 48)

static void put_text(struct bytes *out, struct slice s)
{
    bytes_add_varint(out, s.n);
    bytes_add_slice(out, s);
}

static void put_flow(struct bytes *out, const struct flow *flow, unsigned minutes)
{
    const struct flow_lag *lag = &flow->lag;
    const uint64_t number[] = {flow->id.kind,
                               flow->total.records,
                               flow->total.bytes,
                               flow->total.rejected,
                               (uint64_t)flow->first_ms,
                               (uint64_t)flow->last_ms,
                               (uint64_t)lag->measured_ms,
                               (uint64_t)lag->records + 1,
                               (uint64_t)lag->ms + 1,
                               (uint64_t)flow->minute,
                               flow->history ? minutes : 0};
    put_text(out, slice_of(flow->id.topic_id, FLOW_TOPIC_ID_BYTES));
    put_text(out, flow->id.topic);
    put_text(out, flow->id.name);
    put_text(out, flow->id.principal);
    put_text(out, flow->id.client_id);
    for (size_t i = 0; i < sizeof number / sizeof *number; i++)
        bytes_add_varint(out, number[i]);
    for (unsigned i = 0; flow->history && i < minutes; i++) {
        struct flow_minute m = flow_minute_at(flow, flow->minute - i);
        bytes_add_varint(out, m.bytes);
        bytes_add_varint(out, m.records);
        bytes_add_varint(out, m.rejected);
        bytes_add_varint(out, m.lag_records);
        bytes_add_varint(out, m.lag_ms);
    }
    bytes_add_varint(out, flow->transaction ? FLOW_TRANSACTIONS : 0);
    for (size_t i = 0; flow->transaction && i < FLOW_TRANSACTIONS; i++) {
        bytes_add_varint(out, flow->transaction[i].hash);
        bytes_add_varint(out, (uint64_t)flow->transaction[i].last_ms);
    }
    if (flow->total.neighbours > 0 || flow->total.misplaced > 0) {
        bytes_add_varint(out, flow->total.neighbours);
        bytes_add_varint(out, (uint64_t)flow->neighbours_ms);
    }
    if (flow->total.misplaced > 0) {
        bytes_add_varint(out, flow->total.misplaced);
        bytes_add_varint(out, flow->total.layout);
        bytes_add_varint(out, (uint64_t)flow->misplaced_ms);
    }
}

static void put_client(struct bytes *out, const struct telemetry_client *c)
{
    put_text(out, slice_of(c->instance, sizeof c->instance));
    put_text(out, c->principal);
    put_text(out, c->client_id);
    put_text(out, c->software);
    put_text(out, c->group);
    bytes_add_varint(out, c->consumes);
    bytes_add_varint(out, (uint64_t)c->time_ms);
    bytes_add_varint(out, c->reported);
    for (size_t i = 0; i < TELEMETRY_METRICS; i++) {
        uint64_t bits;
        memcpy(&bits, &c->value[i], sizeof bits);
        if (c->reported >> i & 1)
            bytes_add_varint(out, bits);
    }
}

static void put_entry(struct bytes *out, unsigned type, struct bytes *entry)
{
    bytes_add_varint(out, type);
    put_text(out, bytes_slice(entry));
    bytes_clear(entry);
}

void flows_encode(const struct flows *f, const struct flows_selection *s, struct bytes *out)
{
    struct bytes entry = {0};
    size_t from = out->n;
    bytes_add(out, magic, sizeof magic);
    bytes_add_be64(out, 0);
    bytes_add_varint(out, s->generation);
    bytes_add_varint(out, (uint64_t)flows_summary(f).since_ms);
    bytes_add_varint(out, flows_summary(f).evicted);
    for (size_t i = 0; i < flows_size(f); i++) {
        const struct flow *flow = flows_at(f, i);
        bool is_other = slice_cmp(flow->id.topic, s->first_topic) < 0 ||
                        (s->last_topic.n && slice_cmp(flow->id.topic, s->last_topic) > 0);
        if (is_other && !s->with_others)
            continue;
        bool large = s->history_max_bytes && out->n - from > s->history_max_bytes;
        put_flow(&entry, flow, is_other ? 0 : large ? FLOW_RATE_MINUTES : s->minutes);
        put_entry(out, ENTRY_FLOW, &entry);
    }
    for (size_t i = 0; s->telemetry && i < telemetry_size(s->telemetry); i++) {
        put_client(&entry, telemetry_at(s->telemetry, i));
        put_entry(out, ENTRY_CLIENT, &entry);
    }
    bytes_add_varint(&entry, (uint64_t)flows_evicted_ms(f));
    put_entry(out, ENTRY_COVERAGE, &entry);
    bytes_free(&entry);
    uint8_t *header = out->p + from;
    size_t n = out->n - from - HEADER_BYTES;
    be32_put(header + sizeof magic, (uint32_t)n);
    be32_put(header + sizeof magic + 4, crc32c(0, header + HEADER_BYTES, n));
}

struct reader {
    struct slice rest;
    bool failed; /* then all further numbers are 0, and all texts empty */
};

static uint64_t take_number(struct reader *r, uint64_t max)
{
    uint64_t v = 0;
    for (size_t i = 0; !r->failed && i < r->rest.n && i < 10; i++) {
        v |= (uint64_t)(r->rest.p[i] & 0x7f) << (7 * i);
        if (r->rest.p[i] >= 0x80)
            continue;
        r->rest = slice_of(r->rest.p + i + 1, r->rest.n - i - 1);
        r->failed = v > max;
        return r->failed ? 0 : v;
    }
    r->failed = true;
    return 0;
}

static struct slice take_text(struct reader *r)
{
    uint64_t n = take_number(r, UINT32_MAX);
    r->failed |= n > r->rest.n;
    if (r->failed)
        return SLICE_NULL;
    struct slice text = slice_of(r->rest.p, n);
    r->rest = slice_of(r->rest.p + n, r->rest.n - n);
    return text;
}

static bool take_flow(struct reader r, struct flows *f)
{
    struct flow_minute history[FLOW_MINUTES] = {0};
    struct flow_transaction transaction[FLOW_TRANSACTIONS] = {0};
    struct flow flow = {0};
    struct slice topic_id = take_text(&r);
    flow.id.topic_id = topic_id.p;
    flow.id.topic = take_text(&r);
    flow.id.name = take_text(&r);
    flow.id.principal = take_text(&r);
    flow.id.client_id = take_text(&r);
    uint64_t kind = take_number(&r, UINT64_MAX);
    flow.total.records = take_number(&r, UINT64_MAX);
    flow.total.bytes = take_number(&r, UINT64_MAX);
    flow.total.rejected = take_number(&r, UINT64_MAX);
    flow.first_ms = (int64_t)take_number(&r, TIME_MAX_MS);
    flow.last_ms = (int64_t)take_number(&r, TIME_MAX_MS);
    flow.lag.measured_ms = (int64_t)take_number(&r, TIME_MAX_MS);
    flow.lag.records = (int64_t)(take_number(&r, UINT64_MAX) & INT64_MAX) - 1;
    flow.lag.ms = (int64_t)(take_number(&r, UINT64_MAX) & INT64_MAX) - 1;
    flow.minute = (int64_t)take_number(&r, TIME_MAX_MS);
    int64_t minutes = (int64_t)take_number(&r, FLOW_MINUTES);
    for (int64_t i = 0; i < minutes; i++) {
        struct flow_minute *m = &history[(flow.minute + FLOW_MINUTES - i) % FLOW_MINUTES];
        m->bytes = take_number(&r, UINT64_MAX);
        m->records = (uint32_t)take_number(&r, UINT32_MAX);
        m->rejected = (uint32_t)take_number(&r, UINT32_MAX);
        m->lag_records = (uint32_t)take_number(&r, UINT32_MAX);
        m->lag_ms = (uint32_t)take_number(&r, UINT32_MAX);
        flow.history = history;
    }
    /* An entry of release 0.3.0 ends here. */
    uint64_t transactions = r.rest.n > 0 ? take_number(&r, FLOW_TRANSACTIONS) : 0;
    for (size_t i = 0; i < transactions; i++) {
        transaction[i].hash = take_number(&r, UINT64_MAX);
        transaction[i].last_ms = (int64_t)take_number(&r, TIME_MAX_MS);
        flow.transaction = transaction;
    }
    if (r.rest.n > 0) { /* release 0.4.0 neither writes nor reads these */
        flow.total.neighbours = take_number(&r, UINT64_MAX);
        flow.neighbours_ms = (int64_t)take_number(&r, TIME_MAX_MS);
    }
    if (r.rest.n > 0) {
        flow.total.misplaced = take_number(&r, UINT64_MAX);
        flow.total.layout = take_number(&r, UINT64_MAX);
        flow.misplaced_ms = (int64_t)take_number(&r, TIME_MAX_MS);
    }
    if (r.failed || topic_id.n != FLOW_TOPIC_ID_BYTES)
        return false;
    if (kind < FLOW_KINDS) {
        flow.id.kind = (enum flow_kind)kind;
        flows_merge(f, &flow);
    }
    return true;
}

static bool take_client(struct reader r, struct telemetry *t)
{
    struct telemetry_client c = {0};
    struct slice instance = take_text(&r);
    c.principal = take_text(&r);
    c.client_id = take_text(&r);
    c.software = take_text(&r);
    c.group = take_text(&r);
    c.consumes = take_number(&r, 1);
    c.time_ms = (int64_t)take_number(&r, TIME_MAX_MS);
    c.reported = (uint32_t)take_number(&r, UINT32_MAX) & ((1U << TELEMETRY_METRICS) - 1);
    for (size_t i = 0; i < TELEMETRY_METRICS; i++) {
        uint64_t bits = c.reported >> i & 1 ? take_number(&r, UINT64_MAX) : 0;
        memcpy(&c.value[i], &bits, sizeof bits);
        r.failed |= !isfinite(c.value[i]);
    }
    if (r.failed || instance.n != sizeof c.instance)
        return false;
    memcpy(c.instance, instance.p, sizeof c.instance);
    telemetry_put(t, &c);
    return true;
}

static struct reader open_body(struct slice in)
{
    if (in.n < HEADER_BYTES || memcmp(in.p, magic, sizeof magic) != 0)
        return (struct reader){.failed = true};
    struct slice body = slice_of(in.p + HEADER_BYTES, be32_get(in.p + sizeof magic));
    return (struct reader){body,
                           body.n > in.n - HEADER_BYTES ||
                               crc32c(0, body.p, body.n) != be32_get(in.p + sizeof magic + 4)};
}

uint64_t flows_generation(struct slice in)
{
    struct reader r = open_body(in);
    return take_number(&r, INT64_MAX);
}

bool flows_decode(struct slice in, struct flows *f, struct telemetry *t)
{
    struct reader r = open_body(in);
    (void)take_number(&r, INT64_MAX);
    int64_t since_ms = (int64_t)take_number(&r, TIME_MAX_MS);
    uint64_t evicted = take_number(&r, UINT64_MAX);
    /* A table of release 0.3.0 has no ENTRY_COVERAGE, and is complete for no time in the past. */
    int64_t complete_ms = INT64_MAX, evicted_ms = INT64_MAX;
    while (!r.failed && r.rest.n > 0) {
        uint64_t type = take_number(&r, UINT64_MAX);
        struct reader entry = {.rest = take_text(&r)};
        if (type == ENTRY_FLOW)
            r.failed |= !take_flow(entry, f);
        else if (type == ENTRY_CLIENT && t)
            r.failed |= !take_client(entry, t);
        if (type == ENTRY_COVERAGE) {
            complete_ms = since_ms;
            evicted_ms = (int64_t)take_number(&entry, TIME_MAX_MS);
        }
    }
    if (r.failed)
        return false;
    flows_merge_summary(f, complete_ms, evicted);
    flows_merge_evicted_ms(f, evicted > 0 ? evicted_ms : 0);
    return true;
}
