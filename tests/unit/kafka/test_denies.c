/* What a deny covers, which names a client is told, and what the ledger learns of denied writes. */
#include "guarded.h"

#include "access/acl.h"
#include "broker/limits.h"

#define RETRY           "shop.orders.retry-1.billing"
#define DEAD            "shop.orders.dead.billing"
#define EVE(name, more) "[{'kind':'Grant','name':'" name "','principals':['eve']," more "}]"
#define DENY(operations, topics)                                                                   \
    EVE("no", "'effect':'deny','operations':[" operations "],'topics':['" topics "']")

static void test_deny_to_read_covers_derived_topics(void **state)
{
    (void)state;
    static const char *const topics[] = {"shop.orders", "shop.orders.quarantine", RETRY, DEAD};
    struct world *w = open_guarded();
    apply(w, EVE("all", "'operations':['read'],'topics':['*'],'groups':['*']"));
    apply(w, "[{'kind':'Topic','name':'pay.notes.quarantine','team':'pay',"
             "'value':{'format':'bytes'}}]");
    apply(w, "[{'kind':'Topic','name':'pay.notes','team':'pay','value':{'format':'bytes'}}]");
    uint64_t c[] = {client_named(w, "eve"),
                    command_of(w, add_token(w, "eve", "consumer", "", 1), false)};
    assert_int_equal(metadata_error(w, c[0], RETRY), 0);
    for (int denied = 0; denied < 2; denied++) {
        for (size_t i = 0; i < 8; i++)
            assert_int_equal(fetch_error(w, c[i / 4], topics[i % 4]), denied ? DENIED : 0);
        apply(w, DENY("'read'", "shop.orders"));
    }
    assert_int_equal(metadata_error(w, c[0], topics[1]), 0);
    apply(w, DENY("'read','describe'", "shop.orders"));
    for (size_t i = 0; i < 4; i++)
        assert_int_equal(metadata_error(w, c[0], topics[i]), DENIED);
    apply(w, DENY("'read'", "pay.notes")); /* a name alone does not make a topic derived */
    assert_int_equal(fetch_error(w, c[0], "pay.notes.quarantine"), 0);
    world_free(w);
}

static int16_t hand_back(struct world *w, uint64_t c, const char *topic)
{
    const struct wire_record_header reason = {SLICE_LIT("writ-retry-reason"), SLICE_LIT("later")};
    struct client_record r = {.value = SLICE_LIT("{}"), .header = &reason, .headers_n = 1};
    struct client_producer none = CLIENT_PRODUCER_NONE;
    return client_produce(w, c, topic, 0, &none, &r, 1).error;
}

static void test_deny_to_write_does_not_stop_handing_back(void **state)
{
    (void)state;
    static const struct {
        const char *deny;
        int16_t retry, dead;
    } cases[] = {{DENY("'write'", "shop.orders"), 0, 0},
                 {DENY("'write'", "*"), 0, 0},
                 {DENY("'write'", "shop.*"), 0, 0},
                 {DENY("'write'", "shop.orders.*"), 0, 0},
                 {DENY("'write'", "shop.orders.retry-*"), DENIED, 0},
                 {DENY("'write'", DEAD), 0, DENIED},
                 {DENY("'all'", "shop.orders.*"), DENIED, DENIED}};
    struct world *w = open_guarded();
    uint64_t c = client_named(w, "eve");
    apply(w, EVE("reads", "'role':'consumer','topics':['shop.orders'],'groups':['billing']"));
    assert_int_equal(metadata_error(w, c, RETRY), 0);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        apply(w, cases[i].deny);
        assert_true(client_init_producer(w, c).id >= 0); /* the default of most clients */
        assert_int_equal(hand_back(w, c, RETRY), cases[i].retry);
        assert_int_equal(hand_back(w, c, DEAD), cases[i].dead);
        assert_int_equal(client_produce_text(w, c, "shop.orders", 0, "{}").error, DENIED);
    }
    world_free(w);
}

#define FROM(host)                                                                                 \
    EVE("no", "'effect':'deny','operations':['read'],'topics':['*'],'hosts':['" host "']")

static void test_deny_by_address(void **state)
{
    (void)state;
    static const char *const denies[] = {FROM("127.0.0.0/8"), FROM("::ffff:127.0.0.1"),
                                         FROM("0:0:0:0:0:FFFF:7f00:1")};
    struct world *w = open_guarded();
    uint64_t c = client_named(w, "eve");
    apply(w, EVE("all", "'operations':['read'],'topics':['*'],'hosts':['127.0.0.0/31']"));
    for (size_t i = 0; i < 3; i++) {
        apply(w, denies[i]);
        assert_int_equal(fetch_error(w, c, "pay.cards"), DENIED);
        apply(w, FROM("127.0.0.2/31"));
        assert_int_equal(fetch_error(w, c, "pay.cards"), 0);
    }
    world_free(w);
}

