#include "group/cursor_commits.h"

#include "wire/cursor_commit.h"

/* Would the item replace an offset that its reader has not seen? */
static bool is_outdated(const struct committed *stored, const struct group_commit_item *item,
                        int64_t stamped_since_ms)
{
    int64_t stamp = cursor_commit_stamp(item->metadata);
    int64_t stored_stamp = cursor_commit_stamp(stored->metadata);

    /* The first offset of an added partition is nobody's decision, and neither is a link's copy. */
    if (stored->leader_epoch == GROUP_EPOCH_COPIED)
        return false;

    /* A reader that is where the reset has put the group loses nothing by continuing. */
    if (stored->offset == item->offset)
        return false;
    if (stamp != CURSOR_STAMP_NONE)
        return stamp < (stored_stamp >= 0 ? stored_stamp : stored->time_ms);

    /* This reader has never seen the group's offsets. It may replace any but those of a tool, which
     * commits no leader epoch. */
    return stored_stamp < 0 && stored->leader_epoch < 0 && stored->time_ms > stamped_since_ms;
}

int16_t cursor_commit_check(const struct group *g, const struct group_commit *c)
{
    ASSERT(c->is_of_cursor);
    for (size_t i = 0; g && i < c->items_n; i++) {
        const struct group_commit_item *item = &c->item[i];
        const struct offset_row *row =
            item->error ? NULL : row_find(g, item->topic, item->partition);
        if (!row)
            continue;

        /* A reset may be on its way to the replicas. No cursor is written behind it. */
        if (row->pending_n > 0 && !row->is_of_cursor)
            return WIRE_E_UNSTABLE_OFFSET_COMMIT;
        if (row->has_committed && is_outdated(&row->committed, item, c->stamped_since_ms))
            return WIRE_E_STALE_MEMBER_EPOCH;
    }
    return 0;
}
