/* What a plan says about changes that affect the queues on a topic. */
#include "help.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define TOPIC(more)   "[" TEAM("t") "," BYTES_TOPIC("a", more) "]"
#define ORDERED       ",\"queue\":{\"ordering\":\"key\"}"
#define RETRY         ",\"retry\":[\"30m\",\"90m\"]"
#define KEPT(time)    ",\"retention\":{\"time\":\"" time "\"}"
#define LETTERS(what) ",\"queue\":{\"dead_letters\":\"" what "\"}"
#define ORDERED_WEBHOOK                                                                            \
    "[{\"kind\":\"Policy\",\"name\":\"p\",\"prefix\":\"a\","                                       \
    "\"webhooks\":{\"networks\":[\"10.0.0.0/8\"]}},"                                               \
    "{\"kind\":\"Webhook\",\"name\":\"h\",\"team\":\"t\",\"topic\":\"a\","                         \
    "\"url\":\"http://10.1.0.1/\",\"ordering\":\"key\"}]"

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

static void test_order(void **state)
{
    struct world w;
    (void)state;
    open_world(&w);
    assert_false(plan_says(&w, TOPIC(ORDERED ",\"partitions\":3"), "queue.partitions"));
    world_must(&w, TOPIC(ORDERED), true);
    assert_true(plan_says(&w, TOPIC(ORDERED ",\"partitions\":3"), "queue.partitions"));
    assert_false(plan_says(&w, TOPIC(ORDERED ",\"description\":\"x\""), "\"queue."));
    assert_true(plan_says(&w, TOPIC(""), "queue.unordered"));
    world_must(&w, TOPIC(""), true);
    assert_false(plan_says(&w, TOPIC(",\"partitions\":3"), "\"queue."));
    world_must(&w, ORDERED_WEBHOOK, true);
    assert_true(plan_says(&w, TOPIC(",\"partitions\":3"), "queue.partitions"));
    world_close(&w);
}

static void test_dead_letters(void **state)
{
    struct world w;
    (void)state;
    open_world(&w);
    assert_false(plan_says(&w, TOPIC(RETRY LETTERS("drop")), "queue.drops"));
    world_must(&w, TOPIC(RETRY), true);
    assert_false(plan_says(&w, TOPIC(""), "queue.drops"));
    assert_true(plan_says(&w, TOPIC(LETTERS("drop")), "queue.drops"));
    assert_true(plan_says(&w, TOPIC(RETRY LETTERS("drop")), "queue.drops"));
    assert_false(plan_says(&w, TOPIC(LETTERS("keep")), "queue.drops"));
    world_close(&w);
}

static void test_delays_against_retention(void **state)
{
    struct world w;
    (void)state;
    open_world(&w);
    assert_false(plan_says(&w, TOPIC(RETRY KEPT("3h")), "queue.retention"));
    assert_false(plan_says(&w, TOPIC(RETRY KEPT("forever")), "queue.retention"));
    assert_false(plan_says(&w, TOPIC(KEPT("1h")), "queue.retention"));
    assert_true(plan_says(&w, TOPIC(RETRY KEPT("1h")), "add up to 2h and the retention is 1h"));
    world_must(&w, TOPIC(RETRY KEPT("1h")), true);
    assert_false(plan_says(&w, TOPIC(RETRY KEPT("1h") ",\"description\":\"x\""), "\"queue."));
    assert_true(plan_says(&w, TOPIC(RETRY KEPT("2h")), "queue.retention"));
    world_close(&w);
}

static void ask_for_topic(struct world *w, const char *name)
{
    struct request *r = world_request(w, REQUEST_TOPIC_CREATE);
    r->name = request_text(r, name);
    r->topic.partitions = REQUEST_DEAD_LETTERS_ONLY;
    struct result out = world_do(w, r);
    assert_int_equal(out.code, ERR_OK);
    result_free(&out);
}

static void ask_for_dead_letters(struct world *w, int group)
{
    char name[32];
    (void)snprintf(name, sizeof name, "a.dead.g%d", group);
    ask_for_topic(w, name);
}

static void test_dead_letters_under_a_fallback_name_get_no_contract(void **state)
{
    struct world w;
    (void)state;
    open_world(&w);
    world_must(&w, TOPIC(RETRY), true);
    ask_for_topic(&w, "a.dead.g_x");
    ask_for_topic(&w, "a.dead.g.x");
    world_refused(&w, "[" BYTES_TOPIC("a.dead.g--2Ex", ",\"partitions\":2") "]", "retry.taken",
                  "/documents/0/name");
    world_close(&w);
}

static void test_a_queue_gets_its_dead_letter_topic(void **state)
{
    struct world w;
    (void)state;
    open_world(&w);
    world_must(&w, TOPIC(RETRY), true);
    world_must(
        &w,
        "[{\"kind\":\"Policy\",\"name\":\"p\",\"prefix\":\"a\",\"deletion\":{\"grace\":\"1d\"}}]",
        true);
    for (int group = 0; group <= 100; group++)
        ask_for_dead_letters(&w, group);
    for (int round = 0; round < 2; round++) {
        world_report(&w, "a.dead.g0", 0);
        struct result out = world_delete(&w, DOCUMENT_TOPIC, "a.dead.g0", NULL);
        assert_int_equal(out.code, ERR_OK);
        assert_non_null(strstr(bytes_cstr(&out.body), "next dead letter"));
        result_free(&out);
        ask_for_dead_letters(&w, 0);
    }
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_order),
        cmocka_unit_test(test_a_queue_gets_its_dead_letter_topic),
        cmocka_unit_test(test_dead_letters_under_a_fallback_name_get_no_contract),
        cmocka_unit_test(test_dead_letters),
        cmocka_unit_test(test_delays_against_retention),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
