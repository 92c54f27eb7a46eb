/* The guards of changes that break running clients, lower a topic's replicas, move its keys or lose
 * its records. */
#include "cluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define TOPIC(value, more)                                                                         \
    "[" TEAM("t") ",{\"kind\":\"Topic\",\"name\":\"a\",\"team\":\"t\",\"value\":{" value "}" more  \
                  "}]"
#define CENTS(type, level)                                                                         \
    TOPIC("\"format\":\"protobuf\",\"schema\":\"syntax = \\\"proto3\\\"; message P { " type        \
          " cents = 1; }\"" level,                                                                 \
          "")
#define FIELDS(fields)                                                                             \
    TOPIC("\"format\":\"json\",\"schema\":{\"type\":\"object\",\"properties\":{" fields "}}", "")
#define LEVEL(name) ",\"compatibility\":\"" name "\""
#define REPLICAS(n) TOPIC("\"format\":\"bytes\"", ",\"replicas\":" #n)

static void test_a_level_blocks_lost_values_in_its_direction(void **state)
{
    static const struct {
        const char *before, *after;
        bool is_blocked;
    } changes[] = {
        {CENTS("int32", ""), CENTS("int64", ""), true},
        {CENTS("int64", ""), CENTS("int32", ""), true},
        {CENTS("int32", LEVEL("FORWARD")), CENTS("int64", LEVEL("FORWARD")), true},
        {CENTS("int32", LEVEL("BACKWARD")), CENTS("int64", LEVEL("BACKWARD")), false},
        {CENTS("int64", LEVEL("BACKWARD")), CENTS("int32", LEVEL("BACKWARD")), true},
        {CENTS("int64", LEVEL("NONE")), CENTS("int32", LEVEL("NONE")), false},
    };
    (void)state;
    for (size_t i = 0; i < sizeof changes / sizeof *changes; i++) {
        struct world w;
        world_open(&w);
        world_must(&w, changes[i].before, true);
        if (changes[i].is_blocked) {
            world_refused(&w, changes[i].after, "breaks-schema", "/documents/1/value/schema");
            world_must_accepting(&w, changes[i].after, "breaks-schema");
        } else {
            world_must(&w, changes[i].after, true);
        }
        world_close(&w);
    }
}

/* As the API sends it. Older versions stay accepted only if the schema comes compiled. */
static void apply_compiled(struct world *w, const char *documents)
{
    struct request *r = world_documents(w, documents);
    struct request_document *d = &r->apply.documents[1];
    struct document_errors errors = {0};
    assert_int_equal(document_compile(d->document, &d->schema, &errors), 0);
    cluster_do(w, r, true);
}

static void test_a_field_that_returns_with_another_type_is_blocked(void **state)
{
    struct world w;
    (void)state;
    world_open(&w);
    apply_compiled(&w, FIELDS("\"id\":{},\"note\":{\"type\":\"string\"}"));
    apply_compiled(&w, FIELDS("\"id\":{}"));
    world_refused(&w, FIELDS("\"id\":{},\"note\":{\"type\":\"integer\"}"), "breaks-schema",
                  "/documents/1/value/schema");
    apply_compiled(&w, FIELDS("\"id\":{},\"note\":{\"type\":\"string\"},\"more\":{}"));
    world_close(&w);
}

static void test_fewer_replicas_need_the_guard(void **state)
{
    struct world w;
    (void)state;
    cluster_open(&w, 3);
    world_must(&w, REPLICAS(2), true);
    world_must(&w, REPLICAS(3), true);
    world_refused(&w, REPLICAS(2), "lowers-replicas", "/documents/1/replicas");
    world_must_accepting(&w, REPLICAS(2), "lowers-replicas");
    world_must(&w, REPLICAS(2), false);
    world_close(&w);
}

static void test_a_first_contract_keeps_the_replicas(void **state)
{
    struct world w;
    (void)state;
    cluster_open(&w, 3);
    cluster_topic(&w, "a", 1, 3, 0);
    world_refused(&w, REPLICAS(1), "lowers-replicas", "/documents/1/replicas");
    world_must(&w, REPLICAS(3), true);
    world_close(&w);
}

