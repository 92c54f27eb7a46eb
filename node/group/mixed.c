/* Classic members in a KIP-848 group, and online conversion of a group between the two
 * protocols. Such a group has no leader. A classic member is asked to rejoin when its target
 * requires a change. It reports what it still owns in JoinGroup, and receives its new assignment
 * in SyncGroup. Its generation is its epoch. */
#include "group/at_limit.h"
#include "group/modern.h"
#include "group/pieces.h"

enum { RECORD_SLACK_BYTES = 4096 }; /* a classic group's record without members */

/* Returns NULL if the bytes are not in the consumer format. */
static void *read_as(enum wire_data kind, struct slice in, struct arena *a)
{
    void *out;
    return consumed_read_opaque(kind, in, a, &out) == 0 ? out : NULL;
}

static struct wire_consumer_protocol_subscription *subscription_in(struct slice metadata,
                                                                   struct arena *a)
{
    return read_as(WIRE_DATA_consumer_protocol_subscription, metadata, a);
}

static struct wish wish_in(const struct wire_consumer_protocol_subscription *sub)
{
    return (struct wish){.name = sub->topics, .names_n = (size_t)sub->topics_n};
}

/* Can the coordinator replace this assignor? Not if it sends members more than partitions, as
 * the Kafka Streams assignor does. librdkafka's sticky assignor only echoes what they sent. */
static bool can_replace(struct slice assignor, struct slice user_data)
{
    if (slice_eq_str(assignor, "stream"))
        return false;
    return user_data.n == 0 || slice_eq_str(assignor, "cooperative-sticky") ||
           slice_eq_str(assignor, "sticky");
}

/* ---- from classic ---- */

/* A leader's assignment is not validated. The first member listed for a partition gets it. */
static bool take_over(struct member *m, struct slice topic, const int32_t *partition, int32_t n,
                      bool revoking)
{
    struct group *g = m->group;
    const struct group_config *config = &g->shard->config;
    struct group_topic fact;
    if (!config->topics || !config->topics->find(config->topics_arg, topic, &fact))
        return true;
    struct modern_topic *t = modern_topic_of(g, &fact, true);
    for (int32_t i = 0; t && i < n; i++)
        if (partition[i] >= 0 && partition[i] < t->slots_n && !t->slot[partition[i]].owner)
            ownership_give(m, (struct part){t, partition[i]}, g->generation, revoking);
    return t != NULL;
}

static bool upgrade_member(struct member *m, struct arena *a)
{
    const struct wire_consumer_protocol_subscription *sub =
        subscription_in(m->protocol[0].metadata, a);
    const struct wire_consumer_protocol_assignment *has =
        &wire_consumer_protocol_assignment_default;
    struct subscription *subscription;
    struct slice assignor = m->group->protocol.p ? m->group->protocol : m->protocol[0].name;
    const char *why;
    if (m->assignment.n > 0)
        has = read_as(WIRE_DATA_consumer_protocol_assignment, m->assignment, a);
    if (!sub || !has || !can_replace(assignor, has->user_data) ||
        m->bytes + m->assignment.n >
            pieces_limit_bytes(m->group->shard, GROUP_SUBSCRIPTION_MAX_BYTES))
        return false;
    struct wish wish = wish_in(sub);
    if (subscription_take(m->group, &wish, false, &subscription, &why) != 0)
        return false;
    struct modern_member *mm = modern_member_begin(m, subscription);
    mm->epoch = mm->known_epoch = m->group->generation;
    mm->due_ms = INT64_MAX;
    modern_member_rack(m, sub->rack_id);
    bool ok = true;
    for (int32_t i = 0; ok && i < has->assigned_partitions_n; i++) {
        const struct wire_consumer_protocol_assignment_topic *t = &has->assigned_partitions[i];
        ok = take_over(m, t->topic, t->partitions, t->partitions_n, false);
    }
    return ok;
}

/* During a rebalance, a cooperative member keeps reading the partitions that it owned when it
 * joined. In a stable group, it already knows that it has lost those it was not assigned. */
