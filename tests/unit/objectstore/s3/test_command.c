/* Credentials from a command: its output, its failures, and when it runs again. */
#include "objectstore/s3/credential_sources.h"
#include "objectstore/s3/credentials.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#define KEYS "\"Version\":1,\"AccessKeyId\":\"a\",\"SecretAccessKey\":\"hunter2\""

enum { HOUR_MS = 3600000, PATIENCE_MS = 120000 };

static void test_results_of_commands(void **state)
{
    static const struct {
        const char *command, *says; /* NULL: it succeeds */
    } cases[] = {
        {"echo '{" KEYS "}'", NULL},
        {"cat; echo '{" KEYS ",\"SessionToken\":null,\"Expiration\":null}'", NULL},
        {"echo '{" KEYS ",\"Expiration\":\"2030-01-01T00:00:00.123456+00:00\"}'", NULL},
        {"echo '{" KEYS ",\"Expiration\":\"hunter2\"}'", "Expiration"},
        {"echo '{" KEYS ",\"SessionToken\":\"a\\u000db\"}'", "control character"},
        {"echo '{\"Version\":2}'", "Version"},
        {"echo '{\"Version\":1,\"AccessKeyId\":\"hunter2\"}'", "lacks"},
        {"echo hunter2", "not a JSON object"},
        {"true", "not a JSON object"},
        {"echo '{" KEYS "}'; echo hunter2 >&2; exit 3", "status 3"},
        {"/absent/hunter2", "not found"},
        {"kill -9 $$", "signal 9"},
        {"yes hunter2", "more than"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct s3_keys keys = {0};
        struct err err = {0};
        int rc = s3_command_run(cases[i].command, PATIENCE_MS, NULL, NULL, &keys, &err);
        if (cases[i].says == NULL ? rc != 0 : rc != ERR_DENIED || !strstr(err.msg, cases[i].says))
            fail_msg("case %zu: %s", i, err.msg);
        assert_null(strstr(err.msg, "hunter2"));
        assert_string_equal(keys.secret_key != NULL ? keys.secret_key : "",
                            rc == 0 ? "hunter2" : "");
        s3_keys_clear(&keys);
    }
}

static bool always(void *arg)
{
    (void)arg;
    return true;
}

static void test_a_command_that_hangs(void **state)
{
    struct s3_keys keys = {0};
    struct err err;
    (void)state;
    assert_int_equal(s3_command_run("sleep 900 | cat", 50, NULL, NULL, &keys, &err),
                     ERR_UNAVAILABLE);
    assert_non_null(strstr(err.msg, "has not finished within"));
    assert_int_equal(s3_command_run("sleep 900", HOUR_MS, always, NULL, &keys, &err),
                     ERR_UNAVAILABLE);
}

static void publish(const char *path, const char *token, const char *expiration)
{
    FILE *f = fopen(path, "w");
    assert_non_null(f);
    (void)fprintf(f, "{" KEYS ",\"SessionToken\":\"%s\",\"Expiration\":%s}", token, expiration);
    assert_int_equal(fclose(f), 0);
}

static void expect_token(struct s3_credentials *c, int64_t now_ms, const char *token)
{
    struct err err;
    assert_int_equal(s3_credentials_renew(c, now_ms, &err), 0);
    assert_string_equal(c->keys.session_token, token);
}

static void test_renewal(void **state)
{
    char path[] = "/tmp/writ-command-XXXXXX", command[64];
    const int64_t hour = HOUR_MS;
    struct s3_credentials c;
    struct err err;
    (void)state;
    assert_int_equal(close(mkstemp(path)), 0);
    (void)snprintf(command, sizeof command, "cat %s", path);
    s3_credentials_init_command(&c, command);
    publish(path, "first", "\"1970-01-01T02:00:00Z\"");
    expect_token(&c, 0, "first");
    publish(path, "second", "\"1970-01-01T03:00:00Z\"");
    expect_token(&c, hour - 1, "first");
    expect_token(&c, hour, "second");
    assert_int_equal(unlink(path), 0);
    expect_token(&c, 2 * hour, "second");
    assert_int_equal(s3_credentials_renew(&c, 3 * hour, &err), ERR_DENIED);
    publish(path, "late", "\"1970-01-01T03:00:00Z\"");
    assert_int_equal(s3_credentials_renew(&c, 4 * hour, &err), ERR_DENIED);
    assert_non_null(strstr(err.msg, "from the command have already expired"));
    publish(path, "lasting", "null");
    expect_token(&c, 5 * hour, "lasting");
    publish(path, "rotated", "null");
    expect_token(&c, 5 * hour + S3_COMMAND_AGAIN_MS - 1, "lasting");
    expect_token(&c, 5 * hour + S3_COMMAND_AGAIN_MS, "rotated");
    assert_int_equal(unlink(path), 0);
    s3_credentials_free(&c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_results_of_commands),
                                       cmocka_unit_test(test_a_command_that_hangs),
                                       cmocka_unit_test(test_renewal)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
