/* What a plan says about changes that weaken `once`, or that `once` overrides. */
#include "help.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define TOPIC(more)    "[" TEAM("t") "," BYTES_TOPIC("a", more) "]"
#define ONCE(more)     ",\"once\":{\"header\":\"id\",\"window\":\"1h\"" more "}"
#define NARROW         ONCE(",\"replay\":\"partition\"")
#define PLAIN(more)    ",\"once\":{\"header\":\"id\"}" more
#define KEPT_FOR(time) ",\"retention\":{\"time\":\"" time "\"}"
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
    assert_false(plan_says(&w, TOPIC(NARROW ",\"partitions\":3"), "once.partitions"));
    world_must(&w, TOPIC(""), true);
    assert_false(plan_says(&w, TOPIC(",\"partitions\":3"), "once.partitions"));
    assert_true(plan_says(&w, TOPIC(NARROW ",\"partitions\":3"), "once.partitions"));
    world_must(&w, TOPIC(NARROW), true);
    assert_true(plan_says(&w, TOPIC(NARROW ",\"partitions\":3"), "3 partitions instead of 1"));
    assert_false(plan_says(&w, TOPIC(NARROW ",\"description\":\"x\""), "once.partitions"));
    assert_false(
        plan_says(&w, TOPIC(ONCE(",\"replay\":\"topic\"") ",\"partitions\":3"), "once.partitions"));
    world_close(&w);
}

static void assert_once(struct world *w, int64_t window_hours, enum contract_replay replay)
{
    const struct view *v = catalogue_view(w->a);
    const struct contract *c = view_topic_by_name(v, SLICE_LIT("a"))->contract;
    assert_int_equal(c->once.window_ms, window_hours * 3600000);
    assert_int_equal(c->once.replay, replay);
    view_unref(v);
}

static void test_the_default_is_the_whole_topic_for_its_retention(void **state)
{
    struct world w;
    (void)state;
    open_world(&w);
    world_must(&w, TOPIC(""), true);
    world_must(&w, TOPIC(PLAIN(KEPT_FOR("7d"))), true);
    assert_once(&w, 7 * 24, REPLAY_TOPIC);
    world_must(&w, TOPIC(PLAIN(KEPT_FOR("90d"))), true);
    assert_once(&w, 30 * 24, REPLAY_TOPIC);
    world_close(&w);

    open_world(&w);
    world_must(&w, TOPIC(PLAIN(KEPT_FOR("1h"))), true);
    assert_once(&w, 1, REPLAY_TOPIC);
    world_must(&w, TOPIC(PLAIN(KEPT_FOR("forever"))), true);
    assert_once(&w, 30 * 24, REPLAY_TOPIC);
    world_close(&w);

    open_world(&w);
    world_must(&w, TOPIC(PLAIN(",\"retention\":{\"cleanup\":\"compact\"}")), true);
    assert_once(&w, 30 * 24, REPLAY_TOPIC);
    world_close(&w);
}

/* Earlier releases stored, exported and backed up their defaults as if they had been stated. */
static void test_a_topic_keeps_the_earlier_defaults(void **state)
{
    struct world w;
    (void)state;
    open_world(&w);
    world_must(&w, TOPIC(NARROW), true);
    world_must(&w, TOPIC(PLAIN("")), false);
    world_must(&w, TOPIC(PLAIN(KEPT_FOR("30d"))), true);
    assert_once(&w, 1, REPLAY_PARTITION);
    world_must(
        &w,
        TOPIC(
            ",\"once\":{\"header\":\"id\",\"window\":\"2d\",\"replay\":\"topic\"}" KEPT_FOR("30d")),
        true);
    assert_once(&w, 2 * 24, REPLAY_TOPIC);
    world_must(&w, TOPIC(PLAIN(KEPT_FOR("30d"))), true);
    assert_once(&w, 30 * 24, REPLAY_TOPIC);
    world_close(&w);
}

static void test_window_overrides_max_lag(void **state)
{
    struct world w;
    (void)state;
    open_world(&w);
    assert_false(plan_says(&w, TOPIC(ONCE("") MAX_LAG("1s")), "max-lag"));
    assert_false(plan_says(&w, TOPIC(MAX_LAG("1s")), "max-lag"));
    assert_true(
        plan_says(&w, TOPIC(",\"signing\":{\"required\":true}" MAX_LAG("1s")), "signing.max-lag"));
    assert_true(plan_says(
        &w, TOPIC(ONCE("") ",\"signing\":{\"required\":true,\"window\":\"1h\"}" MAX_LAG("1s")),
        "signing.max-lag"));
    world_must(&w, TOPIC(MAX_LAG("10m")), true);
#define SIGNED ",\"signing\":{\"required\":true,\"window\":\"1h\"}"
    assert_true(plan_says(&w, TOPIC(SIGNED MAX_LAG("10m")), "at least 2h, not at most 10m"));
    world_must(&w, TOPIC(SIGNED MAX_LAG("10m")), true);
    assert_true(plan_says(&w, TOPIC(SIGNED MAX_LAG("5m")), "signing.max-lag"));
    assert_false(plan_says(&w, TOPIC(SIGNED MAX_LAG("10m") ",\"description\":\"x\""), "max-lag"));
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_more_partitions),
        cmocka_unit_test(test_the_default_is_the_whole_topic_for_its_retention),
        cmocka_unit_test(test_a_topic_keeps_the_earlier_defaults),
        cmocka_unit_test(test_window_overrides_max_lag),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
