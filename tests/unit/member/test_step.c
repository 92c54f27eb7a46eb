/* The whole core (member_step) on one node, with Raft, brokers and the data thread played by hand:
 * what Raft refuses, and leadership that goes with requests under way. */
#include "decide/decide.h"
#include "member/member.h"

#include "base/mem.h"
#include "catalogue/facts.h"
#include "catalogue/internal.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

enum { EFFECTS_MAX = 200, ANSWERS_MAX = 8, ENTRIES_MAX = 200 };

static struct member *member;
static struct member_now now;
static struct member_effects effects;
static struct bytes entry[ENTRIES_MAX]; /* Raft's log: the first one has index 1 */
static uint64_t last_index;
/* How Raft takes what is proposed: at once, not at all, or it comes later (`held`). */
static enum { COMMITS, REFUSES, HOLDS } raft;
static uint64_t held, report, call;
static size_t proposals, carried, transfers;
static int32_t beaten; /* the receiver of the last heartbeat */
static int32_t called;
static bool is_isolated;
static struct {
    int times;
    enum err_code code;
    char reason[48], message[256];
} answer[ANSWERS_MAX];

/* ---- the stage ---- */

static void step(const struct member_event *ev)
{
    member_step(member, ev, &now, &effects);
    member_check_invariants(member);
}

static void outcome(uint64_t id, enum member_outcome o, uint64_t index)
{
    step(&(struct member_event){.kind = MEMBER_ON_PROPOSED,
                                .id = id,
                                .outcome = o,
                                .index = index,
                                .why = "the disk is full"});
}

static void append(struct slice body)
{
    assert_true(last_index < ENTRIES_MAX);
    bytes_add_slice(&entry[last_index++], body);
}

static void deliver(struct member *to, uint64_t index)
{
    member_step(to,
                &(struct member_event){.kind = MEMBER_ON_ENTRY,
                                       .index = index,
                                       .term = 1,
                                       .body = bytes_slice(&entry[index - 1])},
                &now, &effects);
}

static void propose(const struct member_effect *e)
{
    proposals++;
    if (raft == REFUSES) {
        outcome(e->id, MEMBER_REFUSED, 0);
        return;
    }
    append(bytes_slice(&e->body));
    if (raft == HOLDS) {
        held = e->id;
        return;
    }
    deliver(member, last_index);
    while (member_is_applying(member))
        step(&(struct member_event){.kind = MEMBER_ON_TURN});
    outcome(e->id, MEMBER_APPLIED, last_index);
}

static void carry_one(struct member_effect *e)
{
    size_t i = (size_t)(uintptr_t)e->to;
    switch (e->kind) {
    case MEMBER_DO_PROPOSE:
        propose(e);
        break;
    case MEMBER_DO_CALL:
        call = e->id;
        called = e->node;
        break;
    case MEMBER_DO_ISOLATED:
        is_isolated = e->yes;
        break;
    case MEMBER_DO_SEND:
        if (e->message == MEMBER_HEARTBEAT)
            beaten = e->node;
        break;
    case MEMBER_DO_TRANSFER:
        transfers++;
        break;
    case MEMBER_DO_REPORT:
        report = e->id;
        break;
    case MEMBER_DO_ANSWER:
        answer[i].times++;
        answer[i].code = e->result->code;
        snprintf(answer[i].reason, sizeof answer[i].reason, "%s", e->result->reason);
        snprintf(answer[i].message, sizeof answer[i].message, "%s", e->result->message);
        break;
    case MEMBER_DO_REGISTERED:
        step(&(struct member_event){.kind = MEMBER_ON_RUNS});
        break;
    case MEMBER_DO_VIEW:
        step(&(struct member_event){.kind = MEMBER_ON_ENFORCED, .index = e->view->version});
        break;
    default:
        break;
    }
}

