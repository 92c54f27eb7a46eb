#include "catalogue/redrive/offset_set.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/minmax.h"

#include <inttypes.h>

int64_t offset_set_size(const struct offset_set *s)
{
    if (s->n == 0)
        return 0;
    const struct offset_range *last = &s->range[s->n - 1];
    return last->before + (last->end - last->first);
}

void offset_set_add(struct offset_set *s, int64_t first, int64_t end)
{
    struct offset_range *last = s->n > 0 ? &s->range[s->n - 1] : NULL;
    ASSERT(first >= 0 && end <= OFFSET_SET_END_MAX && (!last || first >= last->first));
    if (first >= end)
        return;
    if (last && first <= last->end) {
        last->end = max_i64(last->end, end);
        return;
    }
    const struct offset_range added = {first, end, offset_set_size(s)};
    MEM_ROOM(s->range, s->n, s->cap, 4);
    s->range[s->n++] = added;
}

void offset_set_add_all(struct offset_set *s, const struct offset_set *more)
{
    struct offset_set both = {0};
    size_t i = 0, k = 0;
    while (i < s->n || k < more->n) {
        bool takes_own = k == more->n || (i < s->n && s->range[i].first <= more->range[k].first);
        const struct offset_range *next = takes_own ? &s->range[i++] : &more->range[k++];
        offset_set_add(&both, next->first, next->end);
    }
    offset_set_free(s);
    *s = both;
}

void offset_set_add_below(struct offset_set *s, int64_t end)
{
    struct offset_set below = {0};
    offset_set_add(&below, 0, end);
    offset_set_add_all(s, &below);
    offset_set_free(&below);
}

void offset_set_remove_below(struct offset_set *s, int64_t end)
{
    struct offset_set rest = {0};
    for (size_t i = 0; i < s->n; i++)
        offset_set_add(&rest, max_i64(s->range[i].first, end), s->range[i].end);
    offset_set_free(s);
    *s = rest;
}

void offset_set_remove_from(struct offset_set *s, int64_t first)
{
    while (s->n > 0 && s->range[s->n - 1].first >= first)
        s->n--;
    if (s->n > 0)
        s->range[s->n - 1].end = min_i64(s->range[s->n - 1].end, first);
}

void offset_set_free(struct offset_set *s)
{
    mem_free(s->range);
    *s = (struct offset_set){0};
}

/* The first range that ends after the offset, or NULL. */
static const struct offset_range *range_after(const struct offset_set *s, int64_t offset)
{
    size_t low = 0, high = s->n;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (s->range[middle].end <= offset)
            low = middle + 1;
        else
            high = middle;
    }
    return low < s->n ? &s->range[low] : NULL;
}

static int64_t count_below(const struct offset_set *s, int64_t offset)
{
    const struct offset_range *r = range_after(s, offset);
    if (!r)
        return offset_set_size(s);
    return offset > r->first ? r->before + (offset - r->first) : r->before;
}

int64_t offset_set_count(const struct offset_set *s, int64_t first, int64_t end)
{
    return first < end ? count_below(s, end) - count_below(s, first) : 0;
}

int64_t offset_set_skip(const struct offset_set *s, int64_t offset)
{
    const struct offset_range *r = range_after(s, offset);
    return r && r->first <= offset ? r->end : offset;
}

bool offset_set_has(const struct offset_set *s, int64_t offset)
{
    return offset_set_skip(s, offset) != offset;
}

bool offset_set_overlaps(const struct offset_set *a, const struct offset_set *b)
{
    for (size_t i = 0; i < a->n; i++)
        if (offset_set_count(b, a->range[i].first, a->range[i].end) > 0)
            return true;
    return false;
}

void offset_set_write(const struct offset_set *s, struct bytes *out)
{
    int64_t previous_end = 0;
    for (size_t i = 0; i < s->n; i++) {
        const struct offset_range *r = &s->range[i];
        bytes_printf(out, "%" PRId64 "+%" PRId64 ",", r->first - previous_end, r->end - r->first);
        previous_end = r->end;
    }
}

static bool take_range(struct slice *text, int64_t *end, struct offset_set *out)
{
    int64_t gap = slice_take_int(text, OFFSET_SET_END_MAX - *end);
    if (gap < 0 || !slice_take(text, "+"))
        return false;
    int64_t first = *end + gap;
    int64_t length = slice_take_int(text, OFFSET_SET_END_MAX - first);
    if (length <= 0 || !slice_take(text, ","))
        return false;
    *end = first + length;
    offset_set_add(out, first, *end);
    return true;
}

bool offset_set_read(struct slice text, struct offset_set *out)
{
    int64_t end = 0;
    *out = (struct offset_set){0};
    while (text.n > 0) {
        if (!take_range(&text, &end, out)) {
            offset_set_free(out);
            return false;
        }
    }
    return true;
}
