/* A committed change that a node cannot apply would end every node, again at each start. */
#include "help.h"

#include "base/mem.h"
#include "catalogue/schemas/subjects.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#define TOPIC(more) "[" TEAM("t") "," BYTES_TOPIC("a", more) "]"
#define SUNSET(at)  ",\"deprecated\":{\"sunset\":\"" at "\"}"

static int open_world(void **state)
{
    struct world *w = *state = MEM_NEW(struct world);
    world_open(w);
    return 0;
}

static int close_world(void **state)
{
    world_close(*state);
    mem_free(*state);
    return 0;
}

static void test_time_after_the_year_9999_becomes_its_end(void **state)
{
    world_must(*state, TOPIC(SUNSET("9999-12-31T23:59:59-05:00")), true);
    world_must(*state, TOPIC(SUNSET("9999-12-31T23:59:60Z")), false);
    world_must(*state, TOPIC(SUNSET("9999-12-31T23:59:59.999Z")), false);
}

static void test_tag_does_not_store_an_invalid_field(void **state)
{
    world_refused(*state, TOPIC(",\"tags\":{\"writ.timestamp\":\"past=5ms\"}"), "value.invalid",
                  "/documents/1/timestamp/past");
}

/* A plan then also builds a view with the request's documents. */
static void enforce_access(struct world *w)
{
    world_must(
        w,
        "[{\"kind\":\"Grant\",\"name\":\"g\",\"principals\":[\"ada\"],\"role\":\"administrator\"}]",
        true);
    struct request *r = world_request(w, REQUEST_ACCESS);
    r->access.enforce = true;
    struct result out = world_do(w, r);
    assert_int_equal(out.code, ERR_OK);
    result_free(&out);
}

/* The document is changed after it was parsed, as by a fault in the program. */
static void test_document_that_cannot_be_parsed_is_rejected(void **state)
{
    static const char *const documents[] = {
        "[" TEAM("u") "]",
        "[{\"kind\":\"Producer\",\"name\":\"p\",\"team\":\"t\"}]",
    };
    world_must(*state, "[" TEAM("t") "]", true);
    enforce_access(*state);
    for (size_t i = 0; i < sizeof documents / sizeof *documents; i++) {
        struct request *r = world_documents(*state, documents[i]);
        struct document *d = r->apply.documents[0].document;
        *(d->kind == DOCUMENT_TEAM ? &d->team.name : &d->producer.name) = SLICE_LIT("not a name");
        struct result out = world_do(*state, r);
        assert_int_equal(out.violations.n, 1);
        assert_string_equal(out.violations.item[0].code, "value.invalid");
        result_free(&out);
    }
}

#define PROTOBUF(schema)                                                                           \
    "[" TEAM("t") ",{\"kind\":\"Topic\",\"name\":\"a\",\"team\":\"t\",\"value\":{\"format\":"      \
                  "\"protobuf\",\"schema\":\"" schema "\"}}]"

static void test_schema_may_import_an_empty_file(void **state)
{
    world_must(*state, PROTOBUF("import 'e.proto'; message A {}\\n//// file e.proto\\n"), true);
    world_must(*state,
               PROTOBUF("import 'e.proto'; import 'b.proto'; message A {}\\n//// file e.proto\\n"
                        "\\n//// file b.proto\\nmessage B {}"),
               true);
}

static void change_subject(struct world *w, struct request_subject change)
{
    struct request *r = world_request(w, REQUEST_SUBJECT);
    r->subject = memcpy(arena_alloc(&r->arena, sizeof change), &change, sizeof change);
    struct result out = world_do(w, r);
    if (out.code != ERR_OK)
        fail_msg("%s: %s", out.reason, out.message);
    result_free(&out);
}

/* One version of a JSON schema, which names the first version of "x" so many times. */
static void restore_subject(struct world *w, const char *name, int id, int version,
                            int references_n)
{
    struct bytes text = {0};
    bytes_printf(&text,
                 "{\"subjects\":[{\"context\":\"\",\"subject\":\"%s\",\"last\":%d,\"versions\":[{"
                 "\"version\":%d,\"id\":%d,\"guid\":\"%032d\",\"format\":\"json\",\"schema\":"
                 "\"true\",\"references\":[",
                 name, version, version, id, id);
    for (int i = 0; i < references_n; i++)
        bytes_printf(&text, "%s{\"name\":\"r\",\"subject\":\"x\",\"version\":1}", i ? "," : "");
    bytes_add_str(&text, "]}]}]}");
    change_subject(w,
                   (struct request_subject){.change = SUBJECT_RESTORE, .text = bytes_slice(&text)});
    bytes_free(&text);
}

/* There are more than one chunk of a sorted list holds. */
static void test_schema_with_repeated_references_can_be_deleted(void **state)
{
    struct request_subject deletion = {.change = SUBJECT_DELETE, .subject = SLICE_LIT("a")};
    restore_subject(*state, "x", 1, 1, 0);
    restore_subject(*state, "a", 2, 1, 200);
    change_subject(*state, deletion);
    deletion.permanent = true;
    change_subject(*state, deletion);
}

static void expect_limit(struct world *w, const char *documents, const char *reason)
{
    struct result out = world_apply(w, documents);
    assert_string_equal(out.reason, reason);
    result_free(&out);
}

static void test_contract_gets_no_id_beyond_the_last(void **state)
{
    change_subject(*state,
                   (struct request_subject){.change = SUBJECT_RESERVE, .id = INT32_MAX - 1});
    world_must(*state, "[" TEAM("t") "," JSON_TOPIC("a", "{}", "") "]", true);
    expect_limit(*state, "[" JSON_TOPIC("b", "{\"type\":\"object\"}", "") "]", "limit.schemas");
}

static void test_contract_gets_no_version_beyond_the_last(void **state)
{
    restore_subject(*state, "a-value", 1, INT32_MAX, 0);
    expect_limit(*state, "[" TEAM("t") "," JSON_TOPIC("a", "{\"title\":\"a\"}", "") "]",
                 "limit.versions");
}

#define TEST(function) cmocka_unit_test_setup_teardown(function, open_world, close_world)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_time_after_the_year_9999_becomes_its_end),
        TEST(test_tag_does_not_store_an_invalid_field),
        TEST(test_document_that_cannot_be_parsed_is_rejected),
        TEST(test_schema_may_import_an_empty_file),
        TEST(test_schema_with_repeated_references_can_be_deleted),
        TEST(test_contract_gets_no_id_beyond_the_last),
        TEST(test_contract_gets_no_version_beyond_the_last),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
