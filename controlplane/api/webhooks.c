/* A webhook's status, secret, test and resumption. Its document is handled in document.c. */
#include "api/handlers.h"

#include "api/visible.h"
#include "base/base64.h"
#include "base/codec.h"
#include "catalogue/access/team_names.h"
#include "catalogue/webhooks/webhooks.h"

#include <sodium.h>

#define SECRET_PREFIX "whsec_"

enum { KEEP_MS = 24 * 3600 * 1000 };

/* Responds 404 and returns NULL if it does not exist or the caller may not see it. */
static const struct webhook *visible_webhook(struct api_ctx *x)
{
    const struct view_document *d = view_document_by_name(x->view, DOCUMENT_WEBHOOK, x->param[0]);
    struct viewer viewer = api_viewer(x);
    if (d && viewer_sees_document(&viewer, d->document) != VISIBLE_NOT)
        return &d->document->webhook;
    api_problem(x, 404, "not-found", "there is no Webhook %.*s", SLICE_FMT(x->param[0]));
    return NULL;
}

/* The rule by which the catalogue lets a caller change the document. */
static const struct webhook *own_webhook(struct api_ctx *x)
{
    const struct webhook *w = visible_webhook(x);
    if (!w || !api_checks_owner(x) || view_team_has_member(x->view, w->team, x->principal))
        return w;
    api_problem(x, 403, "access.denied", "%.*s is not a member of the team %.*s, which owns %.*s",
                SLICE_FMT(x->principal), SLICE_FMT(w->team), SLICE_FMT(w->name));
    return NULL;
}

/* ---- Status and test ---- */

static void on_status(struct api_ctx *x, struct api_pending *p, const struct api_part *part,
                      size_t n)
{
    struct json_writer w;
    api_json(x, 200, &w);
    if (n == 1 && part->status == 200) {
        json_put_raw(&w, bytes_slice(&part->body));
        const bool *has_controller = p->state;
        if (!*has_controller && w.out->n > 2 && w.out->p[w.out->n - 1] == '}') {
            w.out->n--;
            bytes_add_str(w.out, ",\"unconfirmed\":true}");
        }
        return;
    }
    json_begin_object(&w);
    json_member_text(&w, "name", p->name);
    json_member_text(&w, "topic", p->item);
    json_member_cstr(&w, "group",
                     arena_printf(x->arena, WEBHOOK_GROUP_PREFIX "%.*s", SLICE_FMT(p->name)));
    json_member_int(&w, "node", p->node);
    json_member_cstr(&w, "state", "unknown");
    json_member_cstr(&w, "reason", "the node that delivers does not respond");
    json_member_known(&w, "lag", -1);
    json_end_object(&w);
}

void api_get_webhook_status(struct api_ctx *x)
{
    const struct webhook *w = visible_webhook(x);
    if (!w)
        return;
    int32_t node = view_webhook_node(x->view, w->name);
    if (api_scope_node(x) || node < 0) {
        api_ask_node(x);
        return;
    }
    struct api_pending *p = api_pending_new(x);
    p->name = arena_copy(&p->arena, w->name);
    p->item = arena_copy(&p->arena, w->topic);
    p->node = node;
    bool *has_controller = p->state = arena_alloc(&p->arena, sizeof *has_controller);
    *has_controller = x->call->controller >= 0;
    p->on_gathered = on_status;
    api_gather_one(x, p, node, x->call->path);
}

void api_test_webhook(struct api_ctx *x)
{
    if (own_webhook(x))
        api_ask_node(x);
}

/* ---- The secret ---- */

static void put_key(struct json_writer *w, const char *name, const char *prefix, struct slice key)
{
    struct bytes text = {0};
    bytes_add_str(&text, prefix);
    base64_add_secret(&text, key);
    json_member_text(w, name, bytes_slice(&text));
    explicit_bzero(text.p, text.n);
    bytes_free(&text);
}

