#include "protovalidate/addresses.h"

#include "base/codec.h"
#include "base/ip.h"

#define UNRESERVED "-._~"
#define REG_NAME   UNRESERVED "!$&'()*+,;="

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

/* The byte that "%XX" at this offset stands for, or -1. */
static int escape_at(struct slice s, size_t at)
{
    if (at + 3 > s.n || s.p[at] != '%')
        return -1;
    int high = hex_digit(s.p[at + 1]), low = hex_digit(s.p[at + 2]);
    return high < 0 || low < 0 ? -1 : high * 16 + low;
}

static bool escapes_are_utf8(struct slice s)
{
    for (size_t i = 0; i < s.n;) {
        uint8_t decoded[4] = {0};
        size_t n = 0;
        for (; n < sizeof decoded && escape_at(s, i + 3 * n) >= 0; n++)
            decoded[n] = (uint8_t)escape_at(s, i + 3 * n);
        size_t length = decoded[0] < 0x80 ? 1 : 3 * utf8_sequence(decoded, decoded + n);
        if (length == 0)
            return false;
        i += length;
    }
    return true;
}

static bool is_uri_literal(struct slice s)
{
    if (slice_take(&s, "v") || slice_take(&s, "V")) {
        struct slice rest = ip_take_suffix(&s, '.');
        for (size_t i = 0; i < s.n; i++)
            if (hex_digit(s.p[i]) < 0)
                return false;
        return s.n > 0 && rest.n > 0 && has_only(rest, REG_NAME ":");
    }
    struct slice zone = ip_take_suffix(&s, '%');
    return pv_is_ip(s, 6) &&
           (!zone.p || (slice_take(&zone, "25") && zone.n > 0 && has_only(zone, UNRESERVED "%")));
}

static bool is_authority(struct slice s)
{
    struct slice host = ip_take_suffix(&s, '@');
    if (!host.p)
        host = s;
    else if (!has_only(s, REG_NAME "%:"))
        return false;
    if (!has_only_digits(take_port(&host)) || !escapes_are_utf8(host))
        return false;
    return take_brackets(&host) ? is_uri_literal(host) : has_only(host, REG_NAME "%");
}

bool pv_is_uri(struct slice s, bool may_be_relative)
{
    static const char path[] = "/%:@?" REG_NAME;
    for (size_t i = 0; i < s.n; i++)
        if (s.p[i] == '%' && escape_at(s, i) < 0)
            return false;
    if (!has_only(ip_take_suffix(&s, '#'), path) || !has_only(ip_take_suffix(&s, '?'), path))
        return false;
    struct slice scheme = s, rest = ip_take_suffix(&scheme, ':');
    if (rest.p && !slice_find(scheme, '/')) {
        if (scheme.n == 0 || !is_letter(scheme.p[0]) || !has_only(scheme, "+-."))
            return false;
        s = rest;
    } else if (!may_be_relative) {
        return false;
    }
    if (!slice_take(&s, "//"))
        return has_only(s, path);
    return has_only(ip_take_suffix(&s, '/'), path) && is_authority(s);
}
