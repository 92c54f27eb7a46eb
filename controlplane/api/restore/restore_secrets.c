/* Each secret is encrypted under a key that is derived from the caller's key and from the secret's
 * recipient. No response has it in clear, and a document that has since been given another
 * recipient cannot get it from an older backup. */
#include "api/restore/restore_secrets.h"

#include "api/internal.h"
#include "base/codec.h"
#include "base/json_write.h"
#include "catalogue/restore/saved_secrets.h"

#include <sodium.h>

enum {
    SECRETS_KEY_BYTES = crypto_secretbox_KEYBYTES,
    SECRETS_NONCE_BYTES = crypto_secretbox_NONCEBYTES,
    SECRETS_OVERHEAD_BYTES = SECRETS_NONCE_BYTES + crypto_secretbox_MACBYTES,
    SECRETS_SEALED_MAX_BYTES = 64 << 10,
};

/* Parses a body with the first `members_n` members. Returns false after responding. */
static bool take_secrets_key(struct api_ctx *x, struct json_doc *doc, size_t members_n,
                             uint8_t key[SECRETS_KEY_BYTES])
{
    static const char *const members[] = {"key", "name", "sealed"};
    size_t n = 0;
    if (!caller_is_root(&x->caller)) {
        api_problem(x, 403, "access.denied", "only the admin token may save or restore secrets");
        return false;
    }
    if (!api_body(x, doc) || !api_known_members(x, doc, 0, members, members_n))
        return false;
    uint32_t i = json_get(doc, 0, "key");
    if (json_type(doc, i) == JSON_STRING && hex_get(json_raw(doc, i), key, SECRETS_KEY_BYTES, &n) &&
        n == SECRETS_KEY_BYTES)
        return true;
    api_problem(x, 422, "value.invalid", "key must be 64 hexadecimal digits");
    return false;
}

static void derive_secret_key(struct secret_place s, const uint8_t *key,
                              uint8_t out[SECRETS_KEY_BYTES])
{
    struct bytes recipient = {0};
    saved_secret_describe(s, &recipient);
    crypto_generichash(out, SECRETS_KEY_BYTES, recipient.p, recipient.n, key, SECRETS_KEY_BYTES);
    bytes_free(&recipient);
}

/* Returns whether the place has a secret. */
static bool put_sealed_secret(struct api_ctx *x, struct json_writer *w, struct secret_place s,
                              const uint8_t *key)
{
    struct slice content = saved_secret_content(x->view, s, x->arena);
    uint8_t own_key[SECRETS_KEY_BYTES];
    if (content.n == 0)
        return false;
    uint8_t *sealed = arena_alloc(x->arena, SECRETS_OVERHEAD_BYTES + content.n);
    derive_secret_key(s, key, own_key);
    crypto_generichash(sealed, SECRETS_NONCE_BYTES, x->call->random, sizeof x->call->random, NULL,
                       0);
    crypto_secretbox_easy(sealed + SECRETS_NONCE_BYTES, content.p, content.n, sealed, own_key);
    explicit_bzero(own_key, sizeof own_key);
    json_begin_object(w);
    json_member_cstr(w, "name", saved_secret_name(s, x->arena));
    json_member_hex(w, "sealed", sealed, SECRETS_OVERHEAD_BYTES + content.n);
    json_end_object(w);
    return true;
}

static void respond_secrets(struct api_ctx *x, struct slice json)
{
    struct json_writer w;
    api_json(x, 200, &w);
    json_put_raw(&w, json);
}

static void respond_restored(struct api_ctx *x, bool is_restored)
{
    respond_secrets(x, slice_str(is_restored ? "{\"restored\":true}" : "{\"restored\":false}"));
}

static void on_secrets_result(struct api_ctx *x, struct api_pending *p, const struct result *r)
{
    if (r->code)
        api_problem_result(x, r);
    else if (p->item.n)
        respond_secrets(x, p->item);
    else
        respond_restored(x, r->changed);
}

/* Restores the secret `name`. If that is empty, responds with `exported` after an audit entry. */
static void submit_secrets(struct api_ctx *x, struct slice name, struct slice content,
                           struct slice exported)
{
    struct request *r = api_request_new(x, REQUEST_RESTORE);
    struct api_pending *p = api_pending_new(x);
    r->idempotency_key = SLICE_NULL; /* a repeated key would give the secrets without an entry */
    r->call = SLICE_NULL;
    r->restore.backup_id = arena_copy(&r->arena, name);
    r->restore.step = RESTORE_STEP_SECRET;
    r->restore.units = arena_copy(&r->arena, content);
    p->item = arena_copy(&p->arena, exported);
    p->on_result = on_secrets_result;
    api_ask_catalogue(x, r, p);
}

