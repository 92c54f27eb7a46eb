/* Topics with planted faults, and clean ones. All data of the records contains "SECRET", which no
 * output may have. tests/system/tools/survey_drafts.py enforces the drafts that name schemas. */
#include "base/arena.h"
#include "base/json_read.h"
#include "documents/documents.h"
#include "policy/judge.h"
#include "policy/partitioner.h"
#include "survey/survey.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#define NOW_MS INT64_C(1800000000000)
#define AVRO_ORDER(more)                                                                           \
    "{\"type\":\"record\",\"name\":\"Order\",\"fields\":[{\"name\":\"id\",\"type\":"               \
    "\"string\"}" more "]}"

enum { N = 200, ORDER_1 = 1, ORDER_2, PAID, JSON, PROTO, USER, NO_SUCH = 99 };

static const struct {
    enum schema_format format;
    const char *text;
} registered[] = {
    [ORDER_1] = {SCHEMA_AVRO, AVRO_ORDER("")},
    [ORDER_2] = {SCHEMA_AVRO, AVRO_ORDER(",{\"name\":\"n\",\"type\":\"int\",\"default\":0}")},
    [PAID] = {SCHEMA_AVRO, "{\"type\":\"record\",\"name\":\"Paid\",\"fields\":[{\"name\":\"mail\","
                           "\"type\":[\"null\",\"string\"]}]}"},
    [JSON] = {SCHEMA_JSON, "{\"type\":\"object\",\"required\":[\"id\"],\"properties\":{\"id\":{"
                           "\"type\":\"string\"},\"by\":{\"type\":\"object\","
                           "\"additionalProperties\":{\"type\":\"integer\"}}},"
                           "\"additionalProperties\":false}"},
    [PROTO] = {SCHEMA_PROTOBUF, "syntax = \"proto3\"; message A { string id = 1; } "
                                "message B { string mail_to = 1; }"},
    [USER] = {SCHEMA_AVRO, "\"string\""},
};

static struct world {
    struct survey_source source;
    struct survey_topic topic;
    struct survey_record record[N];
    int32_t latest; /* of every subject; 0: there is none */
    bool is_registry_down, hides_levels;
    size_t requests_n;
    struct bytes json, page, draft, owners;
    struct arena arena;
} w;

static enum survey_lookup by_id(void *arg, int32_t id, const char *subject,
                                struct survey_schema *out)
{
    (void)arg;
    if (strcmp(subject, "in-context-value") == 0) /* whose first schema is JSON */
        id += JSON - ORDER_1;
    w.requests_n++;
    if (w.is_registry_down)
        return SURVEY_SCHEMA_NOT_SEEN;
    if (id < ORDER_1 || id > USER)
        return SURVEY_SCHEMA_UNKNOWN;
    *out = (struct survey_schema){
        .id = id, .format = registered[id].format, .text = slice_str(registered[id].text)};
    return SURVEY_SCHEMA_FOUND;
}

static enum survey_lookup by_guid(void *arg, const char *guid, struct survey_schema *out)
{
    bool is_known = strcmp(guid, "61616161-6262-6363-6464-656565656565") == 0;
    enum survey_lookup status = by_id(arg, is_known ? PROTO : NO_SUCH, "", out);
    out->id = 0;
    return status;
}

static enum survey_lookup latest(void *arg, const char *subject, struct survey_schema *out)
{
    (void)subject;
    return by_id(arg, w.latest, "", out);
}

static enum survey_lookup level(void *arg, const char *subject, enum schema_level *out)
{
    (void)arg;
    if (subject != NULL && strcmp(subject, "strict-value") != 0)
        return SURVEY_SCHEMA_UNKNOWN;
    *out = subject != NULL ? LEVEL_FULL_TRANSITIVE : LEVEL_FORWARD;
    return w.hides_levels ? SURVEY_SCHEMA_NOT_SEEN : SURVEY_SCHEMA_FOUND;
}

static int end(void **state)
{
    (void)state;
    bytes_free(&w.json);
    bytes_free(&w.page);
    bytes_free(&w.draft);
    bytes_free(&w.owners);
    arena_free(&w.arena);
    return 0;
}

