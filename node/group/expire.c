/* Offsets that nobody needs any more expire (KIP-211, KIP-496), and with the last one the group.
 *
 * A group keeps its offsets in a topic for the topic's retention and for offsets_retention_ms more,
 * so they outlast the first record that it has not read. The time counts from its last commit to
 * any partition of the topic or, if that is later, from when it became empty. An old client's own
 * retention time replaces only offsets_retention_ms. While a group has members, only offsets in
 * topics to which none of them subscribes expire. A group without members keeps all while it has
 * retries or dead letters. */
#include "group/expire.h"

#include "base/minmax.h"
#include "group/deleted_offsets.h"
#include "group/renames.h"

static bool row_is_due(const struct offset_row *row)
{
    const struct group *g = row->group;
    const struct group_config *config = &g->shard->config;
    if (!row->has_committed || row->deleted || row->pending_n > 0)
        return false;
    if (config->time && config->time->doubted)
        return false;
    int64_t records_ms = 0;
    if (config->retention_ms)
        records_ms = config->retention_ms(config->topics_arg, row->topic->name);
    if (records_ms < 0)
        return false;
    int64_t since_ms = row->topic->committed_ms, further_ms = config->offsets_retention_ms;
    if (row->committed.expires_ms >= 0)
        further_ms = row->committed.expires_ms - row->committed.time_ms;
    if (g->state == GROUP_EMPTY && g->protocol_type.n > 0)
        since_ms = max_i64(since_ms, g->state_since_ms);
    int64_t unused_ms = group_time_ms(g->shard) - since_ms;
    return unused_ms >= records_ms && unused_ms - records_ms >= further_ms;
}

static void row_set_younger(struct offset_row *row, int64_t by_ms, int64_t now_ms)
{
    struct committed *v = &row->committed;
    int64_t time_ms = v->time_ms > now_ms - by_ms ? now_ms : v->time_ms + by_ms;
    if (v->expires_ms >= 0 &&
        __builtin_add_overflow(v->expires_ms, time_ms - v->time_ms, &v->expires_ms))
        v->expires_ms = INT64_MAX;
    v->time_ms = time_ms;
    row->topic->committed_ms = max_i64(row->topic->committed_ms, time_ms);
}

/* The time of the day was set ahead: what was committed under the clock that was behind is younger
 * by as much. All are taken for that, and written once more, so that the next one who reads the log
 * has it too. */
void expire_look_at_clock(struct group_shard *s)
{
    int64_t off_ms = group_time_ms(s) - s->now_ms, by_ms = off_ms - s->store->time_off_ms;
    if (by_ms <= GROUP_TIME_SET_MS && by_ms >= -GROUP_TIME_SET_MS)
        return;
    s->store->time_off_ms = off_ms;
    if (by_ms < 0)
        return;
    for (struct group *g = s->first; g; g = g->next) {
        g->state_since_ms += by_ms;
        g->used_ms += by_ms;
        for (struct offset_row *row = g->first_row; row; row = row->next)
            if (row->has_committed)
                row_set_younger(row, by_ms, group_time_ms(s));
    }
    group_shard_rewrite(s);
}

void group_topic_back(struct group_shard *s, struct slice topic, int64_t now_ms)
{
    bool any = false;
    s->now_ms = now_ms;
    for (struct group *g = s->first; g; g = g->next) {
        struct topic_row *t = topic_row_find(g, topic);
        for (struct offset_row *row = t ? t->first : NULL; row; row = row->topic_next) {
            int64_t now = group_time_ms(s);
            if (!row->has_committed || row->committed.time_ms >= now)
                continue;
            row_set_younger(row, now - row->committed.time_ms, now);
            any = true;
        }
    }
    if (any)
        group_shard_rewrite(s);
}

static bool row_may_expire(const struct offset_row *row)
{
    const struct group *g = row->group;
    const struct group_config *config = &g->shard->config;
    if (config->keeps && config->keeps(config->keeps_arg, row->topic->name))
        return false;
    if (g->state == GROUP_EMPTY)
        return !expire_is_prevented(g);
    return g->state == GROUP_STABLE && slice_eq_str(g->protocol_type, "consumer") &&
           !members_subscribe(g, row->topic->name);
}

static void expire_one(struct group_shard *s)
{
    struct cursor *c = &s->store->expiry;
    struct group *g = c->group;
    if (!c->in_rows)
        return;
    if (c->row == NULL) { /* behind the last row */
        if (g->state == GROUP_EMPTY && g->live_n == 0 && g->pending.n == 0 && !g->share.is &&
            !expire_is_prevented(g))
            write_group_gone(g);
    } else if (row_is_due(c->row) && row_may_expire(c->row)) {
        write_offset_gone(c->row);
        s->stats.offsets_expired++;
    }
}

int64_t expire_interval_ms(const struct group_shard *s)
{
    return min_i64(GROUP_EXPIRE_EVERY_MS, s->config.offsets_retention_ms);
}

void expire_entry(struct group_shard *s, enum group_entry_kind kind, struct slice name,
                  int64_t since_ms)
{
    bool is_due = group_time_ms(s) - since_ms >= s->config.offsets_retention_ms &&
                  !(s->config.time && s->config.time->doubted);
    if (is_due && write_has_room(s->store, GROUP_BATCH_MAX_BYTES, GROUP_PENDING_COMMITS_MAX_BYTES))
        (void)group_entry_put(s, kind, name, SLICE_NULL, NULL);
}

void expire_tick(struct group_shard *s)
{
    struct store *st = s->store;
    if (s->now_ms < st->expiry_ms)
        return;
    if (st->expiry.group == NULL) {
        group_renames_expire(s);
        deleted_offsets_expire(s);
        cursor_start(&st->expiry, s);
    }
    for (size_t n = 0; n < GROUP_STEP_ROWS && st->expiry.group; n++) {
        if (!write_has_room(st, GROUP_BATCH_MAX_BYTES, GROUP_PENDING_COMMITS_MAX_BYTES))
            break;
        expire_one(s);
        cursor_next(&st->expiry);
    }
    st->expiry_ms = s->now_ms + (st->expiry.group ? GROUP_STEP_MS : expire_interval_ms(s));
}
