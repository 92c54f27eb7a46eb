#include "api/access/internal.h"

#include "base/uri_parts.h"

#include <stdio.h>
#include <string.h>

enum { NAME_BYTES = 48, CLUSTER_ID_CHARS = 8 };

static struct slice full_name(const struct view *v, const char *name, char out[NAME_BYTES])
{
    struct slice id = v->cluster_id;
    id.n = id.n < CLUSTER_ID_CHARS ? id.n : CLUSTER_ID_CHARS;
    (void)snprintf(out, NAME_BYTES, "%s_%.*s=", name, (int)id.n, id.n ? (const char *)id.p : "");
    return slice_str(out);
}

struct slice cookie_get(const struct api_ctx *x, const char *name)
{
    char text[NAME_BYTES];
    struct slice list = api_header(x->call, "cookie");
    struct slice wanted = list.n ? full_name(x->view, name, text) : SLICE_NULL;
    for (size_t from = 0, to; from < list.n; from = to + 1) {
        while (from < list.n && list.p[from] == ' ')
            from++;
        for (to = from; to < list.n && list.p[to] != ';';)
            to++;
        if (slice_starts(slice_of(list.p + from, to - from), wanted))
            return slice_of(list.p + from + wanted.n, to - from - wanted.n);
    }
    return SLICE_NULL;
}

void cookie_set(struct api_ctx *x, const char *name, struct slice value, int64_t lifetime_ms)
{
    char text[NAME_BYTES];
    struct bytes *out = &x->resp->cookie[x->resp->cookie[0].n > 0];
    bytes_add_slice(out, full_name(x->view, name, text));
    bytes_add_slice(out, value);
    bytes_printf(out, "; Path=/; Max-Age=%lld; HttpOnly; SameSite=Strict",
                 (long long)(lifetime_ms + 999) / 1000);
}

static bool names_host(struct slice origin, struct slice host)
{
    struct uri_parts u = uri_parse(origin);
    return uri_is_http(&u) && u.authority.p != NULL &&
           slice_end(u.authority) == slice_end(origin) && slice_eq_nocase(u.authority, host);
}

static bool is_read(const struct api_call *call)
{
    return slice_eq_str(call->method, "GET") || slice_eq_str(call->method, "HEAD");
}

/* SameSite does not separate ports or sibling domains. Sec-Fetch-Site does, even behind a proxy
 * that rewrites Host, but browsers send it only over HTTPS and to loopback addresses. Another
 * origin cannot add our header without a preflight request, which is never granted. */
bool cookie_origin_is_own(const struct api_call *call)
{
    struct slice site = api_header(call, "sec-fetch-site"), origin = api_header(call, "origin");
    bool reads = is_read(call);
    if (!reads && !api_header(call, API_CONSOLE_FIELD).p)
        return false;
    if (site.p)
        return slice_eq_str(site, "same-origin") || (reads && slice_eq_str(site, "none"));
    return !origin.p || names_host(origin, api_header(call, "host"));
}

bool cookie_is_foreign(const struct api_call *call)
{
    struct slice site = api_header(call, "sec-fetch-site"), origin = api_header(call, "origin");
    if (site.p)
        return !slice_eq_str(site, "same-origin") && !slice_eq_str(site, "none");
    return origin.p && !names_host(origin, api_header(call, "host"));
}

bool cookie_is_foreign_change(const struct api_call *call)
{
    return !is_read(call) && cookie_is_foreign(call);
}

void cookie_reject_origin(struct api_ctx *x)
{
    api_problem(x, 403, "origin.denied",
                "a session works only for pages from this node's own address, and requests other "
                "than GET must have the header X-Writ-Console");
}

bool api_has_session_cookie(struct slice cookies)
{
    return cookies.n > 0 && memmem(cookies.p, cookies.n, COOKIE_SESSION, strlen(COOKIE_SESSION));
}
