/* The address guard of webhooks. Nothing here opens a connection. */
#include "policy/webhooks/destination.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

/* NULL: the rules have no such entry. */
static enum destination_verdict check(const char *network, const char *host, const char *url,
                                      const char *resolved)
{
    struct slice networks = slice_str(network), hosts = slice_str(host);
    struct destination_rules rules = {{&networks, network != NULL}, {&hosts, host != NULL}};
    struct destination_url parsed;
    struct host address, nodes[2];
    assert_true(host_parse(SLICE_LIT("10.0.0.1"), &nodes[0]));
    assert_true(host_parse(SLICE_LIT("fd00::1"), &nodes[1]));
    struct destination_cluster cluster = {nodes, 2, (const uint16_t[]){9092, 9191}, 2};
    assert_null(destination_parse(slice_str(url), &parsed));
    assert_true(host_parse(slice_str(resolved), &address));
    return destination_check(&rules, &cluster, &parsed, &address);
}

#define URL    "https://hooks.example.com/in?a=b"
#define PUBLIC "198.20.0.1"

static void test_nothing_is_allowed_by_default(void **state)
{
    (void)state;
    assert_int_equal(check(NULL, NULL, URL, PUBLIC), DESTINATION_UNLISTED);
    assert_int_equal(check(NULL, NULL, "http://localhost", "127.0.0.1"), DESTINATION_UNLISTED);
    assert_int_equal(destination_check_url(&(struct destination_rules){0}, SLICE_LIT(URL)),
                     DESTINATION_UNLISTED);
}

static void test_networks(void **state)
{
    (void)state;
    assert_int_equal(check("10.20.0.0/16", NULL, URL, "10.20.255.1"), DESTINATION_ALLOWED);
    assert_int_equal(check("10.20.0.0/16", NULL, URL, "::ffff:10.20.0.1"), DESTINATION_ALLOWED);
    assert_int_equal(check("10.20.0.0/16", NULL, URL, "10.21.0.1"), DESTINATION_UNLISTED);
    assert_int_equal(check("fd12::/16", NULL, URL, "fd12::5"), DESTINATION_ALLOWED);
    assert_int_equal(check("::1", NULL, URL, "::1"), DESTINATION_ALLOWED);
    assert_int_equal(check("::/0", NULL, URL, "10.20.0.1"), DESTINATION_UNLISTED);
    assert_int_equal(check("::/0", NULL, URL, "64:ff9b::10.20.0.1"), DESTINATION_UNLISTED);
    assert_int_equal(check(NULL, "10.20.0.1", "http://10.20.0.1", "10.20.0.1"),
                     DESTINATION_ALLOWED);
}

static void test_hosts(void **state)
{
    (void)state;
    assert_int_equal(check(NULL, "Hooks.Example.com.", URL, PUBLIC), DESTINATION_ALLOWED);
    assert_int_equal(check(NULL, "*.example.com", URL, "2400::1"), DESTINATION_ALLOWED);
    assert_int_equal(check(NULL, "*", URL, "64:ff9b::" PUBLIC), DESTINATION_ALLOWED);
    assert_int_equal(check(NULL, "example.com", URL, PUBLIC), DESTINATION_UNLISTED);
    static const char *const others[] = {
        "https://example.com", "https://badexample.com", "https://a.example.com.test",
        "https://a.test/.example.com", "https://a.test?.example.com"};
    for (size_t i = 0; i < sizeof others / sizeof *others; i++)
        assert_int_equal(check(NULL, "*.example.com", others[i], PUBLIC), DESTINATION_UNLISTED);
    assert_int_equal(check(NULL, "localhost", "http://localhost", "::1"), DESTINATION_ALLOWED);
    assert_int_equal(check(NULL, "localhost", "http://localhost", "10.1.1.1"), DESTINATION_PRIVATE);
    assert_int_equal(check(NULL, "*", "http://localhost", "127.0.0.1"), DESTINATION_PRIVATE);
    assert_int_equal(check(NULL, "*", "http://2130706433", "127.0.0.1"), DESTINATION_PRIVATE);
}

