/* The stages of admission by themselves: what a batch as a whole must be, what the pool says about
 * its records, and the walk over stored batches. The broker's own tests see them in their place. */
#include "../broker/governed.h"

#include "catalogue/internal.h"

static struct bytes make_batch(struct world *w, int codec, const struct client_record *r, size_t n)
{
    struct bytes out = {0};
    struct client_producer p = CLIENT_PRODUCER_NONE;
    p.codec = codec;
    client_batch(w, &p, r, n, &out);
    return out;
}

static struct admit_job *judge(struct shop *s, const char *topic, struct slice batch)
{
    struct admit_job *job = admit_job_new();
    struct admit_scratch *scratch = admit_scratch_new();
    job->view = world_view(s->w);
    job->topic = view_topic_by_name(job->view, slice_str(topic));
    job->principal = SLICE_LIT("anonymous");
    job->buf = buf_from(batch.p, batch.n);
    job->batch = buf_bytes(job->buf);
    job->now_ms = world_now_ms(s->w);
    admit_judge(job, scratch);
    admit_scratch_free(scratch);
    return job;
}

static void test_begin(void **state)
{
    (void)state;
    struct shop s = shop_open_seed(1);
    struct client_record r = {.value = SLICE_LIT("value")};
    struct bytes b = make_batch(s.w, WIRE_CODEC_ZSTD, &r, 1);
    struct wire_batch out;
    struct err why = {0};
    assert_int_equal(admit_begin(bytes_slice(&b), NULL, 7, 1000, &out, &why), 0);
    assert_int_equal(out.records_count, 1);
    assert_ptr_equal(out.bytes.p, b.p);
    assert_int_equal(admit_begin(bytes_slice(&b), NULL, 6, 1000, &out, &why),
                     WIRE_E_UNSUPPORTED_COMPRESSION_TYPE);
    assert_int_equal(admit_begin(bytes_slice(&b), NULL, 7, (int64_t)b.n, &out, &why), 0);
    assert_int_equal(admit_begin(bytes_slice(&b), NULL, 7, (int64_t)b.n - 1, &out, &why),
                     WIRE_E_MESSAGE_TOO_LARGE);
    /* Every cut and every flipped bit is noticed. */
    for (size_t n = 0; n < b.n; n++)
        assert_int_not_equal(admit_begin(slice_of(b.p, n), NULL, 7, 1000, &out, &why), 0);
    for (size_t i = 8 * 16; i < 8 * b.n; i++) { /* from the magic on */
        b.p[i / 8] ^= (uint8_t)(1 << i % 8);
        assert_int_not_equal(admit_begin(bytes_slice(&b), NULL, 7, 1000, &out, &why), 0);
        b.p[i / 8] ^= (uint8_t)(1 << i % 8);
    }
    bytes_free(&b);
    world_free(s.w);
}

static void test_errors_of_a_whole_batch(void **state)
{
    (void)state;
    struct shop s = shop_open_seed(2);
    struct wire_record_header trace = {SLICE_LIT("traceparent"), SLICE_LIT("x")};
    char big[300];
    memset(big, 'x', sizeof big - 1);
    big[sizeof big - 1] = 0;
    struct client_record r[2] = {
        {.key = "k", .value = slice_str(big), .header = &trace, .headers_n = 1},
        {.key = "k", .value = SLICE_LIT("fine"), .header = &trace, .headers_n = 1}};
    /* Too large among good ones: 87, which names it. Java answers 10 by splitting the batch into
     * the same one, librdkafka calls all of it too large. */
    struct bytes b = make_batch(s.w, WIRE_CODEC_GZIP, r, 2);
    struct admit_job *job = judge(&s, NOTES, bytes_slice(&b));
    assert_int_equal(job->error, WIRE_E_INVALID_RECORD);
    assert_int_equal(job->refusals_n, 1);
    assert_int_equal(job->refusal[0].batch_index, 0);
    admit_job_free(job);
    bytes_free(&b);
    /* Two that are too large are no better; alone it is 10. */
    r[1].value = r[0].value;
    for (size_t n = 1; n <= 2; n++) {
        b = make_batch(s.w, 0, r, n);
        job = judge(&s, NOTES, bytes_slice(&b));
        assert_int_equal(job->error, n == 1 ? WIRE_E_MESSAGE_TOO_LARGE : WIRE_E_INVALID_RECORD);
        assert_int_equal(job->refusals_n, n);
        admit_job_free(job);
        bytes_free(&b);
    }
    r[1].value = SLICE_LIT("fine");
    r[1].key = NULL;
    b = make_batch(s.w, 0, r, 2);
    job = judge(&s, NOTES, bytes_slice(&b));
    assert_int_equal(job->error, WIRE_E_INVALID_RECORD);
    assert_int_equal(job->refusals_n, 2);
    admit_job_free(job);
    bytes_free(&b);
    world_free(s.w);
}

