#include "company.h"

#include "base/check.h"
#include "base/json.h"
#include "base/random.h"
#include "decide/decide.h"

#include <stdio.h>

const char *const team_names[TEAMS] = {"shop", "billing", "staff", "billing-eu"};
const char *const person_names[PEOPLE] = {
    "witness0", "witness1", "witness2", "witness3",      "ada",
    "sam",      "sue",      "bob",      "bea",           "ivy",
    "max",      "eve",      "app",      "team/shop/web", "team/billing/web",
    "guest"};
const char *const topic_names[TOPIC_NAMES] = {"shop.a",    "shop.b",  "billing.a",
                                              "billing.b", "staff.a", "shop.z",
                                              "billing.z", "staff.z", "shared.z"};
const char *const group_names[GROUP_NAMES] = {"shop-z", "billing-z", "staff-z", "billing-eu-z",
                                              "other-z"};
const char *const host_names[HOSTS] = {"192.0.2.1", "192.0.2.2"};
const char *const kind_names[KINDS] = {"email", "customer"};
const enum person token_creators[TOKENS] = {SAM, BOB};

static const char first_documents[] =
    "{\"documents\":["
    "{\"kind\":\"Team\",\"name\":\"shop\",\"members\":[\"witness0\",\"sam\",\"sue\",\"max\"]},"
    "{\"kind\":\"Team\",\"name\":\"billing\",\"members\":[\"witness1\",\"bob\",\"bea\",\"max\"]},"
    "{\"kind\":\"Team\",\"name\":\"staff\",\"members\":[\"witness2\",\"ivy\"]},"
    "{\"kind\":\"Grant\",\"name\":\"admins\",\"principals\":[\"ada\"],\"role\":\"administrator\"},"
    "{\"kind\":\"Grant\",\"name\":\"common\",\"principals\":[\"team:shop\"],\"role\":\"owner\","
    "\"topics\":[\"shared.*\"]},"
    "{\"kind\":\"Policy\",\"name\":\"all\",\"discoverable\":true,\"team_logins\":true,"
    "\"webhooks\":{\"hosts\":[\"*\"]}},"
    "{\"kind\":\"Policy\",\"name\":\"of-shop\",\"prefix\":\"shop.\",\"owner\":\"shop\"},"
    "{\"kind\":\"Policy\",\"name\":\"of-billing\",\"prefix\":\"billing.\",\"owner\":\"billing\"},"
    "{\"kind\":\"Policy\",\"name\":\"of-staff\",\"prefix\":\"staff.\",\"owner\":\"staff\"}]}";

static void fill_random(struct company *c, uint8_t *to, size_t n)
{
    for (size_t i = 0; i < n; i++)
        to[i] = (uint8_t)random_next(&c->random);
}

/* Takes the request. */
static struct result decide_and_apply(struct company *c, struct request *r)
{
    struct bytes facts = {0}, audit = {0};
    struct result result = {0};
    decide_request(c->catalogue, r, &facts, &result);
    if (facts.n) {
        result_free(&result);
        catalogue_apply(c->catalogue, ++c->index, bytes_slice(&facts), r, &result, &audit);
    }
    bytes_free(&facts);
    bytes_free(&audit);
    request_free(r);
    return result;
}

static void run_as_node(struct company *c, struct request *r)
{
    r->now_ms = c->now_ms;
    r->principal = SLICE_LIT("node");
    fill_random(c, r->random, sizeof r->random);
    struct result result = decide_and_apply(c, r);
    ASSERT(result.code == ERR_OK);
    result_free(&result);
}

struct caller company_caller(enum person p, size_t host)
{
    struct caller caller = {0};
    char address[32];
    bool ok = caller_enter(&caller, CALLER_CERTIFICATE, slice_str(person_names[p]));
    ASSERT(ok);
    (void)snprintf(address, sizeof address, "%s:5000", host_names[host]);
    caller_set_address(&caller, slice_str(address));
    if (p == GUEST)
        (void)issuer_groups_add(&caller.groups, SLICE_LIT("analysts"));
    return caller;
}

/* Returns the change that waits, or 0. */
static int32_t finish_call(struct company *c, struct api_outcome *out)
{
    int32_t pending = 0;
    if (out->next == API_GATHER) { /* no node responds */
        struct bytes again = {0};
        const struct view *v = catalogue_view(c->catalogue);
        api_gathered(c->api, v, out->pending, &out->response, &again);
        view_unref(v);
        bytes_free(&again);
    }
    ASSERT(out->next != API_QUESTION && out->next != API_FORWARD);
    for (struct request *r = out->next == API_CATALOGUE ? out->request : NULL; r;) {
        struct result result = decide_and_apply(c, r);
        const struct view *v = catalogue_view(c->catalogue);
        pending = (int32_t)result.waiting_change;
        r = api_result(c->api, v, out->pending, &result, &out->response);
        view_unref(v);
        result_free(&result);
    }
    return pending;
}

