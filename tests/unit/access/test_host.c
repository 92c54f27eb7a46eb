/* Hosts of Grants are compared as addresses. The C library's parser is the reference. */
#include "base/random.h"
#include "policy/access/host.h"

#include <arpa/inet.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void test_matches(void **state)
{
    (void)state;
    static const struct {
        const char *entry, *address;
        bool matches;
    } cases[] = {
        {"*", "::1", true},
        {"10.0.0.1", "::ffff:10.0.0.1", true},
        {"::FFFF:a00:1", "10.0.0.1", true},
        {"10.0.0.1", "10.0.0.10", false},
        {"10.0.0.1", "::10.0.0.1", false},
        {"0:0:0:0:0:0:0:1", "::1", true},
        {"[::1]", "::1", true},
        {"::1", "127.0.0.1", false},
        {"2001:0DB8::0001", "2001:db8::1", true},
        {"fe80::1", "fe80::1%eth0", true},
        {"fe80::1%eth0", "fe80:0::1%eth0", true},
        {"fe80::1%eth0", "fe80::1%eth1", false},
        {"10.1.16.0/20", "10.1.31.255", true},
        {"10.1.16.0/20", "10.1.32.0", false},
        {"10.1.17.9/20", "::ffff:10.1.16.0", true},
        {"10.0.0.1/32", "10.0.0.1", true},
        {"0.0.0.0/0", "203.0.113.7", true},
        {"0.0.0.0/0", "::1", false},
        {"::/0", "2001:db8::1", true},
        {"::/0", "10.0.0.1", false},
        {"::ffff:10.0.0.0/104", "10.9.9.9", true},
        {"2001:db8::/33", "2001:db8:7fff::", true},
        {"2001:db8::/33", "2001:db8:8000::", false},
        {"10.0.0.0/8", "", false},
        {"localhost", "127.0.0.1", false},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        if (host_matches(slice_str(cases[i].entry), slice_str(cases[i].address)) !=
            cases[i].matches)
            fail_msg("%s and %s", cases[i].entry, cases[i].address);
    assert_false(host_matches(SLICE_LIT("0.0.0.0/0"), SLICE_NULL));
}

static void test_what_can_match_nothing(void **state)
{
    (void)state;
    static const char *const never[] = {
        "localhost", "10.0.0.*",  "10.0.0.1:9092", "10.0.0",    "010.0.0.1",      "10.0.0.0/33",
        "10.0.0.0/", "::/129",    "/10.0.0.1",     " 10.0.0.1", "0.0.0.0",        "::",
        "224.0.0.1", "ff02::/16", "fe80::1%",      "",          "1.1.1.1,2.2.2.2"};
    static const char *const some[] = {"*", "0.0.0.0/0", "::/0", "::1", "192.0.0.0/2", "10.0.0.1"};
    for (size_t i = 0; i < sizeof never / sizeof *never; i++)
        if (!host_why_unmatched(slice_str(never[i])))
            fail_msg("%s", never[i]);
    for (size_t i = 0; i < sizeof some / sizeof *some; i++)
        assert_null(host_why_unmatched(slice_str(some[i])));
}

static void test_against_inet_pton(void **state)
{
    (void)state;
    static const char *const pieces[] = {":",   ":",    ":",     "::", "0:",      "1:", "fF:", "0",
                                         "a1:", "ffff", "12345", ".",  "1.2.3.4", "g",  "256", "7"};
    uint64_t seed = 1;
    unsigned valid = 0;
    for (int round = 0; round < 200000; round++) {
        char text[128];
        size_t n = 0;
        for (uint64_t k = 1 + random_next(&seed) % 10; k > 0; k--)
            for (const char *p = pieces[random_next(&seed) % 16]; *p; p++)
                text[n++] = *p;
        text[n] = 0;
        uint8_t wanted[16] = {[10] = 0xff, [11] = 0xff};
        struct host got;
        bool is =
            inet_pton(AF_INET, text, wanted + 12) == 1 || inet_pton(AF_INET6, text, wanted) == 1;
        if (host_parse(slice_str(text), &got) != is || (is && memcmp(got.byte, wanted, 16) != 0))
            fail_msg("%s", text);
        valid += is;
    }
    assert_true(valid > 1000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_matches),
        cmocka_unit_test(test_what_can_match_nothing),
        cmocka_unit_test(test_against_inet_pton),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
