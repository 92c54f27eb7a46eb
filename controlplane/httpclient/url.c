#include "httpclient/url.h"

#include "base/uri_parts.h"

#include <stdio.h>
#include <string.h>

static bool is_usable_host(struct slice host)
{
    for (size_t i = 0; i < host.n; i++)
        if (host.p[i] <= ' ' || host.p[i] == 0x7f)
            return false;
    return host.n > 0;
}

int web_url_parse(struct web_url *u, const char *text, struct err *err)
{
    struct uri_parts parts = uri_parse_server(slice_str(text));
    struct uri_authority server;
    *u = (struct web_url){.tls = slice_eq_str(parts.scheme, "https"),
                          .path = (const char *)parts.path.p};
    if ((parts.scheme.p != NULL && !uri_is_http(&parts)) ||
        !uri_parse_authority(parts.authority, &server) || server.user_info.p != NULL ||
        !is_usable_host(server.host) || server.host.n >= sizeof u->host)
        return err_set(err, ERR_INVALID, "not a server: %s", text);
    (void)snprintf(u->host, sizeof u->host, "%.*s", SLICE_FMT(server.host));
    if (server.port.p == NULL)
        return 0;
    if (server.port.n >= sizeof u->port || slice_to_int(server.port, UINT16_MAX) < 0)
        return err_set(err, ERR_INVALID, "not a port in %s", text);
    (void)snprintf(u->port, sizeof u->port, "%.*s", SLICE_FMT(server.port));
    return 0;
}

void web_url_told(const struct web_url *u, char out[WEB_TOLD_BYTES])
{
    bool colons = strchr(u->host, ':') != NULL;
    (void)snprintf(out, WEB_TOLD_BYTES, "%s%s%s%s%s", colons ? "[" : "", u->host, colons ? "]" : "",
                   *u->port ? ":" : "", u->port);
}
