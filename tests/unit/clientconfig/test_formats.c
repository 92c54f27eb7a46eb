/* Escapes and limits of each format, and where a login may go. The real clients read such files in
 * tests/system/tools/client_config*.py. */
#include "clientconfig/formats.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { MANY_NODES = 40 };

struct scene {
    struct connect_address address[MANY_NODES];
    struct connect_listener listener;
    struct connect_http registry[2];
    struct connect_description cluster;
    struct connect_client client;
};

static void make_scene(struct scene *s, const char *password)
{
    *s = (struct scene){
        .listener = {.name = "l", .security.tls = true, .address = s->address, .addresses_n = 1},
        .registry = {{.url = "http://a:1", .tls = true}, {.url = "http://b:1"}},
        .cluster = {.registry = s->registry, .registry_n = 2},
        .client = {.cluster = &s->cluster,
                   .listener = &s->listener,
                   .logs_in = true,
                   .user = "u",
                   .password = password}};
    for (size_t i = 0; i < MANY_NODES; i++)
        s->address[i].address = "broker.example.com:9093";
}

/* Whether the file, or else the error, has this text. */
static bool has(const struct scene *s, enum connect_format format, const char *text)
{
    struct bytes out = {0};
    struct err err = {0};
    struct arena a;
    arena_init(&a, 0);
    int rc = connect_format(&s->client, format, &a, &out, &err);
    bool found = strstr(rc ? err.msg : bytes_cstr(&out), text) != NULL;
    bytes_free(&out);
    arena_free(&a);
    return found;
}

static void test_java_escapes(void **state)
{
    struct scene s;
    (void)state;
    make_scene(&s, "\"\\${x}\t\xc3\xa9\xf0\x9f\x98\x80 ");
    assert_true(has(&s, CONNECT_JAVA,
                    "password=\"\\\\\"\\\\\\\\\\\\044{x}\\\\011\\u00e9\\ud83d\\ude00 \";\n"));
    assert_true(has(&s, CONNECT_JAVA, "info=u:\"\\\\${x}\\u0009\\u00e9\\ud83d\\ude00\\u0020\n"));
    assert_true(has(&s, CONNECT_SPRING, "info=u:\"\\\\$${writ.empty:}{x}"));
}

static void test_lines_without_escapes(void **state)
{
    char long_password[600] = {0};
    struct scene s;
    (void)state;
    make_scene(&s, "ends ");
    assert_true(has(&s, CONNECT_LIBRDKAFKA, "cannot hold the value of sasl.password"));
    assert_true(has(&s, CONNECT_JSON, "\"sasl.password\":\"ends \""));
    memset(long_password, 'x', sizeof long_password - 1);
    make_scene(&s, long_password);
    assert_true(has(&s, CONNECT_KCAT, "kcat cannot read a sasl.password"));
    assert_true(has(&s, CONNECT_LIBRDKAFKA, long_password));
    make_scene(&s, "p");
    s.listener.addresses_n = MANY_NODES;
    assert_true(has(&s, CONNECT_KCAT, ",broker.example.com:9093\nsecurity.protocol=SASL_SSL\n"));
}

static void test_no_login_goes_to_a_registry_without_tls(void **state)
{
    struct scene s;
    (void)state;
    make_scene(&s, "p");
    assert_true(has(&s, CONNECT_JAVA, "schema.registry.url=https://a:1\n"));
    assert_true(has(&s, CONNECT_JAVA, "basic.auth.user.info=u:p\n"));
    s.registry[0].tls = false;
    assert_true(has(&s, CONNECT_JAVA, "schema.registry.url=http://a:1,http://b:1\n"));
    assert_false(has(&s, CONNECT_JAVA, "basic.auth"));
    s.client.http_token = "t";
    assert_true(has(&s, CONNECT_JAVA, "basic.auth.user.info=token:t\n"));
}

static void test_short_timeouts(void **state)
{
    static const char *const lines[] = {
        [CONNECT_JAVA] = "\nrequest.timeout.ms=10000\n",
        [CONNECT_SPRING] = "\nspring.kafka.properties.request.timeout.ms=10000\n",
        [CONNECT_STREAMS] = "\nrequest.timeout.ms=10000\n",
        [CONNECT_WORKER] = "\nconsumer.request.timeout.ms=10000\nconsumer.fetch.max.bytes=",
        [CONNECT_LIBRDKAFKA] = "\nsocket.connection.setup.timeout.ms=10000\n",
        [CONNECT_KCAT] =
            "\nsocket.timeout.ms=10000\nfetch.max.bytes=16777216\nenable.idempotence=true\n",
        [CONNECT_JSON] = "\"producer\":{\"request_timeout_ms\":5000,\"enable_idempotence\":true}"};
    struct scene s;
    (void)state;
    make_scene(&s, "p");
    s.client.mechanism = CONNECT_OAUTHBEARER; /* with the most settings */
    s.client.token_endpoint = s.client.scope = s.client.authorities = "x";
    s.client.certificate_file = s.client.key_file = "x";
    s.client.partitioner = PARTITIONER_MURMUR2;
    s.registry[0].certificates = CONNECT_CERTIFICATES_REQUIRED;
    for (enum connect_format format = CONNECT_JAVA; format <= CONNECT_JSON; format++)
        assert_true(has(&s, format, lines[format]));
}

static void test_consumers_read_committed_records(void **state)
{
    struct scene s;
    (void)state;
    make_scene(&s, "p");
    assert_true(has(&s, CONNECT_JAVA, "\nisolation.level=read_committed\n"));
    assert_true(has(&s, CONNECT_STREAMS, "\nisolation.level=read_committed\n"));
    assert_true(has(&s, CONNECT_KCAT, "\nisolation.level=read_committed\n"));
    assert_true(has(&s, CONNECT_WORKER, "\nconsumer.isolation.level=read_committed\n"));
    assert_true(
        has(&s, CONNECT_SPRING, "\nspring.kafka.consumer.isolation-level=read_committed\n"));
    assert_true(has(&s, CONNECT_JSON, "\"isolation_level\":\"read_committed\",\"librdkafka\""));
    assert_true(has(&s, CONNECT_JSON, "8388608,\"isolation_level\":\"read_committed\"}"));
    /* It is librdkafka's default, and its share consumer rejects the setting. */
    assert_false(has(&s, CONNECT_LIBRDKAFKA, "\nisolation.level"));
    assert_false(has(&s, CONNECT_JSON, "isolation.level"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_short_timeouts),
        cmocka_unit_test(test_consumers_read_committed_records),
        cmocka_unit_test(test_java_escapes),
        cmocka_unit_test(test_lines_without_escapes),
        cmocka_unit_test(test_no_login_goes_to_a_registry_without_tls),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
