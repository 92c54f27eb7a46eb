/* Connects the schema registry's resources (controlplane/registry) to the API. They use the same
 * permissions and the same path to the catalogue, but respond in the format that registry
 * clients expect. */
#include "api/internal.h"

#include "access/rules.h"
#include "api/access/internal.h"
#include "api/access/self_service.h"
#include "api/access/subject_reading.h"
#include "api/handlers.h"
#include "base/check.h"
#include "base/codec.h"
#include "base/json_value.h"
#include "catalogue/schemas/adoption.h"
#include "registry/registry.h"

static const char *const types[] = {REGISTRY_CONTENT_TYPE, REGISTRY_OTHER_CONTENT_TYPE,
                                    "application/json"};
enum { TYPES_N = sizeof types / sizeof *types };

/* State for the response to a change, kept while the catalogue decides. */
struct api_registry_wait {
    struct request_subject change; /* strings are in the pending call's arena */
    struct slice done;
    const char *type;
    int32_t replaces;   /* the version that a policy replaces with the schema */
    struct slice owner; /* for a record type that a policy accepts: the contract's subject */
};

/* /contexts/dev/subjects is /subjects in the context "dev". */
void api_registry_path(struct api_ctx *x)
{
    static const struct slice root = SLICE_LIT("/contexts/");
    struct slice path = x->call->path;
    x->path = path;
    if (!slice_starts(path, root))
        return;
    const uint8_t *rest = memchr(path.p + root.n, '/', path.n - root.n);
    if (!rest)
        return;
    size_t at = (size_t)(rest - path.p);
    x->registry_context = percent_decode(slice_of(path.p + root.n, at - root.n), false, x->arena);
    x->path = slice_of(rest, path.n - at);
}

static bool may_register_under(void *arg, struct slice subject)
{
    return api_denial(arg, (struct access_need){ACCESS_WRITE, ACCESS_SUBJECT}, subject) == NULL;
}

static bool caller_administers(void *arg)
{
    return api_is_administrator(arg);
}

static struct registry_call call_of(struct api_ctx *x)
{
    struct registry_call call = {.operation = (enum registry_operation)x->registry_row,
                                 .context = x->registry_context,
                                 .query = x->call->query,
                                 .body = x->call->body,
                                 .client = api_header(x->call, "user-agent"),
                                 .now_ms = x->call->now_ms,
                                 .is_lookup = x->call->stage == API_STAGE_LOOKUP,
                                 .sees = api_sees_all_topics(x) ? NULL : api_sees_subject,
                                 .sees_arg = x,
                                 .may_write = may_register_under,
                                 .reading = api_reading_of_subject,
                                 .administers = caller_administers};
    for (size_t i = 0; i < REGISTRY_PARAMS_MAX && i < API_PARAMS_MAX; i++)
        if (x->param[i].p)
            call.param[i] = percent_decode(x->param[i], false, x->arena);
    if (x->route->handle == api_registry)
        registry_redirect(x->view, &call, x->arena);
    call.trusted = api_is_trusted(x, strstr(x->route->path, "{subject}")
                                         ? registry_subject_name(&call, x->arena)
                                         : SLICE_NULL);
    return call;
}

struct slice api_registry_subject(struct api_ctx *x)
{
    struct registry_call call = call_of(x);
    return strstr(x->route->path, "{subject}") ? registry_subject_name(&call, x->arena)
                                               : SLICE_NULL;
}

bool api_registry_admits(struct api_ctx *x)
{
    if (x->route->handle != api_registry)
        return false;
    struct registry_call call = call_of(x);
    return registry_is_import(x->view, &call, x->arena) ||
           registry_asks_for_shared(x->view, &call, x->arena);
}

static bool is_denied(struct api_ctx *x, const struct registry_call *call)
{
    struct slice subject = registry_subject_name(call, x->arena);
    const char *why = api_denial(x, x->route->need, subject);
    return why && api_type_denial(x, x->route->need, subject, why);
}

/* A caller that was admitted only for an import or a shared version never reaches the subject
 * itself. */
