/* Parsing and formatting of "host:port". */
#include "address/address.h"

#include "base/uri_parts.h"

#include <stdio.h>
#include <string.h>

bool address_split(const char *text, char host[256], int *port)
{
    struct uri_authority a;
    if (!uri_parse_authority(slice_str(text), &a) || a.user_info.p != NULL || a.host.n == 0 ||
        a.host.n >= 256 || a.port.n > 5)
        return false;
    *port = (int)slice_to_int(a.port, UINT16_MAX);
    if (*port < 0)
        return false;
    for (size_t i = 0; i < a.host.n; i++) /* characters invalid in a name or a URL's host */
        if (a.host.p[i] <= ' ' || a.host.p[i] == '/' || a.host.p[i] == 0x7f)
            return false;
    memcpy(host, a.host.p, a.host.n);
    host[a.host.n] = 0;
    return true;
}

void address_join(const char *host, int port, char *out, size_t out_size)
{
    (void)snprintf(out, out_size, strchr(host, ':') ? "[%s]:%d" : "%s:%d", host, port);
}
