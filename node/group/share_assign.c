/* The assignment of a share group. Topics with the same subscribers form a pool, whose partitions
 * are divided into sets. Each subscriber reads one set, and shares it if there are too few.
 *
 * With share.assignment=all, a member reads every partition of a small topic. Of a large topic it
 * reads a window, and the windows are evenly spaced and cover each partition at least twice. */
#include "group/internal.h"
#include "group/share_divide.h"

#include "base/codec.h"

struct share_pool {
    int32_t partitions_n, members_n, sets_n;
    int32_t *leader, *set; /* of each partition */
    int32_t *readers_n;    /* of each set */
    int32_t spare_n;       /* sets that may still get one reader more than the others */
    int32_t next_set;      /* sets are offered in turn */
    int32_t *chosen;       /* for each member of the group: its set plus 1, or 0 */
};

struct audience {
    struct group_topic topic; /* no partitions: it does not exist */
    int64_t members_n, assigned_n;
    uint64_t members_hash;
    struct share_pool *pool; /* NULL: its members read windows */
    int32_t first;           /* its place among the pool's partitions */
    struct audience *next;
};

struct audiences {
    struct map by_name;
    struct audience *first;
};

const struct wire_consumer_protocol_subscription *share_subscription(const struct member *m,
                                                                     struct arena *a)
{
    void *out;
    int rv = consumed_read_opaque(WIRE_DATA_consumer_protocol_subscription, m->protocol[0].metadata,
                                  a, &out);
    return rv == 0 ? out : &wire_consumer_protocol_subscription_default;
}

const struct wire_consumer_protocol_assignment *share_assignment(const struct member *m,
                                                                 struct arena *a)
{
    void *out;
    int rv = consumed_read_opaque(WIRE_DATA_consumer_protocol_assignment, m->assignment, a, &out);
    return rv == 0 ? out : &wire_consumer_protocol_assignment_default;
}

bool share_find_topic(const struct group_shard *s, struct slice name, struct group_topic *out)
{
    return s->config.topics && s->config.topics->find(s->config.topics_arg, name, out);
}

/* Counts the subscribers of each topic. Returns a hash of the topics' IDs and sizes. */
static uint64_t count_audiences(const struct group *g, struct audiences *all, struct arena *a)
{
    struct map *by_name = &all->by_name;
    uint64_t hash = 0;
    for (const struct member *m = g->first; m; m = m->next) {
        const struct wire_consumer_protocol_subscription *sub = share_subscription(m, a);
        for (int32_t i = 0; i < sub->topics_n; i++) {
            struct audience *t = map_get(by_name, sub->topics[i]);
            if (t == NULL) {
                t = arena_zalloc(a, 1, sizeof *t);
                map_put(by_name, sub->topics[i], t);
                t->next = all->first;
                all->first = t;
                if (share_find_topic(g->shard, sub->topics[i], &t->topic))
                    hash += hash_bytes(slice_of(t->topic.id, sizeof t->topic.id),
                                       (uint64_t)t->topic.partitions_n);
            }
            t->members_n++;
            t->members_hash = hash_bytes(m->id, t->members_hash ^ g->shard->config.seed);
        }
    }
    return hash;
}

/* ---- divided partitions ---- */

