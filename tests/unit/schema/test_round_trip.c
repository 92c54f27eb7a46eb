/* What Writ prints of a record converts back to the same bytes. The records come from fixed seeds.
 */
#include "schema/converter.h"
#include "schema/generator.h"
#include "schema/plain.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

/* In these texts, ' stands for a double quote. */
#define LOGICAL(type, name) "{'type':'" type "','logicalType':'" name "'}"
#define DECIMAL(precision, scale)                                                                  \
    "{'type':'bytes','logicalType':'decimal','precision':" #precision ",'scale':" #scale "}"
#define FIXED(name, size, more) "{'type':'fixed','name':'" name "','size':" #size "," more "}"
#define SMALL                   FIXED("Small", 2, "'logicalType':'decimal','precision':4,'scale':1")
#define ARRAY(items)            "{'type':'array','items':" items "}"
#define MAP(values)             "{'type':'map','values':" values "}"
#define FIELD(name, type)       "{'name':'" name "','type':" type "}"
#define RECORD(a, b, c)                                                                            \
    "{'type':'record','name':'R','fields':[" FIELD("a", a) "," FIELD("b", b) "," FIELD("c", c) "]" \
                                                                                               "}"

enum { SEEDS = 4, RECORDS_PER_SEED = 100 };

static const struct {
    enum schema_format format;
    const char *text;
    bool has_rival_branches; /* a readable value does not say which of them it is */
} schemas[] = {
    {SCHEMA_AVRO, DECIMAL(18, 2), false},
    {SCHEMA_AVRO, RECORD(DECIMAL(38, 10), SMALL, "'bytes'"), false},
    {SCHEMA_AVRO, RECORD("['null'," DECIMAL(9, 0) "]", ARRAY(SMALL), MAP(DECIMAL(4, 4))), false},
    {SCHEMA_AVRO, ARRAY("['string','long','double'," DECIMAL(9, 0) "," SMALL "]"), true},
    {SCHEMA_AVRO, RECORD("'long'", "'double'", "['null','float','bytes']"), false},
    {SCHEMA_AVRO,
     RECORD(LOGICAL("long", "timestamp-nanos"), LOGICAL("int", "date"),
            LOGICAL("long", "time-micros")),
     false},
    {SCHEMA_AVRO,
     RECORD(FIXED("U", 16, "'logicalType':'uuid'"), FIXED("D", 12, "'logicalType':'duration'"),
            DECIMAL(5, 2)),
     false},
    {SCHEMA_PROTOBUF,
     "syntax='proto3';import 'google/protobuf/timestamp.proto';message M{int64 a=1;uint64 b=2;"
     "repeated sint64 c=3;map<fixed64,double> d=4;float e=5;bytes f=6;optional sfixed64 g=7;"
     "google.protobuf.Timestamp h=8;}",
     false},
    /* A whole float returns as the integer of the same value. */
    {SCHEMA_MSGPACK, "{'type':'array','items':{'type':['integer','string']}}", false},
};

static struct schema *compile(enum schema_format format, const char *text)
{
    struct bytes quoted = {0};
    struct schema *s = NULL;
    for (; *text; text++)
        bytes_add_u8(&quoted, *text == '\'' ? '"' : (uint8_t)*text);
    assert_int_equal(schema_compile(format, bytes_slice(&quoted), NULL, 0,
                                    &(struct schema_options){0}, &s, NULL, NULL),
                     0);
    bytes_free(&quoted);
    return s;
}

typedef bool printer(const struct schema *s, struct slice *index, struct slice *payload,
                     struct schema_scratch *scratch, struct bytes *out);

/* A value returns alone, and within the record that was read. */
static void expect_return(struct converter *c, printer *print, struct slice payload,
                          struct schema_scratch *scratch)
{
    struct bytes json = {0};
    struct slice unread = payload;
    assert_true(print(c->current.schema, NULL, &unread, scratch, &json));
    for (enum dialect d = DIALECT_NATIVE; d <= DIALECT_PRINTED; d++) {
        struct schema_problem problem = {0};
        if (converter_json(c, bytes_slice(&json), d, &problem) != SCHEMA_VALID)
            fail_msg("dialect %d rejects %s: %s", d, bytes_cstr(&json), problem.message);
        if (!slice_eq(c->data, payload))
            fail_msg("dialect %d changes %s", d, bytes_cstr(&json));
    }
    bytes_free(&json);
}

