#include "policy/access/host.h"

#include "base/codec.h"
#include "base/ip.h"

#include <stdio.h>

enum { BYTES = HOST_BITS / 8, IPV4_AT = 12, IPV4_BITS = 32 };

static const uint8_t mapped[IPV4_AT] = {[10] = 0xff, [11] = 0xff};

bool host_parse(struct slice text, struct host *out)
{
    struct slice length = ip_take_suffix(&text, '/');
    unsigned most = HOST_BITS, bits = 0;
    *out = (struct host){.bits = HOST_BITS};
    if (ip_parse_v4(text, out->byte + IPV4_AT)) {
        memcpy(out->byte, mapped, IPV4_AT);
        most = IPV4_BITS;
    } else {
        if (text.n > 2 && text.p[0] == '[' && text.p[text.n - 1] == ']')
            text = slice_of(text.p + 1, text.n - 2);
        out->zone = ip_take_suffix(&text, '%');
        if ((out->zone.p && !out->zone.n) || !ip_parse_v6(text, out->byte))
            return false;
    }
    if (!length.p)
        return true;
    if (!ip_parse_decimal(length, most, &bits))
        return false;
    out->bits = HOST_BITS - most + bits;
    return true;
}

static bool is_ipv4(const struct host *h)
{
    return h->bits >= HOST_BITS - IPV4_BITS && memcmp(h->byte, mapped, IPV4_AT) == 0;
}

bool host_contains(const struct host *range, const struct host *address)
{
    unsigned whole = range->bits / 8, rest = range->bits % 8;
    return is_ipv4(range) == is_ipv4(address) &&
           (!range->zone.n || slice_eq(range->zone, address->zone)) &&
           memcmp(range->byte, address->byte, whole) == 0 &&
           (!rest || (range->byte[whole] ^ address->byte[whole]) >> (8 - rest) == 0);
}

bool host_matches(struct slice entry, struct slice address)
{
    struct host range, client;
    return slice_eq_str(entry, "*") || slice_eq(entry, address) ||
           (host_parse(entry, &range) && host_parse(address, &client) &&
            host_contains(&range, &client));
}

const char *host_why_unmatched(struct slice entry)
{
    static const uint8_t zeros[BYTES];
    struct host h;
    if (slice_eq_str(entry, "*"))
        return NULL;
    if (!host_parse(entry, &h))
        return "it is not an IP address or a CIDR range, and host names are not resolved";
    size_t from = is_ipv4(&h) ? IPV4_AT : 0;
    if (h.bits == HOST_BITS && memcmp(h.byte + from, zeros, BYTES - from) == 0)
        return "no client has the unspecified address; \"*\" matches every client";
    bool multicast = is_ipv4(&h) ? h.bits >= HOST_BITS - IPV4_BITS + 4 && h.byte[IPV4_AT] >> 4 == 14
                                 : h.bits >= 8 && h.byte[0] == 0xff;
    return multicast ? "no client has a multicast address" : NULL;
}

static struct slice write_address(const struct host *h, char room[HOST_TEXT_BYTES])
{
    int n = 0;
    for (size_t i = 0; i < BYTES; i += 2)
        n += snprintf(room + n, (size_t)(HOST_TEXT_BYTES - n), "%s%x", i ? ":" : "",
                      (unsigned)h->byte[i] << 8 | h->byte[i + 1]);
    return slice_of(room, (size_t)n);
}

struct slice host_normalize(struct slice text, char room[HOST_TEXT_BYTES])
{
    struct host h;
    if (!host_parse(text, &h) || h.bits != HOST_BITS)
        return text;
    return write_address(&h, room);
}

struct slice host_first(const struct host *range, char room[HOST_TEXT_BYTES])
{
    struct host h = *range;
    for (unsigned bit = h.bits; bit < HOST_BITS; bit++)
        h.byte[bit / 8] &= (uint8_t) ~(0x80U >> bit % 8);
    return write_address(&h, room);
}

struct slice host_after(const struct host *range, char room[HOST_TEXT_BYTES])
{
    struct host h = *range;
    for (unsigned bit = h.bits; bit < HOST_BITS; bit++)
        h.byte[bit / 8] |= (uint8_t)(0x80U >> bit % 8);
    for (size_t i = BYTES; i-- > 0;) {
        h.byte[i] = (uint8_t)(h.byte[i] + 1);
        if (h.byte[i] != 0)
            break;
    }
    return write_address(&h, room);
}
