/* JoinGroup: who may join, and the ways in. */
#include "group/at_limit.h"
#include "group/modern.h"
#include "group/pieces.h"

/* ---- waiting ---- */

static void wait_join(struct member *m, const struct group_call *call, struct group_out *out)
{
    if (m->join.waits) /* the client gave up on that one, or sends two */
        join_refuse(m, WIRE_E_REBALANCE_IN_PROGRESS, out);
    m->join = (struct member_wait){
        .waits = true,
        .call = {.request = call->request, .part = call->part, .version = call->version}};
    m->group->waiting_joins++;
}

/* ---- who may join ---- */

static int32_t rebalance_timeout(const struct wire_join_group_request *req)
{
    return req->rebalance_timeout_ms >= 0 ? req->rebalance_timeout_ms : req->session_timeout_ms;
}

static struct member_about about_of(const struct group_call *call,
                                    const struct wire_join_group_request *req, struct slice id)
{
    struct member_about about = {
        .id = id,
        .instance_id = req->group_instance_id,
        .client_id = member_cut(call->client_id, GROUP_MEMBER_ID_MAX_BYTES),
        .client_host = member_cut(call->client_host, GROUP_MEMBER_ID_MAX_BYTES),
        .session_timeout_ms = req->session_timeout_ms,
        .rebalance_timeout_ms = rebalance_timeout(req)};
    return about;
}

static int16_t check_request(const struct group_shard *s, const struct wire_join_group_request *req)
{
    if (req->group_id.n == 0 || req->group_id.n > GROUP_ID_MAX_BYTES)
        return WIRE_E_INVALID_GROUP_ID;
    if (req->session_timeout_ms < s->config.session_timeout_min_ms)
        return group_at_limit(WIRE_E_INVALID_SESSION_TIMEOUT, req->group_id,
                              "group-min-session-timeout", "the session timeout is too short",
                              s->config.session_timeout_min_ms);
    if (req->session_timeout_ms > s->config.session_timeout_max_ms)
        return group_at_limit(WIRE_E_INVALID_SESSION_TIMEOUT, req->group_id,
                              "group-max-session-timeout", "the session timeout is too long",
                              s->config.session_timeout_max_ms);
    if (req->group_instance_id.p && req->group_instance_id.n == 0)
        return WIRE_E_INVALID_REQUEST;
    if (req->group_instance_id.n > MEMBER_INSTANCE_MAX_BYTES)
        return group_at_limit(WIRE_E_INVALID_REQUEST, req->group_id, "instance ID",
                              "group.instance.id is too long", MEMBER_INSTANCE_MAX_BYTES);
    if (req->protocols_n > GROUP_PROTOCOLS_MAX)
        return group_at_limit(WIRE_E_INCONSISTENT_GROUP_PROTOCOL, req->group_id,
                              "protocols of a member", "the member offers too many protocols",
                              GROUP_PROTOCOLS_MAX);
    uint64_t bytes = req->protocol_type.n;
    for (int32_t i = 0; i < req->protocols_n; i++)
        bytes += req->protocols[i].name.n + req->protocols[i].metadata.n;
    size_t most = pieces_limit_bytes(s, GROUP_RECORD_MAX_BYTES);
    if (bytes > most)
        return group_at_limit(WIRE_E_GROUP_MAX_SIZE_REACHED, req->group_id, "metadata of a group",
                              "the member's subscription has too many bytes", (int64_t)most);
    return 0;
}

/* KIP-389. While the join phase lasts those count that have joined, so that a group that is too
 * large since the setting was lowered loses who comes last. */
static bool has_place(const struct group *g, const struct member *m)
{
    size_t max = (size_t)g->shard->config.members_max;
    if (g->state == GROUP_EMPTY)
        return max > 0;
    if (g->state == GROUP_PREPARING)
        return (m && m->join.waits) || g->waiting_joins < max;
    return m || g->members_n < max;
}

/* Would the group with this member in place of `m` (NULL: one more) still fit its record and the
 * memory? */
