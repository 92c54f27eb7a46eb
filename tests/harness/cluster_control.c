/* The control plane of each simulated node: the core that ships (member/member.h), with Raft,
 * links, broker and disk played around it. Also the operator who lets a node in again whose folder
 * was lost. */
#include "base/codec.h"
#include "harness/illness.h"
#include "harness/sim_admin.h"
#include "harness/sim_gateway.h"

#include <stdio.h>

enum {
    TICK_US = MEMBER_TICK_MS * 1000,
    JOIN_US = 3000000, /* until somebody else is asked */
};

void ask_free(struct ask *a)
{
    if (!a)
        return;
    if (a->request)
        request_free(a->request);
    if (a->result) {
        result_free(a->result);
        mem_free(a->result);
    }
    mem_free(a);
}

/* ---- a step ---- */

static void look(const struct cluster *c, const struct sim_node *n, struct member_now *now)
{
    *now = (struct member_now){.boot_ms = node_boot_ms(c, n),
                               .time_ms = node_time_ms(c, n),
                               .wall_ms = node_wall_ms(c, n)};
    raft_look(c, n, &now->raft);
    illness_look(n, now);
}

static void begin_serving(struct cluster *c, struct sim_node *n, struct member_effect *e)
{
    const struct view *v = e->view;
    e->view = NULL;
    n->serving = true;
    n->lost_unsynced = false;
    n->viewed = v->version;
    sim_gateway_view(c, n, v);
    cluster_event(c, n, &(struct event){.kind = EVENT_EPOCH, .id = e->index});
    cluster_event(c, n,
                  &(struct event){.kind = EVENT_SPACE,
                                  .free_bytes = (uint64_t)1 << 40,
                                  .watermark_bytes = 1 << 20});
    cluster_event(c, n, &(struct event){.kind = EVENT_VIEW, .view = v});
    control_event(c, n, &(struct member_event){.kind = MEMBER_ON_RUNS});
}

static void add_report(const struct cluster *c, const struct sim_node *n, struct arena *a,
                       struct report *all)
{
    struct report r = {0};
    broker_report(n->broker, node_time_ms(c, n), a, &r);
    struct report_partition *both =
        arena_zalloc(a, all->partitions_n + r.partitions_n + 1, sizeof *both);
    for (size_t i = 0; i < all->partitions_n + r.partitions_n; i++)
        both[i] = i < all->partitions_n ? all->partition[i] : r.partition[i - all->partitions_n];
    all->partition = both;
    all->partitions_n += r.partitions_n;
}

static void report(struct cluster *c, struct sim_node *n, uint64_t id)
{
    struct report r = {0};
    struct arena a;
    arena_init(&a, 0);
    if (n->serving)
        broker_report(n->broker, node_time_ms(c, n), &a, &r);
    for (const struct sim_node *other = c->node; other < c->node + c->nodes; other++)
        if (other != n && other->serving && node_runs(c, other))
            add_report(c, other, &a, &r);
    for (size_t i = 0; i < r.partitions_n; i++) { /* the controller knows a former leader */
        struct report_partition *p = &r.partition[i];
        const struct view_topic *t = view_topic_by_name(member_view(n->core), p->topic);
        p->has_stale_watermark |= t && p->partition < t->partitions_n &&
                                  t->partition[p->partition].leader_epoch != p->leader_epoch;
    }
    control_event(c, n, &(struct member_event){.kind = MEMBER_ON_REPORT, .id = id, .report = &r});
    arena_free(&a);
}

static void answer(struct cluster *c, struct sim_node *n, struct member_effect *e)
{
    struct ask *a = e->to, **at = &n->asks;
    while (*at != a)
        at = &(*at)->next;
    *at = a->next;
    a->request = e->request;
    a->result = e->result;
    e->request = NULL;
    e->result = NULL;
    if (c->hear_result)
        c->hear_result(c, a->request, a->result);
    if (a->kind == ASK_OPERATOR) { /* no node's to lose */
        client_operator_done(c, a->result);
        ask_free(a);
        return;
    }
    if (a->kind == ASK_SCHEMA || a->kind == ASK_UNHEARD) {
        if (a->kind == ASK_SCHEMA)
            schemas_hear(c, a->node, a->result);
        else if (a->result->code)
            cluster_trace(c, "a request fails: %s %s", a->result->reason,
                          a->result->violations.n ? a->result->violations.item[0].detail
                                                  : a->result->message);
        ask_free(a);
        return;
    }
    cluster_push(c, (struct item){.kind = ITEM_RESULT, .node = n->at, .life = n->life, .ask = a},
                 cluster_between(c, 50, 1500));
}

