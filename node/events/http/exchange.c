#include "access/rules.h"
#include "base/check.h"
#include "base/codec.h"
#include "base/json_write.h"
#include "base/log.h"
#include "base/mem.h"
#include "events/loop/state.h"
#include "events/read/parts.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdatomic.h>
#include <stdio.h>

enum { REQUEST_ID_MAX_BYTES = 63, DETAIL_MAX_BYTES = 1024, TRACEPARENT_BYTES = 55 };

/* ---- The request ---- */

struct slice exchange_field(const struct exchange *x, const char *lower_name)
{
    return http_field_get(&(struct http_request){.field = x->field, .fields_n = x->fields_n},
                          lower_name);
}

struct slice exchange_query(const struct exchange *x, const char *name)
{
    return http_field_get(&(struct http_request){.field = x->query, .fields_n = x->query_n}, name);
}

struct slice exchange_media_type(struct exchange *x)
{
    struct slice field = exchange_field(x, "content-type");
    char *type = arena_strdup(&x->arena, field);
    size_t n = strcspn(type, "; \t");
    for (size_t i = 0; i < n; i++)
        type[i] = (char)tolower((unsigned char)type[i]);
    type[n] = 0;
    return field.p ? slice_of(type, n) : SLICE_NULL;
}

static bool is_request_id(struct slice id)
{
    for (size_t i = 0; i < id.n; i++)
        if (id.p[i] <= ' ' || id.p[i] > '~' || id.p[i] == '"' || id.p[i] == '\\')
            return false;
    return id.n > 0 && id.n <= REQUEST_ID_MAX_BYTES;
}

static struct slice request_id_of(struct exchange *x)
{
    struct gateway *g = x->gateway;
    struct slice id = exchange_field(x, "x-request-id"), trace = exchange_field(x, "traceparent");
    if (!is_request_id(id) && trace.n == TRACEPARENT_BYTES)
        id = slice_of(trace.p + 3, 32);
    if (is_request_id(id))
        return arena_copy(&x->arena, id);
    uint64_t n[2] = {g->requests_n++, 0};
    return slice_str(arena_printf(&x->arena, "%016" PRIx64 "%016" PRIx64,
                                  hash_bytes(slice_of(n, sizeof n), g->seed),
                                  hash_bytes(slice_of(n, sizeof *n), g->seed)));
}

struct exchange_state *exchange_new(struct gateway *g, struct http_conn *c,
                                    const struct http_request *head,
                                    const struct gateway_listener *listener)
{
    struct exchange_state *r = MEM_NEW(struct exchange_state);
    struct exchange *x = &r->x;
    arena_init(&x->arena, 0);
    x->gateway = g;
    x->field = head->field;
    x->fields_n = head->fields_n;
    x->is_head = slice_eq_str(head->method, "HEAD");
    x->request_id = request_id_of(x);
    r->conn = c;
    r->listener = listener;
    r->certificate = head->principal.n ? arena_copy(&x->arena, head->principal) : SLICE_NULL;
    r->received_ms = gateway_now_ms(g);
    LIST_INSERT_HEAD(&g->requests, r, all);
    gateway_count(g, GATEWAY_REQUESTS, 1);
    return r;
}

bool exchange_add_to_body(struct exchange_state *r, struct slice piece)
{
    enum { SMALL_BODY_BYTES = 256 << 10 };
    struct gateway *g = r->x.gateway;
    size_t most = gateway_budget(g->shared, GATEWAY_BODIES_MAX_BYTES);
    if (most < GATEWAY_BODIES_MAX_BYTES && r->body.n + piece.n > SMALL_BODY_BYTES)
        most -= most / 8; /* a few large bodies must not keep all others out */
    if (piece.n > 0 && atomic_fetch_add(&g->shared->bodies_bytes, piece.n) + piece.n > most) {
        g->shared->bodies_bytes -= piece.n;
        log_limit("gateway", "request bodies in memory", "a request was rejected",
                  LOG_I("most", most));
        return false;
    }
    bytes_add_slice(&r->body, piece);
    return true;
}

void exchange_drop_body(struct exchange_state *r)
{
    ASSERT(r->x.gateway->shared->bodies_bytes >= r->body.n);
    r->x.gateway->shared->bodies_bytes -= r->body.n;
    bytes_free(&r->body);
}

static void drop_request(struct exchange_state *r)
{
    exchange_drop_body(r);
    http_head_free(&r->head);
    mem_free(r->response_field);
    r->response_field = NULL;
    r->response_fields_n = 0;
    r->x.field = NULL;
    r->x.fields_n = 0;
    r->x.body = SLICE_NULL;
}

/* Returns how many streams the principal had before. */
static size_t add_streams(struct exchange *x, int delta)
{
    return tally_add(x->gateway, &x->gateway->shared->streams, &x->caller, delta).principal;
}

