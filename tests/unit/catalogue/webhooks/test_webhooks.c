/* Webhook documents, their keys and their state. */
#include "../help.h"
#include "catalogue/groups/view_groups.h"
#include "catalogue/webhooks/webhooks.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define POLICY(network)                                                                            \
    "{\"kind\":\"Policy\",\"name\":\"p\",\"prefix\":\"t.\",\"webhooks\":{\"networks\":[\"" network \
    "\"]}}"
#define HOOK(name, topic, more)                                                                    \
    "{\"kind\":\"Webhook\",\"name\":\"" name "\",\"team\":\"t\",\"topic\":\"" topic                \
    "\",\"url\":\"http://10.1.0.1/\"" more "}"
#define BASE TEAM("t") "," BYTES_TOPIC("t.a", "") "," BYTES_TOPIC("u.a", "")

static struct view_webhook state_of(struct world *w, const char *name)
{
    const struct view *v = catalogue_view(w->b);
    const struct view_webhook *found = view_webhook_by_name(v, slice_str(name));
    struct view_webhook copy = found ? *found : (struct view_webhook){0};
    view_unref(v);
    return copy;
}

static bool is_disabled(struct world *w)
{
    const struct view *v = catalogue_view(w->b);
    bool disabled =
        view_webhook_is_disabled(v, view_document_by_name(v, DOCUMENT_WEBHOOK, SLICE_LIT("a")));
    view_unref(v);
    return disabled;
}

static int change(struct world *w, struct request_webhook payload)
{
    struct request *r = world_request(w, REQUEST_WEBHOOK);
    r->name = SLICE_LIT("a");
    r->webhook = payload;
    struct result result = world_do(w, r);
    int code = result.code;
    result_free(&result);
    return code;
}

static void open_with_webhooks(struct world *w)
{
    world_open(w);
    world_must(
        w, "[" BASE "," POLICY("10.0.0.0/8") "," HOOK("a", "t.a", "") "," HOOK("b", "t.a", "") "]",
        true);
}

static void test_documents(void **state)
{
    (void)state;
    struct world w;
    open_with_webhooks(&w);
    world_must(&w, "[" HOOK("a", "t.a", "") "]", false);
    world_must(&w, "[" HOOK("a", "t.a", ",\"concurrency\":16") "]", false); /* the default */
    world_refused(&w, "[" HOOK("c", "u.a", "") "]", "policy.webhooks", "/documents/0/url");
    world_refused(&w, "[" HOOK("c", "t.b", "") "]", "reference.topic-unknown",
                  "/documents/0/topic");
    struct result r = world_apply(&w, "[" POLICY("10.2.0.0/16") "]");
    assert_non_null(strstr(bytes_cstr(&r.body), "webhook.blocked"));
    result_free(&r);
    const struct view *v = catalogue_view(w.b);
    struct err err;
    assert_int_equal(
        view_webhook_check(
            v, &view_document_by_name(v, DOCUMENT_WEBHOOK, SLICE_LIT("a"))->document->webhook,
            &err),
        ERR_DENIED);
    view_unref(v);
    r = world_delete(&w, DOCUMENT_WEBHOOK, "a", NULL);
    result_free(&r);
    assert_true(state_of(&w, "a").rev == 0 && state_of(&w, "b").rev != 0);
    world_close(&w);
}

static void test_keys(void **state)
{
    (void)state;
    struct world w;
    open_with_webhooks(&w);
    struct view_webhook first = state_of(&w, "a"), other = state_of(&w, "b");
    assert_memory_not_equal(first.keys.secret, other.keys.secret, WEBHOOK_SECRET_BYTES);
    world_must(&w, "[" HOOK("a", "t.a", ",\"concurrency\":2") "]", true);
    assert_int_equal(change(&w, (struct request_webhook){.action = WEBHOOK_READ_SECRET}), 0);
    assert_int_equal(state_of(&w, "a").rev, first.rev); /* a new one would end a pause */
    assert_int_equal(change(&w, (struct request_webhook){.secret = SLICE_LIT("short")}),
                     ERR_INVALID);
    assert_int_equal(change(&w, (struct request_webhook){.keep_ms = 1000}), 0);
    struct view_webhook second = state_of(&w, "a");
    assert_memory_equal(&second.old_keys, &first.keys, sizeof first.keys);
    assert_memory_not_equal(second.keys.seed, first.keys.seed, WEBHOOK_SEED_BYTES);
    struct bytes image = {0};
    catalogue_snapshot(w.a, &image);
    assert_int_equal(catalogue_restore(w.b, bytes_slice(&image), NULL), 0);
    other = state_of(&w, "a");
    assert_memory_equal(&other.keys, &second.keys, sizeof second.keys);
    bytes_free(&image);
    world_close(&w);
}

