/* Changes of Raft's membership (member/votes.c) with Raft and the catalogue played by hand: what
 * comes when, and which change it settles. */
#include "member/internal.h"

#include "base/mem.h"
#include "placement/voters.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

enum { NODES = 3, CALLS = 8 };

/* ---- Raft and the catalogue ---- */

static struct {
    char what[16];
    uint64_t id, number;
} raft_call[CALLS];
static struct {
    struct request *request;
    uint64_t number;
} asked[CALLS];
static size_t raft_calls, asks;
static enum err_code raft_refuses;
static bool drained;
static struct view_node node[NODES];
static struct view view;
static struct member member;
static struct member_effects effects;

void __wrap_requests_own(struct member *m, struct request *request, enum ask_owner owner,
                         uint64_t number)
{
    (void)m;
    assert_int_equal(owner, ASK_VOTES);
    assert_true(asks < CALLS);
    asked[asks].request = request;
    asked[asks++].number = number;
}

bool __wrap_controller_is_drained(const struct controller *c, int32_t id)
{
    (void)c, (void)id;
    return drained;
}

void __wrap_controller_judge_voter(const struct controller *c, struct voter_facts *facts)
{
    (void)c;
    facts->is_settled = true;
}

bool __wrap_catalogue_is_applying(const struct catalogue *c)
{
    (void)c;
    return false;
}

bool __wrap_chosen_role_applies(struct catalogue *c, const struct view_node *n)
{
    (void)c, (void)n;
    return false;
}

/* ---- the stage ---- */

static struct {
    int times;
    enum err_code code;
    char text[200];
} told[2];

static void raft_says_to(uint64_t number, enum member_outcome outcome, enum err_code code,
                         const char *why)
{
    votes_changed(
        &member,
        &(struct member_event){
            .kind = MEMBER_ON_CHANGED, .id = number, .outcome = outcome, .code = code, .why = why});
}

static void take_told(const struct member_effect *e)
{
    size_t i = (size_t)(uintptr_t)e->to;
    told[i].times++;
    told[i].code = e->code;
    snprintf(told[i].text, sizeof told[i].text, "%.*s", SLICE_FMT(bytes_slice(&e->text)));
}

/* What the step has said, carried out: Raft takes it, or refuses at once. */
static void carry(void)
{
    for (size_t i = 0; i < effects.n; i++) {
        struct member_effect e = effects.effect[i];
        const char *what = e.kind == MEMBER_DO_ADD      ? "add"
                           : e.kind == MEMBER_DO_REMOVE ? "remove"
                                                        : "transfer";
        char why[40];
        if (e.kind == MEMBER_DO_TOLD) {
            take_told(&e);
        } else if (raft_refuses) {
            snprintf(why, sizeof why, "Raft refuses to %s", what);
            raft_says_to(e.id, MEMBER_REFUSED, raft_refuses, why);
        } else {
            assert_true(raft_calls < CALLS);
            snprintf(raft_call[raft_calls].what, sizeof raft_call[0].what, "%s", what);
            raft_call[raft_calls].id = e.raft_id;
            raft_call[raft_calls++].number = e.id;
        }
    }
    member_effects_clear(&effects);
}

/* Node 1 leads Raft; 1 and 2 vote, 3 follows and is not ready to vote. */
static int open_stage(void **state)
{
    static const char *const roles[] = {"voter", "voter", "observer"};
    (void)state;
    memset(told, 0, sizeof told);
    raft_calls = asks = 0;
    raft_refuses = ERR_OK;
    drained = false;
    view = (struct view){.version = 1, .node = node, .nodes_n = NODES};
    member = (struct member){.view = &view, .out = &effects, .votes = votes_new()};
    member.config.linked = true;
    member.controller = (struct controller *)(uintptr_t)1; /* never looked into */
    for (int i = 0; i < NODES; i++) {
        node[i] = (struct view_node){.id = i + 1,
                                     .state = SLICE_LIT("active"),
                                     .role = slice_str(roles[i]),
                                     .raft_id = (uint64_t)i + 71,
                                     .peer_address = SLICE_LIT("host:1")};
        member.now.raft.server[i] = (struct member_server){
            .raft_id = (uint64_t)i + 71, .node = 2, .votes = true, .self = i == 0};
    }
    node[2].fenced = true;
    member.now.raft.servers_n = 2;
    return 0;
}

static int close_stage(void **state)
{
    (void)state;
    assert_false(votes_under_way(&member));
    votes_free(&member);
    member_effects_free(&effects);
    return 0;
}

static void tick(int64_t now_ms)
{
    member.now.boot_ms = now_ms;
    votes_tick(&member);
    carry();
}

