#include "json/format.h"

#include "base/ip.h"
#include "base/percent.h"
#include "base/uri_parts.h"

static inline bool is_alnum(uint8_t c)
{
    return (uint8_t)(c - '0') < 10 || (uint8_t)((c | 0x20) - 'a') < 26;
}

/* Letters, digits and inner hyphens. max: longest label. */
static size_t label_length(const uint8_t *p, const uint8_t *end, size_t max)
{
    const uint8_t *q = p;
    while (q < end && (is_alnum(*q) || *q == '-'))
        q++;
    size_t n = (size_t)(q - p);
    return n == 0 || n > max || *p == '-' || q[-1] == '-' ? 0 : n;
}

bool format_is_hostname(struct slice s)
{
    const uint8_t *p = s.p;
    const uint8_t *end = p + s.n;
    if (s.n > 0 && end[-1] == '.')
        end--;
    if (p == end || end - p > 253)
        return false;
    for (;;) {
        size_t n = label_length(p, end, 63);
        if (n == 0)
            return false;
        p += n;
        if (p == end)
            return true;
        if (*p++ != '.')
            return false;
    }
}

bool format_is_email(struct slice s)
{
    const uint8_t *at = slice_find(s, '@');
    if (at == NULL)
        return false;
    const uint8_t *dot = s.p; /* the byte after the last dot */
    for (const uint8_t *p = s.p; p <= at; p++) {
        if (p == at || *p == '.') {
            if (p == dot)
                return false;
            dot = p + 1;
        } else if (!is_alnum(*p) && (*p == 0 || !strchr("!#$%&'*+/=?^_`{|}~-", *p))) {
            return false;
        }
    }
    const uint8_t *end = slice_end(s);
    size_t labels = 0;
    for (const uint8_t *p = at + 1;; p++) {
        size_t n = label_length(p, end, SIZE_MAX);
        if (n == 0)
            return false;
        labels++;
        p += n;
        if (p == end)
            return labels > 1;
        if (*p != '.')
            return false;
    }
}

bool format_is_ipv4(struct slice s)
{
    uint8_t address[4];
    return ip_parse_v4(s, address);
}

bool format_is_ipv6(struct slice s)
{
    uint8_t address[IP_V6_BYTES];
    return ip_parse_v6(s, address);
}

/* Unlike RFC 3986, ajv-formats requires an authority or a path after the scheme. */
bool format_is_uri(struct slice s)
{
    struct uri_parts u = uri_parse(s);
    return u.scheme.n > 0 && (u.authority.p != NULL || u.path.n > 0) &&
           uri_is_valid(&u, URI_QUOTES);
}

bool format_is_uri_reference(struct slice s)
{
    struct uri_parts u = uri_parse(s);
    return uri_is_valid(&u, URI_QUOTES);
}

static bool begins_escape(const uint8_t *p, const uint8_t *end)
{
    return percent_escape_at(slice_of(p, (size_t)(end - p)), 0) >= 0;
}

/* varname of RFC 6570 with its modifier; returns the byte after, or NULL. */
static const uint8_t *template_variable(const uint8_t *p, const uint8_t *end)
{
    const uint8_t *first = p;
    while (p < end) {
        if (is_alnum(*p) || *p == '_')
            p++;
        else if (begins_escape(p, end))
            p += 3;
        else
            break;
    }
    if (p == first)
        return NULL;
    if (p < end && *p == '*')
        return p + 1;
    if (p < end && *p == ':') {
        const uint8_t *digits = ++p;
        while (p < end && p - digits < 4 && (uint8_t)(*p - '0') < 10)
            p++;
        if (p == digits || *digits == '0')
            return NULL;
    }
    return p;
}

static const uint8_t *template_expression(const uint8_t *p, const uint8_t *end)
{
    if (p < end && *p != 0 && strchr("+#./;?&=,!@|", *p))
        p++;
    for (;;) {
        p = template_variable(p, end);
        if (p == NULL || p == end)
            return NULL;
        if (*p == '}')
            return p + 1;
        if (*p++ != ',')
            return NULL;
    }
}

bool format_is_uri_template(struct slice s)
{
    const uint8_t *p = s.p;
    const uint8_t *end = p + s.n;
    while (p < end) {
        if (*p == '{') {
            p = template_expression(p + 1, end);
            if (p == NULL)
                return false;
        } else if (*p == '%') {
            if (!begins_escape(p, end))
                return false;
            p += 3;
        } else if (*p <= 0x20 || strchr("\"'<>\\^`|}", *p)) {
            return false;
        } else {
            p++;
        }
    }
    return true;
}
