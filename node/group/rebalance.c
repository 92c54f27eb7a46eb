/* Phases and their ends: sessions, Heartbeat, LeaveGroup, who may commit. */
#include "group/modern.h"

#include <stddef.h>

#define ROW(node, type, field) ((type *)(void *)((char *)(node)-offsetof(type, field)))

/* ---- the join phase ---- */

static int64_t rebalance_timeout_ms(const struct group *g)
{
    int32_t most = 0;
    for (const struct member *m = g->first; m; m = m->next)
        most = m->rebalance_timeout_ms > most ? m->rebalance_timeout_ms : most;
    return members_timeout_ms(most);
}

static void set_deadline(struct group *g, int64_t in_ms)
{
    deadlines_remove(&g->shard->rebalances, &g->rebalance);
    deadlines_add(&g->shard->rebalances, &g->rebalance, g->shard->now_ms + in_ms);
}

void rebalance_prepare(struct group *g, struct group_out *out)
{
    if (g->state == GROUP_PREPARING)
        return;
    g->shard->stats.rebalances++;
    if (g->state == GROUP_COMPLETING)
        sync_void(g, WIRE_E_REBALANCE_IN_PROGRESS, out);
    consumed_disown(g);
    int64_t timeout_ms = rebalance_timeout_ms(g);
    g->initial_delay = g->state == GROUP_EMPTY;
    g->new_member_added = false;
    if (g->initial_delay) {
        int64_t delay_ms = g->shard->config.initial_rebalance_delay_ms;
        g->initial_left_ms = timeout_ms > delay_ms ? timeout_ms - delay_ms : 0;
        timeout_ms = delay_ms;
    }
    set_deadline(g, timeout_ms);
    group_set_state(g, GROUP_PREPARING);
    rebalance_try(g, out);
}

/* Who has not joined again is out; a static member stays, its session decides. */
static void take_out_absent(struct group *g)
{
    for (struct member *m = g->first, *next; m; m = next) {
        next = m->next;
        if (!m->join.waits && !m->instance_id.p)
            member_remove(m);
    }
}

/* The leader goes on leading if it has joined. */
static bool elect_leader(struct group *g)
{
    if (g->leader->join.waits)
        return true;
    for (struct member *m = g->first; m; m = m->next) {
        if (m->join.waits) {
            g->leader = m;
            return true;
        }
    }
    return false;
}

static void become_empty(struct group *g)
{
    slice_disown(&g->protocol);
    consumed_forget(g);
    group_set_state(g, GROUP_EMPTY);
    /* If this is lost, the members of the generation before come back with the next coordinator,
     * and their sessions end there. */
    write_group(g, false);
}

static void begin_generation(struct group *g, struct group_out *out)
{
    struct slice protocol = slice_own(protocol_select(g));
    slice_disown(&g->protocol);
    g->protocol = protocol;
    g->storing = false;
    group_set_state(g, GROUP_COMPLETING);
    for (struct member *m = g->first; m; m = m->next) {
        m->is_new = false;
        slice_disown(&m->replaced_id);
        member_assign(m, SLICE_NULL);
        member_synced(m, false);
        if (m->join.waits)
            join_answer(m, out);
        session_restart(m);
    }
    consumed_read_wanted(g);
    set_deadline(g, rebalance_timeout_ms(g));
}

static void end_join_phase(struct group *g, struct group_out *out)
{
    g->initial_delay = false;
    deadlines_remove(&g->shard->rebalances, &g->rebalance);
    take_out_absent(g);
    if (g->members_n > 0 && !elect_leader(g)) {
        /* Only static members, all away: until one is back or their sessions have ended. */
        set_deadline(g, rebalance_timeout_ms(g));
        return;
    }
    g->generation = g->generation == INT32_MAX ? 1 : g->generation + 1;
    if (g->members_n == 0)
        become_empty(g);
    else
        begin_generation(g, out);
}

void rebalance_try(struct group *g, struct group_out *out)
{
    if (g->state == GROUP_PREPARING && !g->initial_delay && g->waiting_joins == g->members_n &&
        g->pending.n == 0)
        end_join_phase(g, out);
}

