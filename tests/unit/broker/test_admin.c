/* The admin APIs of topics without contract. */
#include "harness/client.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static struct world *open_world(uint64_t seed)
{
    return world_new(
        &(struct world_options){.seed = seed, .governance_off = true, .auto_create = true});
}

static struct wire_metadata_response *metadata(struct world *w, uint64_t c, const char *topic,
                                               bool create)
{
    struct wire_metadata_request req = wire_metadata_request_default;
    struct wire_metadata_request_topic t = wire_metadata_request_topic_default;
    t.name = slice_str(topic);
    req.topics = topic ? &t : NULL;
    req.topics_n = topic ? 1 : -1;
    req.allow_auto_topic_creation = create;
    struct wire_metadata_response *r = world_call(w, c, WIRE_METADATA, 12, &req);
    assert_non_null(r);
    return r;
}

static int16_t create(struct world *w, uint64_t c, struct wire_create_topics_request_topic *t,
                      bool validate_only, char message[256])
{
    struct wire_create_topics_request req = wire_create_topics_request_default;
    req.topics = t;
    req.topics_n = 1;
    req.validate_only = validate_only;
    struct wire_create_topics_response *r = world_call(w, c, WIRE_CREATE_TOPICS, 7, &req);
    assert_non_null(r);
    if (message)
        snprintf(message, 256, "%.*s", SLICE_FMT(r->topics[0].error_message));
    return r->topics[0].error_code;
}

static struct wire_create_topics_request_topic topic_named(const char *name, int32_t partitions)
{
    struct wire_create_topics_request_topic t = wire_create_topics_request_topic_default;
    t.name = slice_str(name);
    t.num_partitions = partitions;
    t.replication_factor = 1;
    return t;
}

static void test_metadata(void **state)
{
    (void)state;
    struct world *w = open_world(1);
    uint64_t c = world_connect(w);
    struct wire_metadata_response *r = metadata(w, c, NULL, true);
    assert_int_equal(r->brokers_n, 1);
    assert_int_equal(r->brokers[0].node_id, 1);
    assert_int_equal(r->brokers[0].port, 9092);
    assert_int_equal(r->controller_id, 1);
    assert_int_equal(r->cluster_id.n, 22);
    assert_int_equal(r->topics_n, 0);
    r = metadata(w, c, "nope", false);
    assert_int_equal(r->topics[0].error_code, WIRE_E_UNKNOWN_TOPIC_OR_PARTITION);
    r = metadata(w, c, "no/pe", true);
    assert_int_equal(r->topics[0].error_code, WIRE_E_INVALID_TOPIC_EXCEPTION);
    client_create_topic(w, c, "b", 3);
    client_create_topic(w, c, "a", 1);
    r = metadata(w, c, NULL, false);
    assert_int_equal(r->topics_n, 2);
    r = metadata(w, c, "b", false);
    assert_int_equal(r->topics[0].partitions_n, 3);
    assert_int_equal(r->topics[0].partitions[2].leader_id, 1);
    assert_int_equal(r->topics[0].partitions[2].isr_nodes_n, 1);
    /* By id, without a name. */
    struct wire_metadata_request req = wire_metadata_request_default;
    struct wire_metadata_request_topic t = wire_metadata_request_topic_default;
    t.name = SLICE_NULL;
    memcpy(t.topic_id, r->topics[0].topic_id, sizeof t.topic_id);
    req.topics = &t;
    req.topics_n = 1;
    r = world_call(w, c, WIRE_METADATA, 12, &req);
    assert_int_equal(r->topics[0].error_code, 0);
    assert_true(slice_eq_str(r->topics[0].name, "b"));
    assert_int_equal(r->topics[0].topic_authorized_operations, INT32_MIN);
    t.name = SLICE_LIT(""); /* as Java asks */
    r = world_call(w, c, WIRE_METADATA, 12, &req);
    assert_true(slice_eq_str(r->topics[0].name, "b"));
    req.include_topic_authorized_operations = req.include_cluster_authorized_operations = true;
    r = world_call(w, c, WIRE_METADATA, 10, &req);
    assert_int_equal(r->topics[0].topic_authorized_operations, 0xdf8);
    assert_int_equal(r->cluster_authorized_operations, 0x1fa0);
    t.topic_id[0] ^= 1;
    r = world_call(w, c, WIRE_METADATA, 12, &req);
    assert_int_equal(r->topics[0].error_code, WIRE_E_UNKNOWN_TOPIC_ID);
    world_free(w);
}

