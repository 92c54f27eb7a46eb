/* SCRAM's messages (RFC 5802 section 7), without channel binding. */
#include "sasl/exchange.h"

#include "base/base64.h"
#include "base/check.h"
#include "base/codec.h"

#include <openssl/crypto.h>

/* Returns the text before the next comma, and consumes both. */
struct slice scram_take_part(struct slice *rest)
{
    const uint8_t *comma = rest->n ? memchr(rest->p, ',', rest->n) : NULL;
    struct slice part = slice_of(rest->p, comma ? (size_t)(comma - rest->p) : rest->n);
    size_t gone = part.n + (comma != NULL);
    *rest = slice_of(rest->p + gone, rest->n - gone);
    return part;
}

/* "x=VALUE" -> VALUE. */
bool scram_attribute(struct slice part, char name, struct slice *value)
{
    if (part.n < 2 || part.p[0] != (uint8_t)name || part.p[1] != '=')
        return false;
    *value = slice_of(part.p + 2, part.n - 2);
    return true;
}

bool sasl_gs2(struct slice message, struct slice *authzid, struct slice *rest)
{
    struct slice left = message;
    /* "y": the client supports channel binding but sees that this server does not (RFC 5802, 6). */
    struct slice flag = scram_take_part(&left);
    if ((!slice_eq_str(flag, "n") && !slice_eq_str(flag, "y")) || left.n == 0)
        return false;
    const uint8_t *comma = memchr(left.p, ',', left.n);
    if (!comma)
        return false;
    struct slice who = scram_take_part(&left);
    *authzid = slice_of(left.p, 0);
    if (who.n && !scram_attribute(who, 'a', authzid))
        return false;
    *rest = left;
    return true;
}

/* "=2C" and "=3D" encode a comma and an equals sign. No other escape is valid (RFC 5802, 5.1). */
static bool set_user(struct sasl *s, struct slice escaped)
{
    uint8_t name[SASL_USER_MAX];
    size_t n = 0;
    for (size_t i = 0; i < escaped.n; i++) {
        uint8_t c = escaped.p[i];
        if (c == '=') {
            struct slice code = slice_of(escaped.p + i, escaped.n - i < 3 ? 0 : 3);
            if (!slice_eq_str(code, "=2C") && !slice_eq_str(code, "=3D"))
                return false;
            c = code.p[1] == '2' ? ',' : '=';
            i += 2;
        }
        if (n == sizeof name)
            return false;
        name[n++] = c;
    }
    return sasl_set_user(s, slice_of(name, n));
}

static bool nonce_ok(struct slice nonce)
{
    for (size_t i = 0; i < nonce.n; i++)
        if (nonce.p[i] < 0x21 || nonce.p[i] > 0x7e)
            return false;
    return nonce.n > 0;
}

enum sasl_next scram_first(struct sasl *s, struct slice message)
{
    struct slice asked, bare, user, nonce;
    if (message.n > SASL_SCRAM_MAX)
        return sasl_fail(s, "the client's message is too long for SCRAM");
    if (!sasl_gs2(message, &asked, &bare))
        return sasl_fail(s,
                         message.n && message.p[0] == 'p'
                             ? "channel binding is not supported: use the mechanism without -PLUS"
                             : "this is not a valid SCRAM client-first message");
    struct slice rest = bare, part = scram_take_part(&rest);
    if (!scram_attribute(part, 'n', &user) ||
        !scram_attribute(scram_take_part(&rest), 'r', &nonce) ||
        !nonce_ok(nonce)) /* also rejects "m=", a mandatory extension */
        return sasl_fail(s, "this is not a valid SCRAM client-first message");
    if (!set_user(s, user))
        return sasl_fail(
            s, "a user name must have 1 to 127 bytes of UTF-8, without control characters");
    if (asked.n && !slice_eq(asked, user))
        return sasl_fail(s, SASL_OTHER_USER);
    bytes_clear(&s->auth);
    bytes_add_slice(&s->auth, slice_of(message.p, message.n - bare.n));
    s->header_n = s->auth.n;
    bytes_add_slice(&s->auth, bare);
    s->challenge_at = s->auth.n + 1;
    bytes_add_str(&s->auth, ",r=");
    bytes_add_slice(&s->auth, nonce);
    s->step = STEP_LOOK_UP;
    return SASL_LOOK_UP;
}

