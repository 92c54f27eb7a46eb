/* A connection to a server, plain or with TLS: blocking for its caller, with a deadline for every
 * step. With TLS the server's certificate must come from an authority that counts and be of the
 * name that was dialled, unless it is pinned. */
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
    const char *host; /* a name or an address; or the path of a Unix socket, with a "/" */
    const char *port; /* a number */
    bool tls;
    const char *name;        /* that the certificate must be of; NULL or "": `host` */
    const char *authorities; /* a file (keyfile.h); NULL or "": the system's, or SSL_CERT_FILE's */
    const char *certificate; /* a file with the caller's own and its key; NULL or "": none */
    const char *password_file;    /* of that file; NULL or "": none */
    const char *more_authorities; /* trusted in addition, if it can be read; NULL or "": none */
    const struct stream_pin *pin;
    size_t pins_n;
    int timeout_ms; /* for each address, handshake included */
    /* Asked five times a second while somebody waits; true ends it. NULL: nobody can. */
    bool (*stopped)(void *arg);
    void *arg;
};

/* The message is only why. ERR_UNAVAILABLE: nobody there, or no handshake; ERR_DENIED: the
 * certificate does not pass; ERR_INVALID: a file of `to` is not what it should be. */
int stream_open(const struct stream_to *to, struct stream **out, struct err *err);
void stream_close(struct stream *s); /* NULL is allowed */

/* deadline_ms: of stream_now_ms. Bytes that came; 0 at the end; -1 with errno: ETIMEDOUT at the
 * deadline or when the caller was stopped. */
ssize_t stream_read(struct stream *s, void *p, size_t n, int64_t deadline_ms);
/* All of it; false with errno. */
bool stream_write(struct stream *s, struct slice text, int64_t deadline_ms);
/* What errno says after one of them failed, or what TLS said. */
const char *stream_why(const struct stream *s);

int64_t stream_now_ms(void); /* the monotonic clock */

#endif
