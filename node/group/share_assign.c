/* The assignment of a share group. A member reads every partition of a small topic, so that a busy
 * member leaves no partition unread. Of a large topic it reads a window, and the windows of the
 * subscribers are evenly spaced and cover each partition at least twice. */
#include "group/internal.h"

#include "base/codec.h"

struct audience {
    struct group_topic topic; /* no partitions: it does not exist */
    int64_t members_n, assigned_n;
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
static uint64_t count_audiences(const struct group *g, struct map *by_name, struct arena *a)
{
    uint64_t hash = 0;
    for (const struct member *m = g->first; m; m = m->next) {
        const struct wire_consumer_protocol_subscription *sub = share_subscription(m, a);
        for (int32_t i = 0; i < sub->topics_n; i++) {
            struct audience *t = map_get(by_name, sub->topics[i]);
            if (t == NULL) {
                t = arena_zalloc(a, 1, sizeof *t);
                map_put(by_name, sub->topics[i], t);
                if (share_find_topic(g->shard, sub->topics[i], &t->topic))
                    hash += hash_bytes(slice_of(t->topic.id, sizeof t->topic.id),
                                       (uint64_t)t->topic.partitions_n);
            }
            t->members_n++;
        }
    }
    return hash;
}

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

static void assign_member(struct member *m, const struct map *by_name)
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
        if (t->topic.partitions_n > 0)
            all.assigned_partitions[all.assigned_partitions_n++] = next_window(t, &a);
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
    if (state->assigned && version == state->topics_version)
        return false;
    struct arena a;
    struct map by_name;
    arena_init(&a, 0);
    map_init(&by_name, config->seed);
    uint64_t hash = count_audiences(g, &by_name, &a);
    bool changed = !state->assigned || hash != state->topics_hash;
    for (struct member *m = g->first; m && changed; m = m->next)
        assign_member(m, &by_name);
    state->assigned = true;
    state->topics_version = version;
    state->topics_hash = hash;
    map_free(&by_name);
    arena_free(&a);
    return changed;
}
