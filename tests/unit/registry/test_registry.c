/* The schema registry as clients see it: calls at the API over the real catalogue, without HTTP. */
#include "api/api.h"
#include "base/mem.h"
#include "catalogue/schemas/subject.h"
#include "decide/decide.h"

#include "../../lib/speed.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include <openssl/sha.h>
#include <stdio.h>
#include <time.h>

struct world {
    struct catalogue *catalogue;
    struct api *api;
    uint64_t index;
    uint8_t random;
    int64_t later_ms;
    struct bytes text; /* of the last answer */
    bool was_lookup;   /* it came from API_STAGE_LOOKUP */
};

#define RECORD(fields)                                                                             \
    "{\\\"type\\\":\\\"record\\\",\\\"name\\\":\\\"Order\\\",\\\"fields\\\":[" fields "]}"
#define FIELD(name)   "{\\\"name\\\":\\\"" name "\\\",\\\"type\\\":\\\"int\\\"}"
#define DEFAULT(name) "{\\\"name\\\":\\\"" name "\\\",\\\"type\\\":\\\"int\\\",\\\"default\\\":1}"
#define SCHEMA(text)  "{\"schema\":\"" text "\"}"
static const char one[] = SCHEMA(RECORD(FIELD("a")));
static const char two[] = SCHEMA(RECORD(FIELD("a") "," DEFAULT("b")));
static const char three[] = SCHEMA(RECORD(FIELD("a") "," DEFAULT("b") "," DEFAULT("c")));
static const char breaks[] = SCHEMA(RECORD(FIELD("a") "," FIELD("c") "," FIELD("d")));

static void settle(struct world *w, struct request *r, struct result *result)
{
    struct bytes facts = {0}, audit = {0};
    r->now_ms = 1790000000000 + w->later_ms;
    memset(r->random, ++w->random, sizeof r->random);
    if (!r->principal.p)
        r->principal = SLICE_LIT("node");
    decide_request(w->catalogue, r, &facts, result);
    if (facts.n) {
        result_free(result);
        memset(result, 0, sizeof *result);
        catalogue_apply(w->catalogue, ++w->index, bytes_slice(&facts), r, result, &audit);
    }
    catalogue_check_invariants(w->catalogue);
    bytes_free(&facts);
    bytes_free(&audit);
}

static void must(struct world *w, struct request *r)
{
    struct result result = {0};
    settle(w, r, &result);
    assert_int_equal(result.code, 0);
    result_free(&result);
    request_free(r);
}

static int setup(void **state)
{
    struct world *w = MEM_NEW(struct world);
    struct api_config config = {.token_required = true, .node_id = 1};
    SHA256((const uint8_t *)"secret", 6, config.token_sha256);
    assert_int_equal(catalogue_open(&w->catalogue, NULL), 0);
    must(w, request_new(REQUEST_BOOTSTRAP));
    struct request *r = request_new(REQUEST_NODE_REGISTER);
    r->registration.node = (struct view_node){.id = 1,
                                              .kafka_host = SLICE_LIT("127.0.0.1"),
                                              .kafka_port = 9092,
                                              .admin_url = SLICE_LIT("http://127.0.0.1:8080"),
                                              .role = SLICE_LIT("voter"),
                                              .state = SLICE_LIT("active")};
    must(w, r);
    catalogue_allow_levels_to(w->catalogue, VIEW_LEVEL_ONCE, NULL, 0);
    w->api = api_new(&config);
    *state = w;
    return 0;
}

static int teardown(void **state)
{
    struct world *w = *state;
    bytes_free(&w->text);
    api_free(w->api);
    catalogue_close(w->catalogue);
    mem_free(w);
    return 0;
}

/* The other nodes are of this release: they say on /healthz what this one says. */
static void gather(struct world *w, const struct view *v, struct api_outcome *out,
                   struct api_outcome *next)
{
    struct bytes again = {0};
    struct api_response r;
    struct api_field field[API_PASSED_FIELDS];
    struct api_call health = {.method = SLICE_LIT("GET"), .path = SLICE_LIT("/healthz")}, call;
    for (size_t i = 0; i < out->parts_n; i++) {
        struct api_outcome told;
        api_call(w->api, v, &health, &told);
        out->part[i].status = told.response.status;
        out->part[i].body = told.response.body;
    }
    api_gathered(w->api, v, out->pending, &r, &again);
    assert_true(api_call_decode(bytes_slice(&again), &call, field));
    call.controller = 1;
    call.now_ms = 1790000000000;
    api_call(w->api, v, &call, next);
    bytes_free(&again);
}

/* "GET /subjects?deleted=true"; with a star before it: with the token. Its status; the answer's
 * text is in w->text. */