static void call_registry(struct api_ctx *x, struct registry_answer *answer)
{
    struct registry_call call = call_of(x);
    bool is_import = registry_is_import(x->view, &call, x->arena);
    if ((call.operation == REGISTRY_find_schema ||
         (call.operation == REGISTRY_add_version && !is_import && is_denied(x, &call))) &&
        registry_asks_for_shared(x->view, &call, x->arena)) {
        registry_find_shared(x->view, &call, x->arena, answer);
        if (answer->status == 200 || answer->is_no_lookup || !is_import)
            return;
        bytes_free(&answer->body);
    }
    if (!is_import) {
        registry_call(x->view, &call, x->arena, answer);
        return;
    }
    if (!is_denied(x, &call)) {
        registry_call(x->view, &call, x->arena, answer);
        if (answer->status != 404)
            return;
        bytes_free(&answer->body);
    }
    registry_call_import(x->view, &call, x->arena, answer);
}

static const char *type_of(const struct api_call *call)
{
    struct slice accept = api_header(call, "accept");
    for (size_t i = 0; i < TYPES_N; i++)
        if (accept.n && memmem(accept.p, accept.n, types[i], strlen(types[i])))
            return types[i];
    return types[0];
}

/* The HTTP layer does not read a very large body from a caller without a token, so such a
 * request arrives with no body. */
static bool has_body(struct api_ctx *x)
{
    struct slice length = api_header(x->call, "content-length");
    if (x->call->body.n || !length.n || slice_eq_str(length, "0"))
        return true;
    api_problem(x, 413, "body.too-large",
                "the schema is too large to be accepted without the admin token");
    return false;
}

/* A cross-origin page can make a browser send other content types without a preflight request,
 * and registering needs no token. */
static bool is_json(struct api_ctx *x)
{
    struct slice type = api_header(x->call, "content-type");
    for (size_t i = 0; i < TYPES_N; i++)
        if (slice_starts(type, slice_str(types[i])))
            return true;
    if (slice_starts(type, SLICE_LIT("application/octet-stream")))
        return true;
    api_problem(x, 415, "body.type", "send the body with \"Content-Type: %s\" or application/json",
                types[0]);
    return false;
}

static void respond(struct api_ctx *x, const char *type, struct registry_answer *answer)
{
    x->resp->status = answer->status;
    x->resp->content_type = type;
    x->resp->body = answer->body;
}

static void on_result(struct api_ctx *x, struct api_pending *p, const struct result *r)
{
    struct registry_answer answer;
    registry_result(x->view, &p->registry->change, p->registry->done, r, x->arena, &answer);
    respond(x, p->registry->type, &answer);
}

static struct slice keep(struct arena *a, struct slice s)
{
    return s.p ? arena_copy(a, s) : s;
}

static void copy_change(struct arena *a, const struct request_subject *from,
                        struct request_subject *to)
{
    *to = *from;
    to->context = keep(a, from->context);
    to->subject = keep(a, from->subject);
    to->text = keep(a, from->text);
    to->metadata = keep(a, from->metadata);
    to->rules = keep(a, from->rules);
    to->client = keep(a, from->client);
    to->config = keep(a, from->config);
    struct view_reference *refs = arena_zalloc(a, from->references_n + 1, sizeof *refs);
    for (size_t i = 0; i < from->references_n; i++) {
        refs[i] = from->reference[i];
        refs[i].name = keep(a, refs[i].name);
        refs[i].subject = keep(a, refs[i].subject);
    }
    to->reference = refs;
}

static struct api_pending *wait_for(struct api_ctx *x, const struct registry_answer *answer,
                                    api_result_fn then)
{
    struct api_pending *p = api_pending_new(x);
    p->registry = arena_zalloc(&p->arena, 1, sizeof *p->registry);
    copy_change(&p->arena, answer->change, &p->registry->change);
    p->registry->done = keep(&p->arena, answer->done);
    p->registry->type = type_of(x->call);
    p->on_result = then;
    return p;
}

/* Returns the version that the request created. Other clients may have added later ones by now. */
static struct slice version_made(struct api_ctx *x, const struct api_registry_wait *wait)
{
    const struct view_subject *s =
        view_subject_by_name(x->view, wait->change.context, wait->change.subject);
    for (size_t i = 0; s && i < s->versions_n; i++)
        if (s->version[i].version > wait->replaces && !s->version[i].deleted)
            return slice_str(arena_printf(x->arena, "%d", s->version[i].version));
    return SLICE_LIT("latest");
}

/* On success the contract has the schema, and the response is its new version. If the contract
 * cannot be applied as it is, because it violates a newer policy, the schema becomes a proposal
 * for its team. */
