/* Validation of tokens and their claims. */
#include "jwt/jwt.h"

#include "base/json_value.h"
#include "base/mem.h"
#include "jwt/jws.h"
#include "jwt/profile.h"

#include <stdatomic.h>

struct jwt_rules {
    atomic_uint holders;
    char *issuer, *audience, *audience_claim, *claim, *scope, *groups_claim;
    int64_t clock_skew_ms;
    struct jwt_keys *keys;
};

struct jwt_rules *jwt_rules_new(const struct jwt_terms *terms, struct jwt_keys *keys)
{
    struct jwt_rules *r = MEM_NEW(struct jwt_rules);
    atomic_init(&r->holders, 1);
    r->issuer = mem_strdup(terms->issuer);
    r->audience = mem_strdup(terms->audience);
    r->audience_claim = mem_strdup(terms->audience_claim ? terms->audience_claim : "aud");
    r->claim = mem_strdup(terms->claim);
    r->scope = mem_strdup(terms->scope);
    r->groups_claim = mem_strdup(terms->groups_claim ? terms->groups_claim : "");
    r->clock_skew_ms = terms->clock_skew_ms;
    r->keys = keys;
    return r;
}

struct jwt_rules *jwt_rules_hold(struct jwt_rules *r)
{
    atomic_fetch_add(&r->holders, 1);
    return r;
}

void jwt_rules_drop(struct jwt_rules *r)
{
    if (r == NULL || atomic_fetch_sub(&r->holders, 1) > 1)
        return;
    jwt_keys_free(r->keys);
    mem_free(r->issuer);
    mem_free(r->audience);
    mem_free(r->audience_claim);
    mem_free(r->claim);
    mem_free(r->scope);
    mem_free(r->groups_claim);
    mem_free(r);
}

/* ---- the claims ---- */

struct token {
    struct json_doc claims;
    struct arena arena;
    bool is_id;
    const char *client_id; /* see jwt_verify_id */
};

/* Returns a claim's string value; p is NULL if it is missing or not a string. */
static struct slice text_of(struct token *t, const char *name)
{
    return json_get_string(&t->claims, 0, name, &t->arena);
}

/* Reads seconds since the epoch, possibly with a fraction. Returns false for any other value. */
static bool time_of(const struct json_doc *d, uint32_t i, int64_t *ms)
{
    double s;
    if (json_type(d, i) != JSON_NUMBER || !json_double(d, i, &s) || !(s >= 0 && s < 1e11))
        return false;
    *ms = (int64_t)(s * 1000);
    return true;
}

static int check_times(const struct jwt_rules *r, struct token *t, int64_t now_ms,
                       struct jwt_who *out, struct err *err)
{
    static const char *const since[] = {"nbf", "iat"};
    int64_t ms;
    if (!time_of(&t->claims, json_get(&t->claims, 0, "exp"), &out->expires_ms))
        return err_set(err, ERR_DENIED, "the token has no expiry time");
    if (out->expires_ms + r->clock_skew_ms <= now_ms)
        return err_set(err, ERR_DENIED, "the token has expired");
    for (size_t i = 0; i < 2; i++) {
        uint32_t at = json_get(&t->claims, 0, since[i]);
        if (at != JSON_NONE && !time_of(&t->claims, at, &ms))
            return err_set(err, ERR_DENIED, "the token's claim \"%s\" is not a time", since[i]);
        if (at != JSON_NONE && ms - r->clock_skew_ms > now_ms)
            return err_set(err, ERR_DENIED, "the token is not valid yet: see \"%s\"", since[i]);
    }
    return 0;
}

/* Is the claim this string, or an array that contains it? */
static bool has(const struct json_doc *d, const char *claim, struct slice want)
{
    uint32_t at = json_get(d, 0, claim);
    if (json_type(d, at) == JSON_STRING)
        return json_string_is(d, at, want);
    if (json_type(d, at) != JSON_ARRAY)
        return false;
    for (uint32_t i = json_first(d, at); i != JSON_NONE; i = json_sibling(d, at, i))
        if (json_type(d, i) == JSON_STRING && json_string_is(d, i, want))
            return true;
    return false;
}

bool jwt_scope_has(struct slice scope, const char *word)
{
    for (size_t i = 0; i < scope.n;) {
        const uint8_t *blank = memchr(scope.p + i, ' ', scope.n - i);
        size_t n = blank ? (size_t)(blank - scope.p) - i : scope.n - i;
        if (slice_eq_str(slice_of(scope.p + i, n), word))
            return true;
        i += n + 1;
    }
    return false;
}

static bool is_for_audience(const struct jwt_rules *r, const struct token *t)
{
    if (strcmp(r->audience_claim, "aud") == 0) {
        if (has(&t->claims, "aud", slice_str(r->audience)))
            return true;
        if (strchr(r->audience, '=')) /* a distinguished name or a URL's query, not a list */
            return false;
    }
    for (const char *p = r->audience; *(p += strspn(p, ", ")) != '\0'; p += strcspn(p, ",")) {
        size_t n = strcspn(p, ",");
        while (p[n - 1] == ' ')
            n--;
        if (has(&t->claims, r->audience_claim, slice_of(p, n)))
            return true;
    }
    return false;
}

