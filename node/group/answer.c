/* Responses to members that are waiting in a JoinGroup or a SyncGroup. */
#include "group/internal.h"

static struct wire_join_group_response *new_response(struct group_out *out, struct slice member_id)
{
    struct wire_join_group_response *r = arena_alloc(&out->arena, sizeof *r);
    *r = wire_join_group_response_default;
    r->protocol_name = SLICE_NULL;
    r->member_id = arena_copy(&out->arena, member_id);
    return r;
}

/* Copies s, because the member may be freed before the response is read. Null stays null. */
static struct slice keep(struct group_out *out, struct slice s)
{
    return s.p ? arena_copy(&out->arena, s) : s;
}

void join_refuse_call(const struct group_call *call, struct slice member_id, int16_t error,
                      struct group_out *out)
{
    struct wire_join_group_response *r = new_response(out, member_id);
    r->error_code = error;
    group_answer(out, call, error, r);
}

static void fill_members(const struct group *g, struct wire_join_group_response *r,
                         struct group_out *out)
{
    r->members = arena_zalloc(&out->arena, g->members_n, sizeof *r->members);
    for (const struct member *m = g->first; m; m = m->next) {
        struct wire_join_group_response_member *w = &r->members[r->members_n++];
        *w = wire_join_group_response_member_default;
        w->member_id = keep(out, m->id);
        w->group_instance_id = keep(out, m->instance_id);
        w->metadata = keep(out, member_metadata(m, g->protocol));
    }
}

/* Describes the current generation. A static member that rejoined a stable group has a new ID
 * (replaced_id is set), and must not compute a new assignment if it is the leader. Version 9 and
 * later have a flag for this (KIP-814). Older versions are given the old ID as the leader's. */
struct wire_join_group_response *join_response(const struct member *m, int16_t version,
                                               struct group_out *out)
{
    const struct group *g = m->group;
    struct wire_join_group_response *r = new_response(out, m->id);
    bool leads = m == g->leader, replaced = m->replaced_id.p != NULL;
    r->generation_id = g->generation;
    r->protocol_type = keep(out, g->protocol_type);
    r->protocol_name = keep(out, g->protocol);
    r->leader = keep(out, leads && replaced && version < 9 ? m->replaced_id : g->leader->id);
    r->skip_assignment = leads && replaced && version >= 9;
    if (leads && (!replaced || version >= 9))
        fill_members(g, r, out);
    return r;
}

static void wait_ended(struct member *m)
{
    m->join.waits = false;
    m->group->waiting_joins--;
    m->stored_by = 0;
    slice_disown(&m->replaced_id);
}

void join_answer(struct member *m, struct group_out *out)
{
    group_answer(out, &m->join.call, 0, join_response(m, m->join.call.version, out));
    wait_ended(m);
}

void join_refuse(struct member *m, int16_t error, struct group_out *out)
{
    struct slice id = error == WIRE_E_UNKNOWN_MEMBER_ID ? SLICE_LIT("") : m->id;
    join_refuse_call(&m->join.call, id, error, out);
    wait_ended(m);
}

void sync_answer_call(const struct group *g, const struct member *m, const struct group_call *call,
                      int16_t error, struct group_out *out)
{
    struct wire_sync_group_response *r = arena_alloc(&out->arena, sizeof *r);
    *r = wire_sync_group_response_default;
    r->error_code = error;
    if (error == 0) {
        r->protocol_type = arena_copy(&out->arena, g->protocol_type);
        r->protocol_name = arena_copy(&out->arena, g->protocol);
        r->assignment = arena_copy(&out->arena, m->assignment);
    }
    group_answer(out, call, error, r);
}

void sync_answer(struct member *m, int16_t error, struct group_out *out)
{
    sync_answer_call(m->group, m, &m->sync.call, error, out);
    m->sync.waits = false;
    session_restart(m);
}

void sync_void(struct group *g, int16_t error, struct group_out *out)
{
    g->storing = false;
    for (struct member *m = g->first; m; m = m->next) {
        member_assign(m, SLICE_NULL);
        if (m->sync.waits)
            sync_answer(m, error, out);
    }
}

void members_resign(struct group *g, struct group_out *out)
{
    for (struct member *m = g->first; m; m = m->next) {
        if (m->join.waits)
            join_refuse(m, WIRE_E_NOT_COORDINATOR, out);
        if (m->sync.waits)
            sync_answer(m, WIRE_E_NOT_COORDINATOR, out);
    }
}

/* ---- classic members of a KIP-848 group ---- */

static struct slice put(uint8_t **at, struct slice s)
{
    struct slice copy = slice_of(*at, s.n);
    if (s.n > 0)
        memcpy(*at, s.p, s.n);
    *at += s.n;
    return copy;
}

struct late_answer *late_answer_new(bool is_sync, int32_t generation, struct slice member_id,
                                    struct slice protocol, struct slice assignment)
{
    struct late_answer *late = mem_alloc(sizeof *late + member_id.n + protocol.n + assignment.n);
    uint8_t *at = (uint8_t *)(late + 1);
    late->is_sync = is_sync;
    late->generation = generation;
    late->member_id = put(&at, member_id);
    late->protocol = put(&at, protocol);
    late->assignment = put(&at, assignment);
    return late;
}

void late_answer_give(struct late_answer *late, const struct group_call *call, int16_t error,
                      struct group_out *out)
{
    if (error && late->is_sync) {
        sync_answer_call(NULL, NULL, call, error, out);
    } else if (error) {
        join_refuse_call(call, late->member_id, error, out);
    } else if (late->is_sync) {
        struct wire_sync_group_response *r = arena_alloc(&out->arena, sizeof *r);
        *r = wire_sync_group_response_default;
        r->protocol_type = SLICE_LIT("consumer");
        r->protocol_name = keep(out, late->protocol);
        r->assignment = keep(out, late->assignment);
        group_answer(out, call, 0, r);
    } else {
        struct wire_join_group_response *r = new_response(out, late->member_id);
        r->generation_id = late->generation;
        r->protocol_type = SLICE_LIT("consumer");
        r->protocol_name = keep(out, late->protocol);
        r->leader = SLICE_LIT(""); /* there is no leader */
        group_answer(out, call, 0, r);
    }
    mem_free(late);
}
