/* Memory of groups: heap strings, their holders, and the limits. */
#include "group/internal.h"

#include "base/log.h"
#include "base/minmax.h"

struct slice slice_own(struct slice s)
{
    if (s.p == NULL)
        return SLICE_NULL;
    uint8_t *p = mem_alloc(s.n ? s.n : 1);
    if (s.n > 0)
        memcpy(p, s.p, s.n);
    return slice_of(p, s.n);
}

void slice_disown(struct slice *s)
{
    mem_free((void *)(uintptr_t)s->p);
    *s = SLICE_NULL;
}

/* ---- limits ---- */

/* group-memory counts groups without the allocator's overhead, which can double their size. */
enum { GROUP_MEMORY_WEIGHT = 2 };

static void table_init(const struct group_shard *s, struct table *t, int64_t weight,
                       const char *why)
{
    t->why = why;
    t->share = share_new(s->config.account, "group-memory",
                         (int64_t)min_u64(s->config.memory_max_bytes, INT64_MAX));
    if (s->config.memory)
        share_nest(t->share, s->config.memory, weight);
}

void memory_init(struct group_shard *s)
{
    if (!s->config.account)
        s->config.account = s->own_account = account_new(s->config.seed, NULL, NULL);
    s->nobody = account_holder(s->config.account, SLICE_LIT(""));
    table_init(s, &s->group_memory, GROUP_MEMORY_WEIGHT,
               "the memory for groups and offsets is full");
    table_init(s, &s->entry_memory, 1, "the memory for transactional IDs and queues is full");
}

void memory_free(struct group_shard *s)
{
    ASSERT(share_used(s->group_memory.share) == 0 && share_used(s->entry_memory.share) == 0);
    share_free(s->group_memory.share);
    share_free(s->entry_memory.share);
    holder_unref(s->eviction.holder);
    holder_unref(s->nobody);
    if (s->own_account)
        account_free(s->own_account);
}

/* Stored state is loaded whatever the limits, so a failover or a lower limit can leave a share
 * beyond its reserves. Transactions and rebalances, which free what they take, must go on then. */
void table_assure(const struct group_shard *s, struct table *t, uint64_t bytes)
{
    bytes += min_u64(s->config.memory_max_bytes / 16, GROUP_ASSURED_MAX_BYTES);
    t->assured_bytes = share_used(t->share) + (int64_t)bytes;
}

bool table_is_crowded(const struct table *t, uint64_t bytes)
{
    int64_t limit = share_limit(t->share);
    return share_used(t->share) + (int64_t)bytes > limit + limit / 8;
}

int64_t group_held_bytes(const struct group_shard *s, const struct holder *holder)
{
    return share_held(s->group_memory.share, holder);
}

/* Groups expire early only if they are what has filled the limit. A holder that is refused because
 * of others, or because of its other state on the node, keeps its groups. So does the unknown
 * holder, which stands for many, and one whose request could not fit anyway. */
static bool must_give_up_groups(const struct group_shard *s, struct share *full,
                                const struct holder *holder, int64_t bytes)
{
    int64_t held = share_held(full, holder), in_groups = group_held_bytes(s, holder);
    if (holder == s->nobody || bytes > in_groups)
        return false;
    if (holder != share_largest(full) && held < share_limit(full) / GROUP_EVICT_HOLDER_PART)
        return false;
    if (full == s->group_memory.share)
        return true;
    if (s->config.node_held_bytes)
        in_groups = s->config.node_held_bytes(s->config.topics_arg, holder);
    return GROUP_MEMORY_WEIGHT * in_groups >= held / 2;
}

static void note_refused_group(struct group_shard *s, struct share *full, struct holder *holder,
                               int64_t bytes)
{
    struct eviction *e = &s->eviction;
    bool is_room_coming = s->store->committed_seq < e->last_seq;
    if (e->holder || is_room_coming || !must_give_up_groups(s, full, holder, bytes))
        return;
    e->holder = holder_ref(holder);
    e->limit = share_name(full);
    e->bytes = bytes;
}

bool table_has_room(struct group_shard *s, struct table *t, struct holder *holder, uint64_t bytes)
{
    if (!s->loaded)
        return true;
    struct share *full = holder ? share_refuses(t->share, holder, (int64_t)bytes)
                                : share_refuses_growth(t->share, (int64_t)bytes);
    if (!full)
        table_assure(s, t, bytes);
    if (!full || (!holder && share_used(t->share) + (int64_t)bytes <= t->assured_bytes))
        return true;
    if (holder && t == &s->group_memory)
        note_refused_group(s, full, holder, (int64_t)bytes);
    const struct holder *largest = holder_or_nobody(s, share_largest(full));
    log_limit("group", share_name(full), t->why, LOG_I("most", share_limit(full)),
              LOG_S("largest_holder", largest->name), LOG_I("held", share_held(full, largest)));
    return false;
}

bool group_has_room(struct group_shard *s, uint64_t bytes)
{
    return table_has_room(s, &s->group_memory, NULL, bytes);
}

/* ---- holders ---- */

void group_account(struct group *g, int64_t bytes)
{
    ASSERT(bytes >= 0 || g->bytes >= (uint64_t)-bytes);
    g->bytes += (uint64_t)bytes;
    g->shard->bytes += (uint64_t)bytes;
    share_add(g->shard->group_memory.share, g->holder, bytes);
}

void group_set_holder(struct group *g, struct holder *holder)
{
    int64_t bytes = (int64_t)g->bytes;
    if (!holder || holder == g->holder)
        return;
    group_account(g, -bytes);
    holder_count(g->holder, USAGE_GROUPS, -1);
    holder_unref(g->holder);
    g->holder = holder_ref(holder);
    g->holder_seq = 0;
    holder_count(holder, USAGE_GROUPS, 1);
    group_account(g, bytes);
}

void group_note_user(struct group *g, struct holder *holder, bool joins)
{
    if (g->holder == g->shard->nobody || (joins && g->members_n == 0))
        group_set_holder(g, holder);
}

struct holder *group_holder(const struct group_shard *s, struct slice group_id)
{
    const struct group *g = map_get(&s->groups, group_id);
    return g ? g->holder : s->nobody;
}

struct holder *record_holder(const struct group_shard *s, const struct wire_record *r)
{
    struct slice name;
    if (!wire_record_header_find(r, RECORD_HOLDER_HEADER, &name) || name.n == 0 ||
        name.n > GROUP_HOLDER_MAX_BYTES || memchr(name.p, 0, name.n))
        return NULL;
    return account_holder(s->config.account, name);
}
