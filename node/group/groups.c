/* Lookup and creation of a shard's groups, and removal of unused ones. */
#include "group/internal.h"

struct group *group_find(const struct group_shard *s, struct slice id)
{
    return map_get(&s->groups, id);
}

struct group *group_find_consumers(const struct group_shard *s, struct slice id)
{
    struct group *g = group_find(s, id);
    return g && g->share.is ? NULL : g;
}

uint64_t group_cost_bytes(struct slice id)
{
    return sizeof(struct group) + 2 * id.n + 64;
}

struct group *group_create(struct group_shard *s, struct slice id, struct holder *holder)
{
    holder = holder_or_nobody(s, holder);
    return table_has_room(s, &s->group_memory, holder, group_cost_bytes(id))
               ? group_add(s, id, holder)
               : NULL;
}

struct group *group_add(struct group_shard *s, struct slice id, struct holder *holder)
{
    ASSERT(group_find(s, id) == NULL);
    struct group *g = MEM_NEW(struct group);
    g->shard = s;
    g->holder = holder_ref(holder_or_nobody(s, holder));
    holder_count(g->holder, USAGE_GROUPS, 1);
    g->id = slice_own(id.p ? id : SLICE_LIT(""));
    g->state_since_ms = group_time_ms(s);
    map_init(&g->offsets, s->groups.seed ^ 1);
    map_init(&g->topic_rows, s->groups.seed ^ 2);
    members_init(g);
    map_put(&s->groups, g->id, g);
    group_order_add(g);
    g->prev = s->last;
    *(g->prev ? &g->prev->next : &s->first) = g;
    s->last = g;
    group_account(g, (int64_t)group_cost_bytes(id));
    return g;
}

void group_free(struct group *g)
{
    struct group_shard *s = g->shard;
    ASSERT(g->pending_n == 0);
    cursors_leave_group(s->store, g);
    while (g->first_row)
        row_free(g->first_row);
    members_free(g);
    map_free(&g->offsets);
    map_free(&g->topic_rows);
    group_set_record(g, SLICE_NULL, 0, 0);
    map_remove(&s->groups, g->id);
    group_order_remove(g);
    *(g->prev ? &g->prev->next : &s->first) = g->next;
    *(g->next ? &g->next->prev : &s->last) = g->prev;
    group_account(g, -(int64_t)g->bytes);
    holder_count(g->holder, USAGE_GROUPS, -1);
    holder_unref(g->holder);
    slice_disown(&g->id);
    mem_free(g);
}

void group_drop_if_unused(struct group *g)
{
    if (g->state == GROUP_EMPTY && g->members_n == 0 && g->pending.n == 0 && !g->in_log &&
        g->offsets.n == 0 && g->pending_n == 0)
        group_free(g);
}
