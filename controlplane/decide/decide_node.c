/* Members of the cluster: they register, are fenced and serve again, are drained and go. */
#include "base/check.h"
#include "catalogue/replica_growth.h"
#include "decide/access/decide_node_keys.h"
#include "decide/chosen_role.h"
#include "decide/decide_deferral.h"
#include "decide/decide_history.h"
#include "decide/placing.h"

static const char PHASE_JOINING[] = "joining", PHASE_MEMBER[] = "member", PHASE_GONE[] = "gone";

bool node_get(struct plan *p, int32_t id, struct row *out)
{
    *out = row_new(TABLE_NODE);
    out->cell[NODE_ID].i = id;
    return rows_get(&p->c->rows, out, &p->arena);
}

void node_target(struct plan *p, int32_t id)
{
    plan_set_target(p, slice_str(arena_printf(&p->arena, "Node/%d", id)));
    p->node_id = id;
}

bool node_ok(struct plan *p, const struct view_node *n)
{
    const struct slice text[] = {n->kafka_host, n->rack, n->peer_address, n->replica_host};
    bool ok = n->id >= 0 && n->kafka_port >= 0 && n->kafka_port <= 65535 && n->replica_port >= 0 &&
              n->replica_port <= 65535 && n->admin_url.n <= 1024 && n->role.n <= 32;
    for (size_t i = 0; i < sizeof text / sizeof text[0]; i++)
        ok = ok && text[i].n <= CATALOGUE_ADDRESS_MAX_BYTES;
    if (!ok) {
        outcome_set(p->out, ERR_INVALID, "node.invalid",
                    "a node needs an id of 0 or more and addresses of valid length");
        return false;
    }
    if (!view_node_by_id(p->v, n->id) && p->v->nodes_n >= CATALOGUE_NODES_MAX) {
        outcome_set(p->out, ERR_LIMIT, "limit.nodes",
                    "more than %d nodes: use the ID of a removed node, as writ node add does "
                    "without --node",
                    CATALOGUE_NODES_MAX);
        return false;
    }
    return true;
}

static struct slice or_else(struct slice s, const char *otherwise)
{
    return s.n ? s : slice_str(otherwise);
}

void node_addresses(struct row *r, const struct view_node *n)
{
    static const uint8_t none[sizeof n->link_key];
    r->cell[NODE_KAFKA_HOST].b = or_else(n->kafka_host, "");
    r->cell[NODE_KAFKA_PORT].i = n->kafka_port;
    r->cell[NODE_ADMIN_URL].b = or_else(n->admin_url, "");
    r->cell[NODE_RACK].b = or_else(n->rack, "");
    r->cell[NODE_PEER_ADDRESS].b = or_else(n->peer_address, "");
    r->cell[NODE_REPLICA_HOST].b = or_else(n->replica_host, "");
    r->cell[NODE_REPLICA_PORT].i = n->replica_port;
    if (n->raft_id)
        r->cell[NODE_RAFT_ID].i = (int64_t)n->raft_id;
    if (memcmp(n->link_key, none, sizeof none) != 0)
        r->cell[NODE_LINK_KEY].b = slice_of(n->link_key, sizeof n->link_key);
}

size_t tokens_sweep(struct plan *p, int32_t node)
{
    size_t left = 0;
    sqlite3_stmt *st = rows_query(&p->c->rows, "SELECT * FROM join_token");
    while (rows_step(st)) {
        struct row r;
        rows_column_row(st, TABLE_TOKEN, &r);
        if (r.cell[TOKEN_EXPIRES].i <= p->r->now_ms || r.cell[TOKEN_NODE].i == node)
            facts_delete_any(&p->facts, &r);
        else
            left++;
    }
    sqlite3_finalize(st);
    return left;
}

/* A node that starts: its folder must be the one that the catalogue knows, or the row is new. */
static bool may_register(struct plan *p, const struct row *old)
{
    const struct view_node *n = &p->r->registration.node;
    if (slice_eq_str(old->cell[NODE_PHASE].b, PHASE_GONE)) {
        outcome_set(p->out, ERR_DENIED, "node.gone",
                    "node %d was removed from the cluster: it may join again with a token", n->id);
        return false;
    }
    uint64_t known = (uint64_t)old->cell[NODE_INCARNATION].i;
    if (known && known != n->incarnation) {
        outcome_set(p->out, ERR_CONFLICT, "node.other-folder",
                    "node %d has a different data directory than the registered one: if the old "
                    "one is lost, it may join again with a token (writ node replace %d)",
                    n->id, n->id);
        return false;
    }
    return true;
}

