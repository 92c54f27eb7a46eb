/* The parsers and encoders that all modules share. */
#include "base/arena.h"
#include "base/ip.h"
#include "base/map.h"
#include "base/percent.h"
#include "base/rfc3339.h"
#include "base/uri_parts.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define COUNT(list) (sizeof(list) / sizeof *(list))

/* NULL stands for an absent part. */
static void expect_part(const char *text, struct slice part, const char *want)
{
    if ((part.p == NULL) != (want == NULL) || !slice_eq_str(part, want))
        fail_msg("%s: \"%.*s\" is not %s", text, SLICE_FMT(part), want ? want : "absent");
}

static void base64_has_one_spelling(void **state)
{
    (void)state;
    static const char *const bad[] = {
        "QQ", "QQ=", "QR==", "Q===", "====", "QQ==QQ==", "QUJD====", "QQ=\n", "A-_A"};
    struct bytes out = {0};
    for (size_t i = 0; i < COUNT(bad); i++)
        if (base64_get(slice_str(bad[i]), &out))
            fail_msg("accepted: %s", bad[i]);
    assert_int_equal(out.n, 0);
    unsigned plain = 0, url = 0;
    for (unsigned c = 0; c < 256; c++) {
        const uint8_t text[] = {'A', (uint8_t)c, 'A', 'A'};
        uint8_t three[3];
        size_t n;
        plain += base64_get(slice_of(text, 4), &out);
        url += base64url_get(slice_of(text, 4), three, sizeof three, &n);
    }
    assert_int_equal(plain, 64);
    assert_int_equal(url, 64);
    bytes_free(&out);
}

/* These values are in stored data. Release 0.7.0 computed them. */
static void hashes_never_change(void **state)
{
    (void)state;
    assert_int_equal(hash_bytes(SLICE_NULL, 0), 0x4d0617e48cf8737bu);
    assert_int_equal(hash_bytes(SLICE_LIT("shop.orders"), 0x0102030405060708u),
                     0xd77a0163c43a0577u);
}

static void each_variation_of_a_time_needs_its_flag(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        unsigned needs;
        int64_t seconds;
    } good[] = {
        {"1970-01-01T00:00:01Z", 0, 1},
        {"1970-01-01T00:00:00+01:30", 0, -5400},
        {"2000-02-29T00:00:00-00:01", 0, 951782460},
        {"1970-01-01t00:00:01Z", RFC3339_LOWER_CASE, 1},
        {"1970-01-01T00:00:01z", RFC3339_LOWER_CASE, 1},
        {"1970-01-01 00:00:01Z", RFC3339_SPACE, 1},
        {"1970-01-01\t00:00:01Z", RFC3339_CONTROL_SPACE, 1},
        {"1970-01-01T00:00:00-0130", RFC3339_SHORT_OFFSET, 5400},
        {"1970-01-01T00:00:00-01", RFC3339_SHORT_OFFSET, 3600},
        {"1970-01-01T00:01Z", RFC3339_NO_SECONDS, 60},
        {"1970-01-01T23:59:60Z", RFC3339_LEAP_SECOND, 86400},
        {"1970-01-02T00:59:60+01:00", RFC3339_LEAP_SECOND, 86400},
        {"1970-01-01T00:00:60Z", RFC3339_ANY_LEAP_SECOND, 60},
    };
    static const char *const bad[] = {"",
                                      "1970-01-01",
                                      "1970-01-01T00:00:00",
                                      "1900-02-29T00:00:00Z",
                                      "1970-13-01T00:00:00Z",
                                      "1970-01-00T00:00:00Z",
                                      "1970-01-01T24:00:00Z",
                                      "1970-01-01T00:00:61Z",
                                      "1970-01-01T00:00:00.Z",
                                      "1970-01-01T00:00.5Z",
                                      "1970-01-01T00:00:00+24:00",
                                      "1970-01-01T00:00:00+01:",
                                      "1970-01-01T00:00:00Z ",
                                      "1970-01-01T24:00:60+00:01"};
    struct rfc3339 t;
    for (size_t i = 0; i < COUNT(good); i++) {
        struct slice text = slice_str(good[i].text);
        unsigned others = ~good[i].needs & ~(unsigned)RFC3339_ANY_LEAP_SECOND;
        if (!rfc3339_parse(text, good[i].needs, &t) || rfc3339_seconds(&t) != good[i].seconds)
            fail_msg("misread: %s", good[i].text);
        if (good[i].needs != 0 && rfc3339_parse(text, others, &t))
            fail_msg("accepted without its flag: %s", good[i].text);
    }
    for (size_t i = 0; i < COUNT(bad); i++)
        if (rfc3339_parse(slice_str(bad[i]), ~0u, &t))
            fail_msg("accepted: %s", bad[i]);
    assert_true(rfc3339_parse_time(SLICE_LIT("00:00:00.1234567899Z"), 0, &t));
    assert_int_equal(t.nanos, 123456789);
    assert_int_equal(t.fraction_digits, 10);
}

