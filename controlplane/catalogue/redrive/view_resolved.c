#include "catalogue/redrive/resolved.h"

#include "base/minmax.h"
#include "catalogue/history/partition_history.h"
#include "catalogue/view.h"

static const struct partition_resolved *stored_state(const struct view_topic *t, int32_t partition)
{
    bool has_state = t->resolved && partition >= 0 && partition < t->partitions_n;
    return has_state ? &t->resolved[partition] : NULL;
}

/* The offset below which the partition has the same records as when the state was written. Changes
 * are identified by their times, because a restore and a standby assign other epochs. */
static int64_t valid_end(const struct view_topic *t, int32_t partition, int64_t history_ms)
{
    const struct partition_history h = view_history(t, partition);
    int64_t end = INT64_MAX;
    for (int32_t i = h.n - 1; i >= 0 && h.change[i].time_ms != history_ms; i--)
        end = min_i64(end, max_i64(h.change[i].offset, 0)); /* a pending one is negative */
    return end;
}

int64_t view_resolved_count(const struct view_topic *t, int32_t partition, int64_t first,
                            int64_t end)
{
    const struct partition_resolved *r = stored_state(t, partition);
    if (!r)
        return 0;
    end = min_i64(end, valid_end(t, partition, r->history_ms));
    return offset_set_count(&r->offsets, max_i64(first, r->start), end);
}

int64_t view_resolved_skip(const struct view_topic *t, int32_t partition, int64_t offset)
{
    const struct partition_resolved *r = stored_state(t, partition);
    if (!r || offset < r->start)
        return offset;
    int64_t next = offset_set_skip(&r->offsets, offset);
    return max_i64(offset, min_i64(next, valid_end(t, partition, r->history_ms)));
}

int64_t view_resolved_serial(const struct view_topic *t, int32_t partition)
{
    const struct partition_resolved *r = stored_state(t, partition);
    return r ? r->serial : 0;
}

void view_resolved_copy(const struct view_topic *t, int32_t partition,
                        struct partition_resolved *out)
{
    const struct partition_resolved *r = stored_state(t, partition);
    const struct partition_history h = view_history(t, partition);
    *out = (struct partition_resolved){.history_ms = h.n > 0 ? h.change[h.n - 1].time_ms : 0};
    if (!r)
        return;
    int64_t end = valid_end(t, partition, r->history_ms);
    out->serial = r->serial;
    out->claim = r->claim;
    out->claim.offsets = (struct offset_set){0};
    offset_set_add_all(&out->claim.offsets, &r->claim.offsets);
    offset_set_remove_from(&out->claim.offsets, end);
    offset_set_add_all(&out->offsets, &r->offsets);
    offset_set_remove_from(&out->offsets, end);
    if (out->history_ms == r->history_ms)
        out->start = r->start;
    else /* this history may have a lower log start */
        offset_set_remove_below(&out->offsets, r->start);
}
