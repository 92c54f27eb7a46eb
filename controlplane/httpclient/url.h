/* Addresses of servers as people write them. */
#ifndef HTTPCLIENT_URL_H
#define HTTPCLIENT_URL_H

#include "base/err.h"

#include <stdbool.h>

struct web_url {
    bool tls;         /* https:// */
    char host[256];   /* name or address; an IPv6 address without its brackets */
    char port[6];     /* "" when the text names none */
    const char *path; /* what stands behind host and port, in the text itself: "" or "/..." */
};

/* "https://host:port/path", "http://[::1]:8080", "host:port", "host". ERR_INVALID: no server; the
 * message says what is wrong with it. User names and passwords are not taken: they would be seen in
 * logs and process lists. */
int web_url_parse(struct web_url *u, const char *text, struct err *err);

enum { WEB_TOLD_BYTES = 272 };
/* "host:port", or "host" where no port was named: as it stands in HTTP's field Host. */
void web_url_told(const struct web_url *u, char out[WEB_TOLD_BYTES]);

#endif