static void test_auto_creation(void **state)
{
    (void)state;
    struct world *w = open_world(2);
    uint64_t c = world_connect(w), d = world_connect(w);
    /* Two clients ask at the same moment; both are answered with the topic. */
    struct wire_metadata_request req = wire_metadata_request_default;
    struct wire_metadata_request_topic t = wire_metadata_request_topic_default;
    t.name = SLICE_LIT("fresh");
    req.topics = &t;
    req.topics_n = 1;
    world_send(w, c, WIRE_METADATA, 4, &req);
    world_send(w, d, WIRE_METADATA, 7, &req);
    struct wire_metadata_response *r = world_receive(w, c);
    assert_int_equal(r->topics[0].error_code, 0);
    assert_int_equal(r->topics[0].partitions_n, 1);
    r = world_receive(w, d);
    assert_int_equal(r->topics[0].error_code, 0);
    assert_int_equal(client_produce_text(w, c, "fresh", 0, "x").error, 0);
    /* A controller that does not answer: the client is told to ask again. */
    world_hold_catalogue(w, true);
    t.name = SLICE_LIT("later");
    r = world_call(w, c, WIRE_METADATA, 4, &req);
    assert_int_equal(r->topics[0].error_code, WIRE_E_LEADER_NOT_AVAILABLE);
    world_hold_catalogue(w, false);
    world_run_ms(w, 100);
    r = world_call(w, c, WIRE_METADATA, 4, &req);
    assert_int_equal(r->topics[0].error_code, 0);
    world_free(w);
}

static void test_create_topics(void **state)
{
    (void)state;
    struct world *w = open_world(3);
    uint64_t c = world_connect(w);
    char message[256];
    struct wire_create_topics_request_topic t = topic_named("a", 4);
    assert_int_equal(create(w, c, &t, true, NULL), 0);
    assert_int_equal(metadata(w, c, "a", false)->topics[0].error_code,
                     WIRE_E_UNKNOWN_TOPIC_OR_PARTITION); /* only validated */
    assert_int_equal(create(w, c, &t, false, NULL), 0);
    assert_int_equal(metadata(w, c, "a", false)->topics[0].partitions_n, 4);
    assert_int_equal(create(w, c, &t, false, NULL), WIRE_E_TOPIC_ALREADY_EXISTS);
    t = topic_named("b", 0);
    assert_int_equal(create(w, c, &t, false, NULL), WIRE_E_INVALID_PARTITIONS);
    t = topic_named("b", -1);
    t.replication_factor = 3;
    assert_int_equal(create(w, c, &t, false, message), WIRE_E_INVALID_REPLICATION_FACTOR);
    assert_non_null(strstr(message, "1 node"));
    t = topic_named("b/c", 1);
    assert_int_equal(create(w, c, &t, false, NULL), WIRE_E_INVALID_TOPIC_EXCEPTION);
    struct wire_create_topics_request_config config = wire_create_topics_request_config_default;
    config.name = SLICE_LIT("no.such.setting");
    config.value = SLICE_LIT("1");
    t = topic_named("b", 1);
    t.configs = &config;
    t.configs_n = 1;
    assert_int_equal(create(w, c, &t, false, message), WIRE_E_INVALID_CONFIG);
    assert_non_null(strstr(message, "no.such.setting"));
    config.name = SLICE_LIT("cleanup.policy");
    config.value = SLICE_LIT("compress");
    assert_int_equal(create(w, c, &t, false, message), WIRE_E_INVALID_CONFIG);
    assert_non_null(strstr(message, "compress"));
    config.value = SLICE_LIT("delete");
    assert_int_equal(create(w, c, &t, false, NULL), 0);
    world_free(w);
}

static void test_delete_topics(void **state)
{
    (void)state;
    struct world *w = open_world(4);
    uint64_t c = world_connect(w);
    client_create_topic(w, c, "a", 2);
    client_produce_text(w, c, "a", 0, "x");
    struct wire_delete_topics_request req = wire_delete_topics_request_default;
    struct slice names[2] = {SLICE_LIT("a"), SLICE_LIT("b")};
    req.topic_names = names;
    req.topic_names_n = 2;
    struct wire_delete_topics_response *r = world_call(w, c, WIRE_DELETE_TOPICS, 5, &req);
    assert_int_equal(r->responses[0].error_code, 0);
    assert_int_equal(r->responses[1].error_code, WIRE_E_UNKNOWN_TOPIC_OR_PARTITION);
    assert_int_equal(client_produce_text(w, c, "a", 0, "x").error,
                     WIRE_E_UNKNOWN_TOPIC_OR_PARTITION);
    /* A new topic of the same name begins at offset 0, also over a restart. */
    client_create_topic(w, c, "a", 1);
    assert_int_equal(client_produce_text(w, c, "a", 0, "y").base_offset, 0);
    world_kill(w);
    world_start(w, NULL);
    c = world_connect(w);
    assert_int_equal(client_list_offset(w, c, "a", 0, -1), 1);
    world_free(w);
}

static void test_create_partitions(void **state)
{
    (void)state;
    struct world *w = open_world(5);
    uint64_t c = world_connect(w);
    client_create_topic(w, c, "a", 2);
    struct wire_create_partitions_request req = wire_create_partitions_request_default;
    struct wire_create_partitions_request_topic t = wire_create_partitions_request_topic_default;
    t.name = SLICE_LIT("a");
    t.count = 5;
    t.assignments_n = -1;
    req.topics = &t;
    req.topics_n = 1;
    struct wire_create_partitions_response *r = world_call(w, c, WIRE_CREATE_PARTITIONS, 3, &req);
    assert_int_equal(r->results[0].error_code, 0);
    assert_int_equal(client_produce_text(w, c, "a", 4, "x").error, 0);
    t.count = 3;
    r = world_call(w, c, WIRE_CREATE_PARTITIONS, 3, &req);
    assert_int_equal(r->results[0].error_code, WIRE_E_INVALID_PARTITIONS);
    world_free(w);
}