static int16_t check_room(const struct group *g, const struct member *m,
                          const struct member_about *about,
                          const struct wire_join_group_request *req)
{
    uint64_t record = member_record_bytes(about, req->protocols, req->protocols_n);
    size_t most = pieces_limit_bytes(g->shard, GROUP_RECORD_MAX_BYTES);
    if (g->members_record_bytes - (m ? m->record_bytes : 0) + record > most)
        return group_at_limit(WIRE_E_GROUP_MAX_SIZE_REACHED, g->id, "metadata of a group",
                              "the subscriptions of all members have too many bytes",
                              (int64_t)most);
    if (!group_has_room(g->shard, member_memory_bytes(about, req->protocols, req->protocols_n)))
        return WIRE_E_COORDINATOR_NOT_AVAILABLE;
    return 0;
}

/* ---- the ways in ---- */

static void add_member(struct group *g, const struct group_call *call,
                       const struct wire_join_group_request *req, struct slice id,
                       struct group_out *out)
{
    struct member_about about = about_of(call, req, id);
    int16_t error = check_room(g, NULL, &about, req);
    if (error) {
        join_refuse_call(call, req->member_id, error, out);
        return;
    }
    if (g->members_n == 0) {
        slice_disown(&g->protocol_type);
        g->protocol_type = slice_own(req->protocol_type);
    }
    if (g->state == GROUP_PREPARING && g->initial_delay)
        g->new_member_added = true;
    struct member *m = member_add(g, &about);
    m->is_new = true;
    member_offer(m, req->protocols, req->protocols_n);
    wait_join(m, call, out);
    session_restart(m);
    struct pending_member *p = pending_find(g, id);
    if (p)
        pending_remove(p);
    rebalance_prepare(g, out);
}

static bool update_member(struct member *m, const struct group_call *call,
                          const struct wire_join_group_request *req, struct slice id,
                          struct group_out *out)
{
    struct member_about about = about_of(call, req, id);
    int16_t error = check_room(m->group, m, &about, req);
    if (error) {
        join_refuse_call(call, req->member_id, error, out);
        return false;
    }
    m->session_timeout_ms = req->session_timeout_ms;
    m->rebalance_timeout_ms = rebalance_timeout(req);
    member_offer(m, req->protocols, req->protocols_n);
    session_restart(m);
    return true;
}

/* The client of a static member came back without its member id: it gets a new one in the same
 * place, and the old one is fenced (KIP-345). In a stable group whose protocol stays the same the
 * others notice nothing; the answer waits until the new id is in the log. */
static void replace_member(struct member *m, const struct group_call *call,
                           const struct wire_join_group_request *req, struct slice id,
                           struct group_out *out)
{
    struct group *g = m->group;
    bool same = member_offers(m, req->protocols, req->protocols_n);
    if (!update_member(m, call, req, id, out))
        return;
    if (m->join.waits)
        join_refuse(m, WIRE_E_FENCED_INSTANCE_ID, out);
    if (m->sync.waits)
        sync_answer(m, WIRE_E_FENCED_INSTANCE_ID, out);
    member_rename(m, id);
    wait_join(m, call, out);
    if (g->state == GROUP_STABLE && slice_eq(protocol_select(g), g->protocol)) {
        if (!same) {
            consumed_read_wanted(g);
            consumed_read_owned(g);
        }
        if (write_group(g, true)) {
            m->stored_by = ++g->told_begun;
            return;
        }
        join_refuse(m, WIRE_E_COORDINATOR_NOT_AVAILABLE, out);
        return;
    }
    slice_disown(&m->replaced_id);
    rebalance_prepare(g, out);
}

static void join_without_id(struct group *g, const struct group_call *call,
                            const struct wire_join_group_request *req, struct group_out *out)
{
    uint8_t buf[GROUP_MEMBER_ID_MAX_BYTES];
    bool is_static = req->group_instance_id.p != NULL;
    struct slice id = member_make_id(g, is_static ? req->group_instance_id : call->client_id, buf);
    struct member *m = is_static ? map_get(&g->instances, req->group_instance_id) : NULL;
    if (m) {
        replace_member(m, call, req, id, out);
    } else if (call->version < 4 || is_static) {
        add_member(g, call, req, id, out);
    } else if (g->pending.n >= GROUP_PENDING_MEMBERS_MAX ||
               !group_has_room(g->shard, sizeof(struct pending_member) + 2 * id.n)) {
        join_refuse_call(call, SLICE_LIT(""), WIRE_E_COORDINATOR_NOT_AVAILABLE, out);
    } else {
        pending_add(g, id, req->session_timeout_ms);
        join_refuse_call(call, id, WIRE_E_MEMBER_ID_REQUIRED, out);
    }
}

