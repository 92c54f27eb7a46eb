/* Producers' public keys as a JWK Set (RFC 7517, RFC 8037), for signature verifiers. */
#include "api/internal.h"

#include "base/codec.h"
#include "catalogue/proofs/retired_keys.h"

#include <openssl/sha.h>

/* Computes the ETag from the response body, which also changes with time. Drops the body if the
 * client already has it. */
static void tag_answer(struct api_ctx *x)
{
    uint8_t digest[SHA256_DIGEST_LENGTH];
    struct bytes tag = {0};
    SHA256(x->resp->body.p, x->resp->body.n, digest);
    bytes_add_u8(&tag, '"');
    base64url_add(&tag, slice_of(digest, sizeof digest));
    bytes_add_u8(&tag, '"');
    api_field(x, "ETag", "%s", bytes_cstr(&tag));
    if (api_client_has(x, bytes_cstr(&tag))) {
        x->resp->status = 304;
        bytes_clear(&x->resp->body);
    }
    bytes_free(&tag);
}

static bool is_good(const struct producer_key *k, int64_t now_ms)
{
    return k->state != KEY_REVOKED && k->not_before_ms <= now_ms &&
           (!k->not_after_ms || now_ms < k->not_after_ms);
}

static void put_key(struct json_writer *w, struct slice producer, const struct producer_key *k)
{
    struct bytes text = {0};
    json_begin_object(w);
    json_member_cstr(w, "kty", "OKP");
    json_member_cstr(w, "crv", "Ed25519");
    json_member_cstr(w, "alg", "EdDSA");
    json_member_cstr(w, "use", "sig");
    bytes_printf(&text, "%.*s/%.*s", SLICE_FMT(producer), SLICE_FMT(k->id));
    json_member_text(w, "kid", bytes_slice(&text));
    bytes_clear(&text);
    base64url_add(&text, slice_of(k->public_key, sizeof k->public_key));
    json_member_text(w, "x", bytes_slice(&text));
    if (k->not_before_ms)
        json_member_time(w, "not_before", k->not_before_ms);
    if (k->not_after_ms)
        json_member_time(w, "not_after", k->not_after_ms);
    if (k->revoked_at_ms)
        json_member_time(w, "revoked_at", k->revoked_at_ms);
    json_end_object(w);
    bytes_free(&text);
}

void api_get_jwks(struct api_ctx *x)
{
    struct slice only = api_query(x, "producer");
    bool history = slice_eq_str(api_query(x, "history"), "true");
    struct json_writer w;
    api_json(x, 200, &w);
    json_begin_object(&w);
    json_name(&w, "keys");
    json_begin_array(&w);
    for (size_t i = 0; i < x->view->documents_n; i++) {
        const struct view_document *d = view_document_at(x->view, i);
        if (d->kind != DOCUMENT_PRODUCER || (only.p && !slice_eq(only, d->name)))
            continue;
        const struct producer *p = &d->document->producer;
        for (size_t k = 0; k < p->keys_n; k++)
            if (history || is_good(&p->key[k], x->call->now_ms))
                put_key(&w, p->name, &p->key[k]);
    }
    size_t from = 0, n = history ? view_retired_keys_of(x->view, only, &from) : 0;
    for (size_t i = from; i < from + n; i++) {
        const struct view_key *k = view_retired_key_at(x->view, i);
        struct producer_key key = *k->key;
        key.not_after_ms = view_key_end_ms(k->producer, k->key, x->call->now_ms);
        put_key(&w, k->producer->name, &key);
    }
    json_end_array(&w);
    json_end_object(&w);
    tag_answer(x);
}
