/* Selects the parser for a request, and assigns keys and partitions. */
#include "events/send/parse.h"

#include "base/codec.h"
#include "base/mem.h"
#include "base/text_encoding.h"
#include "policy/partitioner.h"
#include "routes/parameter.h"
#include "wire/deflate.h"

void send_request_free(struct send_request *r)
{
    arena_free(&r->arena);
    bytes_free(&r->inflated);
    mem_free(r->record);
}

/* ---- Partitions ---- */

/* The `once` ID of the first record without a key, less its position in the request. Returns
 * SLICE_NULL if there is none. */
static struct slice keyless_once_id(const struct send_parser *p)
{
    const struct contract *c = p->in->topic->contract;
    if (!c || c->once.id != ONCE_HEADER)
        return SLICE_NULL;
    for (size_t i = 0; i < p->request->records_n; i++) {
        const struct send_record *r = &p->request->record[i];
        const struct wire_record_header *h = send_find_header(r, c->once.header);
        if (r->key.bytes.p || !h || h->value.n == 0)
            continue;
        const uint8_t *end = r->is_numbered ? memrchr(h->value.p, '/', h->value.n) : NULL;
        return end ? slice_of(h->value.p, (size_t)(end - h->value.p)) : h->value;
    }
    return SLICE_NULL;
}

/* Records without a key stay together, and so keep their order. A repeated request must reach the
 * partition that knows its idempotency key, or the offset of its `once` ID. */
static int32_t keyless_partition(const struct send_parser *p)
{
    const struct view_topic *t = p->in->topic;
    uint32_t n = (uint32_t)t->partitions_n, first = p->in->spread % n;
    if (p->request->has_idempotency_key)
        return (int32_t)(be32_get(p->request->idempotency + 4) % n);
    struct slice id = keyless_once_id(p);
    if (id.p)
        first = (uint32_t)key_partition(key_layout_of(NULL, t->partitions_n), id);
    for (uint32_t i = 0; i < n; i++)
        if (t->partition[(first + i) % n].leader >= 0)
            return (int32_t)((first + i) % n);
    return (int32_t)first;
}

static void assign_partitions(struct send_parser *p)
{
    struct send_request *q = p->request;
    int32_t n = p->in->topic->partitions_n, keyless = keyless_partition(p);
    struct key_layout layout = key_layout_of(p->in->topic->contract, n);
    for (size_t i = 0; i < q->records_n; i++) {
        struct send_record *r = &q->record[i];
        if (r->partition >= n && r->state == SEND_UNCONVERTED)
            r->partition = keyless;
        if (r->partition >= n)
            send_fail(p, r, "partition.unknown", SLICE_NULL,
                      "there is no partition %d; the topic has partitions 0 to %d", r->partition,
                      n - 1);
        if (r->state == SEND_FAILED)
            continue;
        if (r->partition < 0)
            r->partition = r->key.bytes.p ? key_partition(layout, r->key.bytes) : keyless;
        q->open_n++;
    }
}

/* ---- The request ---- */

static bool is_gzip(struct slice coding)
{
    return slice_eq_nocase(coding, SLICE_LIT("gzip")) ||
           slice_eq_nocase(coding, SLICE_LIT("x-gzip"));
}

/* Returns nothing for "identity", and a name that is not supported if the fields disagree. Fields
 * after gzip do not count: if their codings had been applied, the body would not decompress. */
static struct slice content_coding(const struct send_input *in)
{
    struct slice coding = SLICE_NULL;
    for (size_t i = 0; i < in->fields_n && !is_gzip(coding); i++) {
        struct slice value = in->field[i].value;
        if (!slice_eq_str(in->field[i].key, "content-encoding") || value.n == 0 ||
            slice_eq_nocase(value, SLICE_LIT("identity")))
            continue;
        if (coding.n > 0 && !slice_eq_nocase(coding, value))
            return SLICE_LIT("several");
        coding = value;
    }
    return coding;
}