void exchange_free(struct exchange_state *r)
{
    ASSERT(!r->checking);
    struct gateway *g = r->x.gateway;
    if (r->streaming) {
        (void)add_streams(&r->x, -1);
        gateway_count(g, GATEWAY_STREAMS, -1);
    }
    if (g->next_request == r)
        g->next_request = LIST_NEXT(r, all);
    LIST_REMOVE(r, all);
    gateway_timer_stop(g, &r->timer);
    drop_request(r);
    arena_free(&r->x.arena);
    mem_free(r);
}

void exchange_interrupt(struct exchange_state *r, enum exchange_interrupt why)
{
    ASSERT(r->handled);
    if (!r->x.on_interrupt || (r->interrupts & (1U << why)))
        return;
    r->interrupts |= 1U << why;
    r->x.on_interrupt(&r->x, why);
}

const struct view_topic *exchange_topic(struct exchange *x, struct slice name,
                                        enum access_operation operation)
{
    struct access_need need = {operation, ACCESS_TOPIC};
    const struct view_topic *t = view_topic_by_name(x->gateway->view, name);
    bool allowed = gateway_allows(x->gateway, &x->caller, need, name);
    if (!allowed || (t && operation == ACCESS_READ)) /* a broker checks what is written */
        read_seen_note(x->gateway, &x->caller, need, name);
    if (!allowed && !caller_has_entered(&x->caller))
        exchange_problem(x, 401, "token.required",
                         "anonymous clients may not %s topic %.*s; log in with a token, a password "
                         "or a certificate",
                         access_operation_name(operation), SLICE_FMT(name));
    else if (!allowed)
        exchange_problem(x, 403, "access.denied", "%s may not %s topic %.*s", x->caller.principal,
                         access_operation_name(operation), SLICE_FMT(name));
    else if (!t || t->deleted || view_topic_is_closed(x->gateway->view, t))
        exchange_problem(x, 404, "topic.unknown", "there is no topic %.*s", SLICE_FMT(name));
    else {
        read_flows_note_use(x->gateway, &x->caller, t, operation == ACCESS_WRITE);
        return t;
    }
    return NULL;
}

void exchange_audit_read(struct exchange *x, struct slice topic)
{
    x->gateway->io->audit_read(x, topic);
}

void exchange_read_body(struct exchange *x, exchange_reader *reader)
{
    struct exchange_state *r = state_of(x);
    r->reader = reader;
    if (r->conn)
        r->x.gateway->io->http.read(r->conn, x->route->max_body_bytes);
}

void exchange_pause_body(struct exchange *x, bool paused)
{
    if (state_of(x)->conn)
        x->gateway->io->http.pause(state_of(x)->conn, paused);
}

bool exchange_will_wait(struct exchange *x)
{
    return state_of(x)->conn && x->gateway->io->http.will_wait(state_of(x)->conn);
}

/* ---- The response ---- */

static void add_field(struct exchange_state *r, const char *name, struct slice value)
{
    if (!r->response_field)
        r->response_field = mem_alloc(GATEWAY_RESPONSE_FIELDS_MAX * sizeof *r->response_field);
    ASSERT(r->response_fields_n < GATEWAY_RESPONSE_FIELDS_MAX);
    r->response_field[r->response_fields_n++] = (struct http_field){slice_str(name), value};
}

static void add_default_field(struct exchange_state *r, const char *name, struct slice value)
{
    for (size_t i = 0; i < r->response_fields_n; i++)
        if (slice_eq_nocase(r->response_field[i].name, slice_str(name)))
            return;
    add_field(r, name, value);
}

void exchange_add_field(struct exchange *x, const char *name, const char *format, ...)
{
    struct bytes value = {0};
    va_list args;
    va_start(args, format);
    bytes_vprintf(&value, format, args);
    va_end(args);
    for (size_t i = 0; i < value.n; i++) /* a line break would start another field */
        if (value.p[i] < ' ' || value.p[i] == 127)
            value.p[i] = ' ';
    add_field(state_of(x), name, arena_copy(&x->arena, bytes_slice(&value)));
    bytes_free(&value);
}

static struct http_response response_head(struct exchange_state *r, int status,
                                          const char *content_type)
{
    struct exchange *x = &r->x;
    if (status == 429 || status == 503)
        add_default_field(r, "Retry-After", SLICE_LIT("1"));
    if (status == 503 && gateway_lacks_controller(x->gateway)) /* to be sent to another node */
        add_default_field(r, "Connection", SLICE_LIT("close"));
    if (status == 401)
        add_default_field(r, "WWW-Authenticate", SLICE_LIT("Bearer"));
    add_default_field(r, "X-Request-Id", x->request_id);
    if (status >= 400) {
        gateway_count(x->gateway, status < 500 ? GATEWAY_CLIENT_ERRORS : GATEWAY_SERVER_ERRORS, 1);
        log_event(LOG_DEBUG, "gateway", "request failed",
                  LOG_T("route", x->route ? x->route->spec->path : NULL), LOG_I("status", status),
                  LOG_T("from", x->caller.address), LOG_S("correlation_id", x->request_id));
    }
    return (struct http_response){.status = status,
                                  .content_type = content_type,
                                  .field = r->response_field,
                                  .fields_n = r->response_fields_n};
}

