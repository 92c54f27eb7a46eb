/* Stored batches as a reader without clearance gets them. */
#include "../broker/governed.h"

#include "admit/mask.h"
#include "catalogue/proofs/evidence.h"
#include "catalogue/schemas/subjects.h"
#include "policy/masks/personal.h"
#include "wire/removed_ids.h"

#define PEOPLE "shop.people"
#define AVRO_OF(fields)                                                                            \
    "'format':'avro','schema':{'type':'record','name':'P','fields':[" fields "]}"
#define ID_FIELD "{'name':'id','type':'string'}"

enum { BASE_OFFSET = 40, LEADER_EPOCH = 3 };

struct masked_shop {
    struct shop shop;
    struct admit_scratch *scratch;
    struct admit_masking m;
    struct bytes in, out, text, withheld;
};

static void note_withheld(void *arg, int64_t offset, enum mask_outcome why)
{
    bytes_printf(&((struct masked_shop *)arg)->withheld, "%d:%d ", (int)offset, (int)why);
}

/* Applies the contract, whose quotes are single. A label needs no access control, and the caller
 * decides what is masked. */
static void apply_people(struct masked_shop *s, const char *value, const char *personal,
                         const char *more)
{
    struct bytes doc = {0};
    bytes_printf(&doc,
                 ",{'kind':'Topic','name':'" PEOPLE
                 "','team':'orders','value':{%s,'compatibility':'NONE'},"
                 "'personal':{'mode':'label',%s}%s}",
                 value, personal, more);
    for (size_t i = 0; i < doc.n; i++)
        doc.p[i] = doc.p[i] == '\'' ? '"' : doc.p[i];
    if (!s->scratch) {
        s->shop = shop_open_seed(1);
        s->scratch = admit_scratch_new();
    } else {
        view_unref(s->m.view);
    }
    shop_apply(&s->shop, bytes_cstr(&doc));
    s->m = (struct admit_masking){
        .view = world_view(s->shop.w), .on_withheld = note_withheld, .arg = s};
    s->m.topic = s->m.origin = view_topic_by_name(s->m.view, SLICE_LIT(PEOPLE));
    bytes_free(&doc);
}

static void close_shop(struct masked_shop *s)
{
    view_unref(s->m.view);
    admit_scratch_free(s->scratch);
    world_free(s->shop.w);
    bytes_free(&s->in);
    bytes_free(&s->out);
    bytes_free(&s->text);
    bytes_free(&s->withheld);
}

static void store_batch(struct masked_shop *s, int codec, const struct client_record *r, size_t n)
{
    struct client_producer p = {.id = 9, .epoch = 2, .sequence = 100, .codec = codec};
    bytes_clear(&s->in);
    client_batch(s->shop.w, &p, r, n, &s->in);
    wire_batch_set_base_offset(s->in.p, BASE_OFFSET);
    wire_batch_set_leader_epoch(s->in.p, LEADER_EPOCH);
}

static void print_slice(struct bytes *out, struct slice s)
{
    if (!s.p)
        bytes_add_str(out, "null");
    for (size_t i = 0; i < s.n; i++)
        bytes_printf(out, s.p[i] < ' ' ? "<%d>" : "%c", s.p[i]);
}

