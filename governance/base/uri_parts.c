#include "base/uri_parts.h"

#include "base/ip.h"
#include "base/percent.h"

/* ---- Splitting ---- */

/* The length of the scheme with which the text begins, or 0. */
static size_t scheme_length(struct slice text)
{
    for (size_t i = 0; i < text.n; i++) {
        uint8_t c = text.p[i];
        if (c == ':')
            return i;
        bool is_letter = (uint8_t)((c | 0x20) - 'a') < 26;
        bool may_follow = (c >= '0' && c <= '9') || c == '+' || c == '-' || c == '.';
        if (!is_letter && !(i > 0 && may_follow))
            return 0;
    }
    return 0;
}

/* Splits what follows the scheme and any "//". */
static void split_after_scheme(struct slice text, bool has_authority, struct uri_parts *u)
{
    u->fragment = ip_take_suffix(&text, '#');
    u->query = ip_take_suffix(&text, '?');
    u->path = text;
    if (has_authority) {
        u->authority = text;
        (void)ip_take_suffix(&u->authority, '/');
        u->path = slice_from(text, u->authority.n);
    }
}

struct uri_parts uri_parse(struct slice text)
{
    struct uri_parts u = {0};
    size_t n = scheme_length(text);
    if (n > 0) {
        u.scheme = slice_of(text.p, n);
        text = slice_from(text, n + 1);
    }
    bool has_authority = slice_take(&text, "//");
    split_after_scheme(text, has_authority, &u);
    return u;
}

struct uri_parts uri_parse_server(struct slice text)
{
    struct uri_parts u = uri_parse(text);
    if (u.scheme.p == NULL || u.authority.p == NULL) {
        u = (struct uri_parts){0};
        split_after_scheme(text, true, &u);
    }
    return u;
}

bool uri_parse_authority(struct slice text, struct uri_authority *out)
{
    *out = (struct uri_authority){0};
    const uint8_t *at = text.n > 0 ? memrchr(text.p, '@', text.n) : NULL;
    if (at != NULL) {
        out->user_info = slice_of(text.p, (size_t)(at - text.p));
        text = slice_from(text, out->user_info.n + 1);
    }
    out->has_brackets = slice_take(&text, "[");
    out->host = text;
    if (!out->has_brackets) {
        out->port = ip_take_suffix(&out->host, ':');
        return true;
    }
    struct slice after = ip_take_suffix(&out->host, ']');
    out->port = ip_take_suffix(&after, ':');
    return after.p != NULL && after.n == 0;
}

bool uri_is_http(const struct uri_parts *u)
{
    return slice_eq_str(u->scheme, "http") || slice_eq_str(u->scheme, "https");
}

/* ---- Validation ---- */

static bool is_sub_delimiter(uint8_t c, unsigned allowed)
{
    return (c != 0 && strchr("!$&'()*+,;=", c) != NULL) || (c == '"' && (allowed & URI_QUOTES));
}

/* Unreserved characters, sub-delimiters and `others`. A '%' in `others` stands for escapes. */
static bool part_has_only(struct slice part, const char *others, unsigned allowed)
{
    for (size_t i = 0; i < part.n; i++) {
        uint8_t c = part.p[i];
        if (percent_is_unreserved(c))
            continue;
        if ((c == 0 || strchr(others, c) == NULL) && !is_sub_delimiter(c, allowed))
            return false;
        if (c == '%' && percent_escape_at(part, i) < 0)
            return false;
    }
    return true;
}

/* What follows the percent sign after an address. That sign is itself written as an escape. */
static bool is_encoded_zone(struct slice zone)
{
    if (!slice_take(&zone, "25") || zone.n == 0)
        return false;
    for (size_t i = 0; i < zone.n; i++)
        if (!percent_is_unreserved(zone.p[i]) && percent_escape_at(zone, i) < 0)
            return false;
    return true;
}

/* What stands between the brackets: an IPv6 address, or "v", a version, "." and an address. */
static bool is_bracketed_host(struct slice host, unsigned allowed)
{
    if (slice_take(&host, "v") || slice_take(&host, "V")) {
        struct slice address = ip_take_suffix(&host, '.');
        for (size_t i = 0; i < host.n; i++)
            if (hex_digit(host.p[i]) < 0)
                return false;
        return host.n > 0 && address.n > 0 && part_has_only(address, ":", allowed);
    }
    uint8_t address[IP_V6_BYTES];
    struct slice zone = ip_take_suffix(&host, '%');
    if (zone.p != NULL && !((allowed & URI_ZONE) && is_encoded_zone(zone)))
        return false;
    return ip_parse_v6(host, address);
}

static bool is_valid_authority(struct slice text, unsigned allowed)
{
    struct uri_authority a;
    if (!uri_parse_authority(text, &a) || !part_has_only(a.user_info, "%:", allowed))
        return false;
    for (size_t i = 0; i < a.port.n; i++)
        if (a.port.p[i] < '0' || a.port.p[i] > '9')
            return false;
    if (a.has_brackets)
        return is_bracketed_host(a.host, allowed);
    return part_has_only(a.host, "%", allowed);
}

bool uri_is_valid(const struct uri_parts *u, unsigned allowed)
{
    return is_valid_authority(u->authority, allowed) && part_has_only(u->path, "/%:@", allowed) &&
           part_has_only(u->query, "/%:@?", allowed) &&
           part_has_only(u->fragment, "/%:@?", allowed);
}
