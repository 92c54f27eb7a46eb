#include "base/ip.h"

#include <arpa/inet.h>

struct slice ip_take_suffix(struct slice *text, char separator)
{
    const uint8_t *at = text->n ? memchr(text->p, separator, text->n) : NULL;
    if (!at)
        return SLICE_NULL;
    struct slice suffix = slice_of(at + 1, text->n - (size_t)(at - text->p) - 1);
    text->n = (size_t)(at - text->p);
    return suffix;
}

bool ip_parse_decimal(struct slice text, unsigned most, unsigned *out)
{
    int64_t v = slice_to_int(text, most);
    *out = (unsigned)v;
    return v >= 0 && (text.n == 1 || text.p[0] != '0');
}

static bool parse_family(int family, struct slice text, uint8_t *out)
{
    char terminated[INET6_ADDRSTRLEN];
    /* inet_pton would ignore whatever follows a NUL. */
    if (text.n == 0 || text.n >= sizeof terminated || slice_find(text, '\0') != NULL)
        return false;
    memcpy(terminated, text.p, text.n);
    terminated[text.n] = '\0';
    return inet_pton(family, terminated, out) == 1;
}

bool ip_parse_v4(struct slice text, uint8_t out[4])
{
    return parse_family(AF_INET, text, out);
}

bool ip_parse_v6(struct slice text, uint8_t out[IP_V6_BYTES])
{
    return parse_family(AF_INET6, text, out);
}

bool ip_parse_as_resolver(const char *host, uint8_t out[IP_V6_BYTES])
{
    static const uint8_t mapped[IP_V4_MAPPED_AT] = {[10] = 0xff, [11] = 0xff};
    struct in_addr v4;
    if (inet_aton(host, &v4) == 0)
        return ip_parse_v6(slice_str(host), out);
    memcpy(out, mapped, sizeof mapped);
    memcpy(out + IP_V4_MAPPED_AT, &v4, sizeof v4);
    return true;
}