/* Masks the stored batch, and returns a line for each record: "OFFSET VALUE NAME=VALUE...". */
static const char *masked_text(struct masked_shop *s)
{
    struct wire_batch was, now;
    struct wire_record_iter it;
    struct wire_record record;
    struct wire_header_iter headers;
    struct wire_record_header h;
    struct bytes plain = {0};
    bytes_clear(&s->out);
    bytes_clear(&s->text);
    assert_int_equal(admit_mask_batches(&s->m, bytes_slice(&s->in), s->scratch, &s->out, NULL), 0);
    assert_int_equal(wire_batch_parse(bytes_slice(&s->in), &was, NULL), 0);
    assert_int_equal(wire_batch_parse(bytes_slice(&s->out), &now, NULL), 0);
    assert_int_equal(wire_batch_check(&now, NULL), 0);
    assert_int_equal(now.bytes.n, s->out.n);
    assert_true(now.base_offset == BASE_OFFSET && now.partition_leader_epoch == LEADER_EPOCH &&
                now.last_offset_delta == was.last_offset_delta && now.producer_id == 9 &&
                now.base_sequence == 100 &&
                (!now.records_count || now.attributes == was.attributes));
    assert_int_equal(wire_record_iter_open(&it, &now, 1 << 20, NULL, &plain, NULL), 0);
    while (wire_record_next(&it, &record, NULL) == 1) {
        bytes_printf(&s->text, "%d ", (int)wire_record_offset(&now, &record));
        print_slice(&s->text, record.value);
        for (wire_header_iter_init(&headers, &record); wire_header_next(&headers, &h);) {
            bytes_printf(&s->text, " %.*s=", SLICE_FMT(h.key));
            print_slice(&s->text, h.value);
        }
        bytes_add_u8(&s->text, '\n');
    }
    bytes_free(&plain);
    return bytes_cstr(&s->text);
}

#define JSON_PERSON "'format':'json','schema':{'type':'object','properties':{'id':{},'email':{}}}"
#define MARK        " " HEADER_MASKED "=" PEOPLE "\n"

static bool erases_43(void *arg, const struct record_identity *r)
{
    (void)arg;
    return r->offset == 43 && r->leader_epoch == LEADER_EPOCH && r->timestamp == 5000;
}

static void test_batches_in_all_codecs(void **state)
{
    (void)state;
    const struct client_record r[] = {
        {.key = "a", .value = SLICE_LIT("{\"id\":1,\"email\":\"SECRET\"}")},
        {.key = "b", .value = SLICE_LIT("SECRET")},
        {.key = "c"},
        {.key = "d", .value = SLICE_LIT("{\"id\":4}"), .timestamp_ms = 5000}};
    struct masked_shop s = {0};
    apply_people(&s, JSON_PERSON, "'fields':['/email']", "");
    s.m.is_erased = erases_43;
    for (int codec = 0; codec <= WIRE_CODEC_ZSTD; codec++) {
        store_batch(&s, codec, r, 4);
        assert_string_equal(masked_text(&s), "40 {\"id\":1}" MARK "42 null" MARK);
    }
    assert_true(s.m.plain_bytes > 0);
    assert_string_equal(bytes_cstr(&s.withheld), "41:1 41:1 41:1 41:1 41:1 ");

    s.m.origin = NULL;
    assert_string_equal(masked_text(&s),
                        "40 {\"id\":1,\"email\":\"SECRET\"}\n41 SECRET\n42 null\n");
    s.m.origin = s.m.topic;
    store_batch(&s, WIRE_CODEC_GZIP, &r[1], 1);
    assert_string_equal(masked_text(&s), "");
    assert_int_equal(s.out.n, WIRE_BATCH_HEADER_BYTES);
    close_shop(&s);
}

/* The checksum of a removed record would let a reader test guesses of its hidden fields. */
static void test_ids_of_compacted_records_are_withheld(void **state)
{
    (void)state;
    static const uint8_t list[WIRE_REMOVED_RULE_BYTES + WIRE_REMOVED_ID_BYTES];
    const struct client_record withheld = {.key = "a", .value = SLICE_LIT("SECRET")};
    struct masked_shop s = {0};
    struct wire_batch batch;
    apply_people(&s, JSON_PERSON, "'fields':['/email']", "");
    for (int records_n = 1; records_n >= 0; records_n--) {
        store_batch(&s, WIRE_CODEC_GZIP, &withheld, 1);
        wire_batch_set_last_offset(s.in.p, BASE_OFFSET + 1);
        if (records_n == 0) {
            s.in.n = WIRE_BATCH_HEADER_BYTES;
            wire_batch_put_empty(s.in.p, BASE_OFFSET, BASE_OFFSET + 1, LEADER_EPOCH);
        }
        wire_removed_ids_attach(&s.in, 0, slice_of(list, sizeof list));
        for (int is_masked = 0; is_masked <= 1; is_masked++) {
            s.m.origin = is_masked ? s.m.topic : NULL;
            bytes_clear(&s.out);
            assert_int_equal(admit_mask_batches(&s.m, bytes_slice(&s.in), s.scratch, &s.out, NULL),
                             0);
            assert_int_equal(wire_batch_parse(bytes_slice(&s.out), &batch, NULL), 0);
            assert_int_equal(wire_removed_ids_count(&batch), !is_masked);
            assert_int_equal(wire_batch_last_offset(&batch), BASE_OFFSET + 1);
        }
    }
    close_shop(&s);
}

