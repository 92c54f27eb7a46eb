/* Settings from the environment, the host name and the memory limit. */
#include "main/conf_key.h"
#include "main/conf_listener.h"
#include "main/conf_parts.h"

#include <ctype.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#define LIST(...) ((const char *[]){__VA_ARGS__, NULL})
#define CLUSTER   "AAAAAAAAAAAAAAAAAAAAAA"
#define NAMED     "WRIT_CLUSTER_SECRET_FILE=/s", "WRIT_CLUSTER_NODES=a.net, b.net:7000,[::1]"

static struct config c;
static struct err err;
static int64_t limit_bytes;

static int configure(const char *host_name, const char **variables, const char **flags)
{
    struct conf_host host = {.variable = getenv, .memory_limit_bytes = limit_bytes};
    char *argv[8];
    int argc = 0;
    (void)snprintf(host.name, sizeof host.name, "%s", host_name);
    assert_true(clearenv() == 0 && setenv("WRIT_DATA", "/d", 1) == 0);
    for (; *variables != NULL; variables++) {
        char name[80];
        (void)snprintf(name, sizeof name, "%.*s", (int)strcspn(*variables, "="), *variables);
        assert_int_equal(setenv(name, strchr(*variables, '=') + 1, 1), 0);
    }
    for (; flags != NULL && flags[argc] != NULL; argc++)
        memcpy(&argv[argc], &flags[argc], sizeof argv[argc]);
    conf_defaults(&c);
    int rc = conf_args(&c, argc, argv, &err);
    return rc != 0 ? rc : conf_settle(&c, &host, &err);
}

static void rejected(const char *host_name, const char **variables, const char *message)
{
    assert_int_equal(configure(host_name, variables, NULL), ERR_INVALID);
    if (strstr(err.msg, message) == NULL)
        fail_msg("%s", err.msg);
}

static void test_flags_and_the_file_win(void **state)
{
    static const char text[] = "rack: file\nlistener: [f=127.0.0.1:1]\nmetrics-login: off\n";
    char path[] = "/tmp/writ-config-XXXXXX";
    int fd = mkstemp(path);
    (void)state;
    assert_true(write(fd, text, strlen(text)) > 0 && close(fd) == 0);
    const char **variables =
        LIST("WRIT_RACK=env", "WRIT_LISTENER=a=127.0.0.1:1 login=plain,scram-sha-256; b=[::1]:2\n",
             "WRIT_METRICS_LOGIN=on", "WRIT_MEMORY=1GiB", "WRIT_LOG_LEVEL=", "WRIT_TOKEN=t",
             "WRIT_PORT=tcp://10.0.0.1:9092", "WRIT_KAFKA_PORT=tcp://10.0.0.1:9092");
    assert_int_equal(configure("h", variables, NULL), 0);
    assert_string_equal(c.listener, "a=127.0.0.1:1 login=plain,scram-sha-256\nb=[::1]:2\n");
    assert_string_equal(c.log_level, "info");
    assert_true(c.metrics_login && c.memory_bytes == 1 << 30 && strcmp(c.rack, "env") == 0);
    assert_int_equal(configure("h", variables, LIST("--config", path, "--memory=128MiB")), 0);
    assert_string_equal(c.listener, "f=127.0.0.1:1\n");
    assert_true(!c.metrics_login && c.memory_bytes == 128 << 20 && strcmp(c.rack, "file") == 0);
    assert_int_equal(unlink(path), 0);
    rejected("h", LIST("WRIT_MEMORY=much"), "WRIT_MEMORY: memory: \"much\"");
}

