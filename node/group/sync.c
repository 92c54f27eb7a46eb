/* SyncGroup: the assignment is stored, then given out. */
#include "group/at_limit.h"
#include "group/modern.h"
#include "group/pieces.h"

/* ---- the assignment is stored ---- */

static void assignment_failed(struct group *g, int16_t error, struct group_out *out)
{
    sync_void(g, error, out);
    rebalance_prepare(g, out);
}

/* Whom the leader does not name has none. */
static void take_assignments(struct group *g, const struct wire_sync_group_request *req)
{
    for (int32_t i = 0; i < req->assignments_n; i++) {
        struct member *m = map_get(&g->members, req->assignments[i].member_id);
        if (m)
            member_assign(m, req->assignments[i].assignment);
    }
}

static void store_assignment(struct group *g, const struct wire_sync_group_request *req,
                             struct group_out *out)
{
    uint64_t bytes = 0;
    for (int32_t i = 0; i < req->assignments_n; i++)
        bytes += req->assignments[i].assignment.n;
    size_t most = pieces_limit_bytes(g->shard, GROUP_RECORD_MAX_BYTES);
    if (g->members_record_bytes + bytes > most) {
        int16_t error = group_at_limit(
            WIRE_E_INVALID_COMMIT_OFFSET_SIZE, g->id, "metadata of a group",
            "the subscriptions and assignments of all members have too many bytes", (int64_t)most);
        assignment_failed(g, error, out);
        return;
    }
    if (!group_has_room(g->shard, bytes)) {
        assignment_failed(g, WIRE_E_COORDINATOR_NOT_AVAILABLE, out);
        return;
    }
    take_assignments(g, req);
    g->storing = true;
    if (write_group(g, true))
        g->told_begun++;
    else
        assignment_failed(g, WIRE_E_COORDINATOR_NOT_AVAILABLE, out);
}

/* Static members that came back into the stable group: their new ids are in the log, or not. */
static void replacements_stored(struct group *g, bool ok, struct group_out *out)
{
    for (struct member *m = g->first; m; m = m->next) {
        if (!m->join.waits || m->stored_by == 0 || m->stored_by > g->told_ended)
            continue;
        if (ok)
            join_answer(m, out);
        else
            join_refuse(m, WIRE_E_COORDINATOR_NOT_AVAILABLE, out);
    }
}

void members_stored(struct group *g, int32_t generation, bool ok, struct group_out *out)
{
    g->told_ended++;
    if (generation != g->generation)
        return;
    if (g->state == GROUP_STABLE) {
        replacements_stored(g, ok, out);
    } else if (g->state == GROUP_COMPLETING && g->storing && ok) {
        g->storing = false;
        group_set_state(g, GROUP_STABLE);
        consumed_read_owned(g);
        for (struct member *m = g->first; m; m = m->next) {
            if (m->sync.waits)
                sync_answer(m, 0, out);
        }
    } else if (g->state == GROUP_COMPLETING && g->storing) {
        assignment_failed(g, WIRE_E_REBALANCE_IN_PROGRESS, out);
    }
}

/* ---- the request ---- */

static int16_t check_protocol(const struct group *g, const struct group_call *call,
                              const struct wire_sync_group_request *req)
{
    struct slice type = req->protocol_type, name = req->protocol_name;
    if (call->version >= 5 && (!type.p || !name.p))
        return WIRE_E_INCONSISTENT_GROUP_PROTOCOL;
    if ((type.p && !slice_eq(type, g->protocol_type)) || (name.p && !slice_eq(name, g->protocol)))
        return WIRE_E_INCONSISTENT_GROUP_PROTOCOL;
    return 0;
}

static int16_t check(const struct group *g, const struct group_call *call,
                     const struct wire_sync_group_request *req, struct member **m)
{
    if (g == NULL)
        return WIRE_E_UNKNOWN_MEMBER_ID;
    int16_t error = member_check(g, req->member_id, req->group_instance_id, m);
    if (error)
        return error;
    if (req->generation_id != g->generation)
        return WIRE_E_ILLEGAL_GENERATION;
    if (g->state == GROUP_PREPARING)
        return WIRE_E_REBALANCE_IN_PROGRESS;
    return check_protocol(g, call, req);
}

static void sync_member(struct member *m, const struct group_call *call,
                        const struct wire_sync_group_request *req, struct group_out *out)
{
    struct group *g = m->group;
    member_synced(m, true);
    if (g->unsynced == 0)
        deadlines_remove(&g->shard->rebalances, &g->rebalance);
    session_heard(m);
    if (g->state == GROUP_STABLE) {
        sync_answer_call(g, m, call, 0, out);
        return;
    }
    if (m->sync.waits) /* the client gave up on that one, or sends two */
        sync_answer(m, WIRE_E_REBALANCE_IN_PROGRESS, out);
    m->sync = (struct member_wait){
        .waits = true,
        .call = {.request = call->request, .part = call->part, .version = call->version}};
    if (m == g->leader && !g->storing)
        store_assignment(g, req, out);
}

void group_sync(struct group_shard *s, const struct group_call *call,
                const struct wire_sync_group_request *req, int64_t now_ms, struct group_out *out)
{
    s->now_ms = now_ms;
    struct group *g = group_find_consumers(s, req->group_id);
    if (g && g->modern) {
        mixed_sync(g, call, req, out);
        return;
    }
    struct member *m;
    int16_t error = req->group_id.n == 0 ? WIRE_E_INVALID_GROUP_ID : check(g, call, req, &m);
    if (error) {
        sync_answer_call(g, NULL, call, error, out);
        return;
    }
    sync_member(m, call, req, out);
    group_drop_if_unused(g);
}
