#include "group/added_partitions.h"
#include "group/internal.h"

#include "base/codec.h"

/* An entry's value is the topic's ID, and then the count. */
enum { ID_BYTES = 16, COUNT_VALUE_BYTES = ID_BYTES + 4 };

struct grown_topic {
    struct group_topic now; /* when the pass began; the name is not kept */
    int32_t former_n;
    bool lacks_memory; /* a group has not got its offsets */
};

/* ---- stored counts ---- */

/* Returns -1 if the value is not of this topic, but of an earlier one with its name. */
static int32_t count_of(struct slice value, const struct group_topic *t)
{
    if (value.n != COUNT_VALUE_BYTES || memcmp(value.p, t->id, ID_BYTES) != 0)
        return -1;
    return (int32_t)be32_get(value.p + ID_BYTES);
}

static int32_t stored_count(struct group_shard *s, const struct group_topic *t)
{
    return count_of(entry_value(s, GROUP_ENTRY_PARTITIONS, t->name), t);
}

static void store_count(struct group_shard *s, struct slice topic, const struct group_topic *t)
{
    uint8_t value[COUNT_VALUE_BYTES];
    memcpy(value, t->id, ID_BYTES);
    be32_put(value + ID_BYTES, (uint32_t)t->partitions_n);
    group_entry_put(s, GROUP_ENTRY_PARTITIONS, topic, slice_of(value, sizeof value), NULL);
}

static bool find_topic(const struct group_shard *s, struct slice name, struct group_topic *out)
{
    return s->config.topics->find(s->config.topics_arg, name, out);
}

static bool may_count(const struct group_shard *s)
{
    return s->config.counts_partitions && s->config.counts_partitions(s->config.topics_arg);
}

void added_record_topic(struct group_shard *s, struct slice topic)
{
    struct group_topic t;
    if (may_count(s) && find_topic(s, topic, &t) && stored_count(s, &t) < 0)
        store_count(s, topic, &t);
}

/* ---- one group ---- */

static bool reads_topic(const struct group *g, struct slice topic)
{
    const struct topic_row *t = topic_row_find(g, topic);
    for (const struct offset_row *row = t ? t->first : NULL; row; row = row->topic_next)
        if (!row->deleted)
            return true;
    return members_surely_subscribe(g, topic);
}

bool group_awaits_first_offset(struct group_shard *s, struct slice group_id, struct slice topic,
                               int32_t partition)
{
    const struct group *g = group_find_consumers(s, group_id);
    struct group_topic t;
    if (!g || !may_count(s) || !find_topic(s, topic, &t))
        return false;
    int32_t count = stored_count(s, &t);
    return count >= 0 && partition >= count && reads_topic(g, topic);
}

/* The offsets have the time of the group's last commit, so that an abandoned group does not seem to
 * be in use. They are marked like a link's copies, because the group has not committed them itself,
 * and a link must be able to replace them. Returns the number of partitions examined. */
static size_t give_offsets(struct group *g, struct slice topic, struct grown_topic *grown)
{
    struct group_shard *s = g->shard;
    const struct topic_row *t = topic_row_find(g, topic);
    size_t added_n = (size_t)(grown->now.partitions_n - grown->former_n), missing_n = 0;
    struct committed first = {
        .leader_epoch = GROUP_EPOCH_COPIED, .time_ms = group_time_ms(s), .expires_ms = -1};
    if (t && t->committed_ms > 0)
        first.time_ms = t->committed_ms;
    for (int32_t i = grown->former_n; i < grown->now.partitions_n; i++)
        missing_n += row_find(g, topic, i) == NULL;
    /* The reserves beyond the limit are for clients' own requests. */
    uint64_t bytes = missing_n * row_cost_bytes(topic);
    if (missing_n > 0 &&
        (s->bytes + bytes > s->config.memory_max_bytes || !group_has_room(s, bytes))) {
        grown->lacks_memory = true;
        return added_n;
    }
    for (int32_t i = grown->former_n; i < grown->now.partitions_n; i++)
        if (row_find(g, topic, i) == NULL)
            write_offset(row_create(g, topic, i), &first);
    s->added.last_seq = group_shard_written(s);
    return added_n;
}

/* ---- the pass ---- */

static void compare_count(void *arg, struct slice topic, struct slice value)
{
    struct group_shard *s = arg;
    struct group_topic t;
    if (!find_topic(s, topic, &t)) {
        bool may_return = s->config.keeps && s->config.keeps(s->config.keeps_arg, topic);
        if (!may_return)
            group_entry_put(s, GROUP_ENTRY_PARTITIONS, topic, SLICE_NULL, NULL);
        return;
    }
    /* A failover or a recovery can leave a topic with fewer partitions, or with another ID. */
    int32_t count = count_of(value, &t);
    if (count < 0 || count > t.partitions_n) {
        store_count(s, topic, &t);
    } else if (count < t.partitions_n) {
        struct grown_topic *grown = MEM_NEW(struct grown_topic);
        *grown = (struct grown_topic){.now = t, .former_n = count};
        grown->now.name = SLICE_NULL;
        map_put(&s->added.grown, topic, grown);
    }
}

