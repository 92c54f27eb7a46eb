#include "oidc/source.h"

#include "base/json.h"
#include "base/version.h"
#include "jwt/jwt.h"
#include "oidc/oidc.h"
#include "web/https.h"
#include "web/url.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { STEP_MS = 5000, CALL_MS = 15000, URL_MAX = 2048 };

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
    struct in_addr v4;
    return !strcmp(host, "localhost") || !strcmp(host, "::1") ||
           (inet_pton(AF_INET, host, &v4) == 1 && ntohl(v4.s_addr) >> 24 == 127);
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

static int get(const char *url, const struct source_stop *stop, struct bytes *out, struct err *err)
{
    char server[URL_MAX], fields[128];
    struct https *h;
    struct web_url u;
    int status = 0, rc = oidc_check_source(url, err);
    if (!rc)
        rc = web_url_parse(&u, url, err);
    if (rc)
        return rc;
    (void)snprintf(server, sizeof server, "%.*s", (int)(u.path - url), url);
    rc = https_new(server, NULL, &h, err);
    if (rc)
        return rc;
    (void)snprintf(fields, sizeof fields,
                   "Accept: application/json\r\nConnection: close\r\nUser-Agent: writ/%s\r\n",
                   writ_version);
    https_patience(h, CALL_MS, STEP_MS);
    https_stopped(h, stop->stopped, stop->arg);
    rc = https_call(h, "GET", *u.path ? u.path : "/", slice_str(fields), SLICE_NULL,
                    JWT_KEYS_MAX_BYTES, &status, out, err);
    https_free(h);
    if (!rc && status / 100 == 3)
        return err_set(err, ERR_DENIED,
                       "%s redirects to another address; redirects are not followed", url);
    return rc || status == 200
               ? rc
               : err_set(err, ERR_UNAVAILABLE, "%s returned status %d", url, status);
}

/* OpenID Connect Discovery 1.0, 4: the document must be the issuer's own. */
static int discover(const char *issuer, const struct source_stop *stop, char keys[URL_MAX],
                    struct err *err)
{
    struct json_doc d = {0};
    struct bytes text = {0};
    struct arena a;
    char url[URL_MAX];
    size_t n = strlen(issuer);
    (void)snprintf(url, sizeof url, "%.*s/.well-known/openid-configuration",
                   (int)(n && issuer[n - 1] == '/' ? n - 1 : n), issuer);
    arena_init(&a, 0);
    int rc = get(url, stop, &text, err);
    if (!rc && (json_parse(&d, bytes_slice(&text), NULL, NULL) || json_type(&d, 0) != JSON_OBJECT))
        rc = err_set(err, ERR_INVALID, "%s is not a JSON object", url);
    if (!rc) {
        uint32_t own = json_get(&d, 0, "issuer"), at = json_get(&d, 0, "jwks_uri");
        if (json_type(&d, own) != JSON_STRING || !json_string_is(&d, own, slice_str(issuer)))
            rc = err_set(err, ERR_DENIED, "%s names a different issuer than oauth-issuer", url);
        else if (json_type(&d, at) != JSON_STRING || d.node[at].length >= URL_MAX)
            rc = err_set(err, ERR_INVALID, "%s does not give the location of the keys: jwks_uri",
                         url);
        else
            (void)snprintf(keys, URL_MAX, "%s", json_cstr(&d, at, &a));
    }
    if (!rc && !is_url(keys))
        rc = err_set(err, ERR_INVALID, "%s: its jwks_uri is not a URL", url);
    json_free(&d);
    arena_free(&a);
    bytes_free(&text);
    return rc;
}

int source_read(const char *issuer, const char *keys, const struct source_stop *stop,
                struct bytes *out, struct err *err)
{
    char found[URL_MAX];
    if (source_is_file(keys))
        return read_file(keys, out, err);
    if (*keys)
        return get(keys, stop, out, err);
    int rc = discover(issuer, stop, found, err);
    return rc ? rc : get(found, stop, out, err);
}