/* As the shell does: in their order, with what they lead to, before it waits again. */
static void carry(void)
{
    for (carried = 0; carried < effects.n; carried++) {
        struct member_effect e = effects.effect[carried];
        struct member_effects done = {.effect = &e, .n = 1};
        effects.effect[carried] = (struct member_effect){.kind = e.kind};
        assert_true(carried < EFFECTS_MAX); /* it comes to an end */
        carry_one(&e);
        member_effects_clear(&done);
    }
    member_effects_clear(&effects);
}

static void happens(const struct member_event *ev)
{
    step(ev);
    carry();
}

static void ticks(int n)
{
    for (int i = 0; i < n; i++) {
        now.boot_ms += MEMBER_TICK_MS;
        happens(&(struct member_event){.kind = MEMBER_ON_TICK});
    }
}

static void leads(bool yes)
{
    now.raft.state = yes ? MEMBER_READY : MEMBER_FOLLOWER;
    now.raft.leader_id = yes ? 71 : 0;
    now.raft.leader = yes ? 1 : -1;
    now.raft.term++;
    step(&(struct member_event){.kind = MEMBER_ON_RAFT});
}

static struct request *create(const char *topic)
{
    struct request *r = request_new(REQUEST_TOPIC_CREATE);
    r->name = slice_str(topic);
    r->topic.partitions = r->topic.replicas = 1;
    return r;
}

static void ask(struct request *r, size_t who)
{
    r->principal = SLICE_LIT("olga");
    r->idempotency_key = slice_str(arena_printf(&r->arena, "key %zu", who));
    happens(
        &(struct member_event){.kind = MEMBER_ON_ASK, .request = r, .to = (void *)(uintptr_t)who});
}

static void is_answered(size_t who, enum err_code code, const char *reason)
{
    assert_int_equal(answer[who].times, 1);
    assert_int_equal(answer[who].code, code);
    assert_string_equal(answer[who].reason, reason);
}

static struct view_node row_of(int32_t id)
{
    return (struct view_node){.id = id,
                              .state = SLICE_LIT("active"),
                              .kafka_host = SLICE_LIT("node.example"),
                              .kafka_port = 9092,
                              .admin_url = SLICE_LIT("http://node.example"),
                              .raft_id = (uint64_t)id + 70,
                              .incarnation = (uint64_t)id + 70,
                              .peer_address = SLICE_LIT("node.example:9292"),
                              .replica_host = SLICE_LIT("node.example"),
                              .replica_port = 9392};
}

/* Node 1 is the only voter that has come; node 2 has a row, if it is awaited. */
static struct member *make_member(bool awaits_another)
{
    struct view_node voter[] = {row_of(1), row_of(2)};
    struct member_config config = {.self = row_of(1),
                                   .linked = true,
                                   .liveness_ms = 1000,
                                   .lease_ms = 1000,
                                   .bootstrap = request_new(REQUEST_BOOTSTRAP)};
    config.bootstrap->principal = SLICE_LIT("node");
    config.bootstrap->bootstrap.governance_off = true;
    config.bootstrap->bootstrap.voter =
        memcpy(arena_alloc(&config.bootstrap->arena, sizeof voter), voter, sizeof voter);
    config.bootstrap->bootstrap.voters_n = awaits_another ? 2 : 0;
    return member_new(&config);
}

static void open_member(bool awaits_another)
{
    memset(answer, 0, sizeof answer);
    raft = COMMITS;
    proposals = last_index = held = report = call = 0;
    now = (struct member_now){.boot_ms = 100000, .time_ms = 1700000000000};
    now.wall_ms = now.time_ms;
    now.raft = (struct member_raft){.open = true, .belongs = true, .servers_n = 1};
    now.raft.server[0] =
        (struct member_server){.raft_id = 71, .node = 1, .self = true, .votes = true};
    member = make_member(awaits_another);
}

