/* References and bases (RFC 3986 sections 5.2 and 5.3). */
#include "base/uri.h"

#include "base/percent.h"
#include "base/uri_parts.h"

void uri_split(struct slice uri, struct slice *without_fragment, struct slice *fragment)
{
    *fragment = uri_parse(uri).fragment;
    *without_fragment = uri;
    if (fragment->p != NULL)
        without_fragment->n -= fragment->n + 1;
}

/* RFC 3986 5.2.4, in place: out starts empty and only shrinks by whole segments. */
static struct slice remove_dots(struct slice path, struct arena *a)
{
    uint8_t *out = arena_alloc(a, path.n + 1);
    size_t n = 0;
    size_t i = 0;
    while (i < path.n) {
        size_t start = i; /* a segment with its leading slash */
        if (path.p[i] == '/')
            i++;
        while (i < path.n && path.p[i] != '/')
            i++;
        struct slice segment = slice_of(path.p + start, i - start);
        bool last = i == path.n;
        bool slash = segment.n > 0 && segment.p[0] == '/';
        struct slice name = slash ? slice_of(segment.p + 1, segment.n - 1) : segment;
        bool up = slice_eq_str(name, "..");
        if (up || slice_eq_str(name, ".")) {
            if (up) {
                while (n > 0 && out[n - 1] != '/')
                    n--;
                if (n > 0)
                    n--;
            }
            if (last && slash)
                out[n++] = '/';
            continue;
        }
        memcpy(out + n, segment.p, segment.n);
        n += segment.n;
    }
    return slice_of(out, n);
}

static struct slice merge(const struct uri_parts *base, struct slice path, struct arena *a)
{
    size_t keep = base->path.n;
    while (keep > 0 && base->path.p[keep - 1] != '/')
        keep--;
    bool root = base->authority.p != NULL && base->path.n == 0;
    uint8_t *out = arena_alloc(a, keep + path.n + 1);
    if (root)
        out[0] = '/';
    else if (keep > 0)
        memcpy(out, base->path.p, keep);
    size_t n = root ? 1 : keep;
    memcpy(out + n, path.p, path.n);
    return slice_of(out, n + path.n);
}

static struct slice join(const struct uri_parts *u, struct arena *a)
{
    uint8_t *out = arena_alloc(a, u->scheme.n + u->authority.n + u->path.n + u->query.n + 4);
    size_t n = 0;
#define ADD(s) (memcpy(out + n, (s).p ? (s).p : out, (s).n), n += (s).n)
    if (u->scheme.p != NULL) {
        ADD(u->scheme);
        out[n++] = ':';
    }
    if (u->authority.p != NULL) {
        out[n++] = '/';
        out[n++] = '/';
        ADD(u->authority);
    }
    ADD(u->path);
    if (u->query.p != NULL) {
        out[n++] = '?';
        ADD(u->query);
    }
#undef ADD
    return slice_of(out, n);
}

struct slice uri_resolve(struct slice base_text, struct slice reference, struct arena *a)
{
    struct slice without, fragment;
    uri_split(reference, &without, &fragment);
    if (without.n == 0)
        return base_text;
    struct uri_parts base = uri_parse(base_text);
    struct uri_parts r = uri_parse(without);
    struct uri_parts t = r;
    if (r.scheme.p != NULL) {
        t.path = r.authority.p != NULL || (r.path.n && r.path.p[0] == '/') ? remove_dots(r.path, a)
                                                                           : r.path;
        return join(&t, a);
    }
    t.scheme = base.scheme;
    if (r.authority.p == NULL) {
        t.authority = base.authority;
        if (r.path.n == 0) {
            t.path = base.path;
            if (r.query.p == NULL)
                t.query = base.query;
        } else if (r.path.p[0] == '/') {
            t.path = remove_dots(r.path, a);
        } else {
            t.path = remove_dots(merge(&base, r.path, a), a);
        }
    }
    return join(&t, a);
}

bool uri_decode(struct slice in, struct arena *a, struct slice *out)
{
    if (!percent_is_valid(in))
        return false;
    *out = percent_decode(in, false, a);
    return true;
}
