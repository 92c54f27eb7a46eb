/* Raft of the simulated cluster: an ordered log. A leader needs a majority of the servers that it
 * can reach both ways; it is replaced one to two election time-outs after it lost it, and finds out
 * by itself in the same time, so for a while two nodes may think that they lead. What a deposed
 * leader had proposed is committed or lost by chance. Raft itself is played by raft_sim. */
#include "harness/illness.h"
#include "harness/tiered.h"
#include "harness/workload.h"

#include <stdlib.h>

enum { ELECTION_US = ELECTION_MS * 1000 };

/* ---- the log ---- */

/* What the catalogue is, whatever the nodes know. */
static void log_append(struct cluster *c, struct slice entry)
{
    struct result out = {0};
    ASSERT(c->entries_n < ENTRIES_MAX);
    bytes_add_slice(&c->entry[c->entries_n++], entry);
    catalogue_apply(c->truth, c->entries_n, entry, NULL, &out, &c->audit);
    if (c->audit.n > 0 && c->audit.p[c->audit.n - 1] != '\n')
        bytes_add_u8(&c->audit, '\n');
    catalogue_check_invariants(c->truth);
    catalogue_digest(c->truth, c->digest[c->entries_n - 1]);
    tiered_committed(c);
    workloads_committed(c);
    result_free(&out);
}

/* ---- who belongs to it ---- */

static int server_of(const struct cluster *c, uint64_t raft_id)
{
    for (int i = 0; i < c->servers_n; i++)
        if (c->server[i].raft_id == raft_id)
            return i;
    return -1;
}

static bool belongs(const struct cluster *c, const struct sim_node *n)
{
    return server_of(c, n->incarnation) >= 0;
}

bool raft_is_whole(const struct cluster *c)
{
    int n = 0;
    for (int i = 0; i < c->nodes; i++)
        n += belongs(c, &c->node[i]);
    return n == c->nodes && n == c->servers_n;
}

static bool hears(const struct cluster *c, const struct sim_node *from, const struct sim_node *to)
{
    return node_runs(c, from) && from->core && nodes_linked(c, from->at, to->at);
}

static bool reaches_majority(const struct cluster *c, const struct sim_node *n)
{
    int reached = 0;
    if (!node_runs(c, n) || !n->core || !belongs(c, n))
        return false;
    for (int i = 0; i < c->servers_n; i++) {
        const struct sim_node *k = &c->node[c->server[i].node];
        reached += k->incarnation == c->server[i].raft_id && hears(c, k, n) && hears(c, n, k);
    }
    return reached > c->servers_n / 2;
}

void raft_look(const struct cluster *c, const struct sim_node *n, struct member_raft *out)
{
    const struct sim_raft *r = &n->raft;
    *out = (struct member_raft){.state = r->state,
                                .open = true,
                                .belongs = belongs(c, n),
                                .term = r->term,
                                .leader = r->leader < 0 ? -1 : r->leader + 1,
                                .leader_id = r->leader < 0 ? 0 : c->node[r->leader].incarnation,
                                .commit_index = c->entries_n,
                                .last_index = c->entries_n};
    for (int i = 0; i < c->servers_n; i++) {
        int k = c->server[i].node;
        bool led = r->state != MEMBER_FOLLOWER;
        out->server[out->servers_n++] = (struct member_server){
            .raft_id = c->server[i].raft_id,
            .node = k + 1,
            .self = c->server[i].raft_id == n->incarnation,
            .votes = true,
            .match_index = c->node[k].raft.applied,
            .silent_ms = led && r->heard_us[k] && c->node[k].incarnation == c->server[i].raft_id
                             ? (c->now_us - r->heard_us[k]) / 1000
                             : -1,
        };
    }
}

/* ---- entries ---- */

void raft_apply_next(struct cluster *c, struct sim_node *n)
{
    struct sim_raft *r = &n->raft;
    if (r->applied >= c->entries_n)
        return;
    uint64_t i = r->applied++;
    control_event(c, n,
                  &(struct member_event){.kind = MEMBER_ON_ENTRY,
                                         .index = i + 1,
                                         .term = r->term,
                                         .body = bytes_slice(&c->entry[i])});
}

/* An entry takes its way; the next one follows it. */
void raft_apply_later(struct cluster *c, struct sim_node *n)
{
    struct sim_raft *r = &n->raft;
    if (r->applying || r->applied >= c->entries_n || !node_runs(c, n) || !n->core ||
        !belongs(c, n) || c->leader < 0 || n->at == c->leader ||
        !nodes_linked(c, c->leader, n->at) || !nodes_linked(c, n->at, c->leader))
        return;
    r->applying = true;
    cluster_push(c, (struct item){.kind = ITEM_APPLY, .node = n->at, .life = n->life},
                 cluster_between(c, 100, 3000));
}

