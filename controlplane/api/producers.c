/* Keys of producers. A key is added and revoked, never changed or removed: an old signature must
 * stay judgeable. */
#include "api/internal.h"

#include "access/rules.h"
#include "base/codec.h"
#include "catalogue/proofs/retired_keys.h"
#include "sign/sign.h"

#include <stdlib.h>

enum { LISTED_KEYS_MAX = 256 }; /* the C helper rejects a longer list */

static const struct producer *producer_or_404(struct api_ctx *x)
{
    const struct view_document *d = view_document_by_name(x->view, DOCUMENT_PRODUCER, x->param[0]);
    if (d)
        return &d->document->producer;
    api_problem(x, 404, "resource.unknown", "there is no Producer named %.*s",
                (int)(x->param[0].n > 250 ? 250 : x->param[0].n), (const char *)x->param[0].p);
    return NULL;
}

/* Keys are for everybody; why one was revoked is for who has logged in. */
static void put_key(const struct api_ctx *x, struct json_writer *w, const struct producer *producer,
                    const struct producer_key *k)
{
    struct bytes text = {0};
    json_begin_object(w);
    json_name(w, "id");
    json_put_string(w, k->id);
    json_name(w, "kid");
    bytes_add_slice(&text, producer->name);
    bytes_add_u8(&text, '/');
    bytes_add_slice(&text, k->id);
    json_put_string(w, bytes_slice(&text));
    bytes_clear(&text);
    base64url_add(&text, slice_of(k->public_key, sizeof k->public_key));
    json_name(w, "public_key");
    json_put_string(w, bytes_slice(&text));
    bytes_free(&text);
    json_name(w, "state");
    json_put_cstr(w, k->state == KEY_REVOKED ? "revoked"
                     : producer->deleted     ? "retired"
                                             : "active");
    /* The response to a change has no call. */
    int64_t end_ms = x->call ? view_key_end_ms(producer, k, x->call->now_ms) : k->not_after_ms;
    json_member_time_if(w, "not_before", k->not_before_ms != 0, k->not_before_ms);
    json_member_time_if(w, "not_after", end_ms != 0, end_ms);
    json_member_time_if(w, "revoked_at", k->revoked_at_ms != 0, k->revoked_at_ms);
    json_name(w, "reason");
    if (k->reason.n && (caller_has_entered(&x->caller) || !x->api->config.token_required))
        json_put_string(w, k->reason);
    else
        json_put_null(w);
    json_end_object(w);
}

/* Does the Producer exist, or has it left keys? Otherwise responds with 404. */
static bool has_keys_or_404(struct api_ctx *x)
{
    size_t from;
    return view_retired_keys_of(x->view, x->param[0], &from) > 0 || producer_or_404(x);
}

static int latest_first(const void *a, const void *b)
{
    const struct view_key *x = a, *y = b;
    if (x->key->not_after_ms != y->key->not_after_ms)
        return x->key->not_after_ms > y->key->not_after_ms ? -1 : 1;
    return slice_cmp(x->kid, y->kid);
}

void api_list_keys(struct api_ctx *x)
{
    if (!has_keys_or_404(x))
        return;
    const struct view_document *d = view_document_by_name(x->view, DOCUMENT_PRODUCER, x->param[0]);
    size_t own = d ? d->document->producer.keys_n : 0;
    size_t from, n = view_retired_keys_of(x->view, x->param[0], &from);
    struct view_key *retired = arena_zalloc(x->arena, n + 1, sizeof *retired);
    for (size_t i = 0; i < n; i++)
        retired[i] = *view_retired_key_at(x->view, from + i);
    qsort(retired, n, sizeof *retired, latest_first);
    struct json_writer w;
    api_begin_list(x, &w);
    for (size_t i = 0; i < own; i++)
        put_key(x, &w, &d->document->producer, &d->document->producer.key[i]);
    for (size_t i = 0; i < n && own + i < LISTED_KEYS_MAX; i++)
        put_key(x, &w, retired[i].producer, retired[i].key);
    api_end_list(&w);
}

static const struct view_key *key_named(struct api_ctx *x, struct slice producer, struct slice id)
{
    struct bytes kid = {0};
    bytes_add_slice(&kid, producer);
    bytes_add_u8(&kid, '/');
    bytes_add_slice(&kid, id);
    const struct view_key *k = view_key_ever(x->view, bytes_slice(&kid));
    bytes_free(&kid);
    return k;
}

static void answer_key(struct api_ctx *x, struct slice producer_name, struct slice id, int status)
{
    const struct view_key *k = key_named(x, producer_name, id);
    if (!k) {
        api_problem(x, 404, "key.unknown", "the producer has no key with this id");
        return;
    }
    struct json_writer w;
    api_json(x, status, &w);
    put_key(x, &w, k->producer, k->key);
}

