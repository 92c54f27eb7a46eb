/* The configuration table, its file, its flags, and the documents made from it. */
#include "main/conf.h"
#include "main/conf_key.h"
#include "main/conf_listener.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

static const char *source_dir = ".";

static int load(struct config *c, const char *text, struct err *err)
{
    char path[] = "/tmp/writ-config-XXXXXX";
    int fd = mkstemp(path);
    assert_int_equal(write(fd, text, strlen(text)), (ssize_t)strlen(text));
    close(fd);
    conf_defaults(c);
    int rc = conf_load(c, path, err);
    unlink(path);
    return rc;
}

static void test_defaults(void **state)
{
    (void)state;
    struct config c;
    struct err err;
    conf_defaults(&c);
    assert_int_equal(c.node, 0);
    assert_true(c.governance);
    assert_int_equal(c.segment_bytes, 1 << 30);
    assert_int_equal(c.idle_timeout_ms, 600000);
    assert_string_equal(c.kafka_listen, "127.0.0.1:9092");
    assert_int_equal(conf_check(&c, &err), ERR_INVALID); /* data is missing */
    strcpy(c.data, "/x");
    assert_int_equal(conf_check(&c, &err), 0);
}

static void test_file(void **state)
{
    (void)state;
    struct config c;
    struct err err;
    assert_int_equal(load(&c,
                          "# comment\ndata: /d\ngovernance: off\nmemory: 64MiB\n\nnode: 7\n"
                          "kafka-listen: \"[::1]:9092\"\nidle-timeout: 5m\nrebalance-after: 0\n",
                          &err),
                     0);
    assert_string_equal(c.data, "/d");
    assert_false(c.governance || c.governance_optional);
    assert_int_equal(conf_set(&c, SLICE_LIT("governance"), SLICE_LIT("optional"), &err), 0);
    assert_true(!c.governance && c.governance_optional);
    assert_int_equal(c.memory_bytes, 64 << 20);
    assert_int_equal(c.node, 7);
    assert_int_equal(c.idle_timeout_ms, 300000);
    assert_int_equal(c.rebalance_ms, 0);
    /* Addresses that are a list and a reference to YAML. */
    assert_int_equal(load(&c,
                          "kafka-listen: [::1]:9092\nadmin-listen:   *:9192 # all\r\n"
                          "peer-listen: [fe80::1%eth0]:9292",
                          &err),
                     0);
    assert_string_equal(c.kafka_listen, "[::1]:9092");
    assert_string_equal(c.admin_listen, "*:9192");
    assert_string_equal(c.peer_listen, "[fe80::1%eth0]:9292");
    assert_int_equal(load(&c, "", &err), 0);
    assert_int_equal(load(&c, "# nothing\n", &err), 0);
}

static void test_bad_files(void **state)
{
    (void)state;
    static const struct {
        const char *text, *message;
    } bad[] = {
        {"data: /d\nmemroy: 1GiB\n", ":2: unknown key memroy; did you mean memory?"},
        {"memory: lots\n", ":1: memory: \"lots\" is not a size"},
        {"memory: 1KiB\n", "out of range"},
        {"node: 0\n", "out of range"},
        {"node: 1x\n", "not a whole number"},
        {"idle-timeout: 5\n", "not a duration"},
        {"governance: maybe\n", "neither on, optional nor off"},
        {"kafka-listen: localhost\n", "not host:port"},
        {"kafka-listen: ::1:9092\n", "not host:port"},
        {"kafka-listen: a:99999\n", "not host:port"},
        {"kafka-listen: \"\"\n", "empty"},
        {"node: 1\nnode: 2\n", ":2: this key appears twice: node"},
        {"node: [1]\n", "not a list"},
        {"node: {a: 1}\n", "not a list or a mapping"},
        {"- node\n", "lines of key: value"},
        {"just text\n", "lines of key: value"},
        {"node: 1\n---\nnode: 2\n", "one document"},
        {"node: \"1\n", ":"},
        {"\tnode: 1\n", ":1:"},
    };
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        struct config c;
        struct err err = {0};
        assert_true(load(&c, bad[i].text, &err) < 0);
        if (!strstr(err.msg, bad[i].message))
            fail_msg("for %s: %s", bad[i].text, err.msg);
    }
    struct config c;
    struct err err;
    conf_defaults(&c);
    assert_int_equal(conf_load(&c, "/nowhere/writ.conf", &err), ERR_IO);
}

