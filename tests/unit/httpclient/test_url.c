/* Addresses of servers. */
#include "httpclient/url.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static void test_what_is_one(void **state)
{
    static const struct {
        const char *text;
        bool tls;
        const char *host, *port, *path, *told;
    } cases[] = {
        {"a", false, "a", "", "", "a"},
        {"a:1/", false, "a", "1", "/", "a:1"},
        {"http://a/b:c?d=e", false, "a", "", "/b:c?d=e", "a"},
        {"https://a.example:65535/x", true, "a.example", "65535", "/x", "a.example:65535"},
        {"https://[fe80::1]:8", true, "fe80::1", "8", "", "[fe80::1]:8"},
        {"[::1]/x", false, "::1", "", "/x", "[::1]"},
        {"http://a?b", false, "a", "", "?b", "a"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct web_url u;
        struct err err = {0};
        char told[WEB_TOLD_BYTES];
        assert_int_equal(web_url_parse(&u, cases[i].text, &err), 0);
        assert_int_equal(u.tls, cases[i].tls);
        assert_string_equal(u.host, cases[i].host);
        assert_string_equal(u.port, cases[i].port);
        assert_string_equal(u.path, cases[i].path);
        web_url_told(&u, told);
        assert_string_equal(told, cases[i].told);
    }
}

static void test_what_is_none(void **state)
{
    static const char *const cases[] = {
        "",         "http://", "https:///x", ":1",
        "a:",       "a:x",     "a:1x",       "a:65536",
        "a:123456", "[::1",    "[::1]x",     "[::1]x:1",
        "[]",       "a b",     "a\r\nb",     "http://user:secret@a",
        "user@a",   "a:-1",    "a: 1",       "ftp://a",
    };
    char longest[300];
    struct web_url u;
    struct err err;
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++)
        if (web_url_parse(&u, cases[i], &err) == 0)
            fail_msg("accepted %s", cases[i]);
    memset(longest, 'a', sizeof longest);
    longest[256] = '\0';
    assert_int_equal(web_url_parse(&u, longest, &err), ERR_INVALID);
    longest[255] = '\0';
    assert_int_equal(web_url_parse(&u, longest, &err), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_what_is_one),
        cmocka_unit_test(test_what_is_none),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
