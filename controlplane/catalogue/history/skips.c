#include "catalogue/history/skips.h"

#include "base/minmax.h"
#include "catalogue/internal.h"

struct slice view_skips(const struct view_topic *t)
{
    return leaf_of(t)->body->skips;
}

static struct slice take_until(struct slice *rest, char mark)
{
    const uint8_t *end = slice_find(*rest, mark);
    struct slice field = end ? slice_of(rest->p, (size_t)(end - rest->p)) : *rest;
    *rest = slice_from(*rest, field.n + (end != NULL));
    return field;
}

bool skips_take(struct slice *rest, struct topic_skip *out)
{
    if (rest->n == 0)
        return false;
    out->offsets = take_until(rest, '\n');
    out->partition = (int32_t)slice_to_int(take_until(&out->offsets, ':'), INT32_MAX);
    out->time_ms = slice_to_int(take_until(&out->offsets, ':'), INT64_MAX);
    return true;
}

bool skips_take_range(struct slice *offsets, int64_t *first, int64_t *end)
{
    if (offsets->n == 0)
        return false;
    struct slice range = take_until(offsets, ' ');
    *first = slice_to_int(take_until(&range, '-'), INT64_MAX - 1);
    *end = slice_to_int(take_until(&range, ','), INT64_MAX - 1) + 1;
    return *first >= 0 && *first < *end;
}

bool skips_narrow(struct slice text, int32_t partition, bool last, int64_t *from, int64_t *to)
{
    const int64_t low = *from, high = *to;
    struct topic_skip skip;
    int64_t first, end;
    bool found = false;
    while (low < high && skips_take(&text, &skip)) {
        while (skip.partition == partition && skips_take_range(&skip.offsets, &first, &end)) {
            first = max_i64(low, first);
            end = min_i64(high, end);
            if (first >= end || (found && (last ? end <= *to : first >= *from)))
                continue;
            *from = first;
            *to = end;
            found = true;
        }
    }
    return found;
}

const char *skips_with(struct slice text, struct topic_skip skip, struct arena *a)
{
    struct topic_skip old;
    for (struct slice rest = text; skips_take(&rest, &old);)
        if (old.partition == skip.partition && slice_eq(old.offsets, skip.offsets))
            return NULL;
    while (text.n > SKIPS_MAX_BYTES)
        (void)skips_take(&text, &old);
    return arena_printf(a, "%.*s%d:%lld:%.*s\n", SLICE_FMT(text), skip.partition,
                        (long long)skip.time_ms, SLICE_FMT(skip.offsets));
}