static const struct wire_describe_configs_response_config *
setting(struct world *w, uint64_t c, const char *topic, const char *name)
{
    struct wire_describe_configs_request req = wire_describe_configs_request_default;
    struct wire_describe_configs_request_resource res =
        wire_describe_configs_request_resource_default;
    struct slice key = slice_str(name);
    res.resource_type = topic ? 2 : 4;
    res.resource_name = topic ? slice_str(topic) : SLICE_LIT("1");
    res.configuration_keys = &key;
    res.configuration_keys_n = 1;
    req.resources = &res;
    req.resources_n = 1;
    req.include_synonyms = true;
    struct wire_describe_configs_response *r = world_call(w, c, WIRE_DESCRIBE_CONFIGS, 4, &req);
    assert_non_null(r);
    assert_int_equal(r->results[0].error_code, 0);
    assert_int_equal(r->results[0].configs_n, 1);
    return &r->results[0].configs[0];
}

/* What a tool reads before it makes a topic: validate_only tells what would be made. */
static void test_validate_only(void **state)
{
    (void)state;
    struct world *w = open_world(13);
    uint64_t c = world_connect(w);
    struct wire_create_topics_request_config config[] = {
        {.name = SLICE_LIT("cleanup.policy"), .value = SLICE_LIT("compact, delete")},
        {.name = SLICE_LIT("retention.ms"), .value = SLICE_LIT(" 86400000")},
    };
    struct wire_create_topics_request_topic t = topic_named("a", -1);
    t.replication_factor = -1;
    t.configs = config;
    t.configs_n = 2;
    struct wire_create_topics_request req = wire_create_topics_request_default;
    req.topics = &t;
    req.topics_n = 1;
    req.validate_only = true;
    struct wire_create_topics_response *r = world_call(w, c, WIRE_CREATE_TOPICS, 7, &req);
    assert_int_equal(r->topics[0].error_code, 0);
    assert_int_equal(r->topics[0].num_partitions, 1);
    assert_int_equal(r->topics[0].replication_factor, 1);
    assert_true(r->topics[0].configs_n > 30);
    size_t found = 0;
    for (int32_t i = 0; i < r->topics[0].configs_n; i++) {
        const struct wire_create_topics_response_config *o = &r->topics[0].configs[i];
        if (slice_eq_str(o->name, "cleanup.policy"))
            found += slice_eq_str(o->value, "compact,delete") && o->config_source == 1;
        if (slice_eq_str(o->name, "retention.ms"))
            found += slice_eq_str(o->value, "86400000") && o->config_source == 1;
        if (slice_eq_str(o->name, "segment.ms"))
            found += slice_eq_str(o->value, "604800000") && o->config_source == 5;
    }
    assert_int_equal(found, 3);
    world_free(w);
}

/* No names, or an empty list of them: all settings, of a topic and of a node. */
static void test_all_configs(void **state)
{
    (void)state;
    struct world *w = open_world(14);
    uint64_t c = world_connect(w);
    client_create_topic(w, c, "a", 1);
    struct wire_describe_configs_request req = wire_describe_configs_request_default;
    struct wire_describe_configs_request_resource res[2] = {
        wire_describe_configs_request_resource_default,
        wire_describe_configs_request_resource_default,
    };
    res[0].resource_type = 2;
    res[0].resource_name = SLICE_LIT("a");
    res[1].resource_type = 4;
    res[1].resource_name = SLICE_LIT("1");
    req.resources = res;
    req.resources_n = 2;
    for (int32_t names = -1; names <= 0; names++) {
        res[0].configuration_keys_n = res[1].configuration_keys_n = names;
        struct wire_describe_configs_response *r = world_call(w, c, WIRE_DESCRIBE_CONFIGS, 4, &req);
        assert_int_equal(r->results[0].configs_n, 33); /* those of every Kafka 4 */
        assert_true(r->results[1].configs_n > 30);
        for (int32_t i = 0; i < 2; i++)
            for (int32_t k = 0; k < r->results[i].configs_n; k++)
                assert_true(r->results[i].configs[k].name.n > 0);
    }
    assert_true(slice_eq_str(setting(w, c, NULL, "log.retention.ms")->value, "604800000"));
    world_free(w);
}

/* What kafka-configs --entity-type groups asks. */
static void test_configs_of_groups(void **state)
{
    (void)state;
    struct world *w = open_world(13);
    uint64_t c = world_connect(w);
    struct wire_describe_configs_request req = wire_describe_configs_request_default;
    struct wire_describe_configs_request_resource res =
        wire_describe_configs_request_resource_default;
    res.resource_type = 32;
    res.resource_name = SLICE_LIT("g");
    res.configuration_keys_n = -1;
    req.resources = &res;
    req.resources_n = 1;
    struct wire_describe_configs_response *r = world_call(w, c, WIRE_DESCRIBE_CONFIGS, 4, &req);
    assert_int_equal(r->results[0].error_code, 0);
    assert_int_equal(r->results[0].configs_n, GROUP_SETTINGS + SHARE_SETTINGS);
    assert_true(slice_eq_str(r->results[0].configs[0].value, "45000"));
    world_free(w);
}

