/* Decodes an HTTP/1.x response that has been read into memory (RFC 9112, sections 6 and 7). */
#ifndef HTTPCLIENT_RESPONSE_H
#define HTTPCLIENT_RESPONSE_H

#include "base/bytes.h"

enum response_state { RESPONSE_COMPLETE, RESPONSE_TRUNCATED, RESPONSE_MALFORMED };

/* Interim responses (1xx) other than 101 are skipped. `closed`: the server has closed the
 * connection, which ends a body without a length. *body is replaced. */
enum response_state response_decode(struct slice raw, bool closed, int *status, struct bytes *body);

#endif
