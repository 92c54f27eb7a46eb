/* What several nodes answer together: the calls that are passed on, the merging of what they told,
 * and the form in which calls and answers travel. The view is that of a catalogue with one topic,
 * whose nodes and partitions are replaced by hand. */
#include "api/api.h"
#include "base/json.h"
#include "base/mem.h"
#include "decide/decide.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include <openssl/sha.h>
#include <stdio.h>

enum { NODES = 5 };

static const char token[] = "secret-token";
static const int32_t replicas[] = {1, 2, 3}, isr[] = {2, 1};

static const struct view_partition partitions[] = {
    {.leader = 2,
     .leader_epoch = 4,
     .partition_epoch = 9,
     .replicas = replicas,
     .replicas_n = 3,
     .isr = isr,
     .isr_n = 2},
    {.leader = -1, .replicas = replicas, .replicas_n = 3},
};
static const struct view_node nodes[NODES] = {
    {.id = 1,
     .kafka_host = SLICE_LIT("127.0.0.1"),
     .kafka_port = 9092,
     .role = SLICE_LIT("voter"),
     .state = SLICE_LIT("active"),
     .raft_id = 0xabcdef},
    {.id = 2, .role = SLICE_LIT("voter"), .state = SLICE_LIT("active")},
    {.id = 3, .role = SLICE_LIT("voter"), .state = SLICE_LIT("fenced"), .fenced = true},
    {.id = 4, .role = SLICE_LIT("observer"), .state = SLICE_LIT("gone")},
    {.id = 5, .role = SLICE_LIT("observer"), .state = SLICE_LIT("joining"), .fenced = true},
};

struct world {
    struct catalogue *catalogue;
    const struct view *view;
    struct view old_view; /* before its parts were replaced */
    struct view_topic old_topic;
    struct api *api;
    int32_t controller;
    bool own;                    /* what is passed on comes from this node */
    const char *told[NODES + 1]; /* by node id: what it answers; NULL: nothing */
    const char *reply;           /* what this node's other threads answer */
    char asked[NODES + 1][200];  /* the parts' targets */
    unsigned parts, removals;    /* of the last call; those that are a DELETE */
    int status;                  /* of parts that tell nothing; 0: no answer */
    struct api_outcome out;
    struct bytes text;
    struct json_doc doc;
};

static void settle(struct world *w, struct request *r, uint64_t index)
{
    struct bytes facts = {0}, audit = {0};
    struct result result = {0};
    r->now_ms = 1790000000000;
    r->principal = SLICE_LIT("test");
    memset(r->random, (int)index, sizeof r->random);
    decide_request(w->catalogue, r, &facts, &result);
    if (result.code)
        fail_msg("%s", result.message);
    result_free(&result);
    memset(&result, 0, sizeof result);
    catalogue_apply(w->catalogue, index, bytes_slice(&facts), r, &result, &audit);
    result_free(&result);
    bytes_free(&facts);
    bytes_free(&audit);
    request_free(r);
}

static void make_view(struct world *w)
{
    struct err err = {0};
    if (catalogue_open(&w->catalogue, &err))
        fail_msg("%s", err.msg);
    struct request *r = request_new(REQUEST_BOOTSTRAP);
    r->bootstrap.governance_off = true;
    settle(w, r, 1);
    r = request_new(REQUEST_NODE_REGISTER);
    r->registration.node = nodes[0];
    settle(w, r, 2);
    r = request_new(REQUEST_TOPIC_CREATE);
    r->name = SLICE_LIT("shop.orders");
    r->topic.partitions = 2;
    r->topic.replicas = 1;
    settle(w, r, 3);
    w->view = catalogue_view(w->catalogue);
    struct view *v = (struct view *)(uintptr_t)w->view;
    struct view_topic *t =
        (struct view_topic *)(uintptr_t)view_topic_by_name(v, SLICE_LIT("shop.orders"));
    w->old_view = *v;
    w->old_topic = *t;
    v->node = nodes;
    v->nodes_n = NODES;
    v->controller = 2;
    v->partitions_n = 0; /* invalidates the view's summary of the replaced partitions */
    t->partition = partitions;
    t->min_insync_replicas = 2;
}

static int setup(void **state)
{
    struct world *w = MEM_NEW(struct world);
    make_view(w);
    struct api_config config = {.token_required = true, .node_id = 1};
    SHA256((const uint8_t *)token, strlen(token), config.token_sha256);
    w->api = api_new(&config);
    w->controller = 2;
    *state = w;
    return 0;
}

static int teardown(void **state)
{
    struct world *w = *state;
    struct view *v = (struct view *)(uintptr_t)w->view;
    *(struct view_topic *)(uintptr_t)view_topic_by_name(v, SLICE_LIT("shop.orders")) = w->old_topic;
    *v = w->old_view;
    view_unref(v);
    catalogue_close(w->catalogue);
    api_free(w->api);
    bytes_free(&w->text);
    json_free(&w->doc);
    mem_free(w);
    return 0;
}

static void take(struct world *w, struct api_response *r)
{
    bytes_clear(&w->text);
    bytes_add_slice(&w->text, bytes_slice(&r->body));
    (void)bytes_cstr(&w->text); /* may move the text, so before the document refers to it */
    if (r->status != 204 && json_parse(&w->doc, bytes_slice(&w->text), NULL, NULL))
        fail_msg("no JSON: %s", bytes_cstr(&w->text));
    w->out.response.status = r->status;
    api_response_free(r);
}