static int open_stage(void **state)
{
    (void)state;
    open_member(false);
    leads(true);
    ticks(1);
    happens(&(struct member_event){.kind = MEMBER_ON_RECOVERED, .yes = true});
    ticks(1);
    struct member_facts facts;
    member_facts(member, &facts);
    assert_true(facts.serving);
    return 0;
}

static int close_stage(void **state)
{
    (void)state;
    happens(&(struct member_event){.kind = MEMBER_ON_STOP});
    member_free(member);
    member_effects_free(&effects);
    for (size_t i = 0; i < ENTRIES_MAX; i++)
        bytes_free(&entry[i]);
    return 0;
}

/* ---- tests ---- */

/* Raft gives the change back as it steps down, and the core is not told yet that it has. The
 * request begins anew and waits for what the brokers hold: nobody will come back to it. */
static void test_leadership_goes_while_a_report_is_awaited(void **state)
{
    (void)state;
    ask(create("orders"), 1);
    is_answered(1, ERR_OK, "");
    struct request *r = request_new(REQUEST_DELETE);
    r->deletion.kind = DOCUMENT_TOPIC;
    r->name = SLICE_LIT("orders");
    ask(r, 2);
    assert_true(report);
    raft = HOLDS;
    struct report_partition seen = {.topic = SLICE_LIT("orders"), .leads = true};
    struct report empty = {.made_at_ms = now.time_ms + 1, .partition = &seen, .partitions_n = 1};
    happens(&(struct member_event){.kind = MEMBER_ON_REPORT, .id = report, .report = &empty});
    assert_true(held);
    outcome(held, MEMBER_UNKNOWN, 0);
    leads(false);
    carry();
    happens(&(struct member_event){.kind = MEMBER_ON_REPORT, .id = report, .report = &empty});
    ticks(210); /* ten seconds without any controller */
    is_answered(2, ERR_UNAVAILABLE, "controller.unavailable");
    raft = COMMITS;
    leads(true);
    ask(create("payments"), 3);
    is_answered(3, ERR_OK, "");
}

/* The image that a node has which is one entry ahead. */
static void make_image(struct bytes *out)
{
    struct member *other = make_member(false);
    append(bytes_slice(&entry[0]));
    for (uint64_t i = 1; i <= last_index; i++)
        deliver(other, i);
    while (member_is_applying(other))
        member_step(other, &(struct member_event){.kind = MEMBER_ON_TURN}, &now, &effects);
    member_image(other, out);
    member_free(other);
    member_effects_clear(&effects);
}

/* Its entry is long: it is committed, and still being applied as leadership goes. The next
 * controller's image comes before that has ended. */
static void test_an_image_comes_while_an_entry_is_applied(void **state)
{
    (void)state;
    struct request *r = create("wide");
    struct bytes image = {0};
    struct err err;
    r->topic.partitions = 1000;
    raft = HOLDS;
    ask(r, 1);
    deliver(member, last_index);
    assert_true(member_is_applying(member));
    outcome(held, MEMBER_APPLIED, last_index);
    leads(false);
    carry();
    assert_int_equal(answer[1].times, 0);
    make_image(&image);
    assert_int_equal(member_restore(member, bytes_slice(&image), &now, &effects, &err), 0);
    bytes_free(&image);
    carry();
    is_answered(1, ERR_UNAVAILABLE, "outcome.unknown"); /* made, but not known where in force */
}

/* The controller stands still with a request, and this node takes its place. */
static void test_a_call_comes_back_to_the_next_controller(void **state)
{
    (void)state;
    leads(false);
    now.raft.leader_id = 72;
    now.raft.leader = 2;
    ask(create("orders"), 1);
    assert_true(call);
    leads(true);
    carry();
    happens(&(struct member_event){.kind = MEMBER_ON_RETURN, .id = call, .code = ERR_UNAVAILABLE});
    ticks(5);
    is_answered(1, ERR_OK, "");
}