static bool upgrade_owned(struct member *m, struct arena *a)
{
    const struct wire_consumer_protocol_subscription *sub =
        subscription_in(m->protocol[0].metadata, a);
    bool ok = sub != NULL;
    for (int32_t i = 0; ok && i < sub->owned_partitions_n; i++) {
        const struct wire_consumer_protocol_subscription_owned *t = &sub->owned_partitions[i];
        ok = take_over(m, t->topic, t->partitions, t->partitions_n, m->assignment.n > 0);
    }
    return ok;
}

static bool upgrade_members(struct group *g)
{
    struct arena a;
    bool ok = g->members_n == 0 || slice_eq_str(g->protocol_type, "consumer");
    arena_init(&a, 0);
    for (struct member *m = g->first; m && ok; m = m->next, arena_reset(&a))
        ok = upgrade_member(m, &a);
    for (struct member *m = g->first; m && ok; m = m->next, arena_reset(&a))
        ok = upgrade_owned(m, &a);
    arena_free(&a);
    return ok;
}

/* Members in the middle of a rebalance must rejoin. New members are removed, because they may
 * not know their ID yet. */
static void end_rebalance(struct group *g, struct group_out *out)
{
    struct map_iter it;
    while (it = (struct map_iter){0}, map_next(&g->pending, &it))
        pending_remove(it.value);
    deadlines_remove(&g->shard->rebalances, &g->rebalance);
    consumed_forget(g);
    for (struct member *m = g->first, *next; m; m = next) {
        next = m->next;
        m->modern->syncs = g->state != GROUP_STABLE || !m->synced;
        if (m->join.waits)
            join_refuse(m, m->is_new ? WIRE_E_UNKNOWN_MEMBER_ID : WIRE_E_REBALANCE_IN_PROGRESS,
                        out);
        if (m->sync.waits)
            sync_answer(m, WIRE_E_REBALANCE_IN_PROGRESS, out);
        member_synced(m, true);
        member_assign(m, SLICE_NULL);
        if (m->is_new) {
            modern_member_end(m);
            member_remove(m);
        }
    }
    g->initial_delay = g->storing = false;
    slice_disown(&g->protocol);
}

int16_t mixed_upgrade(struct group *g, struct group_out *out, const char **why)
{
    modern_begin(g);
    if (!upgrade_members(g)) {
        modern_end(g);
        *why = "the group has classic members that cannot be migrated: they are not consumers, or "
               "use a custom assignor";
        return WIRE_E_GROUP_ID_NOT_FOUND; /* as Kafka */
    }
    bool was_empty = g->state == GROUP_EMPTY;
    end_rebalance(g, out);
    slice_disown(&g->protocol_type);
    g->protocol_type = slice_own(SLICE_LIT("consumer"));
    for (struct member *m = g->first; m; m = m->next) {
        ownership_keep(m);
        if (m->modern->revoking_n > 0 || m->modern->syncs)
            reconcile_await(m);
        modern_write_member(m);
    }
    if (!was_empty) /* this record makes the members' records take effect */
        modern_changed(g);
    return 0;
}

/* ---- to classic ---- */

static bool has_common_protocol(const struct group *g)
{
    for (size_t i = 0; i < g->first->protocols_n; i++) {
        const struct support *u = map_get(&g->supported, g->first->protocol[i].name);
        if (u->n == g->members_n)
            return true;
    }
    return false;
}

/* The members' own records are larger than their parts of a classic record, so their sum is an
 * upper bound. */
static bool may_be_classic(const struct group *g)
{
    return g->members_n > 0 && g->modern->classic_n == g->members_n && has_common_protocol(g) &&
           g->modern->record_bytes + RECORD_SLACK_BYTES <=
               pieces_limit_bytes(g->shard, GROUP_RECORD_MAX_BYTES);
}

/* Requires all members to be in the same generation, because changing a member's would lose what
 * it has not committed. */
