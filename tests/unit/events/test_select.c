/* The JSON form of records, filters, and tickets. */
#include "events/read/ticket.h"
#include "events/search_text.h"
#include "events/shown_key.h"
#include "events/spelling.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define ORDER                                                                                      \
    "{\"id\": 9007199254740993, \"price\": 1.10, \"customer\": {\"id\": \"c1\", \"card\": "        \
    "\"x\"}, "                                                                                     \
    "\"name\": \"M\\u00fcller\", \"a/b\": true, \"lines\": [{\"n\": 1, \"m\": 2}, {\"n\": 3}]}"

static struct item_decoder decoder;
static struct arena arena;
static struct item_ref order, tombstone, binary;

static struct schema *no_schema(void *arg, const struct frame_name *name)
{
    (void)arg;
    (void)name;
    return NULL;
}

static int set_up(void **state)
{
    (void)state;
    struct wire_record_header headers[] = {{SLICE_LIT("region"), SLICE_LIT("eu=1")},
                                           {SLICE_LIT("raw"), SLICE_LIT("\xff")},
                                           {SLICE_LIT("none"), SLICE_NULL},
                                           {SLICE_LIT("ns:x"), SLICE_LIT("1")}};
    struct wire_fetch_response_partition got = wire_fetch_response_partition_default;
    struct chunk_scratch scratch = {0};
    struct wire_batch_builder b;
    struct bytes batch = {0};
    wire_batch_builder_init(&b, WIRE_CODEC_ZSTD);
    wire_batch_builder_add(&b, 0, SLICE_LIT("k1"), SLICE_LIT(ORDER), headers, 1);
    wire_batch_builder_add(&b, 1, SLICE_LIT(""), SLICE_NULL, NULL, 0);
    wire_batch_builder_add(&b, 2, SLICE_LIT("\x01"), SLICE_LIT("\xfe"), headers + 1, 3);
    assert_int_equal(wire_batch_builder_finish(&b, &batch, NULL), 0);
    got.records = bytes_slice(&batch);
    struct chunk *c = chunk_new(&got, (struct position){0, -1}, 1 << 20, &scratch);
    order = (struct item_ref){&decoder, c, &c->record[0]};
    tombstone = (struct item_ref){&decoder, c, &c->record[1]};
    binary = (struct item_ref){&decoder, c, &c->record[2]};
    decoder.topic = decoder.origin = SLICE_LIT("t");
    values_init(&decoder.values, no_schema, NULL);
    wire_batch_builder_free(&b);
    bytes_free(&batch);
    chunk_scratch_free(&scratch);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    chunk_free(order.chunk);
    item_decoder_free(&decoder);
    arena_free(&arena);
    return 0;
}

static struct filter filter(const char *name, const char *value)
{
    struct filter f = {0};
    assert_int_equal(filter_add(&f, slice_str(name), slice_str(value), &arena, NULL), 0);
    return f;
}

static bool matches(struct item_ref r, const char *name, const char *value)
{
    struct filter f = filter(name, value);
    return filter_matches(&f, r);
}

static const char *projected(struct item_ref r, const char *fields)
{
    struct filter f = filter("fields", fields);
    struct bytes out = {0};
    filter_project(&f, r, &out);
    const char *text = arena_strdup(&arena, bytes_slice(&out));
    bytes_free(&out);
    return text;
}

static void test_records_as_json(void **state)
{
    (void)state;
    assert_string_equal(
        arena_strdup(&arena, item_json(tombstone)),
        "{\"topic\":\"t\",\"partition\":0,\"offset\":1,\"time\":\"1970-01-01T00:00:00.001Z\","
        "\"key\":\"\",\"headers\":[],\"value\":null,\"tombstone\":true}");
    assert_non_null(
        strstr(arena_strdup(&arena, item_json(binary)),
               "\"key_base64\":\"AQ==\",\"headers\":[{\"name\":\"raw\",\"value_base64\":\"/w==\"},"
               "{\"name\":\"none\",\"value\":null},{\"name\":\"ns:x\",\"value\":\"1\"}],\"value_"
               "base64\":\"/g==\"}"));
    assert_non_null(strstr(arena_strdup(&arena, item_json(order)),
                           "\"value\":{\"id\":9007199254740993,\"price\":1.10,"));
    assert_non_null(strstr(arena_strdup(&arena, item_json_raw(order)), "\"key_base64\":\"azE=\""));
    assert_ptr_equal(item_json(order).p, item_json(order).p);
    assert_non_null(item_value(order));
    assert_int_equal(decoder.decoded, 3);
}