static void test_all_errors_at_once(void **state)
{
    (void)state;
    char path[] = "/tmp/writ-config-XXXXXX";
    static const char text[] = "memroy: 1GiB\nmemory: lots\nrequest-max: 1GiB\nnode: [1, {a: 2}]\n"
                               "log-level: loud\nnode: 3\nkafka-listen: 0.0.0.0:9092\n";
    int fd = mkstemp(path);
    assert_int_equal(write(fd, text, strlen(text)), (ssize_t)strlen(text));
    close(fd);
    struct bytes problems = {0}, warnings = {0};
    size_t n = conf_examine(path, &problems, &warnings);
    static const char *const want[] = {":1: unknown key memroy",    ":2: memory: \"lots\"",
                                       ":4: a value must be plain", ":6: this key appears twice",
                                       "data: a data directory",    "log-level: \"loud\"",
                                       "set kafka-advertise to"};
    for (size_t i = 0; i < sizeof want / sizeof *want; i++)
        if (!strstr(bytes_cstr(&problems), want[i]))
            fail_msg("%s is missing in\n%s", want[i], bytes_cstr(&problems));
    assert_int_equal(n, sizeof want / sizeof *want); /* nothing of request-max: memory is unknown */
    bytes_clear(&problems);
    assert_int_equal(conf_examine("/nowhere/writ.conf", &problems, &warnings), 1);
    assert_int_equal(warnings.n, 0);
    bytes_free(&problems);
    unlink(path);
}

static void test_flags(void **state)
{
    (void)state;
    struct config c;
    struct err err;
    char path[] = "/tmp/writ-config-XXXXXX";
    int fd = mkstemp(path);
    assert_int_equal(write(fd, "node: 3\nmemory: 64MiB\nnew-cluster: on\n", 38), 38);
    close(fd);
    char *argv[] = {"--memory=100MiB", "--config", path, "--data", "/d"};
    conf_defaults(&c);
    assert_int_equal(conf_args(&c, 5, argv, &err), 0);
    assert_int_equal(c.node, 3);
    assert_int_equal(c.memory_bytes, 100 << 20); /* a flag beats the file wherever it stands */
    assert_string_equal(c.data, "/d");
    assert_false(c.new_cluster); /* only the flag counts */
    unlink(path);
    char *switches[] = {"--new-cluster", "--governance", "--data", "/d", "--journal-direct"};
    conf_defaults(&c);
    c.governance = c.journal_direct = false;
    assert_int_equal(conf_args(&c, 5, switches, &err), 0);
    assert_true(c.new_cluster && c.governance && c.journal_direct);
    char *wrong[][2] = {{"--data", NULL}, {"data", "/d"}, {"--dta", "/d"}, {"--node", "x"}};
    static const char *const message[] = {"needs a value", "unexpected argument",
                                          "did you mean data", "--node"};
    for (int i = 0; i < 4; i++) {
        assert_true(conf_args(&c, wrong[i][1] ? 2 : 1, wrong[i], &err) < 0);
        assert_non_null(strstr(err.msg, message[i]));
    }
}

static void test_check(void **state)
{
    (void)state;
    static const struct {
        const char *key, *value, *message;
    } bad[] = {
        {"join", "http://a:1", "must be set together"},
        {"join-token", "t", "must be set together"},
        {"catalogue-lease", "900ms", "at least 1s, or twice liveness-timeout"},
        {"log-level", "loud", "log-level"},
        {"memory", "8MiB", "half of memory"},
        {"journal-total", "64MiB", "four times"},
        {"journal-group", "32MiB", "half of journal-file"},
        {"kafka-listen", "0.0.0.0:9092", "set kafka-advertise to"},
        {"peer-listen", "[::]:9292", "set peer-advertise to"},
        {"replica-listen", "0.0.0.0:9392", "set replica-advertise to"},
    };
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        struct config c;
        struct err err;
        conf_defaults(&c);
        strcpy(c.data, "/d");
        assert_int_equal(conf_set(&c, slice_str(bad[i].key), slice_str(bad[i].value), &err), 0);
        assert_true(conf_check(&c, &err) < 0);
        if (!strstr(err.msg, bad[i].message))
            fail_msg("for %s: %s", bad[i].value, err.msg);
    }
    struct config c;
    struct err err;
    static const char *const told[][3] = {
        {"peer-listen", "peer-advertise", "0.0.0.0:9292"},
        {"replica-listen", "replica-advertise", "*:9392"},
        {"admin-listen", "admin-advertise", "[::]:9192"},
    };
    for (size_t i = 0; i < sizeof told / sizeof *told; i++) { /* by nodes of one machine */
        conf_defaults(&c);
        strcpy(c.data, "/d");
        for (int key = 0; key < 2; key++)
            assert_int_equal(conf_set(&c, slice_str(told[i][key]), slice_str(told[i][2]), &err), 0);
        if (conf_check(&c, &err) < 0)
            fail_msg("%s %s: %s", told[i][1], told[i][2], err.msg);
    }
    conf_defaults(&c);
    strcpy(c.data, "/d");
    strcpy(c.join, "http://127.0.0.1:9192");
    strcpy(c.join_token, "t");
    assert_true(conf_check(&c, &err) < 0);
    assert_non_null(strstr(err.msg, "peer-listen"));
    strcpy(c.peer_listen, "127.0.0.1:0");
    assert_true(conf_check(&c, &err) < 0);
    strcpy(c.peer_listen, "127.0.0.1:9292");
    assert_int_equal(conf_check(&c, &err), 0);
    strcpy(c.bundle, "b");
    assert_int_equal(conf_check(&c, &err), 0); /* join takes precedence over bundle */
}