static void test_backup_only_reads(void **state)
{
    (void)state;
    struct world *w = open_guarded();
    assert_int_equal(metadata_error(w, client_named(w, "ada"), RETRY), 0);
    uint64_t c = command_of(w, add_token(w, "job", "operator", "", 1), true);
    struct wire_heartbeat_request beat = wire_heartbeat_request_default;
    beat.group_id = SLICE_LIT("billing");
    assert_int_equal(metadata_error(w, c, RETRY), 0);
    assert_int_equal(fetch_error(w, c, RETRY), 0);
    assert_int_equal(hand_back(w, c, RETRY), DENIED);
    const struct wire_heartbeat_response *r = world_call(w, c, WIRE_HEARTBEAT, 4, &beat);
    assert_int_equal(r->error_code, WIRE_E_GROUP_AUTHORIZATION_FAILED);
    world_free(w);
}

/* ---- names ---- */

static void commit(struct world *w, uint64_t c, const char *group)
{
    struct wire_find_coordinator_request find = wire_find_coordinator_request_default;
    struct wire_offset_commit_request_partition p = wire_offset_commit_request_partition_default;
    struct wire_offset_commit_request_topic t = wire_offset_commit_request_topic_default;
    struct wire_offset_commit_request req = wire_offset_commit_request_default;
    find.key = req.group_id = slice_str(group);
    world_call(w, c, WIRE_FIND_COORDINATOR, 3, &find);
    world_run_ms(w, 2000);
    t.name = SLICE_LIT("shop.orders");
    t.partitions = &p;
    t.partitions_n = 1;
    req.topics = &t;
    req.topics_n = 1;
    const struct wire_offset_commit_response *r = world_call(w, c, WIRE_OFFSET_COMMIT, 8, &req);
    assert_int_equal(r->topics->partitions->error_code, 0);
}

/* In how many of four lists the text occurs. */
static int lists_with(struct world *w, uint64_t c, const char *text)
{
    const struct wire_describe_log_dirs_request dirs = {.topics_n = -1};
    const struct wire_describe_acls_request acls = {.resource_type_filter = ACL_ANY,
                                                    .pattern_type_filter = ACL_ANY,
                                                    .operation = ACL_ANY,
                                                    .permission_type = ACL_ANY};
    const struct {
        int16_t api, version;
        const void *request;
    } lists[] = {{WIRE_LIST_GROUPS, 4, &wire_list_groups_request_default},
                 {WIRE_DESCRIBE_LOG_DIRS, 4, &dirs},
                 {WIRE_DESCRIBE_ACLS, 3, &acls},
                 {WIRE_LIST_CONFIG_RESOURCES, 1, &wire_list_config_resources_request_default}};
    int n = 0;
    for (size_t i = 0; i < sizeof lists / sizeof *lists; i++) {
        assert_non_null(world_call(w, c, lists[i].api, lists[i].version, lists[i].request));
        struct slice frame = world_last_frame(w, c);
        n += memmem(frame.p, frame.n, text, strlen(text)) != NULL;
    }
    return n;
}

static void test_lists_have_visible_names_only(void **state)
{
    (void)state;
    struct world *w = open_guarded();
    uint64_t ada = client_named(w, "ada");
    commit(w, ada, "shop.reader");
    commit(w, ada, "pay.reader");
    apply(w, "[{'kind':'Grant','name':'own','principals':['owen'],'role':'owner',"
             "'topics':['shop.*'],'groups':['shop.*']},"
             "{'kind':'Grant','name':'view','principals':['vic'],'role':'viewer',"
             "'topics':['shop.*'],'groups':['shop.*']},"
             "{'kind':'Grant','name':'watch','principals':['monitor','pay.monitor'],'cluster':true,"
             "'operations':['describe','describe_configs']}]");
    const struct {
        uint64_t conn;
        int own, foreign;
    } cases[] = {
        {ada, 4, 4},
        {client_named(w, "monitor"), 4, 4}, /* an ACL on the cluster, as in Kafka */
        {client_named(w, "vic"), 4, 0},
        {client_named(w, "owen"), 3, 0}, /* may not describe the cluster's settings */
        {client_named(w, "sam"), 3, 0},  /* likewise */
        {command_of(w, add_token(w, "job", "viewer", "shop.*", 1), false), 4, 0},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_int_equal(lists_with(w, cases[i].conn, "shop."), cases[i].own);
        assert_int_equal(lists_with(w, cases[i].conn, "pay."), cases[i].foreign);
    }
    struct wire_delete_acls_request_filter any = {.resource_type_filter = ACL_ANY,
                                                  .pattern_type_filter = ACL_ANY,
                                                  .operation = ACL_ANY,
                                                  .permission_type = ACL_ANY};
    uint64_t sam = client_named(w, "sam");
    world_call(w, sam, WIRE_DELETE_ACLS, 3,
               &(struct wire_delete_acls_request){.filters = &any, .filters_n = 1});
    struct slice frame = world_last_frame(w, sam);
    assert_null(memmem(frame.p, frame.n, "pay.", 4));
    world_free(w);
}