/* Also covers keys that are added later. */
static void test_an_invalid_variable_stops_the_node(void **state)
{
    static char variable[20100];
    (void)state;
    for (size_t i = 0; i < conf_keys_n; i++) {
        const char *key = conf_keys[i].key;
        if (key == NULL || strcmp(key, "data") == 0)
            continue;
        size_t n = (size_t)snprintf(variable, sizeof variable, "WRIT_%s=", key);
        for (size_t k = 0; k < n; k++)
            variable[k] = (char)(variable[k] == '-' ? '_' : toupper(variable[k]));
        memset(variable + n, 'x', sizeof variable - n - 1);
        if (configure("h", LIST(variable), LIST("--data=/none")) != ERR_INVALID)
            fail_msg("%s", key);
    }
    assert_int_equal(configure("h", LIST("WRIT_MEMORY=16MiB"), LIST("--data=/none")), ERR_INVALID);
    assert_int_equal(
        configure("h",
                  LIST("WRIT_PORT=tcp://10.0.0.1:9092", "WRIT_SERVICE_HOST=10.0.0.1",
                       "WRIT_ADMIN_PORT_9192_TCP_ADDR=10.0.0.1", "WRIT_NODES_SERVICE_PORT=9092",
                       "WRIT_SERVER=http://a", "WRIT_TOKEN=t", "WRIT_CA=/c"),
                  NULL),
        0);
}

static void test_removed_settings(void **state)
{
    char data[] = "/tmp/writ-config-XXXXXX", path[64];
    (void)state;
    assert_int_equal(
        configure("h", LIST("WRIT_EDITION=2027", "WRIT_JOIN_ROLE=administrator"), NULL), 0);
    assert_int_equal(configure("h", LIST("WRIT_EDITION=", "WRIT_JOIN_ROLE="), NULL), 0);
    rejected("h", LIST("WRIT_EDITION=none"), "WRIT_EDITION: edition: \"none\" is no longer");
    rejected("h", LIST("WRIT_JOIN_ROLE=operator"), "remove the setting");
    assert_int_equal(configure("h", LIST("WRIT_RACK=r"), LIST("--edition=2027")), ERR_INVALID);
    assert_non_null(strstr(err.msg, "unknown key edition"));

    (void)snprintf(path, sizeof path, "%s/node.json", mkdtemp(data));
    FILE *f = fopen(path, "w");
    assert_true(f != NULL && fputs("{\"format\":1,\"node\":2,\"cluster_id\":\"" CLUSTER "\","
                                   "\"incarnation\":\"0123456789abcdef0123456789abcdef\"}",
                                   f) > 0);
    assert_int_equal(fclose(f), 0);
    struct bytes warnings = {0};
    assert_int_equal(configure("h", LIST("WRIT_JOIN_ROLE=operator"), LIST("--data", data)), 0);
    conf_warnings(&c, &warnings);
    assert_non_null(strstr(bytes_cstr(&warnings), "only administrators"));
    bytes_free(&warnings);
    assert_true(unlink(path) == 0 && rmdir(data) == 0);
}

#define TLS "WRIT_TLS_CERTIFICATE=/c", "WRIT_TLS_KEY=/k", "WRIT_TLS_CLIENT_CA=/a"

static void test_which_listeners_are_open(void **state)
{
    const struct {
        const char **variables;
        bool is_open, is_open_with_access_control;
    } cases[] = {
        {LIST("WRIT_RACK=r"), false, false},
        {LIST("WRIT_KAFKA_LISTEN=localhost:1", "WRIT_ADMIN_LISTEN=[::1]:2",
              "WRIT_LISTENER=l=127.9.0.1:3", "WRIT_EVENTS_LISTEN=127.0.0.1:4 anonymous=on"),
         false, false},
        {LIST("WRIT_ADVERTISE_HOST=127.0.0.1"), true, true},
        {LIST("WRIT_ADVERTISE_HOST=h", "WRIT_OPEN=on"), false, false},
        {LIST("WRIT_KAFKA_LISTEN=broker:1"), true, true},
        {LIST("WRIT_KAFKA_LISTEN=127.0.0.1.example.com:1"), true, true},
        {LIST("WRIT_KAFKA_LISTEN=0:1"), true, true},
        {LIST("WRIT_LISTENER=a=192.0.2.1:1 login=plain"), false, false},
        {LIST("WRIT_LISTENER=a=192.0.2.1:1 login=plain;b=192.0.2.1:2 tls=on", TLS), true, true},
        {LIST("WRIT_LISTENER=a=192.0.2.1:1 tls=on certificates=required", TLS), false, false},
        {LIST("WRIT_LISTENER=a=192.0.2.1:1 tls=on certificates=optional", TLS), true, false},
        {LIST("WRIT_EVENTS_LISTEN=[::]:1"), false, false},
        {LIST("WRIT_EVENTS_LISTEN=[::]:1 anonymous=on"), true, true},
        {LIST("WRIT_ADMIN_LISTEN=*:1"), true, false},
        {LIST("WRIT_ADMIN_LISTEN=*:1", "WRIT_ADMIN_TLS=on", "WRIT_ADMIN_CERTIFICATES=required",
              TLS),
         false, false},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_int_equal(configure("h", cases[i].variables, NULL), 0);
        if ((conf_check_closed(&c, false, &err) != 0) != cases[i].is_open ||
            (conf_check_closed(&c, true, &err) != 0) != cases[i].is_open_with_access_control)
            fail_msg("%s", cases[i].variables[0]);
    }
}

