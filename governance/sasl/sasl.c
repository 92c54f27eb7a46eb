/* The steps of a login, and the messages of PLAIN and OAUTHBEARER. SCRAM's messages are in
 * exchange.c. */
#include "sasl/exchange.h"

#include "base/check.h"
#include "base/codec.h"

#include <openssl/crypto.h>

static const char *const mechanisms[SASL_MECHANISMS] = {
    [SASL_PLAIN] = "PLAIN",
    [SASL_SCRAM_SHA_256] = "SCRAM-SHA-256",
    [SASL_SCRAM_SHA_512] = "SCRAM-SHA-512",
    [SASL_OAUTHBEARER] = "OAUTHBEARER",
};

const char *sasl_mechanism_name(enum sasl_mechanism m)
{
    return mechanisms[m];
}

bool sasl_mechanism_find(struct slice name, enum sasl_mechanism *m)
{
    for (int i = 0; i < SASL_MECHANISMS; i++) {
        if (slice_eq_str(name, mechanisms[i])) {
            *m = (enum sasl_mechanism)i;
            return true;
        }
    }
    return false;
}

bool sasl_user_ok(struct slice name)
{
    if (name.n == 0 || name.n > SASL_USER_MAX || !utf8_valid(name))
        return false;
    for (size_t i = 0; i < name.n; i++)
        if (name.p[i] < 0x20 || name.p[i] == 0x7f)
            return false;
    return true;
}

void sasl_begin(struct sasl *s, enum sasl_mechanism m)
{
    memset(s, 0, sizeof *s);
    s->mechanism = m;
}

void sasl_end(struct sasl *s)
{
    bytes_free(&s->auth);
    OPENSSL_cleanse(s, sizeof *s);
}

enum sasl_next sasl_fail(struct sasl *s, const char *why)
{
    s->step = STEP_OVER;
    s->why = why;
    return SASL_FAILED;
}

bool sasl_set_user(struct sasl *s, struct slice name)
{
    if (!sasl_user_ok(name))
        return false;
    memcpy(s->user, name.p, name.n);
    s->user[name.n] = 0;
    s->user_n = name.n;
    return true;
}

/* ---- PLAIN: [authzid] NUL authcid NUL passwd ---- */

static enum sasl_next plain_take(struct sasl *s, struct slice message)
{
    const uint8_t *end = message.p + message.n;
    const uint8_t *first = message.n ? memchr(message.p, 0, message.n) : NULL;
    const uint8_t *second = first ? memchr(first + 1, 0, (size_t)(end - first - 1)) : NULL;
    if (!second || memchr(second + 1, 0, (size_t)(end - second - 1)))
        return sasl_fail(s, "this is not a valid PLAIN message: expected user and password, each "
                            "preceded by a zero byte");
    struct slice asked = slice_of(message.p, (size_t)(first - message.p));
    struct slice user = slice_of(first + 1, (size_t)(second - first - 1));
    s->secret = slice_of(second + 1, (size_t)(end - second - 1));
    if (!sasl_set_user(s, user))
        return sasl_fail(
            s, "a user name must have 1 to 127 bytes of UTF-8, without control characters");
    if (s->secret.n == 0 || s->secret.n > SASL_PASSWORD_MAX)
        return sasl_fail(s, "a password has 1 to 512 bytes");
    if (asked.n && !slice_eq(asked, user))
        return sasl_fail(s, SASL_OTHER_USER);
    s->step = STEP_CHECK;
    return SASL_PASSWORD;
}

/* ---- OAUTHBEARER ---- */

/* Consumes the next `key=value`, which ends with ^A. Returns false if there is none. */
static bool next_pair(struct slice *rest, struct slice *key, struct slice *value)
{
    const uint8_t *end = rest->n ? memchr(rest->p, 1, rest->n) : NULL;
    const uint8_t *equal =
        end && end > rest->p ? memchr(rest->p, '=', (size_t)(end - rest->p)) : NULL;
    if (!equal || equal == rest->p)
        return false;
    *key = slice_of(rest->p, (size_t)(equal - rest->p));
    *value = slice_of(equal + 1, (size_t)(end - equal - 1));
    *rest = slice_of(end + 1, rest->n - (size_t)(end + 1 - rest->p));
    return true;
}

/* Extracts the b64token of RFC 6750 that follows "Bearer" and spaces. */
static bool bearer_token(struct slice value, struct slice *token)
{
    static const char others[] = "-._~+/=";
    size_t at = 6;
    if (value.n <= at || !slice_eq_nocase(slice_of(value.p, at), SLICE_LIT("bearer")) ||
        value.p[at] != ' ')
        return false;
    while (at < value.n && value.p[at] == ' ')
        at++;
    *token = slice_of(value.p + at, value.n - at);
    for (size_t i = 0; i < token->n; i++) {
        uint8_t c = token->p[i];
        if (!((c | 32) >= 'a' && (c | 32) <= 'z') && !(c >= '0' && c <= '9') &&
            !(c && strchr(others, c)))
            return false;
    }
    return token->n > 0;
}

static enum sasl_next oauth_take(struct sasl *s, struct slice message)
{
    struct slice rest, key, value;
    if (!sasl_gs2(message, &s->asked, &rest) || rest.n == 0 || rest.p[0] != 1)
        return sasl_fail(s, "this is not a valid first OAUTHBEARER message");
    rest = slice_of(rest.p + 1, rest.n - 1);
    s->secret = SLICE_NULL;
    while (next_pair(&rest, &key, &value)) {
        if (!slice_eq_str(key, "auth"))
            continue; /* host, port and extensions are not needed */
        if (s->secret.p || !bearer_token(value, &s->secret))
            return sasl_fail(s, "the client's message has no Bearer token");
    }
    if (!s->secret.p || rest.n != 1 || rest.p[0] != 1)
        return sasl_fail(s, "the client's message has no token");
    s->step = STEP_CHECK;
    return SASL_TOKEN;
}

/* RFC 7628 section 3.2.2: the client receives the error and must respond before the login fails. */
static enum sasl_next oauth_refused(struct sasl *s, struct bytes *out)
{
    bytes_add_str(out, "{\"status\":\"invalid_token\"}");
    s->step = STEP_REFUSED;
    return SASL_ANSWER;
}

enum sasl_next sasl_checked(struct sasl *s, bool ok, struct slice user, struct bytes *out)
{
    ASSERT(s->step == STEP_CHECK);
    bool oauth = s->mechanism == SASL_OAUTHBEARER;
    if (ok && oauth)
        ok = sasl_set_user(s, user);
    s->secret = s->asked = SLICE_NULL;
    if (!ok)
        return oauth ? oauth_refused(s, out) : sasl_fail(s, SASL_WRONG);
    s->step = STEP_OVER;
    return SASL_DONE;
}

enum sasl_next sasl_take(struct sasl *s, struct slice message, struct bytes *out)
{
    switch (s->step) {
    case STEP_FIRST:
        if (s->mechanism == SASL_PLAIN)
            return plain_take(s, message);
        return s->mechanism == SASL_OAUTHBEARER ? oauth_take(s, message) : scram_first(s, message);
    case STEP_FINAL:
        return scram_final(s, message, out);
    case STEP_REFUSED:
        return sasl_fail(s, "the token is not valid here");
    default:
        return sasl_fail(s, "the login exchange has already finished");
    }
}
