/* Node registration, from log recovery to serving, and graceful shutdown.
 *
 *   find the controller -> get the catalogue -> register -> start the data thread -> unfenced
 *
 * Startup has no timeout: a node waits for its cluster indefinitely. */
#include "member/internal.h"

#include "base/log.h"
#include "base/mem.h"

enum {
    PAUSE_MS = 200,
    NOBODY_MS = 2000, /* wait for a controller to move leaderships away */
};

struct registration {
    bool recovered, clean; /* state of the log */
    bool lost_unsynced;    /* and the catalogue has not recorded that yet */
    bool asking, there, told, serving;
    int64_t again_ms;
    uint64_t version, last_epoch; /* last_epoch: as stored in the data directory */

    bool handing, left;
    uint64_t transfer; /* ID of the Raft leadership transfer; 0: none */
    int64_t leave_began_ms, leave_until_ms;
};

struct registration *register_new(const struct member_config *config)
{
    struct registration *r = MEM_NEW(struct registration);
    r->last_epoch = config->last_epoch;
    r->lost_unsynced = config->lost_unsynced;
    return r;
}

void register_facts(const struct member *m, struct member_facts *out)
{
    const struct registration *r = m->registration;
    out->recovered = r->recovered;
    out->registered = r->there;
    out->serving = r->serving;
}

/* ---- Registration ---- */

static bool votes(const struct member *m)
{
    for (size_t i = 0; i < m->now.raft.servers_n; i++)
        if (m->now.raft.server[i].self)
            return m->now.raft.server[i].votes;
    return false;
}

static struct request *make_request(const struct member *m)
{
    const struct registration *g = m->registration;
    const struct view_node *own = who_is(m, who_self(m));
    struct request *r = request_new(REQUEST_NODE_REGISTER);
    r->principal = SLICE_LIT("node");
    r->registration.clean = g->clean;
    r->registration.lost_unsynced = g->lost_unsynced;
    r->registration.node = m->config.self;
    r->registration.node.listeners = arena_copy(&r->arena, m->config.self.listeners);
    r->registration.node.role =
        votes(m) ? SLICE_LIT("voter") : SLICE_LIT(""); /* "": keep the catalogue's role */
    r->registration.node.state = SLICE_LIT("active");
    r->registration.node.broker_epoch = g->last_epoch;
    r->registration.node.served_epoch = own ? own->served_epoch : 0;
    return r;
}

/* Persists the epoch before the node serves, so that the catalogue never shows it serving in an
 * epoch that its data directory does not record. */
static void keep_epoch(struct member *m, uint64_t epoch)
{
    struct registration *g = m->registration;
    const struct view_node *own = who_is(m, who_self(m));
    /* A single node serves immediately, so its served_epoch may already be this epoch. */
    if (own && own->served_epoch != epoch && view_node_served_after(own, g->last_epoch))
        log_event(LOG_WARN, "main", "this data folder is older than what the node did last",
                  LOG_I("epoch", g->last_epoch), LOG_I("served", own->served_epoch),
                  LOG_T("so", "it stays out of the in-sync replicas until it has caught up"));
    do_put(m, MEMBER_DO_KEEP_EPOCH)->index = epoch;
    g->last_epoch = epoch;
}

static bool is_other_folder(const struct result *r)
{
    return !strcmp(r->reason, "node.other-folder") || !strcmp(r->reason, "node.unknown");
}

void register_answered(struct member *m, const struct result *r)
{
    struct registration *g = m->registration;
    g->asking = false;
    g->again_ms = m->now.boot_ms + PAUSE_MS;
    if (m->stopping) {
        /* ignore the result during shutdown */
    } else if (r->code == ERR_OK) {
        keep_epoch(m, r->node.broker_epoch);
        g->there = true;
        g->lost_unsynced = false;
        m->broker_epoch = r->node.broker_epoch;
        g->version = r->version;
        if (g->told)
            do_put(m, MEMBER_DO_EPOCH)->index = m->broker_epoch;
        register_view(m);
    } else if (!strcmp(r->reason, "node.gone")) {
        who_end_former(m, true);
    } else if (is_other_folder(r)) {
        who_end(m, r->message,
                "to start this node with an empty directory, create a join token for its id (writ "
                "node replace) and use --join");
    } else if (r->code != ERR_UNAVAILABLE && strcmp(r->reason, "node.behind") != 0) {
        log_event(LOG_ERROR, "main", "the node cannot be registered", LOG_T("why", r->message),
                  LOG_T("reason", r->reason));
        g->again_ms += 10 * PAUSE_MS;
    }
}

static void look_whether_served(struct member *m)
{
    struct registration *g = m->registration;
    const struct view_node *own = who_is(m, who_self(m));
    if (!m->data_runs || g->serving || !own || own->fenced || own->broker_epoch != m->broker_epoch)
        return;
    g->serving = true;
    do_put(m, MEMBER_DO_SERVE);
}

