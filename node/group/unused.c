/* Groups that nobody uses, which an operator may delete before their offsets expire. They include
 * those that exist only because records wait for them. */
#include "group/internal.h"

#include "base/minmax.h"

void group_touch(struct group_shard *s, struct slice group_id)
{
    struct group *g = group_find(s, group_id);
    if (g)
        g->used_ms = group_time_ms(s);
}

int64_t group_unused_ms(const struct group_shard *s, struct slice group_id)
{
    const struct group *g = group_find(s, group_id);
    if (!g || g->state != GROUP_EMPTY || g->members_n > 0 || g->pending.n > 0 || g->pending_n > 0 ||
        waiting_offsets_name_group(s, group_id))
        return -1;
    return max_i64(group_time_ms(s) - group_used_ms(g), 0);
}

void group_delete_unused(struct group_shard *s, struct slice group_id, int64_t now_ms)
{
    s->now_ms = now_ms;
    group_write_deletion(group_find(s, group_id));
}

bool group_create_empty(struct group_shard *s, struct slice group_id, int64_t now_ms)
{
    s->now_ms = now_ms;
    struct group *g = group_find(s, group_id);
    if (g && (g->in_log || g->state != GROUP_EMPTY || g->live_n > 0))
        return false;
    if (!g && (g = group_create(s, group_id, NULL)) == NULL)
        return false;
    g->used_ms = group_time_ms(s);
    if (write_group(g, false))
        return true;
    group_drop_if_unused(g);
    return false;
}