static void test_damaged_and_partial_batches(void **state)
{
    (void)state;
    struct masked_shop s = {0};
    struct bytes two = {0};
    apply_people(&s, JSON_PERSON, "'fields':['/email']", "");
    store_batch(&s, 0, &(struct client_record){.value = SLICE_LIT("{\"email\":\"SECRET\"}")}, 1);
    (void)masked_text(&s);
    size_t one = s.out.n;
    bytes_add_slice(&two, bytes_slice(&s.in));
    bytes_add_slice(&two, bytes_slice(&s.in));
    for (size_t n = 0; n <= two.n; n++) {
        bytes_clear(&s.out);
        assert_int_equal(admit_mask_batches(&s.m, slice_of(two.p, n), s.scratch, &s.out, NULL), 0);
        assert_int_equal(s.out.n, n / s.in.n * one);
    }
    *(uint8_t *)memmem(two.p + s.in.n, s.in.n, "email", 5) = 'E'; /* it would not be hidden */
    bytes_clear(&s.out);
    assert_int_equal(admit_mask_batches(&s.m, bytes_slice(&two), s.scratch, &s.out, NULL),
                     ERR_CORRUPT);
    assert_int_equal(s.out.n, one);
    bytes_free(&two);
    close_shop(&s);
}

static void test_headers(void **state)
{
    (void)state;
    static const char *const names[] = {"user",
                                        "tenant",
                                        "kept",
                                        "user",
                                        "x-jws-signature",
                                        "writ-idempotency",
                                        "writ-once-checksum",
                                        "Writ-Object",
                                        "writ-retry-reason",
                                        "writ-inbox-id",
                                        "writ-retry-refused",
                                        "__dlq.errors.message",
                                        HEADER_MASKED};
    enum { N = sizeof names / sizeof *names };
    struct wire_record_header h[N + 1] = {[N] = {SLICE_LIT(HEADER_MASKED), SLICE_LIT(PEOPLE)}};
    struct masked_shop s = {0};
    for (size_t i = 0; i < N; i++)
        h[i] = (struct wire_record_header){slice_str(names[i]), SLICE_LIT("x")};
    apply_people(&s, "'format':'bytes'", "'fields':['header:user','header:tenant','attachments']",
                 ",'headers':{'required':['tenant']},'attachments':{'max_size':'1MiB'}");
    store_batch(&s, 0, &(struct client_record){NULL, SLICE_LIT("v"), h, N + 1, 0}, 1);
    assert_string_equal(masked_text(&s),
                        "40 v tenant=masked kept=x writ-retry-reason=masked "
                        "writ-retry-refused=masked __dlq.errors.message=masked writ-masked=x" MARK);
    apply_people(&s, "'format':'bytes'", "'fields':['value']",
                 ",'attachments':{'max_size':'1MiB'}");
    store_batch(&s, 0, &(struct client_record){NULL, SLICE_LIT("v"), &h[7], 1, 0}, 1);
    assert_string_equal(masked_text(&s), "40  Writ-Object=x" MARK);
    close_shop(&s);
}

#define EVENT_START "{\"specversion\":\"1.0\",\"id\":\"i\",\"source\":\"s\",\"type\":\"t\""