static void test_configs(void **state)
{
    (void)state;
    struct world *w = open_world(6);
    uint64_t c = world_connect(w);
    client_create_topic(w, c, "a", 1);
    const struct wire_describe_configs_response_config *s = setting(w, c, "a", "retention.ms");
    assert_true(slice_eq_str(s->value, "604800000"));
    assert_int_equal(s->config_source, 5);
    assert_int_equal(s->synonyms_n, 1);
    assert_true(slice_eq_str(setting(w, c, NULL, "node.id")->value, "1"));

    struct wire_incremental_alter_configs_request req =
        wire_incremental_alter_configs_request_default;
    struct wire_incremental_alter_configs_request_resource res =
        wire_incremental_alter_configs_request_resource_default;
    struct wire_incremental_alter_configs_request_config cfg =
        wire_incremental_alter_configs_request_config_default;
    cfg.name = SLICE_LIT("retention.ms");
    cfg.value = SLICE_LIT("60000");
    res.resource_type = 2;
    res.resource_name = SLICE_LIT("a");
    res.configs = &cfg;
    res.configs_n = 1;
    req.resources = &res;
    req.resources_n = 1;
    struct wire_incremental_alter_configs_response *r =
        world_call(w, c, WIRE_INCREMENTAL_ALTER_CONFIGS, 1, &req);
    assert_int_equal(r->responses[0].error_code, 0);
    s = setting(w, c, "a", "retention.ms");
    assert_true(slice_eq_str(s->value, "60000"));
    assert_int_equal(s->config_source, 1);
    cfg.config_operation = 1; /* delete */
    cfg.value = SLICE_NULL;
    r = world_call(w, c, WIRE_INCREMENTAL_ALTER_CONFIGS, 1, &req);
    assert_int_equal(r->responses[0].error_code, 0);
    assert_int_equal(setting(w, c, "a", "retention.ms")->config_source, 5);
    cfg.config_operation = 0;
    cfg.value = SLICE_LIT("soon");
    r = world_call(w, c, WIRE_INCREMENTAL_ALTER_CONFIGS, 1, &req);
    assert_int_equal(r->responses[0].error_code, WIRE_E_INVALID_CONFIG);

    /* AlterConfigs replaces all. */
    struct wire_alter_configs_request all = wire_alter_configs_request_default;
    struct wire_alter_configs_request_resource ares = wire_alter_configs_request_resource_default;
    struct wire_alter_configs_request_config acfg = wire_alter_configs_request_config_default;
    acfg.name = SLICE_LIT("max.message.bytes");
    acfg.value = SLICE_LIT("1000");
    ares.resource_type = 2;
    ares.resource_name = SLICE_LIT("a");
    ares.configs = &acfg;
    ares.configs_n = 1;
    all.resources = &ares;
    all.resources_n = 1;
    struct wire_alter_configs_response *ar = world_call(w, c, WIRE_ALTER_CONFIGS, 2, &all);
    assert_int_equal(ar->responses[0].error_code, 0);
    char big[2000];
    memset(big, 'x', sizeof big - 1);
    big[sizeof big - 1] = 0;
    assert_int_equal(client_produce_text(w, c, "a", 0, big).error, WIRE_E_MESSAGE_TOO_LARGE);
    assert_int_equal(client_produce_text(w, c, "a", 0, "small").error, 0);
    ares.resource_type = 4;
    ar = world_call(w, c, WIRE_ALTER_CONFIGS, 2, &all);
    assert_int_equal(ar->responses[0].error_code, WIRE_E_INVALID_REQUEST);
    world_free(w);
}

static int16_t alter_of(struct world *w, uint64_t c, int8_t type, const char *resource,
                        const char *name, int8_t operation, const char *value)
{
    struct wire_incremental_alter_configs_request req =
        wire_incremental_alter_configs_request_default;
    struct wire_incremental_alter_configs_request_resource res =
        wire_incremental_alter_configs_request_resource_default;
    struct wire_incremental_alter_configs_request_config cfg =
        wire_incremental_alter_configs_request_config_default;
    cfg.name = slice_str(name);
    cfg.config_operation = operation;
    cfg.value = value ? slice_str(value) : SLICE_NULL;
    res.resource_type = type;
    res.resource_name = slice_str(resource);
    res.configs = &cfg;
    res.configs_n = 1;
    req.resources = &res;
    req.resources_n = 1;
    struct wire_incremental_alter_configs_response *r =
        world_call(w, c, WIRE_INCREMENTAL_ALTER_CONFIGS, 1, &req);
    assert_non_null(r);
    return r->responses[0].error_code;
}

static void expect_setting(struct world *w, uint64_t c, const char *topic, const char *name,
                           const char *value, int source)
{
    const struct wire_describe_configs_response_config *s = setting(w, c, topic, name);
    assert_true(slice_eq_str(s->value, value));
    assert_int_equal(s->config_source, source);
}

