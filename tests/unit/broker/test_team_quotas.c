/* Quotas for teams, and the account of their bytes. */
#include "base/codec.h"
#include "broker/accounting.h"
#include "catalogue/request.h"
#include "harness/client.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

enum { KIB = 1 << 10 };

#define TEAM(name)                                                                                 \
    "{\"kind\":\"Team\",\"name\":\"" name "\",\"members\":[\"" name "-1\",\"" name "-2\"]}"
#define OWNER(name)                                                                                \
    "{\"kind\":\"Policy\",\"name\":\"" name "\",\"prefix\":\"" name ".\",\"owner\":\"" name "\"}"
#define QUOTA(name, principal, limits)                                                             \
    "{\"kind\":\"Quota\",\"name\":\"" name "\",\"principal\":\"" principal "\"," limits "}"

static struct world *open_world(const char *quotas)
{
    struct world *w = world_new(&(struct world_options){.seed = 1, .governance_off = true});
    world_apply(w, "[" TEAM("ads") "," TEAM("shop") "," OWNER("ads") "," OWNER("shop") "]");
    uint64_t c = world_connect(w);
    client_create_topic(w, c, "ads.clicks", 2);
    client_create_topic(w, c, "shop.orders", 1);
    world_disconnect(w, c);
    world_apply(w, quotas);
    return w;
}

static uint64_t connect_as(struct world *w, const char *principal)
{
    return world_connect_as(w, (struct broker_visitor){.principal = slice_str(principal)});
}

/* Sends values of a KiB until one is rejected, and returns how many were stored. */
static int produce(struct world *w, uint64_t c, const char *topic, int n)
{
    char value[KIB] = {0};
    memset(value, 'x', sizeof value - 1);
    for (int i = 0; i < n; i++) {
        struct client_outcome o = client_produce_text(w, c, topic, 0, value);
        if (o.error) {
            assert_int_equal(o.error, WIRE_E_POLICY_VIOLATION);
            assert_non_null(strstr(o.message, "topic.over-quota"));
            return i;
        }
    }
    return n;
}

static bool pauses(struct world *w, uint64_t c)
{
    return broker_conn_pending(world_broker(w), c) == BROKER_CONN_PAUSED;
}

static void test_members_share_a_rate_beside_their_own(void **state)
{
    (void)state;
    struct world *w = open_world(
        "[" QUOTA("team", "team:ads", "\"produce\":\"10KiB\",\"partitions\":9") "," QUOTA(
            "own", "ads-2", "\"produce\":\"1GiB\"") "]");
    uint64_t first = connect_as(w, "ads-1"), second = connect_as(w, "ads-2");
    uint64_t other = connect_as(w, "shop-1");
    produce(w, first, "shop.orders", 60);
    produce(w, other, "ads.clicks", 120);
    assert_false(pauses(w, first) || pauses(w, other));
    produce(w, second, "shop.orders", 60);
    assert_true(pauses(w, second));
    world_apply(w, "[{\"kind\":\"Team\",\"name\":\"ads\",\"members\":[\"shop-1\"]}]");
    produce(w, other, "ads.clicks", 60);
    produce(w, first, "ads.clicks", 60);
    assert_true(pauses(w, other) && !pauses(w, first));
    world_free(w);
}

static void test_a_rate_alone_limits_a_team(void **state)
{
    (void)state;
    struct world *w = open_world("[" QUOTA("team", "team:ads", "\"produce\":\"1KiB\"") "]");
    uint64_t c = connect_as(w, "ads-1");
    produce(w, c, "ads.clicks", 40);
    assert_true(pauses(w, c));
    world_free(w);
}

static void test_storage_limit_survives_a_restart(void **state)
{
    (void)state;
    struct world *w = open_world("[" QUOTA("q", "team:ads", "\"storage\":\"50KiB\"") "]");
    uint64_t c = connect_as(w, "shop-1");
    const struct world_rejection *rejection;
    assert_in_range(produce(w, c, "ads.clicks", 100), 45, 50);
    assert_int_equal(world_rejections(w, &rejection), 1);
    assert_int_equal(rejection->code, VERDICT_TOPIC_OVER_QUOTA);
    assert_int_equal(produce(w, c, "shop.orders", 100), 100);
    world_crash(w);
    world_start(w, NULL);
    c = connect_as(w, "ads-1");
    assert_int_equal(produce(w, c, "ads.clicks", 1), 0);
    world_apply(w, "[" QUOTA("q", "team:ads", "\"storage\":\"100KiB\"") "]");
    assert_in_range(produce(w, c, "ads.clicks", 100), 45, 50);
    world_apply(w, "[" QUOTA("q", "team:ads", "\"partitions\":1") "]");
    assert_int_equal(produce(w, c, "ads.clicks", 100), 100);
    world_free(w);
}

static int16_t create_topic(struct world *w, uint64_t c, const char *name, int32_t partitions)
{
    struct wire_create_topics_request_topic topic = wire_create_topics_request_topic_default;
    struct wire_create_topics_request req = wire_create_topics_request_default;
    topic.name = slice_str(name);
    topic.num_partitions = partitions;
    topic.replication_factor = 1;
    req.topics = &topic;
    req.topics_n = 1;
    req.timeout_ms = 5000;
    struct wire_create_topics_response *r = world_call(w, c, WIRE_CREATE_TOPICS, 7, &req);
    return r->topics[0].error_code;
}

