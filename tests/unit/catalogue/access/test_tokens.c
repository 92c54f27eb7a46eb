/* Requests of a named token that is revoked between their authentication and their decision. */
#include "../help.h"

#include "catalogue/access/tokens.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

static void expect(struct world *w, struct request *r, enum err_code code)
{
    struct result out = world_do(w, r);
    assert_int_equal(out.code, code);
    assert_int_equal(out.changed, code == ERR_OK);
    result_free(&out);
}

static struct request *add_token(struct world *w, const char *name)
{
    static const struct view_config set[] = {{SLICE_LIT(TOKEN_SET_PRINCIPAL), SLICE_LIT("ci")},
                                             {SLICE_LIT(TOKEN_SET_ROLE), SLICE_LIT("owner")}};
    struct request *r = world_request(w, REQUEST_TOKEN_ADD);
    r->name = slice_str(name);
    r->token.digest = slice_of(r->random, VIEW_TOKEN_DIGEST_BYTES);
    r->token.config = set;
    r->token.config_n = sizeof set / sizeof *set;
    return r;
}

static struct request *revoke_token(struct world *w, const char *name)
{
    struct request *r = world_request(w, REQUEST_TOKEN_REVOKE);
    r->name = slice_str(name);
    return r;
}

static void open_with_token(struct world *w, const char *name)
{
    world_open(w);
    expect(w, add_token(w, name), ERR_OK);
}

static struct request *by_token(struct request *r, const char *name)
{
    assert_true(caller_enter(&r->caller, CALLER_NAMED_TOKEN, SLICE_LIT("ci")));
    (void)snprintf(r->caller.token, sizeof r->caller.token, "%s", name);
    return r;
}

static struct request *add_team(struct world *w, const char *name)
{
    char documents[80];
    (void)snprintf(documents, sizeof documents, "[{\"kind\":\"Team\",\"name\":\"%s\"}]", name);
    return world_documents(w, documents);
}

static void test_a_revoked_token_changes_nothing(void **state)
{
    struct world w;
    (void)state;
    open_with_token(&w, "job");
    expect(&w, by_token(add_team(&w, "before"), "job"), ERR_OK);
    expect(&w, by_token(revoke_token(&w, "job"), "job"), ERR_OK);
    expect(&w, by_token(add_team(&w, "after"), "job"), ERR_DENIED);
    expect(&w, by_token(add_token(&w, "successor"), "job"), ERR_DENIED);
    /* A revoked token is forgotten when a new one needs its place. */
    struct request *deletion = world_request(&w, REQUEST_DELETE);
    deletion->name = SLICE_LIT("before");
    deletion->deletion.kind = DOCUMENT_TEAM;
    expect(&w, by_token(deletion, "forgotten"), ERR_DENIED);
    expect(&w, by_token(add_team(&w, "after"), "forgotten"), ERR_DENIED);
    /* What it has done is still recorded. */
    struct request *note = world_request(&w, REQUEST_RECORDS_READ);
    note->name = SLICE_LIT("a");
    expect(&w, by_token(note, "job"), ERR_OK);
    struct request *skip = world_request(&w, REQUEST_DAMAGE);
    skip->name = SLICE_LIT("a");
    skip->damage = (struct request_damage){.event = DAMAGE_EVENT_SKIPPED,
                                           .partition = &(struct request_partition){.partition = 0},
                                           .partitions_n = 1};
    expect(&w, by_token(skip, "job"), ERR_OK);
    world_close(&w);
}

static struct request *approved_by_token(struct request *r, const char *name)
{
    r->consent = (struct consent){.principal = SLICE_LIT("ci"), .token = slice_str(name)};
    return r;
}

static void test_a_revoked_token_approves_nothing(void **state)
{
    struct world w;
    (void)state;
    open_with_token(&w, "job");
    expect(&w, approved_by_token(add_team(&w, "before"), "job"), ERR_OK);
    expect(&w, revoke_token(&w, "job"), ERR_OK);
    expect(&w, approved_by_token(add_team(&w, "after"), "job"), ERR_DENIED);
    expect(&w, approved_by_token(add_team(&w, "after"), "forgotten"), ERR_DENIED);
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_a_revoked_token_changes_nothing),
                                       cmocka_unit_test(test_a_revoked_token_approves_nothing)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
