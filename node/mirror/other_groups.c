#include "mirror/other_groups.h"

#include "base/mem.h"
#include "mirror/limits.h"

struct other_group {
    uint64_t state;    /* a hash */
    int64_t listed_ms; /* the last round that has listed it */
    int64_t due_ms;    /* INT64_MAX: with the next sweep */
    /* A member's first commit follows its join by some seconds, so a change is followed by several
     * reads with growing pauses. 0: they are over. */
    int64_t pause_ms;
};

void other_groups_init(struct other_groups *o, uint64_t seed)
{
    *o = (struct other_groups){.settled_ms = INT64_MAX};
    map_init(&o->by_id, seed);
}

void other_groups_free(struct other_groups *o)
{
    for (struct map_iter it = {0}; map_next(&o->by_id, &it);)
        mem_free(it.value);
    map_free(&o->by_id);
}

void other_groups_begin(struct other_groups *o, int64_t now_ms, uint64_t topics, bool needs_all)
{
    int64_t interval_ms =
        o->needs_single_reads ? MIRROR_OTHER_GROUPS_SINGLY_MS : MIRROR_OTHER_GROUPS_MS;
    if (o->settled_ms == INT64_MAX)
        o->settled_ms = o->swept_ms = now_ms;
    bool sweeps = needs_all || topics != o->topics || now_ms - o->swept_ms >= interval_ms;
    o->now_ms = now_ms;
    o->topics = topics;
    if (!sweeps)
        return;
    o->swept_ms = now_ms;
    for (struct map_iter it = {0}; map_next(&o->by_id, &it);)
        ((struct other_group *)it.value)->due_ms = now_ms;
}

bool other_group_is_due(const struct other_groups *o, const void *group)
{
    return ((const struct other_group *)group)->due_ms <= o->now_ms;
}

bool other_groups_note_listed(struct other_groups *o, struct slice id, struct slice state)
{
    struct other_group *g = map_get(&o->by_id, id);
    uint64_t hash = hash_bytes(state, 0);
    if (!g || g->state != hash) {
        if (!g)
            map_put(&o->by_id, id, g = MEM_NEW(struct other_group));
        g->state = hash;
        g->due_ms = o->now_ms;
        g->pause_ms = o->now_ms > o->settled_ms ? MIRROR_OFFSETS_MS : 0;
    }
    g->listed_ms = o->now_ms;
    return other_group_is_due(o, g);
}

void other_groups_note_read(struct other_groups *o, struct slice id)
{
    struct other_group *g = map_get(&o->by_id, id);
    if (!g || g->listed_ms != o->now_ms) {
        other_groups_remove(o, id);
        return;
    }
    g->due_ms = g->pause_ms > 0 ? o->now_ms + g->pause_ms : INT64_MAX;
    g->pause_ms = 2 * g->pause_ms < MIRROR_OTHER_GROUPS_MS ? 2 * g->pause_ms : 0;
}

void other_groups_remove(struct other_groups *o, struct slice id)
{
    mem_free(map_remove(&o->by_id, id));
}