static void test_configs_of_tiering(void **state)
{
    (void)state;
    enum { TOPIC = 2, OWN = 1, DEFAULT = 5 };
    struct world *w = open_world(6);
    uint64_t c = world_connect(w);
    client_create_topic(w, c, "a", 1);
    expect_setting(w, c, "a", "remote.storage.enable", "false", DEFAULT);
    assert_int_equal(alter_of(w, c, TOPIC, "a", "remote.storage.enable", 0, "true"), 0);
    assert_int_equal(alter_of(w, c, TOPIC, "a", "local.retention.bytes", 0, "-1"), 0);
    assert_int_equal(alter_of(w, c, TOPIC, "a", "cleanup.policy", 0, "compact"),
                     WIRE_E_INVALID_CONFIG);
    expect_setting(w, c, "a", "remote.storage.enable", "true", OWN);
    expect_setting(w, c, "a", "local.retention.ms", "-2", DEFAULT);
    expect_setting(w, c, "a", "local.retention.bytes", "-1", OWN);

    world_apply(
        w, "[{\"kind\":\"Team\",\"name\":\"t\"},"
           "{\"kind\":\"Topic\",\"name\":\"b\",\"team\":\"t\",\"value\":{\"format\":\"bytes\"},"
           "\"retention\":{\"local\":\"1h\"}}]");
    expect_setting(w, c, "b", "remote.storage.enable", "true", OWN);
    expect_setting(w, c, "b", "local.retention.ms", "3600000", OWN);
    expect_setting(w, c, "b", "local.retention.bytes", "-2", DEFAULT);
    world_free(w);
}

static int16_t alter(struct world *w, uint64_t c, const char *name, int8_t operation,
                     const char *value)
{
    return alter_of(w, c, 2, "a", name, operation, value);
}

/* Tools set throttles before they move replicas, and take them away at the end. */
static void test_throttles(void **state)
{
    enum { TOPIC = 2, BROKER = 4, SET = 0, DELETE = 1, APPEND = 2 };
    (void)state;
    struct world *w = open_world(12);
    uint64_t c = world_connect(w);
    static const char rate[] = "leader.replication.throttled.rate";
    static const char replicas[] = "follower.replication.throttled.replicas";
    client_create_topic(w, c, "a", 1);
    assert_int_equal(alter_of(w, c, BROKER, "1", rate, DELETE, NULL), 0);
    assert_int_equal(alter_of(w, c, BROKER, "1", "log.retention.ms", DELETE, NULL),
                     WIRE_E_INVALID_REQUEST);
    assert_int_equal(alter_of(w, c, BROKER, "1", rate, SET, "1000"), 0);
    assert_int_equal(alter_of(w, c, TOPIC, "a", replicas, DELETE, NULL), 0);
    assert_int_equal(alter_of(w, c, TOPIC, "none", replicas, DELETE, NULL),
                     WIRE_E_UNKNOWN_TOPIC_OR_PARTITION);
    assert_int_equal(alter_of(w, c, TOPIC, "a", replicas, SET, "0:1"), 0);
    assert_int_equal(alter_of(w, c, TOPIC, "a", replicas, APPEND, "0:2"), 0);
    assert_int_equal(setting(w, c, "a", replicas)->value.n, 0); /* nothing is throttled */
    assert_int_equal(alter_of(w, c, TOPIC, "none", replicas, SET, "0:1"),
                     WIRE_E_UNKNOWN_TOPIC_OR_PARTITION);
    world_free(w);
}

/* Lists are added to and taken from (KIP-339); cleanup.policy is the one there is. */
static void test_config_lists(void **state)
{
    (void)state;
    enum { SET, DELETE, APPEND, SUBTRACT };
    struct world *w = open_world(8);
    uint64_t c = world_connect(w);
    client_create_topic(w, c, "a", 1);
    assert_int_equal(alter(w, c, "retention.ms", APPEND, "7"), WIRE_E_INVALID_CONFIG);
    assert_int_equal(alter(w, c, "cleanup.policy", 4, "compact"), WIRE_E_INVALID_REQUEST);
    assert_int_equal(alter(w, c, "cleanup.policy", APPEND, "squash"), WIRE_E_INVALID_CONFIG);
    assert_int_equal(alter(w, c, "cleanup.policy", APPEND, "compact"), 0);
    assert_true(slice_eq_str(setting(w, c, "a", "cleanup.policy")->value, "delete,compact"));
    assert_int_equal(alter(w, c, "cleanup.policy", APPEND, "compact"), 0);
    assert_true(slice_eq_str(setting(w, c, "a", "cleanup.policy")->value, "delete,compact"));
    assert_int_equal(alter(w, c, "cleanup.policy", SUBTRACT, "delete"), 0);
    assert_true(slice_eq_str(setting(w, c, "a", "cleanup.policy")->value, "compact"));
    assert_int_equal(alter(w, c, "cleanup.policy", SUBTRACT, "compact"), WIRE_E_INVALID_CONFIG);
    world_free(w);
}

