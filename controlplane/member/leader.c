/* Controller discovery and heartbeats. The Raft leader becomes the controller once it has
 * applied all earlier commits, and then runs placement/controller.h. A node that follows Raft
 * learns the controller from Raft. Any other node sends heartbeats to each node in turn: a
 * non-controller responds with the controller's ID, but only the controller's own response is
 * trusted. Heartbeat responses carry leases. */
#include "decide/decide.h"
#include "member/internal.h"

#include "base/log.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "catalogue/erasure/erasure_progress.h"

enum {
    ADOPT_LOOK_MS = 1000,
    EXPIRE_AGAIN_MS = 10000,
    BEAT_MS = 100,      /* heartbeat interval */
    HINT_MS = 500,      /* forget m->hint if that node is silent this long */
    LOST_MS = 40,       /* time allowed to reconnect to the leader */
    SLOW_MS = 2000,     /* stall limit for a data thread or a disk */
    BALANCE_MS = 10000, /* interval between leader balance checks */
    MOVES_PER_NODE = 4,
    RESIGN_AGAIN_MS = 600,
    SUCCESSOR_SILENT_MS = 400,
};

struct leader {
    int64_t beat_ms, heard_ms; /* heard_ms: the controller's last response */
    int64_t lease_until_ms, clock_ahead_ms;
    int64_t longest_lease_ms; /* of any controller's setting */
    int64_t lost_ms;          /* when the controller's connection broke; 0: it did not */
    int32_t lost_node;
    int32_t told_node;                   /* controller as reported by another node; -1: none */
    int32_t last_node;                   /* last node probed while no controller is known */
    uint64_t term;                       /* highest term seen in a response */
    int32_t connected[MEMBER_NODES_MAX]; /* a connection that timed out still counts */
    size_t connected_n;
    int32_t known[2 * MEMBER_NODES_MAX];
    size_t known_n;
    bool adopting;    /* a SUBJECT_ADOPT request is pending */
    int64_t adopt_ms; /* when to check next whether one is due */
    bool expiring;    /* a REQUEST_EXPIRE is pending */
    int64_t expire_ms;
    bool raising; /* a REQUEST_LEVEL is pending */
    struct diagnoses diagnoses;
    int64_t diagnosed_ms;
    int64_t resign_ms; /* of the next attempt */
};

struct leader *leader_new(void)
{
    struct leader *l = MEM_NEW(struct leader);
    l->told_node = -1;
    return l;
}

/* ---- Finding the controller ---- */

void member_set_known(struct member *m, const int32_t *node, size_t n)
{
    struct leader *l = m->leader;
    l->known_n = n < 2 * MEMBER_NODES_MAX ? n : 2 * MEMBER_NODES_MAX;
    if (n)
        memcpy(l->known, node, l->known_n * sizeof *node);
}

/* Returns the next node to probe, in round-robin order; -1: none is known. */
static int32_t next_known(struct member *m)
{
    struct leader *l = m->leader;
    int32_t best = -1, least = -1, told = l->told_node, self = who_self(m);
    l->told_node = -1;
    if (told >= 0 && told != self && told != l->last_node)
        return l->last_node = told;
    for (size_t i = 0; i < l->known_n; i++) {
        int32_t id = l->known[i];
        if (id == self)
            continue;
        if (id > l->last_node && (best < 0 || id < best))
            best = id;
        if (least < 0 || id < least)
            least = id;
    }
    return l->last_node = best >= 0 ? best : least;
}

/* ---- Leases ---- */

static void take_answer(struct member *m, int32_t from, const struct heartbeat_answer *a)
{
    struct leader *l = m->leader;
    if (a->term < l->term)
        return; /* from a deposed controller */
    l->term = a->term;
    if (a->controller != from) {
        l->told_node = a->controller; /* probe it next; only its own claim is trusted */
        if (m->hint == from)
            m->hint = -1;
        return;
    }
    m->hint = from;
    l->heard_ms = m->now.boot_ms;
    if (a->has_diagnoses) {
        l->diagnoses = a->diagnoses;
        l->diagnosed_ms = m->now.boot_ms;
    }
    heartbeat_clock_ahead(a, m->now.boot_ms, m->now.wall_ms, &l->clock_ahead_ms);
    l->longest_lease_ms = max_i64(l->longest_lease_ms, a->lease_ms);
    int64_t lease_ms = a->lease_ms ? min_i64(a->lease_ms, m->config.lease_ms) : m->config.lease_ms;
    int64_t until_ms = a->granted ? lease_end_ms(a->sent_boot_ms, lease_ms) : 0;
    if (until_ms > l->lease_until_ms) {
        l->lease_until_ms = do_put(m, MEMBER_DO_LEASE)->until_ms = until_ms;
        contact_confirmed(m);
    }
    if (a->version > m->view->version)
        feed_pull(m);
}