static void on_accepted(struct api_ctx *x, struct api_pending *p, const struct result *r)
{
    if (r->code && r->code != ERR_UNAVAILABLE && strcmp(r->reason, "subject.moved") != 0) {
        p->next = p->otherwise;
        p->otherwise = NULL;
        p->on_result = on_result;
        return;
    }
    const struct request_subject *change = &p->registry->change;
    struct registry_call call = {.operation = REGISTRY_get_version,
                                 .context = change->context,
                                 .param = {change->subject, version_made(x, p->registry)}};
    struct registry_answer answer;
    if (r->code)
        registry_result(x->view, change, SLICE_NULL, r, x->arena, &answer);
    else
        registry_call(x->view, &call, x->arena, &answer);
    respond(x, p->registry->type, &answer);
}

/* After the contract has got a new version of a record type, the schema is registered. If the
 * contract could not be applied, it is proposed instead. */
static void on_type_accepted(struct api_ctx *x, struct api_pending *p, const struct result *r)
{
    struct request_subject *next = p->otherwise->subject, *change = &p->registry->change;
    if (r->code == ERR_UNAVAILABLE || (r->code && strcmp(r->reason, "subject.moved") == 0)) {
        on_result(x, p, r);
        return;
    }
    if (r->code) {
        next->change = change->change = SUBJECT_PROPOSE;
        change->subject = p->registry->owner;
        next->subject = keep(&p->otherwise->arena, p->registry->owner);
    }
    p->next = p->otherwise;
    p->otherwise = NULL;
    p->on_result = on_result;
}

static struct request *change_request(struct api_ctx *x, const struct registry_answer *answer)
{
    struct request *r = api_request_new(x, REQUEST_SUBJECT);
    r->subject = arena_zalloc(&r->arena, 1, sizeof *r->subject);
    copy_change(&r->arena, answer->change, r->subject);
    /* These changes are already idempotent. The catalogue remembers few results, and callers
     * without a token must not evict those of others. */
    if (r->subject->change == SUBJECT_REGISTER || r->subject->change == SUBJECT_PROPOSE ||
        r->subject->change == SUBJECT_CONTRACT)
        r->idempotency_key = SLICE_NULL;
    request_prepare(r); /* keep this off the thread that handles heartbeats */
    return r;
}

static struct slice value_subject(struct arena *a, const struct view_topic *t)
{
    return slice_str(arena_printf(a, "%.*s-value", SLICE_FMT(t->name)));
}

/* Accepts the schema automatically, as a policy allows, by an ordinary apply of the contract.
 * Returns false if the contract needs other edits for this schema, which is then proposed. */
static bool accept_at_once(struct api_ctx *x, const struct registry_answer *answer)
{
    struct document_errors errors = {0};
    struct document d = *view_topic_document(answer->accept, x->arena);
    struct request *r = api_request_new(x, REQUEST_APPLY);
    r->principal = SLICE_LIT("policy");
    /* The caller's key does not identify this change: keys are kept by principal, which is the same
     * for all callers here, and one registration can change several contracts. */
    r->idempotency_key = SLICE_NULL;
    r->owner_checked = false;       /* the team has approved through the policy */
    r->apply.keeps_versions = true; /* running producers must keep working */
    if (d.topic.value.accept == ACCEPT_LATEST)
        d.topic.value.accept = ACCEPT_COMPATIBLE;
    const struct request_subject *of = answer->change;
    struct slice schema =
        answer->accept_schema.p
            ? answer->accept_schema
            : api_whole_schema(x, of->format, of->text, of->reference, of->references_n);
    bool good = api_put_schema(x, r, &d, answer->is_key, schema, &errors);
    document_errors_free(&errors);
    if (!good) {
        request_free(r);
        return false;
    }
    struct api_pending *p =
        wait_for(x, answer, answer->accept_schema.p ? on_type_accepted : on_accepted);
    p->registry->owner = value_subject(&p->arena, answer->accept);
    const struct view_version *now =
        view_contract_version(view_topic_subject(x->view, answer->accept, answer->is_key));
    p->registry->replaces = now ? now->version : INT32_MAX;
    p->otherwise = change_request(x, answer);
    api_ask_catalogue(x, r, p);
    return true;
}

/* ---- Contracts that a policy creates from registered schemas ---- */