/* The Python SDK sends the content type of the data, or none. */
static void test_structured_cloudevents_without_their_content_type(void **state)
{
    (void)state;
    const struct client_record r[] = {
        {.value = SLICE_LIT(" " EVENT_START ",\"data\":{\"email\":2}}")},
        {.value = SLICE_LIT("{\"specversion\":\"1.0\",\"email\":2}")},
        {.value = SLICE_LIT("{\"a\":" EVENT_START "}}")}};
    struct masked_shop s = {0};
    apply_people(&s, "'format':'json','schema':{'properties':{'email':{}}}", "'fields':['/email']",
                 "");
    store_batch(&s, 0, r, 3);
    assert_string_equal(masked_text(&s),
                        "41 {\"specversion\":\"1.0\"}" MARK "42 {\"a\":" EVENT_START "}}" MARK);
    close_shop(&s);

    s = (struct masked_shop){0};
    apply_people(&s, "'format':'json','schema':{'properties':{'specversion':{},'data':{}}}",
                 "'fields':['/data/email']", "");
    store_batch(&s, 0, r, 1);
    assert_string_equal(masked_text(&s), "40  " EVENT_START ",\"data\":{}}" MARK);
    close_shop(&s);
}

static void test_structured_cloudevents(void **state)
{
    (void)state;
    const struct wire_record_header type = {SLICE_LIT("Content-Type"),
                                            SLICE_LIT("application/CloudEvents+JSON; a=b")};
    const struct client_record r[] = {
        {NULL, SLICE_LIT("{\"subject\":1,\"data\":{\"email\":2}}"), &type, 1, 0},
        {.value = SLICE_LIT("{}")}};
    static const char *const cases[][3] = {
        /* the schema's members, the marks, and what remains of the event */
        {"'email':{}", "'/email'", NULL},
        {"'email':{}", "'header:ce-subject'", NULL},
        {"'email':{}", "'header:user'", "{\"subject\":1,\"data\":{\"email\":2}}"},
        {"", "'/email'", NULL},
        {"'email':{},'data':{}", "'/email','/data/phone'", NULL},
        {"", "'/data/email'", "{\"subject\":1,\"data\":{}}"},
        {"'specversion':{},'data':{}", "'/data/email'", "{\"subject\":1,\"data\":{}}"},
        {"'specversion':{},'data':{}", "'/data/email','header:ce_subject'", NULL},
        {"'specversion':{},'subject':{}", "'/subject','header:ce_subject'",
         "{\"data\":{\"email\":2}}"}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct masked_shop s = {0};
        struct arena a = {0};
        apply_people(&s,
                     arena_printf(&a, "'format':'json','schema':{'properties':{%s}}", cases[i][0]),
                     arena_printf(&a, "'fields':[%s]", cases[i][1]), "");
        store_batch(&s, 0, r, 2);
        assert_string_equal(masked_text(&s),
                            cases[i][2]
                                ? arena_printf(&a, "40 %s Content-Type=%.*s" MARK "41 {}" MARK,
                                               cases[i][2], SLICE_FMT(type.value))
                                : "41 {}" MARK);
        assert_int_equal(s.withheld.n > 0, !cases[i][2]);
        arena_free(&a);
        close_shop(&s);
    }
}

static void test_other_spellings_of_headers(void **state)
{
    (void)state;
    static const char *const names[] = {"x-user",
                                        "X_USER",
                                        "ce_subject",
                                        "x.user",
                                        "__streams.errors.message",
                                        "__streams.errors.stacktrace",
                                        "__streams.errors.offset",
                                        "kafka_exception-message",
                                        "x-exception-message",
                                        "dead-letter-reason",
                                        "dead-letter-offset",
                                        "deserialization-failure-data",
                                        "reason_poisoned",
                                        "MT-Fault-Message",
                                        "kafka_throwable_message",
                                        "exception-stack",
                                        "springDeserializerExceptionValue"};
    enum { N = sizeof names / sizeof *names };
    struct wire_record_header h[N];
    struct masked_shop s = {0};
    for (size_t i = 0; i < N; i++)
        h[i] = (struct wire_record_header){slice_str(names[i]), SLICE_LIT("x")};
    apply_people(&s, "'format':'bytes'", "'fields':['header:X-User','header:ce-subject']", "");
    store_batch(&s, 0, &(struct client_record){NULL, SLICE_LIT("v"), h, N, 0}, 1);
    assert_string_equal(masked_text(&s),
                        "40 v x.user=x __streams.errors.message=masked "
                        "__streams.errors.stacktrace=masked __streams.errors.offset=x "
                        "kafka_exception-message=masked x-exception-message=masked "
                        "dead-letter-reason=masked dead-letter-offset=x "
                        "deserialization-failure-data=masked reason_poisoned=masked "
                        "MT-Fault-Message=masked kafka_throwable_message=masked "
                        "exception-stack=masked springDeserializerExceptionValue=masked" MARK);
    close_shop(&s);
}

