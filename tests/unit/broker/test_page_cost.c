/* A page of DescribeTopicPartitions costs the same with ten times as many topics. The linker wraps
 * the function that reads the view, so that the work is counted. */
#include "harness/client.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

static size_t reads;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names */
const void *__real_view_topic_at(const struct view *v, size_t i);
const void *__wrap_view_topic_at(const struct view *v, size_t i);
const void *__wrap_view_topic_at(const struct view *v, size_t i)
{
    reads++;
    return __real_view_topic_at(v, i);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

/* From beyond the only partition of t005: that topic, five whole ones, and the next one empty. */
static size_t page_cost(struct world *w, uint64_t conn)
{
    struct wire_describe_topic_partitions_request req =
        wire_describe_topic_partitions_request_default;
    struct wire_describe_topic_partitions_request_cursor cursor =
        wire_describe_topic_partitions_request_cursor_default;
    cursor.topic_name = SLICE_LIT("t005");
    cursor.partition_index = 1;
    req.cursor = &cursor;
    req.response_partition_limit = 5;
    reads = 0;
    const struct wire_describe_topic_partitions_response *r =
        world_call(w, conn, WIRE_DESCRIBE_TOPIC_PARTITIONS, 0, &req);
    assert_int_equal(r->topics_n, 7);
    assert_true(slice_eq_str(r->next_cursor->topic_name, "t011"));
    return reads;
}

static int32_t all_topics(struct world *w, uint64_t conn)
{
    struct wire_metadata_request req = wire_metadata_request_default;
    req.topics_n = -1;
    reads = 0;
    const struct wire_metadata_response *r = world_call(w, conn, WIRE_METADATA, 12, &req);
    return r->topics_n;
}

static void test_clients_share_the_encoding_of_all_topics(void **state)
{
    (void)state;
    struct world *w =
        world_new(&(struct world_options){.seed = 1, .governance_off = true, .auto_create = true});
    uint64_t conn = world_connect(w);
    client_create_topic(w, conn, "a", 2);
    assert_int_equal(all_topics(w, conn), 1);
    size_t first = reads;
    assert_int_equal(all_topics(w, world_connect(w)), 1);
    assert_true(reads < first);
    client_create_topic(w, conn, "b", 2);
    assert_int_equal(all_topics(w, conn), 2);
    world_free(w);
}

static void test_ten_times_the_topics(void **state)
{
    (void)state;
    struct world *w =
        world_new(&(struct world_options){.seed = 1, .governance_off = true, .auto_create = true});
    uint64_t conn = world_connect(w);
    size_t small = 0;
    for (int i = 0; i < 150; i++) {
        char name[16];
        (void)snprintf(name, sizeof name, "t%03d", i);
        client_create_topic(w, conn, name, 1);
        small = i == 14 ? page_cost(w, conn) : small;
    }
    assert_in_range(page_cost(w, conn), 1, small + 5); /* a bisection takes a few steps more */
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_clients_share_the_encoding_of_all_topics),
        cmocka_unit_test(test_ten_times_the_topics)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
