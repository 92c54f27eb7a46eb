/* The guards of changes that break running clients or lower a topic's replicas. */
#include "cluster.h"

#include <setjmp.h>
#include <stdarg.h>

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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_level_blocks_lost_values_in_its_direction),
        cmocka_unit_test(test_a_field_that_returns_with_another_type_is_blocked),
        cmocka_unit_test(test_fewer_replicas_need_the_guard),
        cmocka_unit_test(test_a_first_contract_keeps_the_replicas),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
