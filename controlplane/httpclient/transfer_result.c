/* Translates the end of a transfer into a response or an error. */
#include "httpclient/transfer.h"

#include "base/problem.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

static long number(const struct transfer *t, CURLINFO what)
{
    long value = 0;
    (void)t->curl->easy_getinfo(t->easy, what, &value);
    return value;
}

static const char *detail(const struct transfer *t, CURLcode code)
{
    return t->detail[0] != '\0' ? t->detail : t->curl->easy_strerror(code);
}

static int certificate_rejected(const struct transfer *t, struct err *err)
{
    long result = number(t, CURLINFO_SSL_VERIFYRESULT);
    return err_set(err, ERR_DENIED, "its certificate is not accepted: %s",
                   result > X509_V_ERR_UNSPECIFIED ? X509_verify_cert_error_string(result)
                                                   : detail(t, CURLE_PEER_FAILED_VERIFICATION));
}

/* The request has not been sent. */
static int not_connected(const struct transfer *t, CURLcode code, struct err *err)
{
    int os_errno = (int)number(t, CURLINFO_OS_ERRNO);
    long tunnel = number(t, CURLINFO_HTTP_CONNECTCODE);
    if (t->denied[0] != '\0' && !t->dialed)
        return err_set(err, ERR_DENIED, "the address %s is not allowed", t->denied);
    if (tunnel >= 300)
        return err_set(err, tunnel == 403 || tunnel == 407 ? ERR_DENIED : ERR_UNAVAILABLE,
                       "the proxy returned status %ld", tunnel);
    switch (code) {
    case CURLE_COULDNT_RESOLVE_HOST:
        return err_set(err, ERR_UNAVAILABLE, "the host name cannot be resolved");
    case CURLE_COULDNT_RESOLVE_PROXY: /* libcurl's message may contain the password */
        return err_set(err, ERR_UNAVAILABLE,
                       "the proxy's address is invalid or cannot be resolved");
    case CURLE_COULDNT_CONNECT:
        return err_set(err, ERR_UNAVAILABLE, "%s",
                       os_errno != 0 ? strerror(os_errno) : t->curl->easy_strerror(code));
    case CURLE_OPERATION_TIMEDOUT:
        if (!t->dialed)
            return err_set(err, ERR_UNAVAILABLE, "resolving the host name timed out");
        return err_set(err, ERR_UNAVAILABLE, "%s",
                       t->began_tls ? "the TLS handshake timed out" : strerror(ETIMEDOUT));
    case CURLE_PEER_FAILED_VERIFICATION:
        return certificate_rejected(t, err);
    case CURLE_SSL_CONNECT_ERROR:
        if (phrase_in(PHRASE_CURL_NOT_TLS, t->detail))
            return err_set(err, ERR_UNAVAILABLE, "it does not speak TLS on this port: try http://");
        return err_set(err, ERR_UNAVAILABLE, "no TLS connection: %s", detail(t, code));
    case CURLE_SSL_CACERT_BADFILE:
        return err_set(err, ERR_INVALID, "the CA certificates are not valid PEM");
    case CURLE_URL_MALFORMAT:
        return err_set(err, ERR_INVALID, "the URL is invalid");
    case CURLE_NOT_BUILT_IN:
    case CURLE_BAD_FUNCTION_ARGUMENT:
        return err_set(err, ERR_INVALID, "%s", t->curl->easy_strerror(code));
    default:
        return err_set(err, ERR_UNAVAILABLE, "%s", t->curl->easy_strerror(code));
    }
}

