/* Rows of offsets, their lists, and places in them. */
#include "group/internal.h"

#include "base/codec.h"
#include "base/minmax.h"

enum {
    MAP_ENTRY_BYTES = 40, /* of a map, without the key */
    KEY_BYTES = 4 + GROUP_TOPIC_MAX_BYTES,
};

static struct slice row_key(uint8_t buf[KEY_BYTES], struct slice topic, int32_t partition)
{
    ASSERT(topic.n <= GROUP_TOPIC_MAX_BYTES);
    be32_put(buf, (uint32_t)partition);
    if (topic.n > 0)
        memcpy(buf + 4, topic.p, topic.n);
    return slice_of(buf, 4 + topic.n);
}

struct offset_row *row_find(const struct group *g, struct slice topic, int32_t partition)
{
    uint8_t buf[KEY_BYTES];
    if (topic.n > GROUP_TOPIC_MAX_BYTES)
        return NULL;
    return map_get(&g->offsets, row_key(buf, topic, partition));
}

struct topic_row *topic_row_find(const struct group *g, struct slice topic)
{
    return map_get(&g->topic_rows, topic);
}

int64_t group_used_ms(const struct group *g)
{
    int64_t used_ms = g->used_ms;
    if (g->protocol_type.n > 0) /* it has had members */
        used_ms = max_i64(used_ms, g->state_since_ms);
    for (const struct topic_row *t = g->first_topic; t; t = t->next)
        used_ms = max_i64(used_ms, t->committed_ms);
    return used_ms;
}

void topic_note_subscribed(struct group_shard *s, struct slice topic)
{
    if (s->added.is_on)
        map_put(&s->added.subscribed, topic, s);
}

static int64_t topic_bytes(struct slice name)
{
    return (int64_t)(sizeof(struct topic_row) + 2 * name.n + MAP_ENTRY_BYTES);
}

static int64_t row_bytes(struct slice topic)
{
    return (int64_t)(sizeof(struct offset_row) + topic.n + 4 + MAP_ENTRY_BYTES);
}

uint64_t row_cost_bytes(struct slice topic)
{
    return (uint64_t)(topic_bytes(topic) + row_bytes(topic));
}

static struct topic_row *topic_row_create(struct group *g, struct slice name)
{
    struct topic_row *t = MEM_NEW(struct topic_row);
    t->name = slice_own(name);
    map_put(&g->topic_rows, t->name, t);
    t->prev = g->last_topic;
    *(t->prev ? &t->prev->next : &g->first_topic) = t;
    g->last_topic = t;
    group_account(g, topic_bytes(name));
    return t;
}

static void topic_row_free(struct group *g, struct topic_row *t)
{
    ASSERT(t->first == NULL);
    map_remove(&g->topic_rows, t->name);
    *(t->prev ? &t->prev->next : &g->first_topic) = t->next;
    *(t->next ? &t->next->prev : &g->last_topic) = t->prev;
    group_account(g, -topic_bytes(t->name));
    slice_disown(&t->name);
    mem_free(t);
}

struct offset_row *row_create(struct group *g, struct slice topic, int32_t partition)
{
    struct topic_row *t = topic_row_find(g, topic);
    if (t == NULL)
        t = topic_row_create(g, topic);
    struct offset_row *row = MEM_NEW(struct offset_row);
    row->group = g;
    row->topic = t;
    row->partition = partition;
    row->deleted = true; /* nothing lives yet */
    uint8_t buf[KEY_BYTES];
    map_put(&g->offsets, row_key(buf, topic, partition), row);
    row->prev = g->last_row;
    *(row->prev ? &row->prev->next : &g->first_row) = row;
    g->last_row = row;
    row->topic_prev = t->last;
    *(row->topic_prev ? &row->topic_prev->topic_next : &t->first) = row;
    t->last = row;
    group_account(g, row_bytes(topic));
    return row;
}

