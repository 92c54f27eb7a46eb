/* Allowed origins, and what WebSocket clients send. */
#include "events/http/field_list.h"
#include "events/http/origins.h"
#include "events/http/websocket.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void test_origins_match(void **state)
{
    static const struct {
        const char *list, *origin;
        enum origin_trust trust;
    } cases[] = {
        {"https://a.example", "https://a.example", ORIGIN_TRUSTED},
        {"https://A.example:443", "https://a.example", ORIGIN_TRUSTED},
        {"https://a.example", "http://a.example", ORIGIN_DENIED},
        {"https://a.example", "https://a.example:8443", ORIGIN_DENIED},
        {"https://a.example", "https://a.example.org", ORIGIN_DENIED},
        {"https://*.a.example", "https://b.c.a.example", ORIGIN_TRUSTED},
        {"https://*.a.example", "https://a.example", ORIGIN_DENIED},
        {"https://*.a.example", "https://bba.example", ORIGIN_DENIED},
        {"https://*.a.example", "https://b.example/.a.example", ORIGIN_DENIED},
        {"http://localhost:*,http://[::1]:*", "http://[::1]:5173", ORIGIN_TRUSTED},
        {"http://localhost:*", "http://localhost", ORIGIN_TRUSTED},
        {"http://localhost:*", "http://localhost:1.b.example", ORIGIN_DENIED},
        {"http://localhost:*", "null", ORIGIN_DENIED},
        {"null", "null", ORIGIN_PUBLIC},
        {"*", "https://b.example", ORIGIN_PUBLIC},
        {"*,https://a.example", "https://a.example", ORIGIN_TRUSTED},
        {"", "https://node:9492", ORIGIN_TRUSTED},
        {"", "https://node:9493", ORIGIN_DENIED},
        {"", "", ORIGIN_DENIED},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        if (origins_match(slice_str(cases[i].list), slice_str(cases[i].origin),
                          SLICE_LIT("node:9492")) != cases[i].trust)
            fail_msg("%s in %s", cases[i].origin, cases[i].list);
}

static void test_origins_are_validated(void **state)
{
    static const char *const invalid[] = {"",          "a.example",          "https://a.example/",
                                          "https://*", "https://a.example:", "*,,*"};
    (void)state;
    assert_int_equal(origins_check(SLICE_LIT("*,null,https://*.a.example:*"), NULL), 0);
    for (size_t i = 0; i < sizeof invalid / sizeof *invalid; i++)
        assert_int_equal(origins_check(slice_str(invalid[i]), NULL), ERR_INVALID);
}

static void test_handshake_fields(void **state)
{
    (void)state;
    assert_true(websocket_list_has(SLICE_LIT("keep-alive, Upgrade"), "upgrade"));
    assert_false(websocket_list_has(SLICE_LIT("upgraded"), "upgrade"));
    assert_true(slice_eq_str(websocket_bearer(SLICE_LIT("writ, writ.bearer.a.b ,x")), "a.b"));
    assert_null(websocket_bearer(SLICE_LIT("writ")).p);
    assert_true(websocket_key_is_valid(SLICE_LIT("AAAAAAAAAAAAAAAAAAAAAA==")));
    assert_false(websocket_key_is_valid(SLICE_LIT("AAAA")));
    assert_false(websocket_key_is_valid(SLICE_NULL));
}

static void test_messages(void **state)
{
    static const char *const invalid[] = {
        "{\"id\":7}",
        "{\"id\":7,\"credit\":0}",
        "{\"id\":7,\"credit\":1.5}",
        "{\"id\":7,\"credit\":1000000001}",
        "{\"id\":7,\"send\":\"text\"}",
        "{\"id\":7,\"send\":{},\"send\":{}}",
        "{\"id\":7,\"send\":{},\"topic\":1}",
        "{\"sned\":{},\"id\":7}",
        "{\"id\":7,\"send\":null,\"credit\":null}",
    };
    struct websocket_message m;
    struct arena a;
    (void)state;
    arena_init(&a, 0);
    assert_int_equal(
        websocket_parse(SLICE_LIT("{\"id\":\"a\\n\",\"credit\":3,\"topic\":\"\\u0074\","
                                  "\"send\":[{\"value\":1.10}]}"),
                        &a, &m, NULL),
        0);
    assert_true(slice_eq_str(m.id, "\"a\\n\"") && slice_eq_str(m.topic, "t") && m.credit == 3);
    assert_true(slice_eq_str(m.send, "[{\"value\":1.10}]"));
    for (size_t i = 0; i < sizeof invalid / sizeof *invalid; i++) {
        assert_int_equal(websocket_parse(slice_str(invalid[i]), &a, &m, NULL), ERR_INVALID);
        assert_true(slice_eq_str(m.id, "7"));
    }
    assert_int_equal(websocket_parse(SLICE_LIT("{\"id\":7,\"send\":[\"\\ud800\"]}"), &a, &m, NULL),
                     0);
    assert_true(slice_eq_str(m.id, "7") && slice_eq_str(m.send, "[\"\\ud800\"]"));
    assert_int_equal(
        websocket_parse(SLICE_LIT("{\"topic\":\"\\ud800\",\"send\":[]}"), &a, &m, NULL),
        ERR_INVALID);
    assert_int_equal(websocket_parse(SLICE_LIT("{\"id\":null,\"credit\":null,\"topic\":null,"
                                               "\"idempotency_key\":null,\"send\":{}}"),
                                     &a, &m, NULL),
                     0);
    assert_true(m.send.p && !m.id.p && !m.topic.p && !m.idempotency_key.p && !m.credit);
    assert_int_equal(websocket_parse(SLICE_LIT("[]"), &a, &m, NULL), ERR_INVALID);
    assert_int_equal(websocket_parse(SLICE_LIT("{\"id\":{},\"credit\":1}"), &a, &m, NULL),
                     ERR_INVALID);
    arena_free(&a);
}

static bool wants_a(const char *list)
{
    struct http_field fields[] = {{SLICE_LIT("accept"), SLICE_LIT("b")},
                                  {SLICE_LIT("accept"), slice_str(list)}};
    return field_list_wants(fields, 2, "accept", "a");
}

static void test_weights(void **state)
{
    (void)state;
    assert_true(wants_a("A") && wants_a("b;q=0, a ;q=0.001") && wants_a("a;x=\";q=0\""));
    assert_false(wants_a("a;q=0") || wants_a("a; x=1; Q=0.000 ,b") || wants_a("ab") ||
                 wants_a("b;x=\"\\\",a,\""));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_origins_match),    cmocka_unit_test(test_origins_are_validated),
        cmocka_unit_test(test_handshake_fields), cmocka_unit_test(test_weights),
        cmocka_unit_test(test_messages),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
