/* Who the other nodes are: peers of the link, by the bundle, the file of an earlier life, and then
 * the catalogue. */
#include "control/internal.h"

#include "base/log.h"
#include "base/mem.h"

#include <sodium.h>
#include <stdio.h>

enum {
    GONE_MS = 10000, /* a node that was removed may still hear of it */
    LONELY_MS = 3000,
};

enum {
    GONE_MAX = 8,
    WATCHED_NODES = 7, /* in a cluster of up to this size, all fast lanes are pinged often */
};

struct peering {
    struct cluster_peers peers; /* as last written */
    const struct view *view;    /* by which the link was last set */
    struct {
        int32_t node; /* 0: free */
        int64_t until_ms;
    } gone[GONE_MAX];  /* removed nodes that are still peers */
    int64_t lonely_ms; /* since when only nodes call that are not known here; 0: not so */
    bool told_lonely;
};

static bool is_voter(const struct view *v, int32_t id)
{
    const struct view_node *n = view_node_by_id(v, id);
    return !n || slice_eq_str(n->role, "voter");
}

/* Voters must know whether they reach a majority. Other pairs need not know anything of each other
 * until one sends something. */
static bool may_rest(const struct control *c, int32_t id)
{
    const struct view *v = c->peering->view;
    return v->nodes_n > WATCHED_NODES && !(is_voter(v, id) && is_voter(v, control_self(c)));
}

static void set_peer(struct control *c, int32_t id, const char *address, uint64_t incarnation,
                     const uint8_t key[LINK_KEY_BYTES])
{
    struct link_peer p = {
        .node_id = id, .address = address, .incarnation = incarnation, .may_rest = may_rest(c, id)};
    struct err err;
    memcpy(p.key, key, sizeof p.key);
    if (link_set_peer(c->link, &p, &err))
        log_event(LOG_ERROR, "main", "a node cannot be a peer", LOG_I("peer", id),
                  LOG_T("why", err.msg));
}

/* Whom the core may ask for the controller. */
static void tell_known(struct control *c)
{
    const struct link_bundle *b = c->config.bundle;
    const struct cluster_peers *peers = &c->peering->peers;
    int32_t node[CLUSTER_PEERS_MAX + LINK_VOTERS_MAX];
    size_t n = 0;
    for (size_t i = 0; i < peers->n; i++)
        node[n++] = peers->peer[i].node_id;
    for (size_t i = 0; i < b->voters_n; i++)
        node[n++] = b->voter[i].node_id;
    member_set_known(c->member, node, n);
}

/* Those of the first configuration, then those that the catalogue last had. */
void peers_open(struct control *c)
{
    const struct link_bundle *b = c->config.bundle;
    c->peering = MEM_NEW(struct peering);
    c->peering->peers = *c->config.peers;
    c->peering->view = view_ref(member_view(c->member));
    tell_known(c);
    if (!c->link)
        return;
    for (size_t i = 0; i < b->voters_n; i++) {
        const struct link_voter *v = &b->voter[i];
        bool newer = false;
        for (size_t k = 0; k < c->peering->peers.n; k++)
            newer |= c->peering->peers.peer[k].node_id == v->node_id;
        if (v->node_id != control_self(c) && !newer)
            set_peer(c, v->node_id, v->address, 0, v->link_public);
    }
    for (size_t k = 0; k < c->peering->peers.n; k++) {
        const struct cluster_peer *p = &c->peering->peers.peer[k];
        bool lost = sodium_is_zero(p->link_public, LINK_KEY_BYTES); /* by writ recover */
        if (p->node_id != control_self(c) && !lost)
            set_peer(c, p->node_id, p->address, p->incarnation, p->link_public);
        link_set_former(c->link, p->node_id, p->former, lost ? LINK_REMOVED : LINK_REPLACED);
    }
}

struct peers_task {
    struct cluster_peers peers;
    int dir_fd;
};

static void task_store_peers(void *arg)
{
    struct peers_task *t = arg;
    struct err err;
    if (peers_file_store(t->dir_fd, &t->peers, &err))
        log_event(LOG_WARN, "main", "the file of the peers cannot be written",
                  LOG_T("why", err.msg));
    mem_free(t);
}

/* The key that the number had before, as far as this node has seen it change hands. */
static const uint8_t *former_key(const struct control *c, const struct view *old,
                                 const struct view_node *n)
{
    static const uint8_t none[LINK_KEY_BYTES];
    for (size_t i = 0; i < c->peering->peers.n; i++)
        if (c->peering->peers.peer[i].node_id == n->id &&
            !memcmp(c->peering->peers.peer[i].link_public, n->link_key, LINK_KEY_BYTES))
            return c->peering->peers.peer[i].former;
    const struct view_node *was = view_node_by_id(old, n->id);
    return was && memcmp(was->link_key, n->link_key, LINK_KEY_BYTES) != 0 ? was->link_key : none;
}