static struct frame_name name_of_schema(const struct masked_shop *s)
{
    const struct view_schema *schema =
        view_contract_version(view_topic_subject(s->m.view, s->m.topic, false))->schema;
    struct frame_name name = {.id = schema->id};
    memcpy(name.guid, schema->guid, sizeof name.guid);
    return name;
}

static void test_frames_of_older_versions(void **state)
{
    (void)state;
    struct masked_shop s = {0};
    struct bytes prefixed = {0}, header = {0}, expected = {0};
    struct slice payload = SLICE_LIT("\x02i\x0cSECRET");
    apply_people(&s, AVRO_OF(ID_FIELD ",{'name':'mail','type':'string'}") ",'framing':'confluent'",
                 "'tags':['PII']", "");
    struct frame_name name = name_of_schema(&s);
    frame_write(FRAMING_CONFLUENT, &name, &prefixed);
    frame_write(FRAMING_HEADER, &name, &header);
    bytes_add_slice(&prefixed, payload);
    struct wire_record_header h = {SLICE_LIT(FRAME_VALUE_HEADER), bytes_slice(&header)};
    const struct client_record r[] = {{.value = bytes_slice(&prefixed)},
                                      {.value = SLICE_LIT("\0\0\0\x01\x01\x02i\x0cSECRET")},
                                      {.value = payload}, /* from before the framing */
                                      {.value = payload, .header = &h, .headers_n = 1}};
    store_batch(&s, 0, r, 4);
    assert_non_null(strstr(masked_text(&s), "SECRET")); /* nothing is tagged yet */

    apply_people(
        &s,
        AVRO_OF("{'name':'n','type':'long','default':0},{'name':'email','type':'string',"
                "'aliases':['mail'],'confluent:tags':['PII']}," ID_FIELD) ",'framing':'confluent'",
        "'tags':['PII']", "");
    bytes_printf(&expected,
                 "40 <0><0><0><0><%d><2>i<0>" MARK "42 <2>i<0>" MARK
                 "43 <2>i<0> " FRAME_VALUE_HEADER "=",
                 name.id);
    print_slice(&expected, bytes_slice(&header));
    bytes_add_str(&expected, MARK);
    assert_string_equal(masked_text(&s), bytes_cstr(&expected));

    struct view_mask *mask = view_mask_open(s.m.view, s.m.origin);
    struct view_mask *cached = view_mask_open(s.m.view, s.m.origin);
    assert_ptr_equal(mask, cached);
    assert_true(view_mask_hides_item(mask, SLICE_LIT("/email")));
    assert_false(view_mask_hides_item(mask, SLICE_LIT("/id")));
    assert_false(view_mask_hides_item(mask, SLICE_LIT("header:user")));
    view_mask_close(mask);
    view_mask_close(cached);
    bytes_free(&prefixed);
    bytes_free(&header);
    bytes_free(&expected);
    close_shop(&s);
}

