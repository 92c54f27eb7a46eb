/* A Span for each record of a batch whose traceparent (W3C Trace Context) is sampled.
 * Attributes follow the semantic conventions for messaging. No
 * key or value is read. */
#include "otlp/encode.h"

#include "base/codec.h"
#include "policy/trace/correlation.h"
#include "wire/batch.h"
#include "wire/error.h"

#include <sodium.h>
#include <stdio.h>

enum { ITEM = 2, TRACE_ID = 1, SPAN_ID = 2, PARENT_ID = 4, NAME = 5, KIND = 6, START = 7, END = 8 };
enum { ATTRIBUTE = 9, EVENT = 11, STATUS = 15, KIND_SERVER = 2, STATUS_ERROR = 2 };
enum { RECORDS_MAX_BYTES = 64 << 20, TEXT_MAX_BYTES = 255 };

struct context {
    uint8_t trace_id[16], parent_id[8], flags;
};

static bool take_hex(const uint8_t *text, uint8_t *out, size_t n)
{
    size_t got = 0;
    return hex_get(slice_of(text, 2 * n), out, n, &got) && got == n;
}

/* The last header counts, as in Kafka's clients. */
static bool context_of(const struct wire_record *record, struct context *out)
{
    struct wire_header_iter it;
    struct wire_record_header h;
    struct slice v = SLICE_NULL;
    uint8_t version;
    wire_header_iter_init(&it, record);
    while (wire_header_next(&it, &h))
        if (slice_eq_nocase(h.key, SLICE_LIT("traceparent")))
            v = h.value;
    return v.p != NULL && correlation_trace_id(v).n > 0 && take_hex(v.p, &version, 1) &&
           version != 0xff && take_hex(v.p + 3, out->trace_id, 16) &&
           take_hex(v.p + 36, out->parent_id, 8) && take_hex(v.p + 53, &out->flags, 1) &&
           !sodium_is_zero(out->trace_id, 16) && !sodium_is_zero(out->parent_id, 8);
}

static int64_t wall_ms(const struct batch_span *s, int64_t steady_ms)
{
    return s->time_ms - (s->times.answered_ms - steady_ms);
}

static void add_event(struct bytes *out, const struct batch_span *s, const char *name, int64_t ms)
{
    if (ms == 0)
        return;
    size_t event = encode_begin(out, EVENT);
    encode_time(out, 1, wall_ms(s, ms));
    encode_text(out, 2, slice_str(name));
    encode_end(out, event);
}

static void add_text(struct bytes *out, const char *name, struct slice v)
{
    encode_attribute(out, ATTRIBUTE, name,
                     slice_of(v.p, v.n < TEXT_MAX_BYTES ? v.n : TEXT_MAX_BYTES));
}

static bool is_error(const struct batch_span *s, const struct span_verdict *v)
{
    return s->error != 0 || (v != NULL && v->outcome != SPAN_SHADOW);
}

static void add_outcome(struct bytes *out, const struct batch_span *s, const struct span_verdict *v)
{
    static const char *const outcomes[] = {"rejected", "quarantined", "shadow"};
    const char *outcome = s->error != 0 ? "failed" : "accepted";
    char message[512];
    if (v != NULL && v->outcome != SPAN_REJECTED && s->error != 0)
        v = NULL; /* it was stored, but not acknowledged */
    const char *code = v != NULL ? verdict_code_name(v->code) : NULL;
    add_text(out, "writ.outcome", slice_str(v != NULL ? outcomes[v->outcome] : outcome));
    if (v != NULL) {
        add_text(out, "writ.verdict", slice_str(code));
        add_text(out, "writ.rule", v->rule);
        add_text(out, "writ.path", v->path);
    }
    if (!is_error(s, v))
        return;
    code = v != NULL ? code : wire_error_name(s->error);
    add_text(out, "error.type", slice_str(code));
    if (v != NULL && v->path.n > 0)
        (void)snprintf(message, sizeof message, "%s at %.*s: %s", code, SLICE_FMT(v->path),
                       verdict_cause(v->code));
    else if (v != NULL)
        (void)snprintf(message, sizeof message, "%s: %s", code, verdict_cause(v->code));
    else if (s->verdicts_n > 0 && !s->verdicts_cut && s->verdict->outcome == SPAN_REJECTED)
        (void)snprintf(message, sizeof message, "%s: another record in its batch is invalid", code);
    else
        (void)snprintf(message, sizeof message, "%s", code);
    size_t status = encode_begin(out, STATUS);
    encode_text(out, 2, slice_str(message));
    encode_varint(out, 3, STATUS_ERROR);
    encode_end(out, status);
}