/* As many headers as a record can have (WIRE_RECORD_HEADERS_MAX), as on a topic without contract.
 */
static void test_many_headers(void **state)
{
    (void)state;
    struct shop s = shop_open_seed(2);
    static struct wire_record_header many[WIRE_RECORD_HEADERS_MAX];
    for (size_t i = 0; i < WIRE_RECORD_HEADERS_MAX; i++)
        many[i] = (struct wire_record_header){SLICE_LIT("h"), SLICE_NULL};
    many[WIRE_RECORD_HEADERS_MAX - 1] =
        (struct wire_record_header){SLICE_LIT("traceparent"), SLICE_LIT("x")};
    shop_apply(&s, ",{\"kind\":\"Topic\",\"name\":\"shop.free\",\"team\":\"orders\","
                   "\"value\":{\"format\":\"bytes\"}}");
    struct client_record r = {.value = SLICE_LIT("v"), .header = many};
    for (r.headers_n = 1; r.headers_n <= WIRE_RECORD_HEADERS_MAX; r.headers_n *= 10) {
        struct bytes b = make_batch(s.w, 0, &r, 1);
        struct admit_job *job = judge(&s, "shop.free", bytes_slice(&b));
        assert_int_equal(job->error, 0);
        admit_job_free(job);
        bytes_free(&b);
    }
    world_free(s.w);
}

/* Schemas are compiled when they are needed. Where that fails nothing is let through unchecked. */
static void test_a_schema_that_does_not_compile(void **state)
{
    (void)state;
    struct shop s = shop_open_seed(3);
    shop_apply(&s, ",{\"kind\":\"Topic\",\"name\":\"shop.json\",\"team\":\"orders\","
                   "\"value\":{\"format\":\"json\",\"schema\":{\"type\":\"object\"}}}");
    struct client_record r = {.value = SLICE_LIT("{}")};
    struct bytes b = make_batch(s.w, 0, &r, 1);
    struct admit_job *job = judge(&s, "shop.json", bytes_slice(&b));
    struct leaf_body *body = leaf_of(job->topic)->body;
    assert_int_equal(job->error, 0);
    schema_unref(atomic_exchange(&body->schema, NULL));
    atomic_store(&body->broken, true);
    admit_job_free(job);
    job = judge(&s, "shop.json", bytes_slice(&b));
    assert_int_equal(job->error, WIRE_E_UNKNOWN_SERVER_ERROR);
    assert_non_null(strstr(job->message, "does not compile"));
    admit_job_free(job);
    bytes_free(&b);
    world_free(s.w);
}

/* A count that no batch can hold is refused before anybody makes room for it. */
static void test_a_count_beyond_the_records(void **state)
{
    (void)state;
    struct shop s = shop_open_seed(2);
    struct client_record r = {.key = "k", .value = SLICE_LIT("fine")};
    struct bytes b = make_batch(s.w, WIRE_CODEC_GZIP, &r, 1);
    be32_put(b.p + 23, INT32_MAX - 1);
    be32_put(b.p + 57, INT32_MAX);
    wire_batch_set_crc(b.p, b.n);
    struct admit_job *job = judge(&s, NOTES, bytes_slice(&b));
    assert_int_equal(job->error, WIRE_E_INVALID_RECORD);
    assert_non_null(strstr(job->message, "2147483647 records"));
    admit_job_free(job);
    bytes_free(&b);
    world_free(s.w);
}

/* Who seeks by time and who deletes by it ask the header, and some clients put -1 there, or
 * anything: it is told what the records say, for each codec, with a contract and without one. */