enum sasl_next sasl_found(struct sasl *s, const struct scram_keys *keys, bool known,
                          struct slice nonce, struct bytes *out)
{
    ASSERT(s->step == STEP_LOOK_UP && nonce.n >= 16 && nonce.n <= SASL_NONCE_MAX &&
           nonce_ok(nonce));
    s->keys = *keys;
    s->known = known;
    s->nonce_at = s->auth.n;
    s->nonce_n = nonce.n;
    bytes_add_slice(&s->auth, nonce);
    bytes_add_str(&s->auth, ",s=");
    base64_add_secret(&s->auth, slice_of(keys->salt, keys->salt_n));
    bytes_printf(&s->auth, ",i=%d", (int)keys->iterations);
    bytes_add(out, s->auth.p + s->challenge_at, s->auth.n - s->challenge_at);
    s->step = STEP_FINAL;
    return SASL_ANSWER;
}

/* The client repeats the header of its first message: "biws" is "n,,". */
static bool binding_ok(const struct sasl *s, struct slice encoded)
{
    struct bytes header = {0};
    bool ok = base64_get_secret(encoded, &header) &&
              slice_eq(bytes_slice(&header), slice_of(s->auth.p, s->header_n));
    bytes_free(&header);
    return ok;
}

/* Like Kafka, check only the server's part of the nonce. librdkafka before 2.7 sends the
 * client's part twice, and the proof covers everything that was sent. */
static bool nonce_fits(const struct sasl *s, struct slice nonce)
{
    struct slice own = slice_of(s->auth.p + s->nonce_at, s->nonce_n);
    return nonce.n >= own.n && slice_eq(slice_of(nonce.p + nonce.n - own.n, own.n), own);
}

/* c=...,r=NONCE[,extensions],p=PROOF */
static const char *final_wrong(const struct sasl *s, struct slice message, struct slice *bare,
                               struct bytes *proof)
{
    struct slice rest = message, binding, nonce, last = SLICE_NULL, value;
    if (!scram_attribute(scram_take_part(&rest), 'c', &binding) ||
        !scram_attribute(scram_take_part(&rest), 'r', &nonce))
        return "this is not a valid SCRAM client-final message";
    while (rest.n)
        last = scram_take_part(&rest);
    if (!scram_attribute(last, 'p', &value) || !base64_get_secret(value, proof))
        return "the client's final message has no proof";
    if (!binding_ok(s, binding))
        return "channel binding is not supported";
    if (!nonce_fits(s, nonce))
        return "the client's final message belongs to another login";
    *bare = slice_of(message.p, (size_t)(last.p - message.p) - 1);
    return NULL;
}

enum sasl_next scram_final(struct sasl *s, struct slice message, struct bytes *out)
{
    struct slice bare, said;
    struct bytes proof = {0};
    const char *wrong = message.n > SASL_SCRAM_MAX ? "the client's message is too long for SCRAM"
                                                   : final_wrong(s, message, &bare, &proof);
    if (!wrong) {
        bytes_add_str(&s->auth, ",");
        bytes_add_slice(&s->auth, bare);
        said = slice_of(s->auth.p + s->header_n, s->auth.n - s->header_n);
        bool proven = scram_proof_is(&s->keys, said, bytes_slice(&proof));
        wrong = proven && s->known ? NULL : SASL_WRONG;
    }
    bytes_free(&proof);
    if (wrong)
        return sasl_fail(s, wrong);
    uint8_t signature[SCRAM_KEY_MAX];
    size_t n = scram_key_bytes(s->keys.hash);
    scram_hmac(s->keys.hash, slice_of(s->keys.server_key, n), said, signature);
    bytes_add_str(out, "v=");
    base64_add_secret(out, slice_of(signature, n));
    s->step = STEP_OVER;
    return SASL_DONE;
}
