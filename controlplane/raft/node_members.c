/* Who is a member and who leads: changes of both, and the questions. */
#include "raft/node_impl.h"

#include <stdio.h>
#include <string.h>

/* ---- changes ---- */

static const struct raft_server *member(const struct raft_node *n, uint64_t id)
{
    const struct raft_configuration *c = &n->raft.configuration;

    for (unsigned i = 0; i < c->n; i++)
        if (c->servers[i].id == id)
            return &c->servers[i];
    return NULL;
}

static void end_change(struct raft_node *n, enum raft_node_outcome outcome, const char *text)
{
    struct node_change *c = &n->change;

    c->kind = CHANGE_NONE;
    c->promote = c->over = false;
    c->done(c->arg, outcome, text);
}

/* From inside libraft: only noted. */
static void note_end(struct raft_node *n, enum raft_node_outcome outcome, const char *text)
{
    n->change.over = true;
    n->change.outcome = outcome;
    n->change.text = text;
}

static void on_changed(struct raft_change *request, int status)
{
    struct raft_node *n = request->data;
    struct node_change *c = &n->change;

    switch (status) {
    case 0:
        if (c->kind == CHANGE_ADD && !c->promote)
            c->promote = true; /* raft_node_change_settled does it */
        else
            note_end(n, RAFT_NODE_APPLIED, "");
        break;
    case RAFT_NOCONNECTION:
        note_end(n, RAFT_NODE_NOT_APPLIED,
                 "the node did not catch up with the log in time; it stays a spare");
        break;
    default:
        note_end(n, RAFT_NODE_UNKNOWN,
                 "this node no longer leads: the change may be made later, or never");
        break;
    }
}

static void on_transferred(struct raft_transfer *request)
{
    struct raft_node *n = request->data;
    const char *address;
    raft_id leader;

    raft_leader(&n->raft, &leader, &address);
    if (leader == request->id)
        note_end(n, RAFT_NODE_APPLIED, "");
    else if (leader == n->raft.id)
        note_end(n, RAFT_NODE_NOT_APPLIED, "the other node did not take over in time");
    else
        note_end(n, RAFT_NODE_UNKNOWN,
                 "this node no longer leads and does not know the current leader");
}

static int begin(struct raft_node *n, enum node_change_kind kind, uint64_t id,
                 raft_node_changed done, void *arg, struct err *e)
{
    if (!raft_node_ready(n) || n->stopping)
        return err_set(e, ERR_UNAVAILABLE, "this node does not lead the control plane");
    if (n->change.kind != CHANGE_NONE || !raft_guard_may_change(&n->guard))
        return err_set(e, ERR_UNAVAILABLE,
                       "another change of the membership or leadership is under way: try again "
                       "later");
    n->change.kind = kind;
    n->change.id = id;
    n->change.promote = n->change.over = false;
    n->change.done = done;
    n->change.arg = arg;
    n->change.request = (struct raft_change){.data = n};
    return 0;
}

/* What libraft refuses at once. */
static int refused(struct raft_node *n, int rc, const char *what, struct err *e)
{
    n->change.kind = CHANGE_NONE;
    return err_set(e, ERR_UNAVAILABLE, "%s: %s", what, raft_strerror(rc));
}

static int check_add(const struct raft_node *n, uint64_t id, const char *address, struct err *e)
{
    const struct raft_configuration *c = &n->raft.configuration;
    const struct raft_server *known = member(n, id);

    if (id == 0 || address == NULL || strlen(address) > RAFT_NODE_ADDRESS_MAX)
        return err_set(e, ERR_INVALID, "a Raft id and an address of at most %d bytes are needed",
                       RAFT_NODE_ADDRESS_MAX);
    if (known != NULL && known->role == RAFT_VOTER)
        return err_set(e, ERR_CONFLICT, "Raft id %llu is already a voter", (unsigned long long)id);
    for (unsigned i = 0; i < c->n; i++)
        if ((c->servers[i].id == id) != (strcmp(c->servers[i].address, address) == 0))
            return err_set(e, ERR_CONFLICT, "%s is the address of Raft id %llu: remove it first",
                           c->servers[i].address, (unsigned long long)c->servers[i].id);
    if (raft_guard_voters(&n->raft) >= RAFT_NODE_VOTERS_MAX || c->n >= RAFT_NODE_MEMBERS_MAX)
        return err_set(e, ERR_LIMIT, "there are %u voters already", raft_guard_voters(&n->raft));
    return 0;
}

