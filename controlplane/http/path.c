#include "http/parse.h"

#include "base/percent.h"

static bool has_dot_segment(const char *path, size_t n)
{
    size_t from = 0;
    for (size_t i = 0; i <= n; i++) {
        if (i < n && path[i] != '/')
            continue;
        size_t len = i - from;
        if ((len == 1 && path[from] == '.') || (len == 2 && memcmp(path + from, "..", 2) == 0))
            return true;
        from = i + 1;
    }
    return false;
}

/* What would mean something in a decoded path, or must not stand in a log. */
static bool stays_encoded(uint8_t c)
{
    return c < 0x20 || c == 0x7f || c == '/' || c == '\\' || c == '%';
}

bool http_path_clean(struct slice target, char *out, size_t cap, size_t *out_n, struct slice *query)
{
    size_t n = 0, i = 0;
    for (; i < target.n && target.p[i] != '?'; i++) {
        uint8_t c = target.p[i];
        bool encoded = c == '%';
        if (encoded) {
            int escaped = percent_escape_at(target, i);
            if (escaped <= 0)
                return false;
            c = (uint8_t)escaped;
            i += 2;
        } else if (c == '\\' || (c == '/' && n && out[n - 1] == '/')) {
            return false;
        }
        if (n + 3 >= cap)
            return false;
        if (encoded && stays_encoded(c)) {
            percent_put((uint8_t *)out + n, c);
            n += PERCENT_ESCAPE_BYTES;
        } else {
            out[n++] = (char)c;
        }
    }
    out[n] = 0;
    *out_n = n;
    *query = i < target.n ? slice_of(target.p + i + 1, target.n - i - 1) : SLICE_NULL;
    return !has_dot_segment(out, n);
}