static void gather(struct world *w, struct api_outcome *out)
{
    struct api_response r;
    w->parts = (unsigned)out->parts_n;
    w->removals = 0;
    for (size_t i = 0; i < out->parts_n; i++) {
        struct api_part *part = &out->part[i];
        assert_in_range(part->node, 1, NODES);
        snprintf(w->asked[part->node], sizeof w->asked[0], "%.*s?%.*s", SLICE_FMT(part->path),
                 SLICE_FMT(part->query));
        w->removals += part->remove;
        part->status = w->status;
        if (!w->told[part->node])
            continue;
        part->status = 200;
        bytes_add_str(&part->body, w->told[part->node]);
    }
    struct bytes again = {0};
    api_gathered(w->api, w->view, out->pending, &r, &again);
    assert_int_equal(again.n, 0);
    take(w, &r);
}

static enum api_next call_as(struct world *w, const char *method, const char *target,
                             const char *body, const char *principal)
{
    static const struct api_field field = {SLICE_LIT("authorization"),
                                           SLICE_LIT("Bearer secret-token")};
    const char *query = strchr(target, '?');
    struct api_call call = {.method = slice_str(method),
                            .path =
                                slice_of(target, query ? (size_t)(query - target) : strlen(target)),
                            .query = query ? slice_str(query + 1) : SLICE_NULL,
                            .body = slice_str(body),
                            .field = &field,
                            .fields_n = principal ? 0 : 1,
                            .now_ms = 1790000000000,
                            .controller = w->controller,
                            .passed_on = principal != NULL,
                            .own = w->own};
    struct api_response r;
    if (principal && strcmp(principal, "anonymous") != 0)
        caller_enter(&call.caller, CALLER_TOKEN, slice_str(principal));
    memset(w->asked, 0, sizeof w->asked);
    api_call(w->api, w->view, &call, &w->out);
    enum api_next next = w->out.next;
    if (next == API_ANSWERED) {
        take(w, &w->out.response);
    } else if (next == API_GATHER) {
        gather(w, &w->out);
    } else if (next == API_QUESTION) {
        struct api_reply reply = {.next = -1};
        bytes_add_str(&reply.body, w->reply ? w->reply : "");
        api_reply(w->api, w->view, w->out.pending, &reply, &r);
        take(w, &r);
        bytes_free(&reply.body);
    } else if (next == API_CATALOGUE) {
        struct result result = {.code = ERR_UNAVAILABLE};
        request_free(w->out.request);
        api_result(w->api, w->view, w->out.pending, &result, &r);
        take(w, &r);
    }
    return next;
}

static enum api_next call(struct world *w, const char *method, const char *target)
{
    return call_as(w, method, target, "", NULL);
}

static void expect(struct world *w, int status, const char *contains)
{
    const char *text = bytes_cstr(&w->text);
    if (w->out.response.status != status || !strstr(text, contains))
        fail_msg("status %d (wanted %d), wanted \"%s\" in %s", w->out.response.status, status,
                 contains, text);
}

static void text_at(struct world *w, const char *pointer, char *out, size_t n)
{
    uint32_t at = json_at(&w->doc, 0, slice_str(pointer));
    snprintf(out, n, "%.*s", at == JSON_NONE ? 0 : (int)json_raw(&w->doc, at).n,
             at == JSON_NONE ? "" : (const char *)json_raw(&w->doc, at).p);
}

static void expect_at(struct world *w, const char *pointer, const char *want)
{
    char got[400];
    text_at(w, pointer, got, sizeof got);
    if (strcmp(got, want) != 0)
        fail_msg("%s is %s, wanted %s, in %s", pointer, got, want, bytes_cstr(&w->text));
}

/* ---- who answers ---- */

static void test_changes_go_to_the_controller(void **state)
{
    static const char *const changes[][2] = {
        {"PUT", "/v1/topics/a.b"},
        {"DELETE", "/v1/teams/x"},
        {"POST", "/v1/plan"},
        {"POST", "/v1/apply"},
        {"POST", "/v1/topics/shop.orders/partitions/1/elect?unclean=true"},
        {"POST", "/v1/nodes/3/drain"},
        {"POST", "/v1/nodes/3/undrain"},
        {"POST", "/v1/nodes/4/promote"},
        {"POST", "/v1/nodes/3/remove"},
        {"POST", "/v1/nodes/3/replace"},
        {"POST", "/v1/join-tokens"},
        {"POST", "/v1/join"},
        {"POST", "/v1/producers/p/keys/k/revoke"},
        {"GET", "/v1/jobs"},
        {"GET", "/v1/jobs/drain-3"},
    };
    struct world *w = *state;
    for (size_t i = 0; i < sizeof changes / sizeof changes[0]; i++) {
        assert_int_equal(call(w, changes[i][0], changes[i][1]), API_FORWARD);
        assert_true(caller_is_root(&w->out.caller));
        /* Never twice: whoever is passed it and is not the controller says so. */
        assert_int_equal(call_as(w, changes[i][0], changes[i][1], "", "admin"), API_ANSWERED);
        expect(w, 503, "\"code\":\"controller.moved\"");
        w->own = true; /* the controller has moved between two steps of a client's call */
        assert_int_equal(call_as(w, changes[i][0], changes[i][1], "", "admin"), API_FORWARD);
        w->own = false;
    }
    assert_int_equal(call(w, "POST", "/v1/topics/shop.orders/explain"), API_ANSWERED);
    assert_int_equal(call(w, "GET", "/v1/topics"), API_ANSWERED);
    w->controller = 1;
    assert_int_equal(call(w, "POST", "/v1/nodes/3/drain"), API_CATALOGUE);
    assert_int_equal(call_as(w, "POST", "/v1/nodes/3/drain", "", "admin"), API_CATALOGUE);
    w->controller = -1; /* the shell looks for one */
    assert_int_equal(call(w, "POST", "/v1/nodes/3/drain"), API_FORWARD);
}