/* LogValidator: a compacted topic takes no record without a key; KIP-467 names those. */
static void test_compacted_topic(void **state)
{
    (void)state;
    static const struct client_record record[4] = {
        {.key = "k", .value = {(const uint8_t *)"1", 1}},
        {.value = {(const uint8_t *)"2", 1}},
        {.key = "", .value = {(const uint8_t *)"3", 1}},
        {.value = {(const uint8_t *)"4", 1}},
    };
    struct world *w = open_world(9);
    uint64_t c = world_connect(w);
    client_create_topic(w, c, "a", 1);
    assert_int_equal(alter(w, c, "cleanup.policy", 0, "compact"), 0);
    struct client_producer p = CLIENT_PRODUCER_NONE;
    for (int gzip = 0; gzip < 2; gzip++) {
        p.codec = gzip ? WIRE_CODEC_GZIP : WIRE_CODEC_NONE;
        struct client_outcome out = client_produce(w, c, "a", 0, &p, record, 4);
        assert_int_equal(out.error, WIRE_E_INVALID_RECORD);
        assert_int_equal(out.record_errors_n, 2);
        assert_int_equal(out.record_error_index[0], 1);
        assert_int_equal(out.record_error_index[1], 3);
        assert_null(strstr(out.message, "contract")); /* there is none */
        assert_int_equal(out.base_offset, -1);
    }
    assert_int_equal(client_list_offset(w, c, "a", 0, -1), 0);
    assert_int_equal(client_produce(w, c, "a", 0, &p, record, 1).error, 0);
    world_free(w);
}

/* message.timestamp.type=LogAppendTime: the leader's time is the batch's, and the answer's. */
static void test_log_append_time(void **state)
{
    (void)state;
    struct client_record record = {.value = SLICE_LIT("x"), .timestamp_ms = 12345};
    struct world *w = open_world(10);
    uint64_t c = world_connect(w);
    client_create_topic(w, c, "a", 1);
    assert_int_equal(alter(w, c, "message.timestamp.type", 0, "LogAppendTime"), 0);
    struct client_producer p = CLIENT_PRODUCER_NONE;
    assert_int_equal(client_produce(w, c, "a", 0, &p, &record, 1).error, 0);
    struct wire_fetch_response *r = client_fetch(w, c, "a", 0, &(struct client_fetch){0});
    struct wire_batch batch;
    assert_int_equal(wire_batch_parse(r->responses[0].partitions[0].records, &batch, NULL), 0);
    assert_true(wire_batch_crc_ok(&batch));
    assert_true(batch.attributes & WIRE_BATCH_LOG_APPEND_TIME);
    assert_true(batch.max_timestamp > 1000000000000);
    assert_int_equal(client_list_offset(w, c, "a", 0, batch.max_timestamp), 0);
    assert_int_equal(client_list_offset(w, c, "a", 0, batch.max_timestamp + 1), -1);
    world_free(w);
}

/* A client that counts microseconds would keep its partition from ageing (LogValidator). */
static void test_time_far_ahead(void **state)
{
    (void)state;
    struct world *w = open_world(11);
    uint64_t c = world_connect(w);
    client_create_topic(w, c, "a", 1);
    for (int gzip = 0; gzip < 2; gzip++) {
        struct client_record record[3] = {
            {.value = SLICE_LIT("1")}, {.value = SLICE_LIT("2")}, {.value = SLICE_LIT("3")}};
        struct client_producer p = client_init_producer(w, c);
        p.codec = gzip ? WIRE_CODEC_GZIP : WIRE_CODEC_NONE;
        record[1].timestamp_ms = 1000 * world_now_ms(w);
        struct client_outcome out = client_produce(w, c, "a", 0, &p, record, 3);
        assert_int_equal(out.error, WIRE_E_INVALID_TIMESTAMP);
        assert_int_equal(out.record_errors_n, 1);
        assert_int_equal(out.record_error_index[0], 1);
        assert_non_null(strstr(out.message, "3600000 are allowed; times are in milliseconds"));
        p.sequence = 0; /* the refused batch used none up */
        record[1].timestamp_ms = world_now_ms(w) + 3599000;
        assert_int_equal(client_produce(w, c, "a", 0, &p, record, 3).error, 0);
    }
    assert_int_equal(client_list_offset(w, c, "a", 0, -1), 6);
    struct client_producer p = CLIENT_PRODUCER_NONE;
    struct client_record late = {.value = SLICE_LIT("x"),
                                 .timestamp_ms = world_now_ms(w) + 7200000};
    assert_int_equal(client_produce(w, c, "a", 0, &p, &late, 1).error, WIRE_E_INVALID_TIMESTAMP);
    assert_int_equal(alter(w, c, "message.timestamp.after.max.ms", 0, "8000000"), 0);
    assert_true(
        slice_eq_str(setting(w, c, "a", "message.timestamp.after.max.ms")->value, "8000000"));
    assert_int_equal(client_produce(w, c, "a", 0, &p, &late, 1).error, 0);
    assert_int_equal(alter(w, c, "message.timestamp.after.max.ms", 1, NULL), 0);
    assert_int_equal(alter(w, c, "message.timestamp.type", 0, "LogAppendTime"), 0);
    assert_int_equal(client_produce(w, c, "a", 0, &p, &late, 1).error, 0);
    world_free(w);
}

