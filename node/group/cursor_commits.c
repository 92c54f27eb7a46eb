#include "group/cursor_commits.h"

#include "group/deleted_offsets.h"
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

/* A reader that has not started from the group cannot be distinguished from a new one. */
static bool precedes_deletion(struct group_shard *s, struct slice group_id,
                              const struct group_commit_item *item)
{
    int64_t stamp = cursor_commit_stamp(item->metadata);
    return stamp > CURSOR_STAMP_NONE && stamp < deleted_offsets_stamp(s, group_id, item->topic);
}

int16_t cursor_commit_check(struct group_shard *s, const struct group *g,
                            const struct group_commit *c)
{
    ASSERT(c->is_of_cursor);
    for (size_t i = 0; i < c->items_n; i++) {
        const struct group_commit_item *item = &c->item[i];
        if (item->error)
            continue;
        const struct offset_row *row = g ? row_find(g, item->topic, item->partition) : NULL;
        bool is_missing = !row || row->deleted || !row->has_committed;
        if (is_missing && precedes_deletion(s, c->group_id, item))
            return WIRE_E_STALE_MEMBER_EPOCH;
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
