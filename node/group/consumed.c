/* The subscriptions and assignments of a group's consumers, by topic. */
#include "group/modern.h"

#include <stdlib.h>

/* They are decoded from the opaque parts of JoinGroup and SyncGroup once per generation, and
 * kept if memory allows. */
struct owner {
    int32_t partition;
    const struct member *member;
};
struct consumed_topic {
    bool subscribed;
    struct owner *owner; /* owned; by partition */
    size_t n, cap;
};
struct consumed {
    struct map rows; /* topic -> struct consumed_topic */
    bool subscribed; /* the subscriptions are known */
    bool owned;      /* the assignments are known */
    uint64_t bytes;
};

enum {
    ROW_BYTES =
        64 + sizeof(struct consumed_topic), /* with its entry in the map, without the name */
    CONSUMER_PROTOCOL_NEWEST = 3,
    DECODE_MAX_BYTES = 16 << 20,
};

void consumed_forget(struct group *g)
{
    struct consumed *t = g->consumed;
    if (t == NULL)
        return;
    struct map_iter it = {0};
    while (map_next(&t->rows, &it)) {
        mem_free(((struct consumed_topic *)it.value)->owner);
        mem_free(it.value);
    }
    map_free(&t->rows);
    group_account(g, -(int64_t)t->bytes);
    mem_free(t);
    g->consumed = NULL;
}

static bool charge(struct group *g, uint64_t bytes)
{
    if (!group_has_room(g->shard, bytes))
        return false;
    g->consumed->bytes += bytes;
    group_account(g, (int64_t)bytes);
    return true;
}

/* Returns NULL at the memory limit. */
static struct consumed_topic *row_of(struct group *g, struct slice topic)
{
    struct consumed_topic *row = map_get(&g->consumed->rows, topic);
    if (row || !charge(g, ROW_BYTES + topic.n))
        return row;
    row = MEM_NEW(struct consumed_topic);
    map_put(&g->consumed->rows, topic, row);
    return row;
}

/* A version precedes the message. An unknown version is decoded as the newest known one,
 * ignoring trailing bytes. */
int consumed_read_opaque(enum wire_data kind, struct slice in, struct arena *a, void **out)
{
    if (in.n < 2)
        return ERR_INVALID;
    int version = in.p[0] << 8 | in.p[1];
    if (version > INT16_MAX)
        return ERR_INVALID;
    if (version > CONSUMER_PROTOCOL_NEWEST)
        version = CONSUMER_PROTOCOL_NEWEST;
    return wire_decode_data(kind, (int16_t)version, slice_of(in.p + 2, in.n - 2), a, out, NULL);
}

static bool is_of_consumers(const struct group *g)
{
    return g->members_n > 0 && slice_eq_str(g->protocol_type, "consumer");
}

/* ---- subscriptions ---- */

static bool read_subscription(struct group *g, const struct member *m, struct arena *a)
{
    void *out;
    arena_reset(a);
    if (consumed_read_opaque(WIRE_DATA_consumer_protocol_subscription,
                             member_metadata(m, g->protocol), a, &out) != 0)
        return false;
    const struct wire_consumer_protocol_subscription *sub = out;
    for (int32_t i = 0; i < sub->topics_n; i++) {
        struct consumed_topic *row = row_of(g, sub->topics[i]);
        if (row == NULL)
            return false;
        row->subscribed = true;
    }
    return true;
}

void consumed_read_wanted(struct group *g)
{
    consumed_forget(g);
    if (!is_of_consumers(g))
        return;
    g->consumed = MEM_NEW(struct consumed);
    map_init(&g->consumed->rows, g->shard->config.seed);
    struct arena a;
    arena_init(&a, DECODE_MAX_BYTES);
    bool known = charge(g, sizeof(struct consumed));
    for (const struct member *m = g->first; m && known; m = m->next)
        known = read_subscription(g, m, &a);
    arena_free(&a);
    g->consumed->subscribed = known;
    if (!known)
        consumed_forget(g);
    members_note_subscribed(g);
}

bool members_surely_subscribe(const struct group *g, struct slice topic)
{
    if (g->state == GROUP_EMPTY)
        return false;
    if (g->modern) {
        const struct modern_topic *t = map_get(&g->modern->by_name, topic);
        return t && t->wanted_n > 0;
    }
    const struct consumed_topic *row = g->consumed ? map_get(&g->consumed->rows, topic) : NULL;
    return row && row->subscribed;
}

void members_note_subscribed(const struct group *g)
{
    if (!g->modern && !g->consumed)
        return;
    const struct map *topics = g->modern ? &g->modern->by_name : &g->consumed->rows;
    for (struct map_iter it = {0}; map_next(topics, &it);)
        topic_note_subscribed(g->shard, it.key);
}

bool members_subscribe(const struct group *g, struct slice topic)
{
    if (g->state == GROUP_EMPTY)
        return false;
    bool is_known =
        g->modern ? g->modern->unscanned_n == 0 : g->consumed && g->consumed->subscribed;
    return !is_known || members_surely_subscribe(g, topic);
}