/* Makes the catalogue look as release 0.3.0 has left it. */
static void commit_earlier_level(void)
{
    struct row level = meta_row(META_KEY_LEVEL, VIEW_LEVEL_THIRD, SLICE_LIT(""));
    struct row edition = meta_row(META_KEY_EDITION, 0, SLICE_LIT(""));
    struct facts_head head = {.kind = REQUEST_LEVEL,
                              .base_version = member_view(member)->version,
                              .time_ms = now.time_ms,
                              .principal = SLICE_LIT("controller"),
                              .action = SLICE_LIT("cluster.level"),
                              .detail = SLICE_LIT("{}")};
    struct facts facts = {0};
    struct bytes body = {0};
    facts_put_any(&facts, &level);
    facts_delete_any(&facts, &edition);
    assert_int_equal(facts_encode(&head, &facts, &body, NULL), 0);
    append(bytes_slice(&body));
    deliver(member, last_index);
    while (member_is_applying(member))
        step(&(struct member_event){.kind = MEMBER_ON_TURN});
    carry();
    facts_free(&facts);
    bytes_free(&body);
}

/* It does not wait for node 2, but the next level does. */
static void test_the_migration_comes_first(void **state)
{
    struct member_facts facts;
    open_member(true);
    leads(true);
    ticks(1);
    leads(false);
    commit_earlier_level();
    assert_true(member_view(member)->upgraded_ms == INT64_MAX);
    raft = REFUSES;
    proposals = 0;
    leads(true);
    happens(&(struct member_event){.kind = MEMBER_ON_RECOVERED, .yes = true});
    ask(request_new(REQUEST_PRODUCER_IDS), 1);
    member_facts(member, &facts);
    assert_true(proposals == 1 && !answer[1].times && !facts.registered);
    assert_int_equal(member_view(member)->level, VIEW_LEVEL_THIRD);
    raft = COMMITS;
    ticks(100);
    member_facts(member, &facts);
    assert_true(answer[1].times == 1 && facts.serving);
    assert_int_equal(member_view(member)->level, VIEW_LEVEL_LIVE);
    assert_true(member_view(member)->upgraded_ms == now.time_ms);
    close_stage(state);
}

/* A change in parts has no end, and Raft takes nothing: it is asked again later, not at once. */
static void test_parts_that_cannot_be_dropped_yet(void **state)
{
    (void)state;
    struct request *r = create("orders");
    struct result out = {0};
    struct bytes part = {0};
    r->principal = SLICE_LIT("olga");
    struct decision *d = decision_begin(member_catalogue(member), r, 1, &out);
    while (decision_more(d, SIZE_MAX))
        ;
    assert_true(decision_entry(d, &part));
    decision_end(d);
    result_free(&out);
    request_free(r);
    raft = REFUSES;
    proposals = 0;
    append(bytes_slice(&part));
    deliver(member, last_index);
    carry();
    bytes_free(&part);
    assert_true(catalogue_staged(member_catalogue(member)));
    assert_in_range(proposals, 1, 2);
    raft = COMMITS;
    ticks(2);
    assert_false(catalogue_staged(member_catalogue(member)));
}

/* The disk is full as the cluster is made. */
static void test_a_cluster_that_cannot_be_made_yet(void **state)
{
    (void)state;
    open_member(false);
    raft = REFUSES;
    leads(true);
    ticks(2);
    assert_in_range(proposals, 1, 2);
    raft = COMMITS;
    ticks(2);
    assert_true(member_view(member)->version);
}

static void hears_of_other(void)
{
    const struct view_node *other = view_node_by_id(member_view(member), 2);
    struct heartbeat h = {.node_id = 2,
                          .raft_id = 72,
                          .incarnation = 72,
                          .broker_epoch = other->broker_epoch,
                          .sent_boot_ms = now.boot_ms,
                          .applied_version = member_view(member)->version,
                          .enforced_version = member_view(member)->version,
                          .ready = true,
                          .level = VIEW_LEVEL_LAST};
    struct bytes body = {0};
    heartbeat_encode(&h, &body);
    happens(&(struct member_event){.kind = MEMBER_ON_MESSAGE,
                                   .node = 2,
                                   .message = MEMBER_HEARTBEAT,
                                   .body = bytes_slice(&body)});
    bytes_free(&body);
}