static int ask(struct world *w, const char *line, const char *body)
{
    static const struct api_field field[] = {
        {SLICE_LIT("authorization"), SLICE_LIT("Basic YW55OnNlY3JldA==")}, /* any:secret */
        {SLICE_LIT("content-type"), SLICE_LIT("application/json")},
        {SLICE_LIT("idempotency-key"),
         SLICE_LIT("1")}}; /* clients have the same: it says nothing */
    bool trusted = *line == '*';
    const char *path = strchr(line, ' ') + 1, *query = strchr(path, '?');
    struct api_call call = {.method = slice_of(line + trusted, (size_t)(path - 1 - line) - trusted),
                            .path =
                                query ? slice_of(path, (size_t)(query - path)) : slice_str(path),
                            .query = query ? slice_str(query + 1) : SLICE_NULL,
                            .body = body ? slice_str(body) : SLICE_NULL,
                            .field = trusted ? field : field + 1,
                            .fields_n = 2,
                            .now_ms = 1790000000000,
                            .controller = 1};
    struct api_outcome out;
    struct api_response r;
    const struct view *v = catalogue_view(w->catalogue);
    call.stage = api_is_lookup(&call) ? API_STAGE_LOOKUP : API_STAGE_WHOLE;
    api_call(w->api, v, &call, &out);
    w->was_lookup = call.stage == API_STAGE_LOOKUP && !out.needs_worker;
    assert_true(!w->was_lookup || out.next == API_ANSWERED);
    if (out.needs_worker) {
        call.stage = API_STAGE_REST;
        api_call(w->api, v, &call, &out);
    }
    if (out.next == API_GATHER) {
        struct api_outcome gathered = out;
        gather(w, v, &gathered, &out);
    }
    r = out.response;
    struct request *next = out.next == API_CATALOGUE ? out.request : NULL;
    assert_true(next || out.next == API_ANSWERED);
    while (next) {
        struct result result = {0};
        settle(w, next, &result);
        request_free(next);
        view_unref(v);
        v = catalogue_view(w->catalogue);
        next = api_result(w->api, v, out.pending, &result, &r);
        result_free(&result);
    }
    view_unref(v);
    api_shape(call.path, &r);
    bytes_clear(&w->text);
    bytes_add_slice(&w->text, bytes_slice(&r.body));
    api_response_free(&r);
    return r.status;
}

static void expect(struct world *w, const char *line, const char *body, int status,
                   const char *part)
{
    int got = ask(w, line, body);
    if (got != status || !strstr(bytes_cstr(&w->text), part))
        fail_msg("%s: %d %s, and not %d %s", line, got, bytes_cstr(&w->text), status, part);
}

struct step {
    const char *line, *body;
    int status;
    const char *part;
};

static void play(struct world *w, const struct step *step, size_t n)
{
    for (size_t i = 0; i < n; i++)
        expect(w, step[i].line, step[i].body, step[i].status, step[i].part);
}
#define PLAY(w, steps) play(w, steps, sizeof(steps) / sizeof(*(steps)))

static void test_registers(void **state)
{
    static const struct step steps[] = {
        {"GET /subjects", NULL, 200, "[]"},
        {"POST /subjects/o-value/versions", one, 200, "\"version\":1,\"id\":1"},
        {"POST /subjects/o-value/versions", one, 200, "\"version\":1,\"id\":1"},
        {"POST /subjects/other/versions", one, 200, "\"version\":1,\"id\":1"},
        {"POST /subjects/o-value/versions", two, 200, "\"version\":2,\"id\":2"},
        {"POST /subjects/o-value/versions", breaks, 409, "{\"error_code\":40901,"},
        {"POST /compatibility/subjects/o-value/versions/latest", breaks, 200,
         "{\"is_compatible\":false}"},
        {"POST /compatibility/subjects/o-value/versions?verbose=true", breaks, 200, "version 2"},
        {"POST /compatibility/subjects/new/versions/latest", breaks, 200,
         "{\"is_compatible\":true}"},
        {"POST /subjects/o-value", one, 200, "\"version\":1,\"id\":1"},
        {"POST /subjects/o-value", breaks, 404, "{\"error_code\":40403,"},
        {"POST /subjects/none", one, 404, "{\"error_code\":40401,"},
        {"GET /subjects/o-value/versions", NULL, 200, "[1,2]"},
        {"GET /subjects/o-value/versions/latest", NULL, 200, "\"version\":2,\"id\":2"},
        {"GET /subjects/o-value/versions/-1", NULL, 200, "\"version\":2,\"id\":2"},
        {"GET /subjects/o-value/versions/0", NULL, 422, "{\"error_code\":42202,"},
        {"GET /subjects/o-value/versions/3", NULL, 404, "{\"error_code\":40402,"},
        {"GET /subjects/o-value/versions/1/schema", NULL, 200, "{\"type\":\"record\""},
        {"GET /schemas/ids/1/subjects", NULL, 200, "[\"o-value\",\"other\"]"},
        {"GET /schemas/ids/1/versions", NULL, 200, "{\"subject\":\"other\",\"version\":1}"},
        {"GET /schemas/ids/1?fetchMaxId=true", NULL, 200, "\"maxId\":2"},
        {"GET /schemas/ids/7", NULL, 404, "{\"error_code\":40403,"},
        {"GET /schemas/ids/x", NULL, 404, "{\"error_code\":40403,"},
        {"GET /schemas?latestOnly=true&subjectPrefix=o-", NULL, 200,
         "[{\"subject\":\"o-value\",\"version\":2"},
        {"GET /subjects?offset=1&limit=1", NULL, 200, "[\"other\"]"},
    };
    PLAY(*state, steps);
}