#define TABLE(cleanup, partitions, key)                                                            \
    TOPIC("\"format\":\"bytes\",\"compatibility\":\"NONE\"",                                       \
          ",\"partitions\":" #partitions ",\"retention\":{\"cleanup\":\"" cleanup                  \
          "\",\"time\":\"forever\"},\"key\":{" key "}")
#define STRING_KEY          "\"format\":\"string\""
#define JSON_KEY(canonical) "\"format\":\"json\",\"schema\":{},\"canonical\":" #canonical
#define AVRO_KEY(type, framing)                                                                    \
    "\"format\":\"avro\",\"framing\":\"" framing "\",\"schema\":{\"type\":\"" type "\"}"

static void test_moving_stored_keys_needs_the_guard(void **state)
{
    static const struct {
        const char *before, *after, *pointer; /* NULL: no key moves */
    } changes[] = {
        {TABLE("compact", 2, ""), TABLE("compact", 3, ""), "/documents/1/partitions"},
        {TABLE("compact,delete", 1, ""), TABLE("compact,delete", 2, ""), "/documents/1/partitions"},
        {TABLE("compact", 2, ""), TABLE("compact", 2, "\"partitioner\":\"crc32\""),
         "/documents/1/key/partitioner"},
        {TABLE("compact", 2, ""), TABLE("compact", 2, "\"window\":\"time\""),
         "/documents/1/key/window"},
        {TABLE("compact", 1, STRING_KEY), TABLE("compact", 1, JSON_KEY(false)),
         "/documents/1/key/format"},
        {TABLE("compact", 1, AVRO_KEY("int", "none")), TABLE("compact", 1, STRING_KEY),
         "/documents/1/key/format"},
        {TABLE("compact", 1, JSON_KEY(false)), TABLE("compact", 1, JSON_KEY(true)),
         "/documents/1/key/canonical"},
        {TABLE("compact", 1, AVRO_KEY("int", "none")),
         TABLE("compact", 1, AVRO_KEY("int", "confluent")), "/documents/1/key/framing"},
        {TABLE("compact", 1, AVRO_KEY("int", "confluent")),
         TABLE("compact", 1, AVRO_KEY("long", "confluent")), "/documents/1/key/schema"},
        {TABLE("delete", 2, ""), TABLE("delete", 3, ""), NULL},
        {TABLE("compact", 1, ""), TABLE("compact", 1, "\"partitioner\":\"crc32\""), NULL},
        {TABLE("compact", 2, ""), TABLE("compact", 2, "\"partitioner\":\"any\""), NULL},
        {TABLE("compact", 2, ""), TABLE("compact", 2, STRING_KEY), NULL},
    };
    (void)state;
    for (size_t i = 0; i < 2 * sizeof changes / sizeof *changes; i++) {
        bool has_records = i % 2 == 0;
        struct world w;
        world_open(&w);
        world_must(&w, changes[i / 2].before, true);
        world_report(&w, "a", has_records ? 5 : 0);
        if (has_records && changes[i / 2].pointer) {
            world_refused(&w, changes[i / 2].after, "moves-keys", changes[i / 2].pointer);
            world_must_accepting(&w, changes[i / 2].after, "moves-keys");
        } else {
            world_must(&w, changes[i / 2].after, true);
        }
        world_close(&w);
    }
}

static void expect_guard(struct world *w, struct request *r, const char *guard, const char *text)
{
    struct result out = world_do(w, r);
    assert_int_equal(out.violations.n, 1);
    assert_string_equal(out.violations.item[0].code, guard);
    if (!strstr(out.violations.item[0].detail, text))
        fail_msg("%s", out.violations.item[0].detail);
    result_free(&out);
}

static void test_compaction_that_begins_with_the_move_needs_both_guards(void **state)
{
    struct world w;
    (void)state;
    world_open(&w);
    world_must(&w, TABLE("delete", 2, ""), true);
    world_report(&w, "a", 5);
    struct request *r = world_documents(&w, TABLE("compact", 3, ""));
    expect_guard(&w, request_accepting(r, "loses-records"), "moves-keys", "up to 10 records");
    world_close(&w);
}

