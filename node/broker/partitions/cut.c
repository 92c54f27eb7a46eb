#include "broker/partitions/cut.h"
#include "broker/partitions/offsets.h"
#include "broker/partitions/rebuild.h"

#include "log/clean.h"

/* The last step of every cut, after the state of producers and signatures has been rebuilt. */
static void finish_cut(struct partition *p, bool moves_high_watermark)
{
    if (moves_high_watermark)
        offsets_load_watermark(p);
    else
        offsets_lower_watermark(p);

    int64_t end = plog_end_offset(p->log);
    ASSERT(p->high_watermark >= 0 && p->high_watermark <= end);
    ASSERT(plog_high_watermark(p->log) <= end);
    ASSERT(plog_start_offset(p->log) <= plog_stable_offset(p->log));
    ASSERT(plog_stable_offset(p->log) <= end);
}

int cut_truncate(struct broker *b, struct partition *p, int64_t offset, struct err *err)
{
    ASSERT(!p->lead);
    bool has_forgotten = rebuild_before_truncation(b, p, offset);
    int code = plog_truncate(b->store, p->log, offset, err);
    ASSERT(code != 0 || plog_end_offset(p->log) <= offset);

    /* The replay memory is kept only if it has forgotten exactly the removed records. It has
     * forgotten too many if the truncation has failed, and may have forgotten too few if the log
     * ends below the offset, which lay within a batch. */
    bool is_exact = has_forgotten && code == 0 && plog_end_offset(p->log) == offset;
    rebuild_truncated(b, p, is_exact);
    finish_cut(p, false);
    return code;
}

void cut_reset(struct broker *b, struct partition *p, const struct cut_start *start)
{
    ASSERT(!p->lead);
    ASSERT(!start->moves_high_watermark || p->role == ROLE_FOLLOWER);
    plog_reset(b->store, p->log, start->offset);
    plog_set_purged_offset(b->store, p->log, start->purged_offset);
    if (start->last_epoch >= 0)
        plog_set_epoch(b->store, p->log, start->last_epoch);
    ASSERT(plog_start_wanted(p->log) == start->offset && plog_end_offset(p->log) == start->offset);

    rebuild_reset(b, p, start->producers);
    finish_cut(p, start->moves_high_watermark);
}

void cut_skip_to(struct broker *b, struct partition *p, int64_t offset)
{
    ASSERT(!p->lead && plog_end_offset(p->log) == 0);
    plog_reset(b->store, p->log, offset);
    rebuild_truncated(b, p, true); /* there were no signatures to forget */
    finish_cut(p, false);
}

void cut_empty_epochs(struct broker *b, struct partition *p)
{
    uint32_t generation = plog_generation(p->log);
    int code = plog_truncate(b->store, p->log, plog_end_offset(p->log), NULL);
    ASSERT(code == 0 && plog_generation(p->log) == generation);
}
