#include "httpclient/https.h"

#include "base/mem.h"
#include "httpclient/stream.h"
#include "httpclient/url.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { STEP_MS = 60000, HEAD_MAX_BYTES = 64 << 10, READ_BYTES = 64 << 10 };

struct https {
    struct web_url url;
    char told[WEB_TOLD_BYTES]; /* host, plus the port if the URL has one */
    char *authorities;         /* CA file; owned; NULL: the system's CAs */
    int call_ms, step_ms;
    bool (*stopped)(void *arg);
    void *arg;
    int64_t deadline_ms;   /* of the current call; INT64_MAX: none */
    struct stream *stream; /* NULL: not connected */
    char etag[HTTPS_ETAG_BYTES];
    int retry_after_s;
    struct bytes input; /* received but not yet consumed */
};

/* ---- the connection ---- */

static void hang_up(struct https *h)
{
    stream_close(h->stream);
    h->stream = NULL;
    bytes_clear(&h->input);
}

static int broken(struct https *h, const char *what, struct err *err)
{
    return err_set(err, ERR_UNAVAILABLE, "%s: %s: %s", h->told, what, stream_why(h->stream));
}

static int open_connection(struct https *h, struct err *err)
{
    const char *usual = h->url.tls ? "443" : "80";
    struct stream_to to = {.host = h->url.host,
                           .port = *h->url.port ? h->url.port : usual,
                           .tls = h->url.tls,
                           .authorities = h->authorities,
                           .timeout_ms = h->step_ms,
                           .stopped = h->stopped,
                           .arg = h->arg};
    int rc = stream_open(&to, &h->stream, err);
    return rc != 0 ? err_wrap(err, "%s", h->told) : 0;
}

static int64_t step_end(const struct https *h)
{
    int64_t step = stream_now_ms() + h->step_ms;
    return step < h->deadline_ms ? step : h->deadline_ms;
}

static bool send_all(struct https *h, struct slice s)
{
    return stream_write(h->stream, s, step_end(h));
}

/* Reads more input. False on end of stream or error. */
static bool more(struct https *h)
{
    bytes_reserve(&h->input, READ_BYTES);
    errno = 0;
    ssize_t n = stream_read(h->stream, h->input.p + h->input.n, READ_BYTES, step_end(h));
    h->input.n += n > 0 ? (size_t)n : 0;
    return n > 0;
}

static void used(struct https *h, size_t n)
{
    memmove(h->input.p, h->input.p + n, h->input.n - n);
    h->input.n -= n;
}

/* ---- responses ---- */

struct head {
    int status;
    bool chunked, close, has_length;
    uint64_t length;
};

static const char *field(const char *head, const char *name)
{
    for (const char *p = strstr(head, "\r\n"); p != NULL; p = strstr(p, "\r\n")) {
        p += 2;
        if (strncasecmp(p, name, strlen(name)) == 0)
            return p + strlen(name) + strspn(p + strlen(name), " \t");
    }
    return NULL;
}

static int read_head(struct https *h, struct head *out, struct err *err)
{
    char *end;
    while ((end = strstr(bytes_cstr(&h->input), "\r\n\r\n")) == NULL) {
        if (h->input.n > HEAD_MAX_BYTES)
            return err_set(err, ERR_CORRUPT, "%s: the response headers are too long", h->told);
        if (!more(h))
            return broken(h, "no response", err);
    }
    const char *text = (const char *)h->input.p;
    size_t n = (size_t)(end - text) + 4;
    end[2] = '\0';
    *out = (struct head){0};
    if (strncmp(text, "HTTP/1.", 7) != 0)
        return err_set(err, ERR_CORRUPT, "%s does not speak HTTP", h->told);
    out->status = (int)strtol(text + strcspn(text, " "), NULL, 10);
    const char *length = field(text, "content-length:"), *how = field(text, "transfer-encoding:"),
               *after = field(text, "connection:");
    const char *etag = field(text, "etag:");
    size_t etag_n = etag != NULL ? strcspn(etag, "\r\n") : 0;
    (void)snprintf(h->etag, sizeof h->etag, "%.*s", etag_n < sizeof h->etag ? (int)etag_n : 0,
                   etag != NULL ? etag : "");
    const char *retry = field(text, "retry-after:");
    long retry_s = retry != NULL ? strtol(retry, NULL, 10) : 0;
    h->retry_after_s = retry_s > 0 && retry_s <= INT32_MAX ? (int)retry_s : 0;
    out->has_length = length != NULL;
    out->length = length != NULL ? strtoull(length, NULL, 10) : 0;
    out->chunked = how != NULL && strncasecmp(how, "chunked", 7) == 0;
    out->close = (after != NULL && strncasecmp(after, "close", 5) == 0) || text[7] == '0';
    used(h, n);
    return 0;
}

static int too_large(struct https *h, size_t most, struct err *err)
{
    return err_set(err, ERR_LIMIT, "%s: a response of more than %zu bytes", h->told, most);
}

static int read_exactly(struct https *h, uint64_t n, struct bytes *out, struct err *err)
{
    bytes_reserve(out, (size_t)n + 1);
    while (n > 0) {
        if (h->input.n == 0 && !more(h))
            return broken(h, "the response was truncated", err);
        size_t take = h->input.n < n ? h->input.n : (size_t)n;
        bytes_add(out, h->input.p, take);
        used(h, take);
        n -= take;
    }
    return 0;
}

