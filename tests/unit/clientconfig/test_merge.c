/* The description of a cluster whose nodes respond, are down or differ, and the choice of a
 * listener. */
#include "clientconfig/merge.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { SCRAM = 1 << CONNECT_SCRAM_SHA_512 };

static struct view_node row(int32_t id, const char *host, int32_t port, const char *listeners)
{
    return (struct view_node){.id = id,
                              .kafka_host = slice_str(host),
                              .kafka_port = port,
                              .state = SLICE_LIT("active"),
                              .admin_url = SLICE_LIT("http://a:1"),
                              .listeners = slice_str(listeners)};
}

static struct connect_listener own(const char *name, bool tls, unsigned mechanisms)
{
    return (struct connect_listener){
        .name = name, .is_known = true, .security = {.tls = tls, .mechanisms = mechanisms}};
}

static struct connect_part part_of(int32_t node, struct connect_listener *listener, size_t n)
{
    struct connect_part part = {node, connect_empty()};
    part.own.listener = listener;
    part.own.listeners_n = n;
    return part;
}

/* Merges, sends the result through its JSON, and compares the listeners. "*" marks a primary. */
static struct connect_description expect_listeners(struct view_node *node, size_t nodes_n,
                                                   const struct connect_part *part, size_t parts_n,
                                                   struct arena *a, const char *expected)
{
    struct view v = {.node = node, .nodes_n = nodes_n};
    struct connect_description merged = connect_merge(&v, part, parts_n, a), d;
    struct bytes json = {0}, again = {0}, text = {0};
    connect_write(&merged, &json);
    assert_true(connect_read(bytes_slice(&json), a, &d));
    connect_write(&d, &again);
    assert_string_equal(bytes_cstr(&again), bytes_cstr(&json));
    for (size_t i = 0; i < d.listeners_n; i++) {
        const struct connect_listener *l = &d.listener[i];
        bytes_printf(&text, "%s %s", l->name,
                     l->is_known ? connect_protocol_name(l->security) : "?");
        for (size_t k = 0; k < l->addresses_n; k++)
            bytes_printf(&text, " %s%s", l->address[k].address,
                         l->address[k].is_primary ? "*" : "");
        bytes_add_str(&text, ";");
    }
    assert_string_equal(bytes_cstr(&text), expected);
    bytes_free(&json);
    bytes_free(&again);
    bytes_free(&text);
    return d;
}

static void test_a_silent_node_is_listed_last(void **state)
{
    struct view_node node[] = {row(1, "a", 93, "safe 93 a\n/events 0 https://e\n"),
                               row(2, "::1", 93, "safe 93 ::1\n"), row(3, "c", 93, "safe 93 c\n")};
    struct connect_listener safe = own("safe", true, SCRAM);
    struct connect_part part = part_of(2, &safe, 1);
    struct arena a;
    (void)state;
    arena_init(&a, 0);
    node[2].state = SLICE_LIT("gone");
    struct connect_description d =
        expect_listeners(node, 3, &part, 1, &a, "safe SASL_SSL [::1]:93* a:93*;");
    assert_true(d.missing_n == 1 && d.missing[0] == 1);
    assert_true(d.events_n == 1 && d.events[0].tls && !d.events[0].is_known);
    assert_false(d.events[0].anonymous);
    arena_free(&a);
}

/* Node 2 may have turned kafka-listen off and set kafka-advertise, but node 3 cannot have. */
static void test_nothing_is_guessed_to_be_open(void **state)
{
    struct view_node node[] = {row(1, "a", 93, "safe 93 a\n"),
                               row(2, "b", 443, "safe 93 b\nold 94 b\nbroken\n"),
                               row(3, "c", 92, "")};
    struct connect_listener safe = own("safe", true, 0);
    struct connect_part part = part_of(1, &safe, 1);
    struct arena a;
    (void)state;
    arena_init(&a, 0);
    struct connect_description d =
        expect_listeners(node, 2, &part, 1, &a, "safe SSL a:93* b:93;kafka ? b:443*;old ? b:94;");
    assert_null(connect_choose(&d, &(struct connect_wish){.listener = "old"}));
    (void)expect_listeners(node + 2, 1, NULL, 0, &a, "kafka PLAINTEXT c:92*;");
    arena_free(&a);
}