static void test_a_passed_call_is_authenticated(void **state)
{
    struct world *w = *state;
    assert_int_equal(call_as(w, "GET", "/v1/topics", "", "admin"), API_ANSWERED);
    expect(w, 200, "items");
    assert_int_equal(call_as(w, "GET", "/v1/topics", "", "anonymous"), API_ANSWERED);
    expect(w, 401, "token.required");
    assert_int_equal(call_as(w, "POST", "/v1/join", "{}", "anonymous"), API_ANSWERED);
    expect(w, 503, "controller.moved");
}

/* ---- elections ---- */

/* A leader that may lack acknowledged records: only for who accepts that by name. */
static void test_unclean_election(void **state)
{
    struct world *w = *state;
    w->controller = 1;
    assert_int_equal(call(w, "POST", "/v1/topics/shop.orders/partitions/1/elect?unclean=true"),
                     API_ANSWERED);
    expect(w, 422, "\"code\":\"loses-records\"");
    expect(w, 422, "Node 1 can become leader");
    assert_int_equal(
        call(w, "POST", "/v1/topics/shop.orders/partitions/1/elect?unclean=true&accept=loses"),
        API_ANSWERED);
    assert_int_equal(call(w, "POST",
                          "/v1/topics/shop.orders/partitions/1/elect?unclean=true"
                          "&accept=other,loses-records"),
                     API_CATALOGUE);
    assert_int_equal(call(w, "POST", "/v1/topics/shop.orders/partitions/1/elect"), API_CATALOGUE);
    assert_int_equal(call(w, "POST", "/v1/topics/shop.orders/partitions/2/elect"), API_ANSWERED);
    expect(w, 404, "partition.unknown");
    assert_int_equal(call(w, "POST", "/v1/topics/shop.orders/partitions/x/elect"), API_ANSWERED);
    expect(w, 404, "partition.unknown");
}

/* Where nobody is there to lead no kind of election helps, and none is offered. */
static void test_election_without_replicas(void **state)
{
    struct world *w = *state;
    static const int32_t dead[] = {3};
    static const struct view_partition lost[] = {
        {.leader = -1, .replicas = dead, .replicas_n = 1, .isr = dead, .isr_n = 1},
        {.leader = -1, .replicas = dead, .replicas_n = 1, .isr = dead, .isr_n = 1}};
    struct view_topic *t =
        (struct view_topic *)(uintptr_t)view_topic_by_name(w->view, SLICE_LIT("shop.orders"));
    t->partition = lost;
    w->controller = 1;
    static const char *const how[] = {"", "?unclean=true", "?unclean=true&accept=loses-records"};
    for (size_t i = 0; i < sizeof how / sizeof how[0]; i++) {
        char path[120];
        snprintf(path, sizeof path, "/v1/topics/shop.orders/partitions/0/elect%s", how[i]);
        assert_int_equal(call(w, "POST", path), API_ANSWERED);
        expect(w, 409,
               "no replica of partition 0 of shop.orders is in service: start a node that "
               "holds it (3)");
    }
}

/* ---- lists ---- */

#define ENTRY(node, id, time)                                                                      \
    "{\"id\":" #id ",\"node\":" #node ",\"time\":\"2026-11-25T09:00:0" #time ".000Z\"}"
#define PAGE(next, entries) "{\"items\":[" entries "],\"next\":" next "}"

static void test_lists_are_merged_by_time(void **state)
{
    struct world *w = *state;
    w->told[1] = PAGE("\"10\"", ENTRY(1, 12, 9) "," ENTRY(1, 11, 5) "," ENTRY(1, 10, 1));
    w->told[2] = PAGE("null", ENTRY(2, 90, 7) "," ENTRY(2, 89, 4));
    assert_int_equal(call(w, "GET", "/v1/rejections?limit=3&code=payload.invalid&scope="),
                     API_GATHER);
    assert_string_equal(w->asked[1], "/v1/rejections?scope=node&limit=3&code=payload.invalid");
    assert_string_equal(w->asked[4], ""); /* gone */
    assert_string_equal(w->asked[5], ""); /* joining: it may never come */
    expect_at(w, "/items/0/id", "12");
    expect_at(w, "/items/1/id", "90");
    expect_at(w, "/items/2/id", "11");
    expect_at(w, "/items/3/id", "");
    expect_at(w, "/missing", "[3]");
    expect_at(w, "/next", "1.11_2.90");
    expect_at(w, "/follow", "1.12_2.90");
    /* The next page: each node goes on where the page stopped for it. */
    w->told[1] = PAGE("null", ENTRY(1, 10, 1));
    w->told[2] = PAGE("null", ENTRY(2, 89, 4));
    assert_int_equal(call(w, "GET", "/v1/rejections?cursor=1.11_2.90&limit=3"), API_GATHER);
    assert_string_equal(w->asked[1], "/v1/rejections?scope=node&limit=3&cursor=11");
    assert_string_equal(w->asked[2], "/v1/rejections?scope=node&limit=3&cursor=90");
    assert_string_equal(w->asked[3], "/v1/rejections?scope=node&limit=3");
    expect_at(w, "/items/0/id", "89");
    expect_at(w, "/items/1/id", "10");
    expect_at(w, "/next", "null");
}

/* ---- consumer groups ---- */

#define GROUP(name, node) "{\"name\":\"" name "\",\"state\":\"Empty\",\"coordinator\":" #node "}"