static bool take_body(struct send_parser *p)
{
    struct slice coding = content_coding(p->in);
    struct err err = {0};
    p->body = p->in->body.p ? p->in->body : SLICE_LIT("");
    if (coding.n == 0)
        return true;
    bool deflated = slice_eq_nocase(coding, SLICE_LIT("deflate"));
    if (!deflated && !is_gzip(coding))
        return send_reject(p->request, 415, "encoding.unsupported",
                           "Content-Encoding must be gzip or deflate");
    int code = deflated ? wire_inflate(p->body, SEND_BODY_MAX_BYTES, &p->request->inflated, &err)
                        : wire_decompress(WIRE_CODEC_GZIP, p->body, SEND_BODY_MAX_BYTES, NULL,
                                          &p->request->inflated, &err);
    if (code == ERR_LIMIT)
        return send_reject(p->request, 413, "body.too-large",
                           "the decompressed body exceeds %d MiB", SEND_BODY_MAX_BYTES >> 20);
    if (code)
        return send_reject(p->request, 400, "body.malformed", "the body is not %s: %s",
                           deflated ? "deflate" : "gzip", err.msg);
    p->body = p->request->inflated.n ? bytes_slice(&p->request->inflated) : SLICE_LIT("");
    return true;
}

static bool take_flag(struct send_parser *p, enum parameter_id id, bool *out)
{
    struct slice text = send_query(p, parameter_of(id)->name);
    struct err err;
    int64_t v = 0;
    bool ok = !text.p || parameter_parse(id, text, &v, &err) == 0;
    *out = v;
    return ok || send_reject(p->request, 400, "query.invalid", "%s", err.msg);
}

static bool take_partition(struct send_parser *p)
{
    struct slice text = send_query(p, "partition");
    int64_t v = -1;
    if (!text.p)
        return true;
    if (send_parse_json(p, text) || !json_int64(&p->doc, 0, &v) || v < 0)
        return send_reject(p->request, 400, "query.invalid",
                           "\"partition\" must be the number of a partition");
    if (v >= p->in->topic->partitions_n)
        return send_reject(p->request, 404, "partition.unknown",
                           "there is no partition %lld; the topic has partitions 0 to %d",
                           (long long)v, p->in->topic->partitions_n - 1);
    p->defaults.partition = (int32_t)v;
    return true;
}

static bool take_key(struct send_parser *p)
{
    struct slice key = send_query(p, "key"), encoded = send_query(p, "key_base64");
    if (key.p && encoded.p)
        return send_reject(p->request, 400, "query.invalid",
                           "give \"key\" or \"key_base64\", not both");
    if (key.p)
        p->defaults.key = (struct send_data){.bytes = key, .form = FORM_TEXT};
    if (encoded.p)
        p->defaults.key.bytes = send_base64(p, encoded);
    return !encoded.p || p->defaults.key.bytes.p ||
           send_reject(p->request, 400, "query.invalid",
                       "\"key_base64\" must be base64 with padding, and + must be written as %%2B");
}

/* The same key must have the same bytes, however its value is indented. */
static struct send_data key_of_field(struct send_parser *p, uint32_t node)
{
    struct send_data key = {.bytes = json_verbatim(&p->doc, node), .form = FORM_MEMBER};
    struct bytes text = {0};
    if (json_type(&p->doc, node) == JSON_STRING)
        return key;
    json_squeeze(key.bytes, &text);
    key = (struct send_data){.bytes = arena_copy(p->arena, bytes_slice(&text)), .form = FORM_TEXT};
    bytes_free(&text);
    return key;
}