static void put_headers(struct json_writer *w, struct slice lines)
{
    json_name(w, "headers");
    json_begin_array(w);
    for (const uint8_t *end; (end = slice_find(lines, '\r')) != NULL;) {
        size_t n = (size_t)(end - lines.p);
        json_put_string(w, slice_of(lines.p, n));
        lines = slice_from(lines, n + 2);
    }
    json_end_array(w);
}

static void respond_secret(struct api_ctx *x, struct slice name, int64_t now_ms)
{
    const struct view_webhook *state = view_webhook_by_name(x->view, name);
    uint8_t public_key[crypto_sign_PUBLICKEYBYTES], private_key[crypto_sign_SECRETKEYBYTES];
    struct json_writer w;
    if (!webhook_has_secret(state)) {
        api_problem(x, 404, "not-found", WEBHOOK_NO_SECRET);
        return;
    }
    crypto_sign_seed_keypair(public_key, private_key, state->keys.seed);
    explicit_bzero(private_key, sizeof private_key);
    api_field(x, "Cache-Control", "no-store");
    api_json(x, 200, &w);
    json_begin_object(&w);
    put_key(&w, "secret", SECRET_PREFIX, slice_of(state->keys.secret, state->keys.secret_n));
    put_key(&w, "public_key", "whpk_", slice_of(public_key, sizeof public_key));
    json_member_time_if(&w, "old_until", state->old_until_ms > now_ms, state->old_until_ms);
    if (state->headers.n > 0)
        put_headers(&w, state->headers);
    json_end_object(&w);
}

static bool take_secret(struct slice text, struct request *r)
{
    const struct slice prefix = SLICE_LIT(SECRET_PREFIX);
    struct bytes secret = {0};
    bool ok = slice_starts(text, prefix) &&
              base64_get_secret(slice_of(text.p + prefix.n, text.n - prefix.n), &secret) &&
              secret.n > 0;
    if (ok)
        r->webhook.secret = arena_copy(&r->arena, bytes_slice(&secret));
    bytes_free(&secret);
    return ok;
}

static bool take_rotation(struct api_ctx *x, const struct json_doc *doc, struct request *r)
{
    static const char *const members[] = {"keep", "secret"};
    uint32_t keep = json_get(doc, 0, "keep"), secret = json_get(doc, 0, "secret");
    if (!api_known_members(x, doc, 0, members, 2))
        return false;
    if (keep != JSON_NONE &&
        (json_type(doc, keep) != JSON_STRING ||
         !duration_parse(json_string(doc, keep, x->arena), &r->webhook.keep_ms)))
        api_problem(x, 422, "value.invalid", "keep must be a duration up to 30d, such as \"1h\"");
    else if (secret != JSON_NONE && (json_type(doc, secret) != JSON_STRING ||
                                     !take_secret(json_string(doc, secret, x->arena), r)))
        api_problem(x, 422, "value.invalid", "secret must be " SECRET_PREFIX " followed by base64");
    else
        return true;
    return false;
}

static void on_changed(struct api_ctx *x, struct api_pending *p, const struct result *r)
{
    if (r->code) {
        api_problem_result(x, r);
        return;
    }
    api_field(x, "Catalogue-Version", "%llu", (unsigned long long)r->version);
    if (p->route->status == 204)
        x->resp->status = 204;
    else
        respond_secret(x, p->name, p->expires_ms);
}

static struct request *change_of(struct api_ctx *x, enum webhook_action action)
{
    struct request *r = api_request_new(x, REQUEST_WEBHOOK);
    r->name = arena_copy(&r->arena, x->param[0]);
    r->webhook.action = action;
    return r;
}

static void submit(struct api_ctx *x, struct request *r)
{
    struct api_pending *p = api_pending_new(x);
    p->name = arena_copy(&p->arena, r->name);
    p->expires_ms = x->call->now_ms;
    p->on_result = on_changed;
    api_ask_catalogue(x, r, p);
}