static int not_completed(const struct transfer *t, CURLcode code, struct err *err)
{
    const char *what = t->head_ended ? "the response was truncated" : "no response";
    if (t->too_large)
        return err_set(err, ERR_LIMIT, "a response of more than %zu bytes", t->r.max_bytes);
    if (t->head_bytes > OUTGOING_HEAD_MAX_BYTES || code == CURLE_OUT_OF_MEMORY) /* one long line */
        return err_set(err, ERR_CORRUPT, "the response headers are too long");
    if (code == CURLE_BAD_FUNCTION_ARGUMENT && t->head_bytes == 0) /* retrying cannot help */
        return err_set(err, ERR_INVALID, "libcurl rejects the request: %s", detail(t, code));
    if (t->bad_trailer)
        return err_set(err, ERR_UNAVAILABLE, "%s: a chunk is malformed", what);
    switch (code) {
    case CURLE_OK: /* libcurl accepts a response that ends within its headers */
    case CURLE_GOT_NOTHING:
    case CURLE_PARTIAL_FILE:
        return err_set(err, ERR_UNAVAILABLE, "%s: it closed the connection", what);
    case CURLE_OPERATION_TIMEDOUT:
        return err_set(err, ERR_UNAVAILABLE, "%s: timed out waiting for a response", what);
    case CURLE_SEND_ERROR:
        return err_set(err, ERR_UNAVAILABLE, "cannot send: %s", detail(t, code));
    case CURLE_TOO_MANY_REDIRECTS:
    case CURLE_UNSUPPORTED_PROTOCOL:
        return err_set(err, ERR_DENIED, "a redirect is not followed: %s", detail(t, code));
    default:
        return err_set(err, ERR_UNAVAILABLE, "%s: %s", what, detail(t, code));
    }
}

static int classify(const struct transfer *t, CURLcode code, struct err *err)
{
    if ((code == CURLE_OK && t->head_ended) || (t->too_large && (t->r.truncates || t->fills)))
        return 0;
    if (t->connected && !t->head_ended &&
        (code == CURLE_UNSUPPORTED_PROTOCOL || code == CURLE_WEIRD_SERVER_REPLY))
        return err_set(err, ERR_CORRUPT, "%s does not speak HTTP", t->host);
    int rc = t->connected ? not_completed(t, code, err) : not_connected(t, code, err);
    if (t->proxied)
        (void)err_wrap(err, "%s, through the proxy %s (see no_proxy)", t->host, t->proxy);
    else
        (void)err_wrap(err, "%s", t->host);
    return rc;
}

/* Some servers send a fraction of a second, which libcurl rounds down. */
static int retry_after_s(const struct transfer *t)
{
    struct slice text = outgoing_field(bytes_slice(&t->fields), "retry-after");
    const uint8_t *point = text.n > 0 ? slice_find(text, '.') : NULL;
    curl_off_t seconds = 0;
    (void)t->curl->easy_getinfo(t->easy, CURLINFO_RETRY_AFTER, &seconds);
    if (seconds < 0 || seconds > INT32_MAX)
        return 0;
    bool has_fraction = false;
    for (size_t i = 0; point != NULL && i < text.n; i++) {
        if (text.p + i != point && (text.p[i] < '0' || text.p[i] > '9'))
            return (int)seconds;
        has_fraction |= text.p + i > point && text.p[i] != '0';
    }
    return (int)seconds + (has_fraction && seconds < INT32_MAX);
}

/* In TLS 1.3 the client finishes the handshake first (RFC 8446, 4.4.2.4). A server that requires a
 * client certificate thus sends its alert in place of the response, and never reads the request. */
static bool is_handshake_rejected(const struct transfer *t, CURLcode code)
{
    return code == CURLE_RECV_ERROR && t->head_bytes == 0 &&
           (phrase_in(PHRASE_CURL_CERTIFICATE_REQUIRED, t->detail) ||
            phrase_in(PHRASE_CURL_BAD_CERTIFICATE, t->detail) ||
            phrase_in(PHRASE_CURL_HANDSHAKE_FAILURE, t->detail));
}

void transfer_finish(struct transfer *t, CURLcode code)
{
    struct err err = {0};
    if (is_handshake_rejected(t, code)) {
        t->connected = false;
        code = CURLE_SSL_CONNECT_ERROR;
    }
    struct outgoing_response response = {
        .error = classify(t, code, &err),
        .message = err.msg,
        .status = t->head_ended ? (int)number(t, CURLINFO_RESPONSE_CODE) : 0,
        .fields = bytes_slice(&t->fields),
        .body = t->body,
        .retry_after_s = retry_after_s(t),
        .connected = t->connected,
        .timed_out = code == CURLE_OPERATION_TIMEDOUT,
        .address_denied = !t->connected && t->denied[0] != '\0' && !t->dialed,
        .reused = t->connected && number(t, CURLINFO_NUM_CONNECTS) == 0};
    t->r.done(t->r.arg, &response);
    t->body = response.body;
}