/* Returns a hash of the partitions' leaders. */
static uint64_t form_pools(const struct group *g, const struct audiences *all, struct arena *a)
{
    const struct group_config *config = &g->shard->config;
    struct map pools;
    uint64_t hash = 1;
    map_init(&pools, config->seed);
    for (struct audience *t = all->first; t; t = t->next) {
        uint64_t members[] = {t->members_hash, (uint64_t)t->members_n};
        struct slice key = arena_copy(a, slice_of(members, sizeof members));
        if (t->topic.partitions_n == 0)
            continue;
        t->pool = map_get(&pools, key);
        if (t->pool == NULL) {
            t->pool = arena_zalloc(a, 1, sizeof *t->pool);
            t->pool->members_n = (int32_t)t->members_n;
            map_put(&pools, key, t->pool);
        }
        t->first = t->pool->partitions_n;
        t->pool->partitions_n += t->topic.partitions_n;
    }
    map_free(&pools);
    for (const struct audience *t = all->first; t; t = t->next) {
        if (t->pool == NULL)
            continue;
        if (t->pool->leader == NULL)
            t->pool->leader = arena_zalloc(a, (size_t)t->pool->partitions_n, sizeof(int32_t));
        int32_t *leader = t->pool->leader + t->first;
        for (int32_t i = 0; i < t->topic.partitions_n; i++)
            leader[i] = config->leader_of(config->topics_arg, t->topic.name, i);
        hash = hash_bytes(slice_of(leader, (size_t)t->topic.partitions_n * sizeof *leader), hash);
    }
    return hash;
}

/* Gives the set to the member, unless that has one or the set is full. */
static void pool_choose(struct share_pool *p, size_t member, int32_t set)
{
    int32_t least = p->members_n / p->sets_n;
    if (p->chosen[member] || p->readers_n[set] >= least + (p->spare_n > 0))
        return;
    p->spare_n -= p->readers_n[set]++ == least;
    p->chosen[member] = set + 1;
}

/* A member keeps a partition if it can. Both lists of topics are ordered by name. */
static void keep_sets(const struct member *m, size_t member, const struct map *by_name,
                      struct arena *a)
{
    const struct wire_consumer_protocol_subscription *sub = share_subscription(m, a);
    const struct wire_consumer_protocol_assignment *had = share_assignment(m, a);
    for (int32_t i = 0, at = 0; i < had->assigned_partitions_n; i++) {
        const struct wire_consumer_protocol_assignment_topic *old = &had->assigned_partitions[i];
        while (at < sub->topics_n && slice_cmp(sub->topics[at], old->topic) < 0)
            at++;
        if (at == sub->topics_n || !slice_eq(sub->topics[at], old->topic))
            continue;
        const struct audience *t = map_get(by_name, old->topic);
        for (int32_t k = 0; k < old->partitions_n; k++)
            if (old->partitions[k] >= 0 && old->partitions[k] < t->topic.partitions_n)
                pool_choose(t->pool, member, t->pool->set[t->first + old->partitions[k]]);
    }
}

static void divide_pools(const struct group *g, const struct audiences *all, struct arena *a)
{
    size_t member = 0;
    for (const struct audience *t = all->first; t; t = t->next) {
        struct share_pool *p = t->pool;
        if (p == NULL || p->set)
            continue;
        p->sets_n = p->members_n < p->partitions_n ? p->members_n : p->partitions_n;
        p->spare_n = p->members_n % p->sets_n;
        p->set = share_divide(p->leader, p->partitions_n, p->sets_n, a);
        p->readers_n = arena_zalloc(a, (size_t)p->sets_n, sizeof *p->readers_n);
        p->chosen = arena_zalloc(a, g->members_n, sizeof *p->chosen);
    }
    for (const struct member *m = g->first; m; m = m->next)
        keep_sets(m, member++, &all->by_name, a);
}

/* If the members do not divide evenly over the partitions, Kafka gives some a second one, so that
 * no partition has fewer readers than another. That is done here where it adds no node. Returns the
 * next set on the node of this one, or -1. Each set is then the partition with its number. */
static int32_t second_set(const struct share_pool *p, int32_t set)
{
    for (int32_t i = 1; p->members_n % p->sets_n != 0 && i < p->sets_n; i++)
        if (p->leader[(set + i) % p->sets_n] == p->leader[set])
            return (set + i) % p->sets_n;
    return -1;
}