static void test_nodes_that_differ(void **state)
{
    struct view_node node[] = {row(1, "a", 92, "x 93 a\n"), row(2, "b", 92, "x 93 b\n")};
    struct connect_listener first[] = {own("kafka", false, 0), own("x", true, SCRAM)};
    struct connect_listener second[] = {own("kafka", false, 0), own("x", false, SCRAM)};
    struct connect_part part[] = {part_of(1, first, 2), part_of(2, second, 2)};
    struct arena a;
    (void)state;
    arena_init(&a, 0);
    part[0].own.trust = CONNECT_TRUST_PRIVATE;
    part[0].own.authorities = "A\n";
    part[1].own.trust = CONNECT_TRUST_SYSTEM;
    part[1].own.authorities = "B\n";
    struct connect_description d = expect_listeners(
        node, 2, part, 2, &a, "kafka PLAINTEXT a:92* b:92*;x SASL_SSL a:93;x SASL_PLAINTEXT b:93;");
    assert_string_equal(connect_choose(&d, &(struct connect_wish){0})->name, "kafka");
    assert_int_equal(d.trust, CONNECT_TRUST_PRIVATE);
    assert_string_equal(d.authorities, "A\nB\n");
    arena_free(&a);
}

static void test_choice(void **state)
{
    struct connect_listener l[] = {own("kafka", false, 0),
                                   own("inside", false, SCRAM),
                                   own("tls", true, 0),
                                   own("both", true, SCRAM),
                                   own("users", true, SCRAM),
                                   own("machines", true, 0),
                                   own("sso", true, CONNECT_WITH_TOKEN)};
    struct connect_description d = {.listener = l, .listeners_n = sizeof l / sizeof *l};
    const struct {
        struct connect_wish wish;
        const char *name;
    } cases[] = {{{.mechanisms = CONNECT_WITH_PASSWORD}, "users"},
                 {{.mechanisms = CONNECT_WITH_TOKEN}, "sso"},
                 {{.has_certificate = true}, "machines"},
                 {{.mechanisms = SCRAM, .has_certificate = true}, "both"},
                 {{.listener = "inside"}, "inside"},
                 {{.listener = "kafka", .mechanisms = SCRAM}, "none"},
                 {{.mechanisms = 1 << CONNECT_PLAIN}, "none"}};
    (void)state;
    l[3].security.certificates = l[5].security.certificates = CONNECT_CERTIFICATES_REQUIRED;
    for (size_t i = 0; i < d.listeners_n; i++)
        l[i].addresses_n = 3;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const struct connect_listener *chosen = connect_choose(&d, &cases[i].wish);
        assert_string_equal(chosen ? chosen->name : "none", cases[i].name);
    }
    assert_string_equal(connect_choose(&d, &(struct connect_wish){0})->name, "users");
}

static void test_other_responses(void **state)
{
    struct connect_description d;
    struct arena a;
    (void)state;
    arena_init(&a, 0);
    assert_false(connect_read(SLICE_LIT("<html>"), &a, &d));
    assert_false(connect_read(SLICE_LIT("[]"), &a, &d));
    assert_true(connect_read(SLICE_LIT("{\"listeners\":[1,{\"known\":true,\"mechanisms\":[\"NEW\"],"
                                       "\"addresses\":[{\"node\":\"x\"}]}],\"events\":{}}"),
                             &a, &d));
    assert_null(connect_choose(&d, &(struct connect_wish){0}));
    arena_free(&a);
}

static void test_murmur2_is_the_default_only_where_it_always_was(void **state)
{
    static const struct {
        const char *members;
        bool is_default;
    } of_0_7_0[] = {{"", false},
                    {",\"edition\":2027", true},
                    {",\"edition\":2027,\"edition_moved\":true", false}};
    static const int64_t upgraded_ms[] = {0, 1, INT64_MAX};
    struct connect_description d;
    struct arena a = {0};
    (void)state;
    for (size_t i = 0; i < sizeof upgraded_ms / sizeof *upgraded_ms; i++) {
        struct bytes json = {0};
        d = connect_merge(&(struct view){.upgraded_ms = upgraded_ms[i]}, NULL, 0, &a);
        connect_write(&d, &json);
        assert_true(connect_read(bytes_slice(&json), &a, &d));
        assert_int_equal(d.defaults_to_murmur2, upgraded_ms[i] == 0);
        bytes_free(&json);
    }
    for (size_t i = 0; i < sizeof of_0_7_0 / sizeof *of_0_7_0; i++) {
        const char *json = arena_printf(&a, "{\"listeners\":[]%s}", of_0_7_0[i].members);
        assert_true(connect_read(slice_str(json), &a, &d));
        assert_int_equal(d.defaults_to_murmur2, of_0_7_0[i].is_default);
    }
    arena_free(&a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_silent_node_is_listed_last),
        cmocka_unit_test(test_murmur2_is_the_default_only_where_it_always_was),
        cmocka_unit_test(test_nothing_is_guessed_to_be_open),
        cmocka_unit_test(test_nodes_that_differ),
        cmocka_unit_test(test_choice),
        cmocka_unit_test(test_other_responses),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