/* The data thread is another one: it may be busy. Views come in their order. */
static void send_view(struct cluster *c, struct sim_node *n, struct member_effect *e)
{
    int64_t at_us = c->now_us + cluster_between(c, 20, cluster_random(c, 10) ? 5000 : 150000);
    n->view_us = at_us > n->view_us ? at_us : n->view_us + 1;
    sim_gateway_view(c, n, e->view);
    cluster_push(c,
                 (struct item){.kind = ITEM_VIEW, .node = n->at, .life = n->life, .view = e->view},
                 n->view_us - c->now_us);
    e->view = NULL;
}

static void carry_here(struct cluster *c, struct sim_node *n, struct member_effect *e)
{
    switch (e->kind) {
    case MEMBER_DO_VIEW:
        if (n->serving)
            send_view(c, n, e);
        break;
    case MEMBER_DO_LEASE:
        if (n->serving)
            cluster_event(c, n,
                          &(struct event){.kind = EVENT_LEASE,
                                          .lease_until_ms =
                                              cluster_planted_lease() ? INT64_MAX : e->until_ms});
        break;
    case MEMBER_DO_ISOLATED:
        cluster_event(c, n, &(struct event){.kind = EVENT_ISOLATION, .id = e->yes});
        break;
    case MEMBER_DO_REPORT:
        report(c, n, e->id);
        break;
    case MEMBER_DO_KEEP_EPOCH:
        n->last_epoch = e->index;
        break;
    case MEMBER_DO_REGISTERED:
        begin_serving(c, n, e);
        break;
    case MEMBER_DO_EPOCH:
        cluster_event(c, n, &(struct event){.kind = EVENT_EPOCH, .id = e->index});
        break;
    case MEMBER_DO_END:
        cluster_violation(c, "node %d ends itself: %s", n->at + 1, bytes_cstr(&e->text));
        break;
    default:
        break; /* nothing of this world */
    }
}

static void carry_one(struct cluster *c, struct sim_node *n, struct member_effect *e)
{
    cluster_note(c, &e->kind, sizeof e->kind);
    switch (e->kind) {
    case MEMBER_DO_PROPOSE:
    case MEMBER_DO_ADD:
    case MEMBER_DO_REMOVE:
    case MEMBER_DO_TRANSFER:
    case MEMBER_DO_LEADER_LOST:
        raft_carry(c, n, e);
        break;
    case MEMBER_DO_SEND:
    case MEMBER_DO_CALL:
    case MEMBER_DO_RETURN:
        link_carry(c, n, e);
        break;
    case MEMBER_DO_ANSWER:
        answer(c, n, e);
        break;
    default:
        carry_here(c, n, e);
    }
}

/* In their order; what they lead to comes behind them. */
static void carry(struct cluster *c, struct sim_node *n)
{
    if (n->carrying)
        return;
    n->carrying = true;
    for (size_t i = 0; i < n->does.n; i++) {
        struct member_effect e = n->does.effect[i];
        struct member_effects done = {.effect = &e, .n = 1};
        n->does.effect[i] = (struct member_effect){.kind = e.kind};
        carry_one(c, n, &e);
        member_effects_clear(&done);
    }
    member_effects_clear(&n->does);
    n->carrying = false;
}

/* 31: the same entries make the same catalogue. */
static void compare(struct cluster *c, struct sim_node *n)
{
    struct catalogue *k = member_catalogue(n->core);
    uint64_t index = catalogue_applied_index(k);
    uint8_t digest[32];
    if (index == n->compared || member_is_applying(n->core))
        return;
    n->compared = index;
    catalogue_digest(k, digest);
    if (memcmp(c->digest[index - 1], digest, sizeof digest) != 0)
        cluster_violation(c, "node %d has another catalogue at index %llu", n->at + 1,
                          (unsigned long long)index);
}