/* ---- assignments ---- */

static int by_partition(const void *a, const void *b)
{
    int32_t x = ((const struct owner *)a)->partition, y = ((const struct owner *)b)->partition;
    return (x > y) - (x < y);
}

static bool own(struct group *g, const struct member *m,
                const struct wire_consumer_protocol_assignment_topic *t)
{
    struct consumed_topic *row = row_of(g, t->topic);
    if (row == NULL)
        return false;
    size_t n = (size_t)t->partitions_n;
    if (row->n + n > row->cap) {
        size_t cap = row->cap * 2 > row->n + n ? row->cap * 2 : row->n + n;
        if (!charge(g, (cap - row->cap) * sizeof *row->owner))
            return false;
        row->cap = cap;
        row->owner = mem_realloc(row->owner, cap * sizeof *row->owner);
    }
    for (size_t i = 0; i < n; i++)
        row->owner[row->n++] = (struct owner){t->partitions[i], m};
    return true;
}

static bool read_assignment(struct group *g, const struct member *m, struct arena *a)
{
    void *out;
    arena_reset(a);
    if (m->assignment.n == 0)
        return true;
    if (consumed_read_opaque(WIRE_DATA_consumer_protocol_assignment, m->assignment, a, &out) != 0)
        return false;
    const struct wire_consumer_protocol_assignment *assignment = out;
    for (int32_t i = 0; i < assignment->assigned_partitions_n; i++) {
        if (!own(g, m, &assignment->assigned_partitions[i]))
            return false;
    }
    return true;
}

void consumed_read_owned(struct group *g)
{
    consumed_disown(g);
    if (g->consumed == NULL)
        return;
    struct arena a;
    arena_init(&a, DECODE_MAX_BYTES);
    bool known = true;
    for (const struct member *m = g->first; m && known; m = m->next)
        known = read_assignment(g, m, &a);
    arena_free(&a);
    if (!known) {
        consumed_disown(g);
        return;
    }
    g->consumed->owned = true;
    g->assignments_n++;
    struct map_iter it = {0};
    while (map_next(&g->consumed->rows, &it)) {
        struct consumed_topic *row = it.value;
        if (row->n > 0)
            qsort(row->owner, row->n, sizeof *row->owner, by_partition);
    }
}

void consumed_disown(struct group *g)
{
    struct consumed *t = g->consumed;
    if (t == NULL)
        return;
    t->owned = false;
    struct map_iter it = {0};
    while (map_next(&t->rows, &it)) {
        struct consumed_topic *row = it.value;
        uint64_t bytes = row->cap * sizeof *row->owner;
        t->bytes -= bytes;
        group_account(g, -(int64_t)bytes);
        mem_free(row->owner);
        row->owner = NULL;
        row->n = row->cap = 0;
    }
}

const struct member *members_assigned(const struct group *g, struct slice topic, int32_t partition)
{
    if (g->modern) {
        const struct modern_topic *t = map_get(&g->modern->by_name, topic);
        return t && partition >= 0 && partition < t->slots_n ? t->slot[partition].owner : NULL;
    }
    if (g->consumed == NULL || !g->consumed->owned)
        return NULL;
    const struct consumed_topic *row = map_get(&g->consumed->rows, topic);
    if (row == NULL || row->n == 0)
        return NULL;
    struct owner key = {.partition = partition};
    const struct owner *o = bsearch(&key, row->owner, row->n, sizeof key, by_partition);
    return o ? o->member : NULL;
}

static bool next_held(const struct modern *mg, struct assigned_place *p)
{
    do {
        const struct modern_topic *t = p->topic.value;
        while (t && t->wanted_n > 0 && p->at < (size_t)t->slots_n) {
            p->partition = (int32_t)p->at;
            p->member = t->slot[p->at++].owner;
            if (p->member)
                return true;
        }
        p->at = 0;
    } while (map_next(&mg->by_name, &p->topic));
    return false;
}

bool members_next_assigned(const struct group *g, struct assigned_place *p)
{
    if (g->modern == NULL && (g->consumed == NULL || !g->consumed->owned))
        return false;
    if (p->assignment == 0)
        p->assignment = g->assignments_n;
    if (p->assignment != g->assignments_n)
        return false;
    if (g->modern)
        return next_held(g->modern, p);
    for (;;) {
        const struct consumed_topic *row = p->topic.value;
        /* A leader's assignment is not validated, and may list a partition twice. */
        while (row && p->at > 0 && p->at < row->n &&
               row->owner[p->at].partition == row->owner[p->at - 1].partition)
            p->at++;
        if (row && p->at < row->n) {
            p->partition = row->owner[p->at].partition;
            p->member = row->owner[p->at++].member;
            return true;
        }
        p->at = 0;
        if (!map_next(&g->consumed->rows, &p->topic))
            return false;
    }
}