/* A registration from an earlier incarnation, or one whose response was lost, may be decided
 * after ours if a controller stalled with it. Its broker epoch is then the current one, but no
 * process uses it in fetches or heartbeats, so register again. */
static void look_whether_overtaken(struct member *m)
{
    struct registration *g = m->registration;
    const struct view_node *own = who_is(m, who_self(m));
    if (!g->there || !own || own->broker_epoch <= m->broker_epoch)
        return;
    log_event(LOG_WARN, "main", "a late registration has overtaken this one: registering again",
              LOG_I("broker_epoch", m->broker_epoch), LOG_I("of_the_late_one", own->broker_epoch));
    g->there = false;
}

/* Stops the node if it was removed or replaced. Only views that include this registration count:
 * while catching up, the node passes through views of earlier holders of its ID. */
static void look_whether_former(struct member *m)
{
    const struct registration *g = m->registration;
    const struct view_node *own = view_node_by_id(m->view, who_self(m));
    if (!own || !g->there || m->view->version < g->version)
        return;
    if (view_node_is_gone(own) || own->incarnation != m->config.self.incarnation)
        who_end_former(m, view_node_is_gone(own));
}

/* The data thread starts with the first view that includes this registration and has been
 * migrated. A controller of this release migrates first, but one of release 0.7.0 does not. */
void register_view(struct member *m)
{
    struct registration *g = m->registration;
    look_whether_overtaken(m);
    if (g->there && !g->told && m->view->version >= g->version &&
        m->view->level >= VIEW_LEVEL_LIVE && who_is(m, who_self(m))) {
        struct member_effect *e = do_put(m, MEMBER_DO_REGISTERED);
        g->told = true;
        e->view = view_ref(m->view);
        e->index = m->broker_epoch;
    }
    look_whether_served(m);
    look_whether_former(m);
}

/* ---- Graceful shutdown ---- */

static bool others_can_lead(const struct member *m)
{
    for (size_t i = 0; i < m->view->nodes_n; i++) {
        const struct view_node *n = &m->view->node[i];
        if (n->id != who_self(m) && !n->fenced && !view_node_is_gone(n))
            return true;
    }
    return false;
}

/* Writes wait for every member of an ISR, so the node keeps following until it has been fenced.
 * Without a controller, only a leadership is worth waiting for. */
static bool is_needed(const struct member *m)
{
    bool may_be_fenced = member_controller(m) >= 0;
    for (size_t i = 0; i < m->view->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(m->view, i);
        for (int32_t k = 0; k < t->partitions_n; k++) {
            const struct view_partition *p = &t->partition[k];
            if (p->isr_n > 1 && (may_be_fenced ? view_ids_have(p->isr, p->isr_n, who_self(m))
                                               : p->leader == who_self(m)))
                return true;
        }
    }
    return false;
}

static void tell_left(struct member *m)
{
    if (!m->registration->left)
        do_put(m, MEMBER_DO_LEFT);
    m->registration->left = true;
}

bool register_changed(struct member *m, const struct member_event *ev)
{
    struct registration *g = m->registration;
    if (!g->transfer || ev->id != g->transfer)
        return false;
    g->transfer = 0;
    if (m->stopping)
        return true;
    if (ev->outcome == MEMBER_NOT_APPLIED)
        log_event(LOG_WARN, "main", "leadership of Raft stays", LOG_T("why", ev->why));
    tell_left(m);
    return true;
}

static void leave_tick(struct member *m)
{
    struct registration *g = m->registration;
    int64_t now_ms = m->now.boot_ms;
    if (g->left || !m->leaving)
        return;
    bool alone = member_controller(m) < 0 && now_ms >= g->leave_began_ms + NOBODY_MS;
    if (now_ms >= g->leave_until_ms || alone) {
        tell_left(m);
    } else if (!g->handing && (!is_needed(m) || !others_can_lead(m))) {
        g->handing = true;
        if (m->raft_state == MEMBER_READY && others_can_lead(m))
            g->transfer = do_put(m, MEMBER_DO_TRANSFER)->id = who_next_id(m);
        else
            tell_left(m);
    }
}

void register_leave(struct member *m, int64_t within_ms)
{
    struct registration *g = m->registration;
    m->leaving = true;
    g->leave_began_ms = m->now.boot_ms;
    g->leave_until_ms = g->leave_began_ms + within_ms;
    if (!g->serving) {
        tell_left(m);
        return;
    }
    leader_beat(m);
    leave_tick(m);
}

/* ---- Events ---- */

void register_tick(struct member *m)
{
    struct registration *g = m->registration;
    if (g->recovered && !g->there && !g->asking && !m->ended && !m->stopping &&
        m->now.boot_ms >= g->again_ms && member_controller(m) >= 0) {
        g->asking = true;
        requests_own(m, make_request(m), ASK_REGISTER, 0);
    }
    look_whether_served(m);
    leave_tick(m);
}

void register_recovered(struct member *m, bool clean)
{
    m->registration->recovered = true;
    m->registration->clean = clean;
    register_tick(m);
}
