#include "webhook/signature.h"

#include "base/codec.h"

#include <inttypes.h>
#include <sodium.h>

void webhook_signer_init(struct webhook_signer *s, const struct view_webhook *w)
{
    uint8_t public_key[crypto_sign_PUBLICKEYBYTES];
    *s = (struct webhook_signer){.set = {{.keys = w->keys}, {.keys = w->old_keys}},
                                 .old_until_ms = w->old_until_ms};
    for (size_t i = 0; i < 2; i++)
        crypto_sign_seed_keypair(public_key, s->set[i].private_key, s->set[i].keys.seed);
}

struct slice webhook_sign(const struct webhook_signer *s, const char *id, int64_t time_ms,
                          struct slice body, struct bytes *text, struct bytes *fields)
{
    bytes_clear(text);
    bytes_printf(text, "%s.%" PRId64 ".", id, time_ms / 1000);
    bytes_add_slice(text, body);
    bytes_printf(fields,
                 "webhook-id: %s\r\nwebhook-timestamp: %" PRId64 "\r\nwebhook-signature:", id,
                 time_ms / 1000);
    for (size_t i = 0; i < (time_ms < s->old_until_ms ? 2U : 1U); i++) {
        uint8_t mac[crypto_auth_hmacsha256_BYTES], signature[crypto_sign_BYTES];
        crypto_auth_hmacsha256_state hmac;
        crypto_auth_hmacsha256_init(&hmac, s->set[i].keys.secret, s->set[i].keys.secret_n);
        crypto_auth_hmacsha256_update(&hmac, text->p, text->n);
        crypto_auth_hmacsha256_final(&hmac, mac);
        crypto_sign_detached(signature, NULL, text->p, text->n, s->set[i].private_key);
        bytes_add_str(fields, " v1,");
        base64_add(fields, slice_of(mac, sizeof mac));
        bytes_add_str(fields, " v1a,");
        base64_add(fields, slice_of(signature, sizeof signature));
    }
    bytes_add_str(fields, "\r\n");
    return slice_of(text->p + text->n - body.n, body.n);
}