/* ---- the ledger ---- */

static void test_denied_writes_are_in_the_ledger(void **state)
{
    (void)state;
    struct world *w = open_guarded();
    const struct world_rejection *r;
    uint64_t c = client_named(w, "eve");
    for (int i = 0; i < 50; i++)
        assert_int_equal(client_produce_text(w, c, "pay.cards", 0, "x").error, DENIED);
    assert_int_equal(metadata_error(w, c, "shop.orders"), DENIED);
    world_call(w, c, WIRE_INIT_PRODUCER_ID, 4, &wire_init_producer_id_request_default);
    assert_int_equal(world_rejections(w, &r), 3);
    for (size_t i = 0; i < 3; i++) {
        assert_int_equal(r[i].code, VERDICT_ACCESS_DENIED);
        assert_string_equal(r[i].principal, "eve");
    }
    assert_string_equal(r[0].topic, "pay.cards");
    assert_string_equal(r[0].detail, "eve lacks the permission \"write\" on topic pay.cards "
                                     "(Produce request from 127.0.0.1)");
    assert_string_equal(r[1].topic, "shop.orders");
    world_sleep_ms(w, BROKER_DENIAL_EVERY_MS);
    assert_int_equal(client_produce_text(w, c, "pay.cards", 0, "x").error, DENIED);
    assert_int_equal(world_rejections(w, &r), 4);
    assert_int_equal(r[3].count, 50);
    world_free(w);
}

static void test_lookups_of_consumers_are_not_denied_writes(void **state)
{
    (void)state;
    static const struct {
        const char *software;
        bool creates, entered;
    } cases[] = {{"librdkafka", false, false},        {"confluent-kafka-python", false, false},
                 {"apache-kafka-java", false, false}, {"librdkafka", true, true},
                 {"apache-kafka-java", true, true},   {"kgo", false, true}};
    struct world *w = open_guarded();
    const struct world_rejection *r;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char name[8];
        (void)snprintf(name, sizeof name, "t%zu", i);
        struct wire_api_versions_request hello = {.client_software_name =
                                                      slice_str(cases[i].software),
                                                  .client_software_version = SLICE_LIT("1")};
        struct wire_metadata_request_topic t = {.name = slice_str(name)};
        struct wire_metadata_request req = {
            .topics = &t, .topics_n = 1, .allow_auto_topic_creation = cases[i].creates};
        uint64_t c = client_named(w, "eve");
        world_call(w, c, WIRE_API_VERSIONS, 3, &hello);
        const struct wire_metadata_response *m = world_call(w, c, WIRE_METADATA, 12, &req);
        assert_int_equal(m->topics[0].error_code, DENIED);
        assert_int_equal(world_rejections(w, &r), cases[i].entered);
        world_clear_rejections(w);
    }
    assert_int_equal(metadata_error(w, command_of(w, certified("eve"), false), "t"), DENIED);
    assert_int_equal(world_rejections(w, &r), 0);
    world_free(w);
}

static void test_flood_of_denied_writes(void **state)
{
    (void)state;
    struct world *w = open_guarded();
    const struct world_rejection *r;
    uint64_t c = world_connect(w);
    for (int i = 0; i < 1000; i++) {
        char topic[32];
        (void)snprintf(topic, sizeof topic, "t%d", i);
        assert_int_equal(client_produce_text(w, c, topic, 0, "x").error, DENIED);
    }
    assert_int_equal(world_rejections(w, &r), BROKER_DENIALS_OF_PRINCIPAL);
    assert_int_equal(client_produce_text(w, client_named(w, "eve"), "t0", 0, "x").error, DENIED);
    assert_int_equal(world_rejections(w, &r), BROKER_DENIALS_OF_PRINCIPAL + 1); /* hides nobody */
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_deny_to_read_covers_derived_topics),
        cmocka_unit_test(test_deny_to_write_does_not_stop_handing_back),
        cmocka_unit_test(test_deny_by_address),
        cmocka_unit_test(test_backup_only_reads),
        cmocka_unit_test(test_lists_have_visible_names_only),
        cmocka_unit_test(test_denied_writes_are_in_the_ledger),
        cmocka_unit_test(test_lookups_of_consumers_are_not_denied_writes),
        cmocka_unit_test(test_flood_of_denied_writes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