static void begin(const char *name, int32_t latest_id)
{
    end(NULL);
    w = (struct world){
        .source = {"kafka:9092", 3, N, NOW_MS, {by_id, by_guid, latest, NULL, level, NULL}},
        .topic = {.name = name, .partitions = 2, .replicas = 3, .has_settings = true},
        .latest = latest_id};
    w.topic.record = w.record;
    w.topic.records_n = N;
    w.topic.now_ms = NOW_MS;
    for (int i = 0; i < N; i++)
        w.record[i] =
            (struct survey_record){.offset = i,
                                   .timestamp_ms = NOW_MS - INT64_C(86400000) * i,
                                   .key = slice_str(arena_printf(&w.arena, "SECRET%d", i))};
}

#define TEXT(...) slice_str(arena_printf(&w.arena, __VA_ARGS__))

static struct slice number_and(uint64_t number, size_t size, struct slice rest)
{
    uint8_t *p = arena_alloc(&w.arena, size + rest.n);
    for (size_t i = 0; i < size; i++)
        p[i] = (uint8_t)(number >> 8 * (size - 1 - i));
    if (rest.n > 0)
        memcpy(p + size, rest.p, rest.n);
    return slice_of(p, size + rest.n);
}

static struct slice framed(int32_t id, struct slice payload)
{
    return number_and((uint64_t)id, FRAME_PREFIX_BYTES, payload);
}

static struct slice order(int i)
{
    return i % 2 ? framed(ORDER_1, SLICE_LIT("\014SECRET"))
                 : framed(ORDER_2, SLICE_LIT("\014SECRET\002"));
}

static void assert_no_data(struct slice text)
{
    if (text.n > 0 && memmem(text.p, text.n, "SECRET", 6))
        fail_msg("%.*s", SLICE_FMT(text));
}

static bool take_file(void *arg, const char *name, struct slice text)
{
    (void)arg;
    assert_no_data(text);
    assert_true(name[0] != '.' && !strchr(name, '/') && strlen(name) < 200);
    if (name[0] != '_' && strcmp(name, SURVEY_SCHEMAS_FILE) != 0)
        bytes_add_slice(&w.draft, text);
    else if (name[0] == '_')
        bytes_add_slice(&w.owners, text);
    return true;
}

static struct document *load_draft(void)
{
    char path[] = "/tmp/survey-XXXXXX";
    struct documents files = {0};
    struct document_errors errors = {0};
    struct json_doc doc = {0};
    struct err err = {0};
    int fd = mkstemp(path);
    assert_int_equal(write(fd, w.draft.p, w.draft.n), w.draft.n);
    close(fd);
    int rc = documents_add(&files, path, &err);
    unlink(path);
    if (rc != 0)
        fail_msg("%s", err.msg);
    assert_int_equal(json_parse(&doc, bytes_slice(&files.json), NULL, NULL), 0);
    struct document *d = document_parse(&doc, 0, &errors);
    assert_non_null(d);
    json_free(&doc);
    documents_free(&files);
    return d;
}

/* The number of records that the draft rejects when it is enforced. */
static int64_t count_rejected(struct document *d)
{
    struct judge_context ctx = {.topic = d->name,
                                .contract = &d->topic,
                                .now_ms = NOW_MS,
                                .principal_granted = true,
                                .seen = &(struct judge_seen){.type = NULL}};
    struct judge_scratch *scratch = judge_scratch_new();
    int64_t n = 0;
    d->topic.mode = MODE_ENFORCE;
    assert_int_equal(document_compile(d, &ctx.schema, &(struct document_errors){0}), 0);
    for (size_t i = 0; i < w.topic.records_n; i++) {
        const struct survey_record *r = &w.record[i];
        const struct judge_record record = {.key = r->key,
                                            .value = r->value,
                                            .timestamp_ms = r->timestamp_ms,
                                            .size_bytes = r->key.n + r->value.n};
        n += judge_record(&ctx, &record, scratch, &(struct verdict){0},
                          &(struct judge_signature){0}) != VERDICT_ACCEPTED;
    }
    schema_unref(ctx.schema);
    judge_scratch_free(scratch);
    return n;
}

static int64_t number_at(const struct json_doc *doc, uint32_t object, const char *name)
{
    int64_t n = -1;
    assert_true(json_int64(doc, json_find(doc, object, name), &n));
    return n;
}