static void test_refuses(void **state)
{
    static const struct step steps[] = {
        {"POST /subjects/s/versions", "{", 400, "{\"error_code\":400,"},
        {"POST /subjects/s/versions", "{}", 422, "{\"error_code\":42201,"},
        {"POST /subjects/s/versions", "{\"schema\":\"{}\"}", 422, "{\"error_code\":42201,"},
        {"POST /subjects/s/versions", "{\"schema\":\"{}\",\"schemaType\":\"XML\"}", 422, "XML"},
        {"POST /subjects/s/versions", "{\"schema\":\"\\\"int\\\"\",\"id\":7}", 422,
         "{\"error_code\":42205,"},
        {"POST /subjects/s/versions",
         "{\"schema\":\"\\\"int\\\"\",\"references\":[{\"name\":\"a\",\"subject\":\"b\","
         "\"version\":1}]}",
         422, "{\"error_code\":42201,"},
        {"POST /subjects/s/versions",
         "{\"schema\":\"\\\"int\\\"\",\"ruleSet\":{\"domainRules\":[{\"name\":\"a\",\"mode\":"
         "\"UPGRADE\"}]}}",
         422, "{\"error_code\":42210,"},
        {"DELETE /subjects/s", NULL, 401, "{\"error_code\":40101,"},
        {"PUT /config", "{\"compatibility\":\"NONE\"}", 401, "{\"error_code\":40101,"},
        {"PUT /config/s", "{\"compatibility\":\"NONE\"}", 401, "{\"error_code\":40101,"},
        {"PUT /mode/s", "{\"mode\":\"IMPORT\"}", 401, "{\"error_code\":40101,"},
        {"*PUT /mode/s", "{\"mode\":\"x\"}", 422, "{\"error_code\":42204,"},
        {"*PUT /config/s", "{\"compatibility\":\"x\"}", 422, "{\"error_code\":42203,"},
        {"GET /subjects/a/b/c/d", NULL, 404, "{\"error_code\":404,"},
        {"PATCH /subjects", NULL, 405, "{\"error_code\":405,"},
        {"GET /contexts/dev/v1/topics", NULL, 404, "{\"error_code\":404,"},
        {"GET /config/s", NULL, 404, "{\"error_code\":40408,"},
        {"GET /mode/s", NULL, 404, "{\"error_code\":40409,"},
        {"GET /schemas/guids/abc", NULL, 404, "{\"error_code\":40403,"},
    };
    PLAY(*state, steps);
}

/* Softly, then for good; but not while somebody refers to it. */
static void test_deletes(void **state)
{
    static const char refers[] = "{\"schema\":\"{\\\"type\\\":\\\"record\\\",\\\"name\\\":"
                                 "\\\"Cart\\\",\\\"fields\\\":[{\\\"name\\\":\\\"o\\\","
                                 "\\\"type\\\":\\\"Order\\\"}]}\",\"references\":[{\"name\":"
                                 "\"Order\",\"subject\":\"o\",\"version\":1}]}";
    static const struct step steps[] = {
        {"POST /subjects/o/versions", one, 200, "\"id\":1"},
        {"POST /subjects/o/versions", two, 200, "\"id\":2"},
        {"POST /subjects/cart/versions", refers, 200, "\"id\":3"},
        {"GET /subjects/o/versions/1/referencedby", NULL, 200, "[3]"},
        {"*DELETE /subjects/o/versions/1", NULL, 422, "{\"error_code\":42206,"},
        {"*DELETE /subjects/o", NULL, 422, "{\"error_code\":42206,"},
        {"*DELETE /subjects/o/versions/2?permanent=true", NULL, 404, "{\"error_code\":40407,"},
        {"*DELETE /subjects/o/versions/2", NULL, 200, "2"},
        {"*DELETE /subjects/o/versions/2", NULL, 404, "{\"error_code\":40406,"},
        {"GET /subjects/o/versions/2", NULL, 404, "{\"error_code\":40402,"},
        {"GET /subjects/o/versions/2?deleted=true", NULL, 200, "\"deleted\":true"},
        {"GET /subjects/o/versions?deletedAsNegative=true", NULL, 200, "[1,-2]"},
        {"GET /schemas/ids/2", NULL, 200, "Order"},
        {"*DELETE /subjects/o/versions/2?permanent=true", NULL, 200, "2"},
        {"GET /schemas/ids/2", NULL, 404, "{\"error_code\":40403,"},
        {"*DELETE /subjects/cart", NULL, 200, "[1]"},
        {"GET /subjects", NULL, 200, "[\"o\"]"},
        {"GET /subjects?deletedOnly=true", NULL, 200, "[\"cart\"]"},
        {"*DELETE /subjects/cart", NULL, 404, "{\"error_code\":40404,"},
        {"*DELETE /subjects/cart?permanent=true", NULL, 200, "[1]"},
        {"GET /schemas/ids/1?fetchMaxId=true", NULL, 200, "\"maxId\":1"}, /* 2 and 3 are gone */
        {"*DELETE /subjects/cart?permanent=true", NULL, 404, "{\"error_code\":40401,"},
        {"*DELETE /subjects/o?permanent=true", NULL, 404, "{\"error_code\":40405,"},
        {"*DELETE /subjects/o", NULL, 200, "[1]"},
    };
    PLAY(*state, steps);
}

