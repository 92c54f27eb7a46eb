/* The planted bugs of --erase. */
#include "harness/cluster_plant.h"
#include "harness/erasing.h"

#include "broker/partitions/cleaner.h"
#include "broker/partitions/erasure/erase_arrival.h"
#include "catalogue/erasure/erasure_limits.h"
#include "catalogue/erasure/erasure_summary.h"
#include "log/erase.h"
#include "log/wipe.h"

enum erasing_plant {
    PLANT_JOURNAL_STAYS = PLANT_ERASE_OTHERS,
    PLANT_ARRIVAL_UNFILTERED,
    PLANT_DELETED_BYTES_STAY,
    PLANT_NOT_COMPACTED_FIRST,
    PLANT_WHOLE_BATCH_ERASED,
    PLANT_PRODUCER_ERASED,
    PLANT_REMOVALS_NOT_AWAITED,
    PLANT_ACTIVE_SEGMENT_WAITS,
    PLANT_SUMMARY_LOSES_RANGE,
    PLANT_SUMMARY_JOINS_LIVE_RANGES,
};

const struct cluster_plant erasing_plants[] = {
    {PLANT_ERASE_PURGED_STAYS, "113", "a follower does not notice that it has missed an erasure"},
    {PLANT_ERASE_REPAIR_UNFILTERED, "111", "a repair brings erased records back"},
    {PLANT_JOURNAL_STAYS, "114", "the journal is not zeroed"},
    {PLANT_ARRIVAL_UNFILTERED, "111", "a follower stores the erased records of its leader"},
    {PLANT_DELETED_BYTES_STAY, "114", "the bytes below the log start stay"},
    {PLANT_NOT_COMPACTED_FIRST, "113", "a record is erased before it has superseded older ones"},
    {PLANT_WHOLE_BATCH_ERASED, "112", "an erased record takes its batch with it"},
    {PLANT_PRODUCER_ERASED, "112", "a batch loses its producer with a record"},
    {PLANT_REMOVALS_NOT_AWAITED, "114", "a node confirms before removals are durable"},
    {PLANT_ACTIVE_SEGMENT_WAITS, "115", "an erasure waits until the segment is closed"},
    {PLANT_SUMMARY_LOSES_RANGE, "116", "a summary leaves out a range of its members"},
    {PLANT_SUMMARY_JOINS_LIVE_RANGES, "117",
     "a summary joins ranges whose records have not expired"},
    {0},
};

static bool is_planted(int which)
{
    return cluster_planted((enum plant)which);
}

WRAPPED(void, store_wipe_begin, struct store *s)
{
    if (!is_planted(PLANT_JOURNAL_STAYS))
        __real_store_wipe_begin(s);
}

WRAPPED(int, erase_from_replicated, struct broker *b, struct partition *p,
        const struct wire_batch *batch, struct buf **own, struct err *err)
{
    *own = NULL;
    return is_planted(PLANT_ARRIVAL_UNFILTERED)
               ? 0
               : __real_erase_from_replicated(b, p, batch, own, err);
}

WRAPPED(const struct view *, erase_guard_repair, const struct broker *b, const struct partition *p,
        struct repair *repair, struct repair_plan *plan, int64_t from, int64_t end)
{
    return is_planted(PLANT_ERASE_REPAIR_UNFILTERED)
               ? NULL
               : __real_erase_guard_repair(b, p, repair, plan, from, end);
}

WRAPPED(struct erase_search, plog_erase_search, struct plog *p, const struct erase_need *need)
{
    struct erase_need other = *need;
    if (is_planted(PLANT_DELETED_BYTES_STAY))
        other.rule.below = 0;
    return __real_plog_erase_search(p, &other);
}

WRAPPED(struct repair *, plog_erase_begin, struct plog *p, const struct erase_need *need,
        int64_t offset, int64_t *end, struct disk_ops *ops)
{
    char path[DISK_PATH_MAX], active[DISK_PATH_MAX];
    plog_path_at(p, offset, path);
    plog_path_at(p, plog_end_offset(p), active);
    return is_planted(PLANT_ACTIVE_SEGMENT_WAITS) && strcmp(path, active) == 0
               ? NULL
               : __real_plog_erase_begin(p, need, offset, end, ops);
}

WRAPPED(bool, cleaner_reach, const struct broker *b, const struct partition *p, int64_t *end)
{
    if (!is_planted(PLANT_NOT_COMPACTED_FIRST))
        return __real_cleaner_reach(b, p, end);
    *end = 0;
    return true;
}

WRAPPED(int, erase_batch, const struct erase_rule *rule, const struct wire_batch *b,
        struct wire_filter *scratch, struct bytes *out, int32_t *dropped, struct err *err)
{
    size_t start = out->n;
    int code = __real_erase_batch(rule, b, scratch, out, dropped, err);
    if (*dropped && is_planted(PLANT_WHOLE_BATCH_ERASED)) {
        out->n = start;
        wire_batch_add_emptied(b, out);
    }
    if (*dropped && is_planted(PLANT_PRODUCER_ERASED))
        wire_batch_forget_producer(out->p + start, out->n - start);
    return code;
}

WRAPPED(void, leftovers_list, struct leftovers *l, struct disk *disk)
{
    if (!is_planted(PLANT_REMOVALS_NOT_AWAITED))
        __real_leftovers_list(l, disk);
}

/* Not a bug: a history has too few erasures to reach the real limit. */
WRAPPED(size_t, erasure_recent_weight_max, void)
{
    enum { FEW_ERASURES_WEIGHT = 100 };
    bool summarizes = erasing ? erasing->summarizes : erasing_pair_summarizes;
    return summarizes ? FEW_ERASURES_WEIGHT : __real_erasure_recent_weight_max();
}

WRAPPED(struct erasure_summary, erasures_summarize, const struct view *v,
        const struct view_erasure *const *e, size_t n, struct arena *a)
{
    struct erasure_summary s = __real_erasures_summarize(v, e, n, a);
    for (size_t i = 0; i < s.step.topics_n; i++) {
        struct erasure_partition *p = (struct erasure_partition *)s.step.topic[i].partition;
        struct erased_range *last =
            p->range_n > 1 ? (struct erased_range *)&p->range[p->range_n - 1] : NULL;
        if (last && is_planted(PLANT_SUMMARY_JOINS_LIVE_RANGES)) {
            last->first = p->range->first;
            last->digest = 0;
        }
        if (last && is_planted(PLANT_SUMMARY_LOSES_RANGE))
            p->range_n--;
    }
    return s;
}