/* The format, and then each finding as " code=count". */
static const char *run(void)
{
    struct survey *s = survey_new(&w.source);
    struct bytes summary = {0};
    struct json_doc doc = {0};
    bytes_clear(&w.json);
    bytes_clear(&w.page);
    bytes_clear(&w.draft);
    (void)survey_add(s, &w.topic);
    survey_write_summary(s, &summary);
    survey_write_json(s, &w.json);
    survey_write_page(s, &w.page);
    assert_true(survey_write_contracts(s, take_file, NULL));
    assert_no_data(bytes_slice(&summary));
    assert_no_data(bytes_slice(&w.json));
    assert_no_data(bytes_slice(&w.page));
    assert_null(strchr(bytes_cstr(&summary), '\033'));
    assert_int_equal(json_parse(&doc, bytes_slice(&w.json), NULL, NULL), 0);
    uint32_t topic = json_at(&doc, 0, SLICE_LIT("/topics/0"));
    const char *result = json_get_cstr(&doc, topic, "format", &w.arena);
    JSON_EACH (f, &doc, json_find(&doc, topic, "findings"))
        result =
            arena_printf(&w.arena, "%s %s=%d", result, json_get_cstr(&doc, f, "code", &w.arena),
                         (int)number_at(&doc, f, "count"));
    struct document *d = w.draft.n > 0 ? load_draft() : NULL;
    assert_true(d == NULL || d->topic.mode == MODE_SHADOW);
    if (d != NULL && d->topic.value.framing == FRAMING_NONE)
        assert_int_equal(count_rejected(d),
                         d->topic.value.format == SCHEMA_JSON
                             ? number_at(&doc, topic, "unusual") + number_at(&doc, topic, "invalid")
                             : 0);
    if (d != NULL)
        document_free(d);
    json_free(&doc);
    bytes_free(&summary);
    survey_delete(s);
    return result;
}

#define EXPECT(result) assert_string_equal(run(), result)
#define EXPECT_IN(output, text)                                                                    \
    do {                                                                                           \
        if (!strstr(bytes_cstr(&w.output), text))                                                  \
            fail_msg("no %s in %s", text, bytes_cstr(&w.output));                                  \
    } while (0)

static void test_avro(void **state)
{
    (void)state;
    begin("orders", ORDER_2);
    for (int i = 0; i < N; i++)
        w.record[i].value = i % 10 ? order(i) : SLICE_NULL;
    EXPECT("avro");
    EXPECT_IN(draft, "framing: confluent");
    assert_in_range(w.requests_n, 1, 3);
    w.record[3].value = framed(ORDER_1, SLICE_LIT("\100SECRET"));
    w.record[5].value = SLICE_LIT("{\"id\":\"SECRET\"}");
    w.record[7].value = SLICE_LIT("");
    w.record[9].value = framed(NO_SUCH, SLICE_LIT("SECRET"));
    EXPECT("avro record.undecodable=3 record.unknown-schema=1");
    EXPECT_IN(json, "partition 0, offsets 3, 5, 7.");
    EXPECT_IN(json, "\"invalid\":4");
    w.is_registry_down = true;
    EXPECT("unknown unusual.format=2");
    w.is_registry_down = false;
    for (int i = 0; i < N; i++)
        w.record[i].value = framed(NO_SUCH, TEXT("SECRET%d", i));
    EXPECT("unknown record.unknown-schema=200");
    w.latest = 0;
    EXPECT("bytes note.schema-prefix=200");
}

static void test_record_types(void **state)
{
    (void)state;
    begin("events", 0);
    for (int i = 0; i < N; i++)
        w.record[i].value = i % 4 ? order(i) : framed(PAID, SLICE_LIT("\002\026SECRET@a.eu"));
    EXPECT("avro note.message-types=2 note.email=50");
    EXPECT_IN(json, ": /mail.");
    EXPECT_IN(draft, "subjects: record");
}

