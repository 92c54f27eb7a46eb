/* Reads the cluster's own secrets for views and nodes, including during a rotation. */
#include "catalogue/access/secrets.h"

#include "base/codec.h"
#include "catalogue/access/ticket_key.h"
#include "catalogue/internal.h"

#include <sodium.h>

void secrets_token_digest(const uint8_t secret[SECRETS_BYTES], uint8_t out[SECRETS_BYTES])
{
    struct bytes text = {0};
    base64url_add(&text, slice_of(secret, SECRETS_BYTES));
    crypto_hash_sha256(out, text.p, text.n);
    explicit_bzero(text.p, text.n);
    bytes_free(&text);
}

static void view_admin_token(struct catalogue *c, struct view_secrets *out)
{
    struct row r;
    bool is_digest = meta_get(c, meta_name(META_KEY_ADMIN_DIGEST), &r);
    if ((!is_digest && !meta_get(c, SECRETS_TOKEN, &r)) ||
        r.cell[META_CONTENT].b.n != 2 * SECRETS_BYTES)
        return;
    const uint8_t *both = r.cell[META_CONTENT].b.p;
    out->token_set = true;
    out->has_node_keys = is_digest;
    if (is_digest)
        memcpy(out->token_sha256, both, SECRETS_BYTES);
    else
        secrets_token_digest(both, out->token_sha256);
    memcpy(out->token_before_sha256, both + SECRETS_BYTES, SECRETS_BYTES);
    out->token_before_until_ms = r.cell[META_NUMBER].i;
}

void secrets_view(struct catalogue *c, struct view_secrets *out)
{
    struct row r;
    *out = (struct view_secrets){0};
    view_admin_token(c, out);
    out->is_exposed = meta_number(c, meta_name(META_KEY_SESSION_SECRET), 0) != 0;
    if (meta_get(c, SECRETS_NEXT, &r))
        out->authority_step = (int)r.cell[META_NUMBER].i;
    if (meta_get(c, SECRETS_NEXT_ID, &r) && r.cell[META_CONTENT].b.n < sizeof out->authority_next)
        memcpy(out->authority_next, r.cell[META_CONTENT].b.p, r.cell[META_CONTENT].b.n);
}

void secrets_derive_proof_secret(struct slice authority_key_pem, uint8_t out[32])
{
    static const uint8_t purpose[crypto_auth_hmacsha256_KEYBYTES] = "tickets";
    crypto_auth_hmacsha256(out, authority_key_pem.p, authority_key_pem.n, purpose);
}

bool secrets_proof_secret(struct catalogue *c, uint8_t out[32])
{
    struct row r;
    if (!meta_get(c, "ca_key", &r) || r.cell[META_CONTENT].b.n == 0)
        return false;
    secrets_derive_proof_secret(r.cell[META_CONTENT].b, out);
    return true;
}

bool secrets_ticket_key(struct catalogue *c, uint8_t out[32])
{
    struct row r;
    uint8_t base[SECRETS_BYTES];
    if (!secrets_proof_secret(c, base))
        return false;
    if (meta_get(c, meta_name(META_KEY_SESSION_SECRET), &r) && r.cell[META_CONTENT].b.n > 0)
        crypto_auth_hmacsha256(out, r.cell[META_CONTENT].b.p, r.cell[META_CONTENT].b.n, base);
    else
        memcpy(out, base, sizeof base);
    explicit_bzero(base, sizeof base);
    return true;
}

const uint8_t *view_proof_secret(const struct view *v)
{
    return full_of(v)->has_ticket_key ? full_of(v)->proof_secret : NULL;
}

const uint8_t *view_ticket_key(const struct view *v)
{
    return full_of(v)->has_ticket_key ? full_of(v)->ticket_key : NULL;
}

bool catalogue_admin_secret(struct catalogue *c, uint8_t out[32])
{
    struct row r;
    bool found = meta_get(c, SECRETS_TOKEN, &r) && r.cell[META_CONTENT].b.n >= SECRETS_BYTES;
    if (found)
        memcpy(out, r.cell[META_CONTENT].b.p, SECRETS_BYTES);
    arena_reset(&c->scratch);
    return found;
}

bool catalogue_trusted(struct catalogue *c, struct bytes *certs_pem)
{
    struct row now, next;
    bytes_clear(certs_pem);
    bool found = meta_get(c, "ca_cert", &now);
    if (found)
        bytes_add_slice(certs_pem, now.cell[META_CONTENT].b);
    if (found && meta_get(c, SECRETS_NEXT, &next))
        bytes_add_slice(certs_pem, next.cell[META_CONTENT].b);
    arena_reset(&c->scratch);
    return found;
}

bool catalogue_authority(struct catalogue *c, struct bytes *cert_pem, struct bytes *key_pem)
{
    struct row cert, key;
    bytes_clear(cert_pem);
    bytes_clear(key_pem);
    bool next = meta_number(c, SECRETS_NEXT, 0) >= AUTHORITY_SIGNS;
    bool found = meta_get(c, next ? SECRETS_NEXT : "ca_cert", &cert) &&
                 meta_get(c, next ? SECRETS_NEXT_KEY : "ca_key", &key);
    if (found) {
        bytes_add_slice(cert_pem, cert.cell[META_CONTENT].b);
        bytes_add_slice(key_pem, key.cell[META_CONTENT].b);
    }
    arena_reset(&c->scratch);
    return found;
}
