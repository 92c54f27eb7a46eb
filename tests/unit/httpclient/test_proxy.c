/* The choice of a forward proxy. Nothing is resolved or connected to. */
#include "httpclient/proxy.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

static struct web_url parse(const char *text)
{
    struct web_url u;
    assert_int_equal(web_url_parse(&u, text, NULL), 0);
    return u;
}

static void test_no_proxy(void **state)
{
    static const struct {
        const char *url, *no_proxy;
        bool bypassed;
    } cases[] = {
        {"http://localhost:1", NULL, true},
        {"http://LOCALHOST.", NULL, true},
        {"http://s3.localhost", NULL, true},
        {"http://127.9.9.9", "other.test", true},
        {"http://127.1", NULL, true},
        {"http://0.0.0.0:9000", NULL, true},
        {"http://[::1]:1", NULL, true},
        {"http://[::ffff:127.0.0.1]", NULL, true},
        {"http://localhost.test", NULL, false},
        {"http://127.0.0.1.test", NULL, false},
        {"http://a.test", "", false},
        {"http://a.test", ",,.", false},
        {"http://a.test", "b.test,*", true},
        {"http://a.test", "b.test, A.TEST", true},
        {"http://a.test", "b.test a.test\n", true},
        {"http://x.a.test", "a.test", true},
        {"http://a.test", ".a.test", true},
        {"http://x.a.test.", "*.a.test", true},
        {"http://xa.test", "a.test", false},
        {"https://a.test", "a.test:443", true},
        {"https://a.test:9000", "a.test:443", false},
        {"http://192.0.2.7", "192.0.2.7", true},
        {"http://192.0.2.7", "2.7", false},
        {"http://192.0.2.7", "192.0.2.0/29", true},
        {"http://192.0.2.8", "192.0.2.0/29", false},
        {"http://192.0.2.7", "192.0.2.7/33,192.0.2.7/,192.0.2.7/-1", false},
        {"http://[2001:db8::1]", "2001:db8:0::1", true},
        {"http://[2001:db8::1]:8", "[2001:db8::1]:8", true},
        {"http://[2001:db8::1]", "2001:db8::/32", true},
        {"http://[2001:db8::1]", "2001:db8:1::/48,0.0.0.0/0", false},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct web_url u = parse(cases[i].url);
        if (proxy_is_bypassed(&u, cases[i].no_proxy) != cases[i].bypassed)
            fail_msg("case %zu: %s", i, cases[i].url);
    }
}

static void test_variables(void **state)
{
    struct web_url tls = parse("https://a.test"), plain = parse("http://a.test");
    (void)state;
    assert_int_equal(clearenv(), 0);
    assert_null(proxy_for(&tls));
    (void)setenv("HTTPS_PROXY", "upper", 1);
    assert_string_equal(proxy_for(&tls), "upper");
    assert_null(proxy_for(&plain));
    (void)setenv("https_proxy", "lower", 1);
    assert_string_equal(proxy_for(&tls), "lower");
    (void)setenv("https_proxy", "", 1);
    assert_null(proxy_for(&tls));
    (void)setenv("http_proxy", "plain", 1);
    assert_string_equal(proxy_for(&plain), "plain");
    (void)setenv("NO_PROXY", "test", 1);
    assert_null(proxy_for(&plain));
}

static void test_name_has_no_password(void **state)
{
    char name[WEB_TOLD_BYTES];
    (void)state;
    proxy_name("http://user:p@s/s://@proxy.test:3128/", name);
    assert_string_equal(name, "proxy.test:3128");
    proxy_name("proxy.test", name);
    assert_string_equal(name, "proxy.test");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_no_proxy),
                                       cmocka_unit_test(test_variables),
                                       cmocka_unit_test(test_name_has_no_password)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