struct call_result company_call(struct company *c, const struct actor *who, const char *request,
                                const char *body)
{
    const char *path = strchr(request, ' ') + 1, *query = strchr(path, '?');
    struct api_field field[] = {{SLICE_LIT("content-type"), SLICE_LIT("application/json")},
                                {SLICE_LIT("authorization"), SLICE_NULL}};
    struct api_call call = {.method = slice_of(request, (size_t)(path - request) - 1),
                            .path = slice_of(path, strcspn(path, "?")),
                            .query = query ? slice_str(query + 1) : SLICE_NULL,
                            .body = slice_str(body),
                            .field = field,
                            .fields_n = 1,
                            .correlation_id = SLICE_LIT("test"),
                            .now_ms = c->now_ms += 1000,
                            .controller = 1};
    if (!who) {
        (void)caller_enter(&call.caller, CALLER_SOCKET, SLICE_LIT("admin"));
    } else if (who->token == NO_TEAM) {
        call.caller = company_caller(who->person, 0);
    } else {
        field[1].value = slice_str(c->token[who->token]);
        call.fields_n = 2;
        caller_set_address(&call.caller, SLICE_LIT("192.0.2.1:5000"));
    }
    fill_random(c, call.random, sizeof call.random);
    struct api_outcome out;
    const struct view *v = catalogue_view(c->catalogue);
    api_call(c->api, v, &call, &out);
    view_unref(v);
    int32_t pending = finish_call(c, &out);
    struct call_result reply = {out.response.status, pending};
    bytes_clear(&c->response);
    bytes_add_slice(&c->response, bytes_slice(&out.response.body));
    api_response_free(&out.response);
    return reply;
}

static void expect_success(struct company *c, const struct actor *who, const char *request,
                           const char *body)
{
    int status = company_call(c, who, request, body).status;
    if (status >= 300)
        (void)fprintf(stderr, "%s: %s\n", request, bytes_cstr(&c->response));
    ASSERT(status < 300);
}

static void add_token(struct company *c, enum company_team team)
{
    const char *name = team_names[team];
    struct json_doc doc = {0};
    struct arena a = {0};
    expect_success(c, NULL, arena_printf(&a, "PUT /v1/topics/%s.a", name),
                   arena_printf(&a,
                                "{\"team\":\"%s\",\"replicas\":1,\"value\":"
                                "{\"format\":\"json\",\"schema\":" COMPANY_SCHEMA "}}",
                                name));
    expect_success(c, &(struct actor){token_creators[team], NO_TEAM}, "POST /v1/tokens",
                   arena_printf(&a, "{\"name\":\"team/%s/ci\",\"role\":\"owner\"}", name));
    int rc = json_parse(&doc, bytes_slice(&c->response), NULL, NULL);
    ASSERT(rc == 0);
    (void)snprintf(c->token[team], sizeof c->token[team], "Bearer %s",
                   json_cstr(&doc, json_get(&doc, 0, "token"), &a));
    json_free(&doc);
    arena_free(&a);
}

void company_open(struct company *c, uint64_t seed)
{
    *c = (struct company){.random = random_mix(seed), .now_ms = 1790000000000};
    int rc = catalogue_open(&c->catalogue, NULL);
    ASSERT(rc == 0);
    c->api = api_new(&(struct api_config){.token_required = true, .node_id = 1});
    struct request *r = request_new(REQUEST_BOOTSTRAP);
    r->bootstrap.is_production = true;
    run_as_node(c, r);
    r = request_new(REQUEST_NODE_REGISTER);
    r->registration.node = (struct view_node){.id = 1,
                                              .kafka_host = SLICE_LIT("127.0.0.1"),
                                              .kafka_port = 9092,
                                              .role = SLICE_LIT("voter"),
                                              .state = SLICE_LIT("active")};
    run_as_node(c, r);
    expect_success(c, NULL, "POST /v1/apply", first_documents);
    expect_success(c, NULL, "POST /subjects/shared.z/versions", "{\"schema\":\"\\\"int\\\"\"}");
    add_token(c, SHOP);
    add_token(c, BILLING);
}

void company_close(struct company *c)
{
    catalogue_check_invariants(c->catalogue);
    api_free(c->api);
    catalogue_close(c->catalogue);
    bytes_free(&c->response);
}

enum company_team company_team_named(const struct view *v, struct slice name)
{
    enum company_team found = NO_TEAM;
    for (enum company_team t = 0; t < TEAMS; t++) /* a longer name comes later */
        if (slice_starts(name, slice_str(team_names[t])) &&
            view_document_by_name(v, DOCUMENT_TEAM, slice_str(team_names[t])))
            found = t;
    return found;
}
