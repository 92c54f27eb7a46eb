#include "events/loop/placement.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static struct loop_choice choose(const struct loop_loads *loads, unsigned at, unsigned *stay,
                                 const char *method, const char *path)
{
    return gateway_place(
        loads, at, stay,
        &(struct http_request){.method = slice_str(method), .path = slice_str(path)});
}

static unsigned place(const struct loop_loads *loads, unsigned at, bool stays, const char *method,
                      const char *path)
{
    return choose(loads, at, &(unsigned){stays}, method, path).loop;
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

static void test_a_sender_leaves_the_loop_of_an_earlier_request(void **state)
{
    static const char *const earlier[] = {"/v1/topics/t/objects/d", "/v1/topics/t/records"};
    (void)state;
    for (int k = 0; k < 2; k++) {
        struct loop_loads loads = {8, {100}};
        unsigned stay = 0;
        struct loop_choice first = choose(&loads, 1, &stay, "GET", earlier[k]);
        assert_int_equal(first.is_required, k == 0);
        loads.connections[first.loop] = 100;
        for (int i = 0; i <= GATEWAY_LOOP_STAY; i++) {
            unsigned to = choose(&loads, first.loop, &stay, "POST", "/v1/topics/t/records").loop;
            assert_int_equal(to == first.loop, i < GATEWAY_LOOP_STAY);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_senders_are_spread),
        cmocka_unit_test(test_readers_of_a_topic_stay_together_until_they_are_many),
        cmocka_unit_test(test_queues_and_objects_have_one_loop),
        cmocka_unit_test(test_a_sender_leaves_the_loop_of_an_earlier_request),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