static void raft_says(size_t i, enum member_outcome outcome, const char *text)
{
    raft_says_to(raft_call[i].number, outcome, ERR_OK, text);
    carry();
}

static void catalogue_says(size_t i, enum err_code code, const char *message)
{
    struct result r = {.code = code};
    snprintf(r.message, sizeof r.message, "%s", message);
    votes_answered(&member, asked[i].number, &r);
    request_free(asked[i].request);
    carry();
}

static void promote(int32_t id, size_t who)
{
    node[id - 1].fenced = false;
    votes_promote(&member, &(struct member_event){.node = id,
                                                  .body = SLICE_LIT("olga"),
                                                  .text = SLICE_LIT("c-1"),
                                                  .to = (void *)(uintptr_t)who});
    carry();
}

static void forget(int32_t id, size_t who)
{
    votes_forget(&member, &(struct member_event){.node = id, .to = (void *)(uintptr_t)who});
    carry();
}

static const char *stuck(int32_t *id)
{
    struct member_facts facts;
    votes_facts(&member, &facts);
    *id = facts.stuck;
    return facts.stuck_why;
}

static void is_stuck(int32_t id, const char *why)
{
    int32_t at;
    const char *text = stuck(&at);
    assert_int_equal(at, id);
    if (why)
        assert_non_null(strstr(text, why));
}

static void role_is_asked(size_t i, const char *role, const char *principal)
{
    const struct request *r = asked[i].request;
    assert_int_equal(r->kind, REQUEST_NODE_ROLE);
    assert_true(slice_eq_str(r->node.role, role));
    assert_true(slice_eq_str(r->principal, principal));
}

/* ---- tests ---- */

static void test_promote_names_who_asked(void **state)
{
    (void)state;
    promote(3, 0);
    assert_string_equal(raft_call[0].what, "add");
    assert_int_equal(raft_call[0].id, 73);
    promote(2, 1); /* one at a time */
    assert_int_equal(told[1].code, ERR_UNAVAILABLE);
    raft_says(0, MEMBER_APPLIED, "");
    role_is_asked(0, "voter", "olga");
    assert_true(slice_eq_str(asked[0].request->correlation_id, "c-1"));
    assert_int_equal(told[0].times, 0);
    catalogue_says(0, ERR_OK, "");
    assert_int_equal(told[0].times, 1);
    assert_int_equal(told[0].code, ERR_OK);
}

/* Leadership is lost while Raft works; it comes back, another change begins, and only then does the
 * first one's answer arrive. */
static void test_a_late_answer_of_raft_settles_nothing(void **state)
{
    (void)state;
    struct controller *mine = member.controller;
    promote(3, 0);
    member.controller = NULL;
    tick(10);
    assert_int_equal(told[0].code, ERR_UNAVAILABLE);
    member.controller = mine;
    forget(2, 1);
    assert_string_equal(raft_call[1].what, "remove");
    raft_says(0, MEMBER_UNKNOWN, "late");
    assert_int_equal(told[1].times, 0);
    assert_true(votes_under_way(&member));
    raft_says(1, MEMBER_APPLIED, "");
    assert_int_equal(told[0].times, 1);
    assert_int_equal(told[1].times, 1);
    assert_int_equal(told[1].code, ERR_OK);
    assert_int_equal(asks, 0); /* the first one's role was not told under the second's name */
}

static void test_a_late_answer_of_the_catalogue_settles_nothing(void **state)
{
    (void)state;
    struct controller *mine = member.controller;
    promote(3, 0);
    raft_says(0, MEMBER_APPLIED, "");
    member.controller = NULL;
    tick(10);
    member.controller = mine;
    forget(2, 1);
    catalogue_says(0, ERR_CONFLICT, "late");
    assert_int_equal(told[1].times, 0);
    raft_says(1, MEMBER_APPLIED, "");
    assert_int_equal(told[1].code, ERR_OK);
    assert_int_equal(told[0].times, 1);
}

/* And one that comes when nothing is under way, or at the end, is heard by nobody. */
static void test_an_answer_after_the_end(void **state)
{
    (void)state;
    promote(3, 0);
    member.stopping = true;
    votes_drop(&member);
    carry();
    raft_says(0, MEMBER_APPLIED, "");
    assert_int_equal(told[0].times, 1);
    assert_int_equal(asks, 0);
}