/* No other node is there, and this one asks to serve at once: who should say that it is ready? */
static bool is_sole(const struct plan *p)
{
    for (size_t i = 0; i < p->v->nodes_n; i++)
        if (p->v->node[i].id != p->r->registration.node.id &&
            !slice_eq_str(p->v->node[i].state, PHASE_GONE))
            return false;
    return slice_eq_str(p->r->registration.node.state, "active");
}

static struct member *member_of(struct placing *g, int32_t id)
{
    struct member *m = members_find(&g->members, id);
    if (!m) {
        ASSERT(g->members.n < CATALOGUE_NODES_MAX);
        m = &g->members.m[g->members.n++];
        *m = (struct member){.id = id};
    }
    return m;
}

static void place_node(struct placing *g, enum placing_event event, int32_t node)
{
    placing_node(g, event, node, deferral_after_event);
}

/* A folder that came back from a backup lacks what the node has confirmed since. A sole node has
 * nobody to have it from. */
static bool is_older_folder(const struct plan *p)
{
    const struct view_node *n = view_node_by_id(p->v, p->r->registration.node.id);
    return n && view_node_served_after(n, p->r->registration.node.broker_epoch) && !is_sole(p);
}

/* What a process has sent that is gone may be decided when the next one has served: that one's
 * folder is no older copy. */
static bool is_late(struct plan *p)
{
    if (!is_older_folder(p) || p->r->registration.node.served_epoch ==
                                   view_node_by_id(p->v, p->r->registration.node.id)->served_epoch)
        return false;
    outcome_set(
        p->out, ERR_CONFLICT, "node.behind",
        "node %d has been in service since this request: it must catch up with the catalogue first",
        p->r->registration.node.id);
    return true;
}

/* Its further listeners stand in a row of meta, which older programs carry along. */
static void put_listeners(struct plan *p)
{
    struct row was;
    const char *name = arena_printf(&p->arena, META_LISTENERS "%d", p->r->registration.node.id);
    bool found = meta_get(p->c, name, &was);
    struct slice listeners = p->r->registration.node.listeners;
    struct row row = meta_row_named(name, 0, listeners.n ? listeners : SLICE_LIT(""));
    if (!slice_eq(found ? was.cell[META_CONTENT].b : SLICE_NULL, listeners))
        facts_put(&p->facts, &row, found ? was.rev : 0);
}

void decide_node_register(struct plan *p)
{
    const struct view_node *n = &p->r->registration.node;
    plan_set_action(p, "node.register");
    if (!node_ok(p, n))
        return;
    struct row r;
    bool found = node_get(p, n->id, &r);
    uint64_t rev = r.rev;
    if (found && (!may_register(p, &r) || is_late(p)))
        return;
    if (!found) {
        r.cell[NODE_ROLE].b = or_else(n->role, "voter");
        r.cell[NODE_LINK_KEY].b = SLICE_LIT("");
    }
    if (found && slice_eq_str(r.cell[NODE_PHASE].b, PHASE_JOINING))
        tokens_sweep(p, n->id); /* its join has come to its end */
    node_addresses(&r, n);
    r.cell[NODE_PHASE].b = slice_str(PHASE_MEMBER);
    r.cell[NODE_INCARNATION].i = (int64_t)n->incarnation;
    /* One more with each start: what an earlier life of the node still has under way is told apart
     * (KIP-903). */
    r.cell[NODE_BROKER_EPOCH].i++;
    /* Counted on, so that it is known when the node last served (state.def). */
    int64_t fenced = r.cell[NODE_FENCED].i ? r.cell[NODE_FENCED].i : 1;
    r.cell[NODE_FENCED].i = is_sole(p) ? 0 : fenced + 1;
    facts_put(&p->facts, &r, found ? rev : 0);
    put_listeners(p);
    node_keys_record(p, n);
    if (is_older_folder(p))
        history_note_lost(p, LOST_BY_REPLACEMENT, n->id);
    node_target(p, n->id);
    p->broker_epoch = (uint64_t)r.cell[NODE_BROKER_EPOCH].i;

    struct placing g;
    placing_open(&g, p);
    struct member *m = member_of(&g, n->id);
    m->member = true;
    m->fenced = r.cell[NODE_FENCED].i != 0;
    if (is_older_folder(p))
        place_node(&g, PLACING_REPLACE, n->id);
    else if (!p->r->registration.clean)
        place_node(&g, PLACING_LOSE, n->id);
    else
        place_node(&g, m->fenced ? PLACING_LEAVE : PLACING_SERVE, n->id);
    placing_close(&g);
}