static void test_the_start_is_fixed(void **state)
{
    (void)state;
    const uint8_t offsets[8] = {[7] = 9};
    struct view_topic t = {.id = {{1}}, .partitions_n = 2};
    struct view_webhook hook = {.start = {5, t.id, slice_of(offsets, sizeof offsets), false}};
    struct history_change change = {.offset = 4, .time_ms = 6};
    assert_int_equal(webhook_start_offset(&hook.start, &t, 0), 9);
    assert_int_equal(webhook_start_offset(&hook.start, &t, 1), 0); /* it was added later */
    t.history = (struct partition_history[2]){{.change = &change, .n = 1}};
    assert_int_equal(webhook_start_offset(&hook.start, &t, 0), 4);
    t.id.bytes[0]++;
    assert_int_equal(webhook_start_offset(&hook.start, &t, 0), -1);
}

static void test_the_start_applies_only_to_its_topic(void **state)
{
    (void)state;
    struct world w;
    int64_t time_ms = -1;
    open_with_webhooks(&w);
    const struct view *v = catalogue_view(w.b);
    const struct view_topic *own = view_topic_by_name(v, SLICE_LIT("t.a"));
    const struct view_topic *other = view_topic_by_name(v, SLICE_LIT("u.a"));
    assert_int_equal(view_group_start(v, SLICE_LIT("webhook.a"), other, 0, &time_ms), -1);
    assert_int_equal(time_ms, -1);
    assert_int_equal(view_group_start(v, SLICE_LIT("webhook.a"), own, 0, &time_ms), 0);
    view_unref(v);
    world_close(&w);
}

static void test_disabling(void **state)
{
    (void)state;
    struct world w;
    open_with_webhooks(&w);
    struct request_webhook disable = {.action = WEBHOOK_DISABLE, .version = state_of(&w, "a").rev};
    assert_int_equal(change(&w, disable), 0);
    assert_true(is_disabled(&w));
    assert_int_equal(change(&w, (struct request_webhook){.action = WEBHOOK_RESUME}), 0);
    assert_int_equal(change(&w, disable), 0); /* a late repeat */
    assert_false(is_disabled(&w));
    disable.version = state_of(&w, "a").rev;
    assert_int_equal(change(&w, disable), 0);
    assert_true(is_disabled(&w));
    world_must(&w, "[" HOOK("a", "t.a", ",\"concurrency\":2") "]", true);
    assert_false(is_disabled(&w));
    world_close(&w);
}

static bool plan_says(struct world *w, const char *documents, const char *text)
{
    struct request *r = request_accepting(world_documents(w, documents), "checks-nothing");
    r->dry_run = true;
    for (size_t i = 0; i < r->apply.documents_n; i++) { /* as the API does */
        struct request_document *d = &r->apply.documents[i];
        struct document_errors errors = {0};
        if (d->document->kind == DOCUMENT_TOPIC)
            assert_int_equal(document_compile(d->document, &d->schema, &errors), 0);
    }
    struct result out = world_do(w, r);
    assert_int_equal(out.code, ERR_OK);
    bool says = strstr(bytes_cstr(&out.body), text) != NULL;
    result_free(&out);
    return says;
}

#define KEPT(time) BYTES_TOPIC("t.a", ",\"retention\":{\"time\":\"" time "\"}")
#define SLOW_HOOK  HOOK("a", "t.a", ",\"retry\":[\"1d\"],\"ordering\":\"key\"")