static void test_conditions(void **state)
{
    (void)state;
    assert_true(matches(order, "key", "k1") && !matches(order, "key", "k"));
    assert_true(matches(tombstone, "key", "") && matches(binary, "key_base64", "AQ=="));
    assert_true(matches(order, "header", "region") && matches(order, "header", "region=eu=1"));
    assert_true(matches(order, "header", "region:eu=1") && !matches(order, "header", "region=eu"));
    assert_true(matches(binary, "header", "none") && !matches(binary, "header", "none="));
    assert_true(matches(order, "where", "/id=9007199254740993"));
    assert_false(matches(order, "where", "/id=9007199254740992"));
    assert_true(matches(order, "where", "/price=1.1") && matches(order, "where", "/a~1b=true"));
    assert_true(matches(order, "where", "/customer/id=c1") &&
                matches(order, "where", "/lines/1/n=3"));
    assert_false(matches(order, "where", "/customer/id=\"c1\""));
    assert_false(matches(order, "where", "/missing=null") ||
                 matches(tombstone, "where", "/id=null"));
    struct filter f = filter("key", "other");
    assert_int_equal(filter_add(&f, SLICE_LIT("key"), SLICE_LIT("k1"), &arena, NULL), 0);
    assert_true(filter_matches(&f, order));
    assert_int_equal(filter_add(&f, SLICE_LIT("where"), SLICE_LIT("/id=1"), &arena, NULL), 0);
    assert_false(filter_matches(&f, order));
    assert_int_equal(filter_add(&f, SLICE_LIT("where"), SLICE_LIT("id=1"), &arena, NULL),
                     ERR_INVALID);
    assert_int_equal(filter_add(&f, SLICE_LIT("where"), SLICE_LIT("/id"), &arena, NULL),
                     ERR_INVALID);
}

static struct schema *compile_sample(enum schema_format format)
{
    static const char *const text[] = {
        [SCHEMA_JSON] = "{}",
        [SCHEMA_AVRO] = "\"string\"",
        [SCHEMA_PROTOBUF] = "syntax = 'proto3'; import 'google/protobuf/struct.proto'; "
                            "message M { int64 order_id = 1; string note = 2; repeated M a_b = 3; "
                            "map<string, M> by_user = 4; google.protobuf.Struct extra = 5; }"};
    struct schema *s = NULL;
    assert_int_equal(schema_compile(format, slice_str(text[format]), NULL, 0,
                                    &(struct schema_options){0}, &s, NULL, NULL),
                     0);
    return s;
}

static void test_only_fields_have_two_names(void **state)
{
    (void)state;
    struct schema *proto = compile_sample(SCHEMA_PROTOBUF);
    struct json_doc shown = {0}, given = {0};
    struct slice text =
        SLICE_LIT("{\"aB\":[{\"orderId\":\"1\"}],\"byUser\":{\"orderId\":{\"orderId\":\"2\"}},"
                  "\"extra\":{\"orderId\":3}}");
    assert_int_equal(json_parse(&shown, text, NULL, NULL), 0);
    assert_int_equal(spelling_find(proto, &shown, SLICE_LIT("/a_b/0/order_id")), 5);
    assert_int_equal(spelling_find(proto, &shown, SLICE_LIT("/by_user/orderId/order_id")), 11);
    assert_int_equal(spelling_find(proto, &shown, SLICE_LIT("/by_user/order_id")), JSON_NONE);
    assert_int_equal(spelling_find(proto, &shown, SLICE_LIT("/extra/order_id")), JSON_NONE);
    assert_int_equal(spelling_find(NULL, &shown, SLICE_LIT("/a_b")), JSON_NONE);
    assert_int_equal(json_parse(&given, SLICE_LIT("{\"order_id\":{\"order_id\":2}}"), NULL, NULL),
                     0);
    assert_false(spelling_is_value(proto, &shown, 7, SLICE_LIT("/by_user"), &given));
    assert_int_equal(json_parse(&given, SLICE_LIT("{\"orderId\":{\"order_id\":2}}"), NULL, NULL),
                     0);
    assert_true(spelling_is_value(proto, &shown, 7, SLICE_LIT("/by_user"), &given));
    json_free(&shown);
    json_free(&given);
    schema_unref(proto);
}

