#include "protovalidate/addresses.h"

#include "base/codec.h"
#include "base/ip.h"
#include "base/percent.h"
#include "base/uri_parts.h"

enum { LABEL_BYTES_MAX = 63, HOSTNAME_BYTES_MAX = 253 };

static bool is_letter(uint8_t c)
{
    return (uint8_t)((c | 0x20) - 'a') < 26;
}

static bool has_only_digits(struct slice s)
{
    while (s.n > 0 && (uint8_t)(s.p[s.n - 1] - '0') < 10)
        s.n--;
    return s.n == 0;
}

/* Letters, digits and the characters of `others`. */
static bool has_only(struct slice s, const char *others)
{
    for (size_t i = 0; i < s.n; i++) {
        uint8_t c = s.p[i];
        if (!is_letter(c) && (uint8_t)(c - '0') >= 10 && (c == 0 || !strchr(others, c)))
            return false;
    }
    return true;
}

static bool is_domain(struct slice s, struct slice *last)
{
    do {
        *last = s;
        s = ip_take_suffix(last, '.');
        if (last->n == 0 || last->n > LABEL_BYTES_MAX || last->p[0] == '-' ||
            last->p[last->n - 1] == '-' || !has_only(*last, "-"))
            return false;
    } while (s.p);
    return true;
}

bool pv_is_email(struct slice s)
{
    struct slice domain = ip_take_suffix(&s, '@'), last;
    return s.n > 0 && has_only(s, ".!#$%&'*+/=?^_`{|}~-") && is_domain(domain, &last);
}

bool pv_is_hostname(struct slice s)
{
    struct slice last;
    if (s.n > 0 && s.p[s.n - 1] == '.')
        s.n--;
    return s.n <= HOSTNAME_BYTES_MAX && is_domain(s, &last) && !has_only_digits(last);
}

/* Returns the number of bits, or 0 if it is not an address of this version. */
static unsigned parse_address(struct slice s, int64_t version, uint8_t out[IP_V6_BYTES])
{
    if ((version == 0 || version == 4) && ip_parse_v4(s, out))
        return 32;
    return (version == 0 || version == 6) && ip_parse_v6(s, out) ? 128 : 0;
}

bool pv_is_ip(struct slice s, int64_t version)
{
    uint8_t address[IP_V6_BYTES];
    struct slice zone = ip_take_suffix(&s, '%');
    unsigned bits = parse_address(s, version, address);
    return zone.p ? bits == 128 && zone.n > 0 && !slice_find(zone, '\0') : bits > 0;
}

bool pv_is_ip_prefix(struct slice s, int64_t version, bool strict)
{
    uint8_t address[IP_V6_BYTES];
    struct slice length = ip_take_suffix(&s, '/');
    unsigned bits = parse_address(s, version, address), prefix = 0;
    if (bits == 0 || !ip_parse_decimal(length, bits, &prefix))
        return false;
    for (unsigned i = prefix; strict && i < bits; i++)
        if (address[i / 8] & 0x80 >> i % 8)
            return false;
    return true;
}

/* Removes ":PORT" from *s and returns PORT, or SLICE_NULL. */
static struct slice take_port(struct slice *s)
{
    for (size_t i = s->n; i > 0 && s->p[i - 1] != ']'; i--) {
        if (s->p[i - 1] != ':')
            continue;
        struct slice port = slice_from(*s, i);
        s->n = i - 1;
        return port;
    }
    return SLICE_NULL;
}

static bool take_brackets(struct slice *s)
{
    if (s->n < 2 || s->p[0] != '[' || s->p[s->n - 1] != ']')
        return false;
    *s = slice_of(s->p + 1, s->n - 2);
    return true;
}

bool pv_is_host_and_port(struct slice s, bool port_required)
{
    struct slice port = take_port(&s);
    unsigned number;
    if (port.p ? !ip_parse_decimal(port, UINT16_MAX, &number) : port_required)
        return false;
    return take_brackets(&s) ? pv_is_ip(s, 6) : pv_is_hostname(s) || pv_is_ip(s, 4);
}

static bool escapes_are_utf8(struct slice s)
{
    for (size_t i = 0; i < s.n;) {
        uint8_t decoded[4] = {0};
        size_t n = 0;
        for (; n < sizeof decoded && percent_escape_at(s, i + 3 * n) >= 0; n++)
            decoded[n] = (uint8_t)percent_escape_at(s, i + 3 * n);
        size_t length = decoded[0] < 0x80 ? 1 : 3 * utf8_sequence(decoded, decoded + n);
        if (length == 0)
            return false;
        i += length;
    }
    return true;
}

bool pv_is_uri(struct slice s, bool may_be_relative)
{
    struct uri_parts u = uri_parse(s);
    struct uri_authority authority;
    if (u.scheme.p == NULL) {
        /* A colon in the first segment would be read as the end of a scheme (RFC 3986, 4.2). */
        struct slice first_segment = u.path;
        (void)ip_take_suffix(&first_segment, '/');
        if (!may_be_relative || slice_find(first_segment, ':'))
            return false;
    }
    return uri_is_valid(&u, URI_ZONE) && uri_parse_authority(u.authority, &authority) &&
           escapes_are_utf8(authority.host);
}