bool mixed_downgrade(struct group *g)
{
    if (!may_be_classic(g) || !modern_has_room(g->shard))
        return false;
    for (const struct member *m = g->first; m; m = m->next)
        if (m->modern->epoch != g->generation || m->modern->syncs || !m->modern->fits ||
            m->modern->seq > g->shard->store->committed_seq)
            return false;
    uint64_t most_bytes = g->modern->record_bytes + RECORD_SLACK_BYTES;
    if (most_bytes > GROUP_RECORD_MAX_BYTES && !group_has_room(g->shard, most_bytes))
        return false;
    for (struct member *m = g->first; m; m = m->next) {
        arena_reset(&g->shard->arena);
        member_assign(m, ownership_as_classic(m, &g->shard->arena));
    }
    modern_end(g);
    g->protocol = slice_own(protocol_select(g));
    write_admitted_group(g); /* this record supersedes the members' own */
    for (const struct member *m = g->first; m; m = m->next)
        modern_write_member_gone(m);
    consumed_read_wanted(g);
    return true;
}

/* ---- requests of classic members ---- */

static void answer(struct member *m, const struct group_call *call, bool is_sync,
                   struct slice protocol, struct group_out *out)
{
    struct group_shard *s = m->group->shard;
    struct slice assignment = is_sync ? ownership_as_classic(m, &s->arena) : SLICE_NULL;
    struct late_answer *late =
        late_answer_new(is_sync, m->modern->epoch, m->id, protocol, assignment);
    if (m->modern->seq > s->store->committed_seq)
        write_await_late(s, call, late);
    else
        late_answer_give(late, call, 0, out);
}

/* Leaves *out NULL for a new member. */
static int16_t find_joiner(const struct group *g, const struct wire_join_group_request *req,
                           const struct wire_consumer_protocol_subscription *sub,
                           struct member **out)
{
    *out = NULL;
    if (req->member_id.n == 0) {
        *out = req->group_instance_id.p ? map_get(&g->instances, req->group_instance_id) : NULL;
        return 0;
    }
    int16_t error = member_check(g, req->member_id, req->group_instance_id, out);
    if (error == 0)
        return member_is_classic(*out) ? 0 : WIRE_E_UNKNOWN_MEMBER_ID;
    /* Issued IDs are not remembered, so an unknown ID may be a new member's. But a removed
     * member that still owns partitions must learn that it has lost them. */
    for (int32_t i = 0; i < sub->owned_partitions_n; i++)
        if (sub->owned_partitions[i].partitions_n > 0)
            return error;
    return req->group_instance_id.p || req->member_id.n > GROUP_MEMBER_ID_MAX_BYTES ? error : 0;
}

static void joined(struct member *m, const struct group_call *call,
                   const struct wire_consumer_protocol_subscription *sub)
{
    struct group *g = m->group;
    struct modern_member *mm = m->modern;
    modern_member_rack(m, sub->rack_id);
    ownership_claim_begin(m);
    for (int32_t i = 0; i < sub->owned_partitions_n; i++) {
        const struct wire_consumer_protocol_subscription_owned *t = &sub->owned_partitions[i];
        ownership_claim(m, map_get(&g->modern->by_name, t->topic), t->partitions, t->partitions_n);
    }
    ownership_claim_end(m);
    mm->due_ms = g->shard->now_ms;
    modern_refresh(g, m, call);
    reconcile(m, CLAIMS_FINAL);
    mm->known_epoch = mm->epoch;
    mm->due_ms = INT64_MAX; /* only a rebalance can notify it */
    mm->syncs = true;
    reconcile_await(m);
    modern_write_member(m);
    session_restart(m);
}

static int16_t check_joiner(const struct group *g, const struct member_about *about,
                            const struct wire_join_group_request *req)
{
    uint64_t bytes = member_memory_bytes(about, req->protocols, req->protocols_n);
    size_t most = pieces_limit_bytes(g->shard, GROUP_SUBSCRIPTION_MAX_BYTES);
    if (bytes > most)
        return group_at_limit(WIRE_E_GROUP_MAX_SIZE_REACHED, g->id, "subscription of a member",
                              "the member's subscription has too many bytes", (int64_t)most);
    return modern_has_room(g->shard) && group_has_room(g->shard, bytes)
               ? 0
               : WIRE_E_COORDINATOR_NOT_AVAILABLE;
}