/* The record's 7 other bytes count too: attributes, two deltas, two lengths and a header count. */
static void test_decompressed_limit(void **state)
{
    static const char name[] = "max.decompressed.message.bytes";
    static const uint8_t zeros[994];
    (void)state;
    struct world *w = open_world(13);
    uint64_t c = world_connect(w);
    struct client_record record[2] = {{.value = {zeros, 993}}, {.value = {zeros, 994}}};
    struct client_producer plain = CLIENT_PRODUCER_NONE, gzip = CLIENT_PRODUCER_NONE;
    gzip.codec = WIRE_CODEC_GZIP;
    client_create_topic(w, c, "a", 1);
    assert_int_equal(alter(w, c, name, 0, "0"), WIRE_E_INVALID_CONFIG);
    assert_int_equal(alter(w, c, name, 0, "1000"), 0);
    assert_true(slice_eq_str(setting(w, c, "a", name)->value, "1000"));
    struct client_outcome out = client_produce(w, c, "a", 0, &gzip, record, 2);
    assert_int_equal(out.error, WIRE_E_INVALID_RECORD);
    assert_int_equal(out.record_errors_n, 1);
    assert_int_equal(out.record_error_index[0], 1);
    assert_non_null(strstr(out.message, "1001 bytes decompressed; at most 1000"));
    assert_int_equal(client_produce(w, c, "a", 0, &gzip, record + 1, 1).error,
                     WIRE_E_INVALID_RECORD);
    assert_int_equal(client_produce(w, c, "a", 0, &gzip, record, 1).error, 0);
    assert_int_equal(client_produce(w, c, "a", 0, &plain, record, 2).error, 0);
    assert_int_equal(alter(w, c, name, 1, NULL), 0);
    assert_int_equal(client_produce(w, c, "a", 0, &gzip, record, 2).error, 0);
    world_free(w);
}

static void test_delete_records(void **state)
{
    (void)state;
    struct world *w = open_world(7);
    uint64_t c = world_connect(w);
    client_create_topic(w, c, "a", 1);
    for (int i = 0; i < 5; i++)
        client_produce_text(w, c, "a", 0, "x");
    struct wire_delete_records_request req = wire_delete_records_request_default;
    struct wire_delete_records_request_topic t = wire_delete_records_request_topic_default;
    struct wire_delete_records_request_partition p[2] = {
        wire_delete_records_request_partition_default,
        wire_delete_records_request_partition_default};
    p[0].offset = 3;
    p[1].partition_index = 1;
    t.name = SLICE_LIT("a");
    t.partitions = p;
    t.partitions_n = 2;
    req.topics = &t;
    req.topics_n = 1;
    struct wire_delete_records_response *r = world_call(w, c, WIRE_DELETE_RECORDS, 2, &req);
    assert_int_equal(r->topics[0].partitions[0].error_code, 0);
    assert_int_equal(r->topics[0].partitions[0].low_watermark, 3);
    assert_int_equal(r->topics[0].partitions[1].error_code, WIRE_E_UNKNOWN_TOPIC_OR_PARTITION);
    world_crash(w); /* what was told holds */
    world_start(w, NULL);
    c = world_connect(w);
    assert_int_equal(client_list_offset(w, c, "a", 0, -2), 3);
    t.partitions_n = 1;
    p[0].offset = 9;
    r = world_call(w, c, WIRE_DELETE_RECORDS, 2, &req);
    assert_int_equal(r->topics[0].partitions[0].error_code, WIRE_E_OFFSET_OUT_OF_RANGE);
    p[0].offset = -1;
    r = world_call(w, c, WIRE_DELETE_RECORDS, 2, &req);
    assert_int_equal(r->topics[0].partitions[0].low_watermark, 5);
    world_free(w);
}

static void test_the_largest_timestamp_is_not_that_of_a_deleted_record(void **state)
{
    (void)state;
    const int64_t age_ms[] = {1, 900, 40, 700, 40};
    struct world *w = open_world(7);
    uint64_t c = world_connect(w);
    int64_t now_ms = world_now_ms(w);
    client_create_topic(w, c, "a", 1);
    for (size_t i = 0; i < 5; i++) {
        struct client_record record = {.value = SLICE_LIT("x"), .timestamp_ms = now_ms - age_ms[i]};
        client_produce(w, c, "a", 0, &CLIENT_PRODUCER_NONE, &record, 1);
    }
    assert_int_equal(client_list_offset(w, c, "a", 0, -3), 0);
    const int64_t start[] = {1, 3, 5}, newest[] = {2, 4, -1};
    for (size_t i = 0; i < 3; i++) {
        struct wire_delete_records_request_partition p = {.offset = start[i]};
        struct wire_delete_records_request_topic t = {
            .name = SLICE_LIT("a"), .partitions = &p, .partitions_n = 1};
        struct wire_delete_records_request req = {.topics = &t, .topics_n = 1};
        world_call(w, c, WIRE_DELETE_RECORDS, 2, &req);
        assert_int_equal(client_list_offset(w, c, "a", 0, -3), newest[i]);
    }
    world_free(w);
}

