#include "events/http/origins.h"

#include "base/uri_parts.h"

#include <ctype.h>

struct origin {
    struct slice scheme, host, port;
};

static struct slice take_entry(struct slice *list)
{
    const uint8_t *comma = slice_find(*list, ',');
    struct slice entry = slice_of(list->p, comma ? (size_t)(comma - list->p) : list->n);
    *list = slice_from(*list, entry.n + (comma != NULL));
    return entry;
}

/* The length of the prefix that consists of letters, digits and these characters. */
static size_t span(struct slice s, const char *others)
{
    size_t n = 0;
    while (n < s.n && s.p[n] && (isalnum(s.p[n]) || strchr(others, s.p[n])))
        n++;
    return n;
}

static bool is_number(struct slice s)
{
    for (size_t i = 0; i < s.n; i++)
        if (!isdigit(s.p[i]))
            return false;
    return s.n > 0;
}

static bool is_origin_host(const struct uri_authority *server, bool is_pattern)
{
    struct slice host = server->host;
    if (server->has_brackets)
        return span(host, ":.") == host.n;
    if (is_pattern)
        (void)slice_take(&host, "*.");
    return host.n > 0 && span(host, "-._") == host.n;
}

/* An origin is a URL that ends with its host or port. */
static bool parse(struct slice text, bool is_pattern, struct origin *out)
{
    struct uri_parts u = uri_parse(text);
    struct uri_authority server;
    if (u.scheme.n == 0 || u.authority.n == 0 || slice_end(u.authority) != slice_end(text) ||
        !uri_parse_authority(u.authority, &server) || server.user_info.p != NULL ||
        !is_origin_host(&server, is_pattern))
        return false;
    *out = (struct origin){u.scheme, u.authority, server.port};
    if (server.port.p == NULL) {
        out->port =
            slice_eq_nocase(u.scheme, SLICE_LIT("https")) ? SLICE_LIT("443") : SLICE_LIT("80");
        return true;
    }
    out->host.n -= server.port.n + 1; /* an address keeps its brackets */
    return is_number(out->port) || (is_pattern && slice_eq_str(out->port, "*"));
}

int origins_check(struct slice list, struct err *err)
{
    struct origin o;
    do {
        struct slice entry = take_entry(&list);
        if (!slice_eq_str(entry, "*") && !slice_eq_str(entry, "null") && !parse(entry, true, &o))
            return err_set(err, ERR_INVALID,
                           "\"%.*s\" is not an origin; write it without a path, as in "
                           "https://shop.example.com",
                           SLICE_FMT(entry));
    } while (list.n);
    return 0;
}

static bool fits(const struct origin *pattern, const struct origin *o)
{
    struct slice wanted = pattern->host, host = o->host;
    if (wanted.p[0] == '*' && host.n >= wanted.n) {
        wanted = slice_from(wanted, 1);
        host = slice_from(host, host.n - wanted.n);
    }
    return slice_eq_nocase(pattern->scheme, o->scheme) && slice_eq_nocase(wanted, host) &&
           (slice_eq_str(pattern->port, "*") || slice_eq(pattern->port, o->port));
}

enum origin_trust origins_match(struct slice list, struct slice origin, struct slice host)
{
    struct origin o, pattern;
    bool valid = parse(origin, false, &o), is_null = slice_eq_str(origin, "null");
    enum origin_trust trust = ORIGIN_DENIED;
    if (valid && slice_eq_nocase(slice_from(origin, o.scheme.n + 3), host))
        return ORIGIN_TRUSTED;
    while (list.n) {
        struct slice entry = take_entry(&list);
        if (slice_eq_str(entry, "*") || (is_null && slice_eq_str(entry, "null")))
            trust = ORIGIN_PUBLIC;
        else if (valid && parse(entry, true, &pattern) && fits(&pattern, &o))
            return ORIGIN_TRUSTED;
    }
    return trust;
}

bool origins_is_host_name(struct slice origin)
{
    return origin.n > 0 && span(origin, "-._") == origin.n &&
           !slice_eq_nocase(origin, SLICE_LIT("null"));
}