static void add_span(struct bytes *out, const struct batch_span *s, const struct context *c,
                     int32_t index, int32_t records_n, const struct span_verdict *v)
{
    uint8_t id[8];
    char text[300];
    randombytes_buf(id, sizeof id);
    size_t span = encode_begin(out, ITEM);
    encode_bytes(out, TRACE_ID, slice_of(c->trace_id, sizeof c->trace_id));
    encode_bytes(out, SPAN_ID, slice_of(id, sizeof id));
    encode_bytes(out, PARENT_ID, slice_of(c->parent_id, sizeof c->parent_id));
    (void)snprintf(text, sizeof text, "append %.*s", SLICE_FMT(s->topic));
    encode_text(out, NAME, slice_str(text));
    encode_varint(out, KIND, KIND_SERVER);
    encode_time(out, START, wall_ms(s, s->times.arrived_ms));
    encode_time(out, END, s->time_ms);
    add_text(out, "messaging.system", SLICE_LIT("kafka"));
    add_text(out, "messaging.operation.name", SLICE_LIT("append"));
    add_text(out, "messaging.destination.name", s->topic);
    (void)snprintf(text, sizeof text, "%d", s->partition);
    add_text(out, "messaging.destination.partition.id", slice_str(text));
    add_text(out, "messaging.client.id", s->client_id);
    add_text(out, "writ.principal", s->principal);
    encode_int_attribute(out, ATTRIBUTE, "messaging.batch.message_count", records_n);
    if (s->error == 0 && s->base_offset >= 0)
        encode_int_attribute(out, ATTRIBUTE, "messaging.kafka.offset", s->base_offset + index);
    if (s->contract_version > 0)
        encode_int_attribute(out, ATTRIBUTE, "writ.contract.version", (int64_t)s->contract_version);
    add_event(out, s, "validated", s->times.validated_ms);
    add_event(out, s, "appended", s->times.appended_ms);
    add_outcome(out, s, v);
    encode_end(out, span);
}

void encode_spans(const struct batch_span *span, struct wire_codec_scratch *codec, span_gate *gate,
                  void *arg)
{
    struct wire_batch batch;
    struct wire_record_iter it;
    struct wire_record record;
    struct bytes scratch = {0}, *out;
    struct slice records;
    struct context c;
    struct err err;
    size_t at = 0;
    bool readable =
        wire_batch_parse(span->batch, &batch, &err) == 0 &&
        wire_batch_records(&batch, RECORDS_MAX_BYTES, codec, &scratch, &records, &err) == 0;
    if (readable)
        wire_record_iter_init(&it, records, &batch, true);
    while (readable && wire_record_next(&it, &record, &err) == 1) {
        const struct span_verdict *v = NULL;
        while (at < span->verdicts_n && span->verdict[at].index >= 0 &&
               span->verdict[at].index < record.index)
            at++;
        if (at < span->verdicts_n && span->verdict[at].index <= record.index)
            v = &span->verdict[at];
        if (!context_of(&record, &c) || (c.flags & 1) == 0)
            continue;
        bool unknown = span->verdicts_cut && at == span->verdicts_n && span->error == 0;
        if ((out = gate(arg, unknown ? NULL : span, is_error(span, v))) != NULL)
            add_span(out, span, &c, record.index, batch.records_count, v);
    }
    bytes_free(&scratch);
}
