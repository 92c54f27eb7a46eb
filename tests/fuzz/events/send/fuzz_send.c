/* The first byte selects the form of a request, and the rest is its body. Every record must end in
 * a well-formed batch or have a problem, and Writ's response must be JSON. The last form is a value
 * for Avro's human-readable encoding, whose result must be valid. */
#include "avro/avro.h"
#include "base/check.h"
#include "base/json.h"
#include "catalogue/access/view_permits.h"
#include "events/send/batcher.h"

#define PAIR(name, value)                                                                          \
    {                                                                                              \
        {(const uint8_t *)(name), sizeof(name) - 1},                                               \
        {                                                                                          \
            (const uint8_t *)(value), sizeof(value) - 1                                            \
        }                                                                                          \
    }

static const struct {
    enum send_dialect dialect;
    const char *media_type;
    struct wire_record_header field, query;
} forms[] = {
    {SEND_NATIVE, "application/json", PAIR("content-encoding", "gzip"), PAIR("key", "k")},
    {SEND_NATIVE, "application/x-ndjson", PAIR("idempotency-key", "k"), PAIR("header", "a:b")},
    {SEND_NATIVE, "application/x-ndjson", PAIR("traceparent", "t"), PAIR("envelope", "true")},
    {SEND_NATIVE, SEND_ENVELOPE_TYPE, PAIR("idempotency-key", "k"), PAIR("partition", "1")},
    {SEND_NATIVE, "application/cloudevents+json", PAIR("a", "b"), PAIR("a", "b")},
    {SEND_NATIVE, "application/cloudevents-batch+json", PAIR("a", "b"), PAIR("a", "b")},
    {SEND_NATIVE, "text/plain", {{(const uint8_t *)"ce-id", 5}, {0}}, PAIR("a", "b")},
    {SEND_PROXY_V2, "application/vnd.kafka.json.v2+json", PAIR("a", "b"), PAIR("a", "b")},
    {SEND_PROXY_V2, "application/vnd.kafka.binary.v2+json", PAIR("a", "b"), PAIR("a", "b")},
    {SEND_PROXY_V3, "application/json", PAIR("a", "b"), PAIR("a", "b")},
    {0}, /* stored inputs with this number are Avro values */
    {SEND_NATIVE, "application/json", PAIR("idempotency-key", "k"), PAIR("split", "true")},
    {SEND_NATIVE, "application/x-ndjson", PAIR("a", "b"), PAIR("key_field", "/a/0")},
    {SEND_NATIVE, "text/plain", PAIR("content-encoding", "deflate"), PAIR("json", "true")},
};
enum { FORMS = sizeof forms / sizeof *forms };

static void store(struct send_request *r)
{
    struct batcher q = {0};
    struct send_request *done = NULL;
    struct bytes batch = {0};
    struct wire_batch header;
    for (size_t i = 0; !r->problem.status && i < r->records_n; i++)
        if (r->record[i].state != SEND_FAILED)
            batcher_add(&q, &r->record[i]);
    for (; batcher_next(&q, 500, &batch, &done); bytes_clear(&batch)) {
        ASSERT(batch.n <= q.flight_bytes);
        ASSERT(wire_batch_parse(bytes_slice(&batch), &header, NULL) == 0);
        ASSERT(wire_batch_check_client(&header, NULL) == 0);
        batcher_response(&q, &(struct wire_produce_response_partition){0}, false, &done);
    }
    ASSERT(r->open_n == 0);
    bytes_free(&batch);
    batcher_free(&q);
}

/* The topic from which a record was read, with one partition for each byte of its name. */
const struct view_topic *__wrap_view_topic_by_name(const struct view *v, struct slice name)
{
    static struct view_topic source;
    (void)v;
    source.partitions_n = (int32_t)name.n;
    return &source;
}

bool __wrap_view_permits_client(const struct view *v, const struct caller *c,
                                struct access_need need, struct slice name)
{
    (void)v;
    (void)c;
    (void)need;
    return name.n != 1;
}

static void run_request(size_t form, struct slice body)
{
    static const struct view view;
    static const struct view_partition partitions[3];
    static const struct contract contract = {.value.format = SCHEMA_JSON};
    struct view_topic topic = {.partition = partitions, .partitions_n = 3, .contract = &contract};
    struct wire_record_header field = forms[form].field;
    struct send_request r = {0};
    struct send_response response;
    struct json_doc doc = {0};
    field.value = field.value.p ? field.value : body;
    topic.contract = body.n % 2 ? NULL : topic.contract;
    struct send_input in = {.dialect = forms[form].dialect,
                            .view = &view,
                            .topic = &topic,
                            .media_type = slice_str(forms[form].media_type),
                            .body = body,
                            .field = &field,
                            .fields_n = 1,
                            .query = &forms[form].query,
                            .query_n = 1};
    if (in.dialect == SEND_PROXY_V3) /* without a contract it consults the registry */
        topic.contract = &contract;
    send_prepare(&r, &in);
    store(&r);
    send_respond(&r, &in, &response);
    ASSERT(in.dialect == SEND_PROXY_V3 ||
           json_parse(&doc, bytes_slice(&response.body), NULL, NULL) == 0);
    json_free(&doc);
    bytes_free(&response.body);
    send_request_free(&r);
}

static void run_avro(struct slice json)
{
    static const char text[] =
        "{\"type\":\"array\",\"items\":[\"null\",\"float\","
        "{\"type\":\"int\",\"logicalType\":\"date\"},"
        "{\"type\":\"long\",\"logicalType\":\"timestamp-nanos\"},"
        "{\"type\":\"bytes\",\"logicalType\":\"big-decimal\"},"
        "{\"type\":\"fixed\",\"name\":\"D\",\"size\":9,\"logicalType\":\"decimal\",\"precision\":"
        "20,\"scale\":3},"
        "{\"type\":\"fixed\",\"name\":\"U\",\"size\":16,\"logicalType\":\"uuid\"},"
        "{\"type\":\"fixed\",\"name\":\"P\",\"size\":12,\"logicalType\":\"duration\"}]}";
    struct avro_schema *s;
    struct avro_scratch *scratch = avro_scratch_new();
    struct schema_problem problem;
    struct bytes value = {0};
    ASSERT(avro_compile(slice_str(text), NULL, 0, &s, NULL, NULL) == 0);
    for (enum dialect d = DIALECT_NATIVE; d <= DIALECT_CONFLUENT; d++) {
        for (int lenient = 0; lenient < 2; lenient++) {
            bytes_clear(&value);
            struct conversion c = {
                .json = json, .dialect = d, .out = &value, .problem = &problem, .lenient = lenient};
            if (avro_from_json(s, &c) == SCHEMA_VALID)
                ASSERT(avro_judge(s, bytes_slice(&value), scratch, NULL) == SCHEMA_VALID);
        }
    }
    bytes_free(&value);
    avro_scratch_free(scratch);
    avro_free(s);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0)
        return 0;
    size_t form = data[0] % 16U;
    if (form < FORMS && forms[form].media_type)
        run_request(form, slice_of(data + 1, size - 1));
    else
        run_avro(slice_of(data + 1, size - 1));
    return 0;
}