/* ---- proposals ---- */

static void commit_later(struct cluster *c, struct sim_node *n)
{
    cluster_push(c, (struct item){.kind = ITEM_COMMIT, .node = n->at, .life = n->life},
                 cluster_between(c, 200, 4000));
}

static struct sim_proposal *take_proposal(struct sim_raft *r)
{
    struct sim_proposal *p = r->first;
    r->first = p->next;
    return p;
}

static void free_proposal(struct sim_proposal *p)
{
    bytes_free(&p->entry);
    mem_free(p);
}

static void put_proposal(struct cluster *c, struct sim_node *n, uint64_t id, struct bytes entry)
{
    struct sim_proposal *p = MEM_NEW(struct sim_proposal), **end = &n->raft.first;
    *p = (struct sim_proposal){.id = id, .entry = entry};
    if (!n->raft.first)
        commit_later(c, n);
    while (*end)
        end = &(*end)->next;
    *end = p;
}

static void tell(struct cluster *c, struct sim_node *n, uint64_t id, enum member_outcome outcome,
                 uint64_t index)
{
    if (id)
        control_event(c, n,
                      &(struct member_event){.kind = MEMBER_ON_PROPOSED,
                                             .id = id,
                                             .outcome = outcome,
                                             .index = index,
                                             .why = ""});
}

static void set_state(struct cluster *c, struct sim_node *n, enum member_raft_state state)
{
    n->raft.state = state;
    control_event(c, n, &(struct member_event){.kind = MEMBER_ON_RAFT});
}

/* The first proposal is on a majority. */
void raft_commit(struct cluster *c, struct sim_node *n)
{
    if (!n->raft.first || c->leader != n->at)
        return; /* told when it steps down */
    bool waits_for_disk = illness_disk_wait_us(c, n) > 0;
    if (waits_for_disk || !reaches_majority(c, n)) {
        cluster_push(c, (struct item){.kind = ITEM_COMMIT, .node = n->at, .life = n->life},
                     waits_for_disk ? 2000 : 5000);
        return;
    }
    struct sim_proposal *p = take_proposal(&n->raft);
    if (p->id)
        log_append(c, bytes_slice(&p->entry));
    while (n->raft.applied < c->entries_n)
        raft_apply_next(c, n);
    uint64_t id = p->id;
    free_proposal(p);
    if (id)
        tell(c, n, id, MEMBER_APPLIED, c->entries_n);
    else
        set_state(c, n, MEMBER_READY);
    if (n->raft.first)
        commit_later(c, n);
    for (int i = 0; i < c->nodes; i++)
        raft_apply_later(c, &c->node[i]);
}

/* ---- leadership ---- */

static void step_down(struct cluster *c, struct sim_node *n)
{
    struct sim_raft *r = &n->raft;
    enum member_outcome outcome = MEMBER_UNKNOWN; /* of what was under way; the rest never was */
    if (r->state == MEMBER_FOLLOWER)
        return;
    cluster_trace(c, "node %d leads Raft no more", n->at + 1);
    r->steps_down_us = 0;
    r->leader = -1;
    bool carrying = n->carrying; /* from inside Raft nothing is asked of it */
    n->carrying = true;
    while (r->first) {
        struct sim_proposal *p = take_proposal(r);
        tell(c, n, p->id, outcome, 0);
        free_proposal(p);
        outcome = MEMBER_NOT_APPLIED;
    }
    n->carrying = carrying;
    set_state(c, n, MEMBER_FOLLOWER);
}

static void elect(struct cluster *c, struct sim_node *n)
{
    struct sim_proposal *lost = c->leader >= 0 ? c->node[c->leader].raft.first : NULL;
    /* What the old leader was about to commit may have reached the majority. */
    if (lost && lost->id && cluster_random(c, 3) == 0)
        log_append(c, bytes_slice(&lost->entry));
    step_down(c, n);
    c->leader = n->at;
    c->term++;
    c->leader_lost_us = 0;
    c->result->controllers++;
    cluster_trace(c, "node %d leads Raft", n->at + 1);
    struct sim_raft *r = &n->raft;
    r->term = c->term;
    r->leader = n->at;
    r->steps_down_us = 0;
    memset(r->heard_us, 0, sizeof r->heard_us);
    put_proposal(c, n, 0, (struct bytes){0});
    set_state(c, n, MEMBER_LEADER);
}

static void elect_somebody(struct cluster *c)
{
    int first = (int)cluster_random(c, (uint64_t)c->nodes);
    for (int i = 0; i < c->nodes; i++) {
        struct sim_node *n = &c->node[(first + i) % c->nodes];
        if ((n->at != c->leader || c->nodes == 1) && reaches_majority(c, n)) {
            elect(c, n);
            return;
        }
    }
}

