/* What the admin API asks of the running node, the node can answer; and each answer is asked for by
 * some route. The routes are the table itself, over a real catalogue. */
#include "admin/ask.h"
#include "api/internal.h"
#include "base/mem.h"
#include "decide/decide.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include <stdio.h>

#define ROW(operation, function) #operation,
#define HERE                     ROW
#define BROKER                   ROW
#define CATALOGUE                ROW
#define CLUSTER                  ROW
#define LEDGER                   ROW
#define STEPS                    ROW
static const char *const answers[] = {
#include "admin/answers.def"
};
enum { ANSWERS_N = sizeof answers / sizeof *answers };

static void change(struct catalogue *c, uint64_t index, struct request *r)
{
    struct bytes facts = {0}, audit = {0};
    struct result result = {0};
    r->now_ms = 1790000000000;
    r->principal = SLICE_LIT("node");
    memset(r->random, (int)index, sizeof r->random);
    decide_request(c, r, &facts, &result);
    if (result.code)
        fail_msg("%s", result.message);
    result_free(&result);
    memset(&result, 0, sizeof result);
    catalogue_apply(c, index, bytes_slice(&facts), r, &result, &audit);
    assert_int_equal(result.code, ERR_OK);
    result_free(&result);
    request_free(r);
    bytes_free(&facts);
    bytes_free(&audit);
}

/* The routes of a webhook or a link ask the node only if it exists. */
static struct request *webhook_request(void)
{
    static const char *const text[] = {
        "{\"kind\":\"Team\",\"name\":\"u\"}",
        "{\"kind\":\"Topic\",\"name\":\"u.a\",\"team\":\"u\",\"value\":{\"format\":\"bytes\"},"
        "\"replicas\":1}",
        "{\"kind\":\"Policy\",\"name\":\"p\",\"webhooks\":{\"networks\":[\"127.0.0.0/8\"]}}",
        "{\"kind\":\"Link\",\"name\":\"t\",\"topics\":[\"old.*\"],"
        "\"source\":{\"kind\":\"kafka\",\"servers\":[\"127.0.0.1:1\"]}}",
        "{\"kind\":\"Link\",\"name\":\"site\","
        "\"source\":{\"kind\":\"writ\",\"servers\":[\"https://127.0.0.1:1\"]}}",
        "{\"kind\":\"Webhook\",\"name\":\"t\",\"team\":\"u\",\"topic\":\"u.a\","
        "\"url\":\"http://127.0.0.1/\"}"};
    struct request *r = request_new(REQUEST_APPLY);
    r->apply.documents_n = sizeof text / sizeof *text;
    r->apply.documents = mem_zalloc(r->apply.documents_n, sizeof *r->apply.documents);
    for (size_t i = 0; i < r->apply.documents_n; i++) {
        struct request_document *d = &r->apply.documents[i];
        struct document_errors errors = {0};
        struct json_doc doc = {0};
        assert_int_equal(json_parse(&doc, slice_str(text[i]), NULL, NULL), 0);
        d->document = document_parse(&doc, 0, &errors);
        assert_non_null(d->document);
        assert_int_equal(document_compile(d->document, &d->schema, &errors), 0);
        json_free(&doc);
    }
    return r;
}

/* Node 1 votes, node 2 does not; there is a topic "t" and a webhook "t". */
static struct catalogue *make_cluster(void)
{
    struct catalogue *c;
    struct err err;
    assert_int_equal(catalogue_open(&c, &err), 0);
    struct request *r = request_new(REQUEST_BOOTSTRAP);
    r->bootstrap.governance_off = true;
    r->bootstrap.ca_cert_pem = SLICE_LIT("certificate");
    r->bootstrap.ca_key_pem = SLICE_LIT("key");
    change(c, 1, r);
    for (int32_t id = 1; id <= 2; id++) {
        r = request_new(REQUEST_NODE_REGISTER);
        r->registration.node =
            (struct view_node){.id = id,
                               .kafka_host = SLICE_LIT("127.0.0.1"),
                               .kafka_port = 9092,
                               .role = id == 1 ? SLICE_LIT("voter") : SLICE_LIT("observer"),
                               .state = SLICE_LIT("active")};
        change(c, 1 + (uint64_t)id, r);
    }
    r = request_new(REQUEST_TOPIC_CREATE);
    r->name = SLICE_LIT("t");
    r->topic.partitions = 1;
    r->topic.replicas = 1;
    change(c, 4, r);
    catalogue_allow_level(c, NULL, 0);
    change(c, 5, webhook_request());
    return c;
}