void row_free(struct offset_row *row)
{
    struct group *g = row->group;
    struct topic_row *t = row->topic;
    ASSERT(row->pending_n == 0);
    cursors_leave_row(g->shard->store, row);
    row_clear_committed(row);
    row_set_last(row, row->seq, true, 0);
    uint8_t buf[KEY_BYTES];
    map_remove(&g->offsets, row_key(buf, t->name, row->partition));
    *(row->prev ? &row->prev->next : &g->first_row) = row->next;
    *(row->next ? &row->next->prev : &g->last_row) = row->prev;
    *(row->topic_prev ? &row->topic_prev->topic_next : &t->first) = row->topic_next;
    *(row->topic_next ? &row->topic_next->topic_prev : &t->last) = row->topic_prev;
    group_account(g, -row_bytes(t->name));
    mem_free(row);
    if (t->first == NULL)
        topic_row_free(g, t);
}

void row_drop_if_unused(struct offset_row *row)
{
    if (row->pending_n == 0 && !row->has_committed)
        row_free(row);
}

void row_set_last(struct offset_row *row, uint64_t seq, bool deleted, size_t record_bytes)
{
    struct group *g = row->group;
    g->live_n += row->deleted;
    g->live_n -= deleted;
    row->seq = seq;
    row->deleted = deleted;
    g->shard->stats.live_bytes -= row->record_bytes;
    row->record_bytes = (uint32_t)record_bytes;
    g->shard->stats.live_bytes += row->record_bytes;
}

void row_clear_committed(struct offset_row *row)
{
    if (!row->has_committed)
        return;
    group_account(row->group, -(int64_t)row->committed.metadata.n);
    slice_disown(&row->committed.metadata);
    row->has_committed = false;
    row->group->committed_n--;
    row->group->shard->stats.offsets--;
}

void row_set_committed(struct offset_row *row, struct committed *value)
{
    row_clear_committed(row);
    row->committed = *value;
    value->metadata = SLICE_NULL;
    group_account(row->group, (int64_t)row->committed.metadata.n);
    row->has_committed = true;
    /* An earlier commit may have the time of a clock that was ahead. */
    int64_t earlier_ms = min_i64(row->topic->committed_ms, group_time_ms(row->group->shard));
    row->topic->committed_ms = max_i64(earlier_ms, row->committed.time_ms);
    row->group->committed_n++;
    row->group->shard->stats.offsets++;
}

void group_set_record(struct group *g, struct slice value, size_t record_bytes, uint64_t seq)
{
    struct group_shard *s = g->shard;
    group_account(g, (int64_t)value.n - (int64_t)g->record.n);
    s->stats.live_bytes -= g->record_bytes;
    slice_disown(&g->record);
    g->record = slice_own(value);
    g->record_bytes = (uint32_t)record_bytes;
    s->stats.live_bytes += g->record_bytes;
    g->record_seq = seq;
    g->in_log = value.p != NULL;
}

/* ---- places ---- */

static void cursor_enter(struct cursor *c, struct group *g)
{
    *c = (struct cursor){.group = g, .row = g ? g->first_row : NULL};
}

void cursor_start(struct cursor *c, const struct group_shard *s)
{
    cursor_enter(c, s->first);
}

void cursor_next(struct cursor *c)
{
    if (!c->in_rows)
        c->in_rows = true;
    else if (c->row)
        c->row = c->row->next;
    else
        cursor_enter(c, c->group->next);
}

static void leave_row(struct cursor *c, const struct offset_row *row)
{
    if (c->row == row)
        c->row = row->next;
}

void cursors_leave_row(struct store *st, const struct offset_row *row)
{
    leave_row(&st->rewrite, row);
    leave_row(&st->expiry, row);
    leave_row(&st->walk, row);
}

void cursors_leave_group(struct store *st, const struct group *g)
{
    if (st->rewrite.group == g)
        cursor_enter(&st->rewrite, g->next);
    if (st->expiry.group == g)
        cursor_enter(&st->expiry, g->next);
    if (st->walk.group == g)
        cursor_enter(&st->walk, g->next);
    if (st->added.group == g)
        cursor_enter(&st->added, g->next);
}
