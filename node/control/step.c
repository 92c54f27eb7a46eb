/* A step of the core: it receives the event and the current conditions, and returns effects. */
#include "control/internal.h"

#include "base/mem.h"
#include "control/audit_copies.h"

static int64_t silent_ms(const struct raft_node_member *m)
{
    return m->contact_age_ms > INT64_MAX ? -1 : (int64_t)m->contact_age_ms;
}

static void look_at_raft(const struct control *c, struct member_raft *out)
{
    static const enum member_raft_state state[] = {[RAFT_NODE_FOLLOWER] = MEMBER_FOLLOWER,
                                                   [RAFT_NODE_LEADER] = MEMBER_LEADER,
                                                   [RAFT_NODE_READY] = MEMBER_READY};
    struct raft_node_member member[RAFT_NODE_MEMBERS_MAX];
    struct raft_node_position at = raft_node_position(c->raft);
    const char *address = NULL;
    out->state = state[c->raft_state];
    out->belongs = raft_node_role(c->raft) != RAFT_NODE_NO_MEMBER;
    out->term = at.term;
    out->commit_index = at.commit_index;
    out->last_index = at.last_index;
    out->leader_id = raft_node_leader(c->raft, &address);
    if (at.term < c->raft_missed_term && out->state == MEMBER_FOLLOWER)
        out->leader_id = 0; /* heartbeats will find the new one */
    out->leader = out->leader_id ? member_node_of(c->member, out->leader_id, address) : -1;
    out->servers_n = raft_node_members(c->raft, member, RAFT_NODE_MEMBERS_MAX);
    for (size_t i = 0; i < out->servers_n; i++)
        out->server[i] = (struct member_server){
            .raft_id = member[i].id,
            .node = member_node_of(c->member, member[i].id, member[i].address),
            .self = member[i].self,
            .votes = member[i].role == RAFT_NODE_VOTER,
            .match_index = member[i].match_index,
            .silent_ms = silent_ms(&member[i]),
        };
}

_Static_assert((int)MEMBER_SERVERS_MAX == (int)RAFT_NODE_MEMBERS_MAX, "as many servers as Raft");

/* Raft must not be inspected while it steps down, so its callbacks at that time use the state
 * seen just before. */
static void look(struct control *c, struct member_now *now)
{
    if (c->raft && !c->raft_moves) {
        c->raft_seen = (struct member_raft){.open = true};
        look_at_raft(c, &c->raft_seen);
    }
    *now = (struct member_now){.boot_ms = thread_boot_ms(),
                               .time_ms = thread_time_ms(),
                               .wall_ms = thread_wall_ms(),
                               .is_time_doubted = !c->clock.sure,
                               .raft = c->raft_seen};
    now->raft.open = c->raft != NULL;
    fitness_look(c, now);
}

void control_measure(struct control *c, uint64_t start_ns)
{
    uint64_t took_ns = thread_clock_ns() - start_ns;
    pthread_mutex_lock(&c->lock);
    if (took_ns > c->shown.longest_step_ns)
        c->shown.longest_step_ns = took_ns;
    pthread_mutex_unlock(&c->lock);
}

/* Adds audit records immediately, because a snapshot may replace their Raft entries. */
static void write_records(struct control *c, size_t from)
{
    for (size_t i = from; i < c->effects.n; i++) {
        const struct member_effect *e = &c->effects.effect[i];
        if (e->kind == MEMBER_DO_RECORD)
            audit_record(c, e->index, bytes_slice(&e->body));
        if (e->kind == MEMBER_DO_RECORD && e->text.n)
            copies_record(c, bytes_slice(&e->text));
    }
}

void control_step(struct control *c, const struct member_event *ev)
{
    uint64_t start_ns = thread_clock_ns();
    size_t before = c->effects.n;
    struct member_now now;
    look(c, &now);
    member_step(c->member, ev, &now, &c->effects);
    write_records(c, before);
    control_measure(c, start_ns);
}

void control_turns(struct control *c)
{
    uint64_t start_ns = thread_clock_ns();
    while (member_is_busy(c->member) &&
           (!c->running || thread_clock_ns() - start_ns < CONTROL_SLICE_NS))
        control_step(c, &(struct member_event){.kind = MEMBER_ON_TURN});
    control_measure(c, start_ns);
}

int control_restore(struct control *c, struct slice image, struct err *err)
{
    uint64_t start_ns = thread_clock_ns();
    struct member_now now;
    size_t before = c->effects.n;
    look(c, &now);
    int rc = member_restore(c->member, image, &now, &c->effects, err);
    write_records(c, before);
    control_measure(c, start_ns);
    return rc;
}

void control_own(struct control *c, struct request *r, control_answer answer, void *arg)
{
    struct call *call = MEM_NEW(struct call);
    *call = (struct call){.answer = answer, .arg = arg};
    control_step(c, &(struct member_event){.kind = MEMBER_ON_ASK, .request = r, .to = call});
}