static void test_settings(void **state)
{
    static const struct step steps[] = {
        {"POST /subjects/o/versions", one, 200, "\"id\":1"},
        {"GET /config", NULL, 200, "{\"compatibilityLevel\":\"BACKWARD\"}"},
        /* What is in force already needs no token: some clients ask for it whenever they register.
         */
        {"PUT /config/o", "{\"compatibility\":\"BACKWARD\"}", 200,
         "{\"compatibility\":\"BACKWARD\"}"},
        {"GET /config/o?defaultToGlobal=true", NULL, 200, "BACKWARD"},
        {"*PUT /config/o", "{\"compatibility\":\"NONE\",\"alias\":\"p\"}", 200, "\"alias\":\"p\""},
        {"GET /config/o", NULL, 200, "{\"compatibilityLevel\":\"NONE\",\"alias\":\"p\"}"},
        {"POST /subjects/o/versions", breaks, 200, "\"id\":2"},
        {"*PUT /config/o", "{\"alias\":null}", 200, "{\"compatibility\":\"NONE\"}"},
        {"*DELETE /config/o", NULL, 200, "{\"compatibilityLevel\":\"NONE\"}"},
        {"*DELETE /config/o", NULL, 404, "{\"error_code\":40401,"},
        {"*PUT /mode", "{\"mode\":\"READONLY\"}", 200, "{\"mode\":\"READONLY\"}"},
        {"POST /subjects/new/versions", one, 422, "{\"error_code\":42205,"},
        {"*PUT /mode/imported", "{\"mode\":\"IMPORT\"}", 200, "{\"mode\":\"IMPORT\"}"},
        {"POST /subjects/imported/versions", one, 401, "{\"error_code\":40101,"},
        {"*POST /subjects/imported/versions",
         "{\"schema\":\"\\\"long\\\"\",\"id\":70,\"version\":5}", 200, "\"version\":5,\"id\":70"},
        {"*DELETE /mode", NULL, 200, "{\"mode\":\"READONLY\"}"},
        {"GET /mode", NULL, 200, "{\"mode\":\"READWRITE\"}"},
    };
    PLAY(*state, steps);
}

/* Slashes, colons, blanks and percent signs; contexts in the name and before the path. */
static void test_names(void **state)
{
    static const struct step steps[] = {
        {"POST /subjects/a%2Fb c:d%25/versions", one, 200, "{\"subject\":\"a/b c:d%\""},
        {"GET /subjects/a%2Fb c:d%25/versions/1", NULL, 200, "{\"subject\":\"a/b c:d%\""},
        {"POST /contexts/dev/subjects/o/versions", two, 200,
         "{\"subject\":\":.dev:o\",\"version\":1,\"id\":1"},
        {"GET /subjects/:.dev:o/versions", NULL, 200, "[1]"},
        {"GET /contexts/.dev/subjects", NULL, 200, "[\":.dev:o\"]"},
        {"GET /subjects?subjectPrefix=%3A.dev%3A", NULL, 200, "[\":.dev:o\"]"},
        {"GET /subjects?subjectPrefix=%3A*%3Ao", NULL, 200, "[\":.dev:o\"]"},
        {"GET /subjects", NULL, 200, "[\"a/b c:d%\",\":.dev:o\"]"},
        {"GET /contexts", NULL, 200, "[\".\",\".dev\"]"},
        {"GET /contexts/dev/schemas/ids/1", NULL, 200, "\\\"b\\\""},
        {"GET /schemas/ids/1?subject=:.dev:o", NULL, 200, "\\\"b\\\""},
        {"GET /schemas/ids/1", NULL, 200, "\\\"a\\\""},
        {"POST /subjects/a%0Ab/versions", one, 422, "{\"error_code\":42208,"},
    };
    PLAY(*state, steps);
}

/* Kept and returned; a client that leaves them out finds its schema all the same. */
static void test_metadata(void **state)
{
    static const char tagged[] =
        "{\"schema\":\"" RECORD(FIELD("a")) "\",\"metadata\":{\"properties\":{\"owner\":\"shop\"}},"
                                            "\"ruleSet\":{\"domainRules\":[{\"name\":\"r\","
                                            "\"kind\":\"CONDITION\",\"mode\":\"WRITE\"}]}}";
    static const struct step steps[] = {
        {"POST /subjects/o/versions", tagged, 200,
         "\"metadata\":{\"properties\":{\"owner\":\"shop\"}}"},
        {"POST /subjects/o/versions", one, 200, "\"version\":1,"},
        {"POST /subjects/o", one, 200, "\"ruleSet\":{\"domainRules\""},
        {"POST /subjects/o/versions", two, 200, "\"version\":2,"},
        {"GET /subjects/o/versions/2", NULL, 200, "\"owner\":\"shop\""},
        {"GET /subjects/o/metadata?key=owner&value=shop", NULL, 200, "\"version\":2"},
        {"GET /subjects/o/metadata?key=owner&value=else", NULL, 404, "{\"error_code\":40403,"},
        {"*POST /subjects/o/versions/2/tags",
         "{\"tagsToAdd\":[{\"schemaEntity\":{\"entityPath\":\"Order.a\"},\"tags\":[\"PII\"]}]}",
         200, "\"tags\":{\"Order.a\":[\"PII\"]}"},
        {"GET /subjects/o/versions", NULL, 200, "[1,2,3]"},
    };
    PLAY(*state, steps);
}