static bool is_pass_due(const struct group_shard *s)
{
    const struct added_partitions *a = &s->added;
    return a->topics_version != s->config.topics->version(s->config.topics_arg) ||
           (a->again_ms > 0 && a->again_ms <= s->now_ms);
}

static void pass_begin(struct group_shard *s)
{
    struct added_partitions *a = &s->added;
    ASSERT(a->grown.n == 0);
    a->topics_version = s->config.topics->version(s->config.topics_arg);
    a->again_ms = 0;
    group_entry_each(s, GROUP_ENTRY_PARTITIONS, compare_count, s);
    if (a->grown.n > 0)
        cursor_start(&s->store->added, s);
}

/* The topic may have been deleted since the pass began. */
static bool is_same_topic(const struct group_shard *s, struct slice topic,
                          const struct grown_topic *grown)
{
    struct group_topic t;
    return find_topic(s, topic, &t) && memcmp(t.id, grown->now.id, ID_BYTES) == 0;
}

static void pass_step(struct group_shard *s)
{
    struct cursor *c = &s->store->added;
    for (size_t work = 0; c->group && work < GROUP_STEP_ROWS; c->group = c->group->next) {
        if (!write_has_room(s->store, GROUP_BATCH_MAX_BYTES, GROUP_PENDING_COMMITS_MAX_BYTES))
            break;
        for (struct map_iter it = {0}; map_next(&s->added.grown, &it); work++)
            if (reads_topic(c->group, it.key) && is_same_topic(s, it.key, it.value))
                work += give_offsets(c->group, it.key, it.value);
    }
    s->added.step_ms = s->now_ms + GROUP_STEP_MS;
}

static void forget_grown(struct added_partitions *a)
{
    for (struct map_iter it = {0}; map_next(&a->grown, &it);)
        mem_free(it.value);
    map_free(&a->grown);
}

/* A topic whose count stays is examined again later, and group_awaits_first_offset answers for it
 * meanwhile. */
static void pass_end(struct group_shard *s)
{
    struct added_partitions *a = &s->added;
    ASSERT(s->store->added.group == NULL && group_shard_stored(s) >= a->last_seq);
    for (struct map_iter it = {0}; map_next(&a->grown, &it);) {
        const struct grown_topic *grown = it.value;
        if (grown->lacks_memory)
            a->again_ms = s->now_ms + GROUP_EXPIRE_EVERY_MS;
        else if (is_same_topic(s, it.key, grown))
            store_count(s, it.key, &grown->now);
    }
    forget_grown(a);
}

/* ---- life ---- */

void added_init(struct group_shard *s)
{
    map_init(&s->added.subscribed, s->groups.seed ^ 6);
    map_init(&s->added.grown, s->groups.seed ^ 7);
    s->added.topics_version = UINT64_MAX; /* so that a pass follows the loading */
}

void added_free(struct group_shard *s)
{
    forget_grown(&s->added);
    map_free(&s->added.subscribed);
}

/* The log may have groups from before counts were stored. */
static void note_all_topics(struct group_shard *s)
{
    s->added.is_on = true;
    for (const struct group *g = s->first; g; g = g->next) {
        members_note_subscribed(g);
        for (const struct topic_row *t = g->first_topic; t; t = t->next)
            topic_note_subscribed(s, t->name);
    }
}

void added_tick(struct group_shard *s)
{
    struct added_partitions *a = &s->added;
    if (!may_count(s))
        return;
    if (!a->is_on)
        note_all_topics(s);
    for (struct map_iter it = {0}; map_next(&a->subscribed, &it);)
        added_record_topic(s, it.key);
    map_free(&a->subscribed);
    if (a->grown.n == 0 && is_pass_due(s))
        pass_begin(s);
    if (s->store->added.group && a->step_ms <= s->now_ms)
        pass_step(s);
    if (a->grown.n > 0 && !s->store->added.group && group_shard_stored(s) >= a->last_seq)
        pass_end(s);
}

int64_t added_deadline_ms(const struct group_shard *s)
{
    const struct added_partitions *a = &s->added;
    if (!may_count(s))
        return INT64_MAX;
    if (!a->is_on || a->subscribed.n > 0)
        return s->now_ms;
    if (s->store->added.group)
        return a->step_ms;
    if (a->grown.n > 0)
        return group_shard_stored(s) >= a->last_seq ? s->now_ms : INT64_MAX;
    if (is_pass_due(s))
        return s->now_ms;
    return a->again_ms > 0 ? a->again_ms : INT64_MAX;
}