static void watch_leader(struct cluster *c)
{
    struct sim_node *l = c->leader >= 0 ? &c->node[c->leader] : NULL;
    if (l && l->raft.state != MEMBER_FOLLOWER && l->raft.term == c->term &&
        reaches_majority(c, l)) {
        c->leader_lost_us = 0;
        l->raft.steps_down_us = 0;
        return;
    }
    if (!c->leader_lost_us) {
        c->leader_lost_us = c->now_us;
        c->elect_us = c->now_us + cluster_between(c, ELECTION_US, 2 * ELECTION_US);
        if (l)
            l->raft.steps_down_us =
                c->now_us + cluster_between(c, ELECTION_US / 2, 2 * ELECTION_US);
    }
    if (c->now_us >= c->elect_us)
        elect_somebody(c);
}

/* What a node hears of Raft's leader, and a leader of the others. */
static void listen(struct cluster *c, struct sim_node *n)
{
    struct sim_raft *r = &n->raft;
    struct sim_node *l = c->leader >= 0 ? &c->node[c->leader] : NULL;
    if (r->state != MEMBER_FOLLOWER)
        for (int i = 0; i < c->nodes; i++)
            if (hears(c, &c->node[i], n) && hears(c, n, &c->node[i]))
                r->heard_us[i] = c->now_us;
    if (l && l->raft.state != MEMBER_FOLLOWER && belongs(c, n) && hears(c, l, n) &&
        nodes_linked(c, n->at, l->at)) {
        if (l != n)
            step_down(c, n);
        r->leader = l->at;
        r->term = c->term;
        r->lost_us = 0;
    } else if (r->state == MEMBER_FOLLOWER && r->leader >= 0) {
        r->lost_us = r->lost_us ? r->lost_us : c->now_us;
        if (c->now_us - r->lost_us > ELECTION_US)
            r->leader = -1;
    }
}

void raft_tick_all(struct cluster *c)
{
    watch_leader(c);
    for (int i = 0; i < c->nodes; i++) {
        struct sim_node *n = &c->node[i];
        if (!node_runs(c, n) || !n->core)
            continue;
        if (n->raft.steps_down_us && c->now_us >= n->raft.steps_down_us) {
            step_down(c, n);
            if (c->leader == i)
                c->leader = -1;
        }
        listen(c, n);
        raft_apply_later(c, n);
    }
}

/* ---- membership ---- */

static void changed(struct cluster *c, struct sim_node *n, enum member_outcome outcome,
                    const char *why)
{
    uint64_t id = n->raft.change_id;
    n->raft.change_id = 0;
    control_event(c, n,
                  &(struct member_event){
                      .kind = MEMBER_ON_CHANGED, .id = id, .outcome = outcome, .why = why});
}

/* A node that is added gets the leader's snapshot first. */
static void install(struct cluster *c, struct sim_node *n, int to)
{
    struct sim_node *k = &c->node[to];
    if (member_is_applying(n->core) || catalogue_staged(member_catalogue(n->core)))
        return;
    bytes_clear(&k->image);
    member_image(n->core, &k->image);
    k->image_index = catalogue_applied_index(member_catalogue(n->core));
    if (k->core && k->raft.applied < k->image_index)
        raft_start(c, k);
}

void raft_change(struct cluster *c, struct sim_node *n)
{
    struct sim_raft *r = &n->raft;
    int at = server_of(c, r->change_remove);
    if (!r->change_id)
        return;
    if (c->leader != n->at || !reaches_majority(c, n)) {
        changed(c, n, MEMBER_NOT_APPLIED, "a majority does not answer");
        return;
    }
    if (r->change_remove && at >= 0) {
        c->server[at] = c->server[--c->servers_n];
    } else if (r->change_add && server_of(c, r->change_add) < 0) {
        struct sim_node *k = &c->node[r->change_node];
        if (k->incarnation != r->change_add || !hears(c, k, n) || !hears(c, n, k)) {
            changed(c, n, MEMBER_NOT_APPLIED, "it does not answer");
            return;
        }
        install(c, n, k->at);
        c->server[c->servers_n].raft_id = r->change_add;
        c->server[c->servers_n++].node = k->at;
    }
    cluster_trace(c, "Raft has %d servers", c->servers_n);
    changed(c, n, MEMBER_APPLIED, "");
}

