#include "decide/decisions.h"

#include "base/minmax.h"
#include "decide/placing.h"

static struct row row_of(struct plan *p, const struct view_topic *t, int32_t partition,
                         const char *value)
{
    return partition_state_row(topic_id_slice(&t->id), TOPIC_STATE_CONFLICT, partition,
                               slice_str(value), &p->arena);
}

void conflict_begin(struct plan *p, const struct view_topic *t, int32_t partition,
                    const struct view_conflict *conflict)
{
    struct row r =
        row_of(p, t, partition,
               arena_printf(&p->arena, "%d:%d:%d:%lld,", conflict->leader_epoch, conflict->node[0],
                            conflict->node[1], (long long)conflict->offset));
    facts_put_any(&p->facts, &r);
    placing_touch_history(p, t);
}

int64_t conflict_end(struct plan *p, const struct view_topic *t, int32_t partition, int64_t end)
{
    if (!t->conflict || !t->conflict[partition].leader_epoch)
        return end;
    struct row r = row_of(p, t, partition, "");
    facts_delete_any(&p->facts, &r);
    return min_i64(end, t->conflict[partition].offset);
}
