#include "calls.h"

#include "base/check.h"
#include "base/mem.h"
#include "catalogue/internal.h"

#include <openssl/sha.h>

#define START_MS INT64_C(1790000000000)

enum { GATHER_ROUNDS_MAX = 4 };

static void settle(struct calls *w, struct request *r, struct result *result)
{
    struct bytes facts = {0}, audit = {0};
    r->now_ms = START_MS + w->later_ms;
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

void calls_decide(struct calls *w, struct request *r)
{
    struct result result = {0};
    settle(w, r, &result);
    ASSERT(result.code == 0);
    result_free(&result);
    request_free(r);
}

void calls_add_node(struct calls *w, int32_t id)
{
    struct request *r = request_new(REQUEST_NODE_REGISTER);
    r->registration.node = (struct view_node){.id = id,
                                              .kafka_host = SLICE_LIT("127.0.0.1"),
                                              .kafka_port = 9091 + id,
                                              .admin_url = SLICE_LIT("http://127.0.0.1:8080"),
                                              .role = SLICE_LIT("voter"),
                                              .state = SLICE_LIT("active")};
    calls_decide(w, r);
}

struct calls *calls_new(void)
{
    struct calls *w = MEM_NEW(struct calls);
    struct api_config config = {.token_required = true, .node_id = 1};
    SHA256((const uint8_t *)"secret", 6, config.token_sha256);
    ASSERT(catalogue_open(&w->catalogue, NULL) == 0);
    calls_decide(w, request_new(REQUEST_BOOTSTRAP));
    calls_add_node(w, 1);
    w->api = api_new(&config);
    return w;
}

void calls_free(struct calls *w)
{
    bytes_free(&w->text);
    api_free(w->api);
    catalogue_close(w->catalogue);
    mem_free(w);
}

/* Without w->reply, each node responds as this one does on /healthz. */
static void gather(struct calls *w, const struct view *v, struct api_outcome *out,
                   struct api_outcome *next)
{
    struct bytes again = {0};
    struct api_response r;
    struct api_field field[API_PASSED_FIELDS];
    struct api_call health = {.method = SLICE_LIT("GET"), .path = SLICE_LIT("/healthz")}, call;
    for (size_t i = 0; i < out->parts_n; i++) {
        struct api_outcome response;
        if (w->reply) {
            w->reply(&out->part[i]);
            continue;
        }
        api_call(w->api, v, &health, &response);
        out->part[i].status = response.response.status;
        out->part[i].body = response.response.body;
    }
    api_gathered(w->api, v, out->pending, &r, &again);
    if (again.n == 0) {
        *next = (struct api_outcome){.next = API_ANSWERED, .response = r};
        return;
    }
    ASSERT(api_call_decode(bytes_slice(&again), &call, field));
    call.own = true;
    call.controller = 1;
    call.now_ms = 1790000000000;
    api_call(w->api, v, &call, next);
    bytes_free(&again);
}

static int send_once(struct calls *w, const char *line, const char *body, bool *has_moved)
{
    static const struct api_field token = {SLICE_LIT("authorization"),
                                           SLICE_LIT("Basic YW55OnNlY3JldA==")}; /* any:secret */
    static const struct api_field key = {SLICE_LIT("idempotency-key"),
                                         SLICE_LIT("1")}; /* all clients send the same one */
    bool trusted = *line == '*';
    const struct api_field field[] = {trusted ? token : key,
                                      {SLICE_LIT("content-type"), SLICE_LIT("application/json")},
                                      w->field};
    const char *path = strchr(line, ' ') + 1, *query = strchr(path, '?');
    struct api_call call = {.method = slice_of(line + trusted, (size_t)(path - 1 - line) - trusted),
                            .path =
                                query ? slice_of(path, (size_t)(query - path)) : slice_str(path),
                            .query = query ? slice_str(query + 1) : SLICE_NULL,
                            .body = body ? slice_str(body) : SLICE_NULL,
                            .field = field,
                            .fields_n = w->field.name.n ? 3 : 2,
                            .now_ms = 1790000000000,
                            .controller = 1};
    struct api_outcome out;
    struct api_response r;
    const struct view *v = catalogue_view(w->catalogue);
    call.stage = api_is_lookup(&call) ? API_STAGE_LOOKUP : API_STAGE_WHOLE;
    api_call(w->api, v, &call, &out);
    w->was_lookup = call.stage == API_STAGE_LOOKUP && !out.needs_worker;
    ASSERT(!w->was_lookup || out.next == API_ANSWERED);
    if (out.needs_worker) {
        call.stage = API_STAGE_REST;
        api_call(w->api, v, &call, &out);
    }
    for (int round = 0; round < GATHER_ROUNDS_MAX && out.next == API_GATHER; round++) {
        struct api_outcome gathered = out;
        gather(w, v, &gathered, &out);
    }
    r = out.response;
    struct request *next = out.next == API_CATALOGUE ? out.request : NULL;
    if (next == NULL && out.next != API_ANSWERED) {
        if (out.pending != NULL)
            api_pending_free(out.pending);
        view_unref(v);
        return 0;
    }
    while (next) {
        struct result result = {0};
        settle(w, next, &result);
        *has_moved = result.code != 0 && strcmp(result.reason, "subject.moved") == 0;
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

/* Like node/admin, it starts a call again if its subject has changed. */
int calls_send(struct calls *w, const char *line, const char *body)
{
    enum { ATTEMPTS_MAX = 8 };
    for (int attempt = 1;; attempt++) {
        bool has_moved = false;
        int status = send_once(w, line, body, &has_moved);
        if (!has_moved || attempt == ATTEMPTS_MAX)
            return status;
    }
}

void calls_end_legacy(struct calls *w)
{
    struct facts facts = {0};
    struct bytes entry = {0};
    struct bytes audit = {0};
    struct result result = {0};
    w->later_ms += 1000;
    struct row row = meta_row(META_KEY_LEGACY, START_MS + w->later_ms, SLICE_LIT(""));
    facts_put_any(&facts, &row);
    int rc = facts_encode(&(struct facts_head){.kind = REQUEST_LEVEL,
                                               .action = SLICE_LIT("test"),
                                               .detail = SLICE_LIT("{}")},
                          &facts, &entry, NULL);
    ASSERT(rc == 0);
    catalogue_apply(w->catalogue, ++w->index, bytes_slice(&entry), NULL, &result, &audit);
    ASSERT(result.code == ERR_OK);
    result_free(&result);
    facts_free(&facts);
    bytes_free(&entry);
    bytes_free(&audit);
}