/* This node too, so that the file may be given to one that knows nobody any more. */
static void store_peers(struct control *c, const struct view *old)
{
    struct cluster_peers *now = MEM_NEW(struct cluster_peers);
    for (size_t i = 0; i < c->peering->view->nodes_n && now->n < CLUSTER_PEERS_MAX; i++) {
        const struct view_node *n = &c->peering->view->node[i];
        if (view_node_is_gone(n) || !n->peer_address.n)
            continue;
        struct cluster_peer *p = &now->peer[now->n++];
        *p = (struct cluster_peer){
            .node_id = n->id, .incarnation = n->incarnation, .raft_id = n->raft_id};
        snprintf(p->address, sizeof p->address, "%.*s", SLICE_FMT(n->peer_address));
        memcpy(p->link_public, n->link_key, sizeof p->link_public);
        memcpy(p->former, former_key(c, old, n), sizeof p->former);
    }
    if (cluster_peers_same(now, &c->peering->peers)) {
        mem_free(now);
        return;
    }
    now->version = c->peering->view->version;
    c->peering->peers = *now;
    tell_known(c);
    struct peers_task *t = mem_alloc(sizeof *t);
    t->peers = *now;
    t->dir_fd = c->config.dir_fd;
    mem_free(now);
    if (!c->config.hooks.background(c->config.hooks.arg, task_store_peers, t))
        mem_free(t); /* the next change writes it */
}

/* After a start the catalogue is that of the last snapshot until Raft has brought the rest: nodes
 * that were replaced or came since are right in the file of the peers, and wrong there. */
static bool is_behind(const struct control *c)
{
    return c->peering->view->version < c->peering->peers.version;
}

bool peers_is_gone(const struct control *c, int32_t node)
{
    if (is_behind(c))
        return false;
    const struct view_node *n = view_node_by_id(c->peering->view, node);
    return n && view_node_is_gone(n);
}

/* The link says nothing of a connection that it ends itself. */
static void remove_peer(struct control *c, int32_t node)
{
    link_remove_peer(c->link, node);
    peer_releases_forget(c, node);
    control_step(c, &(struct member_event){.kind = MEMBER_ON_PEER, .node = node});
}

/* A node that has gone stays a peer for a while, so that it hears of it; what it sends is dropped
 * in on_message and on_call. */
static void take_leave(struct control *c, int32_t node)
{
    for (size_t i = 0; i < GONE_MAX; i++) {
        if (c->peering->gone[i].node)
            continue;
        c->peering->gone[i].node = node;
        c->peering->gone[i].until_ms = thread_boot_ms() + GONE_MS;
        return;
    }
    remove_peer(c, node);
}

/* All that this node knew may have been removed while it was away. It cannot tell that from a lie:
 * certificates of removed nodes are still valid. So a person decides. */
static void look_whether_lonely(struct control *c, int64_t now_ms)
{
    int32_t caller = link_unknown_caller(c->link);
    if (caller < 0 || member_controller(c->member) >= 0) {
        c->peering->lonely_ms = 0;
    } else if (!c->peering->lonely_ms) {
        c->peering->lonely_ms = now_ms;
    } else if (!c->peering->told_lonely && now_ms - c->peering->lonely_ms > LONELY_MS) {
        c->peering->told_lonely = true;
        log_event(LOG_WARN, "main", "only nodes that joined while this one was away call it",
                  LOG_I("peer", caller),
                  LOG_T("do",
                        "stop this node, copy " PEERS_FILE
                        " from that node's data directory into this one's and start it again"));
    }
}

void peers_tick(struct control *c, int64_t now_ms)
{
    if (!c->link)
        return;
    look_whether_lonely(c, now_ms);
    for (size_t i = 0; i < GONE_MAX; i++) {
        if (!c->peering->gone[i].node || now_ms < c->peering->gone[i].until_ms)
            continue;
        if (peers_is_gone(c, c->peering->gone[i].node)) /* and did not come back */
            remove_peer(c, c->peering->gone[i].node);
        c->peering->gone[i].node = 0;
    }
}

/* A join makes new keys, so what one view after the other shows to be out is out for good, however
 * far behind the newest this node is. The file of an earlier life does not count as a view: it may
 * be ahead of what is applied anew. */
static void tell_former(struct control *c, const struct view *old)
{
    for (size_t i = 0; i < c->peering->view->nodes_n; i++) {
        const struct view_node *n = &c->peering->view->node[i], *was = view_node_by_id(old, n->id);
        if (view_node_is_gone(n))
            link_set_former(c->link, n->id, n->link_key, LINK_REMOVED);
        else if (was && memcmp(was->link_key, n->link_key, sizeof n->link_key) != 0)
            link_set_former(c->link, n->id, was->link_key, LINK_REPLACED);
    }
}

static void set_all(struct control *c, const struct view *old)
{
    tell_former(c, old);
    if (is_behind(c))
        return;
    for (size_t i = 0; i < old->nodes_n; i++)
        if (!view_node_is_gone(&old->node[i]) && peers_is_gone(c, old->node[i].id))
            take_leave(c, old->node[i].id);
    for (size_t i = 0; i < c->peering->view->nodes_n; i++) {
        const struct view_node *n = &c->peering->view->node[i];
        char address[256];
        if (n->id == control_self(c) || view_node_is_gone(n) || !n->peer_address.n)
            continue;
        snprintf(address, sizeof address, "%.*s", SLICE_FMT(n->peer_address));
        set_peer(c, n->id, address, n->incarnation, n->link_key);
    }
    store_peers(c, old);
}

void peers_view(struct control *c, const struct view *now)
{
    const struct view *old = c->peering->view;
    c->peering->view = view_ref(now);
    if (c->link)
        set_all(c, old);
    view_unref(old);
}

void peers_free(struct control *c)
{
    if (!c->peering)
        return;
    view_unref(c->peering->view);
    mem_free(c->peering);
}