void leader_answered(struct member *m, int32_t from, struct slice body)
{
    struct heartbeat_answer a;
    if (!heartbeat_answer_decode(body, &a))
        return;
    take_answer(m, from, &a);
    contact_answered(m, from, &a);
}

const struct diagnoses *member_diagnoses(const struct member *m)
{
    return &m->leader->diagnoses;
}

/* ---- Heartbeats ---- */

static void hear(struct member *m, const struct heartbeat *h, struct heartbeat_answer *a)
{
    controller_heard(m->controller, h, m->now.boot_ms, a);
    a->granted = a->granted && lease_may_be_granted(&m->now.raft, m->config.liveness_ms);
    a->wall_ms = m->now.time_ms;
    m->look_enforced = true;
}

static void fill(const struct member *m, struct heartbeat *h)
{
    *h = (struct heartbeat){
        .node_id = who_self(m),
        .incarnation = m->config.self.incarnation,
        .raft_id = m->config.self.raft_id,
        .broker_epoch = m->broker_epoch,
        .sent_boot_ms = m->now.boot_ms,
        .applied_version = m->view->version,
        .applied_index = m->digest_index,
        .enforced_version = lease_enforced(m),
        .ready = m->data_runs,
        .level = VIEW_LEVEL_LAST,
        .stopping = m->leaving,
        .leaderships = (uint32_t)view_load_of(m->view, who_self(m)).led,
    };
    memcpy(h->digest, m->digest, sizeof h->digest);
    if (!m->data_runs)
        return;
    h->data_age_ms = m->now.data_age_ms;
    h->disk_age_ms = m->now.disk_age_ms;
    h->full = m->now.full;
    h->has_vitals = true;
    int64_t heard_ms = m->leader->heard_ms;
    h->address = m->now.address;
    h->write_delay_ms = m->now.write_delay_ms;
    h->vitals = m->now.vitals;
    h->vitals.unanswered_ms =
        heard_ms && !m->controller ? (uint32_t)min_i64(m->now.boot_ms - heard_ms, UINT32_MAX) : 0;
}

static void send_heartbeat(struct member *m, int32_t to, const struct heartbeat *h)
{
    struct member_effect *e = do_put(m, MEMBER_DO_SEND);
    e->node = to;
    e->message = MEMBER_HEARTBEAT;
    heartbeat_encode(h, &e->body);
}

void leader_probe(struct member *m, int32_t node)
{
    struct heartbeat h;
    fill(m, &h);
    send_heartbeat(m, node, &h);
}

void leader_beat(struct member *m)
{
    int32_t to = member_controller(m), self = who_self(m);
    struct heartbeat h;
    fill(m, &h);
    m->leader->beat_ms = h.sent_boot_ms;
    contact_beat(m, &h);
    if (to == self) {
        struct heartbeat_answer a = {0};
        if (!m->controller)
            return;
        hear(m, &h, &a);
        take_answer(m, to, &a);
        return;
    }
    if (to < 0)
        to = next_known(m);
    if (to >= 0 && m->config.linked)
        send_heartbeat(m, to, &h);
}

void leader_heard(struct member *m, int32_t from, struct slice body)
{
    struct heartbeat h;
    struct heartbeat_answer a = {0};
    if (!heartbeat_decode(body, &h) || h.node_id != from)
        return;
    if (m->controller)
        hear(m, &h, &a);
    else
        a = (struct heartbeat_answer){.controller = member_controller(m),
                                      .term = m->now.raft.term,
                                      .version = m->view->version,
                                      .sent_boot_ms = h.sent_boot_ms};
    struct member_effect *e = do_put(m, MEMBER_DO_SEND);
    e->node = from;
    e->message = MEMBER_HEARTBEAT_ANSWER;
    heartbeat_answer_encode(&a, &e->body);
}

/* ---- Connections ---- */

static size_t find_connected(const struct leader *l, int32_t node)
{
    size_t i = 0;
    while (i < l->connected_n && l->connected[i] != node)
        i++;
    return i;
}

/* If the leader's connection broke and was not restored at once, assume that its process has
 * exited, so that the voters need not wait for the election timeout. */
static void look_at_lost(struct member *m)
{
    struct leader *l = m->leader;
    const struct member_raft *r = &m->now.raft;
    if (!l->lost_ms || m->now.boot_ms - l->lost_ms < LOST_MS)
        return;
    l->lost_ms = 0;
    if (r->belongs && r->leader_id && r->leader == l->lost_node &&
        find_connected(l, l->lost_node) == l->connected_n)
        do_put(m, MEMBER_DO_LEADER_LOST)->raft_id = r->leader_id;
}

