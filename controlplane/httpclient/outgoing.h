/* The HTTP client for third-party servers, on libcurl's multi interface. It runs many requests at
 * once on one thread, reuses connections, and buffers responses up to a limit. With TLS, the
 * server's certificate must be issued by a trusted CA and match the host. See https.h for blocking
 * calls, and proxy.h for the choice of a proxy. */
#ifndef HTTPCLIENT_OUTGOING_H
#define HTTPCLIENT_OUTGOING_H

#include "base/buf.h"
#include "base/bytes.h"
#include "base/err.h"

enum {
    OUTGOING_REQUESTS = 256,            /* default of max_requests */
    OUTGOING_STALL_MS = 60000,          /* default of stall_ms */
    OUTGOING_HEAD_MAX_BYTES = 64 << 10, /* of a response */
    OUTGOING_AUTHORITIES_KEPT_MS = 60000,
};

struct outgoing;
struct transfer;
struct sockaddr;
struct uv_loop_s;

struct outgoing_config {
    struct uv_loop_s *loop;  /* drives the requests; NULL: outgoing_wait does */
    const char *authorities; /* CA file (keyfile.h); NULL or "": the system's, or SSL_CERT_FILE */
    size_t max_requests;     /* in flight; as many idle connections are kept */
};

/* Credentials for AWS Signature Version 4, for the service S3. */
struct outgoing_s3 {
    const char *access_key, *secret_key, *region;
    const char *session_token; /* NULL: none */
};

struct outgoing_response {
    /* 0: a complete response, whatever its status. Otherwise `message` begins with the host:
     * ERR_UNAVAILABLE: no complete response, although the server may have executed the request.
     * ERR_DENIED: the certificate or the address was rejected, or the proxy denied the request.
     * ERR_LIMIT: the body is too large. ERR_CORRUPT: the response is not HTTP.
     * ERR_INVALID: the URL, the proxy's address or `authorities_pem` cannot be used. */
    int error;
    const char *message;
    int status;          /* 0: none was received */
    struct slice fields; /* header lines; see outgoing_field */
    struct bytes body;   /* the callback may take it, and must then leave it zeroed */
    int retry_after_s;   /* from a number or a date; 0: none */
    bool reused;         /* no new connection was made */
    bool connected;      /* false: the request has not been sent */
    bool timed_out;      /* with ERR_UNAVAILABLE */
    bool address_denied; /* `allows` rejected every address */
};

struct outgoing_request {
    const char *method, *url;     /* the URL's path and query are sent as they are */
    struct slice fields;          /* header lines, each ending in CRLF */
    struct slice body;            /* borrowed until the request ends; all else is copied */
    size_t max_bytes;             /* of the response body */
    bool truncates;               /* a longer body is cut off at max_bytes, and is no error */
    int timeout_ms;               /* for the whole request; 0: none */
    int stall_ms;                 /* without progress; rounded up to seconds */
    int max_redirects;            /* 0: a redirect is the response. TLS is never given up. */
    bool direct;                  /* ignore the proxy variables */
    struct slice authorities_pem; /* trusted in place of the client's CAs, unless empty */
    /* Receives the body of a 2xx response instead of response.body. What exceeds its capacity is
     * cut off. Borrowed until the request ends; may be NULL. */
    struct buf *into;
    /* Signs the request. All of `fields` are signed, and none may be empty. The path and the query
     * must be in canonical form: all but unreserved characters percent-encoded in upper case, and
     * parameters as NAME=VALUE, sorted by name. NULL: unsigned. */
    const struct outgoing_s3 *s3;
    const uint8_t *body_sha256; /* for the signature; NULL: outgoing_start computes it */
    /* Sees each resolved address before it is connected to, and that of a reused connection before
     * anything is sent. A proxy resolves names itself, so with one this sees only an address that
     * is written in `url`. It must not call this module. NULL: all are allowed. */
    bool (*allows)(void *arg, const struct sockaddr *address);
    /* Called once, and never from outgoing_start. The response is valid until it returns. It may
     * start and cancel other requests and, with a loop, free the client. */
    void (*done)(void *arg, struct outgoing_response *response);
    void *arg;
};

/* Does not load libcurl; the first request does. A client belongs to one thread. */
struct outgoing *outgoing_new(const struct outgoing_config *config);
/* Cancels all requests. A loop must run once more to release the memory. NULL is allowed. */
void outgoing_free(struct outgoing *o);

/* *out (may be NULL) is valid until `done` is called. After an error `done` is not called:
 * ERR_INVALID for the request or the CA file, ERR_LIMIT if max_requests are in flight, and
 * ERR_UNSUPPORTED without libcurl. */
int outgoing_start(struct outgoing *o, const struct outgoing_request *r, struct transfer **out,
                   struct err *err);
void outgoing_cancel(struct outgoing *o, struct transfer *t); /* `done` is not called */
/* The bytes that have been sent and received so far. */
uint64_t outgoing_progress(const struct transfer *t);

/* For a client without a loop: advances its requests, and blocks for at most wait_ms. */
void outgoing_wait(struct outgoing *o, int wait_ms);

/* The trimmed value of the first header line with this name; SLICE_NULL if there is none. */
struct slice outgoing_field(struct slice fields, const char *name);

#endif