/* Does the request register a schema for a topic that a policy adopts? */
static bool registers_for_policy(struct api_ctx *x)
{
    struct slice name;
    bool is_key;
    bool named = x->registry_row == REGISTRY_add_version &&
                 adoption_topic_of(SLICE_NULL, api_registry_subject(x), &name, &is_key);
    return named && view_adopting(x->view, name);
}

/* After a registration for this subject, does a contract remain to be created or completed? */
static bool leaves_adoption(const struct view *v, struct slice subject)
{
    struct slice name;
    bool is_key;
    return adoption_topic_of(SLICE_NULL, subject, &name, &is_key) &&
           adoption_is_due(v, name, is_key);
}

static struct request_subject *contract_change(struct api_ctx *x)
{
    struct request_subject *change = arena_zalloc(x->arena, 1, sizeof *change);
    *change = (struct request_subject){.change = SUBJECT_CONTRACT,
                                       .context = SLICE_LIT(""),
                                       .subject = api_registry_subject(x),
                                       .level = -1};
    return change;
}

/* The client gets its schema ID only once the topic accepts records that carry it. */
static void on_registered(struct api_ctx *x, struct api_pending *p, const struct result *r)
{
    struct api_registry_wait *wait = p->registry;
    struct registry_answer answer;
    registry_result(x->view, &wait->change, wait->done, r, x->arena, &answer);
    if (r->code || !leaves_adoption(x->view, p->otherwise->subject->subject)) {
        respond(x, wait->type, &answer);
        return;
    }
    wait->done = keep(&p->arena, bytes_slice(&answer.body));
    bytes_free(&answer.body);
    p->next = p->otherwise;
    p->otherwise = NULL;
    p->on_result = on_result;
}

/* Changes are decided on the controller, which validates a forwarded request again. */
static void ask(struct api_ctx *x, const struct registry_answer *answer)
{
    if (!api_is_controller(x)) {
        api_pass_on(x);
        return;
    }
    if (answer->accept && accept_at_once(x, answer))
        return;
    if (answer->accept && answer->accept_schema.p) {
        answer->change->change = SUBJECT_PROPOSE;
        answer->change->subject = value_subject(x->arena, answer->accept);
    }
    bool adopts = answer->change->change == SUBJECT_REGISTER && registers_for_policy(x);
    struct api_pending *p = wait_for(x, answer, adopts ? on_registered : on_result);
    if (adopts)
        p->otherwise = change_request(x, &(struct registry_answer){.change = contract_change(x)});
    api_ask_catalogue(x, change_request(x, answer), p);
}

void api_registry(struct api_ctx *x)
{
    struct registry_answer answer;
    if (x->route->request && !x->call->passed_on && (!has_body(x) || !is_json(x)))
        return;
    call_registry(x, &answer);
    bool known = !answer.change && answer.status == 200;
    if (known && registers_for_policy(x) && leaves_adoption(x->view, api_registry_subject(x))) {
        answer.change = contract_change(x);
        answer.done = keep(x->arena, bytes_slice(&answer.body));
        bytes_free(&answer.body);
    }
    if (answer.is_no_lookup || (answer.change && x->call->stage == API_STAGE_LOOKUP))
        x->outcome->needs_worker = true;
    else if (answer.change)
        ask(x, &answer);
    else
        respond(x, type_of(x->call), &answer);
}

/* ---- Problems ---- */

void api_shape(struct slice path, struct api_response *r)
{
    struct json_doc doc = {0};
    struct arena a;
    if (!r->content_type || strcmp(r->content_type, "application/problem+json") != 0 ||
        !registry_has_path(path))
        return;
    arena_init(&a, 0);
    bool good = json_parse(&doc, bytes_slice(&r->body), NULL, NULL) == 0 &&
                json_type(&doc, 0) == JSON_OBJECT;
    uint32_t code_at = good ? json_get(&doc, 0, "code") : JSON_NONE;
    uint32_t detail_at = good ? json_get(&doc, 0, "detail") : JSON_NONE;
    struct slice code = json_string_or_null(&doc, code_at, &a);
    struct slice detail = json_type(&doc, detail_at) == JSON_STRING
                              ? json_string(&doc, detail_at, &a)
                              : SLICE_LIT("failed");
    struct bytes body = {0};
    registry_put_error(&body, registry_error_code(r->status, code), detail);
    bytes_free(&r->body);
    r->body = body;
    r->content_type = types[0];
    json_free(&doc);
    arena_free(&a);
}
