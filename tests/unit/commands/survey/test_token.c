/* A renewal of the survey's token that fails. The test moves the token's times, not the clock. */
#include "commands/survey/token.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

static void put_token(const char *path, const char *text)
{
    FILE *f = fopen(path, "w");
    assert_non_null(f);
    assert_true(fputs(text, f) >= 0);
    assert_int_equal(fclose(f), 0);
}

/* The token or the error, when a renewal is due. */
static const char *renewed(struct survey_settings *s)
{
    struct slice token;
    struct err err;
    assert_true(s->token.renew_ms < INT64_MAX);
    s->token.renew_ms = 0;
    return arena_strdup(&s->arena,
                        token_get(&s->token, s, &token, &err) == 0 ? token : slice_str(err.msg));
}

static void test_a_failed_renewal_is_repeated(void **state)
{
    char path[] = "/tmp/writ-token-XXXXXX";
    struct survey_settings s = {.token = {.setting = "url", .token = ""}};
    (void)state;
    assert_int_equal(close(mkstemp(path)), 0);
    arena_init(&s.arena, 0);
    s.token.url = arena_printf(&s.arena, "file:%s", path);
    put_token(path, "{\"access_token\":\"first\",\"expires_in\":3600}");
    assert_string_equal(renewed(&s), "first");
    assert_int_equal(unlink(path), 0);
    assert_string_equal(renewed(&s), "first"); /* it has not expired */
    s.token.expires_ms = 1;
    assert_non_null(strstr(renewed(&s), path));
    put_token(path, "second");
    assert_string_equal(renewed(&s), "second");
    assert_int_equal(unlink(path), 0);
    survey_settings_free(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_a_failed_renewal_is_repeated)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