/* A topic with a contract: its schema is known, another one is proposed, and somebody decides. */
static void test_contract(void **state)
{
    static const char contract[] =
        "{\"documents\":[{\"kind\":\"Team\",\"name\":\"shop\"},{\"kind\":\"Topic\",\"name\":\"o\","
        "\"team\":"
        "\"shop\",\"value\":{\"format\":\"avro\",\"schema\":\"" RECORD(FIELD("a")) "\"}}]}";
    static const char policy[] = "{\"documents\":[{\"kind\":\"Policy\",\"name\":\"root\","
                                 "\"proposals\":\"compatible\"}]}";
    static const struct step steps[] = {
        {"*POST /v1/apply", contract, 200, "\"created\":2"},
        {"POST /subjects/o-value/versions", one, 200, "\"version\":1,\"id\":1"},
        {"POST /subjects/o-value/versions", two, 422, "proposal 1, for its team shop"},
        {"POST /subjects/o-value/versions", two, 422, "proposal 1,"},
        {"*DELETE /subjects/o-value", NULL, 422, "{\"error_code\":42205,"},
        {"*PUT /config/o-value", "{\"compatibility\":\"NONE\"}", 422, "{\"error_code\":42205,"},
        {"GET /associations/resources/-/o", NULL, 200, "\"subject\":\"o-value\""},
        {"GET /associations/resources/-/o?associationType=key", NULL, 200, "[]"},
        {"*GET /v1/proposals?topic=o", NULL, 200, "\"id\":1,\"topic\":\"o\",\"part\":\"value\""},
        {"*POST /v1/proposals/1/accept", "{\"dry_run\":true}", 200, "\"dry_run\":true"},
        {"*POST /v1/proposals/1/accept", NULL, 200, "\"updated\":1"},
        {"*POST /v1/proposals/1/accept", NULL, 404, "proposal.unknown"},
        {"POST /subjects/o-value/versions", two, 200, "\"version\":2,\"id\":2"},
        {"POST /subjects/o-value/versions", breaks, 422, "proposal 2,"},
        {"*POST /v1/proposals/2/refuse", NULL, 204, ""},
        {"*GET /v1/proposals", NULL, 200, "\"items\":[]"},
        /* A policy accepts what is compatible. */
        {"*POST /v1/apply", policy, 200, "\"created\":1"},
        {"POST /subjects/o-value/versions", three, 200, "\"version\":3,\"id\":3"},
        {"POST /subjects/o-value/versions", breaks, 422, "proposal 3,"},
    };
    PLAY(*state, steps);
}

/* What a policy would accept is proposed where the contract breaks a newer rule. */
static void test_contract_breaks_a_policy(void **state)
{
    static const char contract[] =
        "{\"documents\":[{\"kind\":\"Team\",\"name\":\"t\"},{\"kind\":\"Topic\",\"name\":\"o\","
        "\"team\":\"t\",\"value\":{\"format\":\"avro\",\"schema\":\"" RECORD(FIELD("a")) "\"}}]}";
    static const char policy[] = "{\"documents\":[{\"kind\":\"Policy\",\"name\":\"root\","
                                 "\"proposals\":\"compatible\",\"signing\":{\"required\":true}}]}";
    static const struct step steps[] = {
        {"*POST /v1/apply", contract, 200, "\"created\":2"},
        {"*POST /v1/apply", policy, 200, "\"created\":1"},
        {"POST /subjects/o-value/versions", two, 422, "proposal 1, for its team t"},
        {"*GET /v1/proposals", NULL, 200, "\"id\":1,"},
    };
    PLAY(*state, steps);
}

/* A proposed schema that refers to other subjects: the contract gets all in one text, and the
 * serializer that keeps them apart is known by it. */
static void test_contract_refers(void **state)
{
#define MONEY "{\\\"type\\\":\\\"record\\\",\\\"name\\\":\\\"Money\\\",\\\"fields\\\":[]}"
    static const char contract[] =
        "{\"documents\":[{\"kind\":\"Team\",\"name\":\"t\"},{\"kind\":\"Topic\",\"name\":\"o\","
        "\"team\":\"t\",\"value\":{\"format\":\"avro\",\"schema\":\"" RECORD(FIELD("a")) "\"}}]}";
    static const char refers[] = "{\"schema\":\"" RECORD(FIELD(
        "a") ",{\\\"name\\\":\\\"m\\\",\\\"type\\\":\\\"Money\\\"}") "\","
                                                                     "\"references\":[{\"name\":"
                                                                     "\"Money\",\"subject\":"
                                                                     "\"money\",\"version\":1}]}";
    static const struct step steps[] = {
        {"*POST /v1/apply", contract, 200, "\"created\":2"},
        {"POST /subjects/money/versions", SCHEMA(MONEY), 200, "\"version\":1"},
        {"POST /subjects/o-value/versions", refers, 422, "proposal 1"},
        {"*POST /v1/proposals/1/accept", NULL, 200, "\"updated\":1"},
        {"POST /subjects/o-value/versions", refers, 200, "\"version\":2"},
    };
#undef MONEY
    PLAY(*state, steps);
}