static void test_a_writers_own_key_schema_moves_no_stored_keys(void **state)
{
    static const struct {
        const char *subject;
        int64_t records;
        const char *reason;
    } cases[] = {
        {"a-key/writers", 5, "moves-keys"}, {"a-key/writers", 0, ""}, {"a-value/writers", 5, ""}};
    static const char topic[] = TOPIC(
        AVRO_KEY("long", "confluent") ",\"accept\":\"resolvable\"",
        ",\"retention\":{\"cleanup\":\"compact\"},\"key\":{" AVRO_KEY("long", "confluent") "}");
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct world w;
        world_open(&w);
        world_must(&w, topic, true);
        world_report(&w, "a", cases[i].records);
        struct request *r = world_request(&w, REQUEST_SUBJECT);
        r->subject = arena_alloc(&r->arena, sizeof *r->subject);
        *r->subject = (struct request_subject){.change = SUBJECT_REGISTER,
                                               .subject = slice_str(cases[i].subject),
                                               .format = SCHEMA_AVRO,
                                               .text = SLICE_LIT("\"int\"")};
        assert_true(cases[i].reason[0] == '\0' || catalogue_wants_report(w.a, r));
        struct result out = world_do(&w, r);
        assert_string_equal(out.code == ERR_OK ? "" : out.reason, cases[i].reason);
        result_free(&out);
        world_close(&w);
    }
}

/* Partition 0 is empty. Of partition 1, only a follower that is behind has reported. */
static void report_without_one_leader(struct world *w)
{
    struct report_partition seen[] = {{.topic = SLICE_LIT("a"), .leads = true},
                                      {.topic = SLICE_LIT("a"), .partition = 1, .follows = true}};
    catalogue_set_report(
        w->a, &(struct report){.made_at_ms = w->now_ms + 1, .partition = seen, .partitions_n = 2});
}

static void test_a_partition_that_is_not_counted_has_records(void **state)
{
    static const char why[] =
        "is assumed to hold records, because node 1 has not reported partition 1";
    static const struct {
        const char *before, *after, *guard;
    } changes[] = {
        {TABLE("compact", 2, ""), TABLE("compact", 3, ""), "moves-keys"},
        {TABLE("delete", 2, ""), TABLE("compact", 2, ""), "loses-records"},
        {TABLE("delete", 2, ""), TOPIC("\"format\":\"bytes\"", ",\"partitions\":2"),
         "loses-records"},
        {TABLE("delete", 2, ""),
         TOPIC("\"format\":\"bytes\"",
               ",\"partitions\":2,\"retention\":{\"time\":\"forever\",\"bytes\":\"1GiB\"}"),
         "loses-records"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof changes / sizeof *changes; i++) {
        struct world w;
        world_open(&w);
        world_must(&w, changes[i].before, true);
        report_without_one_leader(&w);
        expect_guard(&w, world_documents(&w, changes[i].after), changes[i].guard, why);

        struct request *r = world_request(&w, REQUEST_DELETE);
        r->deletion.kind = DOCUMENT_TOPIC;
        r->name = SLICE_LIT("a");
        expect_guard(&w, r, "loses-records", why);
        world_close(&w);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_level_blocks_lost_values_in_its_direction),
        cmocka_unit_test(test_a_field_that_returns_with_another_type_is_blocked),
        cmocka_unit_test(test_fewer_replicas_need_the_guard),
        cmocka_unit_test(test_a_first_contract_keeps_the_replicas),
        cmocka_unit_test(test_moving_stored_keys_needs_the_guard),
        cmocka_unit_test(test_compaction_that_begins_with_the_move_needs_both_guards),
        cmocka_unit_test(test_a_writers_own_key_schema_moves_no_stored_keys),
        cmocka_unit_test(test_a_partition_that_is_not_counted_has_records),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
