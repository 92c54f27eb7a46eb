/* Offsets can be kept for ever, so abandoned groups can fill the memory. When that refuses their
 * holder (memory.c), its groups that have been idle for longest expire early. The refusal is
 * temporary, and the client's next attempt finds the room. */
#include "group/expire.h"

#include "base/log.h"

#include <stdio.h>
#include <stdlib.h>

struct candidate {
    struct group *group;
    int64_t used_ms;
};

static bool has_kept_offsets(const struct group *g)
{
    const struct group_config *config = &g->shard->config;
    for (const struct topic_row *t = g->first_topic; t && config->keeps; t = t->next)
        if (config->keeps(config->keeps_arg, t->name))
            return true;
    return false;
}

/* A share group never expires, because its queues list the records that are not finished. */
static bool is_candidate(const struct group *g, const struct holder *holder)
{
    return g->holder == holder && g->state == GROUP_EMPTY && !g->share.is &&
           group_used_ms(g) <= group_time_ms(g->shard) - GROUP_EVICT_IDLE_MS;
}

static int by_last_use(const void *a, const void *b)
{
    const struct candidate *x = a, *y = b;
    if (x->used_ms != y->used_ms)
        return x->used_ms < y->used_ms ? -1 : 1;
    return slice_cmp(x->group->id, y->group->id);
}

/* Returns the holder's idle groups, the oldest first. The caller frees the array. */
static struct candidate *find_candidates(const struct group_shard *s, size_t *n)
{
    struct candidate *all = NULL;
    size_t cap = 0;
    *n = 0;
    for (struct group *g = s->first; g; g = g->next) {
        if (!is_candidate(g, s->eviction.holder))
            continue;
        MEM_ROOM(all, *n, cap, 64);
        all[(*n)++] = (struct candidate){g, group_used_ms(g)};
    }
    if (*n > 1)
        qsort(all, *n, sizeof *all, by_last_use);
    return all;
}

static void report(const struct group_shard *s, size_t groups_n)
{
    const struct holder *holder = s->eviction.holder;
    struct group_evictions *out = s->config.evictions;
    log_event(LOG_WARN, "groups", "idle groups have expired early, because a limit is full",
              LOG_T("limit", s->eviction.limit), LOG_S("principal", holder->name),
              LOG_I("groups", groups_n));
    if (!out)
        return;
    out->total += groups_n;
    out->last_ms = s->now_ms;
    (void)snprintf(out->holder, sizeof out->holder, "%.*s",
                   SLICE_FMT(member_cut(holder->name, sizeof out->holder - 1)));
    (void)snprintf(out->team, sizeof out->team, "%.*s",
                   SLICE_FMT(member_cut(holder->team, sizeof out->team - 1)));
}

/* Frees more than was asked for, so that not every new group needs a search. */
static void evict_oldest(struct group_shard *s)
{
    struct eviction *e = &s->eviction;
    int64_t left_bytes = e->bytes + group_held_bytes(s, e->holder) / GROUP_EVICT_STEP_PART;
    size_t n, evicted_n = 0;
    struct candidate *all = find_candidates(s, &n);
    for (size_t i = 0; i < n && left_bytes > 0; i++) {
        struct group *g = all[i].group;
        int64_t unused_ms = group_unused_ms(s, g->id);
        if (unused_ms < 0 || has_kept_offsets(g) || expire_is_prevented(g))
            continue;
        if (!write_has_room(s->store, GROUP_BATCH_MAX_BYTES, GROUP_PENDING_COMMITS_MAX_BYTES))
            break;
        ASSERT(g->holder == e->holder && g->members_n == 0);
        if (evicted_n++ < GROUP_EVICT_LOGGED)
            log_event(LOG_INFO, "groups", "an idle group has expired early", LOG_S("group", g->id),
                      LOG_I("unused_ms", unused_ms));
        left_bytes -= (int64_t)g->bytes;
        s->stats.offsets_expired += g->committed_n;
        group_write_deletion(g);
        e->last_seq = group_shard_written(s);
    }
    mem_free(all);
    if (evicted_n > 0)
        report(s, evicted_n);
}

void evict_tick(struct group_shard *s)
{
    struct eviction *e = &s->eviction;
    if (evict_deadline_ms(s) > s->now_ms)
        return;
    /* A wrong clock would make groups that are in use look like the oldest. */
    if (!s->config.time || !s->config.time->doubted)
        evict_oldest(s);
    holder_unref(e->holder);
    e->holder = NULL;
    e->not_before_ms = s->now_ms + (int64_t)(s->groups.n / GROUP_EVICT_GROUPS_PER_MS);
}

int64_t evict_deadline_ms(const struct group_shard *s)
{
    return s->eviction.holder ? s->eviction.not_before_ms : INT64_MAX;
}
