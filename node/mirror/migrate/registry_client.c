#include "mirror/migrate/registry_client.h"

#include "base/base64.h"
#include "base/codec.h"
#include "base/map.h"
#include "base/mem.h"
#include "base/percent.h"
#include "base/problem.h"
#include "events/loop/state.h"

enum { REGISTRY_IN_FLIGHT_MAX = 8, REGISTRY_LIST_MAX = 100000 };

struct registry_call {
    struct registry_client *client;
    STAILQ_ENTRY(registry_call) list;
    const char *path;
    struct registry_get *get; /* while it is in flight */
    struct registry_reply reply;
    /* Of a list: */
    size_t page_least; /* 0: it is not one */
    size_t page_n, offset, cap;
    struct map seen;
};

static void send_registry_calls(struct registry_client *c);
static void on_registry_result(void *arg, int status, struct slice body, const char *error);

static struct mirror_problem *new_registry_problem(struct registry_call *call)
{
    struct mirror_problem *p = arena_zalloc(&call->client->arena, 1, sizeof *p);
    call->reply.problem = p;
    return p;
}

static void start_registry_call(struct registry_call *call)
{
    struct registry_client *c = call->client;
    const char *page = call->offset == 0 ? ""
                                         : arena_printf(&c->arena, "%coffset=%zu&limit=%zu",
                                                        strchr(call->path, '?') ? '&' : '?',
                                                        call->offset, call->page_n);
    const struct registry_request request = {
        .url = arena_printf(&c->arena, "%.*s%s%s", SLICE_FMT(c->url), call->path, page),
        .fields = c->fields,
        .authorities_pem = c->authorities_pem};
    call->get = c->gateway->io->registry.get(c->gateway, &request, on_registry_result, call);
}

static void explain_registry_status(struct registry_call *call, int status, const char *error)
{
    struct registry_client *c = call->client;
    struct mirror_problem *p = new_registry_problem(call);
    if (status == 0)
        mirror_problem_set(p, "link.registry", "the source's registry cannot be read: %s%s", error,
                           phrase_in(PHRASE_CERTIFICATE, error) ? "; check registry_ca" : "");
    else if (status == 401)
        mirror_problem_set(p, "link.registry",
                           "the source's registry %s (401); run writ link secret %.*s --registry",
                           c->has_secret ? "rejects the login" : "requires a login",
                           SLICE_FMT(c->link));
    else if (status == 403)
        mirror_problem_set(p, "link.registry",
                           "the source's registry denies the permission to read %s (403); the "
                           "link needs a login that may read all subjects and their settings",
                           call->path);
    else
        mirror_problem_set(p, "link.registry", "the source's registry responds to %s with %d%s",
                           call->path, status, status == 200 ? ", but not as a registry does" : "");
    if (status == 0 || status == 401 || status == 429)
        c->outage = p;
}

/* A registry may limit the page size silently, and one without paging ignores or rejects the
 * parameters. The list therefore ends with the first page that has nothing new. Returns whether
 * another page is needed. */
static bool take_registry_page(struct registry_call *call)
{
    struct registry_reply *r = &call->reply;
    struct arena *a = &call->client->arena;
    size_t before = r->n, count = r->doc.node[0].count;
    for (uint32_t i = json_first(&r->doc, 0); i != JSON_NONE; i = json_sibling(&r->doc, 0, i)) {
        struct slice item = json_type(&r->doc, i) == JSON_STRING ? json_string(&r->doc, i, a)
                                                                 : json_raw(&r->doc, i);
        if (r->n == REGISTRY_LIST_MAX) {
            mirror_problem_set(new_registry_problem(call), "link.registry",
                               "the source's registry lists more than %d items for %s",
                               REGISTRY_LIST_MAX, call->path);
            return false;
        }
        if (map_put(&call->seen, item, call))
            continue;
        MEM_ROOM(r->item, r->n, call->cap, 8);
        r->item[r->n++] = item;
    }
    call->page_n = call->page_n ? call->page_n : count;
    call->offset += count;
    return r->n > before && call->page_n >= call->page_least;
}

static bool has_registry_error_code(const struct json_doc *doc)
{
    int64_t code;
    return json_type(doc, 0) == JSON_OBJECT &&
           json_int64(doc, json_get(doc, 0, "error_code"), &code) && code / 100 == 404;
}

