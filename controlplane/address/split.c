/* Parsing and formatting of "host:port". */
#include "address/address.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

bool address_split(const char *text, char host[256], int *port)
{
    const char *colon = strrchr(text, ':');
    if (!colon || colon == text || !colon[1] || strlen(colon + 1) > 5 ||
        strspn(colon + 1, "0123456789") != strlen(colon + 1))
        return false;
    *port = (int)strtol(colon + 1, NULL, 10);
    size_t n = (size_t)(colon - text);
    if (*text == '[') {
        if (n < 3 || colon[-1] != ']')
            return false;
        text++;
        n -= 2;
    } else if (memchr(text, ':', n)) {
        return false;
    }
    if (n >= 256 || *port > 65535)
        return false;
    for (size_t i = 0; i < n; i++) /* characters invalid in a name or a URL's host */
        if ((unsigned char)text[i] <= ' ' || text[i] == '/' || text[i] == 0x7f)
            return false;
    memcpy(host, text, n);
    host[n] = 0;
    return true;
}

void address_join(const char *host, int port, char *out, size_t out_size)
{
    (void)snprintf(out, out_size, strchr(host, ':') ? "[%s]:%d" : "%s:%d", host, port);
}