int raft_node_add(struct raft_node *n, uint64_t id, const char *address, raft_node_changed done,
                  void *arg, struct err *e)
{
    int rc = check_add(n, id, address, e);

    if (rc == 0)
        rc = begin(n, CHANGE_ADD, id, done, arg, e);
    if (rc != 0)
        return rc;
    snprintf(n->change.address, sizeof n->change.address, "%s", address);
    n->change.promote = member(n, id) != NULL;
    raft_guard_enter(&n->guard);
    if (n->change.promote)
        rc = raft_assign(&n->raft, &n->change.request, id, RAFT_VOTER, on_changed);
    else
        rc = raft_add(&n->raft, &n->change.request, id, n->change.address, on_changed);
    if (rc != 0)
        refused(n, rc, "the node cannot be added", e);
    raft_guard_leave(&n->guard);
    return rc != 0 ? e->code : 0;
}

/* Whether, without `id`, more than half of the voters have answered lately. */
static bool rest_is_reachable(const struct raft_node *n, uint64_t id)
{
    const struct raft_configuration *c = &n->raft.configuration;
    uint64_t lately_ms = 2 * (uint64_t)n->config.options.election_timeout_ms;
    unsigned voters = 0, reachable = 0;

    for (unsigned i = 0; i < c->n; i++) {
        if (c->servers[i].role != RAFT_VOTER || c->servers[i].id == id)
            continue;
        voters++;
        reachable += c->servers[i].id == n->raft.id ||
                     raft_guard_silence_ms(&n->guard, c->servers[i].id) <= lately_ms;
    }
    return reachable > voters / 2;
}

int raft_node_remove(struct raft_node *n, uint64_t id, raft_node_changed done, void *arg,
                     struct err *e)
{
    int rc;

    if (id == n->raft.id)
        return err_set(e, ERR_CONFLICT,
                       "this node leads: transfer the leadership first, then remove it there");
    if (member(n, id) == NULL)
        return err_set(e, ERR_NOT_FOUND, "Raft id %llu is not a member", (unsigned long long)id);
    if (!rest_is_reachable(n, id))
        return err_set(e, ERR_CONFLICT,
                       "without Raft id %llu too few of the voters would be reachable: bring one "
                       "back first",
                       (unsigned long long)id);
    rc = begin(n, CHANGE_REMOVE, id, done, arg, e);
    if (rc != 0)
        return rc;
    raft_guard_enter(&n->guard);
    rc = raft_remove(&n->raft, &n->change.request, id, on_changed);
    if (rc != 0)
        refused(n, rc, "the node cannot be removed", e);
    raft_guard_leave(&n->guard);
    return rc != 0 ? e->code : 0;
}

/* The voter that answered lately and has the most of the log, 0: none. libraft itself would take
 * one that is gone, since it counts what it has sent. */
static uint64_t best_successor(const struct raft_node *n)
{
    const struct raft *r = &n->raft;
    uint64_t lately_ms = n->config.options.election_timeout_ms;
    uint64_t best = 0, match = 0;

    for (unsigned i = 0; r->state == RAFT_LEADER && i < r->configuration.n; i++) {
        const struct raft_server *s = &r->configuration.servers[i];
        uint64_t has = r->leader_state.progress[i].match_index;

        if (s->role != RAFT_VOTER || s->id == r->id || (best != 0 && has <= match) ||
            raft_guard_silence_ms(&n->guard, s->id) > lately_ms)
            continue;
        best = s->id;
        match = has;
    }
    return best;
}

int raft_node_transfer(struct raft_node *n, uint64_t to_id, raft_node_changed done, void *arg,
                       struct err *e)
{
    const struct raft_server *to;
    int rc;

    if (!raft_node_ready(n))
        return err_set(e, ERR_UNAVAILABLE, "this node does not lead the control plane");
    if (to_id == 0)
        to_id = best_successor(n);
    to = member(n, to_id);
    if (to == NULL || to->role != RAFT_VOTER || to_id == n->raft.id)
        return err_set(e, ERR_NOT_FOUND, "there is no such other voter, or none responds");
    rc = begin(n, CHANGE_TRANSFER, to_id, done, arg, e);
    if (rc != 0)
        return rc;
    n->change.transfer = (struct raft_transfer){.data = n};
    raft_guard_enter(&n->guard);
    rc = raft_transfer(&n->raft, &n->change.transfer, to_id, on_transferred);
    if (rc != 0)
        refused(n, rc, "the leadership cannot be handed over", e);
    raft_guard_leave(&n->guard);
    return rc != 0 ? e->code : 0;
}

void raft_node_change_settled(struct raft_node *n)
{
    struct node_change *c = &n->change;

    if (c->kind == CHANGE_NONE)
        return;
    if (c->over) {
        end_change(n, c->outcome, c->text);
        return;
    }
    if (c->kind != CHANGE_ADD || !c->promote || n->raft.state != RAFT_LEADER ||
        n->raft.leader_state.change != NULL) {
        if (c->kind == CHANGE_ADD && c->promote && n->raft.state != RAFT_LEADER)
            end_change(n, RAFT_NODE_UNKNOWN,
                       "this node no longer leads: the new node remains a spare or is not added");
        return;
    }
    if (!raft_guard_may_change(&n->guard))
        return;
    raft_guard_enter(&n->guard);
    c->request = (struct raft_change){.data = n};
    int rc = raft_assign(&n->raft, &c->request, c->id, RAFT_VOTER, on_changed);

    if (rc != 0)
        note_end(n, RAFT_NODE_NOT_APPLIED, "libraft refuses to make it a voter; it stays a spare");
    raft_guard_leave(&n->guard);
}

