#include "catalogue/redrive/resolved.h"

#include "base/minmax.h"
#include "catalogue/history/partition_history.h"
#include "catalogue/view.h"

#include <inttypes.h>

/* ---- the stored form ---- */

void resolved_write(const struct partition_resolved *r, struct bytes *out)
{
    const struct redrive_claim *c = &r->claim;
    bytes_printf(out, "%" PRId64 ":%" PRId64 ":%" PRId64 ":%d:%d:%d:", r->serial, r->history_ms,
                 c->producer_id, c->epoch, c->destination, c->is_for_queue);
    offset_set_write(&c->offsets, out);
    bytes_add_u8(out, ';');
    offset_set_write(&r->offsets, out);
}

/* Takes a number and its colon. Clears *is_valid if they are not there. */
static int64_t take_field(struct slice *text, int64_t max, bool *is_valid)
{
    int64_t value = slice_take_int(text, max);
    if (value >= 0 && slice_take(text, ":"))
        return value;
    *is_valid = false;
    return 0;
}

bool resolved_read(struct slice text, struct partition_resolved *out)
{
    bool is_valid = true;
    *out = (struct partition_resolved){0};
    out->serial = take_field(&text, OFFSET_SET_END_MAX, &is_valid);
    out->history_ms = take_field(&text, INT64_MAX, &is_valid);
    out->claim.producer_id = take_field(&text, INT64_MAX, &is_valid);
    out->claim.epoch = (int16_t)take_field(&text, INT16_MAX, &is_valid);
    out->claim.destination = (int32_t)take_field(&text, INT32_MAX, &is_valid);
    out->claim.is_for_queue = take_field(&text, 1, &is_valid) != 0;

    const uint8_t *middle = is_valid ? slice_find(text, ';') : NULL;
    size_t claimed_bytes = middle ? (size_t)(middle - text.p) : 0;
    if (middle && offset_set_read(slice_of(text.p, claimed_bytes), &out->claim.offsets) &&
        offset_set_read(slice_from(text, claimed_bytes + 1), &out->offsets))
        return true;
    resolved_free(out);
    return false;
}

void resolved_free(struct partition_resolved *r)
{
    offset_set_free(&r->claim.offsets);
    offset_set_free(&r->offsets);
    *r = (struct partition_resolved){0};
}

/* ---- in a view ---- */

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
    return offset_set_count(&r->offsets, first, end);
}

int64_t view_resolved_skip(const struct view_topic *t, int32_t partition, int64_t offset)
{
    const struct partition_resolved *r = stored_state(t, partition);
    if (!r)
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
}
