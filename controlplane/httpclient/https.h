/* Blocking requests to one third-party server, through outgoing.h. Redirects are returned to the
 * caller and never followed. A request that the proxy of the environment fails is never sent
 * directly. */
#ifndef HTTPCLIENT_HTTPS_H
#define HTTPCLIENT_HTTPS_H

#include "base/bytes.h"
#include "base/err.h"
#include "httpclient/outgoing.h"

#include <stdbool.h>

struct https;

/* url: "https://host" or "http://host:port", without a path. authorities: a PEM file of CAs;
 * NULL: the system's, or those in SSL_CERT_FILE. The first request opens the connection. */
int https_new(const char *url, const char *authorities, struct https **out, struct err *err);
/* Sets the timeouts for a whole call (0: none) and for each of its steps (default: 60 s). */
void https_patience(struct https *h, int call_ms, int step_ms);
/* Sets a callback that is polled five times a second while a call waits; true aborts the call. */
void https_stopped(struct https *h, bool (*stopped)(void *arg), void *arg);
void https_free(struct https *h);               /* NULL is allowed */
const char *https_host(const struct https *h);  /* for messages */
int https_retry_after_s(const struct https *h); /* of the last response; 0: none */

/* fields: header lines, each ending in CRLF. The response body replaces *answer.
 * ERR_UNAVAILABLE: no complete response, although the server may have executed the request.
 * ERR_LIMIT: the body is larger than `most`. */
int https_call(struct https *h, const char *method, const char *path, struct slice fields,
               struct slice body, size_t most, int *status, struct bytes *answer, struct err *err);

#endif