static void test_impacts_of_retention_and_ordering(void **state)
{
    (void)state;
    struct world w;
    open_with_webhooks(&w);
    world_must(&w, "[" SLOW_HOOK "]", true);
    world_report(&w, "t.a", 0);
    assert_false(plan_says(&w, "[" KEPT("2d") "]", "queue.retention"));
    assert_true(plan_says(&w, "[" KEPT("1h") "]", "the webhook a can give up"));
    assert_true(plan_says(&w, "[" KEPT("1h") "," SLOW_HOOK "]", "queue.retention"));
    assert_false(plan_says(&w, "[" KEPT("1h") "," HOOK("a", "t.a", "") "]", "queue.retention"));
    assert_true(plan_says(&w, "[" HOOK("a", "t.a", "") "]", "webhook.ordering"));
    world_close(&w);
}

#define CLOSED(field)                                                                              \
    "{\"kind\":\"Topic\",\"name\":\"t.j\",\"team\":\"t\",\"value\":{\"format\":\"json\","          \
    "\"compatibility\":\"NONE\",\"schema\":{\"type\":\"object\",\"additionalProperties\":false,"   \
    "\"properties\":{\"on\":{\"type\":\"boolean\"},\"" field "\":{\"type\":\"integer\"}}}}}"
#define WHERE(condition) HOOK("j", "t.j", ",\"filter\":{\"where\":[\"" condition "\"]}")

static void test_impacts_of_records_that_would_be_missed(void **state)
{
    (void)state;
    struct world w;
    open_with_webhooks(&w);
    assert_true(plan_says(&w, "[" CLOSED("n") "," WHERE("/m=1") "]", "webhook.unmatched"));
    world_must(&w, "[" CLOSED("n") "," WHERE("/n=1") "]", true);
    world_report(&w, "t.j", 0);
    assert_true(plan_says(&w, "[" WHERE("/k=1") "]", "webhook.unmatched"));
    world_refused(&w, "[" WHERE("/n>=1") "]", "value.invalid", "/documents/0/filter/where/0");
    world_refused(&w, "[" WHERE("/n==1") "]", "value.invalid", "/documents/0/filter/where/0");
    assert_false(plan_says(&w, "[" WHERE("/n=<none>") "]", "value.invalid"));
    assert_false(plan_says(&w, "[" WHERE("/n=2") "]", "webhook.unmatched"));
    assert_false(plan_says(&w, "[" WHERE("/on=true") "]", "webhook.unmatched"));
    assert_true(plan_says(&w, "[" CLOSED("m") "]", "webhook.unmatched"));
    assert_false(plan_says(&w, "[" CLOSED("m") "," WHERE("/m=1") "]", "webhook.unmatched"));
    assert_true(plan_says(&w, "[" HOOK("a", "t.j", "") "]", "webhook.topic"));
    assert_false(plan_says(&w, "[" HOOK("a", "t.a", ",\"concurrency\":2") "]", "webhook.topic"));
    world_close(&w);
}

static void take_restore_step(struct world *w, struct request_restore step)
{
    struct request *r = world_request(w, REQUEST_RESTORE);
    r->restore = step;
    r->restore.backup_id = SLICE_LIT("b");
    struct result result = world_do(w, r);
    assert_int_equal(result.code, ERR_OK);
    result_free(&result);
}

static void test_a_stored_condition_keeps_its_meaning(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    take_restore_step(&w, (struct request_restore){.step = RESTORE_STEP_BEGIN});
    world_must(&w, "[" BASE "," POLICY("10.0.0.0/8") "," CLOSED("n") "," WHERE("/n>=1") "]", true);
    take_restore_step(&w, (struct request_restore){.step = RESTORE_STEP_END});
    world_must(&w,
               "[" HOOK("j", "t.j", ",\"concurrency\":2,\"filter\":{\"where\":[\"/n>=1\"]}") "]",
               true);
    world_refused(&w, "[" WHERE("/n>=2") "]", "value.invalid", "/documents/0/filter/where/0");
    world_close(&w);
}