static void respond(struct exchange_state *r, int status, const char *content_type,
                    struct bytes *body)
{
    if (r->conn) {
        struct http_response head = response_head(r, status, content_type);
        r->x.gateway->io->http.begin(r->conn, &head, (int64_t)body->n);
        r->x.gateway->io->http.write(r->conn, bytes_slice(body));
        r->x.gateway->io->http.end(r->conn);
    }
    r->conn = NULL;
    bytes_free(body);
}

void exchange_respond(struct exchange *x, int status, const char *content_type, struct bytes *body)
{
    ASSERT(!state_of(x)->streaming);
    respond(state_of(x), status, content_type, body ? body : &(struct bytes){0});
    exchange_free(state_of(x));
}

void exchange_begin_problem(struct json_writer *w, int status, const char *code,
                            struct slice detail)
{
    char type[128];
    (void)snprintf(type, sizeof type, "urn:writ:problem:%s", code);
    json_begin_object(w);
    json_member_cstr(w, "type", type);
    json_member_cstr(w, "title", http_status_phrase(status));
    json_member_int(w, "status", status);
    json_member_string(w, "detail", detail);
    json_member_cstr(w, "code", code);
}

void exchange_reject(struct exchange_state *r, int status, const char *code, const char *detail)
{
    struct bytes body = {0};
    struct json_writer w;
    json_writer_init(&w, &body);
    exchange_begin_problem(&w, status, code, slice_str(detail));
    json_end_object(&w);
    respond(r, status, "application/problem+json", &body);
}

void exchange_problem(struct exchange *x, int status, const char *code, const char *format, ...)
{
    char detail[DETAIL_MAX_BYTES];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(detail, sizeof detail, format, args);
    va_end(args);
    ASSERT(!state_of(x)->streaming);
    exchange_reject(state_of(x), status, code, detail);
    exchange_free(state_of(x));
}

void exchange_call_failed(struct exchange *x, const struct call_result *result)
{
    static const struct {
        int status;
        const char *code;
    } problem[] = {
        [CALL_OK] = {500, "internal"},
        [CALL_UNAVAILABLE] = {503, "unavailable"},
        [CALL_REVOKED] = {401, "token.revoked"},
        [CALL_NO_TOPIC] = {404, "topic.unknown"},
        [CALL_BUSY] = {503, "busy"},
        [CALL_STOPPING] = {503, "stopping"},
    };
    exchange_problem(x, problem[result->status].status, problem[result->status].code, "%s",
                     result->why ? result->why : "the broker's response was unexpected");
}

/* ---- Streamed responses ---- */

static bool count_stream(struct exchange *x)
{
    ASSERT(!state_of(x)->streaming);
    uint32_t most = x->gateway->config.max_streams_per_principal;
    if (add_streams(x, 1) >= most) {
        (void)add_streams(x, -1);
        log_limit("gateway", "events-max-streams", "a principal has too many open streams",
                  LOG_S("principal", caller_principal(&x->caller)), LOG_I("most", most));
        exchange_problem(x, 429, "streams.too-many",
                         "%.*s already has %u open streams on this node (events-max-streams)",
                         SLICE_FMT(caller_principal(&x->caller)), most);
        return false;
    }
    state_of(x)->streaming = true;
    gateway_count(x->gateway, GATEWAY_STREAMS, 1);
    return true;
}

bool exchange_begin(struct exchange *x, int status, const char *content_type, int64_t length)
{
    struct exchange_state *r = state_of(x);
    if (!count_stream(x))
        return false;
    if (r->conn) {
        struct http_response head = response_head(r, status, content_type);
        r->x.gateway->io->http.begin(r->conn, &head, length);
    }
    drop_request(r);
    return true;
}

bool exchange_upgrade(struct exchange_state *r, exchange_reader *reader)
{
    r->reader = reader;
    return exchange_begin(&r->x, 101, NULL, -1);
}

void exchange_write(struct exchange *x, struct slice bytes)
{
    ASSERT(state_of(x)->streaming);
    if (state_of(x)->conn)
        x->gateway->io->http.write(state_of(x)->conn, bytes);
}

bool exchange_is_writable(struct exchange *x)
{
    return state_of(x)->conn && x->gateway->io->http.is_writable(state_of(x)->conn);
}

void exchange_end(struct exchange *x)
{
    ASSERT(state_of(x)->streaming);
    if (state_of(x)->conn)
        x->gateway->io->http.end(state_of(x)->conn);
    exchange_free(state_of(x));
}

void exchange_cut(struct exchange *x)
{
    if (state_of(x)->conn)
        x->gateway->io->http.cut(state_of(x)->conn);
    exchange_free(state_of(x));
}
