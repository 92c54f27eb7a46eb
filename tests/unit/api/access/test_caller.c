/* Who calls: the names that somebody may have, the way to another node, and that only the way in
 * makes somebody root. */
#include "api/internal.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include <openssl/sha.h>
#include <stdio.h>

static struct caller of(enum caller_via via, const char *name)
{
    struct caller c = {0};
    assert_true(caller_enter(&c, via, slice_str(name)));
    caller_set_address(&c, SLICE_LIT("[::1]:4711"));
    return c;
}

static void test_names(void **state)
{
    static const char *const wrong[] = {"", "*", "team:shop", "a\nb", "a\x7f"};
    char longest[CALLER_PRINCIPAL_MAX + 1];
    struct caller c = {0};
    (void)state;
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++)
        assert_false(caller_enter(&c, CALLER_PLAIN, slice_str(wrong[i])));
    memset(longest, 'x', sizeof longest);
    assert_false(caller_enter(&c, CALLER_PLAIN, slice_of(longest, sizeof longest)));
    assert_false(caller_has_entered(&c));
    assert_true(slice_eq_str(caller_principal(&c), "anonymous"));
    assert_true(caller_enter(&c, CALLER_PLAIN, slice_of(longest, sizeof longest - 1)));
    assert_int_equal(caller_principal(&c).n, CALLER_PRINCIPAL_MAX);
}

static void test_text(void **state)
{
    static const char *const wrong[] = {"",           "token",         "token - -",
                                        "token - - ", "token - - *",   "strange - - a",
                                        "token - a",  "listener - - a"};
    struct caller got;
    char text[CALLER_TEXT_BYTES];
    (void)state;
    for (int via = CALLER_LISTENER; via <= CALLER_NODE; via++) {
        struct caller c = {.via = (enum caller_via)via};
        if (via != CALLER_LISTENER)
            c = of((enum caller_via)via, "CN=shop team, O=x");
        if (via == CALLER_NAMED_TOKEN)
            snprintf(c.token, sizeof c.token, "ci");
        caller_write(&c, text);
        assert_true(caller_read(slice_str(text), &got));
        assert_memory_equal(&got, &c, sizeof c);
    }
    assert_true(caller_read(SLICE_LIT("named-token - - ci"), &got));
    assert_string_equal(got.token, "-");
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++)
        assert_false(caller_read(slice_str(wrong[i]), &got));
}

static void test_passed_on(void **state)
{
    struct api_field field[API_PASSED_FIELDS];
    /* What a client sends under the name that nodes use does not travel. */
    struct api_field forged = {SLICE_LIT("writ-caller"), SLICE_LIT("token - - admin")};
    struct api_call c = {.method = SLICE_LIT("GET"), .path = SLICE_LIT("/v1/topics")}, got;
    (void)state;
    c.field = &forged;
    c.fields_n = 1;
    for (int via = CALLER_LISTENER; via <= CALLER_NODE; via++) {
        struct bytes text = {0};
        struct caller who = {0};
        if (via != CALLER_LISTENER)
            who = of((enum caller_via)via, "admin");
        if (via == CALLER_NAMED_TOKEN)
            snprintf(who.token, sizeof who.token, "ci");
        api_call_encode(&c, &who, SLICE_NULL, &text);
        bool root = via == CALLER_TOKEN || via == CALLER_SOCKET;
        assert_true(api_call_decode(bytes_slice(&text), &got, field));
        assert_memory_equal(&got.caller, &who, sizeof who);
        assert_int_equal(got.fields_n, 0);
        assert_int_equal(caller_is_root(&got.caller), root);
        bytes_free(&text);
    }
}

static bool nobody(const struct access_question *q)
{
    (void)q;
    return false;
}

static void call_with(const char *authorization, enum caller_via via, struct api_outcome *out)
{
    struct api_config config = {.node_id = 1, .token_required = true, .allows = nobody};
    struct view view = {.version = 1};
    struct api_field field = {SLICE_LIT("authorization"), slice_str(authorization)};
    struct api_call c = {.method = SLICE_LIT("GET"),
                         .path = SLICE_LIT("/v1/topics"),
                         .field = &field,
                         .fields_n = authorization ? 1 : 0};
    if (via != CALLER_LISTENER)
        c.caller = of(via, "alice");
    SHA256((const uint8_t *)"secret", 6, config.token_sha256);
    struct api *api = api_new(&config);
    api_call(api, &view, &c, out);
    api_free(api);
}

/* The token that is shown counts before the connection's certificate. */
static void test_who_calls(void **state)
{
    static const struct {
        const char *authorization;
        enum caller_via via;
        const char *answer;
    } cases[] = {{NULL, CALLER_LISTENER, "token.required"},
                 {"Bearer wrong", CALLER_LISTENER, "token.wrong"},
                 {NULL, CALLER_CERTIFICATE, "alice has logged in, but"},
                 {"Bearer secret", CALLER_LISTENER, "admin lacks the permission"},
                 {"Bearer secret", CALLER_CERTIFICATE, "admin lacks the permission"}};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct api_outcome out;
        call_with(cases[i].authorization, cases[i].via, &out);
        assert_int_equal(out.next, API_ANSWERED);
        assert_non_null(strstr(bytes_cstr(&out.response.body), cases[i].answer));
        api_response_free(&out.response);
    }
}

