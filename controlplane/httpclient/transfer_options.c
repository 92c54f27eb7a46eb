/* Translates a request into the options of an easy handle. */
#include "httpclient/transfer.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"
#include "base/version.h"
#include "httpclient/proxy.h"
#include "httpclient/signature.h"

#include <openssl/sha.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#define SET(t, option, value)                                                                      \
    ((t)->bad_option |= (t)->curl->easy_setopt((t)->easy, CURLOPT_##option, value) != CURLE_OK)

enum { BULK_BUFFER_BYTES = 128 << 10 }; /* libcurl's default needs a system call for 16 KiB */

static const char token_characters[] =
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789!#$%&'*+-.^_`|~";

static void add_header(struct transfer *t, const char *line)
{
    t->headers = t->curl->slist_append(t->headers, line);
    ASSERT(t->headers != NULL);
}

/* Validates a header line without its CRLF, and adds it. */
static int add_field(struct transfer *t, struct bytes *line, struct err *err)
{
    const char *text = bytes_cstr(line);
    size_t name_n = strspn(text, token_characters);
    if (name_n == 0 || text[name_n] != ':')
        return err_set(err, ERR_INVALID, "a request header has an invalid name");
    for (size_t i = name_n; i < line->n; i++)
        if ((line->p[i] < ' ' && line->p[i] != '\t') || line->p[i] == 0x7f)
            return err_set(err, ERR_INVALID, "the header %.*s contains a control character",
                           (int)name_n, text);
    if (name_n + 1 + strspn(text + name_n + 1, " \t") == line->n) {
        if (t->r.s3 != NULL) /* its notation for libcurl could not be signed */
            return err_set(err, ERR_INVALID, "the header %.*s is empty", (int)name_n, text);
        line->p[name_n] = ';'; /* libcurl's notation; "Name:" would remove the header */
        line->n = name_n + 1;
    }
    add_header(t, bytes_cstr(line));
    return 0;
}

static int add_fields(struct transfer *t, struct err *err)
{
    struct bytes line = {0};
    int rc = 0;
    for (struct slice rest = t->r.fields; rc == 0 && rest.n > 0;) {
        const uint8_t *end = memmem(rest.p, rest.n, "\r\n", 2);
        size_t n = end != NULL ? (size_t)(end - rest.p) : rest.n;
        bytes_clear(&line);
        bytes_add(&line, rest.p, n);
        rc = add_field(t, &line, err);
        rest = end != NULL ? slice_of(end + 2, rest.n - n - 2) : SLICE_NULL;
    }
    bytes_free(&line);
    return rc;
}

static const uint8_t *body_of(const struct transfer *t)
{
    return t->r.body.n > 0 ? t->r.body.p : (const uint8_t *)"";
}

static int add_named(struct transfer *t, const char *name, const char *value, struct err *err)
{
    struct bytes line = {0};
    bytes_printf(&line, "%s: %s", name, value);
    int rc = add_field(t, &line, err);
    bytes_free(&line);
    return rc;
}

/* Host is set here so that it is sent as it is signed. Like libcurl, it omits the usual port. */
static int add_signed_fields(struct transfer *t, const struct signed_request *r, struct err *err)
{
    struct web_url server = t->url;
    char host[WEB_TOLD_BYTES];
    if (strcmp(server.port, server.tls ? "443" : "80") == 0)
        server.port[0] = '\0';
    web_url_told(&server, host);
    int rc = add_named(t, "Host", host, err);
    if (rc == 0)
        rc = add_named(t, "x-amz-date", r->date, err);
    if (rc == 0)
        rc = add_named(t, "x-amz-content-sha256", r->payload_hash, err);
    if (rc == 0 && t->r.s3->session_token != NULL)
        rc = add_named(t, "x-amz-security-token", t->r.s3->session_token, err);
    return rc;
}

/* Signs the headers that have been added so far. */
static int set_signature(struct transfer *t, struct err *err)
{
    const struct outgoing_s3 *s3 = t->r.s3;
    uint8_t digest[SHA256_DIGEST_LENGTH];
    struct bytes hash = {0}, line = {0};
    char date[TIME_TEXT_SIZE];
    struct tm utc;
    size_t cap = 0;
    if (strpbrk(s3->access_key, "\r\n") != NULL || strpbrk(s3->region, ":\r\n") != NULL)
        return err_set(err, ERR_INVALID,
                       "the access key or the region contains an invalid character");
    if (t->r.body_sha256 != NULL)
        memcpy(digest, t->r.body_sha256, sizeof digest);
    else
        SHA256(body_of(t), t->r.body.n, digest);
    hex_add(&hash, slice_of(digest, sizeof digest));
    (void)strftime(date, sizeof date, "%Y%m%dT%H%M%SZ", gmtime_r(&(time_t){time(NULL)}, &utc));
    struct signed_request r = {.method = t->r.method,
                               .target = t->url.path,
                               .payload_hash = bytes_cstr(&hash),
                               .date = date};
    int rc = add_signed_fields(t, &r, err);
    for (const struct curl_slist *h = t->headers; h != NULL; h = h->next) {
        MEM_ROOM(r.header, r.headers_n, cap, 8);
        r.header[r.headers_n++] = h->data;
    }
    if (rc == 0)
        rc = signature_add(&r, s3, &line, err);
    if (rc == 0)
        rc = add_field(t, &line, err);
    mem_free((void *)r.header);
    bytes_free(&hash);
    bytes_free(&line);
    return rc;
}

static void set_method(struct transfer *t)
{
    const char *method = t->r.method;
    bool is_head = strcmp(method, "HEAD") == 0, is_get = strcmp(method, "GET") == 0;
    bool has_body = !is_head && (t->r.body.n > 0 || (!is_get && strcmp(method, "DELETE") != 0));
    if (is_head)
        SET(t, NOBODY, 1L);
    else if (strcmp(method, has_body ? "POST" : "GET") != 0)
        SET(t, CUSTOMREQUEST, method);
    if (!has_body)
        return;
    SET(t, POSTFIELDSIZE_LARGE, (curl_off_t)t->r.body.n);
    SET(t, POSTFIELDS, body_of(t));
    /* libcurl would add a form's Content-Type, and Expect for a large body. An empty value removes
     * a header, so a signed request has none. */
    if (outgoing_field(t->r.fields, "Content-Type").p == NULL)
        add_header(t, t->r.s3 != NULL ? "Content-Type: application/octet-stream" : "Content-Type:");
    if (t->r.s3 == NULL)
        add_header(t, "Expect:");
    SET(t, EXPECT_100_TIMEOUT_MS, 1L);
}

static void set_route(struct transfer *t)
{
    const char *proxy = t->r.direct ? NULL : proxy_for(&t->url);
    t->proxied = proxy != NULL;
    if (t->proxied)
        proxy_name(proxy, t->proxy);
    SET(t, CURLU, t->location);
    SET(t, PROTOCOLS_STR, "http,https");
    SET(t, REDIR_PROTOCOLS_STR, t->url.tls ? "https" : "http,https");
    SET(t, FOLLOWLOCATION, (long)(t->r.max_redirects > 0));
    SET(t, MAXREDIRS, (long)t->r.max_redirects);
    SET(t, HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    SET(t, PROXY, t->proxied ? proxy : "");
    SET(t, NOPROXY, "");
    SET(t, SUPPRESS_CONNECT_HEADERS, 1L);
    /* OpenSSL's rules for names are those of all other connections. They can be used only if every
     * handshake of the transfer is with the URL's host. */
    t->checks_name = t->url.tls && t->r.max_redirects <= 0 &&
                     !(t->proxied && strncasecmp(proxy, "https:", 6) == 0);
}

static void set_tls(struct transfer *t)
{
    const char *none = NULL;
    struct curl_blob pem = {(void *)t->r.authorities_pem.p, t->r.authorities_pem.n, CURL_BLOB_COPY};
    SET(t, SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2);
    SET(t, SSL_VERIFYHOST, t->checks_name ? 0L : 2L);
    SET(t, SSL_CTX_FUNCTION, transfer_on_tls);
    SET(t, SSL_CTX_DATA, t);
    /* libcurl's default paths are those of the machine that built it. */
    SET(t, CAINFO, none);
    SET(t, CAPATH, none);
    SET(t, PROXY_CAINFO, none);
    SET(t, PROXY_CAPATH, none);
    if (pem.len > 0) {
        SET(t, CAINFO_BLOB, &pem);
        SET(t, PROXY_CAINFO_BLOB, &pem);
    }
}

static void set_timeouts(struct transfer *t)
{
    long stall_ms = t->r.stall_ms > 0 ? t->r.stall_ms : OUTGOING_STALL_MS;
    SET(t, TIMEOUT_MS, (long)t->r.timeout_ms);
    /* This includes name resolution, which waits for seconds if one name server is down. */
    SET(t, CONNECTTIMEOUT_MS, t->r.timeout_ms > 0 ? t->r.timeout_ms : stall_ms);
    SET(t, LOW_SPEED_LIMIT, 1L);
    SET(t, LOW_SPEED_TIME, (stall_ms + 999) / 1000);
    SET(t, NOSIGNAL, 1L);
    SET(t, QUICK_EXIT, 1L); /* or ending a transfer would block until getaddrinfo returns */
}

int transfer_prepare(struct transfer *t, struct err *err)
{
    char agent[64];
    if (*t->r.method == '\0' || t->r.method[strspn(t->r.method, token_characters)] != '\0')
        return err_set(err, ERR_INVALID, "the request method is invalid");
    t->easy = t->curl->easy_init();
    t->location = t->curl->url();
    ASSERT(t->easy != NULL && t->location != NULL);
    /* An object's name may contain "/../". */
    if (t->curl->url_set(t->location, CURLUPART_URL, t->r.url, CURLU_PATH_AS_IS) != CURLUE_OK)
        return err_set(err, ERR_INVALID, "the URL is invalid");
    int rc = add_fields(t, err);
    set_method(t);
    if (rc == 0 && t->r.s3 != NULL)
        rc = set_signature(t, err);
    if (rc != 0)
        return rc;
    set_route(t);
    set_tls(t);
    set_timeouts(t);
    if (t->r.into != NULL && t->r.into->cap > BULK_BUFFER_BYTES)
        SET(t, BUFFERSIZE, (long)BULK_BUFFER_BYTES);
    (void)snprintf(agent, sizeof agent, "writ/%s", writ_version);
    SET(t, USERAGENT, agent);
    SET(t, HTTPHEADER, t->headers);
    SET(t, PRIVATE, t);
    SET(t, ERRORBUFFER, t->detail);
    SET(t, HEADERFUNCTION, transfer_on_header);
    SET(t, HEADERDATA, t);
    SET(t, WRITEFUNCTION, transfer_on_body);
    SET(t, WRITEDATA, t);
    SET(t, OPENSOCKETFUNCTION, transfer_on_socket);
    SET(t, OPENSOCKETDATA, t);
    SET(t, PREREQFUNCTION, transfer_on_connected);
    SET(t, PREREQDATA, t);
    return t->bad_option ? err_set(err, ERR_UNSUPPORTED, "libcurl lacks a required option") : 0;
}
