/* What a plan says about changes that weaken `once`, or that `once` overrides. */
#include "help.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define TOPIC(more) "[" TEAM("t") "," BYTES_TOPIC("a", more) "]"
#define ONCE(more)  ",\"once\":{\"header\":\"id\",\"window\":\"1h\"" more "}"
#define MAX_LAG(length)                                                                            \
    ",\"retention\":{\"cleanup\":\"compact\"},\"compaction\":{\"max_lag\":\"" length "\"}"

static bool plan_says(struct world *w, const char *documents, const char *text)
{
    struct request *r = world_documents(w, documents);
    r->dry_run = true;
    struct result out = world_do(w, r);
    assert_int_equal(out.code, ERR_OK);
    bool says = strstr(bytes_cstr(&out.body), text) != NULL;
    result_free(&out);
    return says;
}

static void open_world(struct world *w)
{
    world_open(w);
}

static void test_more_partitions(void **state)
{
    struct world w;
    (void)state;
    open_world(&w);
    assert_false(plan_says(&w, TOPIC(ONCE("") ",\"partitions\":3"), "once.partitions"));
    world_must(&w, TOPIC(""), true);
    assert_false(plan_says(&w, TOPIC(",\"partitions\":3"), "once.partitions"));
    assert_true(plan_says(&w, TOPIC(ONCE("") ",\"partitions\":3"), "once.partitions"));
    world_must(&w, TOPIC(ONCE("")), true);
    assert_true(plan_says(&w, TOPIC(ONCE("") ",\"partitions\":3"), "3 partitions instead of 1"));
    assert_false(plan_says(&w, TOPIC(ONCE("") ",\"description\":\"x\""), "once.partitions"));
    assert_false(
        plan_says(&w, TOPIC(ONCE(",\"replay\":\"topic\"") ",\"partitions\":3"), "once.partitions"));
    world_close(&w);
}

static void test_window_overrides_max_lag(void **state)
{
    struct world w;
    (void)state;
    open_world(&w);
    assert_true(plan_says(&w, TOPIC(ONCE("") MAX_LAG("10m")), "at least 62m, not at most 10m"));
    assert_false(plan_says(&w, TOPIC(ONCE("") MAX_LAG("2h")), "max-lag"));
    assert_false(plan_says(&w, TOPIC(MAX_LAG("1s")), "max-lag"));
    assert_true(
        plan_says(&w, TOPIC(",\"signing\":{\"required\":true}" MAX_LAG("1s")), "signing.max-lag"));
    assert_true(plan_says(
        &w, TOPIC(ONCE("") ",\"signing\":{\"required\":true,\"window\":\"1h\"}" MAX_LAG("1s")),
        "signing.max-lag"));
    world_must(&w, TOPIC(MAX_LAG("10m")), true);
    assert_true(plan_says(&w, TOPIC(ONCE("") MAX_LAG("10m")), "once.max-lag"));
    world_must(&w, TOPIC(ONCE("") MAX_LAG("10m")), true);
    assert_true(plan_says(&w, TOPIC(ONCE("") MAX_LAG("5m")), "once.max-lag"));
    assert_false(plan_says(&w, TOPIC(ONCE("") MAX_LAG("10m") ",\"description\":\"x\""), "max-lag"));
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_more_partitions),
        cmocka_unit_test(test_window_overrides_max_lag),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