static void test_other_spellings(void **state)
{
    (void)state;
    static const struct {
        const char *shown, *given;
        enum schema_format format;
        bool same;
    } cases[] = {
        {"{\"orderId\":\"7\",\"note\":\"\"}", "{\"order_id\":7}", SCHEMA_PROTOBUF, true},
        {"{\"orderId\":\"7\",\"note\":\"a\"}", "{\"order_id\":7}", SCHEMA_PROTOBUF, false},
        {"{\"orderId\":\"7\"}", "{\"orderId\":7,\"other\":0}", SCHEMA_PROTOBUF, false},
        {"{\"extra\":{\"n\":0}}", "{\"extra\":{}}", SCHEMA_PROTOBUF, false},
        {"[\"7\",\"8\"]", "[7,9]", SCHEMA_PROTOBUF, false},
        {"{\"id\":\"7\"}", "{\"id\":7}", SCHEMA_AVRO, false},
        {"\"2026-01-31T09:30:00.000Z\"", "\"2026-01-31T10:30:00+01:00\"", SCHEMA_AVRO, true},
        {"\"2026-01-31T09:30:00.000Z\"", "\"2026-01-31T09:30:00Z\"", SCHEMA_JSON, false},
        {"\"2026-01-31T09:30:00.000001Z\"", "\"2026-01-31T09:30:00Z\"", SCHEMA_AVRO, false},
        {"\"2026-01-31T09:30:00.000\"", "\"2026-01-31T09:30:00Z\"", SCHEMA_AVRO, false},
        {"\"09:30:00.500\"", "\"09:30:00.5\"", SCHEMA_AVRO, true},
        {"\"-1.500s\"", "\"-1.5s\"", SCHEMA_PROTOBUF, true},
        {"\"2s\"", "\"2.0s\"", SCHEMA_PROTOBUF, true},
        {"\"1.500s\"", "\"-1.5s\"", SCHEMA_PROTOBUF, false},
        {"\"1.050s\"", "\"1.5s\"", SCHEMA_PROTOBUF, false},
        {"\"1.500ms\"", "\"1.5s\"", SCHEMA_PROTOBUF, false},
    };
    struct json_doc shown = {0}, given = {0};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_int_equal(json_parse(&shown, slice_str(cases[i].shown), NULL, NULL), 0);
        assert_int_equal(json_parse(&given, slice_str(cases[i].given), NULL, NULL), 0);
        struct schema *schema = compile_sample(cases[i].format);
        if (spelling_is_value(schema, &shown, 0, SLICE_NULL, &given) != cases[i].same)
            fail_msg("row %zu", i);
        schema_unref(schema);
    }
    json_free(&shown);
    json_free(&given);
    assert_true(matches(binary, "header", "ns:x=1") && matches(binary, "header", "ns:x"));
    assert_false(matches(binary, "header", "ns:x=2") || matches(binary, "header", "ns=x"));
}

static void test_search(void **state)
{
    (void)state;
    const char *copied = "x\"\n  },\n  \"name\": \"M\xc3\xbcller\", \"a\\/b\": t";
    assert_true(matches(order, "search", copied) && !matches(order, "contains", copied));
    assert_true(matches(order, "search", "M\xc3\x9cLLER") && matches(order, "search", "m\\u00dcl"));
    assert_false(matches(order, "search", "pri ce") || matches(order, "search", " "));
    assert_true(matches(binary, "search_key", "1") && !matches(binary, "key", "1"));
    assert_true(matches(binary, "search_header", "raw=-1") && matches(binary, "search", "0xFF"));
    assert_false(matches(binary, "header", "raw=-1") || matches(order, "search_key", "27441"));
    assert_true(matches(binary, "search", "0xfe") && matches(order, "search", "7b 22 69"));
    struct filter f = filter("search", "card"), bound = filter("fields", "/id");
    assert_false(filter_is_within(&f, &bound));
    assert_true(search_text_denotes(SLICE_LIT("30313233-3435-3637-3839-6A6b6c6d6e6f"),
                                    SLICE_LIT("0123456789jklmno")));
    assert_true(
        search_text_denotes(SLICE_LIT("-9223372036854775808"), SLICE_LIT("\x80\0\0\0\0\0\0\0")));
    struct bytes out = {0};
    search_text_normalize(SLICE_LIT(" AU+000D\n\\ud83d\\ude00 \\u12\\"), &out);
    assert_true(slice_eq_str(bytes_slice(&out), "a \xf0\x9f\x98\x80 \\u12\\"));
    search_text_normalize(SLICE_LIT("\xd0\xaf \xc3\x9f \xc8\xba \xff\xc3"), &out);
    assert_true(slice_eq_str(bytes_slice(&out), "\xd1\x8f ss \xe2\xb1\xa5 \xff\xc3"));
    bytes_free(&out);
}

static void test_contains(void **state)
{
    (void)state;
    assert_true(matches(order, "contains", "K1") && matches(order, "contains", "REGION"));
    assert_true(matches(order, "contains", "u=1") && matches(order, "contains", "9254740993"));
    assert_true(matches(order, "contains", "m\xc3\xbcller") && matches(binary, "contains", "\xfe"));
    assert_true(matches(tombstone, "contains", "") && !matches(tombstone, "contains", "null"));
    assert_false(matches(order, "contains", "k1region") || matches(order, "contains", "offset"));
    struct filter f = filter("contains", "card"), bound = filter("fields", "/id");
    assert_false(filter_is_within(&f, &bound));
    assert_int_equal(filter_add(&f, SLICE_LIT("contains"), SLICE_LIT("absent"), &arena, NULL), 0);
    assert_false(filter_matches(&f, order));
}

