#include "base/uri_secrets.h"

static void add_url_without_secrets(struct bytes *out, struct slice url)
{
    size_t from = url.n, query = 0, end;
    while (from > 0 && url.p[from - 1] != '@')
        from--;
    while (query < url.n && url.p[query] != '?' && url.p[query] != '#')
        query++;
    end = query < from ? from : query; /* the '@' may be in the query, so nothing is safe */
    bytes_add_str(out, from > 0 ? "...@" : "");
    bytes_add_slice(out, slice_from(slice_of(url.p, end), from));
    bytes_add_str(out, end < url.n ? "..." : "");
}

void uri_add_without_secrets(struct bytes *out, struct slice text)
{
    while (text.n > 0) {
        size_t n = 0;
        if (!slice_take(&text, "://")) {
            bytes_add_u8(out, text.p[0]);
            text = slice_from(text, 1);
            continue;
        }
        while (n < text.n && text.p[n] > ' ')
            n++;
        bytes_add_str(out, "://");
        add_url_without_secrets(out, slice_of(text.p, n));
        text = slice_from(text, n);
    }
}
