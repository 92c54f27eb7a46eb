#include "catalogue/history/history_inferred.h"

bool inferred_range_has(const struct erased_range *range, int64_t timestamp)
{
    return range->min_timestamp <= timestamp && timestamp <= range->max_timestamp;
}

/* The backup of a restored topic continues the files of the topic that it was restored from. */
bool inferred_same_epochs(const struct erasure_topic *t, const struct topic_id *saved)
{
    return memcmp(&t->id, saved, sizeof t->id) == 0 &&
           memcmp(&t->id, &t->origin, sizeof t->id) == 0;
}

int64_t inferred_restored_end(struct partition_history h)
{
    return history_reused_from(h);
}

bool inferred_change(struct partition_history now, int64_t end, int32_t saved_epoch)
{
    int64_t resume;
    return history_locate(now, end, saved_epoch, &resume) == HISTORY_REWIND;
}

bool inferred_continues(struct inferred_evidence e)
{
    return !e.has_conflict && (!e.may_have_changed || e.has_rewritten);
}

/* Such a restore returns no record that could be compared. It leaves the log starting at the saved
 * end, with a change of history. */
bool inferred_restored_after_cut(struct inferred_cut c)
{
    return c.log_start == c.saved_end && (!c.has_cut_files || c.has_changes);
}

/* A disk from an earlier moment uses its leader epoch again, so the timestamps count too. */
bool inferred_is_later(struct inferred_age batch, struct inferred_age saved)
{
    return batch.newest_ms > saved.newest_ms || batch.leader_epoch > saved.leader_epoch;
}