static void test_repeated_schema_headers(void **state)
{
    (void)state;
#define MAIL_FIELD "{'name':'mail','type':'string','confluent:tags':['PII']}"
    static const char *const values[] = {
        AVRO_OF(ID_FIELD "," MAIL_FIELD) ",'framing':'header'",
        AVRO_OF(MAIL_FIELD "," ID_FIELD) ",'framing':'header'",
        AVRO_OF(MAIL_FIELD ",{'name':'id','type':'bytes'}") ",'framing':'header'"};
    struct masked_shop s = {0};
    struct bytes frame[3] = {0};
    struct wire_record_header h[3];
    for (size_t i = 0; i < 3; i++) {
        apply_people(&s, values[i], "'tags':['PII']", "");
        struct frame_name name = name_of_schema(&s);
        frame_write(FRAMING_HEADER, &name, &frame[i]);
        h[i] = (struct wire_record_header){SLICE_LIT(FRAME_VALUE_HEADER), bytes_slice(&frame[i])};
    }
    struct slice payload = SLICE_LIT("\x0cSECRET\x02i");
    const struct client_record r[] = {{.value = payload, .header = h, .headers_n = 2},
                                      {.value = payload, .header = h + 1, .headers_n = 2}};
    store_batch(&s, 0, r, 2);
    const char *text = masked_text(&s);
    assert_null(strstr(text, "SECRET"));
    assert_true(slice_starts(slice_str(text), SLICE_LIT("41 <0><2>i ")));
    /* A stream processor has passed on the header of another topic's record. */
    h[1].value = SLICE_LIT("\1"
                           "0123456789abcdef");
    store_batch(&s, 0, &r[1], 1);
    assert_true(slice_starts(slice_str(masked_text(&s)), SLICE_LIT("40 <0><2>i ")));
    for (size_t i = 0; i < 3; i++)
        bytes_free(&frame[i]);
    close_shop(&s);
}

/* Like a mask, a proof must allow for the records that release 0.6.0 stored by their first header.
 */
static void test_repeated_schema_headers_in_proofs(void **state)
{
    (void)state;
    struct masked_shop s = {0};
    struct bytes frame[2] = {0};
    for (size_t i = 0; i < 2; i++) {
        apply_people(
            &s,
            i ? AVRO_OF(MAIL_FIELD ",{'name':'n','type':'int','default':0}") ",'framing':'header'"
              : AVRO_OF(MAIL_FIELD) ",'framing':'header'",
            "'tags':['PII']", "");
        struct frame_name name = name_of_schema(&s);
        frame_write(FRAMING_HEADER, &name, &frame[i]);
    }
    const struct slice others[] = {bytes_slice(&frame[1]), SLICE_LIT("\0\0\0\1\0"), SLICE_LIT("x"),
                                   SLICE_NULL};
    for (size_t i = 0; i < 2 * sizeof others / sizeof *others; i++) {
        struct sign_header h[2];
        h[i % 2] = (struct sign_header){SLICE_LIT(FRAME_VALUE_HEADER), bytes_slice(&frame[0])};
        h[1 - i % 2] = (struct sign_header){SLICE_LIT(FRAME_VALUE_HEADER), others[i / 2]};
        const struct judge_record r = {.value = SLICE_LIT("\x02m"), .headers = h, .headers_n = 2};
        struct json_writer w;
        bytes_clear(&s.text);
        json_writer_init(&w, &s.text);
        json_begin_object(&w);
        view_put_record_schema(s.m.view, s.m.topic, FRAMING_HEADER, &r, "header", &w);
        json_end_object(&w);
        assert_non_null(strstr(bytes_cstr(&s.text), "\"version\":1,"));
    }
    bytes_free(&frame[0]);
    bytes_free(&frame[1]);
    close_shop(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_batches_in_all_codecs),
        cmocka_unit_test(test_ids_of_compacted_records_are_withheld),
        cmocka_unit_test(test_damaged_and_partial_batches),
        cmocka_unit_test(test_headers),
        cmocka_unit_test(test_structured_cloudevents),
        cmocka_unit_test(test_structured_cloudevents_without_their_content_type),
        cmocka_unit_test(test_other_spellings_of_headers),
        cmocka_unit_test(test_frames_of_older_versions),
        cmocka_unit_test(test_repeated_schema_headers),
        cmocka_unit_test(test_repeated_schema_headers_in_proofs)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