static void on_registry_result(void *arg, int status, struct slice body, const char *error)
{
    struct registry_call *call = arg;
    struct registry_client *c = call->client;
    struct registry_reply *r = &call->reply;
    bool is_json = status != 0 && json_parse(&r->doc, arena_copy(&c->arena, body), NULL, NULL) == 0;
    bool is_list = call->page_least > 0;
    call->get = NULL;
    if (call->offset > 0 && status == 400) {
        r->status = 200; /* it has no paging */
    } else if ((r->status = status) == 404 && call->offset == 0) {
        r->is_absent = true;
        r->is_registrys_404 = is_json && has_registry_error_code(&r->doc);
    } else if (status != 200 || !is_json || (is_list && json_type(&r->doc, 0) != JSON_ARRAY)) {
        explain_registry_status(call, status, error);
    } else if (is_list && take_registry_page(call)) {
        start_registry_call(call);
        return;
    }
    c->in_flight--;
    send_registry_calls(c);
}

static void send_registry_calls(struct registry_client *c)
{
    while (c->unsent && c->in_flight < REGISTRY_IN_FLIGHT_MAX) {
        struct registry_call *call = c->unsent;
        c->unsent = STAILQ_NEXT(call, list);
        call->reply.problem = c->outage;
        if (c->outage)
            continue;
        c->in_flight++;
        start_registry_call(call);
    }
    if (c->in_flight == 0)
        gateway_timer_start(c->gateway, &c->timer, 0, c->next, c->owner);
}

void registry_client_open(struct registry_client *c, struct gateway *g,
                          const struct link_document *l, struct slice secret, void *owner)
{
    struct bytes fields = {0};
    *c = (struct registry_client){.gateway = g, .owner = owner, .has_secret = secret.n > 0};
    arena_init(&c->arena, 0);
    STAILQ_INIT(&c->calls);
    bytes_add_str(&fields, "Accept: application/json\r\n");
    if (slice_find(secret, ':')) {
        bytes_add_str(&fields, "Authorization: Basic ");
        base64_add_secret(&fields, secret);
        bytes_add_str(&fields, "\r\n");
    } else if (secret.n > 0) {
        bytes_printf(&fields, "Authorization: Bearer %.*s\r\n", SLICE_FMT(secret));
    }
    c->fields = arena_copy(&c->arena, bytes_slice(&fields));
    c->link = arena_copy(&c->arena, l->name);
    c->authorities_pem = arena_copy(&c->arena, l->registry_ca);
    c->url = arena_copy(&c->arena, l->registry);
    while (c->url.n > 0 && c->url.p[c->url.n - 1] == '/')
        c->url.n--;
    bytes_free(&fields);
}

void registry_client_close(struct registry_client *c)
{
    if (!c->gateway)
        return;
    for (struct registry_call *k = STAILQ_FIRST(&c->calls); k; k = STAILQ_NEXT(k, list)) {
        if (k->get)
            c->gateway->io->registry.cancel(k->get);
        json_free(&k->reply.doc);
        mem_free(k->reply.item);
        map_free(&k->seen);
    }
    gateway_timer_stop(c->gateway, &c->timer);
    arena_free(&c->arena);
    *c = (struct registry_client){0};
}

const char *registry_escape(struct registry_client *c, struct slice text)
{
    /* As segments of a path, these two names would be removed on the way to the registry. */
    if (slice_eq_str(text, "."))
        return "%2E";
    if (slice_eq_str(text, ".."))
        return "%2E%2E";
    struct bytes out = {0};
    percent_encode(&out, text, "");
    const char *escaped = arena_strdup(&c->arena, bytes_slice(&out));
    bytes_free(&out);
    return escaped;
}

struct registry_reply *registry_ask_list(struct registry_client *c, const char *path,
                                         size_t page_least)
{
    struct registry_call *call = arena_zalloc(&c->arena, 1, sizeof *call);
    call->client = c;
    call->path = arena_strdup(&c->arena, slice_str(path));
    call->page_least = page_least;
    map_init(&call->seen, gateway_seed(c->gateway));
    STAILQ_INSERT_TAIL(&c->calls, call, list);
    if (!c->unsent)
        c->unsent = call;
    return &call->reply;
}

struct registry_reply *registry_ask(struct registry_client *c, const char *path)
{
    return registry_ask_list(c, path, 0);
}

void registry_then(struct registry_client *c, task_step *next)
{
    c->next = next;
    send_registry_calls(c);
}
