/* The rules on a parsed head: target, Host, framing, persistence (RFC 9112 3.2, 6, 9.3). */
#include "http/parse.h"

#include "base/uri_parts.h"

#include <strings.h>

/* A comma-separated list of tokens, without regard to case. */
static bool list_has(struct slice v, const char *lower)
{
    size_t from = 0;
    while (from <= v.n) {
        size_t to = from;
        while (to < v.n && v.p[to] != ',')
            to++;
        size_t b = from, e = to;
        while (b < e && (v.p[b] == ' ' || v.p[b] == '\t'))
            b++;
        while (e > b && (v.p[e - 1] == ' ' || v.p[e - 1] == '\t'))
            e--;
        if (e > b && slice_eq_nocase(slice_of(v.p + b, e - b), slice_str(lower)))
            return true;
        from = to + 1;
    }
    return false;
}

static bool is_alnum(uint8_t c)
{
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

/* name, IPv4 or [IPv6], then perhaps :port. Empty is legal (RFC 9112 3.2). */
static bool host_ok(struct slice s)
{
    struct uri_authority a;
    if (!uri_parse_authority(s, &a) || a.user_info.p != NULL)
        return false;
    const char *others = a.has_brackets ? ":." : "-._~";
    for (size_t i = 0; i < a.host.n; i++)
        if (!is_alnum(a.host.p[i]) && (a.host.p[i] == 0 || !strchr(others, a.host.p[i])))
            return false;
    return a.port.n == 0 || (a.port.n <= 5 && slice_to_int(a.port, INT32_MAX) >= 0);
}

/* absolute-form: keep the path; its authority overrides Host (RFC 9112 3.2.2). */
static int check_target(struct http_parser *p)
{
    struct slice t = p->target;
    if (t.n == 0 || memchr(t.p, '#', t.n))
        return 400;
    if (t.p[0] == '/')
        return 0;
    if (t.n == 1 && t.p[0] == '*')
        return slice_eq_nocase(p->method, slice_str("options")) ? 0 : 400;
    struct uri_parts u = uri_parse(t);
    bool is_http = slice_eq_nocase(u.scheme, SLICE_LIT("http")) ||
                   slice_eq_nocase(u.scheme, SLICE_LIT("https"));
    if (!is_http || u.authority.n == 0 || u.path.n == 0)
        return 400;
    p->host = u.authority;
    p->target = slice_from(t, (size_t)(u.path.p - t.p)); /* with the query */
    return host_ok(p->host) ? 0 : 400;
}

static int parse_length(struct http_parser *p, struct slice v)
{
    int64_t length = slice_to_int(v, INT64_MAX);
    if (p->has_length || length < 0 || v.n > 18)
        return 400;
    p->length = (uint64_t)length;
    p->has_length = true;
    return 0;
}

struct seen {
    int hosts, codings;
};

static int check_field(struct http_parser *p, const struct http_field *f, struct seen *seen)
{
    struct slice v = f->value;
    if (slice_eq_str(f->name, "host")) {
        if (seen->hosts++ || !host_ok(v))
            return 400;
        if (!p->host.p)
            p->host = v;
    } else if (slice_eq_str(f->name, "content-length")) {
        return parse_length(p, v);
    } else if (slice_eq_str(f->name, "transfer-encoding")) {
        seen->codings++;
        if (!slice_eq_nocase(v, slice_str("chunked")))
            return 501;
    } else if (slice_eq_str(f->name, "connection")) {
        if (list_has(v, "close"))
            p->keep_alive = false;
        else if (p->minor == 0 && list_has(v, "keep-alive"))
            p->keep_alive = true;
    } else if (slice_eq_str(f->name, "expect")) {
        if (!slice_eq_nocase(v, slice_str("100-continue")))
            return 417;
        p->expect_continue = p->minor == 1;
    }
    return 0;
}

int http_parse_check_head(struct http_parser *p)
{
    p->keep_alive = p->minor == 1;
    int status = check_target(p);
    struct seen seen = {0, 0};
    for (size_t i = 0; i < p->fields_n && status == 0; i++)
        status = check_field(p, &p->field[i], &seen);
    if (status)
        return status;
    if (slice_eq_nocase(p->method, slice_str("connect")))
        return 501; /* its body is framed otherwise */
    if (seen.hosts == 0 && p->minor == 1)
        return 400;
    if (seen.codings > 1 || (seen.codings && (p->has_length || p->minor == 0)))
        return 400;
    p->chunked = seen.codings == 1;
    return 0;
}