void members_loaded(struct group_shard *s)
{
    struct group_out out = {0};
    for (struct group *g = s->first; g; g = g->next) {
        if (g->modern)
            continue;
        for (struct member *m = g->first; m; m = m->next)
            session_restart(m);
        if (g->share.is)
            continue;
        consumed_read_wanted(g);
        consumed_read_owned(g);
        if (g->members_n > (size_t)s->config.members_max) /* the setting was lowered (KIP-389) */
            rebalance_prepare(g, &out);
    }
    ASSERT(out.n == 0); /* nobody waits yet */
    group_out_free(&out);
    modern_loaded(s);
}

/* ---- members go ---- */

void rebalance_take_out(struct member *m, struct group_out *out)
{
    if (m->modern) {
        modern_take_out(m);
        return;
    }
    if (m->join.waits)
        join_refuse(m, WIRE_E_UNKNOWN_MEMBER_ID, out);
    if (m->sync.waits)
        sync_answer(m, WIRE_E_UNKNOWN_MEMBER_ID, out);
    member_remove(m);
}

void rebalance_after(struct group *g, struct group_out *out)
{
    if (g->modern)
        return;
    if (g->state == GROUP_COMPLETING || g->state == GROUP_STABLE)
        rebalance_prepare(g, out);
    else
        rebalance_try(g, out);
}

/* ---- time ---- */

static void session_ended(struct member *m, struct group_out *out)
{
    struct group *g = m->group;
    struct group_shard *s = g->shard;
    int64_t timeout_ms =
        m->is_new ? MEMBER_NEW_TIMEOUT_MS : members_timeout_ms(m->session_timeout_ms);
    if ((m->join.waits && !m->is_new) || m->sync.waits)
        m->heard_ms = s->now_ms; /* it is we who let it wait */
    if (m->heard_ms + timeout_ms > s->now_ms) {
        deadlines_add(&s->sessions, &m->session, m->heard_ms + timeout_ms);
        return;
    }
    s->stats.sessions_expired++;
    if (g->share.is) {
        share_take_out(m);
        return;
    }
    rebalance_take_out(m, out);
    rebalance_after(g, out);
    group_drop_if_unused(g);
}

static void pending_ended(struct pending_member *p, struct group_out *out)
{
    struct group *g = p->group;
    pending_remove(p);
    rebalance_try(g, out);
    group_drop_if_unused(g);
}

/* KAFKA-12487: who joined and never asked for the assignment holds partitions that nobody reads. */
static void take_out_unsynced(struct group *g, struct group_out *out)
{
    for (struct member *m = g->first, *next; m; m = next) {
        next = m->next;
        if (!m->synced)
            rebalance_take_out(m, out);
    }
    rebalance_prepare(g, out);
}

static void phase_ended(struct group *g, struct group_out *out)
{
    if (g->state != GROUP_PREPARING) {
        take_out_unsynced(g, out);
    } else if (g->initial_delay && g->new_member_added && g->initial_left_ms > 0) {
        int64_t delay_ms = g->shard->config.initial_rebalance_delay_ms;
        delay_ms = delay_ms < g->initial_left_ms ? delay_ms : g->initial_left_ms;
        g->initial_left_ms -= delay_ms;
        g->new_member_added = false;
        set_deadline(g, delay_ms);
    } else {
        end_join_phase(g, out);
    }
    group_drop_if_unused(g);
}

void members_tick(struct group_shard *s, struct group_out *out)
{
    struct deadline *d;
    while ((d = deadlines_pop(&s->sessions, s->now_ms)) != NULL)
        session_ended(ROW(d, struct member, session), out);
    while ((d = deadlines_pop(&s->pendings, s->now_ms)) != NULL)
        pending_ended(ROW(d, struct pending_member, deadline), out);
    while ((d = deadlines_pop(&s->rebalances, s->now_ms)) != NULL)
        phase_ended(ROW(d, struct group, rebalance), out);
    modern_tick(s);
}

int64_t members_deadline_ms(const struct group_shard *s)
{
    int64_t a = deadlines_next_ms(&s->sessions), b = deadlines_next_ms(&s->pendings),
            c = deadlines_next_ms(&s->rebalances), d = deadlines_next_ms(&s->overdue);
    c = c < d ? c : d;
    a = a < b ? a : b;
    return a < c ? a : c;
}

/* ---- heartbeats and commits ---- */

/* Once the group is classic again its members rebalance, so that one of them knows that it leads.
 */