void api_export_secrets(struct api_ctx *x)
{
    uint8_t key[SECRETS_KEY_BYTES];
    struct json_doc doc = {0};
    struct bytes text = {0};
    struct json_writer w;
    struct secret_place s;
    bool has_any = false;
    if (take_secrets_key(x, &doc, 1, key)) {
        json_writer_init(&w, &text);
        json_begin_object(&w);
        json_member_text(&w, "cluster_id", x->view->cluster_id);
        json_member_int(&w, "version", (int64_t)x->view->version);
        if (x->view->secrets.has_node_keys)
            json_member_hex(&w, "admin_token_sha256", x->view->secrets.token_sha256,
                            sizeof x->view->secrets.token_sha256);
        json_name(&w, "items");
        json_begin_array(&w);
        for (size_t cursor = 0; saved_secret_next(x->view, &cursor, &s);)
            has_any |= put_sealed_secret(x, &w, s, key);
        json_end_array(&w);
        json_end_object(&w);
        if (has_any)
            submit_secrets(x, SLICE_NULL, SLICE_NULL, bytes_slice(&text));
        else
            respond_secrets(x, bytes_slice(&text));
    }
    explicit_bzero(key, sizeof key);
    bytes_free(&text);
    json_free(&doc);
}

static void import_sealed_secret(struct api_ctx *x, struct slice name, struct slice sealed,
                                 const uint8_t *key)
{
    struct secret_place s;
    uint8_t own_key[SECRETS_KEY_BYTES];
    if (!saved_secret_find(x->view, name, &s) || saved_secret_content(x->view, s, x->arena).n > 0) {
        respond_restored(x, false);
        return;
    }
    size_t n = sealed.n - SECRETS_OVERHEAD_BYTES;
    uint8_t *content = arena_alloc(x->arena, n);
    derive_secret_key(s, key, own_key);
    if (crypto_secretbox_open_easy(content, sealed.p + SECRETS_NONCE_BYTES,
                                   sealed.n - SECRETS_NONCE_BYTES, sealed.p, own_key) != 0)
        api_problem(x, 409, "secret.other-recipient",
                    "it was saved for another team or address than the document now has");
    else
        submit_secrets(x, name, slice_of(content, n), SLICE_NULL);
    explicit_bzero(content, n);
    explicit_bzero(own_key, sizeof own_key);
}

void api_import_secret(struct api_ctx *x)
{
    uint8_t key[SECRETS_KEY_BYTES];
    struct json_doc doc = {0};
    if (take_secrets_key(x, &doc, 3, key)) {
        uint32_t name = json_get(&doc, 0, "name"), hex = json_get(&doc, 0, "sealed");
        uint8_t *sealed = arena_alloc(x->arena, SECRETS_SEALED_MAX_BYTES);
        size_t n = 0;
        if (json_type(&doc, name) != JSON_STRING || json_type(&doc, hex) != JSON_STRING ||
            !hex_get(json_raw(&doc, hex), sealed, SECRETS_SEALED_MAX_BYTES, &n) ||
            n <= SECRETS_OVERHEAD_BYTES)
            api_problem(x, 422, "value.invalid", "name and sealed must be those of an export");
        else
            import_sealed_secret(x, json_string(&doc, name, x->arena), slice_of(sealed, n), key);
    }
    explicit_bzero(key, sizeof key);
    json_free(&doc);
}

/* The body is optional, and an invalid one counts as none. */
struct slice api_saved_secrets_version(struct api_ctx *x)
{
    struct json_doc doc = {0};
    struct slice version = SLICE_NULL;
    if (x->call->body.n > 0 && json_parse(&doc, x->call->body, NULL, NULL) == 0 &&
        json_type(&doc, 0) == JSON_OBJECT) {
        uint32_t i = json_get(&doc, 0, "secrets_version");
        if (json_type(&doc, i) == JSON_NUMBER &&
            json_string_is(&doc, json_get(&doc, 0, "cluster_id"), x->view->cluster_id))
            version = arena_copy(x->arena, json_raw(&doc, i));
    }
    json_free(&doc);
    return version;
}