void api_get_key(struct api_ctx *x)
{
    if (has_keys_or_404(x))
        answer_key(x, x->param[0], x->param[1], 200);
}

static void on_key_result(struct api_ctx *x, struct api_pending *p, const struct result *r)
{
    if (r->code) {
        api_problem_result(x, r);
        return;
    }
    api_field(x, "Catalogue-Version", "%llu", (unsigned long long)r->version);
    answer_key(x, p->name, p->item, p->created_expected ? 201 : 200);
}

static void ask_key(struct api_ctx *x, struct request *r, bool created)
{
    if (!api_condition(x, r)) {
        request_free(r);
        return;
    }
    struct api_pending *p = api_pending_new(x);
    p->name = arena_copy(&p->arena, r->name);
    p->item = arena_copy(&p->arena, r->key.id);
    p->created_expected = created;
    p->on_result = on_key_result;
    api_ask_catalogue(x, r, p);
}

static bool take_time(struct api_ctx *x, const struct json_doc *doc, const char *name, int64_t *ms)
{
    uint32_t i = json_get(doc, 0, name);
    if (i == JSON_NONE || json_type(doc, i) == JSON_NULL)
        return true;
    if (json_type(doc, i) == JSON_STRING && time_parse(json_string(doc, i, x->arena), ms))
        return true;
    api_problem(x, 422, "value.invalid",
                "%s must be an RFC 3339 time such as "
                "2026-12-01T00:00:00Z",
                name);
    return false;
}

static bool take_key(struct api_ctx *x, const struct json_doc *doc, struct request *r)
{
    static const char *const members[] = {"id", "public_key", "not_before", "not_after"};
    uint32_t id = json_get(doc, 0, "id"), key = json_get(doc, 0, "public_key");
    if (!api_known_members(x, doc, 0, members, 4))
        return false;
    if (json_type(doc, id) != JSON_STRING || json_type(doc, key) != JSON_STRING) {
        api_problem(x, 422, "field.missing", "a key needs id and public_key, both strings");
        return false;
    }
    r->key.id = arena_copy(&r->arena, json_string(doc, id, x->arena));
    size_t n;
    if (!base64url_get(json_string(doc, key, x->arena), r->key.public_key, sizeof r->key.public_key,
                       &n) ||
        n != sizeof r->key.public_key || !sign_public_key_ok(r->key.public_key)) {
        api_problem(x, 422, "key.invalid",
                    "public_key must be a valid Ed25519 public key: 32 bytes as base64url without "
                    "padding, as \"writ key new\" prints it");
        return false;
    }
    return take_time(x, doc, "not_before", &r->key.not_before_ms) &&
           take_time(x, doc, "not_after", &r->key.not_after_ms);
}

void api_add_key(struct api_ctx *x)
{
    struct json_doc doc = {0};
    if (producer_or_404(x) && api_body(x, &doc)) {
        struct request *r = api_request_new(x, REQUEST_KEY_ADD);
        r->name = arena_copy(&r->arena, x->param[0]);
        if (take_key(x, &doc, r))
            ask_key(x, r, true);
        else
            request_free(r);
    }
    json_free(&doc);
}

/* A token that is limited to some topics needs all those of the deleted Producer. */
static bool may_revoke(struct api_ctx *x)
{
    const struct view_key *k = key_named(x, x->param[0], x->param[1]);
    const struct access_bounds *b = api_bounds(x);
    if (!k || !k->producer->deleted)
        return producer_or_404(x) != NULL;
    if (!b || !b->topics_n || (k->producer->team.n && access_bounds_cover(b, &k->producer->topics)))
        return true;
    api_problem(
        x, 403, "access.denied",
        "this token may not revoke %.*s: its Producer covered more than the token's own topics",
        SLICE_FMT(k->kid));
    return false;
}

void api_revoke_key(struct api_ctx *x)
{
    static const char *const members[] = {"reason"};
    struct json_doc doc = {0};
    if (may_revoke(x) && api_body(x, &doc) && api_known_members(x, &doc, 0, members, 1)) {
        uint32_t reason = json_get(&doc, 0, "reason");
        struct slice text = json_type(&doc, reason) == JSON_STRING
                                ? json_string(&doc, reason, x->arena)
                                : SLICE_NULL;
        if (text.n == 0 || text.n > 500) {
            api_problem(x, 422, "reason.missing",
                        "give a \"reason\" (up to 500 bytes) for the audit log");
        } else {
            struct request *r = api_request_new(x, REQUEST_KEY_REVOKE);
            r->name = arena_copy(&r->arena, x->param[0]);
            r->key.id = arena_copy(&r->arena, x->param[1]);
            r->key.reason = arena_copy(&r->arena, text);
            ask_key(x, r, false);
        }
    }
    json_free(&doc);
}
