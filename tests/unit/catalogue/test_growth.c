/* Adding a user, a token or a Grant builds only that one anew, and the view is what a full build
 * would make. Sharing is observed by address, so nothing here depends on speed. */
#include "help.h"

#include "access/rules.h"
#include "catalogue/access/tokens.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

static void must(struct world *w, struct request *r)
{
    struct result out = world_do(w, r);
    if (out.code != ERR_OK)
        fail_msg("%s: %s", out.reason, out.message);
    result_free(&out);
}

static void open_world(struct world *w)
{
    world_open(w);
    w->check = false;
}

static struct slice numbered(struct arena *a, const char *stem, uint64_t n)
{
    return slice_str(arena_printf(a, "%s%u", stem, (unsigned)n));
}

static void set_user(struct world *w, uint64_t n, bool remove)
{
    struct request *r = world_request(w, REQUEST_CREDENTIALS);
    struct request_credential *k = arena_zalloc(&r->arena, 2, sizeof *k);
    for (int i = 0; i < 2; i++)
        k[i] = (struct request_credential){
            .user = numbered(&r->arena, "u", n),
            .keys = {.hash = i ? SCRAM_SHA_512 : SCRAM_SHA_256, .iterations = 4096, .salt_n = 16},
            .remove = remove};
    r->credentials.item = k;
    r->credentials.n = 2;
    must(w, r);
}

static void test_users(void **state)
{
    enum { USERS = 300 };
    bool there[USERS] = {false};
    struct world w;
    (void)state;
    open_world(&w);
    set_user(&w, USERS, false);
    const struct view *first = catalogue_view(w.a);
    for (int i = 0; i < 2 * USERS; i++) {
        uint64_t n = world_random(&w) % USERS;
        there[n] = world_random(&w) % 4 != 0;
        set_user(&w, n, !there[n]);
    }
    const struct view *v = catalogue_view(w.a);
    struct arena a;
    size_t count = 1;
    arena_init(&a, 0);
    for (uint64_t n = 0; n < USERS; n++) {
        assert_int_equal(view_credential(v, numbered(&a, "u", n), SCRAM_SHA_512) != NULL, there[n]);
        count += there[n];
    }
    assert_int_equal(view_credentials_n(v), 2 * count);
    assert_ptr_equal(view_credential(v, numbered(&a, "u", USERS), SCRAM_SHA_256),
                     view_credential_at(first, 0));
    arena_free(&a);
    view_unref(first);
    view_unref(v);
    world_close(&w);
}

static void add_token(struct world *w, uint64_t n)
{
    static const struct view_config set[] = {{SLICE_LIT(TOKEN_SET_PRINCIPAL), SLICE_LIT("ci")},
                                             {SLICE_LIT(TOKEN_SET_ROLE), SLICE_LIT("owner")},
                                             {SLICE_LIT(TOKEN_SET_TOPICS), SLICE_LIT("a.*\nb")}};
    struct request *r = world_request(w, REQUEST_TOKEN_ADD);
    r->name = numbered(&r->arena, "t", n);
    r->token.digest = slice_of(r->random, VIEW_TOKEN_DIGEST_BYTES);
    r->token.config = set;
    r->token.config_n = sizeof set / sizeof *set;
    must(w, r);
}

static void test_tokens(void **state)
{
    enum { TOKENS = 1000, TOKEN_STEP = 367 };
    struct world w;
    (void)state;
    open_world(&w);
    add_token(&w, 0);
    const struct view *first = catalogue_view(w.a);
    for (uint64_t n = 1; n < TOKENS; n++)
        add_token(&w, n * TOKEN_STEP % TOKENS);
    struct request *r = world_request(&w, REQUEST_TOKEN_REVOKE);
    r->name = request_text(r, "t500");
    must(&w, r);
    add_token(&w, TOKENS); /* takes the place of the revoked one */
    const struct view *v = catalogue_view(w.a);
    assert_int_equal(v->tokens_n, TOKENS);
    assert_null(view_token_by_name(v, SLICE_LIT("t500")));
    for (size_t i = 0; i < v->tokens_n; i++) {
        assert_ptr_equal(view_token_by_name(v, v->token[i].name), &v->token[i]);
        assert_true(slice_eq_str(v->token[i].bounds.topics[1], "b"));
    }
    assert_ptr_equal(v->token[0].name.p, first->token[0].name.p);
    view_unref(first);
    view_unref(v);
    world_close(&w);
}