static void test_fields(void **state)
{
    (void)state;
    assert_string_equal(projected(order, "/customer/id,price,/nothing"),
                        "{\"price\":1.10,\"customer\":{\"id\":\"c1\"}}");
    assert_string_equal(projected(order, "/lines/0/m,/customer,/customer/id"),
                        "{\"customer\":{\"id\":\"c1\",\"card\":\"x\"},\"lines\":[{\"m\":2}]}");
    assert_string_equal(projected(binary, "/id"), "null");
    struct filter bound = filter("fields", "/customer/id,/lines");
    struct filter inside = filter("where", "/lines/0/n=1"), parent = filter("fields", "/customer"),
                  hidden = filter("where", "/customer/identity=x");
    assert_true(filter_is_within(&inside, &bound));
    assert_false(filter_is_within(&parent, &bound) || filter_is_within(&hidden, &bound));
}

static void test_a_ticket_cannot_be_changed(void **state)
{
    (void)state;
    const uint8_t key[TICKET_KEY_BYTES] = {1}, other[TICKET_KEY_BYTES] = {2};
    struct ticket_request request = {0};
    struct ticket t = {.topic_id = {5}, .expires_ms = 77}, back;
    struct caller minter = {0}, holder;
    struct bytes text = {0};
    assert_true(caller_enter(&minter, CALLER_PLAIN, SLICE_LIT("the backend")));
    minter.credential.rev = 9;
    minter.credential.session = 11;
    assert_int_equal(ticket_request_parse(&request,
                                          SLICE_LIT("{\"ttl\":60,\"where\":[\"/customer/id=c1\"]}"),
                                          &arena, NULL),
                     0);
    assert_int_equal(request.ttl_ms, 60000);
    ticket_seal(&t, bytes_slice(&request.terms), &minter, key, (uint8_t[TICKET_NONCE_BYTES]){3},
                &text);
    assert_true(ticket_open(bytes_slice(&text), key, &arena, &back, &holder));
    assert_string_equal(holder.principal, "the backend");
    assert_true(back.expires_ms == 77 && back.topic_id[0] == 5 && holder.credential.rev == 9);
    assert_int_equal(holder.credential.session, 11);
    assert_true(filter_matches(&back.filter, order) && !filter_matches(&back.filter, binary));
    assert_false(ticket_open(bytes_slice(&text), other, &arena, &back, &holder));
    for (size_t i = 0; i < text.n; i++) {
        uint8_t was = text.p[i];
        text.p[i] = was == 'A' ? 'Q' : 'A';
        assert_false(ticket_open(bytes_slice(&text), key, &arena, &back, &holder));
        text.p[i] = was;
        assert_false(ticket_open(slice_of(text.p, i), key, &arena, &back, &holder));
    }
    const char *wrong[] = {"{\"keys\":\"a\"}", "{\"key\":null}", "{\"key\":[]}", "{\"ttl\":\"2h\"}",
                           "[]"};
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++)
        assert_int_equal(ticket_request_parse(&request, slice_str(wrong[i]), &arena, NULL),
                         ERR_INVALID);
    bytes_free(&request.terms);
    bytes_free(&text);
}

static void test_a_rounded_key_is_the_same_and_its_neighbour_is_not(void **state)
{
    const struct sign_record r = {.key = SLICE_LIT("[1234567890123456789,1.0]")};
    struct values v;
    (void)state;
    values_init(&v, NULL, NULL);
    assert_true(shown_key_matches(&v, &r, SLICE_LIT("[1234567890123456789,1]")));
    assert_true(shown_key_matches(&v, &r, SLICE_LIT("[1234567890123456800,1]")));
    assert_true(shown_key_matches(&v, &r, SLICE_LIT("[1.2345678901234568e+18,1]")));
    assert_false(shown_key_matches(&v, &r, SLICE_LIT("[1234567890123456790,1]")));
    values_free(&v);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_rounded_key_is_the_same_and_its_neighbour_is_not),
        cmocka_unit_test(test_records_as_json),
        cmocka_unit_test(test_conditions),
        cmocka_unit_test(test_contains),
        cmocka_unit_test(test_search),
        cmocka_unit_test(test_fields),
        cmocka_unit_test(test_other_spellings),
        cmocka_unit_test(test_only_fields_have_two_names),
        cmocka_unit_test(test_a_ticket_cannot_be_changed),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