static void test_a_name_opens_no_private_network(void **state)
{
    (void)state;
    static const char *const inside[] = {"127.0.0.1",
                                         "10.1.2.3",
                                         "172.31.0.1",
                                         "192.168.0.1",
                                         "100.64.0.1",
                                         "198.18.0.1",
                                         "::1",
                                         "fc00::1",
                                         "fec0::1",
                                         "::10.1.2.3",
                                         "::ffff:0:10.1.2.3",
                                         "64:ff9b::7f00:1",
                                         "2002:a01:203::",
                                         "2001:0:c614:1::f5fe:fdfc"};
    for (size_t i = 0; i < sizeof inside / sizeof *inside; i++)
        assert_int_equal(check(NULL, "hooks.example.com", URL, inside[i]), DESTINATION_PRIVATE);
    assert_int_equal(check("10.0.0.0/8", "hooks.example.com", URL, "10.1.2.3"),
                     DESTINATION_ALLOWED);
}

static void test_no_policy_allows_reserved_addresses(void **state)
{
    (void)state;
    static const char *const reserved[] = {"169.254.169.254",
                                           "::ffff:169.254.0.1",
                                           "::169.254.0.1",
                                           "64:ff9b::a9fe:1",
                                           "64:ff9b:1::a9fe:1",
                                           "64:ff9b:1:a9fe:a9:fe00:808:808",
                                           "64:ff9b:1:0:a9:fea9:fe01:101",
                                           "2002:a9fe:1::",
                                           "2001:0:c614:1::5601:fffe",
                                           "fe80::1",
                                           "febf::1",
                                           "0.0.0.0",
                                           "0.1.2.3",
                                           "::",
                                           "224.0.0.1",
                                           "255.255.255.255",
                                           "ff02::1",
                                           "fd00:ec2::254",
                                           "100.100.100.200",
                                           "168.63.129.16"};
    for (size_t i = 0; i < sizeof reserved / sizeof *reserved; i++) {
        assert_int_equal(check("0.0.0.0/0", "*", URL, reserved[i]), DESTINATION_RESERVED);
        assert_int_equal(check(reserved[i], reserved[i], URL, reserved[i]), DESTINATION_RESERVED);
    }
}

static void test_no_policy_allows_the_cluster(void **state)
{
    (void)state;
    static const char *const own[] = {"10.0.0.1", "::ffff:10.0.0.1", "64:ff9b::10.0.0.1",
                                      "fd00::1",  "127.0.0.9",       "::1"};
    for (size_t i = 0; i < sizeof own / sizeof *own; i++)
        assert_int_equal(check(own[i], "*", "http://a:9191", own[i]), DESTINATION_CLUSTER);
    assert_int_equal(check("10.0.0.0/8", NULL, "http://a:9192", "10.0.0.1"), DESTINATION_ALLOWED);
    assert_int_equal(check("10.0.0.0/8", NULL, "http://a:9191", "10.0.0.2"), DESTINATION_ALLOWED);
}

static void test_urls(void **state)
{
    (void)state;
    static const char *const invalid[] = {"",
                                          "ftp://a",
                                          "HTTP://a",
                                          "http://",
                                          "http:///a",
                                          "http://a@b",
                                          "http://a:1@b",
                                          "http://a\\@b",
                                          "http://a#b",
                                          "http://a b",
                                          "http://a/\r\nb",
                                          "http://%61",
                                          "http://a:",
                                          "http://a:0",
                                          "http://a:65536",
                                          "http://a:4294967376",
                                          "http://a:1:2",
                                          "http://a..b",
                                          "http://[::1",
                                          "http://[::1]a",
                                          "http://[]",
                                          "http://[1.2.3.4]",
                                          "http://[fe80::1%25lo]",
                                          "http://\xc3\xa4"};
    struct destination_url url;
    for (size_t i = 0; i < sizeof invalid / sizeof *invalid; i++)
        if (destination_parse(slice_str(invalid[i]), &url) == NULL)
            fail_msg("accepted: %s", invalid[i]);
    assert_null(destination_parse(SLICE_LIT("http://[fd00::5]:8080?a=@"), &url));
    assert_true(slice_eq_str(url.host, "fd00::5") && url.port == 8080);
    assert_null(destination_parse(SLICE_LIT("https://my_service"), &url));
    assert_int_equal(url.port, 443);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_nothing_is_allowed_by_default),
        cmocka_unit_test(test_networks),
        cmocka_unit_test(test_hosts),
        cmocka_unit_test(test_a_name_opens_no_private_network),
        cmocka_unit_test(test_no_policy_allows_reserved_addresses),
        cmocka_unit_test(test_no_policy_allows_the_cluster),
        cmocka_unit_test(test_urls),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