void mixed_join(struct group *g, const struct group_call *call, const struct member_about *given,
                const struct wire_join_group_request *req, struct group_out *out)
{
    uint8_t buf[GROUP_MEMBER_ID_MAX_BYTES];
    const struct wire_consumer_protocol_subscription *sub = NULL;
    struct member_about about = *given;
    struct member *m = NULL;
    const char *why;
    arena_reset(&g->shard->arena);
    if (req->protocols_n > 0 && slice_eq_str(req->protocol_type, "consumer") &&
        can_replace(req->protocols[0].name, SLICE_NULL))
        sub = subscription_in(req->protocols[0].metadata, &g->shard->arena);
    int16_t error = sub ? find_joiner(g, req, sub, &m) : WIRE_E_INCONSISTENT_GROUP_PROTOCOL;
    if (!error)
        error = check_joiner(g, &about, req);
    if (error) {
        join_refuse_call(call, req->member_id, error, out);
        return;
    }
    if (about.id.n == 0)
        about.id =
            member_make_id(g, about.instance_id.p ? about.instance_id : about.client_id, buf);
    if (req->member_id.n == 0 && !about.instance_id.p && call->version >= 4) { /* KIP-394 */
        join_refuse_call(call, about.id, WIRE_E_MEMBER_ID_REQUIRED, out);
        return;
    }
    struct wish wish = wish_in(sub);
    bool changed = m == NULL;
    error =
        m ? modern_subscribe(m, &wish, &changed, &why) : modern_admit(g, &about, &wish, &m, &why);
    if (error) {
        join_refuse_call(call, req->member_id, error, out);
        return;
    }
    enum assignor before = assignor_of(g);
    modern_member_renew(m, &about, req->protocols, req->protocols_n);
    modern_member_prefer(m, ASSIGNOR_ANY);
    if (changed || assignor_of(g) != before)
        modern_changed(g);
    joined(m, call, sub);
    answer(m, call, false, m->protocol[0].name, out);
}

static int16_t find_member(const struct group *g, struct slice id, struct slice instance_id,
                           int32_t generation, struct member **m)
{
    int16_t error = member_check(g, id, instance_id, m);
    if (error)
        return error;
    if (!member_is_classic(*m))
        return WIRE_E_UNKNOWN_MEMBER_ID;
    if (generation != (*m)->modern->epoch)
        return WIRE_E_ILLEGAL_GENERATION;
    session_heard(*m);
    return 0;
}

void mixed_sync(struct group *g, const struct group_call *call,
                const struct wire_sync_group_request *req, struct group_out *out)
{
    struct member *m;
    int16_t error = find_member(g, req->member_id, req->group_instance_id, req->generation_id, &m);
    if (!error && req->protocol_name.p && member_metadata(m, req->protocol_name).p == NULL)
        error = WIRE_E_INCONSISTENT_GROUP_PROTOCOL;
    if (error) {
        sync_answer_call(g, NULL, call, error, out);
        return;
    }
    if (m->modern->syncs && m->modern->revoking_n == 0)
        deadlines_remove(&g->shard->overdue, &m->modern->overdue);
    m->modern->syncs = false;
    arena_reset(&g->shard->arena);
    answer(m, call, true, req->protocol_name.p ? req->protocol_name : m->protocol[0].name, out);
}

int16_t mixed_heartbeat(struct group *g, const struct wire_heartbeat_request *req)
{
    struct member *m;
    int16_t error = find_member(g, req->member_id, req->group_instance_id, req->generation_id, &m);
    if (error)
        return error;
    if (modern_has_room(g->shard))
        modern_refresh(g, NULL, NULL);
    bool behind = m->modern->epoch != g->modern->assigned_epoch && may_be_classic(g);
    if (!behind && !m->modern->syncs && !reconcile_would_move(m)) {
        deadlines_remove(&g->shard->overdue, &m->modern->overdue);
        return 0;
    }
    reconcile_await(m);
    return WIRE_E_REBALANCE_IN_PROGRESS;
}
