#include "httpclient/url.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static int parse_port(struct web_url *u, const char *text, const char *port, size_t n,
                      struct err *err)
{
    if (n == 0 || n > 5 || strspn(port, "0123456789") < n || strtol(port, NULL, 10) > 65535)
        return err_set(err, ERR_INVALID, "not a port in %s", text);
    (void)snprintf(u->port, sizeof u->port, "%.*s", (int)n, port);
    return 0;
}

int web_url_parse(struct web_url *u, const char *text, struct err *err)
{
    const char *p = text;
    *u = (struct web_url){.tls = strncmp(text, "https://", 8) == 0};
    if (u->tls || strncmp(text, "http://", 7) == 0)
        p += u->tls ? 8 : 7;
    size_t all = strcspn(p, "/?#");
    u->path = p + all;
    const char *host = p, *after;
    size_t n;
    if (*p == '[') { /* an IPv6 address */
        host++;
        n = strcspn(host, "]/?#");
        after = host + n + (host[n] == ']');
    } else {
        n = strcspn(p, ":/?#");
        after = p + n;
    }
    bool whole = after == p + all || *after == ':';
    if (n == 0 || n >= sizeof u->host || !whole || (host > p && host[n] != ']'))
        return err_set(err, ERR_INVALID, "not a server: %s", text);
    for (size_t i = 0; i < n; i++)
        if ((unsigned char)host[i] <= ' ' || host[i] == 0x7f || host[i] == '@')
            return err_set(err, ERR_INVALID, "not a server: %s", text);
    (void)snprintf(u->host, sizeof u->host, "%.*s", (int)n, host);
    return after == p + all ? 0
                            : parse_port(u, text, after + 1, (size_t)(p + all - after) - 1, err);
}

void web_url_told(const struct web_url *u, char out[WEB_TOLD_BYTES])
{
    bool colons = strchr(u->host, ':') != NULL;
    (void)snprintf(out, WEB_TOLD_BYTES, "%s%s%s%s%s", colons ? "[" : "", u->host, colons ? "]" : "",
                   *u->port ? ":" : "", u->port);
}