/* Who comes from another registry has schemas that refer to others. A contract with the same takes
 * the number: serializers go on with it. */
static void test_contract_takes_number(void **state)
{
#define MONEY(q)                                                                                   \
    "{" q "type" q ":" q "record" q "," q "name" q ":" q "Money" q "," q "fields" q ":[]}"
#define ORDER(q, type)                                                                             \
    "{" q "type" q ":" q "record" q "," q "name" q ":" q "Order" q "," q "fields" q ":[{" q        \
    "name" q ":" q "m" q "," q "type" q ":" type "}]}"
    static const char refers[] =
        "{\"schema\":\"" ORDER("\\\"", "\\\"Money\\\"") "\",\"references\":[{\"name\":\"Money\","
                                                        "\"subject\":\"money\",\"version\":1}]}";
#define CONTRACT(about)                                                                            \
    "{\"documents\":[{\"kind\":\"Team\",\"name\":\"t\"},{\"kind\":\"Topic\",\"name\":\"o\","       \
    "\"team\":"                                                                                    \
    "\"t\",\"description\":\"" about                                                               \
    "\",\"value\":{\"format\":\"avro\",\"schema\":" ORDER("\"", MONEY("\"")) "}}]}"
    static const struct step steps[] = {
        {"POST /subjects/money/versions", "{\"schema\":\"" MONEY("\\\"") "\"}", 200, "\"id\":1"},
        {"POST /subjects/o-value/versions", refers, 200, "\"version\":1,\"id\":2"},
        {"*POST /v1/apply", CONTRACT("a"), 200, "\"created\":2"},
        {"GET /subjects/o-value/versions", NULL, 200, "[1]"},
        {"*POST /v1/apply", CONTRACT("b"), 200, "\"updated\":1"},
        {"GET /subjects/o-value/versions", NULL, 200, "[1]"},
        {"POST /subjects/o-value/versions", refers, 200, "\"version\":1,\"id\":2"},
    };
#undef CONTRACT
#undef ORDER
#undef MONEY
    PLAY(*state, steps);
}

/* A contract's Protobuf schema has what it imports in its text; clients get files of their own, of
 * the same version. */
static void test_contract_files(void **state)
{
#define FILE_(name) "\\n//// file common/" name ".proto\\n"
#define CONTRACT(field)                                                                            \
    "{\"documents\":[{\"kind\":\"Team\",\"name\":\"t\"},{\"kind\":\"Topic\",\"name\":\"o\","       \
    "\"team\":\"t\",\"value\":{\"format\":\"protobuf\",\"schema\":\""                              \
    "import public \\\"common/a.proto\\\"; message O { optional A a = 1; }" FILE_(                 \
        "a") "import \\\"common/b.proto\\\"; message A { optional B b = 1; }" FILE_("b") "message" \
                                                                                         " B "     \
                                                                                         "{"       \
                                                                                         " " field \
                                                                                         " }\"}}]" \
                                                                                         "}"
    static const char whole[] =
        "{\"schemaType\":\"PROTOBUF\",\"schema\":\"import public \\\"common/a.proto\\\"; message O "
        "{ "
        "optional A a = 1; }\",\"references\":[{\"name\":\"common/a.proto\",\"subject\":"
        "\"o-value/common/a.proto\",\"version\":1}]}";
    static const struct step steps[] = {
        {"*POST /v1/apply", CONTRACT(""), 200, "\"created\":2"},
        {"GET /subjects/o-value/versions/latest", NULL, 200,
         "\"references\":[{\"name\":\"common/a.proto\",\"subject\":\"o-value/common/a.proto\","
         "\"version\":1}],\"schema\":\"import public \\\"common/a.proto\\\"; message O { optional "
         "A a = "
         "1; }\"}"},
        {"GET /schemas/ids/1", NULL, 200, "\"subject\":\"o-value/common/a.proto\""},
        {"GET /schemas/ids/1/schema", NULL, 200, "message O { optional A a = 1; }"},
        /* A file that others import needs no message. */
        {"POST /subjects/e/versions",
         "{\"schemaType\":\"PROTOBUF\",\"schema\":\"enum E { A = 0; }\"}", 200, "\"version\":1"},
        {"POST /subjects/e/versions",
         "{\"schemaType\":\"PROTOBUF\",\"schema\":\"enum E { A = 0; B = 1; }\"}", 200,
         "\"version\":2"},
        {"GET /subjects/o-value%2Fcommon%2Fa.proto/versions/1", NULL, 200,
         "\"subject\":\"o-value/common/b.proto\",\"version\":1"},
        {"GET /subjects/o-value%2Fcommon%2Fa.proto/versions/1/referencedby", NULL, 200, "[1]"},
        {"GET /subjects/o-value%2Fcommon%2Fb.proto/versions/1/referencedby", NULL, 200, "[2]"},
        {"POST /subjects/o-value/versions", whole, 200, "\"version\":1,\"id\":1"},
        {"POST /subjects/o-value%2Fcommon%2Fb.proto/versions", whole, 422, "the topic o imports"},
        {"*DELETE /subjects/o-value%2Fcommon%2Fb.proto", NULL, 422, "{\"error_code\":42205,"},
        /* Another text in a file is another version of all. */
        {"*POST /v1/apply", CONTRACT("optional int32 n = 1;"), 200, "\"updated\":1"},
        {"GET /subjects/o-value/versions/2", NULL, 200, "a.proto\",\"version\":2}]"},
        {"GET /subjects/o-value/versions/1", NULL, 200, "a.proto\",\"version\":1}]"},
        {"GET /subjects/o-value%2Fcommon%2Fa.proto/versions/2", NULL, 200, "\"version\":2}]"},
        {"*DELETE /v1/topics/o?accept=loses-records", NULL, 204, ""},
        {"GET /subjects", NULL, 200, "[\"e\"]"},
        {"GET /schemas/ids/1", NULL, 200, "a.proto\",\"version\":1}]"},
    };
#undef CONTRACT
#undef FILE_
    PLAY(*state, steps);
}