static int read_line(struct https *h, char *line, size_t cap, struct err *err)
{
    const char *end;
    while ((end = strstr(bytes_cstr(&h->input), "\r\n")) == NULL)
        if (h->input.n > HEAD_MAX_BYTES || !more(h))
            return broken(h, "the response was truncated", err);
    size_t n = (size_t)(end - (const char *)h->input.p);
    (void)snprintf(line, cap, "%.*s", (int)(n < cap ? n : cap - 1), (const char *)h->input.p);
    used(h, n + 2);
    return 0;
}

static int read_chunks(struct https *h, size_t most, struct bytes *out, struct err *err)
{
    char line[64];
    for (;;) {
        int rc = read_line(h, line, sizeof line, err);
        uint64_t n = rc == 0 ? strtoull(line, NULL, 16) : 0;
        if (rc == 0 && n > most - out->n)
            rc = too_large(h, most, err);
        if (rc == 0 && n > 0)
            rc = read_exactly(h, n, out, err);
        if (rc == 0 && (n > 0 || line[0] != '0'))
            rc = read_line(h, line, sizeof line, err);
        else if (rc == 0) /* trailers, up to an empty line */
            do
                rc = read_line(h, line, sizeof line, err);
            while (rc == 0 && line[0] != '\0');
        if (rc != 0 || n == 0)
            return rc;
    }
}

static int read_body(struct https *h, const char *method, const struct head *head, size_t most,
                     struct bytes *out, struct err *err)
{
    if (strcmp(method, "HEAD") == 0 || head->status == 204 || head->status == 304)
        return 0;
    if (head->chunked)
        return read_chunks(h, most, out, err);
    if (head->has_length)
        return head->length > most ? too_large(h, most, err)
                                   : read_exactly(h, head->length, out, err);
    do { /* the body ends when the connection closes */
        bytes_add_slice(out, bytes_slice(&h->input));
        bytes_clear(&h->input);
        if (out->n > most)
            return too_large(h, most, err);
    } while (more(h));
    return 0;
}

/* ---- calls ---- */

static int call_once(struct https *h, const char *method, const char *path, struct slice fields,
                     struct slice body, size_t most, int *status, struct bytes *answer,
                     struct err *err)
{
    struct bytes text = {0};
    struct head head = {0};
    bytes_clear(answer);
    bytes_printf(&text, "%s %s HTTP/1.1\r\nHost: %s\r\nContent-Length: %zu\r\n%.*s\r\n", method,
                 path, h->told, body.n, SLICE_FMT(fields));
    errno = 0;
    int rc =
        send_all(h, bytes_slice(&text)) && send_all(h, body) ? 0 : broken(h, "cannot send", err);
    do
        rc = rc == 0 ? read_head(h, &head, err) : rc;
    while (rc == 0 && head.status / 100 == 1);
    if (rc == 0)
        rc = read_body(h, method, &head, most, answer, err);
    *status = head.status;
    if (rc != 0 || head.close || (!head.chunked && !head.has_length && head.status != 204))
        hang_up(h);
    bytes_free(&text);
    return rc;
}

int https_call(struct https *h, const char *method, const char *path, struct slice fields,
               struct slice body, size_t most, int *status, struct bytes *answer, struct err *err)
{
    bool old = h->stream != NULL;
    h->deadline_ms = h->call_ms > 0 ? stream_now_ms() + h->call_ms : INT64_MAX;
    int rc = old ? 0 : open_connection(h, err);
    if (rc == 0)
        rc = call_once(h, method, path, fields, body, most, status, answer, err);
    /* The server may have closed the idle connection, so retry once on a new one. */
    if (rc != ERR_UNAVAILABLE || !old)
        return rc;
    rc = open_connection(h, err);
    return rc != 0 ? rc : call_once(h, method, path, fields, body, most, status, answer, err);
}

const char *https_etag(const struct https *h)
{
    return h->etag;
}

int https_retry_after_s(const struct https *h)
{
    return h->retry_after_s;
}

const char *https_host(const struct https *h)
{
    return h->told;
}

int https_new(const char *url, const char *authorities, struct https **out, struct err *err)
{
    struct https *h = MEM_NEW(struct https);
    int rc = web_url_parse(&h->url, url, err);
    if (rc == 0 && (strstr(url, "://") == NULL || (*h->url.path && strcmp(h->url.path, "/") != 0)))
        rc =
            err_set(err, ERR_INVALID, "%s is not an address such as https://example.com:9000", url);
    if (rc != 0) {
        https_free(h);
        return rc;
    }
    h->url.path = NULL; /* it points into the caller's string */
    web_url_told(&h->url, h->told);
    h->authorities = authorities != NULL ? mem_strdup(authorities) : NULL;
    https_patience(h, 0, STEP_MS);
    *out = h;
    return 0;
}

void https_patience(struct https *h, int call_ms, int step_ms)
{
    h->call_ms = call_ms;
    h->step_ms = step_ms;
}

void https_stopped(struct https *h, bool (*stopped)(void *arg), void *arg)
{
    h->stopped = stopped;
    h->arg = arg;
}

void https_free(struct https *h)
{
    if (h == NULL)
        return;
    hang_up(h);
    bytes_free(&h->input);
    mem_free(h->authorities);
    mem_free(h);
}
