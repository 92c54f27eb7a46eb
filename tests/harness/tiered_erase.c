/* `--tier` together with `--erase`. Each copy of a batch loses its erased records at another time,
 * so copies are compared without them. */
#include "harness/tiered.h"

#include "broker/partitions/erasure/erasure.h"
#include "log/batch.h"

static const struct partition_erasures *erasures_of(const struct cluster *c,
                                                    const struct tiered_partition *t)
{
    const struct view_topic *topic = tiered_topic(c, t);
    return topic ? view_erased(topic, t->id.partition) : NULL;
}

/* The result is `batch`, or is in `out`. */
static struct slice filter_batch(const struct partition_erasures *erasures, int64_t below,
                                 struct slice batch, struct bytes *out)
{
    struct erase_rule rule = erase_rule_of(erasures, below);
    struct wire_filter scratch = {0};
    struct wire_batch b;
    int32_t dropped = 0;
    if (erasures && wire_batch_parse(batch, &b, NULL) == 0)
        (void)erase_batch(&rule, &b, &scratch, out, &dropped, NULL);
    wire_filter_free(&scratch);
    return dropped ? bytes_slice(out) : batch;
}

bool tiered_batches_match(const struct cluster *c, const struct tiered_partition *t, struct slice a,
                          struct slice b)
{
    if (slice_eq(a, b))
        return true;
    const struct partition_erasures *erasures = erasures_of(c, t);
    struct bytes room[2] = {0};
    bool match = slice_eq(filter_batch(erasures, t->start, a, &room[0]),
                          filter_batch(erasures, t->start, b, &room[1]));
    bytes_free(&room[0]);
    bytes_free(&room[1]);
    return match;
}

bool tiered_is_erased(const struct cluster *c, const struct tiered_partition *t, int64_t offset)
{
    const struct partition_erasures *e = erasures_of(c, t);
    size_t i = e ? erasures_find(e, offset) : 0;
    return e && i < e->range_n && e->range[i].first <= offset;
}

int64_t tiered_first_erased(const struct cluster *c, const struct tiered_partition *t,
                            const struct wire_batch *batch, int64_t sequence)
{
    const struct partition_erasures *e = erasures_of(c, t);
    int64_t offset = -1, time_ms;
    while (e && log_batch_find_time(batch->bytes, offset + 1, INT64_MIN, &offset, &time_ms))
        for (size_t i = erasures_find(e, offset); i < e->range_n && e->range[i].first <= offset;
             i++)
            if (offset <= e->range[i].last && e->range[i].sequence <= sequence &&
                e->range[i].leader_epoch == batch->partition_leader_epoch)
                return offset;
    return -1;
}

void tiered_erase_archive(struct cluster *c, struct tiered_partition *t)
{
    const struct partition_erasures *erasures = erasures_of(c, t);
    if (!erasures)
        return;
    t->filtered_n = t->filtered == erasures->sequence ? t->filtered_n : 0;
    t->filtered = erasures->sequence;
    for (; t->filtered_n < t->batches_n; t->filtered_n++) {
        struct tiered_batch *b = &t->batch[t->filtered_n];
        struct bytes room = {0};
        struct slice filtered = filter_batch(erasures, 0, b->bytes, &room);
        b->bytes = filtered.p == b->bytes.p ? b->bytes : arena_copy(&c->tiered->arena, filtered);
        bytes_free(&room);
    }
}