static void registers_other(void)
{
    struct request *r = request_new(REQUEST_NODE_REGISTER);
    struct bytes body = {0};
    r->principal = SLICE_LIT("node");
    r->registration.clean = true;
    r->registration.node = row_of(2);
    request_encode(r, &body);
    happens(&(struct member_event){
        .kind = MEMBER_ON_CALL, .node = 2, .call = MEMBER_REQUEST, .body = bytes_slice(&body)});
    bytes_free(&body);
    request_free(r);
}

static bool other_is_fenced(void)
{
    return view_node_by_id(member_view(member), 2)->fenced;
}

/* Node 2 serves too. */
static void open_with_other(void)
{
    open_member(true);
    leads(true);
    ticks(1);
    happens(&(struct member_event){.kind = MEMBER_ON_RECOVERED, .yes = true});
    ticks(50); /* a new controller looks who is there */
    registers_other();
    for (int i = 0; i < 100 && other_is_fenced(); i++) {
        hears_of_other();
        ticks(1);
    }
    assert_false(other_is_fenced());
}

/* Whoever asks once more hears what was done, and waits as the first one did until that is in force
 * on every node: no answer says so before. */
static void test_a_repeated_request_waits_as_the_first_one(void **state)
{
    (void)state;
    open_with_other();
    ask(create("orders"), 1);
    assert_int_equal(answer[1].times, 0);
    hears_of_other();
    is_answered(1, ERR_OK, "");
    leads(false);
    leads(true);
    carry();
    struct request *r = create("orders");
    r->principal = SLICE_LIT("olga");
    r->idempotency_key = SLICE_LIT("key 1");
    happens(&(struct member_event){.kind = MEMBER_ON_ASK, .request = r, .to = (void *)2});
    assert_int_equal(answer[2].times, 0);
    leads(false);
    carry();
    is_answered(2, ERR_UNAVAILABLE, "outcome.unknown");
}

/* What the clockwork asks for is decided in the step that it was asked in: fencing a node that has
 * died waits for no timer. */
static void test_the_clockwork_waits_for_no_timer(void **state)
{
    struct member_facts facts;
    (void)state;
    open_with_other();
    for (int i = 0; i < 100; i++) {
        ticks(1);
        member_facts(member, &facts);
        assert_int_equal(facts.waiting, 0);
    }
    assert_true(other_is_fenced());
}

static void ask_about(enum request_kind kind, int32_t node, size_t who)
{
    struct request *r = request_new(kind);
    r->node.id = node;
    ask(r, who);
}

static void test_a_stopping_follower_stays_until_it_is_fenced(void **state)
{
    (void)state;
    struct request *r = request_new(REQUEST_NODE_REGISTER);
    r->registration.node = row_of(2);
    ask(r, 1);
    ask_about(REQUEST_NODE_UNFENCE, 2, 2);
    r = create("orders");
    r->topic.replicas = 2;
    ask(r, 3);
    ask_about(REQUEST_NODE_DEMOTE, 1, 4);
    const struct view_partition *p = view_topic_at(member_view(member), 0)->partition;
    assert_true(p->leader == 2 && p->isr_n == 2);
    raft = HOLDS;
    transfers = 0;
    happens(&(struct member_event){.kind = MEMBER_ON_LEAVE, .within_ms = 10000});
    ticks(2);
    assert_true(held && transfers == 0);
    deliver(member, last_index);
    outcome(held, MEMBER_APPLIED, last_index);
    ticks(1);
    assert_int_equal(transfers, 1);
}

