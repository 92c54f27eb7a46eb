/* The secret is encrypted under the caller's key, so that no response, and nothing that records
 * responses, has it. It confirms guesses in all topics, so only the admin token may move it. */
#include "api/internal.h"
#include "base/codec.h"
#include "catalogue/masks/pseudonym_secret.h"

#include <sodium.h>

enum {
    SEALED_NONCE_BYTES = crypto_secretbox_NONCEBYTES,
    SEALED_SECRET_BYTES = SEALED_NONCE_BYTES + crypto_secretbox_MACBYTES + PSEUDONYM_SECRET_BYTES,
};

struct sealing {
    uint8_t key[crypto_secretbox_KEYBYTES];
    uint8_t sealed[SEALED_SECRET_BYTES]; /* the nonce, and then the box */
};

static bool take_hex_member(struct api_ctx *x, const struct json_doc *doc, const char *name,
                            uint8_t *out, size_t size)
{
    uint32_t i = json_get(doc, 0, name);
    size_t n = 0;
    if (json_type(doc, i) == JSON_STRING && hex_get(json_raw(doc, i), out, size, &n) && n == size)
        return true;
    api_problem(x, 422, "value.invalid", "%s must be %zu hexadecimal digits", name, 2 * size);
    return false;
}

/* Returns false after responding. */
static bool take_sealing(struct api_ctx *x, bool has_secret, struct sealing *out)
{
    static const char *const members[] = {"key", "sealed"};
    struct json_doc doc = {0};
    if (!caller_is_root(&x->caller)) {
        api_problem(x, 403, "access.denied",
                    "only the admin token may save or restore the secret of pseudonyms");
        return false;
    }
    bool is_taken =
        api_body(x, &doc) && api_known_members(x, &doc, 0, members, 1 + has_secret) &&
        take_hex_member(x, &doc, "key", out->key, sizeof out->key) &&
        (!has_secret || take_hex_member(x, &doc, "sealed", out->sealed, sizeof out->sealed));
    json_free(&doc);
    return is_taken;
}

/* `sealed` is empty if the cluster has no secret. */
static void respond_sealed(struct api_ctx *x, struct slice sealed)
{
    struct json_writer w;
    struct bytes hex = {0};
    hex_add(&hex, sealed);
    api_json(x, 200, &w);
    json_begin_object(&w);
    json_member_text(&w, "sealed", bytes_slice(&hex));
    json_end_object(&w);
    bytes_free(&hex);
}

static void on_secret_result(struct api_ctx *x, struct api_pending *p, const struct result *r)
{
    if (r->code)
        api_problem_result(x, r);
    else if (p->item.n)
        respond_sealed(x, p->item);
    else
        x->resp->status = 204;
}

static void submit_secret(struct api_ctx *x, struct slice secret, struct slice sealed)
{
    struct request *r = api_request_new(x, REQUEST_PSEUDONYM_SECRET);
    struct api_pending *p = api_pending_new(x);
    r->idempotency_key = SLICE_NULL; /* a repeated key would give the secret without an entry */
    r->call = SLICE_NULL;
    r->admin_token.secrets = arena_copy(&r->arena, secret);
    api_take_accept(x, r);
    p->item = arena_copy(&p->arena, sealed);
    p->on_result = on_secret_result;
    api_ask_catalogue(x, r, p);
}

void api_export_pseudonym_secret(struct api_ctx *x)
{
    const uint8_t *secret = view_pseudonym_secret(x->view);
    struct sealing s;
    if (!take_sealing(x, false, &s))
        return;
    if (!secret) {
        respond_sealed(x, SLICE_NULL);
        return;
    }
    crypto_generichash(s.sealed, SEALED_NONCE_BYTES, x->call->random, sizeof x->call->random, NULL,
                       0);
    crypto_secretbox_easy(s.sealed + SEALED_NONCE_BYTES, secret, PSEUDONYM_SECRET_BYTES, s.sealed,
                          s.key);
    submit_secret(x, SLICE_NULL, slice_of(s.sealed, sizeof s.sealed));
    explicit_bzero(&s, sizeof s);
}

void api_import_pseudonym_secret(struct api_ctx *x)
{
    uint8_t secret[PSEUDONYM_SECRET_BYTES];
    const uint8_t *own = view_pseudonym_secret(x->view);
    struct sealing s;
    if (!take_sealing(x, true, &s))
        return;
    if (crypto_secretbox_open_easy(secret, s.sealed + SEALED_NONCE_BYTES,
                                   sizeof s.sealed - SEALED_NONCE_BYTES, s.sealed, s.key) != 0)
        api_problem(x, 422, "value.invalid", "the key does not decrypt the secret");
    else if (own && crypto_verify_16(own, secret) == 0)
        x->resp->status = 204; /* also while a restore is open */
    else
        submit_secret(x, slice_of(secret, sizeof secret), SLICE_NULL);
    explicit_bzero(secret, sizeof secret);
    explicit_bzero(&s, sizeof s);
}