/* --- requests about a node that is there ---------------------------------------------------------
 */

/* The row of node.id, its broker epoch compared where one is given; false: answered. */
static bool about(struct plan *p, struct row *r)
{
    const struct request_node *n = &p->r->node;
    if (!node_get(p, n->id, r)) {
        outcome_set(p->out, ERR_NOT_FOUND, "node.unknown", "there is no node %d", n->id);
        return false;
    }
    node_target(p, n->id);
    p->out->node.id = n->id;
    p->out->node.broker_epoch = p->broker_epoch = (uint64_t)r->cell[NODE_BROKER_EPOCH].i;
    if (n->broker_epoch && n->broker_epoch != p->broker_epoch) {
        outcome_set(p->out, ERR_CONFLICT, "broker-epoch",
                    "node %d has registered again since: its broker epoch is %llu, not %llu", n->id,
                    (unsigned long long)p->broker_epoch, (unsigned long long)n->broker_epoch);
        return false;
    }
    if (slice_eq_str(r->cell[NODE_PHASE].b, PHASE_GONE)) {
        outcome_set(p->out, ERR_CONFLICT, "node.gone", "node %d was removed", n->id);
        return false;
    }
    return true;
}

static bool is_member(struct plan *p, const struct row *r)
{
    if (slice_eq_str(r->cell[NODE_PHASE].b, PHASE_MEMBER))
        return true;
    outcome_set(p->out, ERR_CONFLICT, "node.joining", "node %d has not registered yet",
                p->r->node.id);
    return false;
}

static void put_node(struct plan *p, const struct row *r)
{
    facts_put(&p->facts, r, r->rev);
}

void decide_node_fence(struct plan *p)
{
    struct row r;
    plan_set_action(p, "node.fence");
    if (!about(p, &r) || r.cell[NODE_FENCED].i)
        return;
    r.cell[NODE_FENCED].i = 1;
    put_node(p, &r);
    struct placing g;
    placing_open(&g, p);
    member_of(&g, p->r->node.id)->fenced = true;
    place_node(&g, PLACING_LEAVE, p->r->node.id);
    placing_close(&g);
}

void decide_node_unfence(struct plan *p)
{
    struct row r;
    plan_set_action(p, "node.unfence");
    if (!about(p, &r) || !is_member(p, &r) || !r.cell[NODE_FENCED].i)
        return;
    r.cell[NODE_FENCED].i = 0;
    put_node(p, &r);
    struct placing g;
    placing_open(&g, p);
    member_of(&g, p->r->node.id)->fenced = false;
    place_node(&g, PLACING_SERVE, p->r->node.id);
    placing_close(&g);
}

void decide_node_demote(struct plan *p)
{
    struct row r;
    plan_set_action(p, "node.demote");
    if (!about(p, &r))
        return;
    struct placing g;
    placing_open(&g, p);
    place_node(&g, PLACING_YIELD, p->r->node.id);
    placing_close(&g);
}

/* Members that may take over what the node holds. Fenced ones count: they may come back. */
static int32_t others(const struct plan *p, int32_t node)
{
    int32_t n = 0;
    for (size_t i = 0; i < p->v->nodes_n; i++) {
        const struct view_node *x = &p->v->node[i];
        n += x->id != node && !x->draining && !slice_eq_str(x->state, PHASE_JOINING) &&
             !view_node_is_gone(x);
    }
    return n;
}