static void test_an_id_of_another_context(void **state)
{
    (void)state;
    begin("orders", 0);
    struct survey *s = survey_new(&w.source);
    for (int i = 0; i < N; i++)
        w.record[i].value = order(i);
    assert_string_equal(survey_add(s, &w.topic).format, "avro");
    w.topic.name = "in-context";
    for (int i = 0; i < N; i++)
        w.record[i].value = framed(ORDER_1, SLICE_LIT("{\"id\":\"SECRET\"}"));
    struct survey_outcome outcome = survey_add(s, &w.topic);
    assert_string_equal(outcome.format, "json");
    assert_int_equal(outcome.faults_n, 0);
    assert_true(survey_write_contracts(s, take_file, NULL));
    EXPECT_IN(draft, "by the same IDs");
    survey_delete(s);
}

static void test_json_schema(void **state)
{
    (void)state;
    begin("clicks", JSON);
    for (int i = 0; i < N; i++)
        w.record[i].value = framed(JSON, SLICE_LIT("{\"id\":\"SECRET\",\"by\":{\"SECRET\":1}}"));
    EXPECT("json");
    w.record[1].value = framed(JSON, SLICE_LIT("{\"id\":7}"));
    w.record[2].value = framed(JSON, SLICE_LIT("{\"id\":\"\",\"by\":{\"SECRET\":\"SECRET\"}}"));
    w.record[3].value = framed(JSON, SLICE_LIT("{\"id\":\"\",\"SECRET\":1}"));
    w.record[4].value = framed(JSON, SLICE_LIT("{\"id\":SECRET"));
    EXPECT("json record.invalid=3 record.undecodable=1");
    EXPECT_IN(json, "/by/* must be");
    w.source.registry = (struct survey_registry){0};
    EXPECT("json record.undecodable=1 unusual.type=1 unusual.missing=1 note.message-types=2");
    EXPECT_IN(json, "\"valid\":0,\"invalid\":1");
    EXPECT_IN(json, "No registry was given");
}

static void test_protobuf(void **state)
{
    const struct survey_header header = {SLICE_LIT(FRAME_VALUE_HEADER),
                                         SLICE_LIT("\001aaaabbccddeeeeee\000")};
    (void)state;
    begin("trips", PROTO);
    for (int i = 0; i < N; i++)
        w.record[i].value = framed(PROTO, i % 2 ? SLICE_LIT("\000\n\006SECRET")
                                                : SLICE_LIT("\002\002\n\013SECRET@a.eu"));
    EXPECT("protobuf note.message-types=2 note.email=100");
    EXPECT_IN(json, ": /mail_to.");
    w.record[1].value = framed(PROTO, SLICE_LIT("\000\n\077SECRET"));
    w.record[3].value = framed(PROTO, SLICE_LIT("\002\012\n\006SECRET"));
    EXPECT("protobuf record.invalid=1 record.undecodable=1 note.message-types=2 note.email=100");
    w.record[1].value = framed(PROTO, SLICE_LIT("\000\170\001"));
    EXPECT("protobuf record.invalid=2 note.message-types=2 note.email=100");
    EXPECT_IN(json, "the value has a field that its schema does not declare");
    for (int i = 0; i < N; i++) {
        w.record[i].value = i % 2 ? SLICE_LIT("\n\006SECRET") : SLICE_LIT("");
        w.record[i].header = &header;
        w.record[i].headers_n = 1;
    }
    w.record[9].value = SLICE_LIT("\n\077SECRET");
    EXPECT("protobuf record.undecodable=1");
    EXPECT_IN(draft, "framing: header");
    w.latest = 0; /* a stream processor has forwarded the headers */
    for (int i = 0; i < N; i++)
        w.record[i].value = SLICE_LIT("{\"id\":\"SECRET\"}");
    EXPECT("json");
}

static void test_plain_json(void **state)
{
    (void)state;
    begin("payments", 0);
    for (int i = 0; i < N; i++)
        w.record[i].value =
            TEXT("{\"amount\":%s,\"note\":%s,\"id\":%s,\"<b>\\u001b\":true%s,\"tags\":[%s]}",
                 i % 50 ? "1.5" : "2", i % 60 ? "\"SECRET\"" : "null", i % 3 ? "1" : "\"SECRET\"",
                 i % 25 ? ",\"coupon\":\"SECRET\"" : "", i % 2 ? "\"SECRET\"" : "");
    w.record[11].value = w.record[12].key = SLICE_NULL;
    EXPECT("json note.absent-field=4");
    EXPECT_IN(draft, "coupon:");
    w.record[7].value = SLICE_LIT(
        "{\"amount\":\"SECRET\",\"note\":\"SECRET@a.eu\",\"id\":1,\"<b>\\u001b\":0,\"tags\":[]}");
    w.record[8].value = SLICE_LIT("{\"amount\":SECRET");
    w.record[9].value = SLICE_LIT("{\"note\":\"\",\"id\":1,\"<b>\\u001b\":true,\"tags\":[]}");
    EXPECT("json record.undecodable=1 unusual.type=1 note.email=1 note.absent-field=5");
    EXPECT_IN(json, "/amount is a string instead of a number");
    EXPECT_IN(page, "/&#60;b&#62;? is a number");
    w.topic.records_n = 10;
    EXPECT("json record.undecodable=1 note.email=1");
}

