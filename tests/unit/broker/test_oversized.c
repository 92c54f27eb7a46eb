/* Valid requests whose responses, or the work for them, would be out of all proportion. */
#include "harness/client.h"

#include "base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <sys/resource.h>

#include <cmocka.h>

enum { STRING_MAX_BYTES = 32767, RESOURCE_TOPIC = 2, RESOURCE_BROKER = 4 };

struct fixture {
    struct world *w;
    uint64_t conn;
    struct arena arena;
};

static int open_fixture(void **state)
{
    struct fixture *f = *state = MEM_NEW(struct fixture);
    f->w = world_new(&(struct world_options){.seed = 1, .governance_off = true});
    f->conn = world_connect(f->w);
    client_create_topic(f->w, f->conn, "t", 1);
    return 0;
}

static int close_fixture(void **state)
{
    struct fixture *f = *state;
    world_free(f->w);
    arena_free(&f->arena);
    mem_free(f);
    return 0;
}

static void *call(struct fixture *f, int16_t api, int16_t version, const void *request)
{
    void *response = world_call(f->w, f->conn, api, version, request);
    assert_non_null(response);
    return response;
}

static void *copies(struct fixture *f, const void *item, size_t item_bytes, size_t n)
{
    uint8_t *all = arena_alloc(&f->arena, n * item_bytes);
    for (size_t i = 0; i < n; i++)
        memcpy(all + i * item_bytes, item, item_bytes);
    return all;
}

static struct slice repeated(struct fixture *f, const char *text, size_t bytes)
{
    size_t n = bytes / strlen(text);
    return slice_of(copies(f, text, strlen(text), n), n * strlen(text));
}

static long peak_memory_kib(void)
{
    struct rusage usage;
    assert_int_equal(getrusage(RUSAGE_SELF, &usage), 0);
    return usage.ru_maxrss;
}

/* This runs first, because the other tests raise the peak. */
static void test_appending_many_words_takes_little_memory(void **state)
{
    enum { APPEND = 2 };
    struct wire_incremental_alter_configs_request_config config = {
        .name = SLICE_LIT("cleanup.policy"),
        .config_operation = APPEND,
        .value = repeated(*state, "a,", STRING_MAX_BYTES)};
    struct wire_incremental_alter_configs_request_resource resource = {
        .resource_type = RESOURCE_TOPIC,
        .resource_name = SLICE_LIT("t"),
        .configs = &config,
        .configs_n = 1};
    struct wire_incremental_alter_configs_request req = {.resources = &resource, .resources_n = 1};
    long before_kib = peak_memory_kib();
    struct wire_incremental_alter_configs_response *r =
        call(*state, WIRE_INCREMENTAL_ALTER_CONFIGS, 1, &req);
    assert_int_equal(r->responses[0].error_code, WIRE_E_INVALID_CONFIG);
    assert_in_range(peak_memory_kib() - before_kib, 0, 64 << 10);
}

static void test_message_that_repeats_a_long_name_is_cut(void **state)
{
    struct wire_describe_configs_request_resource resource = {
        .resource_type = RESOURCE_BROKER, .resource_name = repeated(*state, "7", STRING_MAX_BYTES)};
    struct wire_describe_configs_request req = {.resources = &resource, .resources_n = 1};
    struct wire_describe_configs_response *r = call(*state, WIRE_DESCRIBE_CONFIGS, 4, &req);
    assert_int_equal(r->results[0].error_code, WIRE_E_INVALID_REQUEST);
    assert_true(slice_starts(r->results[0].error_message, SLICE_LIT("this is node 1")));
}

static void commit_with(struct fixture *f, struct slice metadata)
{
    struct wire_find_coordinator_request find = {.key = SLICE_LIT("g")};
    struct wire_offset_commit_request_partition partition = {.committed_metadata = metadata};
    struct wire_offset_commit_request_topic topic = {
        .name = SLICE_LIT("t"), .partitions = &partition, .partitions_n = 1};
    struct wire_offset_commit_request req = wire_offset_commit_request_default;
    req.group_id = find.key;
    req.topics = &topic;
    req.topics_n = 1;
    call(f, WIRE_FIND_COORDINATOR, 3, &find);
    world_run_ms(f->w, 100);
    struct wire_offset_commit_response *r = call(f, WIRE_OFFSET_COMMIT, 8, &req);
    assert_int_equal(r->topics[0].partitions[0].error_code, 0);
}

static struct wire_offset_fetch_response *fetch_offset(struct fixture *f, int32_t times)
{
    struct wire_offset_fetch_request_topic topic = {
        .name = SLICE_LIT("t"),
        .partition_indexes = arena_zalloc(&f->arena, (size_t)times, sizeof(int32_t)),
        .partition_indexes_n = times};
    struct wire_offset_fetch_request req = {
        .group_id = SLICE_LIT("g"), .topics = &topic, .topics_n = 1};
    return call(f, WIRE_OFFSET_FETCH, 7, &req);
}

static void test_offset_is_not_repeated_without_limit(void **state)
{
    struct slice metadata = repeated(*state, "m", 4096);
    commit_with(*state, metadata);
    struct wire_offset_fetch_response *r = fetch_offset(*state, 20000);
    assert_int_equal(r->error_code, WIRE_E_INVALID_REQUEST);
    r = fetch_offset(*state, 100);
    assert_int_equal(r->topics[0].partitions_n, 100);
    assert_true(slice_eq(r->topics[0].partitions[99].metadata, metadata));
}

static void test_acls_are_not_repeated_without_limit(void **state)
{
    enum { ANY = 1, LITERAL = 3, READ = 3, ALLOW = 3, ACLS = 100, FILTERS = 3000 };
    struct fixture *f = *state;
    struct wire_create_acls_request_creation acl = {.resource_type = RESOURCE_TOPIC,
                                                    .resource_pattern_type = LITERAL,
                                                    .principal = SLICE_LIT("User:reader"),
                                                    .host = SLICE_LIT("*"),
                                                    .operation = READ,
                                                    .permission_type = ALLOW};
    struct wire_create_acls_request create = {.creations = copies(f, &acl, sizeof acl, ACLS),
                                              .creations_n = ACLS};
    for (int i = 0; i < ACLS; i++)
        create.creations[i].resource_name = slice_str(arena_printf(&f->arena, "%0240d", i));
    struct wire_create_acls_response *created = call(f, WIRE_CREATE_ACLS, 3, &create);
    assert_int_equal(created->results[0].error_code, 0);

    struct wire_delete_acls_request_filter all = {.resource_type_filter = ANY,
                                                  .pattern_type_filter = ANY,
                                                  .operation = ANY,
                                                  .permission_type = ANY};
    struct wire_delete_acls_request req = {.filters = copies(f, &all, sizeof all, FILTERS),
                                           .filters_n = FILTERS};
    struct wire_delete_acls_response *r = call(f, WIRE_DELETE_ACLS, 3, &req);
    assert_int_equal(r->filter_results[0].matching_acls_n, ACLS);
    assert_int_equal(r->filter_results[0].matching_acls[0].error_code, 0);
    assert_int_equal(r->filter_results[FILTERS - 1].error_code, WIRE_E_INVALID_REQUEST);
}

#define TEST(function) cmocka_unit_test_setup_teardown(function, open_fixture, close_fixture)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_appending_many_words_takes_little_memory),
        TEST(test_offset_is_not_repeated_without_limit),
        TEST(test_acls_are_not_repeated_without_limit),
        TEST(test_message_that_repeats_a_long_name_is_cut),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