/* The secret is shown only after the audit log has the entry. */
void api_get_webhook_secret(struct api_ctx *x)
{
    if (!own_webhook(x))
        return;
    struct request *r = change_of(x, WEBHOOK_READ_SECRET);
    r->idempotency_key = SLICE_NULL; /* a repeated key would give the secret without an entry */
    submit(x, r);
}

void api_rotate_webhook_secret(struct api_ctx *x)
{
    struct json_doc doc = {0};
    if (!own_webhook(x))
        return;
    struct request *r = change_of(x, WEBHOOK_ROTATE);
    r->webhook.keep_ms = KEEP_MS;
    if (!x->call->body.n || (api_body(x, &doc) && take_rotation(x, &doc, r)))
        submit(x, r);
    else
        request_free(r);
    json_free(&doc);
}

void api_resume_webhook(struct api_ctx *x)
{
    if (own_webhook(x))
        submit(x, change_of(x, WEBHOOK_RESUME));
}

void api_pause_webhook(struct api_ctx *x)
{
    if (own_webhook(x))
        submit(x, change_of(x, WEBHOOK_PAUSE));
}

/* ---- Request headers ---- */

/* These frame, route or sign a request, or come from its record. */
static bool is_reserved_header(struct slice line)
{
    static const char *const reserved[] = {"connection:",
                                           "content-",
                                           "expect:",
                                           "host:",
                                           "keep-alive:",
                                           "proxy-",
                                           "te:",
                                           "traceparent:",
                                           "tracestate:",
                                           "trailer:",
                                           "transfer-encoding:",
                                           "upgrade:",
                                           "webhook-",
                                           "writ-",
                                           "x-jws-signature:"};
    for (size_t i = 0; i < sizeof reserved / sizeof reserved[0]; i++) {
        struct slice prefix = slice_str(reserved[i]);
        if (line.n >= prefix.n && slice_eq_nocase(slice_of(line.p, prefix.n), prefix))
            return true;
    }
    return false;
}

static bool is_header_line(struct slice line)
{
    const uint8_t *colon = slice_find(line, ':');
    bool has_value = false;
    for (const uint8_t *c = line.p; colon != NULL && c < slice_end(line); c++) {
        if (*c < ' ' || *c > '~' || (c < colon && strchr(" \"(),/;<=>?@[\\]{}", *c) != NULL))
            return false;
        has_value |= c > colon && *c != ' ';
    }
    return has_value && colon != line.p;
}

/* Returns NULL or the fault, which never quotes a header. */
static const char *take_headers(struct api_ctx *x, const struct json_doc *doc, struct bytes *lines)
{
    uint32_t list = json_get(doc, 0, "headers");
    if (json_type(doc, list) != JSON_ARRAY)
        return "headers must be an array";
    for (uint32_t i = json_first(doc, list); i != JSON_NONE; i = json_sibling(doc, list, i)) {
        struct slice line =
            json_type(doc, i) == JSON_STRING ? json_string(doc, i, x->arena) : SLICE_LIT("");
        if (!is_header_line(line))
            return "a header must be NAME: VALUE in printable ASCII";
        if (is_reserved_header(line))
            return "Host, Content-*, webhook-*, writ-*, trace and connection headers are reserved";
        bytes_printf(lines, "%.*s\r\n", SLICE_FMT(line));
    }
    return lines->n > WEBHOOK_HEADERS_MAX_BYTES ? "the headers must have at most 8 KiB" : NULL;
}

void api_put_webhook_headers(struct api_ctx *x)
{
    static const char *const members[] = {"headers"};
    struct json_doc doc = {0};
    struct bytes lines = {0};
    if (own_webhook(x) && api_body(x, &doc) && api_known_members(x, &doc, 0, members, 1)) {
        const char *why = take_headers(x, &doc, &lines);
        if (why != NULL) {
            api_problem(x, 422, "value.invalid", "%s", why);
        } else {
            struct request *r = change_of(x, WEBHOOK_SET_HEADERS);
            r->webhook.secret = arena_copy(&r->arena, bytes_slice(&lines));
            submit(x, r);
        }
    }
    bytes_free(&lines);
    json_free(&doc);
}