static void test_groups_are_merged_by_name(void **state)
{
    struct world *w = *state;
    w->told[1] = PAGE("null", GROUP("c", 1) "," GROUP("a", 1));
    w->told[2] = PAGE("\"d\"", GROUP("b", 2) "," GROUP("a", 2) "," GROUP("d", 2));
    assert_int_equal(call(w, "GET", "/v1/groups?limit=3&state=Empty"), API_GATHER);
    assert_string_equal(w->asked[2], "/v1/groups?scope=node&limit=3&state=Empty");
    expect_at(w, "/items/0/name", "a");
    expect_at(w, "/items/0/coordinator", "1"); /* told by two while it moves: once */
    expect_at(w, "/items/1/name", "b");
    expect_at(w, "/items/2/name", "c");
    expect_at(w, "/items/3", "");
    expect_at(w, "/next", "c");
    expect_at(w, "/missing", "[3]");
    w->told[1] = w->told[2] = PAGE("null", "");
    call(w, "GET", "/v1/groups");
    expect_at(w, "/next", "null");
}

static void test_groups_of_this_node(void **state)
{
    struct world *w = *state;
    w->reply = "[" GROUP("b", 1) "," GROUP("a", 1) "," GROUP(
        "c", 1) ",{\"name\":\"s\",\"state\":\"Stable\",\"protocol_type\":\"consumer\"}]";
    assert_int_equal(call(w, "GET", "/v1/groups?scope=node&limit=2&state=Empty"), API_QUESTION);
    expect_at(w, "/items/0/name", "a");
    expect_at(w, "/items/1/name", "b");
    expect_at(w, "/next", "b");
    call(w, "GET", "/v1/groups?scope=node&limit=2&state=Empty&cursor=b");
    expect_at(w, "/items/0/name", "c");
    expect_at(w, "/next", "null");
    call(w, "GET", "/v1/groups?scope=node&protocol_type=consumer");
    expect_at(w, "/items/0/name", "s");
    expect_at(w, "/items/1", "");
    call(w, "GET", "/v1/groups?scope=node&limit=0");
    expect(w, 400, "query.invalid");
    call(w, "GET", "/v1/groups?scope=node&state=sTABLE");
    expect_at(w, "/items/0/name", "s");
    call(w, "GET", "/v1/groups?state=Foo");
    expect(w, 400,
           "unknown consumer group state \\\"Foo\\\"; the states are: Empty, PreparingRebalance");
}

static void test_one_group(void **state)
{
    struct world *w = *state;
    w->told[2] = GROUP("g", 2);
    assert_int_equal(call(w, "GET", "/v1/groups/g"), API_GATHER);
    assert_string_equal(w->asked[1], "/v1/groups/g?scope=node");
    expect(w, 200, "\"coordinator\":2");
    /* Nobody has it, but not all have answered. */
    w->told[2] = NULL;
    call(w, "GET", "/v1/groups/g");
    expect(w, 503, "group.unavailable");
    w->status = 404;
    call(w, "GET", "/v1/groups/g");
    expect(w, 404, "group.unknown");
    w->reply = GROUP("g", 1);
    assert_int_equal(call(w, "GET", "/v1/groups/g?scope=node"), API_QUESTION);
    expect(w, 200, "\"name\":\"g\"");
}

/* A group's name is free text; no other resource's name has a slash. */
static void test_group_with_slashes(void **state)
{
    struct world *w = *state;
    w->status = 404;
    assert_int_equal(call(w, "GET", "/v1/groups/a%2F..%2Fb%25"), API_GATHER);
    expect(w, 404, "no consumer group a/../b%");
    assert_int_equal(call(w, "DELETE", "/v1/groups/a%2Fb"), API_GATHER);
    assert_string_equal(w->asked[1], "/v1/groups/a%2Fb?scope=node"); /* as it came */
    call(w, "GET", "/v1/groups/a/b");
    expect(w, 404, "path.unknown");
    call(w, "GET", "/v1/topics/a%2Fpartitions");
    expect(w, 404, "resource.unknown");
}

/* What a path cannot hold stands in the query. */
static void test_group_in_the_query(void **state)
{
    struct world *w = *state;
    w->status = 404;
    assert_int_equal(call(w, "GET", "/v1/groups/-?group=.."), API_GATHER);
    assert_string_equal(w->asked[1], "/v1/groups/-?scope=node&group=..");
    expect(w, 404, "no consumer group ..");
    w->reply = GROUP("", 1);
    assert_int_equal(call(w, "GET", "/v1/groups/-?scope=node&group="), API_QUESTION);
    expect(w, 200, "\"name\":\"\"");
    w->status = 204;
    assert_int_equal(call(w, "DELETE", "/v1/groups/-?group=a%00b"), API_GATHER);
    assert_string_equal(w->asked[1], "/v1/groups/-?scope=node&group=a%00b");
}

static void test_group_is_deleted(void **state)
{
    struct world *w = *state;
    w->status = 204;
    assert_int_equal(call(w, "DELETE", "/v1/groups/g"), API_GATHER);
    assert_int_equal(w->removals, 3);
    assert_int_equal(w->out.response.status, 204);
    w->status = 409;
    call(w, "DELETE", "/v1/groups/g");
    expect(w, 409, "group.not-empty");
    w->status = 404;
    call(w, "DELETE", "/v1/groups/g");
    expect(w, 404, "group.unknown");
    w->status = 503;
    call(w, "DELETE", "/v1/groups/g");
    expect(w, 503, "group.unavailable");
    assert_int_equal(call(w, "DELETE", "/v1/groups/g?scope=node"), API_QUESTION);
    assert_int_equal(w->out.response.status, 204);
}