static void urls_are_split(void **state)
{
    (void)state;
    static const struct {
        bool is_server;
        const char *text, *scheme, *authority, *path, *query, *fragment;
    } rows[] = {
        {false, "https://u@h:1/a/b?c?d#e#f", "https", "u@h:1", "/a/b", "c?d", "e#f"},
        {false, "http://a#@b/", "http", "a", "", NULL, "@b/"},
        {false, "http://a?@b/", "http", "a", "", "@b/", NULL},
        {false, "file:///a?#", "file", "", "/a", "", ""},
        {false, "host:80/a", "host", NULL, "80/a", NULL, NULL},
        {false, "1a://b", NULL, NULL, "1a://b", NULL, NULL},
        {false, "//h", NULL, "h", "", NULL, NULL},
        {true, "host:80/a", NULL, "host:80", "/a", NULL, NULL},
        {true, "host/a://b", NULL, "host", "/a://b", NULL, NULL},
        {true, "s3://bucket", "s3", "bucket", "", NULL, NULL},
        {true, "", NULL, "", "", NULL, NULL},
    };
    for (size_t i = 0; i < COUNT(rows); i++) {
        struct slice text = slice_str(rows[i].text);
        struct uri_parts u = rows[i].is_server ? uri_parse_server(text) : uri_parse(text);
        expect_part(rows[i].text, u.scheme, rows[i].scheme);
        expect_part(rows[i].text, u.authority, rows[i].authority);
        expect_part(rows[i].text, u.path, rows[i].path);
        expect_part(rows[i].text, u.query, rows[i].query);
        expect_part(rows[i].text, u.fragment, rows[i].fragment);
    }
}

static void authorities_are_split(void **state)
{
    (void)state;
    static const char *const good[][4] = {
        {"h", NULL, "h", NULL},       {"a@b:c@h:80", "a@b:c", "h", "80"},
        {"@h:", "", "h", ""},         {"[::1]:80", NULL, "::1", "80"},
        {"[::1]", NULL, "::1", NULL}, {"a:b:c", NULL, "a", "b:c"}};
    static const char *const bad[] = {"[", "[::1", "[::1]x", "[::1]x:80", "[::1]]"};
    struct uri_authority a;
    for (size_t i = 0; i < COUNT(good); i++) {
        assert_true(uri_parse_authority(slice_str(good[i][0]), &a));
        expect_part(good[i][0], a.user_info, good[i][1]);
        expect_part(good[i][0], a.host, good[i][2]);
        expect_part(good[i][0], a.port, good[i][3]);
    }
    for (size_t i = 0; i < COUNT(bad); i++)
        assert_false(uri_parse_authority(slice_str(bad[i]), &a));
}

static bool is_valid_uri(const char *text, unsigned allowed)
{
    struct uri_parts u = uri_parse(slice_str(text));
    return uri_is_valid(&u, allowed);
}

static void urls_are_validated(void **state)
{
    (void)state;
    static const char *const bad[] = {"a://h/%4",       "a://h/ ",     "a://h:x",      "a://u@v@h",
                                      "a://[1.2.3.4]",  "a://[v.a]",   "a://[v1.%41]", "a:b#c#d",
                                      "a://[::1%eth0]", "a://[::1%25]"};
    assert_true(is_valid_uri("a://u:p%40@[v1.x:y]:/b:@%2f?/?#/?", 0));
    assert_true(is_valid_uri("a:\"", URI_QUOTES) && !is_valid_uri("a:\"", URI_ZONE));
    assert_true(is_valid_uri("a://[::1%25e]", URI_ZONE) &&
                !is_valid_uri("a://[::1%25e]", URI_QUOTES));
    for (size_t i = 0; i < COUNT(bad); i++)
        if (is_valid_uri(bad[i], ~0u))
            fail_msg("accepted: %s", bad[i]);
}

static void addresses_are_whole_and_decimal(void **state)
{
    (void)state;
    static const uint8_t loopback[IP_V6_BYTES] = {[10] = 0xff, 0xff, 127, 0, 0, 1};
    uint8_t out[IP_V6_BYTES];
    assert_true(ip_parse_v4(slice_of("1.2.3.45", 7), out) && out[3] == 4);
    assert_false(ip_parse_v4(SLICE_LIT("1.2.3.4\0x"), out));
    assert_false(ip_parse_v4(SLICE_LIT("010.2.3.4"), out));
    assert_false(ip_parse_v4(SLICE_LIT("127.1"), out));
    assert_false(ip_parse_v4(SLICE_NULL, out));
    assert_true(ip_parse_v6(SLICE_LIT("ffff:ffff:ffff:ffff:ffff:ffff:255.255.255.255"), out));
    assert_false(ip_parse_v6(SLICE_LIT("ffff:ffff:ffff:ffff:ffff:ffff:255.255.255.2555"), out));
    assert_false(ip_parse_v6(SLICE_LIT("::00001"), out));
    assert_false(ip_parse_v6(SLICE_LIT("1:2:3:4::5:6:7:8"), out));
    assert_true(ip_parse_as_resolver("127.1", out));
    assert_memory_equal(out, loopback, sizeof out);
    assert_false(ip_parse_as_resolver("localhost", out));
}

static void escapes(void **state)
{
    (void)state;
    struct bytes out = {0};
    struct arena a;
    arena_init(&a, 0);
    percent_encode(&out, SLICE_LIT("aZ0-._~/ +%\0\xfc"), "/");
    assert_string_equal(bytes_cstr(&out), "aZ0-._~/%20%2B%25%00%FC");
    assert_true(slice_eq_str(percent_decode(SLICE_LIT("%2b+%zz%2541%4"), true, &a), "+ %zz%41%4"));
    assert_true(percent_is_valid(SLICE_LIT("a%2f")));
    assert_false(percent_is_valid(slice_of("a%2f", 3)));
    arena_free(&a);
    bytes_free(&out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(base64_has_one_spelling),
        cmocka_unit_test(hashes_never_change),
        cmocka_unit_test(each_variation_of_a_time_needs_its_flag),
        cmocka_unit_test(urls_are_split),
        cmocka_unit_test(authorities_are_split),
        cmocka_unit_test(urls_are_validated),
        cmocka_unit_test(addresses_are_whole_and_decimal),
        cmocka_unit_test(escapes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