/* Release 0.1.0 ran with all of these. */
static void test_wildcard_addresses_get_a_warning(void **state)
{
    (void)state;
    static const char *const keys[] = {"kafka-advertise", "peer-advertise", "replica-advertise",
                                       "admin-advertise", "kafka-listen",   "peer-listen",
                                       "replica-listen"};
    static const char *const addresses[] = {"0.0.0.0:9092",
                                            "[::]:9092",
                                            "*:9092",
                                            "0:9092",
                                            "0x0.0:9092",
                                            "[::0]:9092",
                                            "[0:0::0.0.0.0]:9092",
                                            "[::ffff:0.0.0.0]:9092",
                                            "127.0.0.1:9092"};
    enum { ADDRESSES = sizeof addresses / sizeof *addresses, USUAL_SPELLINGS = 2 };
    for (size_t k = 0; k < sizeof keys / sizeof *keys; k++) {
        for (size_t i = strstr(keys[k], "listen") ? USUAL_SPELLINGS : 0; i < ADDRESSES; i++) {
            struct config c;
            struct err err;
            struct bytes text = {0};
            conf_defaults(&c);
            strcpy(c.data, "/d");
            assert_int_equal(conf_set(&c, slice_str(keys[k]), slice_str(addresses[i]), &err), 0);
            assert_int_equal(conf_check(&c, &err), 0);
            conf_warnings(&c, &text);
            if (i == ADDRESSES - 1) {
                assert_int_equal(text.n, 0);
            } else {
                assert_memory_equal(bytes_cstr(&text), keys[k], strlen(keys[k]));
                assert_non_null(strstr(bytes_cstr(&text), addresses[i]));
            }
            bytes_free(&text);
        }
    }
}

static void set_all(struct config *c, const char *text)
{
    struct err err;
    if (load(c, text, &err) < 0)
        fail_msg("%s", err.msg);
    strcpy(c->data, "/d");
}