/* OpenID Connect Core, 5.1. Some issuers omit the claim, and Amazon Cognito writes a string. */
static bool has_unverified_email(const struct json_doc *d)
{
    uint32_t at = json_get(d, 0, "email_verified");
    return json_type(d, at) == JSON_FALSE || has(d, "email_verified", SLICE_LIT("false"));
}

static int take_principal(const struct jwt_rules *r, struct token *t, struct jwt_who *out,
                          struct err *err)
{
    struct slice name = text_of(t, r->claim);
    if (name.n == 0 || name.n > JWT_PRINCIPAL_MAX)
        return err_set(err, ERR_DENIED, "the token's claim \"%s\" is not a name of 1 to %d bytes",
                       r->claim, JWT_PRINCIPAL_MAX);
    for (size_t i = 0; i < name.n; i++)
        if (name.p[i] < ' ' || name.p[i] == 0x7f)
            return err_set(err, ERR_DENIED, "the token's claim \"%s\" has control characters",
                           r->claim);
    if (strcmp(r->claim, "email") == 0 && has_unverified_email(&t->claims))
        return err_set(err, ERR_DENIED, "the issuer has not verified the token's email address");
    memcpy(out->principal, name.p, name.n);
    out->principal[name.n] = '\0';
    return 0;
}

static int check_claims(const struct jwt_rules *r, struct token *t, int64_t now_ms,
                        struct jwt_who *out, struct err *err)
{
    struct slice issuer = text_of(t, "iss");
    if (!slice_eq_str(issuer, r->issuer))
        return err_set(err, ERR_DENIED, "the token is from another issuer: \"%.*s\"",
                       (int)(issuer.n < 200 ? issuer.n : 200), (const char *)issuer.p);
    if (t->client_id && !has(&t->claims, "aud", slice_str(t->client_id)))
        return err_set(err, ERR_DENIED, "the ID token is not for the client \"%s\"", t->client_id);
    if (!t->client_id && !is_for_audience(r, t))
        return json_get(&t->claims, 0, r->audience_claim) == JSON_NONE
                   ? err_set(err, ERR_DENIED,
                             "the token is not for the audience \"%s\": it has no claim \"%s\" "
                             "(see oauth-audience-claim)",
                             r->audience, r->audience_claim)
                   : err_set(err, ERR_DENIED, "the token is not for the audience \"%s\"",
                             r->audience);
    if (!t->is_id && *r->scope != '\0' && !jwt_scope_has(text_of(t, "scope"), r->scope) &&
        !jwt_scope_has(text_of(t, "scp"), r->scope) &&
        !has(&t->claims, "scp", slice_str(r->scope)) &&
        !has(&t->claims, "scope", slice_str(r->scope)))
        return err_set(err, ERR_DENIED, "the token lacks the scope \"%s\"", r->scope);
    int rc = check_times(r, t, now_ms, out, err);
    if (rc == 0 && !t->client_id)
        rc = take_principal(r, t, out, err);
    if (rc != 0)
        return rc;
    rc = jwt_profile_read(&t->claims, r->groups_claim, &t->arena, &out->profile, err);
    out->has_unreadable_groups = rc != 0;
    return rc;
}

static int verify_token(const struct jwt_rules *rules, struct token t, struct slice token,
                        int64_t now_ms, struct jwt_who *out, struct err *err)
{
    struct jws s;
    *out = (struct jwt_who){0};
    if (token.n == 0 || token.n > JWT_TOKEN_MAX_BYTES)
        return err_set(err, ERR_DENIED, "a token has 1 to %d bytes", JWT_TOKEN_MAX_BYTES);
    arena_init(&t.arena, 0);
    int rc = jws_read(token, &t.arena, &s, err);
    if (rc == 0 && (json_parse(&t.claims, s.payload, &jws_json_limits, NULL) != 0 ||
                    json_type(&t.claims, 0) != JSON_OBJECT))
        rc = err_set(err, ERR_DENIED, "the token's claims are not a JSON object");
    /* Do the cheap checks first, so that an expired token costs no signature verification. */
    if (rc == 0)
        rc = check_claims(rules, &t, now_ms, out, err);
    if (rc == 0)
        rc = jws_verify(&s, rules->keys, err);
    if (rc != 0)
        *out = (struct jwt_who){.has_unreadable_groups = out->has_unreadable_groups};
    json_free(&t.claims);
    arena_free(&t.arena);
    return rc;
}

int jwt_verify(const struct jwt_rules *rules, struct slice token, int64_t now_ms,
               struct jwt_who *out, struct err *err)
{
    return verify_token(rules, (struct token){0}, token, now_ms, out, err);
}

int jwt_verify_id(const struct jwt_rules *rules, struct slice token, const char *client_id,
                  int64_t now_ms, struct jwt_who *out, struct err *err)
{
    return verify_token(rules, (struct token){.is_id = true, .client_id = client_id}, token, now_ms,
                        out, err);
}