static void test_the_largest_time_is_the_records(void **state)
{
    (void)state;
    struct shop s = shop_open_seed(2);
    shop_apply(&s, ",{\"kind\":\"Topic\",\"name\":\"shop.off\",\"team\":\"orders\",\"mode\":"
                   "\"off\",\"value\":{\"format\":\"bytes\"}}");
    struct wire_record_header trace = {SLICE_LIT("traceparent"), SLICE_LIT("x")};
    int64_t now_ms = world_now_ms(s.w);
    static const int64_t claimed[] = {-1, 0, 5, INT64_MAX, INT64_MIN};
    for (size_t i = 0; i < sizeof claimed / sizeof *claimed; i++) {
        for (int codec = 0; codec < WIRE_CODECS_N; codec++) {
            struct client_record r[3];
            for (int k = 0; k < 3; k++)
                r[k] = (struct client_record){.key = "k",
                                              .value = SLICE_LIT("v"),
                                              .header = &trace,
                                              .headers_n = 1,
                                              .timestamp_ms = now_ms - 100 * (k == 1 ? 1 : 2 + k)};
            struct bytes b = make_batch(s.w, codec, r, 3);
            be64_put(b.p + 35, (uint64_t)claimed[i]);
            wire_batch_set_crc(b.p, b.n);
            for (int mode = 0; mode < 2; mode++) {
                struct admit_job *job = judge(&s, mode ? NOTES : "shop.off", bytes_slice(&b));
                assert_int_equal(job->error, 0);
                assert_int_equal(job->max_timestamp_ms, now_ms - 100);
                admit_job_free(job);
            }
            struct wire_batch batch;
            struct err why = {0};
            assert_int_equal(wire_batch_parse(bytes_slice(&b), &batch, &why), 0);
            if (codec == WIRE_CODEC_NONE) {
                const struct view *view = world_view(s.w);
                const struct view_topic *t = view_topic_by_name(view, SLICE_LIT("shop.off"));
                assert_int_equal(admit_walk(&batch, NULL, t, now_ms, &why), 0);
                assert_int_equal(batch.max_timestamp, now_ms - 100);
                view_unref(view);
            }
            wire_batch_set_max_timestamp(b.p, b.n, now_ms - 100);
            assert_int_equal(wire_batch_parse(bytes_slice(&b), &batch, &why), 0);
            assert_int_equal(batch.max_timestamp, now_ms - 100);
            assert_int_equal(wire_batch_check(&batch, &why), 0);
            bytes_free(&b);
        }
    }
    world_free(s.w);
}

static void test_signatures_of_accepted_records(void **state)
{
    (void)state;
    struct shop s = shop_open_seed(3);
    struct wire_record_header header[3][1];
    struct client_record r[3];
    for (int i = 0; i < 3; i++)
        r[i] = shop_record(&s, "{\"id\":\"a\",\"total\":1}", header[i]);
    struct bytes b = make_batch(s.w, WIRE_CODEC_SNAPPY, r, 3);
    struct admit_job *job = judge(&s, ORDERS, bytes_slice(&b));
    assert_int_equal(job->error, 0);
    assert_int_equal(job->signatures_n, 3);
    for (int i = 0; i < 3; i++) {
        assert_true(job->signature[i].present);
        assert_int_equal(job->signature[i].kid_hash, judge_kid_hash(SLICE_LIT("shop/main")));
    }
    admit_job_again(job);
    assert_null(job->signature);
    admit_job_free(job);
    bytes_free(&b);
    world_free(s.w);
}

struct seen {
    struct judge_signature signature[4];
    int n;
};

static void seen_one(void *arg, int32_t batch_index, const struct judge_signature *s)
{
    struct seen *seen = arg;
    assert_in_range(batch_index, 0, 2);
    seen->signature[seen->n++] = *s;
}