static void test_one_node_is_exhausted_first(void **state)
{
    struct world *w = *state;
    w->told[1] = PAGE("\"8\"", ENTRY(1, 9, 9) "," ENTRY(1, 8, 8));
    w->told[2] = PAGE("null", ENTRY(2, 5, 9));
    w->told[3] = PAGE("null", "");
    call(w, "GET", "/v1/rejections?limit=2");
    expect_at(w, "/items/0/node", "1"); /* at the same time: the smaller id first */
    expect_at(w, "/items/1/node", "2");
    expect_at(w, "/next", "1.9_2.0_3.0");
    expect_at(w, "/missing", "[]");
}

static void test_following(void **state)
{
    struct world *w = *state;
    w->told[1] = PAGE("null", ENTRY(1, 13, 3));
    w->told[2] = PAGE("null", ENTRY(2, 91, 2) "," ENTRY(2, 92, 6));
    call(w, "GET", "/v1/topics/shop.orders/rejections?order=asc&cursor=1.12_2.90&limit=2");
    assert_string_equal(w->asked[2],
                        "/v1/topics/shop.orders/rejections?scope=node&order=asc&limit=2&cursor=90");
    expect_at(w, "/items/0/id", "91");
    expect_at(w, "/items/1/id", "13");
    expect_at(w, "/items/2", "");
    expect_at(w, "/follow", "1.13_2.91");
    expect_at(w, "/next", "1.13_2.91");
    w->told[1] = w->told[2] = PAGE("null", "");
    call(w, "GET", "/v1/rejections?order=asc&cursor=1.13_2.92");
    expect_at(w, "/follow", "1.13_2.92");
    expect_at(w, "/next", "null");
}

static void test_bad_cursors(void **state)
{
    static const char *const bad[] = {"1",
                                      "1.",
                                      ".1",
                                      "1.2_",
                                      "_1.2",
                                      "1.2_3",
                                      "a.b",
                                      "1.2 ",
                                      "1.-2",
                                      "99999999999.1",
                                      "1.99999999999999999999",
                                      "1.2.3"};
    struct world *w = *state;
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        char target[100];
        snprintf(target, sizeof target, "/v1/rejections?cursor=%s", bad[i]);
        if (call(w, "GET", target) != API_ANSWERED)
            fail_msg("%s was taken", bad[i]);
        expect(w, 400, "query.invalid");
    }
}

static void test_rubbish_from_a_node_is_no_answer(void **state)
{
    static const char *const rubbish[] = {"", "[]", "{", "{\"items\":7}", "{\"items\":[1,{}]}"};
    struct world *w = *state;
    w->told[2] = PAGE("null", ENTRY(2, 5, 9));
    for (size_t i = 0; i < sizeof rubbish / sizeof rubbish[0]; i++) {
        w->told[3] = rubbish[i];
        call(w, "GET", "/v1/rejections?limit=1");
        expect_at(w, "/items/0/id", "5");
        call(w, "GET", "/v1/topics/shop.orders/partitions");
        expect_at(w, "/items/0/leader", "2");
        call(w, "GET", "/v1/status");
        expect(w, 200, "digests_agree");
    }
}

/* ---- partitions ---- */

#define OFFSET(p, start, end, log_end)                                                             \
    "{\"partition\":" #p ",\"start\":" #start ",\"end\":" #end ",\"log_end\":" #log_end            \
    ",\"size_bytes\":1,\"max_timestamp_ms\":1,\"leads\":false,\"followers\":[]}"
#define LEADS(p, start, end, log_end, followers)                                                   \
    "{\"partition\":" #p ",\"start\":" #start ",\"end\":" #end ",\"log_end\":" #log_end            \
    ",\"size_bytes\":1,\"max_timestamp_ms\":1,\"leads\":true,\"followers\":[" followers "]}"

static void test_partitions_are_told_by_their_replicas(void **state)
{
    struct world *w = *state;
    w->told[1] = PAGE("null", OFFSET(0, 3, 90, 99) "," OFFSET(1, 0, 7, 7));
    w->told[2] = PAGE("null", OFFSET(1, 0, 7, 7) "," LEADS(0, 4, 100, 110,
                                                           "{\"node\":3,\"log_end\":null},"
                                                           "{\"node\":1,\"log_end\":95}"));
    call(w, "GET", "/v1/topics/shop.orders/partitions");
    assert_string_equal(w->asked[2], "/v1/topics/shop.orders/offsets?scope=node");
    expect_at(w, "/items/0/isr", "[2,1]");
    expect_at(w, "/items/0/partition_epoch", "9");
    expect_at(w, "/items/0/start", "4");
    expect_at(w, "/items/0/high_watermark", "100");
    expect_at(w, "/items/0/ends", "[95,110,null]");
    expect_at(w, "/items/0/lag", "[15,0,null]");
    expect_at(w, "/items/1/leader", "-1");
    expect_at(w, "/items/1/high_watermark", "null"); /* nobody leads it: nobody knows */
    expect_at(w, "/items/1/ends", "[7,7,null]");
    expect_at(w, "/items/1/lag", "[null,null,null]");
    expect_at(w, "/missing", "[3]");
    call(w, "GET", "/v1/topics/shop.orders/offsets");
    expect_at(w, "/items/0/end", "100");
    expect_at(w, "/items/1", "");
    assert_int_equal(call(w, "GET", "/v1/topics/shop.none/offsets"), API_ANSWERED);
    expect(w, 404, "topic.unknown");
}

/* ---- nodes, cluster, status ---- */