/* The thread that answers has other callers: a look-up costs no multiple of the versions that
 * differ in their metadata, nor of the rules. */
static void test_costs(void **state)
{
    struct bytes body = {0};
    clock_t begin = clock();
    bytes_add_str(
        &body, "{\"schema\":\"{\\\"type\\\":\\\"enum\\\",\\\"name\\\":\\\"E\\\",\\\"symbols\\\":[");
    for (int i = 0; i < 30000; i++)
        bytes_printf(&body, "%s\\\"S%d\\\"", i ? "," : "", i);
    bytes_add_str(&body, "]}\"}");
    assert_int_equal(ask(*state, "POST /subjects/large/versions", bytes_cstr(&body)), 200);
    clock_t once = clock() - begin;
    for (int i = 0; i < 300; i++) {
        char small[100];
        (void)snprintf(small, sizeof small, "{\"schema\":\"\\\"int\\\"\",\"metadata\":{\"n\":%d}}",
                       i);
        assert_int_equal(ask(*state, "POST /subjects/m/versions", small), 200);
    }
    begin = clock();
    expect(*state, "POST /subjects/m", bytes_cstr(&body), 404, "40403");
    assert_speed(clock() - begin < 60 * once);
    bytes_clear(&body);
    bytes_add_str(&body,
                  "{\"schema\":\"\\\"int\\\"\",\"ruleSet\":{\"domainRules\":[{\"name\":\"a\"}");
    for (int i = 0; i < 500; i++)
        bytes_printf(&body, ",{\"name\":\"r%d\"}", i);
    bytes_add_str(&body, "]}}");
    expect(*state, "POST /subjects/m", bytes_cstr(&body), 422, "at most 500 rules");
    bytes_free(&body);
}

/* A pattern that repeats is short and takes long to compile: thousands of them need the token. */
static void test_long_patterns(void **state)
{
    struct bytes body = {0};
    bytes_add_str(&body, "{\"schemaType\":\"JSON\",\"schema\":\"{\\\"patternProperties\\\":{");
    for (int i = 0; i < 1000; i++)
        bytes_printf(&body, "%s\\\"^%d(a|b){1,99}(a|b){1,99}(a|b){1,99}\\\":{}", i ? "," : "", i);
    bytes_add_str(&body, "}}\"}");
    expect(*state, "POST /subjects/p/versions", bytes_cstr(&body), 422, "would take too long");
    expect(*state, "*POST /subjects/p/versions", bytes_cstr(&body), 200, "\"version\":1");
    bytes_free(&body);
}

/* Who has no token can register large schemas; nobody makes the node hold them all at once. */
static void test_large(void **state)
{
    struct bytes body = {0};
    bytes_add_str(&body, "{\"schema\":\"{\\\"type\\\":\\\"string\\\",\\\"doc\\\":\\\"");
    bytes_reserve(&body, 1 << 20);
    memset(body.p + body.n, 'x', 1 << 20);
    body.n += 1 << 20;
    bytes_add_str(&body, "\\\"}\"}");
    for (int i = 0; i < 17; i++) {
        char line[60];
        (void)snprintf(line, sizeof line, "POST /subjects/s%d/versions", i);
        assert_int_equal(ask(*state, line, bytes_cstr(&body)), 200);
    }
    expect(*state, "GET /schemas", NULL, 422, "request fewer at once");
    assert_int_equal(ask(*state, "GET /schemas?offset=10&limit=2", NULL), 200);
    bytes_free(&body);
}

/* Compiled, a schema may be a thousand times as long as its text: of what anybody registers none is
 * kept, or a few hundred small calls would fill the memory. */
static void test_keeps_nothing(void **state)
{
    struct world *w = *state;
    const struct step steps[] = {{"POST /subjects/o/versions", one, 200, "\"id\":1"},
                                 {"POST /subjects/o/versions", two, 200, "\"id\":2"},
                                 {"POST /subjects/o/versions", three, 200, "\"id\":3"}};
    PLAY(w, steps);
    const struct view *v = catalogue_view(w->catalogue);
    for (int32_t id = 1; id <= 3; id++)
        assert_null(schema_leaf(v, SLICE_NULL, id)->compiled[0]);
    view_unref(v);
}