/* A member joins again: what it offers has changed, or it leads and knows of a change that the
 * broker cannot see, or it has missed the answer. */
static void join_again(struct member *m, const struct group_call *call,
                       const struct wire_join_group_request *req, struct group_out *out)
{
    struct group *g = m->group;
    bool same = member_offers(m, req->protocols, req->protocols_n);
    bool current = g->state == GROUP_COMPLETING || (g->state == GROUP_STABLE && m != g->leader);
    if (current && same && !m->join.waits) {
        session_heard(m);
        group_answer(out, call, 0, join_response(m, call->version, out));
        return;
    }
    if (!update_member(m, call, req, m->id, out))
        return;
    wait_join(m, call, out);
    rebalance_prepare(g, out);
}

static void join_with_id(struct group *g, const struct group_call *call,
                         const struct wire_join_group_request *req, struct group_out *out)
{
    struct member *m;
    if (!req->group_instance_id.p && pending_find(g, req->member_id)) {
        add_member(g, call, req, req->member_id, out);
        return;
    }
    int16_t error = member_check(g, req->member_id, req->group_instance_id, &m);
    if (error)
        join_refuse_call(call, req->member_id, error, out);
    else
        join_again(m, call, req, out);
}

static void join_group(struct group *g, const struct group_call *call,
                       const struct wire_join_group_request *req, struct group_out *out)
{
    struct member *m = req->member_id.n ? map_get(&g->members, req->member_id) : NULL;
    if (!has_place(g, m)) {
        if (m) {
            rebalance_take_out(m, out);
            rebalance_after(g, out);
        }
        int16_t error =
            group_at_limit(WIRE_E_GROUP_MAX_SIZE_REACHED, g->id, "group-max-members",
                           "the group has too many members", g->shard->config.members_max);
        join_refuse_call(call, SLICE_LIT(""), error, out);
    } else if (!protocols_fit(g, req->protocol_type, req->protocols, req->protocols_n)) {
        join_refuse_call(call, req->member_id, WIRE_E_INCONSISTENT_GROUP_PROTOCOL, out);
    } else if (req->member_id.n == 0) {
        join_without_id(g, call, req, out);
    } else {
        join_with_id(g, call, req, out);
    }
    rebalance_try(g, out);
}

void group_join(struct group_shard *s, const struct group_call *call,
                const struct wire_join_group_request *req, int64_t now_ms, struct group_out *out)
{
    s->now_ms = now_ms;
    s->stats.joins++;
    int16_t error = check_request(s, req);
    if (error) {
        join_refuse_call(call, req->member_id, error, out);
        return;
    }
    struct group *g = group_find(s, req->group_id);
    if (g && g->share.is) {
        join_refuse_call(call, req->member_id, WIRE_E_INCONSISTENT_GROUP_PROTOCOL, out);
        return;
    }
    if (g == NULL && req->member_id.n) {
        join_refuse_call(call, req->member_id, WIRE_E_UNKNOWN_MEMBER_ID, out);
        return;
    }
    if (g == NULL)
        g = group_create(s, req->group_id, call->holder);
    if (g == NULL) {
        join_refuse_call(call, req->member_id, WIRE_E_COORDINATOR_NOT_AVAILABLE, out);
        return;
    }
    group_note_user(g, call->holder, true);
    if (g->modern && g->members_n > 0) {
        struct member_about about = about_of(call, req, req->member_id);
        mixed_join(g, call, &about, req, out);
        return;
    }
    modern_end(g); /* an empty group is of the kind of who comes */
    join_group(g, call, req, out);
    group_drop_if_unused(g);
}
