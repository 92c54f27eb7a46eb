#include "webhook/signature.h"

#include "base/check.h"
#include "base/codec.h"

#include <inttypes.h>
#include <openssl/core_names.h>
#include <openssl/evp.h>
#include <openssl/sha.h>
#include <sodium.h>

enum { FIELDS_BYTES = 256 }; /* enough for one set of keys */
enum { LONG_TEXT_BYTES = 64 << 10 };

void webhook_scratch_free(struct webhook_scratch *scratch)
{
    bytes_free(&scratch->text);
    EVP_MAC_CTX_free(scratch->hmac);
    scratch->hmac = NULL;
}

/* Unlike libsodium, OpenSSL uses the processor's SHA instructions. Creating its context takes
 * longer than an HMAC of 1 KB. */
static EVP_MAC_CTX *hmac_new(void)
{
    char digest[] = "SHA256";
    const OSSL_PARAM params[] = {
        OSSL_PARAM_utf8_string(OSSL_MAC_PARAM_DIGEST, digest, sizeof digest - 1), OSSL_PARAM_END};
    EVP_MAC *mac = EVP_MAC_fetch(NULL, "HMAC", NULL);
    EVP_MAC_CTX *context = mac != NULL ? EVP_MAC_CTX_new(mac) : NULL;
    bool ok = context != NULL && EVP_MAC_CTX_set_params(context, params) == 1;
    ASSERT(ok);
    EVP_MAC_free(mac);
    return context;
}

static void hmac_of_text(struct webhook_scratch *scratch, const struct webhook_keys *keys,
                         uint8_t out[SHA256_DIGEST_LENGTH])
{
    size_t n;
    if (scratch->hmac == NULL)
        scratch->hmac = hmac_new();
    bool ok = EVP_MAC_init(scratch->hmac, keys->secret, keys->secret_n, NULL) == 1 &&
              EVP_MAC_update(scratch->hmac, scratch->text.p, scratch->text.n) == 1 &&
              EVP_MAC_final(scratch->hmac, out, &n, SHA256_DIGEST_LENGTH) == 1;
    ASSERT(ok);
}

/* Ed25519 hashes the text twice. OpenSSL does that faster than libsodium, but is slower at the
 * rest. Signatures are deterministic, so both give the same one. */
static void sign_text(const struct bytes *text, const uint8_t key[crypto_sign_SECRETKEYBYTES],
                      uint8_t out[crypto_sign_BYTES])
{
    if (text->n < LONG_TEXT_BYTES) {
        crypto_sign_detached(out, NULL, text->p, text->n, key);
        return;
    }
    size_t n = crypto_sign_BYTES;
    EVP_PKEY *own =
        EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, NULL, key, crypto_sign_SEEDBYTES);
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    if (!own || !context || EVP_DigestSignInit(context, NULL, NULL, NULL, own) != 1 ||
        EVP_DigestSign(context, out, &n, text->p, text->n) != 1) /* a provider may lack it */
        crypto_sign_detached(out, NULL, text->p, text->n, key);
    EVP_MD_CTX_free(context);
    EVP_PKEY_free(own);
}

void webhook_signer_init(struct webhook_signer *s, const struct view_webhook *w)
{
    uint8_t public_key[crypto_sign_PUBLICKEYBYTES];
    *s = (struct webhook_signer){.set = {{.keys = w->keys, .until_ms = INT64_MAX},
                                         {.keys = w->old_keys, .until_ms = w->old_until_ms}},
                                 .sets_n = 2 + w->older_n,
                                 .rev = w->rev};
    for (size_t i = 0; i < w->older_n; i++) {
        s->set[2 + i].keys = w->older[i].keys;
        s->set[2 + i].until_ms = w->older[i].until_ms;
    }
    for (size_t i = 0; i < s->sets_n; i++)
        crypto_sign_seed_keypair(public_key, s->set[i].private_key, s->set[i].keys.seed);
}

static size_t key_sets_at(const struct webhook_signer *s, int64_t time_ms)
{
    size_t n = 0;
    for (size_t i = 0; i < s->sets_n; i++)
        n += time_ms < s->set[i].until_ms;
    return n;
}

void webhook_sign(const struct webhook_signer *s, const struct webhook_message *m, int64_t time_ms,
                  struct webhook_scratch *scratch, struct webhook_signature *out)
{
    struct bytes *text = &scratch->text, *fields = &out->fields;
    out->time_ms = time_ms;
    out->keys_rev = s->rev;
    bytes_clear(text);
    bytes_printf(text, "%s.%" PRId64 ".", m->id, time_ms / 1000);
    bytes_add_slice(text, bytes_slice(&m->body));
    bytes_clear(fields);
    bytes_reserve(fields, FIELDS_BYTES);
    bytes_printf(fields,
                 "webhook-id: %s\r\nwebhook-timestamp: %" PRId64 "\r\nwebhook-signature:", m->id,
                 time_ms / 1000);
    for (size_t i = 0; i < s->sets_n; i++) {
        if (time_ms >= s->set[i].until_ms)
            continue;
        uint8_t mac[SHA256_DIGEST_LENGTH], signature[crypto_sign_BYTES];
        hmac_of_text(scratch, &s->set[i].keys, mac);
        sign_text(text, s->set[i].private_key, signature);
        bytes_add_str(fields, " v1,");
        base64_add(fields, slice_of(mac, sizeof mac));
        bytes_add_str(fields, " v1a,");
        base64_add(fields, slice_of(signature, sizeof signature));
    }
    bytes_add_str(fields, "\r\n");
}

bool webhook_signature_is_current(const struct webhook_signature *signature,
                                  const struct webhook_signer *s, int64_t time_ms)
{
    int64_t age_ms = time_ms - signature->time_ms;
    return signature->keys_rev == s->rev && age_ms >= 0 && age_ms <= WEBHOOK_SIGNATURE_AGE_MAX_MS &&
           key_sets_at(s, signature->time_ms) == key_sets_at(s, time_ms);
}