static int16_t heartbeat_in_modern(struct group *g, const struct wire_heartbeat_request *req)
{
    struct group_out out = {0};
    int16_t error = mixed_heartbeat(g, req);
    if (error || !mixed_downgrade(g))
        return error;
    rebalance_prepare(g, &out);
    ASSERT(out.n == 0); /* nobody waits */
    return WIRE_E_REBALANCE_IN_PROGRESS;
}

int16_t group_heartbeat(struct group_shard *s, const struct wire_heartbeat_request *req,
                        int64_t now_ms)
{
    s->now_ms = now_ms;
    if (req->group_id.n == 0)
        return WIRE_E_INVALID_GROUP_ID;
    struct group *g = group_find_consumers(s, req->group_id);
    if (g == NULL)
        return WIRE_E_UNKNOWN_MEMBER_ID;
    if (g->modern)
        return heartbeat_in_modern(g, req);
    struct member *m;
    int16_t error = member_check(g, req->member_id, req->group_instance_id, &m);
    if (error)
        return error;
    if (req->generation_id != g->generation)
        return WIRE_E_ILLEGAL_GENERATION;
    session_heard(m);
    return g->state == GROUP_PREPARING ? WIRE_E_REBALANCE_IN_PROGRESS : 0;
}

int16_t members_may_commit(struct group *g, const struct group_commit *c)
{
    bool names_member = c->generation >= 0 || c->member_id.n > 0 || c->group_instance_id.p;
    if (g->state == GROUP_EMPTY && c->generation < 0)
        return 0; /* a tool, or a consumer that assigns itself */
    if (!names_member)
        return g->state == GROUP_EMPTY ? 0 : WIRE_E_UNKNOWN_MEMBER_ID;
    struct member *m;
    int16_t error = member_check(g, c->member_id, c->group_instance_id, &m);
    if (error)
        return error;
    if (g->modern)
        return modern_may_commit(m, c);
    if (c->generation != g->generation)
        return WIRE_E_ILLEGAL_GENERATION;
    session_heard(m);
    /* In the join phase the generation before still holds: its members commit what they give up. */
    return g->state == GROUP_COMPLETING ? WIRE_E_REBALANCE_IN_PROGRESS : 0;
}

/* ---- leaving ---- */

static int16_t leave(struct group *g, struct slice id, struct slice instance_id, bool *gone,
                     struct group_out *out)
{
    struct member *m = NULL;
    struct pending_member *p = id.n ? pending_find(g, id) : NULL;
    if (p) {
        pending_remove(p);
        return 0;
    }
    int16_t error = 0;
    if (id.n == 0) { /* an operator names a static member only */
        m = instance_id.p ? map_get(&g->instances, instance_id) : NULL;
        error = m ? 0 : WIRE_E_UNKNOWN_MEMBER_ID;
    } else {
        error = member_check(g, id, instance_id, &m);
    }
    if (error)
        return error;
    rebalance_take_out(m, out);
    *gone = true;
    return 0;
}

void group_leave(struct group_shard *s, const struct group_call *call,
                 const struct wire_leave_group_request *req, int64_t now_ms, struct arena *a,
                 struct wire_leave_group_response *resp, struct group_out *out)
{
    s->now_ms = now_ms;
    *resp = wire_leave_group_response_default;
    struct group *g = group_find_consumers(s, req->group_id);
    if (req->group_id.n == 0) {
        resp->error_code = WIRE_E_INVALID_GROUP_ID;
        return;
    }
    bool gone = false;
    if (call->version < 3) {
        resp->error_code =
            g ? leave(g, req->member_id, SLICE_NULL, &gone, out) : WIRE_E_UNKNOWN_MEMBER_ID;
    } else if (req->members_n > 0) {
        resp->members = arena_zalloc(a, (size_t)req->members_n, sizeof *resp->members);
        resp->members_n = req->members_n;
        for (int32_t i = 0; i < req->members_n; i++) {
            struct wire_leave_group_response_member *r = &resp->members[i];
            struct slice id = req->members[i].member_id;
            struct slice instance_id = req->members[i].group_instance_id;
            *r = wire_leave_group_response_member_default;
            r->member_id = id;
            r->group_instance_id = instance_id;
            r->error_code = g ? leave(g, id, instance_id, &gone, out) : WIRE_E_UNKNOWN_MEMBER_ID;
        }
    }
    if (g == NULL)
        return;
    if (gone)
        rebalance_after(g, out);
    else
        rebalance_try(g, out); /* a pending one may have gone */
    group_drop_if_unused(g);
}