static void test_a_vote_goes_when_the_node_is_empty(void **state)
{
    (void)state;
    node[1].draining = node[1].removing = true;
    tick(10);
    assert_int_equal(raft_calls, 0); /* it may still be taken back */
    drained = true;
    tick(1500);
    assert_string_equal(raft_call[0].what, "remove");
    assert_int_equal(raft_call[0].id, 72);
    raft_says(0, MEMBER_APPLIED, "");
    role_is_asked(0, "observer", "controller");
    catalogue_says(0, ERR_OK, "");
    is_stuck(0, NULL);
}

/* A controller that was lost between the two: the next one finishes. */
static void test_the_catalogue_is_told_what_raft_did(void **state)
{
    (void)state;
    node[1].draining = node[1].removing = drained = true;
    member.now.raft.servers_n = 1;
    tick(10);
    assert_int_equal(raft_calls, 0);
    role_is_asked(0, "observer", "controller");
    catalogue_says(0, ERR_OK, "");
}

static void test_what_keeps_a_vote_is_told(void **state)
{
    (void)state;
    node[1].draining = node[1].removing = drained = true;
    raft_refuses = ERR_CONFLICT;
    tick(10);
    is_stuck(2, "Raft refuses to remove");
    raft_refuses = ERR_OK;
    tick(1500);
    raft_says(0, MEMBER_APPLIED, "");
    catalogue_says(0, ERR_OK, "");
    is_stuck(0, NULL);
}

/* The controller itself is removed: somebody else has to take over first. */
static void test_the_controller_hands_over_or_says_why_not(void **state)
{
    (void)state;
    node[0].draining = node[0].removing = drained = true;
    raft_refuses = ERR_NOT_FOUND;
    tick(10);
    is_stuck(1, "no other voter is reachable");
    raft_refuses = ERR_OK;
    tick(1500);
    assert_string_equal(raft_call[0].what, "transfer");
    member.controller = NULL;
    raft_says(0, MEMBER_APPLIED, "");
    assert_false(votes_under_way(&member));
    tick(3000);
    is_stuck(0, NULL);
}

static void test_forgetting_the_controller_is_answered(void **state)
{
    (void)state;
    raft_refuses = ERR_NOT_FOUND;
    forget(1, 0);
    assert_int_equal(told[0].code, ERR_CONFLICT);
    assert_non_null(strstr(told[0].text, "writ node promote"));
}

/* A gone node is no member of Raft any more; one that is stuck does not keep another waiting. */
static void test_gone_nodes_leave_raft(void **state)
{
    (void)state;
    node[1].state = SLICE_LIT("gone");
    node[1].role = SLICE_LIT("observer");
    node[2].role = SLICE_LIT("voter"); /* replaced: it is to vote again */
    node[2].fenced = false;
    raft_refuses = ERR_CONFLICT;
    tick(10);
    tick(1500);
    raft_refuses = ERR_OK;
    tick(3000);
    raft_says(0, MEMBER_APPLIED, "");
    bool added = !strcmp(raft_call[0].what, "add");
    if (added)
        catalogue_says(0, ERR_OK, "");
    tick(4500);
    assert_string_equal(raft_call[1].what, added ? "remove" : "add");
    raft_says(1, MEMBER_APPLIED, "");
    if (!added)
        catalogue_says(0, ERR_OK, "");
}

/* Another folder joined under a voter's number (writ node add --node 2): the old Raft id would
 * count in every majority and never answer. */
static void test_a_ghost_loses_its_vote(void **state)
{
    (void)state;
    node[1].raft_id = 99;
    raft_refuses = ERR_CONFLICT; /* too few others answer */
    tick(10);
    assert_false(votes_under_way(&member));
    tick(60); /* nothing waits for it: the others have their turn */
    assert_false(votes_under_way(&member));
    raft_refuses = ERR_OK;
    tick(1500);
    assert_string_equal(raft_call[0].what, "remove");
    assert_int_equal(raft_call[0].id, 72);
    raft_says(0, MEMBER_APPLIED, "");
    assert_int_equal(asks, 0); /* the node's role stays: it votes again */
    member.now.raft.servers_n = 1;
    tick(3000);
    assert_string_equal(raft_call[1].what, "add");
    assert_int_equal(raft_call[1].id, 99);
    raft_says(1, MEMBER_APPLIED, "");
    catalogue_says(0, ERR_OK, "");
}