/* 36: no lease lasts longer than the newest controller assumes. */
static void check_leases(struct cluster *c, const struct sim_node *stepped)
{
    const struct sim_node *at = c->leader >= 0 ? &c->node[c->leader] : NULL;
    const struct controller *k = at && at->core ? member_clockwork(at->core) : NULL;
    for (const struct sim_node *n = c->node; k && n < c->node + c->nodes; n++) {
        struct member_facts facts;
        if (!n->core || (n != stepped && at != stepped))
            continue;
        member_facts(n->core, &facts);
        int64_t held_ms = facts.lease_until_ms - node_boot_ms(c, n);
        int64_t assumed_ms = controller_lease_end_ms(k, n->at + 1) - node_boot_ms(c, at);
        if (held_ms > 0 && held_ms > assumed_ms)
            cluster_violation(c, "the lease of node %d lasts %lld ms, but node %d assumes %lld",
                              n->at + 1, (long long)held_ms, at->at + 1, (long long)assumed_ms);
    }
}

/* The keys of a data directory follow from its incarnation. */
static struct node_keys keys_of(uint64_t incarnation)
{
    struct node_keys keys = {0};
    be64_put(keys.link_key, incarnation);
    be64_put(keys.tls_sha256, incarnation);
    be64_put(keys.token[0].sha256, incarnation);
    return keys;
}

/* 312: a node's keys count exactly while its data directory is a member's. */
static void check_keys(struct cluster *c, const struct sim_node *n)
{
    const struct view *v = member_view(n->core);
    for (size_t i = 0; i < v->nodes_n && v->secrets.has_node_keys; i++) {
        const struct view_node *x = &v->node[i];
        struct node_keys own = keys_of(x->incarnation), other = keys_of(x->incarnation + 1);
        bool is_member = !view_node_is_gone(x) && !slice_eq_str(x->state, "joining");
        uint64_t holder = 0;
        bool has_token = x->incarnation != 0 && view_node_token(v, own.token[0].sha256, &holder);
        if (view_accepts_node(v, x->id, own.tls_sha256) != is_member ||
            view_accepts_node(v, x->id, other.tls_sha256) || has_token != is_member)
            cluster_violation(c, "node %d has the wrong keys of node %d", n->at + 1, x->id);
    }
}

static void after_step(struct cluster *c, struct sim_node *n)
{
    member_check_invariants(n->core);
    compare(c, n);
    check_leases(c, n);
    check_keys(c, n);
    if (member_is_busy(n->core) && !n->turns) {
        n->turns = true;
        cluster_push(c, (struct item){.kind = ITEM_TURN, .node = n->at, .life = n->life},
                     cluster_between(c, 1, 300));
    }
    carry(c, n);
}

void control_event(struct cluster *c, struct sim_node *n, const struct member_event *ev)
{
    struct member_now now;
    cluster_note(c, &ev->kind, sizeof ev->kind);
    look(c, n, &now);
    c->stepping = n->at;
    member_step(n->core, ev, &now, &n->does);
    after_step(c, n);
}

void control_restore(struct cluster *c, struct sim_node *n)
{
    struct member_now now;
    struct err err;
    look(c, n, &now);
    if (member_restore(n->core, bytes_slice(&n->image), &now, &n->does, &err))
        cluster_violation(c, "node %d cannot restore its snapshot: %s", n->at + 1, err.msg);
    after_step(c, n);
}

void control_turn(struct cluster *c, struct sim_node *n)
{
    n->turns = false;
    control_event(c, n, &(struct member_event){.kind = MEMBER_ON_TURN});
}

void control_tick(struct cluster *c, struct sim_node *n)
{
    illness_measure(c, n);
    control_event(c, n, &(struct member_event){.kind = MEMBER_ON_TICK});
    contact_check(c, n);
    cluster_push(c, (struct item){.kind = ITEM_CONTROL, .node = n->at, .life = n->life},
                 cluster_between(c, TICK_US * 9 / 10, TICK_US * 11 / 10));
}

/* ---- life ---- */

static struct view_node row_of(const struct sim_node *n)
{
    static const char *const admin_url[CLUSTER_NODES_MAX] = {
        "http://node.example:9192", "http://node.example:9193", "http://node.example:9194",
        "http://node.example:9195", "http://node.example:9196"};
    struct view_node row = {
        .id = n->at + 1,
        .kafka_host = SLICE_LIT("node.example"),
        .kafka_port = 9092 + n->at,
        .admin_url = slice_str(admin_url[n->at]),
        .raft_id = n->incarnation,
        .incarnation = n->incarnation,
        .peer_address = SLICE_LIT("node.example:9292"),
        .replica_host = SLICE_LIT("node.example"),
        .replica_port = 9392 + n->at,
    };
    be64_put(row.link_key, n->incarnation);
    return row;
}