/* The route's path: topic "t", node 2, partition or job 2. */
static void fill(const char *pattern, char *path, size_t room)
{
    size_t n = 0;
    for (const char *p = pattern; *p && n + 2 < room; p++) {
        path[n++] = *p;
        if (*p == '{') {
            path[n - 1] = p[1] == 'n' ? 't' : '2';
            p = strchr(p, '}');
        }
    }
    path[n] = 0;
}

/* The operation that the call asks the node for, or NULL. */
static const char *asked_by(struct api *api, const struct view *view, const struct api_route *r)
{
    static const struct api_field fields[] = {{SLICE_LIT("upgrade"), SLICE_LIT("kafka")},
                                              {SLICE_LIT("origin"), SLICE_LIT("http://node")},
                                              {SLICE_LIT("host"), SLICE_LIT("node")},
                                              {SLICE_LIT(API_CONSOLE_FIELD), SLICE_LIT("1")}};
    char path[128];
    fill(r->path, path, sizeof path);
    struct api_call call = {.method = slice_str(r->method),
                            .path = slice_str(path),
                            .query = SLICE_LIT("scope=node"),
                            .body = SLICE_LIT("{}"),
                            .field = fields,
                            .fields_n = sizeof fields / sizeof *fields,
                            .controller = 1};
    if (!strcmp(r->method, "DELETE") && !strcmp(r->path, "/v1/damage"))
        call.query = SLICE_LIT("scope=node&topic=t&partition=0&accept=loses-records");
    if (!strcmp(r->path, "/v1/unused"))
        call.query = SLICE_LIT("scope=node&principal=p&for=1d&accept=loses-offsets");
    if (!strcmp(r->operation, "getLinkHistories"))
        call.path = SLICE_LIT("/v1/links/site/histories");
    if (!strcmp(r->path, "/v1/audit/statement"))
        call.query = SLICE_LIT("topic=t");
    if (strstr(r->path, "/v1/asyncapi")) /* the listeners and the flows have been gathered */
        call.body = SLICE_LIT("{}\n{}");
    /* These ask the node only as a step of gathering. */
    call.passed_on = strstr(r->path, "/v1/flows") || strstr(r->path, "/v1/asyncapi") ||
                     strstr(r->path, "/v1/activity") || strstr(r->path, "/v1/operations") ||
                     !strcmp(r->path, "/v1/erasures") || !strcmp(r->path, "/v1/findings") ||
                     !strcmp(r->path, "/v1/usage") || !strcmp(r->path, "/v1/overdue") ||
                     !strcmp(r->operation, "getLinkApplications") ||
                     !strcmp(r->operation, "countRecords");
    struct api_outcome out;
    api_call(api, view, &call, &out);
    const char *operation = out.next == API_QUESTION ? out.question->operation : NULL;
    if (out.next == API_CATALOGUE)
        request_free(out.request);
    if (out.pending)
        api_pending_free(out.pending);
    api_response_free(&out.response);
    return operation;
}

static void test_answers(void **state)
{
    bool asked[ANSWERS_N] = {false};
    struct api_config config = {.node_id = 1, .has_issuer = true};
    struct api *api = api_new(&config);
    struct catalogue *c = make_cluster();
    const struct view *view = catalogue_view(c);
    size_t n;
    const struct api_route *route = api_routes(&n);
    (void)state;
    for (size_t i = 0; i < n; i++) {
        const char *operation = asked_by(api, view, &route[i]);
        if (operation && !ask_knows(operation))
            fail_msg("%s %s asks for %s, which has no row in answers.def", route[i].method,
                     route[i].path, operation);
        for (size_t k = 0; operation && k < ANSWERS_N; k++)
            asked[k] |= !strcmp(answers[k], operation);
    }
    for (size_t k = 0; k < ANSWERS_N; k++)
        if (!asked[k])
            fail_msg("no route asks for %s", answers[k]);
    assert_false(ask_knows("getNothing"));
    view_unref(view);
    catalogue_close(c);
    api_free(api);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_answers)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