#define PROTO(option)                                                                              \
    "{\"schemaType\":\"PROTOBUF\",\"schema\":\"syntax='proto3'; import 'confluent/meta.proto';"    \
    " message K { string id = 1 " option "; }\"}"
#define DOC        "[(confluent.field_meta) = {doc: 'x'}]"
#define AT(type)   "{\\\"name\\\":\\\"at\\\",\\\"type\\\":" type "}"
#define TIME(unit) "{\\\"type\\\":\\\"long\\\",\\\"logicalType\\\":\\\"timestamp-" unit "\\\"}"

#define CONTRACT_OF(fields)                                                                        \
    "{\"documents\":[{\"kind\":\"Team\",\"name\":\"t\"},{\"kind\":\"Topic\",\"name\":\"o\","       \
    "\"team\":\"t\","                                                                              \
    "\"value\":{\"format\":\"avro\",\"compatibility\":\"BACKWARD_TRANSITIVE\",\"schema\":"         \
    "\"" RECORD(fields) "\"}}]}"

static void raise_level(struct world *w, enum view_level level)
{
    w->later_ms += 1000;
    catalogue_allow_levels_to(w->catalogue, level, NULL, 0);
    must(w, request_new(REQUEST_LEVEL));
}

/* What was stored at the level of release 0.2.0 is legacy, and what came later is not. */
static void test_legacy_versions(void **state)
{
    static const struct step first[] = {
        {"POST /subjects/old/versions", PROTO(""), 200, "\"version\":1,\"id\":1"},
        {"POST /subjects/o-value/versions", SCHEMA(RECORD(AT("\\\"long\\\""))), 200, "\"id\":2"},
        {"POST /subjects/o-value/versions", SCHEMA(RECORD(AT(TIME("millis")))), 200, "\"id\":3"}};
    static const struct step last[] = {
        {"POST /subjects/old/versions", PROTO(DOC), 200, "\"version\":1,\"id\":1"},
        {"POST /subjects/new/versions", PROTO(DOC), 200, "\"version\":2,\"id\":4"},
        {"*POST /v1/apply", CONTRACT_OF(AT(TIME("micros"))), 422, "breaks-schema"},
        {"*POST /v1/apply", CONTRACT_OF(AT(TIME("millis")) "," DEFAULT("b")), 200, ""}};
    struct world *w = *state;
    raise_level(w, VIEW_LEVEL_ONCE);
    PLAY(w, first);
    raise_level(w, VIEW_LEVEL_THIRD);
    expect(w, "POST /subjects/new/versions", PROTO(""), 200, "\"version\":1,\"id\":1");
    raise_level(w, VIEW_LEVEL_LAST);
    PLAY(w, last);
    const struct view *v = catalogue_view(w->catalogue);
    const struct view_subject *s = view_subject_by_name(v, SLICE_NULL, SLICE_LIT("o-value"));
    assert_true(s->versions_n == 3 && s->version[2].since == 1);
    view_unref(v);
}

/* What running serializers ask needs no worker. Whatever compares schemas does. */
static void test_lookups(void **state)
{
    static const struct {
        struct step step;
        bool is_lookup;
    } steps[] = {
        {{"POST /subjects/s/versions", one, 200, "\"id\":1"}, false},
        {{"POST /subjects/s/versions", one, 200, "\"id\":1"}, true},
        {{"POST /subjects/s/versions", breaks, 409, ""}, false},
        {{"POST /compatibility/subjects/s/versions/latest", two, 200, "true"}, false},
        {{"POST /subjects/s", one, 200, "\"id\":1"}, true},
        {{"POST /subjects/s", two, 404, ""}, true},
        {{"GET /subjects/s/versions/latest", NULL, 200, "\"id\":1"}, true},
        {{"GET /contexts/dev/subjects", NULL, 200, "[]"}, true},
        {{"GET /schemas/ids/1", NULL, 200, "Order"}, true},
        {{"GET /schemas", NULL, 200, "Order"}, false},
        {{"*GET /v1/topics", NULL, 200, "items"}, false},
    };
    struct world *w = *state;
    for (size_t i = 0; i < sizeof steps / sizeof *steps; i++) {
        play(w, &steps[i].step, 1);
        if (w->was_lookup != steps[i].is_lookup)
            fail_msg("step %zu, %s", i, steps[i].step.line);
    }
}

int main(void)
{
#define REGISTRY_TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
    const struct CMUnitTest tests[] = {
        REGISTRY_TEST(test_registers),       REGISTRY_TEST(test_lookups),
        REGISTRY_TEST(test_refuses),         REGISTRY_TEST(test_deletes),
        REGISTRY_TEST(test_settings),        REGISTRY_TEST(test_names),
        REGISTRY_TEST(test_metadata),        REGISTRY_TEST(test_contract_breaks_a_policy),
        REGISTRY_TEST(test_contract),        REGISTRY_TEST(test_large),
        REGISTRY_TEST(test_long_patterns),   REGISTRY_TEST(test_keeps_nothing),
        REGISTRY_TEST(test_contract_refers), REGISTRY_TEST(test_costs),
        REGISTRY_TEST(test_contract_files),  REGISTRY_TEST(test_contract_takes_number),
        REGISTRY_TEST(test_legacy_versions),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