void leader_peer(struct member *m, int32_t node, bool connected)
{
    struct leader *l = m->leader;
    size_t at = find_connected(l, node);
    if (connected && at == l->connected_n && at < MEMBER_NODES_MAX)
        l->connected[l->connected_n++] = node;
    else if (!connected && at < l->connected_n)
        l->connected[at] = l->connected[--l->connected_n];
    if (!connected && node == member_controller(m) && !(l->lost_ms && l->lost_node == node)) {
        l->lost_ms = m->now.boot_ms;
        l->lost_node = node;
    }
    if (connected)
        leader_beat(m);
    else if (m->controller)
        controller_lost(m->controller, node, m->now.boot_ms);
}

/* ---- The controller role ---- */

static void begin(struct member *m)
{
    uint64_t seed;
    who_random(m, &seed, sizeof seed);
    struct controller_config config = {.node_id = who_self(m),
                                       .term = m->now.raft.term,
                                       .liveness_ms = m->config.liveness_ms,
                                       .lease_ms = m->config.lease_ms,
                                       .former_lease_ms = m->leader->longest_lease_ms,
                                       .slow_ms = SLOW_MS,
                                       .balance_ms = BALANCE_MS,
                                       .moves_per_node = MOVES_PER_NODE,
                                       .replace_ms = m->config.replace_ms,
                                       .rebalance_ms = m->config.rebalance_ms,
                                       .seed = seed};
    m->controller = controller_new(&config, m->view, m->now.boot_ms);
    standby_leases_begin(m);
    controller_inherit(m->controller, &m->leader->diagnoses,
                       m->now.boot_ms - m->leader->diagnosed_ms);
    for (size_t i = 0; m->config.linked && i < m->view->nodes_n; i++) {
        int32_t id = m->view->node[i].id;
        if (id != who_self(m) && find_connected(m->leader, id) == m->leader->connected_n)
            controller_lost(m->controller, id, m->now.boot_ms);
    }
    leader_beat(m);
}

void leader_change(struct member *m)
{
    bool leads = m->now.raft.open && m->raft_state == MEMBER_READY && !m->stopping && m->running &&
                 catalogue_version(m->catalogue);
    if (leads == (m->controller != NULL))
        return;
    if (leads) {
        begin(m);
    } else {
        controller_free(m->controller);
        m->controller = NULL;
    }
}

/* The voter with the longest log among those that respond and are not slow, if possible one that is
 * not on probation; -1: none. */
static int32_t find_successor(const struct member *m)
{
    int32_t unfit[MEMBER_NODES_MAX];
    size_t unfit_n = controller_unfit(m->controller, unfit, MEMBER_NODES_MAX);
    const struct member_server *best[2] = {NULL, NULL}; /* by whether it is on probation */
    struct exclusions excluded;
    controller_exclusions(m->controller, &excluded);
    for (size_t i = 0; i < m->now.raft.servers_n; i++) {
        const struct member_server *s = &m->now.raft.server[i];
        const struct view_node *n = who_is(m, s->node);
        bool is_unfit = view_ids_have(unfit, (int32_t)unfit_n, s->node);
        bool is_merely_on_probation =
            exclusions_rank(&excluded, s->node) == FITNESS_FIT &&
            exclusions_leader_rank(&excluded, s->node) == FITNESS_RECOVERING;
        if (s->self || !s->votes || s->silent_ms < 0 || s->silent_ms > SUCCESSOR_SILENT_MS || !n ||
            n->fenced || (is_unfit && !is_merely_on_probation))
            continue;
        if (!best[is_unfit] || s->match_index > best[is_unfit]->match_index)
            best[is_unfit] = s;
    }
    const struct member_server *s = best[false] ? best[false] : best[true];
    return s ? s->node : -1;
}

/* A transfer needs no write on this node, so it also works if the disk hangs. Its result is
 * ignored: the attempt is repeated for as long as this node is ill and the controller. */
static void resign_if_ill(struct member *m)
{
    if (!m->controller || m->now.boot_ms < m->leader->resign_ms ||
        !controller_should_resign(m->controller))
        return;
    int32_t successor = find_successor(m);
    if (successor < 0)
        return;
    m->leader->resign_ms = m->now.boot_ms + RESIGN_AGAIN_MS;
    log_event(LOG_WARN, "main", "this node is slow and hands over the role of controller",
              LOG_I("successor", successor));
    struct member_effect *e = do_put(m, MEMBER_DO_TRANSFER);
    e->id = who_next_id(m);
    e->node = successor;
}

