#include "api/access/seal.h"

#include "base/codec.h"
#include "catalogue/access/ticket_key.h"
#include "catalogue/access/tokens.h"

#include <sodium.h>

/* The nonce and the MAC are followed by these encrypted fields. */
enum {
    HEAD_BYTES = SEAL_NONCE_BYTES + crypto_secretbox_MACBYTES,
    AT_SESSION = 0,
    AT_EXPIRES = AT_SESSION + 8,
    AT_REV = AT_EXPIRES + 8,
    AT_HASH = AT_REV + 8,
    AT_DIGEST = AT_HASH + 1,
    AT_TEXT = AT_DIGEST + 32,
    BOX_MAX_BYTES = HEAD_BYTES + AT_TEXT + SEAL_TEXT_MAX_BYTES,
};
_Static_assert((int)CALLER_TEXT_BYTES <= (int)SEAL_TEXT_MAX_BYTES, "a caller is never truncated");

static bool derive_key(const struct view *v, enum seal_purpose purpose,
                       uint8_t key[crypto_secretbox_KEYBYTES])
{
    const uint8_t *cluster_key = view_ticket_key(v);
    const uint8_t label[] = {'s', 'e', 'a', 'l', (uint8_t)purpose};
    return cluster_key && crypto_auth_hmacsha256(key, label, sizeof label, cluster_key) == 0;
}

bool seal(const struct view *v, enum seal_purpose purpose, const struct sealed *value,
          const uint8_t nonce[SEAL_NONCE_BYTES], struct bytes *out)
{
    const struct caller_credential *c = &value->credential;
    uint8_t key[crypto_secretbox_KEYBYTES], box[BOX_MAX_BYTES], *plain = box + HEAD_BYTES;
    size_t n = strnlen(value->text, SEAL_TEXT_MAX_BYTES);
    if (!derive_key(v, purpose, key))
        return false;
    memcpy(box, nonce, SEAL_NONCE_BYTES);
    be64_put(plain + AT_SESSION, c->session);
    be64_put(plain + AT_EXPIRES, (uint64_t)c->expires_ms);
    be64_put(plain + AT_REV, c->rev);
    plain[AT_HASH] = (uint8_t)c->hash;
    memcpy(plain + AT_DIGEST, c->sha256, sizeof c->sha256);
    memcpy(plain + AT_TEXT, value->text, n);
    crypto_secretbox_detached(plain, box + SEAL_NONCE_BYTES, plain, AT_TEXT + n, nonce, key);
    base64url_add(out, slice_of(box, HEAD_BYTES + AT_TEXT + n));
    return true;
}

bool seal_open(const struct view *v, enum seal_purpose purpose, struct slice text, int64_t now_ms,
               struct sealed *out)
{
    uint8_t key[crypto_secretbox_KEYBYTES], box[BOX_MAX_BYTES], *plain = box + HEAD_BYTES;
    size_t n = 0;
    if (!base64url_get(text, box, sizeof box, &n) || n < HEAD_BYTES + AT_TEXT ||
        !derive_key(v, purpose, key) ||
        crypto_secretbox_open_detached(plain, plain, box + SEAL_NONCE_BYTES, n - HEAD_BYTES, box,
                                       key) != 0)
        return false;
    *out = (struct sealed){.credential = {.session = be64_get(plain + AT_SESSION),
                                          .expires_ms = (int64_t)be64_get(plain + AT_EXPIRES),
                                          .rev = be64_get(plain + AT_REV),
                                          .hash = plain[AT_HASH]}};
    memcpy(out->credential.sha256, plain + AT_DIGEST, sizeof out->credential.sha256);
    memcpy(out->text, plain + AT_TEXT, n - HEAD_BYTES - AT_TEXT);
    return now_ms < out->credential.expires_ms;
}

bool seal_caller(const struct view *v, enum seal_purpose purpose, const struct caller *c,
                 const uint8_t nonce[SEAL_NONCE_BYTES], struct bytes *out)
{
    struct sealed value = {.credential = c->credential};
    caller_write(c, value.text);
    return seal(v, purpose, &value, nonce, out);
}

bool seal_open_caller(const struct view *v, enum seal_purpose purpose, struct slice text,
                      int64_t now_ms, struct caller *out)
{
    struct sealed value;
    if (!seal_open(v, purpose, text, now_ms, &value) || !caller_read(slice_str(value.text), out))
        return false;
    out->credential = value.credential;
    return !view_caller_revoked(v, out) && now_ms < view_caller_expires_ms(v, out);
}

void seal_limit(const struct view *v, struct caller *c, int64_t now_ms, int64_t lifetime_ms)
{
    int64_t own_ms = view_caller_expires_ms(v, c), limit_ms = now_ms + lifetime_ms;
    c->credential.expires_ms = own_ms && own_ms < limit_ms ? own_ms : limit_ms;
}