static void test_nodes_as_the_controller_hears_them(void **state)
{
    struct world *w = *state;
    w->told[2] = "{\"items\":[],\"next\":null,\"missing\":[],\"from\":\"the controller\"}";
    assert_int_equal(call(w, "GET", "/v1/nodes"), API_GATHER);
    assert_int_equal(w->parts, 1);
    expect(w, 200, "the controller");
    w->told[2] = NULL;
    call(w, "GET", "/v1/nodes");
    expect_at(w, "/items/0/id", "1");
    expect_at(w, "/items/0/alive", "null");
    expect_at(w, "/items/0/raft_id", "0000000000abcdef");
    expect_at(w, "/items/1/controller", "true");
    expect_at(w, "/missing", "[2]");
    w->controller = 1;
    w->reply = "[{\"id\":1,\"alive\":true,\"lease_left_ms\":1900,\"raft_role\":\"voter\"},"
               "{\"id\":3,\"alive\":false}]";
    assert_int_equal(call(w, "GET", "/v1/nodes"), API_QUESTION);
    expect_at(w, "/items/0/alive", "true");
    expect_at(w, "/items/0/lease_left_ms", "1900");
    expect_at(w, "/items/0/raft_role", "voter");
    expect_at(w, "/items/1/alive", "null");
    expect_at(w, "/items/2/alive", "false");
    assert_int_equal(call(w, "GET", "/v1/nodes/3"), API_QUESTION);
    expect_at(w, "/alive", "false");
    assert_int_equal(call(w, "GET", "/v1/nodes/x3"), API_ANSWERED);
    expect(w, 404, "node.unknown");
    w->controller = -1;
    assert_int_equal(call(w, "GET", "/v1/nodes/3"), API_ANSWERED);
    expect_at(w, "/state", "fenced");
    call_as(w, "GET", "/v1/nodes?scope=node", NULL, "admin"); /* by who has not heard of that yet */
    expect(w, 503, "controller.elsewhere");
}

static void test_cluster_in_short(void **state)
{
    struct world *w = *state;
    call(w, "GET", "/v1/cluster");
    expect_at(w, "/controller", "2");
    expect_at(w, "/nodes/total", "4");
    expect_at(w, "/nodes/joining", "1");
    expect_at(w, "/nodes/fenced", "1");
    expect_at(w, "/partitions/total", "2");
    expect_at(w, "/partitions/leaderless", "1");
    expect_at(w, "/partitions/under_replicated", "2");
    expect_at(w, "/partitions/under_min_isr", "0"); /* nobody leads it: it counts above */
}

#define STATUS(node, version, digest)                                                              \
    "{\"node\":" #node ",\"ready\":true,\"catalogue\":{\"version\":" #version                      \
    ",\"digest\":\"" digest "\"}}"

static void test_status_of_all(void **state)
{
    struct world *w = *state;
    w->told[1] = STATUS(1, 7, "aa");
    w->told[2] = STATUS(2, 8, "bb");
    call(w, "GET", "/v1/status");
    expect_at(w, "/node", "1");
    expect_at(w, "/ready", "true");
    expect_at(w, "/nodes/1/catalogue/version", "8");
    expect_at(w, "/missing", "[3]");
    expect_at(w, "/digests_agree", "true"); /* other versions may differ */
    w->told[3] = STATUS(3, 7, "ab");
    call(w, "GET", "/v1/status");
    expect_at(w, "/digests_agree", "false");
    w->told[1] = NULL;
    call(w, "GET", "/v1/status");
    expect_at(w, "/nodes/0/node", "2");
    w->reply = "{\"node\":1}";
    assert_int_equal(call(w, "GET", "/v1/status?scope=node"), API_QUESTION);
}

#define READY(node, alarms)                                                                        \
    "{\"node\":" #node ",\"ready\":true,\"controller\":2,\"named_alarms\":[" alarms "]}"
#define ALARM_OF(cause, message)                                                                   \
    "{\"cause\":\"" cause "\",\"subject\":{},\"message\":\"" message "\"}"

static void test_health_of_the_cluster(void **state)
{
    struct world *w = *state;
    w->told[1] = READY(1, ALARM_OF("NEW", "no backup") "," ALARM_OF(
                              "PARTITIONS_LEADERLESS", "partitions without a leader: 1"));
    w->told[2] = READY(2, ALARM_OF("NEW", "no backup") "," ALARM_OF("NEWER", "slow disk"));
    call(w, "GET", "/v1/status");
    expect_at(w, "/health/state", "critical");
    expect_at(w, "/health/problems/0/code", "partitions.unavailable");
    expect_at(w, "/health/problems/1/summary", "Node 3 does not respond.");
    expect_at(w, "/health/problems/2/code", "partitions.under-replicated");
    expect_at(w, "/health/problems/3/summary", "Nodes 1, 2: no backup.");
    expect_at(w, "/health/problems/4/command", "[\"logs\",\"--node\",\"2\"]");
    expect_at(w, "/health/problems/5", "");
    expect_at(w, "/health/nodes/1/health/state", "warning");
    expect_at(w, "/health/nodes/2/health/label", "down");
    call(w, "GET", "/v1/status/partitions?limit=1");
    expect_at(w, "/items/0/partition", "1");
    expect_at(w, "/total", "2");
    call(w, "GET", "/v1/status/partitions?cursor=1&node=3");
    expect_at(w, "/items/0/health/label", "under-replicated");
    call(w, "GET", "/v1/status/partitions?node=5");
    expect_at(w, "/total", "0");
    call(w, "GET", "/v1/status/partitions?node=x");
    expect(w, 400, "query.invalid");
}

