/* What libcurl calls during a transfer. */
#include "httpclient/transfer.h"

#include "base/ascii_space.h"

#include <netdb.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

struct slice outgoing_field(struct slice fields, const char *name)
{
    size_t name_n = strlen(name);
    while (fields.n > 0) {
        const uint8_t *end = slice_find(fields, '\n');
        size_t n = end != NULL ? (size_t)(end - fields.p) + 1 : fields.n;
        if (n > name_n && fields.p[name_n] == ':' &&
            slice_eq_nocase(slice_of(fields.p, name_n), slice_str(name)))
            return ascii_trim(slice_of(fields.p + name_n + 1, n - name_n - 1));
        fields = slice_of(fields.p + n, fields.n - n);
    }
    return SLICE_NULL;
}

size_t transfer_on_header(const char *p, size_t size, size_t n, void *arg)
{
    struct transfer *t = arg;
    struct slice line = slice_of(p, size * n);
    long status = 0;
    t->head_bytes += line.n;
    if (t->head_bytes > OUTGOING_HEAD_MAX_BYTES)
        return 0;
    if (slice_starts(line, SLICE_LIT("HTTP/"))) { /* also after a 1xx or a redirect */
        bytes_clear(&t->fields);
        t->head_ended = false;
    } else if (ascii_trim(line).n == 0) {
        (void)t->curl->easy_getinfo(t->easy, CURLINFO_RESPONSE_CODE, &status);
        t->head_ended = status >= 200;
        t->fills = t->r.into != NULL && status / 100 == 2;
    } else if (!t->head_ended) {
        bytes_add_slice(&t->fields, line);
    } else if (slice_find(line, ':') == NULL) {
        /* libcurl takes a chunk size such as "0x5" for the end, and the rest for trailers. */
        t->bad_trailer = true;
        return 0;
    }
    return line.n;
}

size_t transfer_on_body(const char *p, size_t size, size_t n, void *arg)
{
    struct transfer *t = arg;
    struct buf *into = t->r.into;
    size_t left = t->fills ? into->cap - into->n : t->r.max_bytes - t->body.n;
    t->too_large = size * n > left;
    size_t taken = t->too_large ? left : size * n;
    if (t->fills) {
        memcpy(into->data + into->n, p, taken);
        into->n += taken;
    } else {
        bytes_add(&t->body, p, taken);
    }
    return t->too_large ? 0 : size * n;
}

uint64_t outgoing_progress(const struct transfer *t)
{
    curl_off_t sent = 0, received = 0;
    (void)t->curl->easy_getinfo(t->easy, CURLINFO_SIZE_UPLOAD_T, &sent);
    (void)t->curl->easy_getinfo(t->easy, CURLINFO_SIZE_DOWNLOAD_T, &received);
    return (uint64_t)sent + (uint64_t)received + t->head_bytes;
}

static bool is_allowed(struct transfer *t, const struct sockaddr *address, socklen_t n)
{
    if (t->r.allows == NULL || t->r.allows(t->r.arg, address))
        return true;
    if (getnameinfo(address, n, t->denied, sizeof t->denied, NULL, 0, NI_NUMERICHOST) != 0)
        (void)snprintf(t->denied, sizeof t->denied, "of this host");
    return false;
}

/* A name is not resolved; the result is then `if_name`. */
static bool is_text_allowed(struct transfer *t, const char *host, const char *port, bool if_name)
{
    struct addrinfo hints = {.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV,
                             .ai_socktype = SOCK_STREAM};
    struct addrinfo *a = NULL;
    if (t->r.allows == NULL)
        return true;
    if (getaddrinfo(host, port, &hints, &a) != 0)
        return if_name;
    bool allowed = is_allowed(t, a->ai_addr, a->ai_addrlen);
    freeaddrinfo(a);
    return allowed;
}

static bool is_allowed_through_proxy(struct transfer *t)
{
    const char *usual_port = t->url.tls ? "443" : "80";
    return is_text_allowed(t, t->url.host, *t->url.port ? t->url.port : usual_port, true);
}

curl_socket_t transfer_on_socket(void *arg, curlsocktype purpose, struct curl_sockaddr *address)
{
    struct transfer *t = arg;
    (void)purpose;
    t->connected = false;
    if (t->proxied ? !is_allowed_through_proxy(t)
                   : !is_allowed(t, &address->addr, address->addrlen))
        return CURL_SOCKET_BAD;
    t->dialed = true;
    return socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
}

int transfer_on_connected(void *arg, const char *address, const char *local_address, int port,
                          int local_port)
{
    struct transfer *t = arg;
    char service[12];
    (void)local_address;
    (void)local_port;
    (void)snprintf(service, sizeof service, "%d", port);
    t->dialed = false; /* the next attempt, after a redirect, starts afresh */
    t->began_tls = false;
    t->connected =
        t->proxied ? is_allowed_through_proxy(t) : is_text_allowed(t, address, service, false);
    return t->connected ? CURL_PREREQFUNC_OK : CURL_PREREQFUNC_ABORT;
}

CURLcode transfer_on_tls(CURL *easy, void *context, void *arg)
{
    struct transfer *t = arg;
    SSL_CTX *ctx = context;
    X509_VERIFY_PARAM *param = SSL_CTX_get0_param(ctx);
    (void)easy;
    t->began_tls = true;
    /* Many servers close without close_notify; HTTP lengths reveal any truncation. */
    SSL_CTX_set_options(ctx, SSL_OP_IGNORE_UNEXPECTED_EOF);
    bool ok = t->authorities == NULL || SSL_CTX_set1_verify_cert_store(ctx, t->authorities) == 1;
    if (ok && t->tls != NULL)
        ok = tls_settings_present(t->tls, ctx, NULL) == 0;
    if (ok && t->checks_name && (t->tls == NULL || !t->tls->accepts_any_name))
        ok = X509_VERIFY_PARAM_set1_ip_asc(param, t->url.host) == 1 ||
             X509_VERIFY_PARAM_set1_host(param, t->url.host, 0) == 1;
    ERR_clear_error();
    return ok ? CURLE_OK : CURLE_SSL_CONNECT_ERROR;
}