/* A browser presents its certificate whichever page has made the request. */
static void test_other_sites_cannot_use_a_certificate(void **state)
{
    static const struct {
        const char *method, *name, *value;
        bool denied;
    } cases[] = {{"POST", "sec-fetch-site", "cross-site", true},
                 {"POST", "sec-fetch-site", "same-site", true},
                 {"POST", "origin", "https://other.example.com", true},
                 {"POST", "origin", "null", true},
                 {"POST", "origin", "https://writ.example.com", false},
                 {"POST", "sec-fetch-site", "same-origin", false},
                 {"POST", "user-agent", "curl", false},
                 {"GET", "sec-fetch-site", "cross-site", false}};
    const struct view view = {0};
    struct api *api = api_new(&(struct api_config){.node_id = 1, .token_required = true});
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct api_field field[] = {{SLICE_LIT("host"), SLICE_LIT("writ.example.com")},
                                    {slice_str(cases[i].name), slice_str(cases[i].value)}};
        struct api_call c = {.method = slice_str(cases[i].method),
                             .path = SLICE_LIT("/v1/tokens"),
                             .field = field,
                             .fields_n = 2,
                             .caller = of(CALLER_CERTIFICATE, "alice")};
        struct api_outcome out;
        api_call(api, &view, &c, &out);
        assert_non_null(strstr(bytes_cstr(&out.response.body),
                               cases[i].denied ? "origin.denied" : "alice has logged in, but"));
        api_response_free(&out.response);
    }
    api_free(api);
    const struct caller alice = of(CALLER_CERTIFICATE, "alice");
    assert_true(api_is_browser(&alice, true) && !api_is_browser(&alice, false));
}

/* While access is off a named token is held by its role and prefixes: also in what it says of
 * others. */
static void test_tokens_are_held(void **state)
{
    static const struct {
        enum access_role role;
        const char *method, *path, *body;
    } refused[] = {{ACCESS_ROLE_VIEWER, "POST", "/v1/changes/1/accept", "{}"},
                   {ACCESS_ROLE_OWNER, "PUT", "/v1/access", "{\"access\":\"off\"}"},
                   {ACCESS_ROLE_OWNER, "PUT", "/v1/grants/g",
                    "{\"principals\":[\"eve\"],\"role\":\"administrator\"}"},
                   {ACCESS_ROLE_OWNER, "PUT", "/v1/producers/bank",
                    "{\"team\":\"t\",\"topics\":[\"bank.*\"]}"},
                   {ACCESS_ROLE_OWNER, "POST", "/v1/apply",
                    "{\"documents\":[{\"kind\":\"Producer\",\"name\":\"p\",\"team\":\"t\","
                    "\"topics\":[\"bank.*\"]}]}"},
                   {ACCESS_ROLE_ADMINISTRATOR, "POST", "/v1/tokens",
                    "{\"name\":\"a\",\"role\":\"administrator\"}"}};
    struct api_config config = {.node_id = 1, .token_required = true};
    struct slice prefix = SLICE_LIT("shop.*");
    struct catalogue *catalogue;
    (void)state;
    assert_int_equal(catalogue_open(&catalogue, NULL), 0);
    const struct view *v = catalogue_view(catalogue);
    struct view *view = (struct view *)(uintptr_t)v, before = *v;
    for (size_t i = 0; i < sizeof refused / sizeof *refused; i++) {
        struct view_token token = {
            .name = SLICE_LIT("ci"),
            .principal = SLICE_LIT("ci"),
            .bounds = {.role = refused[i].role, .topics = &prefix, .topics_n = 1}};
        struct api_outcome out;
        struct api_call c = {.method = slice_str(refused[i].method),
                             .path = slice_str(refused[i].path),
                             .body = slice_str(refused[i].body),
                             .passed_on = true,
                             .controller = 1,
                             .caller = of(CALLER_NAMED_TOKEN, "ci")};
        view->token = &token;
        view->tokens_n = 1;
        snprintf(c.caller.token, sizeof c.caller.token, "ci");
        struct api *api = api_new(&config);
        api_call(api, view, &c, &out);
        if (out.next != API_ANSWERED || out.response.status != 403)
            fail_msg("%s %s: %s", refused[i].method, refused[i].path,
                     bytes_cstr(&out.response.body));
        api_response_free(&out.response);
        api_free(api);
    }
    view->token = before.token;
    view->tokens_n = before.tokens_n;
    view_unref(v);
    catalogue_close(catalogue);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_names),
        cmocka_unit_test(test_text),
        cmocka_unit_test(test_passed_on),
        cmocka_unit_test(test_who_calls),
        cmocka_unit_test(test_tokens_are_held),
        cmocka_unit_test(test_other_sites_cannot_use_a_certificate),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