static struct wire_consumer_protocol_assignment_topic part_of_set(const struct audience *t,
                                                                  size_t member, struct arena *a)
{
    struct share_pool *p = t->pool;
    int32_t *partition = arena_alloc(a, (size_t)t->topic.partitions_n * sizeof *partition), n = 0;
    for (int32_t i = 0; i < p->sets_n && !p->chosen[member]; i++)
        pool_choose(p, member, p->next_set++ % p->sets_n);
    int32_t own = p->chosen[member] - 1, second = own < 0 ? -1 : second_set(p, own);
    for (int32_t i = 0; i < t->topic.partitions_n; i++)
        if (p->set[t->first + i] == own || p->set[t->first + i] == second)
            partition[n++] = i;
    return (struct wire_consumer_protocol_assignment_topic){t->topic.name, partition, n};
}

/* ---- the assignment ---- */

static struct wire_consumer_protocol_assignment_topic next_window(struct audience *t,
                                                                  struct arena *a)
{
    int64_t all = t->topic.partitions_n, first = t->assigned_n++ * all / t->members_n;
    int64_t n = 2 * ((all + t->members_n - 1) / t->members_n);
    n = n < GROUP_SHARE_WINDOW_MIN ? GROUP_SHARE_WINDOW_MIN : n;
    n = n < all ? n : all;
    int64_t wrapped = first + n > all ? first + n - all : 0;
    int32_t *partition = arena_zalloc(a, (size_t)n, sizeof *partition);
    for (int64_t i = 0; i < n; i++)
        partition[i] = (int32_t)(i < wrapped ? i : first + i - wrapped);
    return (struct wire_consumer_protocol_assignment_topic){t->topic.name, partition, (int32_t)n};
}

static void assign_member(struct member *m, size_t member, const struct map *by_name)
{
    struct arena a;
    struct bytes out = {0};
    arena_init(&a, 0);
    const struct wire_consumer_protocol_subscription *sub = share_subscription(m, &a);
    struct wire_consumer_protocol_assignment all = wire_consumer_protocol_assignment_default;
    all.assigned_partitions =
        arena_zalloc(&a, (size_t)sub->topics_n + 1, sizeof *all.assigned_partitions);
    for (int32_t i = 0; i < sub->topics_n; i++) {
        struct audience *t = map_get(by_name, sub->topics[i]);
        if (t->topic.partitions_n == 0)
            continue;
        struct wire_consumer_protocol_assignment_topic part =
            t->pool ? part_of_set(t, member, &a) : next_window(t, &a);
        if (part.partitions_n > 0)
            all.assigned_partitions[all.assigned_partitions_n++] = part;
    }
    bytes_add_be16(&out, 0);
    int rv = wire_encode_data(WIRE_DATA_consumer_protocol_assignment, 0, &all, &out);
    ASSERT(rv == 0);
    member_assign(m, bytes_slice(&out));
    bytes_free(&out);
    arena_free(&a);
}

bool share_assign(struct group *g)
{
    const struct group_config *config = &g->shard->config;
    struct share_state *state = &g->share;
    uint64_t version = config->topics ? config->topics->version(config->topics_arg) : 0;
    if (config->leaders_version)
        version += config->leaders_version(config->topics_arg);
    if (state->assigned && version == state->topics_version)
        return false;
    struct arena a;
    struct audiences all = {0};
    size_t member = 0;
    arena_init(&a, 0);
    map_init(&all.by_name, config->seed);
    uint64_t hash = count_audiences(g, &all, &a);
    bool divides = config->share_divides && config->share_divides(config->topics_arg, g->id);
    if (divides)
        hash += form_pools(g, &all, &a);
    bool changed = !state->assigned || hash != state->topics_hash;
    if (changed && divides)
        divide_pools(g, &all, &a);
    for (struct member *m = g->first; m && changed; m = m->next)
        assign_member(m, member++, &all.by_name);
    state->assigned = true;
    state->topics_version = version;
    state->topics_hash = hash;
    map_free(&all.by_name);
    arena_free(&a);
    return changed;
}
