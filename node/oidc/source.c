#include "oidc/source.h"

#include "base/ip.h"
#include "base/json_read.h"
#include "httpclient/https.h"
#include "httpclient/keyfile.h"
#include "httpclient/url.h"
#include "jwt/jwt.h"
#include "oidc/oidc.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { STEP_MS = 5000, CALL_MS = 15000, URL_MAX = SOURCE_URL_MAX };

static bool is_url(const char *source)
{
    return strstr(source, "://") != NULL;
}

bool source_is_file(const char *source)
{
    return *source && !is_url(source);
}

static bool is_this_machine(const char *host)
{
    uint8_t v4[4];
    return !strcmp(host, "localhost") || !strcmp(host, "::1") ||
           (ip_parse_v4(slice_str(host), v4) && v4[0] == 127);
}

int oidc_check_source(const char *source, struct err *err)
{
    struct web_url u;
    if (!is_url(source))
        return 0;
    int rc = web_url_parse(&u, source, err);
    if (!rc && !u.tls && !is_this_machine(u.host))
        return err_set(err, ERR_INVALID,
                       "%s: the URL must use https://, or an attacker could substitute the keys",
                       source);
    return rc;
}

static int read_file(const char *path, struct bytes *out, struct err *err)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t n = 0;
    if (fd < 0)
        return err_set(err, ERR_UNAVAILABLE, "%s: %s", path, strerror(errno));
    while (out->n <= JWT_KEYS_MAX_BYTES) {
        bytes_reserve(out, 65536);
        n = read(fd, out->p + out->n, 65536);
        if (n <= 0)
            break;
        out->n += (size_t)n;
    }
    int saved = errno;
    (void)close(fd);
    return n < 0 ? err_set(err, ERR_UNAVAILABLE, "%s: %s", path, strerror(saved)) : 0;
}

/* Read for each request, because Kubernetes replaces the token every hour. */
static int add_token(const char *path, struct bytes *fields, struct err *err)
{
    struct bytes token = {0};
    int rc = keyfile_read_secret(path, &token, err);
    while (token.n && token.p[token.n - 1] == ' ')
        token.n--;
    bool valid = token.n > 0;
    for (size_t i = 0; i < token.n; i++)
        valid = valid && token.p[i] > ' ' && token.p[i] <= '~';
    if (!rc && !valid)
        rc = err_set(err, ERR_INVALID, "%s: its first line is not a token", path);
    if (!rc)
        bytes_printf(fields, "Authorization: Bearer %s\r\n", bytes_cstr(&token));
    bytes_free(&token);
    return rc ? err_wrap(err, "oauth-jwks-token-file") : 0;
}

static int check_status(const struct source *s, const char *url, int status, struct err *err)
{
    if (status / 100 == 3)
        return err_set(err, ERR_DENIED,
                       "%s redirects to another address; redirects are not followed", url);
    if (status == 401 || status == 403)
        return err_set(err, ERR_UNAVAILABLE, "%s returned status %d: %s", url, status,
                       *s->token_file ? "it does not accept the token in oauth-jwks-token-file"
                                      : "if it requires a bearer token, set oauth-jwks-token-file");
    return status == 200 ? 0 : err_set(err, ERR_UNAVAILABLE, "%s returned status %d", url, status);
}

int source_exchange(const struct source *s, const char *url, struct slice fields, struct slice form,
                    int *status, struct bytes *out, struct err *err)
{
    char server[URL_MAX];
    struct https *h;
    struct web_url u;
    int rc = oidc_check_source(url, err);
    if (!rc)
        rc = web_url_parse(&u, url, err);
    if (rc)
        return rc;
    (void)snprintf(server, sizeof server, "%.*s", (int)(u.path - url), url);
    rc = https_new(server, s->authorities, &h, err);
    if (rc)
        return rc;
    https_patience(h, CALL_MS, STEP_MS);
    https_stopped(h, s->stopped, s->arg);
    rc = https_call(h, form.n ? "POST" : "GET", *u.path ? u.path : "/", fields, form,
                    JWT_KEYS_MAX_BYTES, status, out, err);
    https_free(h);
    return rc;
}

static int get(const struct source *s, const char *url, const char *accept, struct bytes *out,
               struct err *err)
{
    struct bytes fields = {0};
    int status = 0;
    bytes_printf(&fields, "Accept: %s, */*;q=0.1\r\nConnection: close\r\n", accept);
    int rc = *s->token_file ? add_token(s->token_file, &fields, err) : 0;
    if (!rc)
        rc = source_exchange(s, url, bytes_slice(&fields), SLICE_NULL, &status, out, err);
    bytes_free(&fields);
    return rc ? rc : check_status(s, url, status, err);
}

/* OpenID Connect Discovery 1.0, 4: the document must name the configured issuer. */
int source_discover(const struct source *s, const char *member, char found[SOURCE_URL_MAX],
                    struct err *err)
{
    const char *issuer = s->issuer;
    struct json_doc d = {0};
    struct bytes text = {0};
    struct arena a;
    char url[URL_MAX];
    size_t n = strlen(issuer);
    (void)snprintf(url, sizeof url, "%.*s/.well-known/openid-configuration",
                   (int)(n && issuer[n - 1] == '/' ? n - 1 : n), issuer);
    arena_init(&a, 0);
    int rc = get(s, url, "application/json", &text, err);
    if (!rc && (json_parse(&d, bytes_slice(&text), NULL, NULL) || json_type(&d, 0) != JSON_OBJECT))
        rc = err_set(err, ERR_INVALID, "%s is not a JSON object", url);
    if (!rc) {
        uint32_t own = json_get(&d, 0, "issuer"), at = json_get(&d, 0, member);
        if (json_type(&d, own) != JSON_STRING || !json_string_is(&d, own, slice_str(issuer)))
            rc = err_set(err, ERR_DENIED,
                         "%s names a different issuer than oauth-issuer: \"%.100s\"", url,
                         json_type(&d, own) == JSON_STRING ? json_cstr(&d, own, &a) : "");
        else if (json_type(&d, at) != JSON_STRING || d.node[at].length >= URL_MAX)
            rc = err_set(err, ERR_UNSUPPORTED, "%s has no %s", url, member);
        else
            (void)snprintf(found, URL_MAX, "%s", json_cstr(&d, at, &a));
        if (!rc && s->token_endpoint)
            bytes_add_str(s->token_endpoint, json_get_cstr(&d, 0, "token_endpoint", &a));
    }
    if (!rc && !is_url(found))
        rc = err_set(err, ERR_INVALID, "%s: its %s is not a URL", url, member);
    json_free(&d);
    arena_free(&a);
    bytes_free(&text);
    return rc;
}

int source_read(const struct source *s, struct bytes *out, struct err *err)
{
    /* Kubernetes offers only the first type (RFC 7517, 8.5.1), and most issuers only the second. */
    static const char accept[] = "application/jwk-set+json, application/json";
    char found[URL_MAX];
    if (source_is_file(s->keys))
        return read_file(s->keys, out, err);
    if (*s->keys)
        return get(s, s->keys, accept, out, err);
    int rc = source_discover(s, "jwks_uri", found, err);
    return rc ? rc : get(s, found, accept, out, err);
}