/* The memory that is rebuilt from the log is the one that the judge filled. */
static void test_stored_signatures_are_the_judged_ones(void **state)
{
    (void)state;
    struct shop s = shop_open_seed(4);
    struct wire_record_header header[3][1];
    struct client_record r[3];
    for (int i = 0; i < 3; i++)
        r[i] = shop_record(&s, "{\"id\":\"a\",\"total\":1}", header[i]);
    for (int codec = 0; codec < WIRE_CODECS_N; codec++) {
        struct bytes b = make_batch(s.w, codec, r, 3);
        struct admit_scratch *scratch = admit_scratch_new();
        struct seen seen = {0};
        struct admit_job *job = judge(&s, ORDERS, bytes_slice(&b));
        assert_int_equal(
            admit_signatures(SLICE_LIT("other"), bytes_slice(&b), scratch, seen_one, &seen, NULL),
            0);
        assert_int_equal(seen.n, 0);
        assert_int_equal(
            admit_signatures(slice_str(ORDERS), bytes_slice(&b), scratch, seen_one, &seen, NULL),
            0);
        assert_int_equal(seen.n, 3);
        for (int i = 0; i < 3; i++) {
            assert_int_equal(seen.signature[i].kid_hash, job->signature[i].kid_hash);
            assert_int_equal(seen.signature[i].iat_ms, job->signature[i].iat_ms);
            assert_memory_equal(seen.signature[i].jti, job->signature[i].jti, SIGN_JTI_BYTES);
        }
        admit_job_free(job);
        admit_scratch_free(scratch);
        bytes_free(&b);
    }
    world_free(s.w);
}

static void test_cursors(void **state)
{
    (void)state;
    struct shop s = shop_open_seed(5);
    struct client_record r[5] = {{.key = "a", .value = SLICE_LIT("1")},
                                 {.value = SLICE_LIT("1")},
                                 {.key = "a", .value = SLICE_LIT("1")},
                                 {.key = "a", .value = SLICE_NULL},
                                 {.key = "a", .value = SLICE_LIT("")}};
    struct bytes plain = make_batch(s.w, 0, r, 5), packed = make_batch(s.w, WIRE_CODEC_LZ4, r, 5);
    struct admit_scratch *scratch = admit_scratch_new();
    struct admit_cursor a, b;
    assert_true(admit_cursor_open(&a, scratch, 0, bytes_slice(&plain)));
    assert_true(admit_cursor_open(&b, scratch, 1, bytes_slice(&packed)));
    for (int i = 0; i < 5; i++) {
        for (int k = 4; k >= 0; k--) { /* backwards starts again */
            assert_true(admit_cursor_at(&a, i));
            assert_true(admit_cursor_at(&b, k));
            bool same = i == k || (i == 0 && k == 2) || (i == 2 && k == 0);
            assert_true(admit_records_equal(&a.record, &b.record) == same);
        }
    }
    assert_false(admit_cursor_at(&a, 5));
    assert_false(admit_cursor_open(&a, scratch, 0, slice_of(plain.p, 20)));
    admit_scratch_free(scratch);
    bytes_free(&plain);
    bytes_free(&packed);
    world_free(s.w);
}

/* A link may copy such a batch, and a quarantine may make one from a part of a client's. */
static void test_stored_batches_may_have_any_ratio(void **state)
{
    enum { ZEROS_BYTES = 16 << 20 };
    (void)state;
    struct shop s = shop_open_seed(5);
    uint8_t *zeros = mem_zalloc(1, ZEROS_BYTES);
    struct client_record r = {.value = slice_of(zeros, ZEROS_BYTES)};
    struct bytes b = make_batch(s.w, WIRE_CODEC_ZSTD, &r, 1);
    struct admit_scratch *scratch = admit_scratch_new();
    struct admit_cursor cursor;
    struct wire_batch batch;
    size_t size_bytes;
    assert_true(admit_cursor_open(&cursor, scratch, 0, bytes_slice(&b)));
    assert_int_equal(wire_batch_parse(bytes_slice(&b), &batch, NULL), 0);
    assert_int_equal(admit_objects(&batch, scratch, NULL, NULL, &size_bytes, NULL), 0);
    assert_true(size_bytes > ZEROS_BYTES);
    admit_scratch_free(scratch);
    bytes_free(&b);
    mem_free(zeros);
    world_free(s.w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_begin),
        cmocka_unit_test(test_errors_of_a_whole_batch),
        cmocka_unit_test(test_many_headers),
        cmocka_unit_test(test_a_schema_that_does_not_compile),
        cmocka_unit_test(test_a_count_beyond_the_records),
        cmocka_unit_test(test_the_largest_time_is_the_records),
        cmocka_unit_test(test_signatures_of_accepted_records),
        cmocka_unit_test(test_stored_signatures_are_the_judged_ones),
        cmocka_unit_test(test_stored_batches_may_have_any_ratio),
        cmocka_unit_test(test_cursors),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
