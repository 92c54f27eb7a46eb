/* Parses server addresses as users write them. */
#ifndef HTTPCLIENT_URL_H
#define HTTPCLIENT_URL_H

#include "base/err.h"

#include <stdbool.h>

struct web_url {
    bool tls;         /* https:// */
    char host[256];   /* name or address; an IPv6 address without its brackets */
    char port[6];     /* "" if not specified */
    const char *path; /* points into the input after the port: "" or "/..." */
};

/* Accepts "https://host:port/path", "http://[::1]:8080", "host:port" and "host". Returns
 * ERR_INVALID with the reason otherwise. User names and passwords are rejected because they
 * would be visible in logs and process lists. */
int web_url_parse(struct web_url *u, const char *text, struct err *err);

enum { WEB_TOLD_BYTES = 272 };
/* Formats the value of HTTP's Host header: "host:port", or "host" if no port was specified. */
void web_url_told(const struct web_url *u, char out[WEB_TOLD_BYTES]);

#endif