/* The generator does not join the items of a list as serializers do. The value stays the same. */
static void encode_as_usual(const struct schema *s, struct generated_record *record,
                            struct schema_scratch *scratch)
{
    struct bytes json = {0};
    bytes_clear(&record->payload);
    assert_int_equal(schema_encode(s, bytes_slice(&record->json), &record->payload, NULL),
                     SCHEMA_VALID);
    assert_true(schema_print(s, bytes_slice(&record->payload), scratch, &json));
    assert_true(json_texts_equal(bytes_slice(&json), bytes_slice(&record->json), NULL));
    bytes_free(&json);
}

static void generated_records_return_unchanged(void **state)
{
    struct schema_scratch *scratch = schema_scratch_new();
    struct generated_record record = {0};
    (void)state;
    for (size_t i = 0; i < sizeof schemas / sizeof *schemas; i++) {
        struct schema *s = compile(schemas[i].format, schemas[i].text);
        struct converter c = {.format = schemas[i].format, .current.schema = s};
        for (uint64_t k = 0; k < SEEDS * RECORDS_PER_SEED; k++) {
            assert_true(schema_generate(s, k % SEEDS, k / SEEDS, scratch, &record));
            if (schemas[i].format != SCHEMA_MSGPACK) /* that is generated as JSON */
                encode_as_usual(s, &record, scratch);
            struct slice payload = record.payload.n ? bytes_slice(&record.payload) : SLICE_LIT("");
            expect_return(&c, schema_print_indexed, payload, scratch);
            if (schemas[i].has_rival_branches)
                continue;
            expect_return(&c, schema_print_readable, payload, scratch);
            expect_return(&c, schema_print_plain, payload, scratch);
        }
        converter_free(&c);
        schema_unref(s);
    }
    generated_record_free(&record);
    schema_scratch_free(scratch);
}

/* The bytes of some of these are digits, such as "2" for 0.50 and "12" for 125.94. */
static void every_short_decimal_returns_unchanged(void **state)
{
    struct schema_scratch *scratch = schema_scratch_new();
    struct schema *s = compile(SCHEMA_AVRO, DECIMAL(18, 2));
    struct converter c = {.format = SCHEMA_AVRO, .current.schema = s};
    (void)state;
    for (int unscaled = -128; unscaled < 0x4000; unscaled++) {
        const uint8_t one[] = {2, (uint8_t)unscaled};
        const uint8_t two[] = {4, (uint8_t)(unscaled >> 8), (uint8_t)unscaled};
        expect_return(&c, schema_print_indexed,
                      unscaled < 128 ? slice_of(one, sizeof one) : slice_of(two, sizeof two),
                      scratch);
    }
    converter_free(&c);
    schema_unref(s);
    schema_scratch_free(scratch);
}

/* The generator gives this type arbitrary bytes. */
static void a_big_decimal_keeps_its_scale(void **state)
{
    struct schema_scratch *scratch = schema_scratch_new();
    struct schema *s = compile(SCHEMA_AVRO, "['null'," LOGICAL("bytes", "big-decimal") "]");
    struct converter c = {.format = SCHEMA_AVRO, .current.schema = s};
    (void)state;
    for (int unscaled = 0; unscaled <= UINT8_MAX; unscaled++) {
        for (uint8_t zigzag_scale = 0; zigzag_scale < 12; zigzag_scale++) {
            const uint8_t payload[] = {2, 6, 2, (uint8_t)unscaled, zigzag_scale};
            expect_return(&c, schema_print_indexed, slice_of(payload, sizeof payload), scratch);
            expect_return(&c, schema_print_plain, slice_of(payload, sizeof payload), scratch);
        }
    }
    converter_free(&c);
    schema_unref(s);
    schema_scratch_free(scratch);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(generated_records_return_unchanged),
        cmocka_unit_test(every_short_decimal_returns_unchanged),
        cmocka_unit_test(a_big_decimal_keeps_its_scale),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
