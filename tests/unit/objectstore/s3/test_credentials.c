/* The choice and the renewal of credentials, with a simulated clock and STS. */
#include "objectstore/s3/credentials.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

enum { MINUTE_MS = 60000 };

static struct {
    int calls;
    int64_t expires_ms; /* 0: it fails */
} sts;

int __wrap_s3_web_identity_assume(const struct s3_web_identity *w, bool (*stopped)(void *arg),
                                  void *arg, struct s3_keys *keys, struct err *err);
int __wrap_s3_web_identity_assume(const struct s3_web_identity *w, bool (*stopped)(void *arg),
                                  void *arg, struct s3_keys *keys, struct err *err)
{
    (void)stopped;
    (void)arg;
    assert_string_equal(w->endpoint, "https://sts.eu-west-1.amazonaws.com");
    sts.calls++;
    if (sts.expires_ms == 0)
        return err_set(err, ERR_UNAVAILABLE, "down");
    assert_true(s3_keys_set(keys, SLICE_LIT("a"), SLICE_LIT("s"), SLICE_LIT("t")));
    keys->expires_ms = sts.expires_ms;
    return 0;
}

static void set(const char *name, const char *value)
{
    assert_int_equal(setenv(name, value, 1), 0);
}

static int clear(void **state)
{
    (void)state;
    return clearenv();
}

static void expect_source(const char *file, enum s3_source source)
{
    struct s3_credentials c;
    s3_credentials_init(&c, file, "eu-west-1");
    assert_int_equal(c.source, source);
    s3_credentials_free(&c);
}

static void test_precedence(void **state)
{
    (void)state;
    set("AWS_WEB_IDENTITY_TOKEN_FILE", "/token");
    expect_source("", S3_SOURCE_NONE);
    set("AWS_ROLE_ARN", "role");
    expect_source("", S3_SOURCE_WEB_IDENTITY);
    set("AWS_SHARED_CREDENTIALS_FILE", "/file");
    expect_source(NULL, S3_SOURCE_FILE);
    set("AWS_ACCESS_KEY_ID", "a");
    set("AWS_SECRET_ACCESS_KEY", "s\n");
    expect_source(NULL, S3_SOURCE_VARIABLES);
    expect_source("/own", S3_SOURCE_FILE);
}

static void test_renewal_from_sts(void **state)
{
    struct s3_credentials c;
    struct err err;
    (void)state;
    set("AWS_WEB_IDENTITY_TOKEN_FILE", "/token");
    set("AWS_ROLE_ARN", "role");
    s3_credentials_init(&c, NULL, "eu-west-1");
    sts.expires_ms = 60 * MINUTE_MS;
    int64_t now_ms = 0;
    for (; now_ms < 30 * MINUTE_MS; now_ms += 1000)
        assert_int_equal(s3_credentials_renew(&c, now_ms, &err), 0);
    assert_int_equal(sts.calls, 1);
    for (sts.expires_ms = 0; now_ms < 60 * MINUTE_MS; now_ms += 1000)
        assert_int_equal(s3_credentials_renew(&c, now_ms, &err), 0);
    assert_in_range(sts.calls, 60, 70);
    assert_int_equal(s3_credentials_renew(&c, now_ms, &err), ERR_UNAVAILABLE);
    sts.expires_ms = now_ms;
    assert_int_equal(s3_credentials_renew(&c, now_ms + MINUTE_MS, &err), ERR_DENIED);
    assert_non_null(strstr(err.msg, "clock"));
    sts.expires_ms = 120 * MINUTE_MS;
    assert_int_equal(s3_credentials_renew(&c, now_ms, &err), 0); /* the clock was set back */
    assert_int_equal(c.keys.expires_ms, sts.expires_ms);
    s3_credentials_free(&c);
}

static void rewrite(int fd, const char *text, size_t n)
{
    assert_int_equal(ftruncate(fd, 0), 0);
    assert_int_equal(pwrite(fd, text, n, 0), n);
}

static void test_a_file_that_is_being_written(void **state)
{
    static const char first[] =
        "[ours]\naws_access_key_id=1\naws_secret_access_key=one\naws_session_token=t";
    static const char second[] =
        "[ours]\naws_access_key_id=2\naws_secret_access_key=two\naws_session_token=uu\n";
    char path[] = "/tmp/writ-credentials-XXXXXX";
    struct s3_credentials c;
    struct err err;
    int fd = mkstemp(path);
    (void)state;
    set("AWS_PROFILE", "ours");
    s3_credentials_init(&c, path, "");
    assert_int_equal(s3_credentials_renew(&c, 0, &err), ERR_DENIED);
    rewrite(fd, first, sizeof first - 1);
    for (size_t n = 0; n <= sizeof second - 1; n++) {
        assert_int_equal(s3_credentials_renew(&c, (int64_t)n * 100, &err), 0);
        assert_string_equal(c.keys.access_key, "1");
        rewrite(fd, second, n);
    }
    assert_int_equal(s3_credentials_renew(&c, 100000, &err), 0);
    assert_string_equal(c.keys.session_token, "uu");

    rewrite(fd, first, sizeof first - 1); /* complete, although it has no final newline */
    assert_int_equal(s3_credentials_renew(&c, 200000, &err), 0);
    assert_string_equal(c.keys.access_key, "2");
    assert_int_equal(s3_credentials_renew(&c, 200000 + S3_FILE_SETTLE_MS, &err), 0);
    assert_int_equal(unlink(path) | close(fd), 0);
    assert_int_equal(s3_credentials_renew(&c, 300000, &err), 0);
    assert_string_equal(c.keys.access_key, "1");
    s3_credentials_free(&c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(test_precedence, clear),
        cmocka_unit_test_setup(test_renewal_from_sts, clear),
        cmocka_unit_test_setup(test_a_file_that_is_being_written, clear)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
