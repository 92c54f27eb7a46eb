/* Operations on all members of a group: loading, encoding, freeing and checking invariants. */
#include "group/modern.h"
#include "group/share.h"

static void remove_all(struct group *g)
{
    consumed_forget(g);
    modern_end(g);
    while (g->first)
        member_remove(g->first);
    ASSERT(g->members_n == 0 && g->members_record_bytes == 0 && g->leader == NULL);
    g->unsynced = 0;
    slice_disown(&g->protocol_type);
    slice_disown(&g->protocol);
    g->share = (struct share_state){0};
}

static void mark_as_share(struct group *g)
{
    slice_disown(&g->protocol);
    g->protocol = slice_own(SLICE_LIT(SHARE_PROTOCOL));
    g->share.is = true;
}

void share_begin(struct group *g)
{
    remove_all(g);
    g->protocol_type = slice_own(SLICE_LIT(GROUP_TYPE_SHARE));
    mark_as_share(g);
}

void members_free(struct group *g)
{
    for (struct member *m = g->first; m; m = m->next)
        m->join.waits = m->sync.waits = false; /* members_resign has responded */
    remove_all(g);
    struct map_iter it;
    while (it = (struct map_iter){0}, map_next(&g->pending, &it))
        pending_remove(it.value);
    deadlines_remove(&g->shard->rebalances, &g->rebalance);
    map_free(&g->members);
    map_free(&g->instances);
    map_free(&g->pending);
    map_free(&g->supported);
    g->state = GROUP_EMPTY;
    g->generation = 0;
    g->waiting_joins = 0;
    g->initial_delay = g->storing = false;
}

/* ---- from a record ---- */

/* Returns what is wrong with the record's members, or NULL. */
static const char *members_fault(const struct group *g, const struct wire_group_metadata_value *v)
{
    const char *fault = NULL;
    struct map ids, instances;
    map_init(&ids, g->shard->config.seed);
    map_init(&instances, g->shard->config.seed);
    for (int32_t i = 0; i < v->members_n && !fault; i++) {
        struct wire_group_metadata_value_member *m = &v->members[i];
        if (m->member_id.n == 0)
            fault = "a member without an id";
        else if (map_put(&ids, m->member_id, m) ||
                 (m->group_instance_id.p && map_put(&instances, m->group_instance_id, m)))
            fault = "a duplicate member";
    }
    map_free(&ids);
    map_free(&instances);
    return fault;
}

static void load_member(struct group *g, const struct wire_group_metadata_value_member *v)
{
    struct member *m =
        member_add(g, &(struct member_about){.id = v->member_id,
                                             .instance_id = v->group_instance_id,
                                             .client_id = v->client_id,
                                             .client_host = v->client_host,
                                             .session_timeout_ms = v->session_timeout,
                                             .rebalance_timeout_ms = v->rebalance_timeout < 0
                                                                         ? v->session_timeout
                                                                         : v->rebalance_timeout});
    /* The record holds the member's metadata only for the chosen protocol. */
    member_offer(m,
                 &(struct wire_join_group_request_protocol){.name = g->protocol,
                                                            .metadata = v->subscription},
                 1);
    member_assign(m, v->assignment);
}

int members_load(struct group *g, const struct wire_group_metadata_value *v, struct err *err)
{
    if (v->generation < 0 || (v->generation == 0 && v->members_n > 0))
        return err_set(err, ERR_INVALID, "group %.*s: generation %d", SLICE_FMT(g->id),
                       v->generation);
    const char *fault = members_fault(g, v);
    if (fault)
        return err_set(err, ERR_INVALID, "group %.*s: %s", SLICE_FMT(g->id), fault);
    remove_all(g);
    g->generation = v->generation;
    g->protocol_type = slice_own(v->protocol_type);
    if (v->members_n > 0)
        g->protocol = slice_own(v->protocol.p ? v->protocol : SLICE_LIT(""));
    for (int32_t i = 0; i < v->members_n; i++)
        load_member(g, &v->members[i]);
    struct member *leader = v->leader.p ? map_get(&g->members, v->leader) : NULL;
    if (leader)
        g->leader = leader;
    group_set_state(g, g->members_n ? GROUP_STABLE : GROUP_EMPTY);
    if (v->members_n == 0 && slice_eq_str(v->protocol, MODERN_PROTOCOL)) {
        modern_begin(g);
        g->state = v->leader.p ? GROUP_STABLE : GROUP_EMPTY;
    }
    if (v->leader.p == NULL && slice_eq_str(v->protocol, SHARE_PROTOCOL))
        mark_as_share(g);
    g->state_since_ms = group_load_time(g->shard, v->current_state_timestamp);
    return 0;
}

