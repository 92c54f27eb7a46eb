#include "events/loop/placement.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static unsigned place(const struct loop_loads *loads, unsigned at, bool has_moved,
                      const char *method, const char *path)
{
    return gateway_place(
        loads, at, has_moved,
        &(struct http_request){.method = slice_str(method), .path = slice_str(path)});
}

static struct loop_loads after_clients(unsigned loops_n, unsigned clients_n, const char *method)
{
    struct loop_loads loads = {.loops_n = loops_n};
    for (unsigned i = 0; i < clients_n; i++) {
        loads.connections[0]++;
        unsigned to = place(&loads, 0, false, method, "/v1/topics/t/records");
        loads.connections[0]--;
        loads.connections[to]++;
    }
    return loads;
}

static unsigned loops_used(struct loop_loads loads)
{
    unsigned n = 0;
    for (unsigned i = 0; i < loads.loops_n; i++)
        n += loads.connections[i] > 0;
    return n;
}

static void test_senders_are_spread(void **state)
{
    (void)state;
    assert_int_equal(after_clients(8, 1, "POST").connections[0], 1);
    assert_int_equal(after_clients(2, 300, "POST").connections[0], 100);
    assert_int_equal(loops_used(after_clients(8, 64, "POST")), 8);
}

static void test_readers_of_a_topic_stay_together_until_they_are_many(void **state)
{
    (void)state;
    assert_int_equal(loops_used(after_clients(8, GATEWAY_LOOP_SPILL, "GET")), 1);
    struct loop_loads loads = after_clients(8, 7000, "GET");
    for (unsigned i = 1; i < 8; i++)
        assert_in_range(loads.connections[i], 900, 1000 + GATEWAY_LOOP_SPILL);
}

static void test_queues_and_objects_have_one_loop(void **state)
{
    (void)state;
    struct loop_loads loads = {8, {1000, 1}};
    assert_int_equal(place(&loads, 1, true, "POST", "/v1/topics/t/queues/g/take"), 0);
    assert_int_equal(place(&loads, 1, true, "PUT", "/v1/topics/t/objects"), 0);
    assert_int_equal(place(&loads, 1, true, "GET", "/v1/topics/t/objects/d"), 0);
    assert_int_equal(place(&loads, 0, true, "POST", "/v1/topics/t/records"), 0);
    assert_int_equal(place(&loads, 1, true, "GET", "/readyz"), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_senders_are_spread),
        cmocka_unit_test(test_readers_of_a_topic_stay_together_until_they_are_many),
        cmocka_unit_test(test_queues_and_objects_have_one_loop),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
