/* The row `returns` has an item "SUFFIX:TIME," for each return, with the suffix in hexadecimal. */
#include "catalogue/retention.h"

#include "base/codec.h"
#include "base/minmax.h"
#include "catalogue/internal.h"

#include <inttypes.h>

enum {
    GRACE_PARTS = 12,
    AHEAD_MAX_MS = 60 * 60 * 1000, /* a return further in the future was timed by a wrong clock */
};

/* Removes the next item from *text, and returns it with its suffix still in hexadecimal. */
static bool return_take(struct slice *text, struct topic_return *out)
{
    const uint8_t *comma = text->n > 0 ? memchr(text->p, ',', text->n) : NULL;
    const uint8_t *colon = comma ? memchr(text->p, ':', (size_t)(comma - text->p)) : NULL;
    if (!colon)
        return false;
    out->suffix = slice_of(text->p, (size_t)(colon - text->p));
    out->time_ms = slice_to_int(slice_of(colon + 1, (size_t)(comma - colon - 1)), INT64_MAX / 16);
    *text = slice_from(*text, (size_t)(comma + 1 - text->p));
    return true;
}

void returns_write(const struct view *v, const struct topic_return *added, size_t n, int64_t now_ms,
                   struct bytes *out)
{
    struct slice old = bytes_slice(&full_of(v)->returns);
    struct topic_return r;
    for (size_t i = 0; i < n; i++) {
        hex_add(out, added[i].suffix);
        bytes_printf(out, ":%" PRId64 ",", added[i].time_ms);
    }

    /* The newest come first, so the oldest go when the row is full. */
    for (; n < RETURNS_MAX && return_take(&old, &r) && r.time_ms > now_ms - RETURN_GRACE_MAX_MS;
         n++)
        bytes_printf(out, "%.*s:%" PRId64 ",", SLICE_FMT(r.suffix), r.time_ms);
}

/* Within the limits, a record that had not expired at the return still goes within the tolerance of
 * retention. */
int64_t return_grace_ms(int64_t retention_ms)
{
    int64_t least_ms = min_i64(retention_ms, RETURN_GRACE_MIN_MS);
    return min_i64(max_i64(retention_ms / GRACE_PARTS, least_ms), RETURN_GRACE_MAX_MS);
}

static bool is_among(const struct view_topic *t, struct slice suffix)
{
    uint8_t id[2 * sizeof t->id.bytes];
    if (!t || suffix.n > sizeof id)
        return false;
    hex_put(id, topic_id_slice(&t->id));
    return slice_eq(slice_of(id + sizeof id - suffix.n, suffix.n), suffix);
}

bool view_defers_expiry(const struct view *v, const struct view_topic *t, int64_t retention_ms,
                        int64_t now_ms)
{
    if (t->internal || retention_ms < 0)
        return false;
    if (view_topic_is_closed(v, t))
        return true;

    /* Derived topics return with their parent. */
    struct slice text = bytes_slice(&full_of(v)->returns);
    int64_t grace_ms = return_grace_ms(retention_ms);
    struct topic_return r;
    while (return_take(&text, &r) && r.time_ms > now_ms - grace_ms) {
        if (r.time_ms > now_ms + AHEAD_MAX_MS)
            continue;
        if (is_among(t, r.suffix) || (view_is_derived(t) && is_among(view_parent(v, t), r.suffix)))
            return true;
    }
    return false;
}
