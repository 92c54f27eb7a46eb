#include "sasl/client.h"

#include "base/base64.h"
#include "base/codec.h"
#include "sasl/exchange.h"
#include "sasl/salted.h"

#include <openssl/crypto.h>

void sasl_client_begin(struct sasl_client *c, struct sasl_credential *credential,
                       struct slice nonce, struct bytes *out)
{
    *c = (struct sasl_client){.credential = credential};
    if (credential->mechanism == SASL_OAUTHBEARER) {
        bytes_add_str(out, "n,,\1auth=Bearer ");
        bytes_add_slice(out, credential->password);
        bytes_add_u8(out, 1);
        bytes_add_slice(out, credential->extensions);
        bytes_add_u8(out, 1);
        return;
    }
    if (credential->mechanism == SASL_PLAIN) {
        bytes_add_u8(out, 0);
        bytes_add_slice(out, credential->user);
        bytes_add_u8(out, 0);
        bytes_add_slice(out, credential->password);
        return;
    }
    bytes_add_str(&c->auth, "n=");
    for (size_t i = 0; i < credential->user.n; i++) {
        uint8_t byte = credential->user.p[i];
        if (byte == ',' || byte == '=')
            bytes_printf(&c->auth, "=%02X", byte);
        else
            bytes_add_u8(&c->auth, byte);
    }
    bytes_add_str(&c->auth, ",r=");
    c->nonce_at = c->auth.n;
    bytes_add_slice(&c->auth, nonce);
    bytes_add_str(out, "n,,");
    bytes_add_slice(out, bytes_slice(&c->auth));
}

static enum sasl_next fail(struct sasl_client *c, const char *why)
{
    c->why = why;
    return SASL_FAILED;
}

static void derive_keys(struct sasl_credential *c, struct slice salt, int32_t iterations)
{
    struct scram_keys *keys = &c->keys;
    if (keys->iterations == iterations && slice_eq(salt, slice_of(keys->salt, keys->salt_n)))
        return;
    *keys = (struct scram_keys){.hash = c->mechanism == SASL_SCRAM_SHA_512 ? SCRAM_SHA_512
                                                                           : SCRAM_SHA_256,
                                .iterations = iterations,
                                .salt_n = salt.n};
    memcpy(keys->salt, salt.p, salt.n);
    uint8_t bytes[SCRAM_KEY_MAX];
    salted_password(keys, c->password, bytes);
    struct slice salted = slice_of(bytes, scram_key_bytes(keys->hash));
    (void)scram_keys_of_salted(keys, salted);
    scram_hmac(keys->hash, salted, SLICE_LIT("Client Key"), c->client_key);
    OPENSSL_cleanse(bytes, sizeof bytes);
}

static void add_proof(struct sasl_client *c, struct bytes *out)
{
    const struct scram_keys *keys = &c->credential->keys;
    size_t n = scram_key_bytes(keys->hash);
    uint8_t mac[SCRAM_KEY_MAX];
    scram_hmac(keys->hash, slice_of(keys->stored_key, n), bytes_slice(&c->auth), mac);
    for (size_t i = 0; i < n; i++)
        mac[i] ^= c->credential->client_key[i];
    bytes_add_str(out, ",p=");
    base64_add_secret(out, slice_of(mac, n));
    scram_hmac(keys->hash, slice_of(keys->server_key, n), bytes_slice(&c->auth), mac);
    base64_add_secret(&c->signature, slice_of(mac, n));
}

static enum sasl_next take_challenge(struct sasl_client *c, struct slice message, struct bytes *out)
{
    struct slice rest = message, nonce, encoded_salt, count;
    struct slice own = slice_from(bytes_slice(&c->auth), c->nonce_at);
    if (!scram_attribute(scram_take_part(&rest), 'r', &nonce) ||
        !scram_attribute(scram_take_part(&rest), 's', &encoded_salt) ||
        !scram_attribute(scram_take_part(&rest), 'i', &count))
        return fail(c, "the server's first SCRAM message is not valid");
    if (!slice_starts(nonce, own) || nonce.n == own.n)
        return fail(c, "the server's nonce does not extend the client's");
    int64_t iterations = slice_to_int(count, SCRAM_ITERATIONS_MAX);
    if (iterations < SCRAM_ITERATIONS_MIN)
        return fail(c, "the user's SCRAM credential must have 4096 to 16384 iterations");
    struct bytes salt = {0};
    bool has_salt =
        base64_get_secret(encoded_salt, &salt) && salt.n > 0 && salt.n <= SCRAM_SALT_MAX;
    if (has_salt)
        derive_keys(c->credential, bytes_slice(&salt), (int32_t)iterations);
    bytes_free(&salt);
    if (!has_salt)
        return fail(c, "the server's salt is not valid");
    bytes_add_u8(&c->auth, ',');
    bytes_add_slice(&c->auth, message);
    bytes_add_u8(&c->auth, ',');
    size_t final_at = c->auth.n;
    bytes_add_str(&c->auth, "c=biws,r="); /* the header "n,," in base64 */
    bytes_add_slice(&c->auth, nonce);
    bytes_add_slice(out, slice_from(bytes_slice(&c->auth), final_at));
    add_proof(c, out);
    return SASL_ANSWER;
}

/* A server that rejects the token sends the reason, and fails the login after the client has
 * acknowledged that (RFC 7628 section 3.2.3). */
static enum sasl_next take_verdict(struct sasl_client *c, struct slice message, struct bytes *out)
{
    if (c->auth.n > 0)
        return fail(c, "the server has rejected the token");
    if (message.n == 0)
        return SASL_DONE;
    bytes_add_slice(&c->auth, message);
    bytes_add_u8(out, 1);
    return SASL_ANSWER;
}

enum sasl_next sasl_client_take(struct sasl_client *c, struct slice message, struct bytes *out)
{
    if (c->credential->mechanism == SASL_OAUTHBEARER)
        return take_verdict(c, message, out);
    if (c->credential->mechanism == SASL_PLAIN)
        return SASL_DONE;
    if (message.n == 0 || message.n > SASL_SCRAM_MAX)
        return fail(c, "the server's SCRAM message is empty or too long");
    if (slice_starts(message, SLICE_LIT("e=")))
        return fail(c, SASL_WRONG);
    if (c->signature.n == 0)
        return take_challenge(c, message, out);
    struct slice signature;
    if (!scram_attribute(scram_take_part(&message), 'v', &signature) ||
        signature.n != c->signature.n ||
        CRYPTO_memcmp(signature.p, c->signature.p, signature.n) != 0)
        return fail(c, "the server has not proved that it knows the password");
    return SASL_DONE;
}

void sasl_client_end(struct sasl_client *c)
{
    bytes_free(&c->auth);
    bytes_free(&c->signature);
}