static bool take_keys_from_values(struct send_parser *p)
{
    enum { POINTER_MAX_BYTES = 255 };
    const struct view_topic *t = p->in->topic;
    bool quarantines = t->governed && t->contract && t->contract->mode == MODE_QUARANTINE;
    struct slice pointer = send_query(p, "key_field");
    if (!pointer.p)
        return true;
    if (p->defaults.key.bytes.p)
        return send_reject(p->request, 400, "query.invalid",
                           "give a key or \"key_field\", not both");
    if (pointer.n == 0 || pointer.n > POINTER_MAX_BYTES)
        return send_reject(
            p->request, 400, "query.invalid",
            "\"key_field\" must be a JSON Pointer of at most %d bytes, such as /customer/id",
            POINTER_MAX_BYTES);
    if (pointer.p[0] != '/')
        pointer = slice_str(arena_printf(p->arena, "/%.*s", SLICE_FMT(pointer)));
    for (size_t i = 0; i < p->request->records_n; i++) {
        struct send_record *r = &p->request->record[i];
        if (r->state != SEND_WAITING || r->key.bytes.p)
            continue;
        const char *why = r->value.bytes.p ? send_parse_json(p, r->value.bytes) : "is null";
        uint32_t node = why ? JSON_NONE : json_at(&p->doc, 0, pointer);
        if (json_type(&p->doc, node) != JSON_NULL)
            r->key = key_of_field(p, node);
        else if (quarantines)
            send_add_header(p, r, SLICE_LIT(WIRE_KEY_FIELD_HEADER), pointer);
        else
            send_fail(p, r, "record.invalid", pointer, "key_field finds no key: the value %s",
                      why ? why : "lacks this field, or it is null");
    }
    return true;
}

static bool parse_native(struct send_parser *p)
{
    struct slice type = p->in->media_type;
    bool envelope, tombstone, is_json;
    if (!take_key(p) || !take_flag(p, PARAM_SEND_ENVELOPE, &envelope) ||
        !take_flag(p, PARAM_SEND_TOMBSTONE, &tombstone) ||
        !take_flag(p, PARAM_SEND_SPLIT, &p->splits) || !take_flag(p, PARAM_SEND_JSON, &is_json) ||
        !take_flag(p, PARAM_SEND_PARTITION_BY_KEY, &p->partitions_by_key))
        return false;
    if (p->partitions_by_key && p->defaults.partition >= 0)
        return send_reject(p->request, 400, "query.invalid",
                           "give \"partition\" or \"partition_by_key\", not both");
    if (is_json && slice_eq_str(type, "text/plain"))
        type = SLICE_LIT("application/json");
    if (p->splits && (send_is_cloudevent(p) || slice_eq_str(type, "application/octet-stream")))
        return send_reject(p->request, 400, "query.invalid",
                           "\"split\" divides only JSON and NDJSON, not bytes or CloudEvents");
    if (tombstone && p->body.n > 0)
        return send_reject(p->request, 400, "body.invalid", "a tombstone must have an empty body");
    if (send_is_cloudevent(p))
        return send_parse_cloudevents(p);
    if (tombstone)
        return send_add_value(p, SLICE_NULL, FORM_BYTES);
    if (slice_eq_str(type, SEND_ENVELOPE_TYPE) || (envelope && send_is_json_type(type)))
        return send_parse_envelope(p);
    if (!slice_eq_str(type, "application/octet-stream"))
        (void)text_take_mark(&p->body);
    if (slice_eq_str(type, "application/x-ndjson") || slice_eq_str(type, "application/ndjson") ||
        slice_eq_str(type, "application/jsonl"))
        return send_parse_lines(p, envelope);
    if (send_is_json_type(type))
        return send_parse_value(p, p->body);
    if (slice_eq_str(type, "application/octet-stream") && !envelope)
        return send_add_value(p, p->body, FORM_BYTES);
    return send_reject(
        p->request, 415, "media-type.unsupported",
        "Content-Type must be application/json (one value), application/x-ndjson (one "
        "value a line), application/octet-stream (the bytes of one value), " SEND_ENVELOPE_TYPE
        " or a CloudEvent; JSON as text/plain needs json=true in the query");
}

void send_prepare(struct send_request *r, const struct send_input *in)
{
    static bool (*const parse[])(struct send_parser *) = {[SEND_NATIVE] = parse_native,
                                                          [SEND_PROXY_V2] = send_parse_proxy_v2,
                                                          [SEND_PROXY_V3] = send_parse_proxy_v3};
    struct send_parser p = {
        .request = r,
        .in = in,
        .arena = &r->arena,
        .defaults = {.time_ms = in->time_ms, .partition = -1, .offset = -1, .request = r},
    };
    map_init(&p.sources, in->spread);
    if (take_body(&p) && take_partition(&p) && parse[in->dialect](&p) &&
        take_keys_from_values(&p) && send_convert(&p) && send_carry_headers(&p))
        assign_partitions(&p);
    map_free(&p.sources);
    json_free(&p.doc);
}