/* Node 2 responds as a follower of node 3, and even claims that a lease was granted. */
static void other_responds(uint64_t version)
{
    struct bytes body = {0};
    heartbeat_answer_encode(&(struct heartbeat_answer){.controller = 3,
                                                       .term = now.raft.term,
                                                       .version = version,
                                                       .sent_boot_ms = now.boot_ms,
                                                       .granted = true},
                            &body);
    happens(&(struct member_event){.kind = MEMBER_ON_MESSAGE,
                                   .node = 2,
                                   .message = MEMBER_HEARTBEAT_ANSWER,
                                   .body = bytes_slice(&body)});
    bytes_free(&body);
}

static void test_a_node_without_the_controller_asks_the_others(void **state)
{
    struct member_facts facts;
    (void)state;
    open_with_other();
    leads(false);
    ticks(20); /* an election */
    assert_false(is_isolated);
    now.boot_ms += 60000; /* the process was frozen */
    ticks(20);
    assert_false(is_isolated);
    called = 0;
    ticks(20);
    assert_true(is_isolated);
    assert_int_equal(called, 2); /* its calls may be answered although no message arrives */
    happens(&(struct member_event){.kind = MEMBER_ON_RETURN, .id = call, .code = ERR_UNAVAILABLE});
    for (int i = 0; i < 50; i++) {
        other_responds(member_view(member)->version);
        ticks(1);
        assert_false(is_isolated);
    }
    happens(&(struct member_event){.kind = MEMBER_ON_RETURN, .id = call, .code = ERR_UNAVAILABLE});
    called = 0;
    other_responds(member_view(member)->version + 1);
    assert_int_equal(called, 2);
    member_facts(member, &facts);
    assert_int_equal(facts.reported_controller, 3);
    assert_true(facts.lease_until_ms < now.boot_ms);
}

static void responds(int32_t from, int32_t controller, uint64_t term)
{
    struct bytes body = {0};
    heartbeat_answer_encode(&(struct heartbeat_answer){.controller = controller, .term = term},
                            &body);
    happens(&(struct member_event){.kind = MEMBER_ON_MESSAGE,
                                   .node = from,
                                   .message = MEMBER_HEARTBEAT_ANSWER,
                                   .body = bytes_slice(&body)});
    bytes_free(&body);
}

static void test_a_new_controller_is_found_at_once(void **state)
{
    (void)state;
    leads(false);
    responds(2, 2, 10);
    happens(&(struct member_event){.kind = MEMBER_ON_MESSAGE, .node = 3, .message = MEMBER_MOVED});
    assert_int_equal(beaten, 3);
    responds(3, 3, 11);
    responds(2, 2, 10); /* it does not know yet */
    assert_int_equal(member_controller(member), 3);
    responds(3, 4, 12);
    ticks(2);
    assert_int_equal(beaten, 4);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_a_new_controller_is_found_at_once, open_stage,
                                        close_stage),
        cmocka_unit_test_setup_teardown(test_a_stopping_follower_stays_until_it_is_fenced,
                                        open_stage, close_stage),
        cmocka_unit_test_setup_teardown(test_leadership_goes_while_a_report_is_awaited, open_stage,
                                        close_stage),
        cmocka_unit_test_setup_teardown(test_an_image_comes_while_an_entry_is_applied, open_stage,
                                        close_stage),
        cmocka_unit_test_teardown(test_a_repeated_request_waits_as_the_first_one, close_stage),
        cmocka_unit_test_setup_teardown(test_a_call_comes_back_to_the_next_controller, open_stage,
                                        close_stage),
        cmocka_unit_test(test_the_migration_comes_first),
        cmocka_unit_test_setup_teardown(test_parts_that_cannot_be_dropped_yet, open_stage,
                                        close_stage),
        cmocka_unit_test_teardown(test_a_cluster_that_cannot_be_made_yet, close_stage),
        cmocka_unit_test_teardown(test_the_clockwork_waits_for_no_timer, close_stage),
        cmocka_unit_test_teardown(test_a_node_without_the_controller_asks_the_others, close_stage),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