/* A key must not get the name of a variable of the commands, or of one that Kubernetes injects. */
static void test_no_key_takes_a_reserved_name(void **state)
{
    const char **taken = LIST("ca", "token", "server", "context", "client-certificate",
                              "client-key-password-file", "binary", "port");
    (void)state;
    for (size_t i = 0; i < conf_keys_n; i++) {
        const char *key = conf_keys[i].key;
        for (size_t k = 0; key != NULL && taken[k] != NULL; k++)
            assert_string_not_equal(key, taken[k]);
        assert_true(key == NULL || (!strstr(key, "-port") && !strstr(key, "service-host")));
    }
}

static void test_ordinal(void **state)
{
    (void)state;
    assert_int_equal(configure("shop-2-writ-10.a-1", LIST("WRIT_NODE_FROM_HOSTNAME=on"), NULL), 0);
    assert_int_equal(c.node, 11);
    assert_int_equal(configure("h", LIST("WRIT_NODE_FROM_HOSTNAME=on", "WRIT_NODE=5"), NULL), 0);
    assert_int_equal(c.node, 5);
    rejected("3f2a91", LIST("WRIT_NODE_FROM_HOSTNAME=on"), "does not end in");
    rejected("a-99999999999", LIST("WRIT_NODE_FROM_HOSTNAME=on"), "does not end in");
}

static void test_named_nodes(void **state)
{
    static struct discovery_config d;
    (void)state;
    assert_int_equal(configure("B", LIST(NAMED), NULL), 0);
    conf_discovery(&c, &d);
    assert_true(!d.may_form && d.refusal.code == ERR_CONFLICT);
    assert_int_equal(configure("B", LIST(NAMED, "WRIT_OPEN=on"), NULL), 0);
    conf_discovery(&c, &d);
    assert_true(d.node == 2 && d.named_n == 3 && d.voters_n == 3 && d.may_form);
    assert_true(d.listen.port == 7000 && d.named[0].port == 9592);
    assert_string_equal(d.named[2].host, "::1");
    assert_string_equal(d.peer_address, "b.net:9292");
    assert_string_equal(c.kafka_listen, "*:9092");
    assert_string_equal(c.replica_advertise, "b.net:9392");
    assert_int_equal(configure("a", LIST(NAMED, "WRIT_CLUSTER_ID=x"), NULL), 0);
    conf_discovery(&c, &d);
    assert_true(!d.may_form && d.refusal.code == 0);
    rejected("ab", LIST(NAMED), "set node or node-from-hostname");
    rejected("d", LIST(NAMED, "WRIT_NODE=4"), "set advertise-host");
    rejected("a", LIST(NAMED, "WRIT_BUNDLE=/b"), "cannot be combined");
    rejected("a", LIST(NAMED, "WRIT_INITIAL_VOTERS=2"), "1, 3, 5 or 7");
    rejected("a", LIST(NAMED, "WRIT_FORM_CLUSTER=never"), "is not on, off, restore or standby");
    rejected("a", LIST(NAMED, "WRIT_CLUSTER_NODES=a,A:9592"), "appears twice");
    rejected("a", LIST(NAMED, "WRIT_CLUSTER_NODES=http://a"), "is not HOST");
    rejected("a", LIST("WRIT_CLUSTER_NODES=a"), "must be set together");
}