/* Node 2 runs a newer release. Words in a sentence decide nothing. */
static void test_alarms_of_other_releases_have_names(void **state)
{
    struct world *w = *state;
    w->told[1] = "{\"node\":1,\"ready\":true,\"controller\":2,\"named_alarms\":[{\"name\":"
                 "\"QueueDeadLettersFail\",\"cause\":\"QUEUE_LETTERS_FAIL\",\"subject\":{\"group\":"
                 "\"voters\"},\"message\":\"voters\"}]}";
    w->told[2] = "{\"node\":2,\"ready\":true,\"alarms\":[\"partitions with fewer "
                 "racks\"],\"named_alarms\":[{\"name\":\"New\",\"cause\":\"NEW\",\"subject\":{"
                 "\"rack\":\"a\"},\"message\":\"partitions with fewer racks\"}]}";
    call(w, "GET", "/v1/status");
    expect_at(w, "/named_cluster_alarms/0/subject/node", "3");
    expect_at(w, "/nodes/0/named_alarms/0/subject/group", "voters");
    expect_at(w, "/health/problems/3/name", "QueueDeadLettersFail");
    expect_at(w, "/health/problems/3/command/0", "logs");
    expect_at(w, "/health/problems/4/name", "New");
    expect_at(w, "/health/problems/4/subject/rack", "a");
}

/* The catalogue still has node 2 as active, as the controller and as a leader. */
static void test_nothing_is_healthy_without_a_majority(void **state)
{
    static const char *const paths[] = {"/v1/status/partitions",
                                        "/v1/topics/shop.orders/partitions", "/v1/status"};
    struct world *w = *state;
    w->told[1] = READY(1, "");
    for (size_t i = 0; i < sizeof paths / sizeof *paths; i++) {
        call(w, "GET", paths[i]);
        expect(w, 200, "\"critical\"");
        assert_null(strstr(bytes_cstr(&w->text), "\"ok\""));
    }
    expect_at(w, "/health/problems/0/code", "controller.missing");
    expect_at(w, "/health/problems/1/advice", "Restore the majority first.");
    expect_at(w, "/health/nodes/1/health/label", "unreachable");
}

/* Node 1 is asked. It has no contact with the controller, node 3, which node 2 follows. */
static void test_a_broken_path_is_one_problem(void **state)
{
    struct world *w = *state;
    w->told[1] =
        "{\"node\":1,\"ready\":false,\"controller\":null,\"link\":{\"unreached_nodes\":[3],"
        "\"unheard_nodes\":[3],\"connected_nodes\":[2]}}";
    w->told[2] =
        "{\"node\":2,\"ready\":true,\"controller\":3,\"link\":{\"connected_nodes\":[1,3]}}";
    call(w, "GET", "/v1/status");
    expect_at(w, "/named_cluster_alarms/0/cause", "PATH_BROKEN_BOTH_WAYS");
    expect(w, 200, "Node 1 cannot reach node 3");
    static const char *const wrong[] = {"NODE_DOWN", "controller.missing", "node.unreachable",
                                        "node.not-ready", "writ recover"};
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++)
        assert_null(strstr(bytes_cstr(&w->text), wrong[i]));
}

static void test_groups_with_problems_come_first(void **state)
{
    struct world *w = *state;
    w->told[1] = "{\"total\":2,\"items\":[{\"name\":\"a\",\"lag\":9,\"health\":{\"state\":\"ok\"}},"
                 "{\"name\":\"b\",\"lag\":null,\"health\":{\"state\":\"warning\"}}]}";
    call(w, "GET", "/v1/activity/groups?sort=lag");
    expect_at(w, "/items/0/name", "a");
    call(w, "GET", "/v1/activity/groups?sort=lag&problems_first=true");
    expect_at(w, "/items/0/name", "b");
}

static void test_jobs(void **state)
{
    struct world *w = *state;
    w->controller = 1;
    w->reply = "[{\"id\":\"drain-3\",\"done\":2},{\"id\":\"remove-4\",\"done\":0}]";
    call(w, "GET", "/v1/jobs");
    expect_at(w, "/items/1/id", "remove-4");
    call(w, "GET", "/v1/jobs/drain-3");
    expect_at(w, "/done", "2");
    call(w, "GET", "/v1/jobs/drain-9");
    expect(w, 404, "job.unknown");
    /* A removal that has ended is remembered by the node's row. */
    w->reply = "[]";
    call(w, "GET", "/v1/jobs/remove-4");
    expect_at(w, "/ended", "true");
    call(w, "GET", "/v1/jobs/remove-3");
    expect(w, 404, "job.unknown");
}

static void test_join_token_options(void **state)
{
    struct world *w = *state;
    w->controller = 1;
    assert_int_equal(call(w, "POST", "/v1/join-tokens"), API_CATALOGUE);
    assert_int_equal(
        call_as(w, "POST", "/v1/join-tokens", "{\"lifetime\":\"2h\",\"node\":9}", "admin"),
        API_CATALOGUE);
    call_as(w, "POST", "/v1/join-tokens", "{\"lifetime\":\"30d\"}", "admin");
    expect(w, 422, "lifetime");
    call_as(w, "POST", "/v1/join-tokens", "{\"node\":-1}", "admin");
    expect(w, 422, "node");
    call_as(w, "POST", "/v1/nodes/3/replace", "{\"node\":3}", "admin");
    expect(w, 400, "field.unknown");
    call_as(w, "POST", "/v1/nodes/3/replace", "{\"automatic\":1}", "admin");
    expect(w, 422, "automatic");
    assert_int_equal(call(w, "POST", "/v1/nodes/3/replace"), API_CATALOGUE);
    assert_int_equal(w->out.forget, 3);
    assert_int_equal(call(w, "POST", "/v1/nodes/2/replace"), API_ANSWERED); /* it serves */
    expect(w, 409, "node.in-use");
    call_as(w, "POST", "/v1/nodes/77/replace", "", "admin");
    expect(w, 404, "node.unknown");
}