#define GRANT(name, who, more)                                                                     \
    "{\"kind\":\"Grant\",\"name\":\"" name "\",\"principals\":[\"" who "\"]," more "}"
#define READS "\"operations\":[\"read\"],\"topics\":[\"t.a\"]"
#define FOREIGN_HOOK                                                                               \
    "{\"kind\":\"Webhook\",\"name\":\"c\",\"team\":\"u\",\"topic\":\"t.a\",\"url\":\"http://"      \
    "10.1.0.1/\"}"
#define MOVED_TOPIC                                                                                \
    "{\"kind\":\"Topic\",\"name\":\"t.a\",\"team\":\"u\",\"value\":{\"format\":\"bytes\"}}"

static void test_impacts_of_permissions(void **state)
{
    (void)state;
    struct world w;
    open_with_webhooks(&w);
    world_must(&w,
               "[" TEAM("u") "," GRANT("r", "team:u", READS) "," FOREIGN_HOOK "," GRANT(
                   "admin", "ada", "\"role\":\"administrator\"") "]",
               true);
    assert_false(
        plan_says(&w, "[" GRANT("r", "bob", READS) "]", "webhook.blocked")); /* access is off */
    struct request *on = world_request(&w, REQUEST_ACCESS);
    on->access.enforce = true;
    struct result r = world_do(&w, on);
    assert_int_equal(r.code, ERR_OK);
    result_free(&r);
    assert_true(
        plan_says(&w, "[" GRANT("r", "bob", READS) "," FOREIGN_HOOK "]", "team:u may no longer"));
    assert_false(plan_says(&w, "[" GRANT("r", "bob", READS) "," GRANT("s", "*", READS) "]",
                           "webhook.blocked"));
    assert_true(plan_says(&w, "[" GRANT("d", "team:t", READS ",\"effect\":\"deny\"") "]",
                          "team:t may no longer"));
    assert_true(plan_says(&w, "[" MOVED_TOPIC "]", "team:t may no longer"));
    r = world_delete(&w, DOCUMENT_GRANT, "r", NULL);
    assert_non_null(strstr(bytes_cstr(&r.body), "team:u may no longer"));
    result_free(&r);
    world_close(&w);
}

static int64_t held_until_ms(struct world *w)
{
    const struct view *v = catalogue_view(w->b);
    int64_t ms =
        view_webhook_held_until_ms(v, view_document_by_name(v, DOCUMENT_WEBHOOK, SLICE_LIT("a")));
    view_unref(v);
    return ms;
}

static void test_a_long_retry_after_is_stored(void **state)
{
    (void)state;
    struct world w;
    open_with_webhooks(&w);
    struct request_webhook hold = {
        .action = WEBHOOK_HOLD, .keep_ms = 3600000, .version = state_of(&w, "a").rev};
    assert_int_equal(change(&w, hold), 0);
    assert_true(held_until_ms(&w) >= hold.keep_ms);
    assert_int_equal(change(&w, (struct request_webhook){.action = WEBHOOK_RESUME}), 0);
    assert_int_equal(change(&w, hold), 0); /* a late repeat */
    assert_int_equal(held_until_ms(&w), 0);
    hold.version = state_of(&w, "a").rev;
    assert_int_equal(change(&w, hold), 0);
    world_must(&w, "[" HOOK("a", "t.a", ",\"concurrency\":2") "]", true);
    assert_int_equal(held_until_ms(&w), 0);
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_documents),
        cmocka_unit_test(test_keys),
        cmocka_unit_test(test_the_start_is_fixed),
        cmocka_unit_test(test_the_start_applies_only_to_its_topic),
        cmocka_unit_test(test_disabling),
        cmocka_unit_test(test_impacts_of_retention_and_ordering),
        cmocka_unit_test(test_impacts_of_records_that_would_be_missed),
        cmocka_unit_test(test_a_stored_condition_keeps_its_meaning),
        cmocka_unit_test(test_impacts_of_permissions),
        cmocka_unit_test(test_a_long_retry_after_is_stored),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