static void test_describe(void **state)
{
    (void)state;
    struct world *w = open_world(8);
    uint64_t c = world_connect(w);
    client_create_topic(w, c, "a", 3);
    client_create_topic(w, c, "b", 3);
    struct wire_describe_cluster_request cl = wire_describe_cluster_request_default;
    struct wire_describe_cluster_response *cr = world_call(w, c, WIRE_DESCRIBE_CLUSTER, 1, &cl);
    assert_int_equal(cr->brokers_n, 1);
    assert_int_equal(cr->controller_id, 1);
    assert_int_equal(cr->cluster_authorized_operations, INT32_MIN);
    cl.include_cluster_authorized_operations = true;
    cr = world_call(w, c, WIRE_DESCRIBE_CLUSTER, 1, &cl);
    assert_int_equal(cr->cluster_authorized_operations, 0x1fa0); /* as Kafka 4.3.1 without ACLs */
    cl.endpoint_type = 2;
    cr = world_call(w, c, WIRE_DESCRIBE_CLUSTER, 1, &cl);
    assert_int_equal(cr->error_code, WIRE_E_MISMATCHED_ENDPOINT_TYPE);
    /* Pages of two partitions: 2 + 1, 1 + ... */
    struct wire_describe_topic_partitions_request req =
        wire_describe_topic_partitions_request_default;
    struct wire_describe_topic_partitions_request_cursor cursor =
        wire_describe_topic_partitions_request_cursor_default;
    req.response_partition_limit = 2;
    int32_t seen = 0, pages = 0;
    for (;;) {
        struct wire_describe_topic_partitions_response *r =
            world_call(w, c, WIRE_DESCRIBE_TOPIC_PARTITIONS, 0, &req);
        int32_t here = 0;
        for (int32_t i = 0; i < r->topics_n; i++) {
            assert_int_equal(r->topics[i].error_code, 0);
            assert_int_equal(r->topics[i].topic_authorized_operations, 0xdf8);
            here += r->topics[i].partitions_n;
            for (int32_t p = 0; p < r->topics[i].partitions_n; p++) { /* lists, never null */
                assert_int_equal(r->topics[i].partitions[p].eligible_leader_replicas_n, 0);
                assert_int_equal(r->topics[i].partitions[p].last_known_elr_n, 0);
            }
        }
        assert_true(here <= 2);
        seen += here;
        pages++;
        if (!r->next_cursor)
            break;
        cursor.topic_name = r->next_cursor->topic_name;
        cursor.partition_index = r->next_cursor->partition_index;
        req.cursor = &cursor;
    }
    assert_int_equal(seen, 6);
    assert_int_equal(pages, 3);
    world_free(w);
}

/* What makes or deletes topics is refused in such numbers, and each refusal says of which topic it
 * is. That as many can be described as there are: tests/compat/kafka_python_roundtrip.py. */
static void test_too_many_topics(void **state)
{
    (void)state;
    enum { N = 1001 };
    struct world *w = open_world(14);
    uint64_t c = world_connect(w);
    static char text[N][8];
    struct wire_delete_topics_request_topic gone[N];
    struct wire_describe_configs_request_resource res[N];
    for (int i = 0; i < N; i++) {
        snprintf(text[i], sizeof text[i], "t%d", i);
        gone[i] = wire_delete_topics_request_topic_default;
        gone[i].name = slice_str(text[i]);
        res[i] = wire_describe_configs_request_resource_default;
        res[i].resource_type = 2;
        res[i].resource_name = slice_str(text[i]);
    }
    struct wire_delete_topics_request del = wire_delete_topics_request_default;
    del.topics = gone;
    del.topics_n = N;
    struct wire_delete_topics_response *d = world_call(w, c, WIRE_DELETE_TOPICS, 6, &del);
    assert_int_equal(d->responses_n, N);
    assert_int_equal(d->responses[N - 1].error_code, WIRE_E_INVALID_REQUEST);
    assert_non_null(d->responses[N - 1].error_message.p);
    assert_true(slice_eq(d->responses[N - 1].name, gone[N - 1].name));
    struct wire_describe_configs_request req = wire_describe_configs_request_default;
    req.resources = res;
    req.resources_n = N;
    struct wire_describe_configs_response *r = world_call(w, c, WIRE_DESCRIBE_CONFIGS, 4, &req);
    assert_int_equal(r->results[N - 1].error_code, WIRE_E_INVALID_REQUEST);
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_metadata),
        cmocka_unit_test(test_auto_creation),
        cmocka_unit_test(test_create_topics),
        cmocka_unit_test(test_delete_topics),
        cmocka_unit_test(test_create_partitions),
        cmocka_unit_test(test_configs),
        cmocka_unit_test(test_configs_of_tiering),
        cmocka_unit_test(test_validate_only),
        cmocka_unit_test(test_all_configs),
        cmocka_unit_test(test_config_lists),
        cmocka_unit_test(test_compacted_topic),
        cmocka_unit_test(test_log_append_time),
        cmocka_unit_test(test_delete_records),
        cmocka_unit_test(test_time_far_ahead),
        cmocka_unit_test(test_decompressed_limit),
        cmocka_unit_test(test_throttles),
        cmocka_unit_test(test_the_largest_timestamp_is_not_that_of_a_deleted_record),
        cmocka_unit_test(test_describe),
        cmocka_unit_test(test_configs_of_groups),
        cmocka_unit_test(test_too_many_topics),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