/* The first voters have their rows from the start. */
static struct request *bootstrap(const struct cluster *c)
{
    struct request *r = request_new(REQUEST_BOOTSTRAP);
    struct view_node *voter = arena_zalloc(&r->arena, (size_t)c->nodes, sizeof *voter);
    for (int i = 0; i < c->nodes; i++)
        voter[i] = row_of(&c->node[i]);
    r->bootstrap.is_standby = c->site > 0;
    r->bootstrap.await_restore = c->awaits_restore;
    r->bootstrap.voter = voter;
    r->bootstrap.voters_n = (size_t)c->nodes;
    r->principal = SLICE_LIT("node");
    for (size_t i = 0; i < sizeof r->random; i++)
        r->random[i] = (uint8_t)(c->options.seed >> i % 8 * 8);
    r->bootstrap.ca_cert_pem = SLICE_LIT("cert");
    r->bootstrap.ca_key_pem = SLICE_LIT("key");
    return r;
}

void control_start(struct cluster *c, struct sim_node *n)
{
    struct member_config config = {.self = row_of(n),
                                   .last_epoch = n->last_epoch,
                                   .lost_unsynced = n->lost_unsynced,
                                   .linked = true,
                                   .has_tier_store = c->tiered || c->plain_store,
                                   .liveness_ms = LIVENESS_MS,
                                   .lease_ms = illness_lease_ms(n),
                                   .bootstrap = bootstrap(c)};
    int32_t known[CLUSTER_NODES_MAX];
    for (size_t i = 0; i < sizeof config.seed; i++)
        config.seed[i] = (uint8_t)cluster_random(c, 256);
    for (int i = 0; i < c->nodes; i++)
        known[i] = i + 1;
    n->keys = keys_of(n->incarnation);
    memcpy(n->keys.token[0].admin_sha256, sim_admin_caller()->credential.sha256, SECRETS_BYTES);
    config.self.keys = slice_of(&n->keys, sizeof n->keys);
    n->core = member_new(&config);
    member_set_known(n->core, known, (size_t)c->nodes);
    n->compared = 0;
    n->turns = false;
    memset(n->connected, 0, sizeof n->connected);
    raft_start(c, n);
    while (member_is_busy(n->core))
        control_event(c, n, &(struct member_event){.kind = MEMBER_ON_TURN});
    control_event(c, n,
                  &(struct member_event){.kind = MEMBER_ON_RECOVERED,
                                         .yes = store_was_clean(n->broker->store)});
    cluster_push(c, (struct item){.kind = ITEM_CONTROL, .node = n->at, .life = n->life}, 1000);
}

static struct result *unknown(void)
{
    struct result *r = MEM_NEW(struct result);
    r->code = ERR_UNAVAILABLE;
    snprintf(r->reason, sizeof r->reason, "outcome.unknown");
    return r;
}

void control_lost(struct cluster *c, struct sim_node *n)
{
    raft_lost(c, n);
    for (struct ask *a; (a = n->asks);) {
        n->asks = a->next;
        if (a->kind == ASK_OPERATOR || a->kind == ASK_SCHEMA)
            a->result = unknown();
        if (a->kind == ASK_OPERATOR)
            client_operator_done(c, a->result);
        else if (a->kind == ASK_SCHEMA)
            schemas_hear(c, a->node, a->result);
        ask_free(a);
    }
    if (n->core)
        member_free(n->core);
    n->core = NULL;
    member_effects_free(&n->does);
}

/* ---- requests ---- */

static void ask(struct cluster *c, struct sim_node *n, struct request *r, enum ask_kind kind,
                int joiner)
{
    struct ask *a = MEM_NEW(struct ask);
    *a = (struct ask){.next = n->asks, .kind = kind, .node = joiner};
    n->asks = a;
    control_event(c, n, &(struct member_event){.kind = MEMBER_ON_ASK, .request = r, .to = a});
}