/* A drain that could never end is not begun. */
static bool has_room(struct plan *p, int32_t node)
{
    const struct view_topic *most = NULL;
    int32_t replicas = 0, left = others(p, node);
    for (size_t i = 0; i < p->v->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(p->v, i);
        if (t->internal && left >= 1 && left >= t->min_insync_replicas)
            continue; /* it gives replicas up */
        for (int32_t k = 0; k < t->partitions_n; k++) {
            const struct view_partition *x = &t->partition[k];
            const int32_t *list = x->target_n ? x->target : x->replicas;
            int32_t n = partition_replicas_wanted(x);
            if (left >= 1 && replica_growth_may_undo(p->v, t, x))
                continue;
            if (n > replicas && view_ids_have(list, n, node)) {
                most = t;
                replicas = n;
            }
        }
    }
    if (replicas <= left)
        return true;
    outcome_set(
        p->out, ERR_CONFLICT, "node.nowhere",
        "the replicas of node %d have nowhere to go: topic %.*s has %d replicas, and only %d other "
        "nodes can hold them. Add a node (writ node add), or lower the topic's replicas first",
        node, SLICE_FMT(most->name), replicas, left);
    return false;
}

static bool other_votes(struct plan *p, int32_t node)
{
    for (size_t i = 0; i < p->v->nodes_n; i++) {
        const struct view_node *x = &p->v->node[i];
        if (x->id != node && slice_eq_str(x->role, "voter") && !x->removing &&
            !view_node_is_gone(x))
            return true;
    }
    outcome_set(p->out, ERR_CONFLICT, "node.last-voter",
                "node %d is the last voter, and a cluster needs one: make another node a voter "
                "first (writ node promote), or stop this node to shut down the cluster",
                node);
    return false;
}

/* Draining: no new replicas, no leaderships; the controller moves the rest away. */
static void start_drain(struct plan *p, struct row *r, bool removing)
{
    if (r->cell[NODE_DRAINING].i && (r->cell[NODE_REMOVING].i || !removing))
        return;
    if (!has_room(p, p->r->node.id))
        return;
    r->cell[NODE_DRAINING].i = 1;
    r->cell[NODE_REMOVING].i |= removing;
    put_node(p, r);
    struct placing g;
    placing_open(&g, p);
    member_of(&g, p->r->node.id)->draining = true;
    place_node(&g, PLACING_YIELD, p->r->node.id);
    placing_close(&g);
}

void decide_node_drain(struct plan *p)
{
    struct row r;
    plan_set_action(p, p->r->node.drain ? "node.drain" : "node.drain-end");
    if (!plan_owner(p, -1, SLICE_NULL) || !about(p, &r))
        return;
    if (p->r->node.drain) {
        start_drain(p, &r, false);
    } else if (r.cell[NODE_DRAINING].i) {
        r.cell[NODE_DRAINING].i = r.cell[NODE_REMOVING].i = 0;
        put_node(p, &r);
    }
}

static size_t replicas_on(const struct view *v, int32_t node)
{
    size_t n = 0;
    for (size_t i = 0; i < v->topics_all_n; i++)
        for (int32_t k = 0; k < view_topic_at(v, i)->partitions_n; k++) {
            const struct view_partition *p = &view_topic_at(v, i)->partition[k];
            for (int32_t j = 0; j < p->replicas_n; j++)
                n += p->replicas[j] == node;
        }
    return n;
}