void leader_drive(struct member *m)
{
    struct request *r;
    while (m->controller && (r = controller_next(m->controller, m->now.boot_ms))) {
        r->principal = SLICE_LIT("controller");
        requests_own(m, r, ASK_CONTROLLER, m->now.raft.term);
    }
}

/* Passes a result to the controller, unless the request was made in an earlier term. */
void leader_asked(struct member *m, uint64_t number, const struct result *r)
{
    if (m->controller && number == m->now.raft.term)
        controller_asked(m->controller, r, m->now.boot_ms);
}

void leader_view(struct member *m)
{
    if (m->controller)
        controller_view(m->controller, m->view, m->now.boot_ms);
    if (!m->data_runs)
        leader_beat(m); /* otherwise sent once the data thread has switched */
}

/* ---- Adopting contracts into the schema registry ---- */

/* Gives contracts that release 0.1.0 stored their registry versions. Each
 * request adopts some of them, and only one request is pending at a time. */
static void adopt(struct member *m)
{
    struct leader *l = m->leader;
    if (l->adopting || !m->controller || member_is_applying(m) || m->now.boot_ms < l->adopt_ms)
        return;
    l->adopt_ms = m->now.boot_ms + ADOPT_LOOK_MS;
    if (!decide_subjects_due(m->catalogue))
        return;
    struct request *r = request_new(REQUEST_SUBJECT);
    r->principal = SLICE_LIT("controller");
    r->subject = arena_zalloc(&r->arena, 1, sizeof *r->subject);
    r->subject->change = SUBJECT_ADOPT;
    l->adopting = true;
    requests_own(m, r, ASK_ADOPT, 0);
}

void leader_adopted(struct member *m, const struct result *r)
{
    m->leader->adopting = false;
    if (r->code == ERR_OK)
        m->leader->adopt_ms = 0; /* there may be more */
    if (r->code == ERR_OK && m->controller && !member_is_applying(m) &&
        !decide_subjects_due(m->catalogue))
        log_event(LOG_INFO, "main", "the schemas of all contracts are in the schema registry",
                  LOG_I("subjects", view_subjects_n(m->view)));
}

/* ---- Expiry, and the end of erasures ---- */

static void expire(struct member *m)
{
    struct leader *l = m->leader;
    if (l->expiring || !m->controller || m->now.boot_ms < l->expire_ms)
        return;
    bool expires = !m->now.is_time_doubted && view_expires(m->view, m->now.time_ms);
    bool finishes =
        view_finished_erasure(m->view) || (!expires && view_erasures_need_archiving(m->view));
    if (!finishes && !expires)
        return;
    struct request *r = request_new(finishes ? REQUEST_ERASURE_FINISH : REQUEST_EXPIRE);
    r->principal = SLICE_LIT("controller");
    l->expiring = true;
    requests_own(m, r, ASK_EXPIRE, 0);
}

void leader_expired(struct member *m, const struct result *r)
{
    m->leader->expiring = false;
    if (r->code != ERR_OK || !r->changed)
        m->leader->expire_ms = m->now.boot_ms + EXPIRE_AGAIN_MS;
}

/* ---- The cluster's level ---- */

static void raise_level(struct member *m)
{
    int32_t behind;
    if (m->leader->raising || !m->controller || m->view->level >= VIEW_LEVEL_LAST ||
        m->view->level < VIEW_LEVEL_LIVE || m->view->nodes_n == 0 ||
        controller_below_level(m->controller, m->view->level + 1, &behind, 1))
        return;
    struct request *r = request_new(REQUEST_LEVEL);
    r->principal = SLICE_LIT("controller");
    m->leader->raising = true;
    requests_own(m, r, ASK_LEVEL, 0);
}

void leader_raised(struct member *m)
{
    m->leader->raising = false;
}

void leader_tick(struct member *m)
{
    struct leader *l = m->leader;
    adopt(m);
    expire(m);
    raise_level(m);
    resign_if_ill(m);
    look_at_lost(m);
    contact_tick(m, l->lease_until_ms);
    if (m->hint >= 0 && m->now.boot_ms - l->heard_ms > HINT_MS)
        m->hint = -1;
    if (m->now.boot_ms - l->beat_ms >= BEAT_MS)
        leader_beat(m);
}

void leader_facts(const struct member *m, struct member_facts *out)
{
    out->lease_until_ms = m->leader->lease_until_ms;
    out->clock_ahead_ms = m->leader->clock_ahead_ms;
}