static void test_maps_and_message_types(void **state)
{
    (void)state;
    begin("scores", 0);
    for (int i = 0; i < N; i++)
        w.record[i].value =
            TEXT("{\"by\":{\"SECRET%c\":%s},\"few\":{\"SECRET%c\":1,\"SECRET%c\":2},\"users\":{"
                 "\"SECRET%c\":{\"mail\":\"SECRET@a.eu\",\"age\":%s}},\"mixed\":{\"total\":1,"
                 "\"SECRET%c%c\":\"\"}}",
                 'a' + i % 26, i % 40 ? "1" : "\"SECRET\"", 'a' + i % 2, 'c' + i % 2, 'a' + i % 3,
                 i == 5 ? "\"SECRET\"" : "1", 'a' + i % 26, 'a' + i % 3);
    EXPECT("json unusual.type=1 note.email=200");
    EXPECT_IN(json, "/users/*/age is a string");
    w.topic.records_n = 1;
    w.record[0].value = SLICE_LIT("{\"by\":{\"aSECRET\":1,\"bSECRET\":\"\"}}");
    EXPECT("json");
    w.topic.records_n = N;
    for (int i = 0; i < N; i++)
        w.record[i].value = i % 40 ? SLICE_LIT("{\"type\":\"SECRET\",\"id\":1,\"sum\":2}")
                                   : SLICE_LIT("{\"type\":\"SECRET2\",\"id\":\"SECRET\"}");
    EXPECT("json note.message-types=2");
    for (int i = 0; i < N; i++)
        w.record[i].value =
            i % 40 ? SLICE_LIT("{\"id\":1,\"sum\":2}") : SLICE_LIT("{\"id\":\"SECRET\",\"why\":2}");
    EXPECT("json note.message-types=2");
}

/* Every record has all keys of the map, as the whole value or as a field. */
static void test_maps_with_constant_keys(void **state)
{
    static const char *const ends[] = {"@a.eu", "-e89b-12d3-a456-426614174000", "_7", "-7", "x"};
    (void)state;
    for (size_t i = 0; i < 2 * sizeof ends / sizeof *ends; i++) {
        const char *map = "";
        for (int k = 0; k < 24; k++)
            map = arena_printf(&w.arena, "%s%c\"SECRET%c%s\":1", map, k ? ',' : '{', 'a' + k,
                               ends[i / 2]);
        char value[2048];
        (void)snprintf(value, sizeof value, "%s%s}%s", i % 2 ? "{\"id\":\"\",\"by\":" : "", map,
                       i % 2 ? "}" : "");
        begin("balances", 0);
        for (int k = 0; k < N; k++)
            w.record[k].value = slice_str(value);
        EXPECT("json");
    }
}

static void test_text_and_binary_data(void **state)
{
    (void)state;
    begin("lines", 0);
    for (int i = 0; i < N; i++)
        w.record[i].value = i % 30 ? TEXT("%d", i) : i % 60 ? TEXT("SECRET") : TEXT("[%d]", i);
    EXPECT("text");
    w.record[1].value = SLICE_LIT("SECRET\xff");
    EXPECT("text unusual.format=1");
    for (w.latest = 0; w.latest <= ORDER_1; w.latest++) {
        for (int i = 0; i < N; i++) /* a count, which begins like schema 1 */
            w.record[i].value = number_and((UINT64_C(1) << 24) + (uint64_t)i * 999, 8, SLICE_NULL);
        EXPECT("bytes");
    }
    begin("blobs", 0);
    for (int i = 0; i < N; i++) /* a length, and then data */
        w.record[i].value = number_and((uint64_t)i, 4, TEXT("SECRET%d", i));
    EXPECT("bytes");
    assert_in_range(w.requests_n, 1, 40);
}

