#include "commands/survey/token.h"

#include "apiclient/answer.h"
#include "base/backoff.h"
#include "base/base64.h"
#include "base/codec.h"
#include "base/uri_parts.h"
#include "commands/migrate/registry_source.h"
#include "mirror/source/bearer.h"
#include "os/clock.h"
#include "os/files.h"

enum {
    TOKEN_MAX_BYTES = 64 << 10,
    UNKNOWN_LIFE_MS = 60000,
    RETRY_FIRST_MS = 1000,
    RETRY_MAX_MS = 30000,
};

/* The client credentials grant (RFC 6749 section 4.4). */
static int request_token(const struct token_source *t, struct survey_settings *s,
                         struct bytes *response, struct err *err)
{
    struct registry_source issuer = {0};
    struct bytes fields = {0}, form = {0};
    int status = 0, rc = registry_source_open(&issuer, t->url, err);
    if (rc != 0)
        return rc;
    https_set_tls(issuer.server, &t->tls);
    https_patience(issuer.server, s->timeout_ms, s->timeout_ms);
    bytes_add_str(&fields, "Content-Type: application/x-www-form-urlencoded\r\n"
                           "Accept: application/json\r\nAuthorization: Basic ");
    base64_add_secret(&fields,
                      slice_str(arena_printf(&s->arena, "%s:%s", t->client_id, t->secret)));
    bytes_add_str(&fields, "\r\n");
    bytes_add_str(&form, "?grant_type=client_credentials");
    query_add(&form, "scope", *t->scope != '\0' ? t->scope : NULL);
    query_add(&form, "audience", *t->audience != '\0' ? t->audience : NULL);
    struct slice path = uri_parse(slice_str(t->url)).path; /* with a final slash */
    rc = https_call(issuer.server, "POST", path.n > 0 ? (const char *)path.p : "/",
                    bytes_slice(&fields), slice_from(bytes_slice(&form), 1), TOKEN_MAX_BYTES,
                    &status, response, err);
    if (rc == 0 && (status >= 500 || status == 408 || status == 429))
        rc =
            err_set(err, ERR_UNAVAILABLE, "%s responds with %d", https_host(issuer.server), status);
    else if (rc == 0 && status != 200)
        rc = err_set(err, ERR_DENIED,
                     "%s responds with %d; check the client's credentials and the scope",
                     https_host(issuer.server), status);
    https_free(issuer.server);
    bytes_free(&fields);
    bytes_free(&form);
    return rc;
}

static int read_token_text(const struct token_source *t, struct survey_settings *s,
                           struct bytes *text, struct err *err)
{
    struct slice path = slice_str(t->url);
    if (*t->token != '\0') {
        bytes_add_str(text, t->token);
        return 0;
    }
    if (slice_take(&path, "file://") || slice_take(&path, "file:"))
        return file_read_text(arena_strdup(&s->arena, percent_decode(path, false, &s->arena)),
                              TOKEN_MAX_BYTES, text, err);
    return request_token(t, s, text, err);
}

/* A token is renewed after half of its life, which leaves time for further attempts. */
static void renew_token(struct token_source *t, struct survey_settings *s)
{
    struct bytes text = {0};
    struct err err;
    int rc = read_token_text(t, s, &text, &err);
    int64_t now_ms = clock_now_ms();
    struct bearer got = bearer_parse(arena_copy(&s->arena, bytes_slice(&text)), now_ms, &s->arena);
    bytes_free(&text);
    if (rc == 0 && got.token.n == 0)
        rc = err_set(&err, ERR_INVALID, "it gives neither a token nor JSON with an access_token");
    if (rc != 0) {
        (void)err_set(&t->failure, ERR_DENIED, "%s: %s", t->setting, err.msg);
        t->delay_ms = backoff_next_ms(t->delay_ms, RETRY_FIRST_MS, RETRY_MAX_MS);
        t->renew_ms = rc == ERR_DENIED ? INT64_MAX : now_ms + t->delay_ms;
        return;
    }
    bool has_expiry = got.expires_ms > now_ms;
    t->current = got.token;
    t->expires_ms = has_expiry ? got.expires_ms : INT64_MAX;
    t->renew_ms = now_ms + (has_expiry ? got.expires_ms - now_ms : UNKNOWN_LIFE_MS) / 2;
    t->delay_ms = 0;
}

int token_get(struct token_source *t, struct survey_settings *s, struct slice *out, struct err *err)
{
    if (t->setting != NULL && clock_now_ms() >= t->renew_ms)
        renew_token(t, s);
    *out = t->current;
    if (t->delay_ms == 0 || clock_now_ms() < t->expires_ms)
        return 0;
    *err = t->failure;
    return ERR_DENIED;
}