/* ---- the form of calls and answers ---- */

static void test_calls_travel_whole(void **state)
{
    static const struct api_field sent[] = {{SLICE_LIT("authorization"), SLICE_LIT("Bearer x")},
                                            {SLICE_LIT("if-match"), SLICE_LIT("\"3\"")}};
    struct api_field field[API_PASSED_FIELDS];
    struct api_call c = {.method = SLICE_LIT("PUT"),
                         .path = SLICE_LIT("/v1/teams/a"),
                         .query = SLICE_LIT("x=1"),
                         .body = SLICE_LIT("{}"),
                         .field = sent,
                         .fields_n = 2,
                         .correlation_id = SLICE_LIT("id-1")};
    struct api_call got;
    struct bytes text = {0};
    struct caller root = {.via = CALLER_TOKEN, .principal = "admin"};
    (void)state;
    api_call_encode(&c, &root, SLICE_LIT("once"), &text);
    assert_true(api_call_decode(bytes_slice(&text), &got, field));
    assert_true(got.passed_on && caller_is_root(&got.caller));
    assert_true(slice_eq(got.path, c.path) && slice_eq(got.query, c.query));
    assert_true(slice_eq(got.body, c.body) && slice_eq_str(got.correlation_id, "id-1"));
    assert_int_equal(got.fields_n, 2); /* the token stays behind */
    assert_true(slice_eq_str(field[1].name, "idempotency-key"));
    assert_true(slice_eq_str(field[1].value, "once"));
    for (size_t n = 0; n < text.n; n++) /* no part of it is a call */
        assert_false(api_call_decode(slice_of(text.p, n), &got, field));
    bytes_add_u8(&text, 0);
    assert_false(api_call_decode(bytes_slice(&text), &got, field));
    bytes_clear(&text);
    c.method = SLICE_LIT("GET"); /* reading needs no key */
    api_call_encode(&c, &root, SLICE_LIT("once"), &text);
    assert_true(api_call_decode(bytes_slice(&text), &got, field));
    assert_int_equal(got.fields_n, 1);
    bytes_free(&text);
}

static void test_answers_travel_whole(void **state)
{
    struct api_response r = {.status = 201, .content_type = "application/json", .fields_n = 2};
    struct api_response got;
    struct bytes text = {0};
    (void)state;
    r.field[0].name = "ETag";
    snprintf(r.field[0].value, sizeof r.field[0].value, "\"17\"");
    r.field[1].name = "X-Request-Id"; /* the node that answers the client says its own */
    bytes_add_str(&r.body, "{\"a\":1}");
    api_response_encode(&r, &text);
    assert_non_null(memmem(text.p, text.n, "Writ-Later", strlen("Writ-Later"))); /* for 0.7.0 */
    assert_true(api_response_decode(bytes_slice(&text), &got));
    assert_int_equal(got.status, 201);
    assert_string_equal(got.content_type, "application/json");
    assert_int_equal(got.fields_n, 1);
    assert_string_equal(got.field[0].name, "ETag");
    assert_string_equal(got.field[0].value, "\"17\"");
    assert_true(slice_eq_str(bytes_slice(&got.body), "{\"a\":1}"));
    api_response_free(&got);
    for (size_t n = 0; n < text.n; n++)
        assert_false(api_response_decode(slice_of(text.p, n), &got));
    text.p[1] = text.p[2] = 0; /* no status */
    assert_false(api_response_decode(bytes_slice(&text), &got));
    api_response_free(&r);
    bytes_clear(&text);
    r = (struct api_response){.status = 204};
    api_response_encode(&r, &text);
    assert_true(api_response_decode(bytes_slice(&text), &got));
    assert_int_equal(got.status, 204);
    assert_null(got.content_type);
    bytes_free(&text);
}

#define API_TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        API_TEST(test_changes_go_to_the_controller),
        API_TEST(test_a_passed_call_is_authenticated),
        API_TEST(test_unclean_election),
        API_TEST(test_election_without_replicas),
        API_TEST(test_lists_are_merged_by_time),
        API_TEST(test_groups_are_merged_by_name),
        API_TEST(test_groups_of_this_node),
        API_TEST(test_one_group),
        API_TEST(test_group_with_slashes),
        API_TEST(test_group_in_the_query),
        API_TEST(test_group_is_deleted),
        API_TEST(test_one_node_is_exhausted_first),
        API_TEST(test_following),
        API_TEST(test_bad_cursors),
        API_TEST(test_rubbish_from_a_node_is_no_answer),
        API_TEST(test_partitions_are_told_by_their_replicas),
        API_TEST(test_nodes_as_the_controller_hears_them),
        API_TEST(test_cluster_in_short),
        API_TEST(test_status_of_all),
        API_TEST(test_health_of_the_cluster),
        API_TEST(test_alarms_of_other_releases_have_names),
        API_TEST(test_nothing_is_healthy_without_a_majority),
        API_TEST(test_a_broken_path_is_one_problem),
        API_TEST(test_groups_with_problems_come_first),
        API_TEST(test_jobs),
        API_TEST(test_join_token_options),
        cmocka_unit_test(test_calls_travel_whole),
        cmocka_unit_test(test_answers_travel_whole),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
