/* A small blocking HTTP/1.1 client over TLS or plain TCP, for other people's servers: one
 * connection that is used again, whole bodies, time-outs. Redirects are answers like others: nobody
 * is led to another host. */
#ifndef HTTPCLIENT_HTTPS_H
#define HTTPCLIENT_HTTPS_H

#include "base/bytes.h"
#include "base/err.h"

#include <stdbool.h>

enum { HTTPS_ETAG_BYTES = 200 };

struct https;

/* url: "https://host", "http://host:port"; nothing behind it. authorities: a file in PEM; NULL: the
 * system's, or those of SSL_CERT_FILE. Connects with the first request. */
int https_new(const char *url, const char *authorities, struct https **out, struct err *err);
/* How long one call may take as a whole (0: for ever), and each step of it (60 s unless changed).
 */
void https_patience(struct https *h, int call_ms, int step_ms);
/* Asked five times a second while a call waits; true ends it. */
void https_stopped(struct https *h, bool (*stopped)(void *arg), void *arg);
void https_free(struct https *h);               /* NULL is allowed */
const char *https_host(const struct https *h);  /* as in the Host field */
const char *https_etag(const struct https *h);  /* of the last response; "": it had none */
int https_retry_after_s(const struct https *h); /* likewise; 0: it had none in seconds */

/* fields: lines of the head, each with its end. The answer's body goes into *answer (cleared
 * first). ERR_UNAVAILABLE: no whole answer, perhaps after the server has done it; ERR_LIMIT: it is
 * larger than `most`. */
int https_call(struct https *h, const char *method, const char *path, struct slice fields,
               struct slice body, size_t most, int *status, struct bytes *answer, struct err *err);

#endif