static struct access_answer reads(const struct view *v, const struct access_rules *rules,
                                  struct slice who, struct slice topic)
{
    const struct access_question q = {.principal = who,
                                      .need = {ACCESS_READ, ACCESS_TOPIC},
                                      .name = topic,
                                      .rules = rules,
                                      .view = v};
    struct access_answer answer;
    access_decide(&q, &answer);
    return answer;
}

static void open_with_access(struct world *w)
{
    open_world(w);
    world_must(w,
               "[{\"kind\":\"Grant\",\"name\":\"admins\",\"principals\":[\"ada\"],\"role\":"
               "\"administrator\"},{\"kind\":\"Team\",\"name\":\"t\",\"members\":[\"p0\",\"p1\"]}]",
               true);
    struct request *r = world_request(w, REQUEST_ACCESS);
    r->access.enforce = true;
    must(w, r);
}

static void put_grant(struct world *w, uint64_t name, const char *who, uint64_t topic, bool deny)
{
    char json[300];
    (void)snprintf(json, sizeof json,
                   "[{\"kind\":\"Grant\",\"name\":\"g%u\",\"principals\":[\"%s\"],\"operations\":"
                   "[\"read\"],\"topics\":[\"x%u%s\"],\"effect\":\"%s\"}]",
                   (unsigned)name, who, (unsigned)topic, name % 7 ? "" : "*",
                   deny ? "deny" : "allow");
    must(w, world_documents(w, json));
}

static void test_grants_are_rarely_all_compiled(void **state)
{
    enum { GRANTS = 400 };
    struct world w;
    int compiled = 0;
    (void)state;
    open_with_access(&w);
    for (uint64_t n = 0; n < GRANTS; n++) {
        const struct view *before = catalogue_view(w.a);
        put_grant(&w, n, "app", n, false);
        const struct view *v = catalogue_view(w.a);
        compiled += reads(v, v->access, SLICE_LIT("ada"), SLICE_LIT("x")).rule.p !=
                    reads(before, before->access, SLICE_LIT("ada"), SLICE_LIT("x")).rule.p;
        view_unref(before);
        view_unref(v);
    }
    assert_in_range(compiled, 1, GRANTS / 50);
    world_close(&w);
}

static void compare_with_full_build(struct world *w)
{
    const struct view *v = catalogue_view(w->a);
    struct access_rules *full = view_access_rules(v);
    struct arena a;
    arena_init(&a, 0);
    assert_int_equal(access_rules_n(v->access), access_rules_n(full));
    assert_true(access_has_administrator(v->access));
    for (uint64_t who = 0; who < 4; who++)
        for (uint64_t topic = 0; topic < 60; topic++) {
            struct slice p = numbered(&a, "p", who), x = numbered(&a, "x", topic);
            struct access_answer got = reads(v, v->access, p, x), wanted = reads(v, full, p, x);
            assert_int_equal(got.allowed, wanted.allowed);
            assert_int_equal(got.why, wanted.why);
        }
    arena_free(&a);
    access_unref(full);
    view_unref(v);
}

static void test_grants_decide_as_a_full_build(void **state)
{
    static const char *const who[] = {"p0", "p1", "p2", "p3", "team:t", "*"};
    struct world w;
    (void)state;
    open_with_access(&w);
    for (uint64_t n = 0; n < 250; n++) {
        uint64_t earlier = n - world_random(&w) % (n < 5 ? n + 1 : 5);
        uint64_t name = n % 97 == 96 ? 0 : n % 4 ? n : earlier;
        char text[16];
        (void)snprintf(text, sizeof text, "g%u", (unsigned)earlier);
        if (n % 11 == 10) {
            struct result out = world_delete(&w, DOCUMENT_GRANT, text, NULL);
            result_free(&out);
        } else {
            const char *principal = who[world_random(&w) % 6];
            put_grant(&w, name, principal, world_random(&w) % 60, n % 9 == 8);
        }
        compare_with_full_build(&w);
    }
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_users),
        cmocka_unit_test(test_tokens),
        cmocka_unit_test(test_grants_are_rarely_all_compiled),
        cmocka_unit_test(test_grants_decide_as_a_full_build),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