void raft_node_change_stop(struct raft_node *n)
{
    if (n->change.kind != CHANGE_NONE)
        end_change(n, n->change.over ? n->change.outcome : RAFT_NODE_UNKNOWN,
                   n->change.over ? n->change.text : "this node is stopping");
}

/* ---- members ---- */

static enum raft_node_role role_of(const struct raft_server *s)
{
    if (s == NULL)
        return RAFT_NODE_NO_MEMBER;
    return s->role == RAFT_VOTER ? RAFT_NODE_VOTER : RAFT_NODE_SPARE;
}

enum raft_node_role raft_node_role(const struct raft_node *n)
{
    return role_of(member(n, n->raft.id));
}

size_t raft_node_members(const struct raft_node *n, struct raft_node_member *out, size_t cap)
{
    const struct raft *r = &n->raft;
    size_t count = r->configuration.n < cap ? r->configuration.n : cap;
    bool leads = r->state == RAFT_LEADER;

    for (size_t i = 0; i < count; i++) {
        const struct raft_server *s = &r->configuration.servers[i];
        struct raft_node_member *m = &out[i];

        *m = (struct raft_node_member){
            .id = s->id, .role = role_of(s), .self = s->id == r->id, .contact_age_ms = UINT64_MAX};
        snprintf(m->address, sizeof m->address, "%s", s->address);
        if (!leads)
            continue;
        m->match_index = m->self ? r->last_stored : r->leader_state.progress[i].match_index;
        m->contact_age_ms = m->self ? 0 : raft_guard_silence_ms(&n->guard, s->id);
        m->installing = !m->self && raft_guard_is_installing(r, (unsigned)i);
    }
    return count;
}

/* ---- questions ---- */

enum raft_node_state raft_node_state(const struct raft_node *n)
{
    if (raft_state((struct raft *)&n->raft) != RAFT_LEADER)
        return RAFT_NODE_FOLLOWER;
    return raft_guard_ready(&n->guard) && !n->guard.dead ? RAFT_NODE_READY : RAFT_NODE_LEADER;
}

bool raft_node_ready(const struct raft_node *n)
{
    return raft_node_state(n) == RAFT_NODE_READY;
}

uint64_t raft_node_leader(const struct raft_node *n, const char **address)
{
    raft_id id = 0;
    const char *text = NULL;

    raft_leader((struct raft *)&n->raft, &id, &text);
    if (address != NULL)
        *address = text;
    return id;
}

void raft_node_leader_lost(struct raft_node *n, uint64_t id)
{
    if (!n->stopping)
        raft_guard_leader_lost(&n->guard, id);
}

struct raft_node_position raft_node_position(const struct raft_node *n)
{
    return (struct raft_node_position){.term = n->raft.current_term,
                                       .commit_index = n->raft.commit_index,
                                       .last_index = raft_last_index((struct raft *)&n->raft)};
}

void raft_node_metrics(const struct raft_node *n, struct raft_node_metrics *out)
{
    struct raft_disk_metrics d;
    const struct raft *r = &n->raft;

    raft_disk_metrics(n->disk, &d);
    *out = n->metrics;
    out->term = r->current_term;
    out->commit_index = r->commit_index;
    out->applied_index = r->last_applied;
    out->last_index = raft_last_index((struct raft *)r);
    out->stored_index = r->last_stored;
    out->log_bytes = raft_guard_log_bytes(r, 0, &out->log_entries);
    out->disk_log_bytes = d.log_bytes;
    out->snapshot_index = d.snapshot_index;
    out->snapshot_bytes = d.snapshot_bytes;
    out->snapshots = d.snapshots;
    out->snapshots_failed = d.snapshots_failed;
    out->snapshots_installed = d.snapshots_installed;
    out->snapshot_write_us_sum = d.snapshot_write_us_sum;
    out->queue_entries = n->queue_n;
    out->queue_bytes = n->queue_bytes;
    _Static_assert(sizeof out->append_bucket == sizeof d.append_bucket, "one histogram");
    memcpy(out->append_bucket, d.append_bucket, sizeof out->append_bucket);
    out->append_us_sum = d.append_us_sum;
    out->append_us_max = d.append_us_max;
    out->appends = d.appends;
    out->meta_us_sum = d.meta_us_sum;
    out->meta_writes = d.meta_writes;
    _Static_assert(RAFT_GUARD_RULES <= sizeof out->guard_hits / sizeof out->guard_hits[0], "room");
    memcpy(out->guard_hits, n->guard.hits, sizeof n->guard.hits);
}
