/* Tokens for OAUTHBEARER: their text, the messages, and when a node reads its own again. */
#include "base/mem.h"
#include "events/loop/state.h"
#include "mirror/source/bearer.h"
#include "mirror/source/node_token.h"
#include "sasl/client.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define JWT_UNTIL_20_S "e30.eyJleHAiOjIwfQ.c2ln" /* {"exp":20} */

static void test_texts(void **state)
{
    static const struct {
        const char *text, *token;
        int64_t expires_ms;
    } cases[] = {{" a-b_c~+/=\r\n", "a-b_c~+/=", 0},
                 {JWT_UNTIL_20_S, JWT_UNTIL_20_S, 20000},
                 {"a.b.c", "a.b.c", 0},
                 {"a..", "a..", 0},
                 {"{\"access_token\": \"a\\/b\", \"expires_in\": 2}\n", "a/b", 3000},
                 {"{\"access_token\": \"a\", \"expires_in\": 1e300}", "a", 0},
                 {"{\"error\": \"invalid_client\"}", "", 0},
                 {"a\1host=b", "", 0},
                 {"Bearer a", "", 0},
                 {"", "", 0}};
    struct arena a = {0};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct bearer got = bearer_parse(slice_str(cases[i].text), 1000, &a);
        assert_true(slice_eq_str(got.token, cases[i].token));
        assert_int_equal(got.expires_ms, cases[i].expires_ms);
    }
    arena_free(&a);
}

static void test_messages(void **state)
{
    struct sasl_credential credential = {.mechanism = SASL_OAUTHBEARER,
                                         .user = SLICE_LIT("unsent"),
                                         .password = SLICE_LIT("t"),
                                         .extensions = SLICE_LIT("pool=p\1")};
    struct sasl_client c;
    struct bytes out = {0};
    (void)state;
    sasl_client_begin(&c, &credential, SLICE_NULL, &out);
    assert_string_equal(bytes_cstr(&out), "n,,\1auth=Bearer t\1pool=p\1\1");
    assert_int_equal(sasl_client_take(&c, SLICE_NULL, &out), SASL_DONE);
    bytes_clear(&out);
    assert_int_equal(sasl_client_take(&c, SLICE_LIT("{}"), &out), SASL_ANSWER);
    assert_string_equal(bytes_cstr(&out), "\1");
    assert_int_equal(sasl_client_take(&c, SLICE_NULL, &out), SASL_FAILED);
    sasl_client_end(&c);
    bytes_free(&out);
}

static struct {
    struct gateway gateway;
    int64_t clock_ms;
    link_token_done *done; /* of the read that is running */
    void *arg;
} shell;

static int64_t read_clock(const struct gateway *g)
{
    (void)g;
    return shell.clock_ms;
}

static void begin_read(struct gateway *g, const struct link_token_setting *setting,
                       link_token_done *done, void *arg)
{
    (void)g;
    (void)setting;
    assert_null(shell.done);
    shell.done = done;
    shell.arg = arg;
}

/* NULL: the command fails. */
static void end_read(const char *text)
{
    link_token_done *done = shell.done;
    assert_non_null(done);
    shell.done = NULL;
    done(shell.arg, &(struct link_token_text){.err = text ? NULL : &(struct err){ERR_DENIED, "no"},
                                              .token = slice_str(text)});
}

static uint64_t expect_state(struct node_token *t, int64_t at_ms, enum node_token_state wanted)
{
    shell.clock_ms = at_ms;
    struct node_token_value v = node_token_get(t);
    assert_int_equal(v.state, wanted);
    return v.version;
}

static void test_a_command_runs_when_its_token_is_due(void **state)
{
    static const struct gateway_io io = {
        .now_ms = read_clock, .time_ms = read_clock, .read_link_token = begin_read};
    const struct link_token_setting setting = {.link = "old", .servers = "a:1,b:1", .command = "c"};
    struct link_source source = {.servers = {&SLICE_LIT("B:1"), 1}};
    const char *mismatch;
    (void)state;
    shell.gateway.io = &io;
    shell.gateway.config = (struct gateway_settings){.link_token = &setting, .link_tokens_n = 1};
    struct node_token *t = node_token_find(&shell.gateway, SLICE_LIT("old"), &source, &mismatch);
    source.servers.item[0] = SLICE_LIT("a:11");
    assert_null(node_token_find(&shell.gateway, SLICE_LIT("old"), &source, &mismatch));

    expect_state(t, 0, NODE_TOKEN_PENDING);
    expect_state(t, 0, NODE_TOKEN_PENDING);
    end_read(JWT_UNTIL_20_S);
    expect_state(t, 9999, NODE_TOKEN_READY);
    expect_state(t, 10000, NODE_TOKEN_PENDING); /* half of its lifetime */
    end_read(NULL);
    expect_state(t, 19999, NODE_TOKEN_READY);
    end_read(NULL);
    expect_state(t, 20000, NODE_TOKEN_FAILED);
    expect_state(t, 25000, NODE_TOKEN_PENDING);
    end_read("opaque");
    node_token_renew_by(t, expect_state(t, 25000, NODE_TOKEN_READY), 40000);
    expect_state(t, 39999, NODE_TOKEN_READY);
    expect_state(t, 40000, NODE_TOKEN_PENDING);
    end_read("rejected");
    node_token_note_rejected(t, expect_state(t, 40000, NODE_TOKEN_READY));
    expect_state(t, 45000, NODE_TOKEN_PENDING);
    end_read("not a token");
    expect_state(t, 45000, NODE_TOKEN_FAILED);
    shell.gateway.service->service->close(shell.gateway.service->state);
    mem_free(shell.gateway.service);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_texts),
        cmocka_unit_test(test_messages),
        cmocka_unit_test(test_a_command_runs_when_its_token_is_due),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