static int16_t grow_topic(struct world *w, uint64_t c, const char *name, int32_t partitions)
{
    struct wire_create_partitions_request_topic topic =
        wire_create_partitions_request_topic_default;
    struct wire_create_partitions_request req = wire_create_partitions_request_default;
    topic.name = slice_str(name);
    topic.count = partitions;
    topic.assignments_n = -1;
    req.topics = &topic;
    req.topics_n = 1;
    req.timeout_ms = 5000;
    struct wire_create_partitions_response *r = world_call(w, c, WIRE_CREATE_PARTITIONS, 3, &req);
    return r->results[0].error_code;
}

static void test_partitions_limit_kafka_requests(void **state)
{
    (void)state;
    struct world *w = open_world("[" QUOTA("q", "team:ads", "\"partitions\":5") "]");
    uint64_t c = world_connect(w);
    assert_int_equal(create_topic(w, c, "ads.views", 4), WIRE_E_POLICY_VIOLATION);
    assert_int_equal(create_topic(w, c, "ads.views", 2), 0);
    assert_int_equal(grow_topic(w, c, "ads.views", 4), WIRE_E_POLICY_VIOLATION);
    assert_int_equal(grow_topic(w, c, "ads.views", 3), 0);
    assert_int_equal(create_topic(w, c, "shop.carts", 9), 0);
    world_free(w);
}

/* Webhooks stand behind Quotas among the documents. */
static void test_kafka_sees_only_rates(void **state)
{
    (void)state;
    static const char webhook[] = "[{\"kind\":\"Policy\",\"name\":\"hooks\",\"prefix\":\"hook.\","
                                  "\"webhooks\":{\"hosts\":[\"example.com\"]}},"
                                  "{\"kind\":\"Topic\",\"name\":\"hook.t\",\"team\":\"shop\","
                                  "\"value\":{\"format\":\"bytes\"}},"
                                  "{\"kind\":\"Webhook\",\"name\":\"w\",\"team\":\"shop\","
                                  "\"topic\":\"hook.t\",\"url\":\"https://example.com/\"}]";
    struct world *w = open_world("[" QUOTA("q", "team:ads", "\"storage\":1,\"fetch\":1000") "]");
    world_apply(w, webhook);
    uint64_t c = world_connect(w);
    struct wire_describe_client_quotas_request all = {0};
    struct wire_describe_client_quotas_response *r =
        world_call(w, c, WIRE_DESCRIBE_CLIENT_QUOTAS, 1, &all);
    assert_int_equal(r->entries_n, 1);
    assert_true(slice_eq_str(r->entries->entity->entity_name, "team:ads"));
    assert_int_equal(r->entries->values_n, 1);
    struct wire_alter_client_quotas_request_entity who = {.entity_type = SLICE_LIT("user"),
                                                          .entity_name = SLICE_LIT("team:ads")};
    struct wire_alter_client_quotas_request_op op = {.key = SLICE_LIT("consumer_byte_rate"),
                                                     .remove = true};
    struct wire_alter_client_quotas_request_entry entry = {
        .entity = &who, .entity_n = 1, .ops = &op, .ops_n = 1};
    struct wire_alter_client_quotas_request alter = {.entries = &entry, .entries_n = 1};
    world_call(w, c, WIRE_ALTER_CLIENT_QUOTAS, 1, &alter);
    r = world_call(w, c, WIRE_DESCRIBE_CLIENT_QUOTAS, 1, &all);
    assert_int_equal(r->entries_n, 0);
    assert_int_equal(produce(w, c, "ads.clicks", 5), 1);
    world_free(w);
}

static void test_full_disk_names_the_largest_team(void **state)
{
    (void)state;
    struct world *w = open_world("[" QUOTA("q", "nobody", "\"fetch\":1") "]");
    uint64_t c = world_connect(w);
    struct alarms raised = {0};
    struct accounting_log log = {0};
    struct bytes text = {0};
    struct json_writer json;
    produce(w, c, "ads.clicks", 2);
    produce(w, c, "shop.orders", 9);
    accounting_alarms(world_broker(w), &log, &raised);
    assert_int_equal(raised.n, 0);
    world_set_space(w, 1, 1 << 20);
    world_run_ms(w, 10);
    accounting_alarms(world_broker(w), &log, &raised);
    json_writer_init(&json, &text);
    json_begin_object(&json);
    alarms_write_texts(&raised, "alarms", &json);
    assert_non_null(strstr(bytes_cstr(&text), "full disk is shop"));
    bytes_free(&text);
    alarms_free(&raised);
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_members_share_a_rate_beside_their_own),
        cmocka_unit_test(test_a_rate_alone_limits_a_team),
        cmocka_unit_test(test_storage_limit_survives_a_restart),
        cmocka_unit_test(test_partitions_limit_kafka_requests),
        cmocka_unit_test(test_kafka_sees_only_rates),
        cmocka_unit_test(test_full_disk_names_the_largest_team),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
