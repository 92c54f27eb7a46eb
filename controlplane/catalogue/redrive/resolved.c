#include "catalogue/redrive/resolved.h"

#include <inttypes.h>

void resolved_write(const struct partition_resolved *r, struct bytes *out)
{
    const struct redrive_claim *c = &r->claim;
    bytes_printf(out, "%" PRId64 ":%" PRId64 ":%" PRId64 ":%" PRId64 ":%d:%d:%d:", r->serial,
                 r->history_ms, r->start, c->producer_id, c->epoch, c->destination,
                 c->is_for_queue);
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
    out->start = take_field(&text, OFFSET_SET_END_MAX, &is_valid);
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
