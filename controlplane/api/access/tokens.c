/* Creates, lists and revokes named API tokens. A token is shown only once, to its creator. */
#include "api/internal.h"

#include "base/codec.h"
#include "base/json_value.h"
#include "catalogue/access/team_rights.h"
#include "catalogue/access/tokens.h"
#include "policy/access/ownership.h"

#include <openssl/sha.h>

enum { SECRET_BYTES = 32 };
/* This prefix makes a token recognizable wherever it appears. */
#define TOKEN_BEGINS "writ_"

/* Writes the token's principal and permissions. */
static void put_rights(struct json_writer *w, const struct view_token *t)
{
    json_member_text(w, "principal", t->principal);
    json_member_cstr(w, "role", access_role_name(t->bounds.role));
    json_name(w, "topics");
    json_begin_array(w);
    for (size_t i = 0; i < t->bounds.topics_n; i++)
        json_put_string(w, t->bounds.topics[i]);
    json_end_array(w);
}

static void put_members(struct api_ctx *x, struct json_writer *w, const struct view_token *t)
{
    json_member_text(w, "name", t->name);
    put_rights(w, t);
    json_member_time_if(w, "created_at", t->created_ms != 0, t->created_ms);
    json_member_text(w, "created_by", t->created_by);
    json_member_time_if(w, "expires_at", t->expires_ms != 0, t->expires_ms);
    (void)x;
}

void api_list_tokens(struct api_ctx *x)
{
    struct json_writer w;
    bool sees_all = api_sees(x, (struct access_need){ACCESS_DESCRIBE, ACCESS_SECRET}, SLICE_NULL);
    api_begin_list(x, &w);
    for (size_t i = 0; i < x->view->tokens_n; i++) {
        const struct view_token *t = &x->view->token[i];
        if (view_token_is_revoked(t) ||
            !(sees_all || team_manages_token(x->view, &x->caller, t->name)))
            continue;
        json_begin_object(&w);
        put_members(x, &w, t);
        json_member_bool(&w, "expired", !view_token_is_good(t, x->call->now_ms));
        json_end_object(&w);
    }
    api_end_list(&w);
}

/* ---- Creation ---- */

static void on_added(struct api_ctx *x, struct api_pending *p, const struct result *r)
{
    struct json_writer w;
    if (r->code) {
        api_problem_result(x, r);
        return;
    }
    const struct view_token *t = view_token_by_name(x->view, p->name);
    api_field(x, "Catalogue-Version", "%llu", (unsigned long long)r->version);
    api_json(x, 201, &w);
    json_begin_object(&w);
    json_member_text(&w, "token", p->item);
    if (t) /* NULL if it has been revoked meanwhile */
        put_members(x, &w, t);
    json_end_object(&w);
}

/* Reads a string member, with `otherwise` as the default. Returns false after setting an error
 * response. */
static bool take_text(struct api_ctx *x, const struct json_doc *doc, const char *name,
                      struct slice otherwise, struct slice *out)
{
    uint32_t i = json_get(doc, 0, name);
    *out = i == JSON_NONE ? otherwise : SLICE_NULL;
    if (json_type(doc, i) == JSON_STRING)
        *out = json_string(doc, i, x->arena);
    if (out->p)
        return true;
    api_problem(x, 422, i == JSON_NONE ? "field.missing" : "value.invalid", "%s must be a string",
                name);
    return false;
}

/* Reads the topic patterns into *out, one per line. */
static bool take_topics(struct api_ctx *x, const struct json_doc *doc, struct slice *out)
{
    uint32_t list = json_get(doc, 0, "topics");
    struct bytes lines = {0};
    bool ok = list == JSON_NONE || json_type(doc, list) == JSON_ARRAY;
    for (uint32_t i = ok && list != JSON_NONE ? json_first(doc, list) : JSON_NONE; i != JSON_NONE;
         i = json_sibling(doc, list, i)) {
        struct slice topic = json_string_or_null(doc, i, x->arena);
        ok &= topic.n > 0 && !memchr(topic.p, '\n', topic.n);
        if (lines.n)
            bytes_add_u8(&lines, '\n');
        bytes_add_slice(&lines, topic);
    }
    *out = arena_copy(x->arena, bytes_slice(&lines));
    bytes_free(&lines);
    if (!ok)
        api_problem(x, 422, "value.invalid",
                    "topics must be a list of names, or of prefixes that end with *");
    return ok;
}

static bool take_lifetime(struct api_ctx *x, const struct json_doc *doc, int64_t *ms)
{
    uint32_t i = json_get(doc, 0, "lifetime");
    if (i == JSON_NONE ||
        (json_type(doc, i) == JSON_STRING && duration_parse(json_string(doc, i, x->arena), ms) &&
         *ms > 0 && *ms <= API_NAMED_TOKEN_LIFETIME_MAX_MS))
        return true;
    api_problem(x, 422, "value.invalid",
                "lifetime must be a duration up to 3650d, such as \"30d\"");
    return false;
}