static void begin_change(struct cluster *c, struct sim_node *n, const struct member_effect *e)
{
    struct sim_raft *r = &n->raft;
    if (r->state != MEMBER_READY || r->change_id) {
        control_event(c, n,
                      &(struct member_event){.kind = MEMBER_ON_CHANGED,
                                             .id = e->id,
                                             .outcome = MEMBER_REFUSED,
                                             .code = ERR_UNAVAILABLE,
                                             .why = "another change is under way"});
        return;
    }
    r->change_id = e->id;
    r->change_add = e->kind == MEMBER_DO_ADD ? e->raft_id : 0;
    r->change_remove = e->kind == MEMBER_DO_REMOVE ? e->raft_id : 0;
    r->change_node =
        e->kind == MEMBER_DO_ADD ? (int)strtol((const char *)e->text.p, NULL, 10) - 1 : 0;
    cluster_push(c, (struct item){.kind = ITEM_CHANGE, .node = n->at, .life = n->life},
                 cluster_between(c, 1000, 100000));
}

/* ---- what the control plane asks for ---- */

static void take_over(struct cluster *c, uint64_t node)
{
    if ((int)node != c->leader && reaches_majority(c, &c->node[node]))
        elect(c, &c->node[node]);
}

void raft_carry(struct cluster *c, struct sim_node *n, struct member_effect *e)
{
    if (e->kind == MEMBER_DO_LEADER_LOST) {
        int at = server_of(c, e->raft_id);
        if (at >= 0 && c->server[at].node == c->leader && !c->node[c->leader].up)
            c->elect_us = c->now_us + cluster_between(c, 5000, 60000);
    } else if (e->kind == MEMBER_DO_TRANSFER && e->node) {
        cluster_after(c, cluster_between(c, 2000, 20000), take_over, (uint64_t)e->node - 1);
    } else if (e->kind != MEMBER_DO_PROPOSE) {
        begin_change(c, n, e);
    } else if (n->raft.state != MEMBER_READY) {
        tell(c, n, e->id, MEMBER_NOT_APPLIED, 0);
    } else {
        put_proposal(c, n, e->id, e->body);
        e->body = (struct bytes){0};
    }
}

/* ---- beginning and end ---- */

/* The snapshot of its disk; what was committed behind it comes again. */
void raft_start(struct cluster *c, struct sim_node *n)
{
    n->raft.applied = n->image_index;
    if (n->image.n)
        control_restore(c, n);
}

void raft_begin_from(struct cluster *c, struct sim_node *voter, struct slice image)
{
    struct slice state;
    struct err err;
    uint64_t index;
    int rc = member_image_read(image, &index, &state, &err);
    rc = rc ? rc : catalogue_restore(c->truth, state, &err);
    ASSERT(rc == 0 && c->entries_n == 0);
    c->entries_n = index;
    catalogue_digest(c->truth, c->digest[index - 1]);
    for (int i = 0; i < c->nodes; i++)
        c->node[i].image_index = index;
    bytes_add_slice(&voter->image, image);
    c->server[0].raft_id = voter->incarnation;
    c->server[0].node = voter->at;
    c->servers_n = 1;
}

void raft_lost(struct cluster *c, struct sim_node *n)
{
    const struct catalogue *k = n->core ? member_catalogue(n->core) : NULL;
    /* What the old leader was about to commit may reach the majority without it. */
    if (n->raft.first && n->raft.first->id && c->leader == n->at && cluster_random(c, 3) == 0)
        log_append(c, bytes_slice(&n->raft.first->entry));
    while (n->raft.first)
        free_proposal(take_proposal(&n->raft));
    if (k && !member_is_applying(n->core) && !catalogue_staged(k)) {
        bytes_clear(&n->image);
        member_image(n->core, &n->image);
        n->image_index = catalogue_applied_index(k);
    }
    n->raft = (struct sim_raft){.leader = -1};
}

void raft_open_all(struct cluster *c)
{
    struct err err = {0};
    c->entry = mem_zalloc(ENTRIES_MAX, sizeof *c->entry);
    c->digest = mem_zalloc(ENTRIES_MAX, sizeof *c->digest);
    c->leader = -1;
    int rc = catalogue_open(&c->truth, &err);
    ASSERT(rc == 0);
    for (int i = 0; i < c->nodes; i++) {
        c->node[i].at = i;
        c->node[i].incarnation = cluster_random(c, 0) | 1;
        c->node[i].raft.leader = -1;
        c->server[i].raft_id = c->node[i].incarnation;
        c->server[i].node = i;
    }
    c->servers_n = c->nodes;
}

void raft_close_all(struct cluster *c)
{
    for (size_t i = 0; i < c->entries_n; i++)
        bytes_free(&c->entry[i]);
    for (int i = 0; i < c->nodes; i++)
        bytes_free(&c->node[i].image);
    bytes_free(&c->audit);
    mem_free(c->entry);
    mem_free(c->digest);
    catalogue_close(c->truth);
}