/* ---- into a record ---- */

void members_encode(const struct group *g, struct arena *a, struct wire_group_metadata_value *out)
{
    *out = wire_group_metadata_value_default;
    out->protocol_type = g->protocol_type;
    out->generation = g->generation;
    out->current_state_timestamp = g->state_since_ms;
    out->protocol = SLICE_NULL;
    out->leader = SLICE_NULL;
    if (g->modern) { /* members have their own records; leader "" means some exist */
        out->protocol = SLICE_LIT(MODERN_PROTOCOL);
        out->leader = g->state == GROUP_EMPTY ? SLICE_NULL : SLICE_LIT("");
    }
    if (g->share.is)
        out->protocol = g->protocol;
    if (g->members_n == 0 || g->modern)
        return;
    ASSERT(g->state == GROUP_STABLE || g->storing);
    out->protocol = g->protocol;
    out->leader = g->share.is ? SLICE_NULL : g->leader->id;
    out->members = arena_zalloc(a, g->members_n, sizeof *out->members);
    for (const struct member *m = g->first; m; m = m->next) {
        struct wire_group_metadata_value_member *v = &out->members[out->members_n++];
        *v = (struct wire_group_metadata_value_member){.member_id = m->id,
                                                       .group_instance_id = m->instance_id,
                                                       .client_id = m->client_id,
                                                       .client_host = m->client_host,
                                                       .rebalance_timeout = m->rebalance_timeout_ms,
                                                       .session_timeout = m->session_timeout_ms,
                                                       .subscription =
                                                           member_metadata(m, g->protocol),
                                                       .assignment = m->assignment};
        if (g->share.is) /* computed again after loading */
            v->assignment = SLICE_LIT("");
    }
}

/* ---- invariants ---- */

static void check_member(const struct group *g, const struct member *m)
{
    ASSERT(m->group == g);
    ASSERT(map_get(&g->members, m->id) == m);
    ASSERT(map_get(&g->pending, m->id) == NULL);
    ASSERT(!m->instance_id.p || map_get(&g->instances, m->instance_id) == m);
    ASSERT(m->next ? m->next->prev == m : g->last == m);
    ASSERT(m->protocols_n > 0);
    ASSERT(m->stored_by == 0 || m->join.waits);
    ASSERT(m->session.place != 0 || !g->shard->loaded);
    if (m->sync.waits)
        ASSERT(g->state == GROUP_COMPLETING && m->synced);
    if (m->join.waits) /* stable: a static member that rejoined */
        ASSERT(g->state == GROUP_PREPARING || (g->state == GROUP_STABLE && m->stored_by));
    if (m->is_new)
        ASSERT(g->state == GROUP_PREPARING && m->join.waits);
    for (size_t i = 0; i < m->protocols_n; i++)
        ASSERT(map_get(&g->supported, m->protocol[i].name) != NULL);
    if (g->state == GROUP_COMPLETING || g->state == GROUP_STABLE)
        ASSERT(member_metadata(m, g->protocol).p != NULL);
}

void members_check_invariants(const struct group *g)
{
    size_t n = 0, joins = 0, instances = 0, unsynced = 0;
    uint64_t record_bytes = 0, bytes = 0;
    bool led = false;
    if (g->modern) {
        modern_check_invariants(g);
        return;
    }
    for (const struct member *m = g->first; m; m = m->next, n++) {
        check_member(g, m);
        joins += m->join.waits;
        instances += m->instance_id.p != NULL;
        unsynced += !m->synced;
        record_bytes += m->record_bytes;
        bytes += m->bytes;
        led = led || m == g->leader;
    }
    ASSERT(n == g->members_n && n == g->members.n && instances == g->instances.n);
    ASSERT(joins == g->waiting_joins && unsynced == g->unsynced);
    ASSERT(record_bytes == g->members_record_bytes && bytes <= g->bytes);
    ASSERT(g->told_ended <= g->told_begun);
    ASSERT((g->leader != NULL) == (n > 0) && led == (n > 0));
    ASSERT((g->state == GROUP_EMPTY) <= (n == 0));
    ASSERT(!g->storing || g->state == GROUP_COMPLETING);
    /* Invariant 29: each phase of a rebalance has a deadline. */
    bool phase = g->state == GROUP_PREPARING || g->unsynced > 0;
    ASSERT((g->rebalance.place != 0) == phase);
    if (g->state == GROUP_COMPLETING || g->state == GROUP_STABLE)
        ASSERT(n > 0 && g->protocol.p && g->protocol_type.p && g->generation > 0);
    struct map_iter it = {0};
    while (map_next(&g->pending, &it))
        ASSERT(((const struct pending_member *)it.value)->deadline.place != 0);
}