void control_make_root(struct request *r)
{
    r->principal = SLICE_LIT("admin");
    r->caller = *sim_admin_caller();
}

void control_ask(struct cluster *c, struct sim_node *n, struct request *r, enum ask_kind kind)
{
    /* Under access control, the operators of the workloads have the admin token. */
    if (kind != ASK_BROKER && r->principal.n == 0 && !caller_has_entered(&r->caller) &&
        member_view(n->core)->access)
        control_make_root(r);
    ask(c, n, r, kind, -1);
}

void control_register(struct cluster *c, struct sim_node *n, struct request *r, int registrar)
{
    ask(c, n, r, ASK_SCHEMA, registrar);
}

void control_call(struct cluster *c, struct sim_node *n, struct request *r, int gateway_call)
{
    ask(c, n, r, ASK_GATEWAY, gateway_call);
}

void control_decide(struct cluster *c, struct sim_node *n, struct request *r, int admin_call)
{
    ask(c, n, r, ASK_ADMIN, admin_call);
}

/* ---- a data folder that was lost: the operator makes a token for its number, which it uses ----
 */

static void ask_join(struct cluster *c, struct sim_node *at, const struct sim_node *n,
                     enum request_kind kind)
{
    struct request *r = request_new(kind);
    r->principal = SLICE_LIT("join");
    struct slice token = arena_copy(&r->arena, slice_str(n->token));
    if (kind == REQUEST_JOIN_TOKEN) {
        r->join_token = (struct request_join_token){row_of(n).id, token, .lifetime_ms = 60000};
    } else {
        r->join = (struct request_join){row_of(n), token};
        r->join.node.role = SLICE_LIT("observer");
    }
    ask(c, at, r, ASK_JOIN, n->at);
}

static void make_token(struct cluster *c, struct sim_node *n)
{
    uint64_t secret[4];
    struct bytes text = {0};
    for (size_t i = 0; i < 4; i++)
        secret[i] = cluster_random(c, 0);
    base64url_add(&text, slice_of(secret, sizeof secret));
    snprintf(n->token, sizeof n->token, "t%llu.%.*s", (unsigned long long)cluster_random(c, 0),
             SLICE_FMT(bytes_slice(&text)));
    bytes_free(&text);
}

void control_join_all(struct cluster *c)
{
    for (int i = 0; i < c->nodes; i++) {
        struct sim_node *n = &c->node[i], *at = &c->node[cluster_random(c, (uint64_t)c->nodes)];
        if (!n->wiped || !node_runs(c, n) || c->now_us < n->joins_us || !at->core ||
            !node_runs(c, at) || member_controller(at->core) < 0)
            continue;
        n->joins_us = c->now_us + JOIN_US;
        make_token(c, n);
        n->tokens++;
        ask_join(c, at, n, REQUEST_JOIN_TOKEN);
    }
}

static void on_joined(struct cluster *c, struct sim_node *at, const struct ask *a)
{
    struct sim_node *n = &c->node[a->node];
    if (!n->wiped || !n->up)
        return;
    if (a->result->code != ERR_OK) {
        bool replaced = a->result->code == ERR_DENIED && n->tokens > 1;
        if (a->result->code != ERR_UNAVAILABLE && a->result->code != ERR_CONFLICT && !replaced)
            cluster_violation(c, "node %d cannot join: %s", n->at + 1, a->result->message);
        n->joins_us = c->now_us + 100000;
    } else if (a->request->kind == REQUEST_JOIN_TOKEN) {
        ask_join(c, at, n, REQUEST_NODE_JOIN);
    } else {
        cluster_trace(c, "node %d has joined again", n->at + 1);
        n->wiped = false;
        control_start(c, n);
    }
}

void control_result(struct cluster *c, struct sim_node *n, struct ask *a)
{
    if (a->kind == ASK_JOIN) {
        on_joined(c, n, a);
    } else if (a->kind == ASK_GATEWAY) {
        sim_gateway_result(c, n, a->node, a->result);
    } else if (a->kind == ASK_ADMIN) {
        sim_admin_result(a->node, a->result);
        a->result = NULL;
    } else if (n->serving) {
        struct result *r = a->result;
        a->result = NULL;
        cluster_event(c, n, &(struct event){.kind = EVENT_CATALOGUE, .result = r});
    }
}
