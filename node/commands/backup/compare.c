/* Checks whether a partition holds the backup's records. A restore resumes where it was
 * interrupted, but never appends after other records. If there is nothing to compare, the result
 * is unknown. */
#include "commands/backup/parts.h"

#include "commands/backup/overlap.h"

/* The last batch with records that lies within [start, end) and is not withheld. */
static bool find_last(struct slice records, int64_t start, int64_t end, struct wire_batch *out)
{
    struct wire_batch b;
    bool found = false;
    while (records.n > 0 && wire_batch_parse(records, &b, NULL) == 0 && b.base_offset < end) {
        if (b.records_count > 0 && wire_batch_last_offset(&b) >= start) {
            *out = b;
            found = true;
        }
        records = slice_of(records.p + b.bytes.n, records.n - b.bytes.n);
    }
    return found;
}

bool records_are_same(const struct kafka *k, const struct wire_batch *a, const struct wire_batch *b,
                      int64_t saved_start)
{
    struct overlap o = {.start = saved_start, .is_blank = k->is_blank};
    if (a->base_offset != b->base_offset)
        return false;
    if (a->records_count == b->records_count && a->base_timestamp == b->base_timestamp &&
        slice_eq(a->records, b->records))
        return true;
    bool are_whole =
        a->records_count == wire_batch_offsets(a) && b->records_count == wire_batch_offsets(b);
    if (are_whole && (!k->is_blank || a->records_count != b->records_count))
        return false;
    overlap_begin(&o, a->bytes);
    overlap_take(&o, b);
    bool same = o.matched && !o.conflict;
    overlap_free(&o);
    return same;
}

/* A batch that an erasure has emptied proves nothing. */
static int compare_batch(struct kafka *k, const struct bound *now, const struct wire_batch *ours,
                         int64_t saved_start, enum likeness *out, bool *is_emptied, struct err *err)
{
    int64_t start = now->offset[BOUND_START], since_ms = 0;
    struct slice found = SLICE_NULL;
    struct wire_batch theirs;
    int rc;
    do
        rc = records_fetch(k, now->topic, now->partition,
                           ours->base_offset > start ? ours->base_offset : start, &found, err);
    while (kafka_again(k, rc, &since_ms));
    bool parsed = rc == 0 && wire_batch_parse(found, &theirs, NULL) == 0;
    *is_emptied = parsed && theirs.records_count == 0 && theirs.base_offset == ours->base_offset &&
                  theirs.last_offset_delta == ours->last_offset_delta;
    if (rc == 0 && !*is_emptied)
        *out = parsed && records_are_same(k, ours, &theirs, saved_start) ? LIKE_SAME : LIKE_OTHER;
    return rc == ERR_LIMIT ? 0 : rc; /* retention has just deleted it */
}

int records_compare(struct kafka *k, struct location *location, const struct manifest_partition *p,
                    const struct bound *now, enum likeness *out, struct err *err)
{
    int64_t start = now->offset[BOUND_START], end = now->offset[BOUND_END];
    struct bytes data = {0};
    struct wire_batch ours = {0};
    bool goes_on = true;
    int rc = 0;
    *out = LIKE_UNKNOWN;
    for (size_t i = p->chunks_n; i-- > 0 && start < end && goes_on && rc == 0;) {
        if (p->chunk[i].first >= end || p->chunk[i].end <= start)
            continue;
        bytes_clear(&data);
        rc = parts_batches(location, p, &p->chunk[i], &(struct salvage){0}, &data, err);
        while (rc == 0 && goes_on && find_last(bytes_slice(&data), start, end, &ours)) {
            rc = compare_batch(k, now, &ours, p->start, out, &goes_on, err);
            end = ours.base_offset;
        }
    }
    bytes_free(&data);
    return rc;
}
