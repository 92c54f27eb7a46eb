/* A blocking connection to a server, plaintext or TLS, with a deadline for every step. With TLS,
 * the server's certificate must be issued by a trusted CA and match the expected name, unless it
 * is pinned. */
#ifndef HTTPCLIENT_STREAM_H
#define HTTPCLIENT_STREAM_H

#include "base/err.h"
#include "base/slice.h"

#include <sys/types.h>

struct stream;

/* A certificate that is accepted whatever its issuer, names and dates. */
struct stream_pin {
    uint8_t sha256[32]; /* of its DER encoding */
};

struct stream_to {
    const char *host; /* name, IP address, or Unix socket path (contains "/") */
    const char *port; /* numeric */
    bool tls;
    const char *name;             /* expected in the certificate; NULL or "": `host` */
    const char *authorities;      /* CA file (keyfile.h); NULL or "": system or SSL_CERT_FILE */
    const char *certificate;      /* file with client certificate and key; NULL or "": none */
    const char *password_file;    /* for `certificate`; NULL or "": none */
    const char *more_authorities; /* extra CA file, used if readable; NULL or "": none */
    const struct stream_pin *pin;
    size_t pins_n;
    bool *lacks_tls; /* set to true if the server responds in plain text; may be NULL */
    int timeout_ms;  /* for each address, handshake included */
    /* Polled five times a second during a wait; true aborts the wait. May be NULL. */
    bool (*stopped)(void *arg);
    void *arg;
};

/* The error message contains only the reason. ERR_UNAVAILABLE: the connection or handshake
 * failed. ERR_DENIED: the certificate was rejected. ERR_INVALID: a file named in `to` is
 * invalid. */
int stream_open(const struct stream_to *to, struct stream **out, struct err *err);
void stream_close(struct stream *s); /* NULL is allowed */

/* deadline_ms is on the clock of stream_now_ms. Returns the number of bytes read, 0 at end of
 * stream, or -1 with errno set: ETIMEDOUT if the deadline passed or `stopped` returned true. */
ssize_t stream_read(struct stream *s, void *p, size_t n, int64_t deadline_ms);
/* Writes all of the text. Sets errno on failure. */
bool stream_write(struct stream *s, struct slice text, int64_t deadline_ms);
/* Describes the last failed read or write, from errno or the TLS error. */
const char *stream_why(const struct stream *s);

int64_t stream_now_ms(void); /* the monotonic clock */

#endif