static void test_listeners(void **state)
{
    (void)state;
    struct config c;
    struct err err;
    struct conf_listener l[CONF_LISTENERS_MAX];
    size_t n;
    set_all(&c, "listener:\n"
                "  - in=127.0.0.1:0\n"
                "  - out=0.0.0.0:9093  advertise=b.example:19093 tls=on certificates=optional "
                "login=plain,scram-sha-256\n"
                "tls-certificate: c\ntls-key: k\ntls-client-ca: a\nkafka-listen: off\n");
    assert_int_equal(conf_check(&c, &err), 0);
    assert_int_equal(conf_listeners(&c, l, &n, &err), 0);
    assert_int_equal(n, 2);
    assert_string_equal(l[0].advertise, "127.0.0.1:0");
    assert_string_equal(l[1].name, "out");
    assert_string_equal(l[1].advertise, "b.example:19093");
    assert_true(l[1].tls && l[1].certificates == CERTIFICATES_OPTIONAL);
    assert_int_equal(l[1].logins, LOGIN_PLAIN | LOGIN_SCRAM_SHA_256);
    /* Flags take the place of the file's list. */
    char *argv[] = {"--listener", "a=a:1", "--listener=b=b:2", "--kafka-listen", "a:3"};
    assert_int_equal(conf_args(&c, 5, argv, &err), 0);
    assert_string_equal(c.listener, "a=a:1\nb=b:2\n");
    static const char *const bad[][2] = {
        {"x=a:1 tls=on", "tls-certificate"},
        {"x=a:1 certificates=optional", "need tls=on"},
        {"x=a:1 certificates=maybe", "none, optional or required"},
        {"x=a:1 login=md5", "\"md5\" is not a login"},
        {"x=a:1 login=", "no mechanism is given"},
        {"x=a:1 colour=red", "advertise, tls, certificates, login or after-handover"},
        {"x=a:1 after-handover=on", "after-handover must be auto, serve or refuse"},
        {"x=0.0.0.0:1", "clients cannot connect"},
        {"kafka=a:1", "a name has"},
        {"a:1", "a name has"},
        {"x=a", "not host:port"},
        {"x=a:1\n  - x=a:2", "is used twice"},
    };
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        char text[256];
        snprintf(text, sizeof text, "listener:\n  - %s\n", bad[i][0]);
        set_all(&c, text);
        assert_true(conf_check(&c, &err) < 0);
        if (!strstr(err.msg, bad[i][1]))
            fail_msg("for %s: %s", bad[i][0], err.msg);
    }
    static const char *const refused[] = {
        "kafka-listen: off\n",
        "tls-client-crl: l\n",
        "admin-tls: maybe\n",
        "admin-tls: on\n",
        "admin-certificates: optional\n",
        "admin-tls: on\ntls-certificate: c\ntls-key: k\nadmin-certificates: some\n",
        "admin-tls: on\ntls-certificate: c\ntls-key: k\nadmin-certificates: optional\n",
        ("admin-tls: optional\ntls-certificate: c\ntls-key: k\ntls-client-ca: a\n"
         "admin-certificates: required\n"),
    };
    for (size_t i = 0; i < sizeof refused / sizeof *refused; i++) {
        set_all(&c, refused[i]);
        assert_true(conf_check(&c, &err) < 0);
    }
    set_all(&c, "admin-tls: optional\ntls-certificate: c\ntls-key: k\n");
    assert_int_equal(conf_check(&c, &err), 0);
    set_all(&c, "admin-tls: on\ntls-certificate: c\ntls-key: k\ntls-client-ca: a\n"
                "admin-certificates: required\n");
    assert_int_equal(conf_check(&c, &err), 0);
}

static void same_as_file(const char *name, struct bytes *want)
{
    char path[4096];
    snprintf(path, sizeof path, "%s/%s", source_dir, name);
    struct bytes got = {0};
    FILE *f = fopen(path, "r");
    if (!f)
        fail_msg("%s is missing", path);
    char chunk[4096];
    for (size_t n; (n = fread(chunk, 1, sizeof chunk, f));)
        bytes_add(&got, chunk, n);
    fclose(f);
    if (!slice_eq(bytes_slice(&got), bytes_slice(want)))
        fail_msg("%s is out of date: write it anew with writ check-config --print", name);
    bytes_free(&got);
    bytes_free(want);
}

static void test_documents_are_up_to_date(void **state)
{
    (void)state;
    struct bytes text = {0};
    conf_markdown(CONF_PAGE_ALL, &text);
    same_as_file("docs/reference/configuration.md", &text);
    conf_sample(&text);
    same_as_file("deploy/writ.conf.sample", &text);
}

/* The sample file is a configuration that works, and it names each key. */
static void test_sample_loads(void **state)
{
    (void)state;
    struct config c;
    struct err err;
    struct bytes text = {0};
    conf_sample(&text);
    assert_int_equal(load(&c, bytes_cstr(&text), &err), 0);
    assert_int_equal(conf_check(&c, &err), 0);
    bytes_clear(&text);
    conf_help(&text);
    for (size_t i = 0; i < conf_keys_n; i++)
        if (conf_keys[i].key)
            assert_non_null(strstr(bytes_cstr(&text), conf_keys[i].key));
    bytes_free(&text);
}

int main(int argc, char **argv)
{
    if (argc > 1)
        source_dir = argv[1];
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_defaults),
        cmocka_unit_test(test_file),
        cmocka_unit_test(test_bad_files),
        cmocka_unit_test(test_all_errors_at_once),
        cmocka_unit_test(test_flags),
        cmocka_unit_test(test_check),
        cmocka_unit_test(test_wildcard_addresses_get_a_warning),
        cmocka_unit_test(test_listeners),
        cmocka_unit_test(test_documents_are_up_to_date),
        cmocka_unit_test(test_sample_loads),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
