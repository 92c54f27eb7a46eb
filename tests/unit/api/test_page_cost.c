/* A page of a list of the catalogue costs the same when the list is ten times as long. The linker
 * wraps the functions that read the view, so that the work is counted. */
#include "api/api.h"
#include "base/json.h"
#include "decide/decide.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include <openssl/sha.h>
#include <stdio.h>

enum { SMALL = 60, LARGE = 600, PAGE = 10, STEP = 60 };

static size_t reads;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names */
#define COUNTED(function)                                                                          \
    const void *__real_##function(const struct view *v, size_t i);                                 \
    const void *__wrap_##function(const struct view *v, size_t i);                                 \
    const void *__wrap_##function(const struct view *v, size_t i)                                  \
    {                                                                                              \
        reads++;                                                                                   \
        return __real_##function(v, i);                                                            \
    }
COUNTED(view_topic_at)
COUNTED(view_document_at)
COUNTED(view_credential_at)
COUNTED(view_subject_at)
const void *__real_view_schema_use(const struct view *v, const void *schema, size_t i);
const void *__wrap_view_schema_use(const struct view *v, const void *schema, size_t i);
const void *__wrap_view_schema_use(const struct view *v, const void *schema, size_t i)
{
    reads++;
    return __real_view_schema_use(v, schema, i);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

struct world {
    struct catalogue *catalogue;
    struct api *api;
    uint64_t index;
};

static void settle(struct world *w, struct request *r, struct result *result)
{
    struct bytes facts = {0}, audit = {0};
    decide_request(w->catalogue, r, &facts, result);
    if (facts.n) {
        result_free(result);
        *result = (struct result){0};
        catalogue_apply(w->catalogue, ++w->index, bytes_slice(&facts), r, result, &audit);
    }
    if (result->code)
        fail_msg("%s", result->message);
    bytes_free(&facts);
    bytes_free(&audit);
    request_free(r);
}

static void as_node(struct world *w, struct request *r)
{
    struct result result = {0};
    r->now_ms = 1790000000000;
    r->principal = SLICE_LIT("node");
    memset(r->random, 7, sizeof r->random);
    settle(w, r, &result);
    result_free(&result);
}

static void call(struct world *w, const char *method, const char *target, const char *body,
                 struct bytes *response)
{
    struct api_field fields[] = {{SLICE_LIT("authorization"), SLICE_LIT("Bearer token")},
                                 {SLICE_LIT("content-type"), SLICE_LIT("application/json")}};
    size_t path_n = strcspn(target, "?");
    struct api_call c = {.method = slice_str(method),
                         .path = slice_of(target, path_n),
                         .query = target[path_n] ? slice_str(target + path_n + 1) : SLICE_NULL,
                         .body = slice_str(body),
                         .field = fields,
                         .fields_n = 2,
                         .now_ms = 1790000000000 + (int64_t)w->index,
                         .controller = 1};
    struct api_outcome out;
    const struct view *view = catalogue_view(w->catalogue);
    SHA256((const uint8_t *)&w->index, sizeof w->index, c.random);
    api_call(w->api, view, &c, &out);
    if (out.next == API_CATALOGUE) {
        struct result result = {0};
        settle(w, out.request, &result);
        view_unref(view);
        view = catalogue_view(w->catalogue);
        api_result(w->api, view, out.pending, &result, &out.response);
        result_free(&result);
    }
    view_unref(view);
    if (out.response.status != 200)
        fail_msg("%s: %d %s", target, out.response.status, bytes_cstr(&out.response.body));
    if (response)
        bytes_add_slice(response, bytes_slice(&out.response.body));
    api_response_free(&out.response);
}

static void add_users(struct world *w, int from)
{
    struct request *r = request_new(REQUEST_CREDENTIALS);
    struct request_credential *k = arena_zalloc(&r->arena, STEP, sizeof *k);
    for (int i = 0; i < STEP; i++) {
        k[i].user = slice_str(arena_printf(&r->arena, "n%04d", from + i));
        k[i].keys = (struct scram_keys){.hash = SCRAM_SHA_256, .iterations = 4096, .salt_n = 16};
    }
    r->credentials.item = k;
    r->credentials.n = STEP;
    as_node(w, r);
}

/* Subjects without topics, which /v1/adoptions lists. "a0000-b-value" precedes "a0000-value". */
static void add_subjects(struct world *w, int from)
{
    for (int i = from; i < from + STEP; i++) {
        char path[64];
        (void)snprintf(path, sizeof path, "/subjects/a%04d%s-value/versions", i / 3 * 3,
                       (const char *[]){"", "-b", "-c"}[i % 3]);
        call(w, "POST", path, "{\"schema\":\"\\\"int\\\"\"}", NULL);
    }
}

static size_t adoptions_cost(struct world *w)
{
    struct bytes response = {0};
    reads = 0;
    call(w, "GET", "/v1/adoptions?limit=1&cursor=a0027-c", "", &response);
    assert_non_null(strstr(bytes_cstr(&response), "\"next\":\"a0030\"}"));
    bytes_free(&response);
    return reads;
}

/* A topic with a schema brings a subject with it. */
static void add_documents(struct world *w, int from)
{
    struct bytes b = {0};
    bytes_add_str(&b, "{\"documents\":[");
    for (int i = from; i < from + STEP; i++) {
        bytes_printf(&b, "%s{\"kind\":\"Team\",\"name\":\"n%04d\"}", i > from ? "," : "", i);
        bytes_printf(&b,
                     ",{\"kind\":\"Topic\",\"name\":\"n%04d\",\"team\":\"n%04d\","
                     "\"value\":{\"format\":\"json\",\"schema\":{\"type\":\"object\"}}}",
                     i, i);
        bytes_printf(&b,
                     ",{\"kind\":\"Producer\",\"name\":\"n%04d\",\"team\":\"n%04d\","
                     "\"topics\":[\"n%04d\"],\"principals\":[\"n%04d\"]}",
                     i, i, i, i);
        bytes_printf(&b, ",{\"kind\":\"Policy\",\"name\":\"n%04d\",\"prefix\":\"p%04d.\"}", i, i);
        bytes_printf(&b,
                     ",{\"kind\":\"Grant\",\"name\":\"n%04d\",\"principals\":[\"n%04d\"],"
                     "\"operations\":[\"read\"],\"topics\":[\"n%04d\"]}",
                     i, i, i);
        bytes_printf(&b,
                     ",{\"kind\":\"Quota\",\"name\":\"n%04d\",\"principal\":\"n%04d\","
                     "\"produce\":\"1MiB\"}",
                     i, i);
    }
    bytes_add_str(&b, "]}");
    call(w, "POST", "/v1/apply", bytes_cstr(&b), NULL);
    bytes_free(&b);
}

/* Each %04d is a number near the end of the list, and the response has the name after it. */
static const char *const pages[] = {
    "/v1/topics?limit=10&cursor=n%04d",
    "/v1/teams?limit=10&cursor=n%04d",
    "/v1/producers?limit=10&cursor=n%04d",
    "/v1/policies?limit=10&cursor=n%04d",
    "/v1/grants?limit=10&cursor=n%04d",
    "/v1/quotas?limit=10&cursor=n%04d",
    "/v1/users?limit=10&cursor=n%04d",
    "/v1/topics?prefix=n%03d",
    "/v1/grants?prefix=n%03d",
    "/subjects?limit=10&subjectPrefix=n%03d",
    "/schemas?limit=10&subjectPrefix=n%03d",
};
static const char *const first_pages[] = {
    "/v1/topics?limit=10", "/v1/quotas?limit=10", "/v1/topics?prefix=n000", "/v1/teams?prefix=n000",
    "/subjects?limit=10",  "/schemas?limit=10",   "/contexts?limit=10"};
enum { PAGES = sizeof pages / sizeof *pages, FIRST = sizeof first_pages / sizeof *first_pages };

static void measure(struct world *w, int size, size_t cost[PAGES + FIRST])
{
    int before = size - 2 * PAGE;
    for (size_t i = 0; i < PAGES + FIRST; i++) {
        struct bytes target = {0}, response = {0};
        char wanted[16];
        const char *form = i < PAGES ? pages[i] : first_pages[i - PAGES];
        bytes_add(&target, form, strcspn(form, "%"));
        if (i < PAGES && strstr(form, "%04d"))
            bytes_printf(&target, "%04d", before);
        else if (i < PAGES)
            bytes_printf(&target, "%03d", before / 10);
        (void)snprintf(wanted, sizeof wanted, "%04d", i < PAGES ? before + 1 : 3);
        reads = 0;
        call(w, "GET", bytes_cstr(&target), "", &response);
        cost[i] = reads;
        assert_non_null(strstr(bytes_cstr(&response), strstr(form, "contexts") ? "." : wanted));
        bytes_free(&target);
        bytes_free(&response);
    }
}

static struct world world_open(void)
{
    struct world w = {0};
    struct err err;
    struct api_config config = {.token_required = true, .node_id = 1};
    SHA256((const uint8_t *)"token", 5, config.token_sha256);
    assert_int_equal(catalogue_open(&w.catalogue, &err), 0);
    catalogue_allow_level(w.catalogue, NULL, 0);
    w.api = api_new(&config);
    as_node(&w, request_new(REQUEST_BOOTSTRAP));
    struct request *r = request_new(REQUEST_NODE_REGISTER);
    r->registration.node = (struct view_node){.id = 1,
                                              .kafka_host = SLICE_LIT("127.0.0.1"),
                                              .kafka_port = 9092,
                                              .admin_url = SLICE_LIT("http://127.0.0.1:9192"),
                                              .role = SLICE_LIT("voter"),
                                              .state = SLICE_LIT("active")};
    as_node(&w, r);
    as_node(&w, request_new(REQUEST_LEVEL));
    return w;
}

static void test_ten_times_the_size(void **state)
{
    (void)state;
    struct world w = world_open();
    size_t small[PAGES + FIRST], large[PAGES + FIRST], adoptions = 0;
    for (int size = 0; size < LARGE; size += STEP) {
        add_documents(&w, size);
        add_users(&w, size);
        add_subjects(&w, size);
        if (size + STEP == SMALL) {
            measure(&w, SMALL, small);
            adoptions = adoptions_cost(&w);
        }
    }
    measure(&w, LARGE, large);
    for (size_t i = 0; i < PAGES + FIRST; i++) /* a bisection takes a few steps more */
        if (small[i] == 0 || large[i] > small[i] + 10)
            fail_msg("%s: %zu reads, then %zu", i < PAGES ? pages[i] : first_pages[i - PAGES],
                     small[i], large[i]);
    assert_in_range(adoptions_cost(&w), 1, adoptions + 10);
    api_free(w.api);
    catalogue_close(w.catalogue);
}

/* Each page of one item is that item of the whole list, and the page after the last is empty. */
static void check_offsets(struct world *w, const char *list)
{
    struct bytes all = {0}, page = {0}, wanted = {0};
    struct json_doc doc = {0};
    call(w, "GET", list, "", &all);
    assert_int_equal(json_parse(&doc, bytes_slice(&all), NULL, NULL), 0);
    assert_true(doc.node[0].count > PAGE);
    uint32_t item = json_first(&doc, 0);
    for (uint32_t offset = 0; offset <= doc.node[0].count; offset++) {
        char target[160];
        (void)snprintf(target, sizeof target, "%s&limit=1&offset=%u", list, offset);
        bytes_clear(&page);
        bytes_clear(&wanted);
        struct slice text = item == JSON_NONE ? SLICE_LIT("") : json_raw(&doc, item);
        const char *quote = json_type(&doc, item) == JSON_STRING ? "\"" : "";
        bytes_printf(&wanted, "[%s%.*s%s]", quote, SLICE_FMT(text), quote);
        reads = 0;
        call(w, "GET", target, "", &page);
        assert_string_equal(bytes_cstr(&page), bytes_cstr(&wanted));
        assert_in_range(reads, 0, 2 * PAGE);
        item = item == JSON_NONE ? item : json_sibling(&doc, 0, item);
    }
    json_free(&doc);
    bytes_free(&all);
    bytes_free(&page);
    bytes_free(&wanted);
}

static void test_the_registry_seeks_its_offset(void **state)
{
    static const char *const lists[] = {
        "/subjects?deleted=false",
        "/subjects?deleted=true",
        "/subjects?deletedOnly=true",
        "/subjects?subjectPrefix=s1",
        "/subjects?subjectPrefix=:*:",
        "/contexts/other/subjects?deleted=true",
        "/schemas?deleted=false",
        "/schemas?deleted=true",
        "/schemas?latestOnly=true",
        "/schemas?latestOnly=true&deleted=true",
        "/schemas?subjectPrefix=s2",
        "/schemas/ids/1/versions?deleted=false",
        "/schemas/ids/2/versions?deleted=true",
    };
    (void)state;
    struct world w = world_open();
    for (int i = 0; i < 400; i++) { /* in no order, and enough for several chunks */
        char subject[32], path[64];
        (void)snprintf(subject, sizeof subject, "%ss%03d", i % 9 == 8 ? ":.other:" : "",
                       i * 37 % 400);
        (void)snprintf(path, sizeof path, "/subjects/%s/versions", subject);
        call(&w, "POST", path, "{\"schema\":\"\\\"int\\\"\"}", NULL);
        if (i % 3 == 0)
            call(&w, "POST", path, "{\"schema\":\"\\\"long\\\"\"}", NULL);
        (void)snprintf(path, sizeof path, "/subjects/%s%s", subject, i % 2 ? "/versions/1" : "");
        if (i % 5 == 0)
            call(&w, "DELETE", path, "", NULL);
    }
    for (size_t i = 0; i < sizeof lists / sizeof *lists; i++)
        check_offsets(&w, lists[i]);
    api_free(w.api);
    catalogue_close(w.catalogue);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_ten_times_the_size),
                                       cmocka_unit_test(test_the_registry_seeks_its_offset)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
