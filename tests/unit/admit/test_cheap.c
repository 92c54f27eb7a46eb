/* Which batches may be validated on the data thread. */
#include "../broker/governed.h"

#include "admit/cheap.h"

#define JSON_VALUE(schema)                                                                         \
    "\"value\":{\"format\":\"json\",\"formats\":\"assert\",\"schema\":" schema "}"
#define BYTES_VALUE "\"value\":{\"format\":\"bytes\"}"

static struct shop shop_with(const char *fields)
{
    char text[1024];
    struct shop s = shop_open_seed(1);
    (void)snprintf(text, sizeof text,
                   ",{\"kind\":\"Topic\",\"name\":\"shop.cheap\",\"team\":\"orders\",%s}", fields);
    shop_apply(&s, text);
    return s;
}

static struct admit_job *job_of(struct shop *s, int codec, const struct client_record *r, size_t n)
{
    struct bytes batch = {0};
    struct client_producer p = CLIENT_PRODUCER_NONE;
    struct admit_job *job = admit_job_new();
    p.codec = codec;
    client_batch(s->w, &p, r, n, &batch);
    job->view = world_view(s->w);
    job->topic = view_topic_by_name(job->view, SLICE_LIT("shop.cheap"));
    job->buf = buf_from(batch.p, batch.n);
    job->batch = buf_bytes(job->buf);
    bytes_free(&batch);
    return job;
}

static void test_contracts(void **state)
{
    (void)state;
    static const struct {
        bool is_cheap;
        const char *fields;
    } cases[] = {
        {true, BYTES_VALUE},
        {true, JSON_VALUE("{\"items\":{\"format\":\"uuid\"}}")},
        {true, JSON_VALUE("{\"pattern\":\"^[A-Z]{2,3}-[0-9]+$\"}")},
        {false, JSON_VALUE("{\"pattern\":\"^a*a*b$\"}")},
        {false, JSON_VALUE("{\"items\":{\"pattern\":\"^(a+)+$\"}}")},
        {false, JSON_VALUE("{\"format\":\"regex\"}")},
        {false, JSON_VALUE("{\"uniqueItems\":true}")},
        {false, JSON_VALUE("{\"oneOf\":[{\"minimum\":1},{\"maximum\":5}]}")},
        {false, JSON_VALUE("{\"type\":\"object\"},\"framing\":\"confluent\"")},
        {false, BYTES_VALUE ",\"key\":{\"format\":\"json\",\"schema\":{\"uniqueItems\":true}}"},
        {false, BYTES_VALUE ",\"index\":[\"key\"]"},
        {false,
         JSON_VALUE("{\"type\":\"string\"}") ",\"rules\":[{\"name\":\"short\",\"expression\":"
                                             "\"size(value) < 9\"}]"},
        {false,
         "\"value\":{\"format\":\"avro\",\"schema\":{\"type\":\"array\",\"items\":\"null\"}}"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct cheap_batches c = {0};
        struct shop s = shop_with(cases[i].fields);
        struct admit_job *job = job_of(&s, 0, &(struct client_record){.value = SLICE_LIT("1")}, 1);
        assert_false(cheap_is_candidate(&c, job, 0));
        cheap_note(&c, job);
        if (cheap_is_candidate(&c, job, 0) != cases[i].is_cheap)
            fail_msg("%s", cases[i].fields);
        job->error = WIRE_E_INVALID_RECORD;
        cheap_note(&c, job);
        assert_false(cheap_is_candidate(&c, job, 0));
        admit_job_free(job);
        world_free(s.w);
    }
}

static bool qualifies(struct admit_job *job)
{
    struct admit_scratch *scratch = admit_scratch_new();
    bool result = cheap_records_qualify(job, scratch);
    admit_scratch_free(scratch);
    admit_job_free(job);
    return result;
}

static void test_records(void **state)
{
    (void)state;
    static const uint8_t zeros[CHEAP_BYTES];
    struct shop s = shop_with(BYTES_VALUE);
    struct wire_record_header signature = {SLICE_LIT(SIGN_HEADER_NAME), SLICE_LIT("x")};
    for (int codec = 0; codec < WIRE_CODECS_N; codec++) {
        struct client_record r[CHEAP_RECORDS_MAX + 1] = {0};
        assert_int_equal(qualifies(job_of(&s, codec, r, CHEAP_RECORDS_MAX)),
                         codec != WIRE_CODEC_GZIP && codec != WIRE_CODEC_ZSTD);
        assert_false(qualifies(job_of(&s, codec, r, CHEAP_RECORDS_MAX + 1)));
        r[1] = (struct client_record){.header = &signature, .headers_n = 1};
        assert_false(qualifies(job_of(&s, codec, r, 2)));
        r[0].value = slice_of(zeros, sizeof zeros);
        if (codec != WIRE_CODEC_NONE)
            assert_false(qualifies(job_of(&s, codec, r, 1)));
    }
    world_free(s.w);
}

static void test_share_of_time(void **state)
{
    (void)state;
    enum { STEP_NS = 10000, SECOND_NS = 1000000000 };
    struct cheap_batches c = {0};
    struct shop s = shop_with(BYTES_VALUE);
    struct admit_job *job = job_of(&s, 0, &(struct client_record){0}, 1);
    uint64_t used_ns = 0;
    cheap_note(&c, job);
    for (uint64_t now_ns = SECOND_NS; now_ns < UINT64_C(2) * SECOND_NS; now_ns += STEP_NS) {
        if (cheap_is_candidate(&c, job, now_ns)) {
            cheap_charge(&c, STEP_NS, now_ns);
            used_ns += STEP_NS;
        }
    }
    assert_in_range(used_ns - SECOND_NS / CHEAP_TIME_PART, 0, CHEAP_BURST_NS + STEP_NS);
    admit_job_free(job);
    world_free(s.w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_contracts),
        cmocka_unit_test(test_records),
        cmocka_unit_test(test_share_of_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