static void test_advertise_host(void **state)
{
    (void)state;
    assert_int_equal(configure("h",
                               LIST("WRIT_ADVERTISE_HOST=x", "WRIT_KAFKA_LISTEN=0.0.0.0:1",
                                    "WRIT_ADMIN_LISTEN=127.0.0.1:2", "WRIT_LISTENER=l=*:3"),
                               NULL),
                     0);
    assert_string_equal(c.kafka_advertise, "x:1");
    assert_string_equal(c.admin_listen, "127.0.0.1:2");
    assert_true(*c.admin_advertise == '\0' && *c.peer_listen == '\0');
    struct conf_listener l[CONF_LISTENERS_MAX];
    assert_int_equal(conf_listeners(&c, l, &(size_t){0}, &err), 0);
    assert_string_equal(l[0].advertise, "x:3");
    rejected("h", LIST("WRIT_ADVERTISE_HOST=x:9092"), "without a port");
}

static void test_budgets_follow_the_memory_limit(void **state)
{
    (void)state;
    for (limit_bytes = 1; limit_bytes < INT64_C(1) << 40; limit_bytes *= 2) {
        assert_int_equal(configure("h", LIST("WRIT_RACK=r"), NULL), 0);
        assert_true(c.once_memory_bytes == 256 << 20 && c.replay_memory_bytes == 64 << 20);
        assert_int_equal(configure("h", LIST("WRIT_MEMORY_FROM_CGROUP=on"), NULL), 0);
        int64_t sum = c.memory_bytes + c.replay_memory_bytes + c.once_memory_bytes +
                      c.compaction_memory_bytes;
        assert_true(limit_bytes < 256 << 20 || sum < limit_bytes / 4 * 3);
        assert_true((c.once_memory_bytes == 256 << 20) == (limit_bytes >= 1 << 30));
    }
    limit_bytes = 256 << 20;
    assert_int_equal(configure("h", LIST("WRIT_ONCE_MEMORY=256MiB", "WRIT_REQUEST_MAX=64MiB"),
                               LIST("--memory-from-cgroup=on")),
                     0);
    assert_true(c.once_memory_bytes == 256 << 20 && c.memory_bytes == 128 << 20);
    assert_int_equal(c.replay_memory_bytes, 16 << 20);
    limit_bytes = 0;
}

static void test_settings_fit_into_memory_limit(void **state)
{
    (void)state;
    assert_int_equal(configure("h", LIST("WRIT_MEMORY_LIMIT=512MiB"), NULL), 0);
    assert_true(c.memory_bytes == 64 << 20 && c.max_connections == 10000);
    assert_int_equal(configure("h", LIST("WRIT_MEMORY_LIMIT=512MiB"), LIST("--memory=100MiB")), 0);
    assert_int_equal(c.memory_bytes, 100 << 20);
    assert_int_equal(
        configure("h", LIST("WRIT_RACK=r"), LIST("--memory-limit=512MiB", "--memory=1GiB")),
        ERR_INVALID);
    assert_non_null(strstr(err.msg, "memory-limit must be at least"));
}

static void test_the_tier_cache_follows_memory(void **state)
{
    (void)state;
    assert_int_equal(configure("h", LIST("WRIT_RACK=r"), NULL), 0);
    assert_int_equal(c.tier_cache_bytes, 256 << 20);
    assert_int_equal(configure("h", LIST("WRIT_MEMORY=256MiB"), NULL), 0);
    assert_int_equal(c.tier_cache_bytes, 64 << 20);
    assert_int_equal(configure("h", LIST("WRIT_MEMORY=8MiB", "WRIT_REQUEST_MAX=1MiB"), NULL), 0);
    assert_int_equal(c.tier_cache_bytes, 8 << 20);
    assert_int_equal(configure("h", LIST("WRIT_MEMORY=256MiB"), LIST("--tier-cache=1GiB")), 0);
    assert_int_equal(c.tier_cache_bytes, 1 << 30);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_flags_and_the_file_win),
        cmocka_unit_test(test_settings_fit_into_memory_limit),
        cmocka_unit_test(test_the_tier_cache_follows_memory),
        cmocka_unit_test(test_no_key_takes_a_reserved_name),
        cmocka_unit_test(test_an_invalid_variable_stops_the_node),
        cmocka_unit_test(test_removed_settings),
        cmocka_unit_test(test_which_listeners_are_open),
        cmocka_unit_test(test_ordinal),
        cmocka_unit_test(test_named_nodes),
        cmocka_unit_test(test_advertise_host),
        cmocka_unit_test(test_budgets_follow_the_memory_limit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