void decide_node_remove(struct plan *p)
{
    struct row r;
    /* "node.remove" is who asked for it; what the controller does last has a name of its own. */
    plan_set_action(p, p->r->node.drain ? "node.remove" : "node.gone");
    if (!plan_owner(p, -1, SLICE_NULL) || !about(p, &r))
        return;
    size_t held = replicas_on(p->v, p->r->node.id);
    bool voter = slice_eq_str(r.cell[NODE_ROLE].b, "voter");
    if (voter && p->r->node.drain && !r.cell[NODE_REMOVING].i && !other_votes(p, p->r->node.id))
        return;
    if ((held || voter) && p->r->node.drain) {
        start_drain(p, &r, true);
        return;
    }
    if (held) {
        outcome_set(p->out, ERR_CONFLICT, "node.holds-replicas",
                    "node %d still holds %zu replicas: drain it first", p->r->node.id, held);
        return;
    }
    if (voter) {
        outcome_set(p->out, ERR_CONFLICT, "node.voter",
                    "node %d is still a voter: it must leave the Raft configuration first",
                    p->r->node.id);
        return;
    }
    if (slice_eq_str(r.cell[NODE_PHASE].b, PHASE_MEMBER))
        history_note_lost(p, LOST_BY_REMOVAL, p->r->node.id);
    r.cell[NODE_PHASE].b = slice_str(PHASE_GONE);
    r.cell[NODE_FENCED].i = 1;
    r.cell[NODE_DRAINING].i = r.cell[NODE_REMOVING].i = 0;
    put_node(p, &r);
    tokens_sweep(p, p->r->node.id);
    secrets_note_exposed(p);
    plan_require_same_version(p); /* nothing may come to lie on it meanwhile */
}

void decide_node_role(struct plan *p)
{
    struct row r;
    const struct request_node *n = &p->r->node;
    plan_set_action(p, "node.role");
    if (!about(p, &r))
        return;
    if (!slice_eq_str(n->role, "voter") && !slice_eq_str(n->role, "observer")) {
        outcome_set(p->out, ERR_INVALID, "role.invalid", "a node must be a voter or an observer");
        return;
    }
    bool same = slice_eq(r.cell[NODE_ROLE].b, n->role) &&
                (!n->raft_id || n->raft_id == (uint64_t)r.cell[NODE_RAFT_ID].i);
    if (same)
        return;
    chosen_role_record(p);
    r.cell[NODE_ROLE].b = n->role;
    if (n->raft_id)
        r.cell[NODE_RAFT_ID].i = (int64_t)n->raft_id;
    put_node(p, &r);
}

/* --- joining -------------------------------------------------------------------------------------
 */

void node_awaited(struct plan *p, const struct view_node *n)
{
    struct row r = row_new(TABLE_NODE);
    r.cell[NODE_ID].i = n->id;
    r.cell[NODE_LINK_KEY].b = SLICE_LIT("");
    node_addresses(&r, n);
    r.cell[NODE_ROLE].b = SLICE_LIT("voter");
    r.cell[NODE_PHASE].b = slice_str(PHASE_JOINING);
    r.cell[NODE_FENCED].i = 1;
    facts_put(&p->facts, &r, 0);
}

void node_joins(struct plan *p, int32_t id)
{
    const struct view_node *n = &p->r->join.node;
    struct row r;
    bool found = node_get(p, id, &r);
    if (!found)
        r.cell[NODE_LINK_KEY].b = SLICE_LIT("");
    node_addresses(&r, n);
    r.cell[NODE_RAFT_ID].i = (int64_t)n->raft_id;
    if (!found || slice_eq_str(r.cell[NODE_PHASE].b, PHASE_GONE))
        r.cell[NODE_ROLE].b = SLICE_LIT("observer"); /* else it votes again if it did before */
    if (found && slice_eq_str(r.cell[NODE_PHASE].b, PHASE_MEMBER))
        history_note_lost(p, LOST_BY_REPLACEMENT, id);
    if (found && !slice_eq_str(r.cell[NODE_PHASE].b, PHASE_GONE))
        secrets_note_exposed(p);
    r.cell[NODE_PHASE].b = slice_str(PHASE_JOINING);
    r.cell[NODE_INCARNATION].i = (int64_t)n->incarnation;
    r.cell[NODE_BROKER_EPOCH].i++;
    r.cell[NODE_FENCED].i = 1;
    r.cell[NODE_DRAINING].i = r.cell[NODE_REMOVING].i = 0;
    facts_put(&p->facts, &r, found ? r.rev : 0);
    node_target(p, id);
    p->broker_epoch = (uint64_t)r.cell[NODE_BROKER_EPOCH].i;
    if (!found)
        return;
    /* What an earlier folder of that number held is lost. */
    struct placing g;
    placing_open(&g, p);
    struct member *m = member_of(&g, id);
    m->fenced = true;
    m->member = false;
    place_node(&g, PLACING_REPLACE, id);
    placing_close(&g);
}