/* A voter was taken out: who is ready takes its place, from the rack that has no voter. */
static void test_voters_are_odd(void **state)
{
    (void)state;
    struct view_node four[4] = {node[0], node[1], node[2], node[2]};
    static const char *const racks[] = {"a", "b", "a", "c"};
    for (int i = 0; i < 4; i++)
        four[i].rack = slice_str(racks[i]);
    four[3].id = 4;
    four[3].raft_id = 74;
    view.node = four;
    view.nodes_n = 4;
    tick(10);
    assert_int_equal(raft_calls, 0); /* nobody is ready */
    four[2].fenced = four[3].fenced = false;
    tick(1500);
    assert_string_equal(raft_call[0].what, "add");
    assert_int_equal(raft_call[0].id, 74);
    raft_says(0, MEMBER_APPLIED, "");
    role_is_asked(0, "voter", "controller");
    catalogue_says(0, ERR_OK, "");
    four[3].role = SLICE_LIT("voter");
    member.now.raft.server[2] = (struct member_server){.raft_id = 74, .votes = true};
    member.now.raft.servers_n = 3;
    tick(3000);
    assert_int_equal(raft_calls, 1);
}

/* Two of three voters leave at once: the first is made good before the second goes. */
static void test_voters_leave_one_by_one(void **state)
{
    (void)state;
    struct view_node five[5] = {node[0], node[1], node[1], node[2], node[2]};
    five[2].id = 3;
    five[2].raft_id = 73;
    five[1].removing = five[2].removing = true;
    for (int i = 3; i < 5; i++) {
        five[i].id = i + 1;
        five[i].raft_id = (uint64_t)i + 71;
        five[i].fenced = false;
    }
    member.now.raft.servers_n = 3;
    view.node = five;
    view.nodes_n = 5;
    drained = true;
    tick(10);
    assert_string_equal(raft_call[0].what, "remove");
    size_t gone = raft_call[0].id == 72 ? 1 : 2;
    raft_says(0, MEMBER_APPLIED, "");
    role_is_asked(0, "observer", "controller");
    catalogue_says(0, ERR_OK, "");
    five[gone].role = SLICE_LIT("observer");
    member.now.raft.server[gone] = member.now.raft.server[2];
    member.now.raft.servers_n = 2;
    tick(1500);
    assert_string_equal(raft_call[1].what, "add");
    raft_says(1, MEMBER_APPLIED, "");
    catalogue_says(1, ERR_OK, "");
}

static void test_a_promotion_right_after_a_move_of_the_vote_stays(void **state)
{
    (void)state;
    struct view_node four[4] = {node[0], node[1], node[1], node[1]};
    static const char *const racks[] = {"a", "a", "b", "c"};
    for (int i = 0; i < 4; i++) {
        four[i].id = i + 1;
        four[i].raft_id = (uint64_t)i + 71;
        four[i].rack = slice_str(racks[i]);
    }
    four[3].role = SLICE_LIT("observer");
    view.node = four;
    view.nodes_n = 4;
    view.level = VIEW_LEVEL_LAST;
    member.config.self.id = 1;
    member.config.rebalance_ms = 1;
    member.now.raft.servers_n = 3;
    tick(10);
    tick(1500);
    assert_int_equal(raft_call[0].id, 74);
    raft_says(0, MEMBER_APPLIED, "");
    catalogue_says(0, ERR_OK, "");
    four[3].role = SLICE_LIT("voter");
    member.now.raft.server[3] = (struct member_server){.raft_id = 74, .votes = true};
    member.now.raft.servers_n = 4;
    tick(1510);
    assert_string_equal(raft_call[1].what, "remove");
    assert_int_equal(raft_call[1].id, 72);
    raft_says(1, MEMBER_APPLIED, "");
    catalogue_says(1, ERR_OK, "");
    member.now.raft.server[1].votes = false;
    promote(2, 0); /* before the next tick */
    raft_says(2, MEMBER_APPLIED, "");
    catalogue_says(2, ERR_OK, "");
    member.now.raft.server[1].votes = true;
    tick(1520);
    assert_int_equal(raft_calls, 3);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, open_stage, close_stage)
    const struct CMUnitTest tests[] = {
        TEST(test_promote_names_who_asked),
        TEST(test_a_late_answer_of_raft_settles_nothing),
        TEST(test_a_late_answer_of_the_catalogue_settles_nothing),
        TEST(test_an_answer_after_the_end),
        TEST(test_a_vote_goes_when_the_node_is_empty),
        TEST(test_the_catalogue_is_told_what_raft_did),
        TEST(test_what_keeps_a_vote_is_told),
        TEST(test_the_controller_hands_over_or_says_why_not),
        TEST(test_forgetting_the_controller_is_answered),
        TEST(test_gone_nodes_leave_raft),
        TEST(test_a_ghost_loses_its_vote),
        TEST(test_voters_are_odd),
        TEST(test_voters_leave_one_by_one),
        TEST(test_a_promotion_right_after_a_move_of_the_vote_stays),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