static void test_frameworks(void **state)
{
    (void)state;
    begin("app-store-repartition", ORDER_2);
    for (int i = 0; i < N; i++) /* with the flag that Streams appends to a change */
        w.record[i].value = framed(ORDER_1, SLICE_LIT("\014SECRET\001"));
    EXPECT("bytes");
    assert_int_equal(w.draft.n, 0);
    EXPECT_IN(owners, "internal:\n  - \"app-store-repartition\"");
    begin("my-configs", 0);
    for (int i = 0; i < N; i++) {
        w.record[i].key = TEXT("connector-SECRET%d", i);
        w.record[i].value = i % 50 ? SLICE_LIT("{\"a\":1}") : SLICE_LIT("{\"a\":\"SECRET\"}");
    }
    EXPECT("json");
    begin("counts-by-hour", 0);
    for (int i = 0; i < N; i++) {
        struct slice window = number_and(NOW_MS, 8, SLICE_NULL);
        w.record[i].key =
            framed(ORDER_1, number_and(i % 2 ? 0x0273 : 0x0274, 2, i % 20 ? window : SLICE_NULL));
        w.record[i].value = number_and((uint64_t)i, 8, SLICE_NULL);
    }
    EXPECT("bytes");
    w.record[3].key = SLICE_LIT("SECRET");
    EXPECT("bytes record.invalid-key=1");
}

static void test_retries_and_dead_letters(void **state)
{
    static const char *const names[] = {"a-retry", "a-retry-1000", "a.DLT", "a-dlt", "a_dlq", "a"};
    const struct survey_header header = {SLICE_LIT("kafka_dlt-original-topic"), SLICE_LIT("b")};
    (void)state;
    for (size_t k = 0; k < sizeof names / sizeof *names; k++) {
        begin(names[k], ORDER_2);
        for (int i = 0; i < N; i++) {
            w.record[i].value = k % 2 ? SLICE_LIT("{\"a\":1}") : order(i);
            w.record[i].header = &header;
            w.record[i].headers_n = names[k][1] == '\0';
        }
        (void)run();
        EXPECT_IN(draft, "format: bytes\n  tombstones: allow");
    }
}

static void test_drafts_keep_the_level(void **state)
{
    static const char *const cases[][2] = {{"strict", "compatibility: FULL_TRANSITIVE"},
                                           {"usual", "compatibility: FORWARD"},
                                           {"hidden", "compatibility: BACKWARD"}};
    (void)state;
    for (int k = 0; k < 3; k++) {
        begin(cases[k][0], ORDER_2);
        w.hides_levels = k == 2;
        for (int i = 0; i < N; i++)
            w.record[i].value = order(i);
        EXPECT("avro");
        EXPECT_IN(draft, cases[k][1]);
    }
    EXPECT_IN(draft, "TODO: The compatibility level");
}

static void test_drafts_keep_the_hash(void **state)
{
    (void)state;
    for (enum contract_partitioner p = PARTITIONER_MURMUR2; p <= PARTITIONER_CRC32; p++) {
        begin("keyed", 0);
        for (int i = 0; i < N; i++) {
            w.record[i].value = SLICE_LIT("SECRET");
            w.record[i].partition =
                key_partition((struct key_layout){p, KEY_WINDOW_NONE, 2}, w.record[i].key);
        }
        EXPECT("text");
        EXPECT_IN(draft, p == PARTITIONER_MURMUR2
                             ? "time: forever\nvalue:" /* the default is not stated */
                             : arena_printf(&w.arena, "partitioner: %s", partitioner_name(p)));
        w.topic.records_n = 5; /* they could fit by accident */
        EXPECT("text");
        EXPECT_IN(draft, "partitioner: any");
        w.topic.records_n = N;
        w.record[N - 1].partition ^= 1;
        EXPECT("text");
        EXPECT_IN(draft, "partitioner: any");
        EXPECT_IN(draft, "Set key.partitioner");
    }
}