static bool take_token(struct api_ctx *x, const struct json_doc *doc, struct request *r)
{
    struct slice name, role, principal, topics;
    if (!take_text(x, doc, "name", SLICE_NULL, &name) ||
        !take_text(x, doc, "role", SLICE_NULL, &role) ||
        !take_text(x, doc, "principal", team_login_team(name).n ? x->principal : name,
                   &principal) ||
        !take_topics(x, doc, &topics) || !take_lifetime(x, doc, &r->token.lifetime_ms))
        return false;
    const struct view_config set[] = {
        {SLICE_LIT(TOKEN_SET_PRINCIPAL), arena_copy(&r->arena, principal)},
        {SLICE_LIT(TOKEN_SET_ROLE), arena_copy(&r->arena, role)},
        {SLICE_LIT(TOKEN_SET_TOPICS), arena_copy(&r->arena, topics)},
    };
    r->name = arena_copy(&r->arena, name);
    r->token.config_n = sizeof set / sizeof *set;
    r->token.config = memcpy(arena_alloc(&r->arena, sizeof set), set, sizeof set);
    return true;
}

/* Generates the token. It is stored in the pending call and its digest in the request; all other
 * copies are wiped. */
static void make_secret(struct api_ctx *x, struct api_pending *p, struct request *r)
{
    uint8_t digest[SHA256_DIGEST_LENGTH];
    struct bytes text = {0};
    bytes_add_str(&text, TOKEN_BEGINS);
    base64url_add(&text, slice_of(x->call->random, SECRET_BYTES));
    SHA256(text.p, text.n, digest);
    p->item = arena_copy(&p->arena, bytes_slice(&text));
    r->token.digest = arena_copy(&r->arena, slice_of(digest, sizeof digest));
    explicit_bzero(r->random, sizeof r->random);
    explicit_bzero(text.p, text.n);
    bytes_free(&text);
    /* A repeated request must not get the first result: that token is not stored anywhere. */
    r->idempotency_key = SLICE_NULL;
}

void api_add_token(struct api_ctx *x)
{
    static const char *const members[] = {"name", "role", "topics", "principal", "lifetime"};
    struct json_doc doc = {0};
    if (api_body(x, &doc) && api_known_members(x, &doc, 0, members, 5)) {
        struct request *r = api_request_new(x, REQUEST_TOKEN_ADD);
        if (take_token(x, &doc, r)) {
            struct api_pending *p = api_pending_new(x);
            make_secret(x, p, r);
            p->name = arena_copy(&p->arena, r->name);
            p->on_result = on_added;
            api_ask_catalogue(x, r, p);
        } else {
            request_free(r);
        }
    }
    json_free(&doc);
}

/* ---- Backups ---- */

/* Writes each token in the form that api_restore_token accepts. Only digests are stored, and a
 * token cannot be recovered from its digest. */
void api_export_tokens(const struct api_ctx *x, struct json_writer *w)
{
    json_name(w, "tokens");
    json_begin_array(w);
    for (size_t i = 0; i < x->view->tokens_n; i++) {
        const struct view_token *t = &x->view->token[i];
        struct bytes digest = {0};
        if (!view_token_is_good(t, x->call->now_ms))
            continue;
        hex_add(&digest, slice_of(t->sha256, sizeof t->sha256));
        json_begin_object(w);
        json_member_text(w, "name", t->name);
        json_member_cstr(w, "sha256", bytes_cstr(&digest));
        put_rights(w, t);
        json_member_int(w, "expires_ms", t->expires_ms);
        json_end_object(w);
        bytes_free(&digest);
    }
    json_end_array(w);
}

static bool take_kept(struct api_ctx *x, const struct json_doc *doc, struct request *r)
{
    uint8_t digest[SHA256_DIGEST_LENGTH];
    struct slice text;
    int64_t ends_ms;
    size_t n;
    if (!take_text(x, doc, "sha256", SLICE_NULL, &text))
        return false;
    if (!hex_get(text, digest, sizeof digest, &n) || n != sizeof digest ||
        !json_int64(doc, json_get(doc, 0, "expires_ms"), &ends_ms) || ends_ms < 0) {
        api_problem(x, 422, "value.invalid", "this is not a token in the backup format");
        return false;
    }
    if (ends_ms && ends_ms <= x->call->now_ms) {
        api_problem(x, 409, "token.ended", "the token has expired since the backup");
        return false;
    }
    r->token.digest = arena_copy(&r->arena, slice_of(digest, sizeof digest));
    r->token.lifetime_ms = ends_ms ? ends_ms - x->call->now_ms : 0;
    return true;
}

void api_restore_token(struct api_ctx *x)
{
    static const char *const members[] = {"name",   "role",      "topics",
                                          "sha256", "principal", "expires_ms"};
    struct json_doc doc = {0};
    if (api_body(x, &doc) && api_known_members(x, &doc, 0, members, 6)) {
        struct request *r = api_request_new(x, REQUEST_TOKEN_ADD);
        if (take_token(x, &doc, r) && take_kept(x, &doc, r)) {
            struct api_pending *p = api_pending_new(x);
            p->on_result = api_no_content_with_version;
            api_ask_catalogue(x, r, p);
        } else {
            request_free(r);
        }
    }
    json_free(&doc);
}

/* ---- Revocation ---- */

void api_revoke_token(struct api_ctx *x)
{
    struct request *r = api_request_new(x, REQUEST_TOKEN_REVOKE);
    struct api_pending *p = api_pending_new(x);
    r->name = percent_decode(x->param[0], false, &r->arena);
    p->on_result = api_no_content_with_version;
    api_ask_catalogue(x, r, p);
}