static void test_metadata(void **state)
{
    const struct survey_setting settings[] = {
        {SLICE_LIT("cleanup.policy"), SLICE_LIT("compact")},
        {SLICE_LIT("retention.ms"), SLICE_LIT("1")},
        {SLICE_LIT("min.insync.replicas"), SLICE_LIT("1")},
        {SLICE_LIT("unclean.leader.election.enable"), SLICE_LIT("true")}};
    (void)state;
    begin(".Odd.schema", 0);
    for (int i = 0; i < N; i++)
        w.record[i].value = SLICE_LIT("SECRET");
    w.record[1].timestamp_ms = NOW_MS / 1000;
    w.record[2].timestamp_ms = NOW_MS * 1000;
    w.record[3].timestamp_ms = -1;
    w.record[4].timestamp_ms = NOW_MS + 60000;
    w.record[5].key = w.record[6].key = w.record[7].key;
    w.record[5].partition = w.record[6].partition = 1;
    w.record[8].value = slice_of(memset(arena_alloc(&w.arena, 1 << 20), 'a', 1 << 20), 1 << 20);
    w.topic.setting = settings;
    w.topic.settings_n = 4;
    EXPECT("text timestamp.seconds=1 timestamp.future=1 setting.unclean-election=1 "
           "setting.min-insync=1 note.split-keys=1");
    EXPECT_IN(draft, "cleanup: compact");
    w.record[0].key = SLICE_NULL;
    w.topic.records_n = 1;
    w.topic.settings_n = 3;
    w.topic.replicas = 1;
    EXPECT("text setting.one-replica=1");
    w.source.brokers_n = 1;
    EXPECT("text");
    w.topic = (struct survey_topic){.name = "closed", .access = SURVEY_DENIED};
    EXPECT("unknown unseen.denied=1");
    EXPECT_IN(page, "No topic could be read.");
    assert_int_equal(w.draft.n, 0);
}

static void test_any_settings_have_a_draft(void **state)
{
    static const char *const names[] = {"retention.ms",
                                        "retention.bytes",
                                        "min.compaction.lag.ms",
                                        "max.compaction.lag.ms",
                                        "delete.retention.ms",
                                        "min.cleanable.dirty.ratio",
                                        "message.timestamp.after.max.ms",
                                        "max.decompressed.message.bytes",
                                        "max.message.bytes"};
    static const char *const values[] = {"-1",      "0",          "1",
                                         "2000000", "2147483647", "9223372036854775807"};
    enum {
        VALUES = sizeof values / sizeof *values,
        CHOICES = VALUES * (sizeof names / sizeof *names)
    };
    (void)state;
    begin("set", 0);
    w.topic.records_n = 1;
    w.record[0].value = SLICE_LIT("SECRET");
    for (size_t a = 0; a < CHOICES; a++) {
        for (size_t b = a; b < CHOICES; b++) {
            const struct survey_setting settings[] = {
                {SLICE_LIT("cleanup.policy"), SLICE_LIT("compact,delete")},
                {slice_str(names[a / VALUES]), slice_str(values[a % VALUES])},
                {slice_str(names[b / VALUES]), slice_str(values[b % VALUES])}};
            w.topic.setting = settings;
            w.topic.settings_n = 3;
            (void)run();
            if (w.draft.n == 0 || strstr(bytes_cstr(&w.draft), "too large"))
                fail_msg("no draft for %s=%s and %s=%s", names[a / VALUES], values[a % VALUES],
                         names[b / VALUES], values[b % VALUES]);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_avro),
        cmocka_unit_test(test_record_types),
        cmocka_unit_test(test_an_id_of_another_context),
        cmocka_unit_test(test_json_schema),
        cmocka_unit_test(test_protobuf),
        cmocka_unit_test(test_plain_json),
        cmocka_unit_test(test_maps_and_message_types),
        cmocka_unit_test(test_maps_with_constant_keys),
        cmocka_unit_test(test_text_and_binary_data),
        cmocka_unit_test(test_frameworks),
        cmocka_unit_test(test_retries_and_dead_letters),
        cmocka_unit_test(test_drafts_keep_the_level),
        cmocka_unit_test(test_drafts_keep_the_hash),
        cmocka_unit_test(test_metadata),
        cmocka_unit_test(test_any_settings_have_a_draft),
    };
    return cmocka_run_group_tests(tests, NULL, end);
}
