/* Keeps this node apart from nodes of a release before VIEW_LEVEL_LIVE's.
 *
 * Rule: a peer counts only after one of its heartbeats has reported at least that level. Until
 * then it gets no entries of the catalogue, and its messages and calls are rejected. So a node
 * neither disturbs a running cluster of an older release nor follows it, and a migrated cluster
 * sends nothing to a node that would misread it.
 *
 * The link's handshake has no release, so a heartbeat is requested with an empty LINK_MOVED. */
#include "control/internal.h"

#include "base/check.h"
#include "base/log.h"
#include "base/mem.h"
#include "placement/heartbeat.h"

enum {
    PATIENCE_MS = 3000, /* after which a connected peer without a heartbeat is taken for older */
    ASK_OLDER_MS = 1000,
};

enum peer_release { RELEASE_UNKNOWN, RELEASE_OLDER, RELEASE_SUPPORTED };

struct peer_releases {
    size_t n;
    struct known_release {
        int32_t node;
        enum peer_release release;
        int64_t unknown_since_ms; /* while it is connected in both directions */
        int64_t asked_ms;
    } peer[LINK_PEERS_MAX];
};

void peer_releases_open(struct control *c)
{
    c->releases = MEM_NEW(struct peer_releases);
}

static struct known_release *find(const struct control *c, int32_t node)
{
    for (size_t i = 0; i < c->releases->n; i++)
        if (c->releases->peer[i].node == node)
            return &c->releases->peer[i];
    return NULL;
}

/* Only peers of the link come here, and peer_releases_forget follows their removal. */
static struct known_release *find_or_add(struct control *c, int32_t node)
{
    struct known_release *p = find(c, node);
    if (p)
        return p;
    ASSERT(c->releases->n < LINK_PEERS_MAX);
    p = &c->releases->peer[c->releases->n++];
    *p = (struct known_release){.node = node, .unknown_since_ms = thread_boot_ms()};
    return p;
}

void peer_releases_forget(struct control *c, int32_t node)
{
    struct known_release *p = find(c, node);
    if (p)
        *p = c->releases->peer[--c->releases->n];
}

bool peer_is_supported(const struct control *c, int32_t node)
{
    const struct known_release *p = find(c, node);
    return p && p->release == RELEASE_SUPPORTED;
}

int32_t peer_releases_older(const struct control *c)
{
    for (size_t i = 0; i < c->releases->n; i++) {
        const struct known_release *p = &c->releases->peer[i];
        if (p->release == RELEASE_OLDER && link_connected(c->link, p->node))
            return p->node;
    }
    return -1;
}

static void ask(struct control *c, struct known_release *p, int64_t now_ms)
{
    p->asked_ms = now_ms;
    link_send(c->link, p->node, LINK_FAST, LINK_MOVED, SLICE_NULL);
}

static void reject(struct known_release *p)
{
    if (p->release != RELEASE_OLDER)
        log_event(LOG_ERROR, "main", "a peer runs an unsupported release and is rejected",
                  LOG_I("peer", p->node), LOG_T("needs", level_release(VIEW_LEVEL_LIVE)),
                  LOG_T("do", "upgrade the cluster to that release first, or stop all nodes and "
                              "start them with this one"));
    p->release = RELEASE_OLDER;
}

void peer_releases_connected(struct control *c, int32_t node)
{
    struct known_release *p = find_or_add(c, node);
    if (p->release == RELEASE_SUPPORTED)
        return;
    p->release = RELEASE_UNKNOWN; /* it may have been upgraded */
    p->unknown_since_ms = thread_boot_ms();
    ask(c, p, p->unknown_since_ms);
}

void peer_releases_heard(struct control *c, int32_t node, struct slice heartbeat)
{
    struct known_release *p = find_or_add(c, node);
    if (heartbeat_level(heartbeat) >= VIEW_LEVEL_LIVE)
        p->release = RELEASE_SUPPORTED;
    else
        reject(p);
}

void peer_releases_tick(struct control *c, int64_t now_ms)
{
    for (size_t i = 0; i < c->releases->n && !c->stopping; i++) {
        struct known_release *p = &c->releases->peer[i];
        if (p->release == RELEASE_SUPPORTED)
            continue;
        if (!link_connected(c->link, p->node) || !link_hears(c->link, p->node))
            p->unknown_since_ms = now_ms;
        else if (now_ms - p->unknown_since_ms > PATIENCE_MS)
            reject(p); /* the earliest releases ignore the request */
        if (link_connected(c->link, p->node) &&
            (p->release == RELEASE_UNKNOWN || now_ms - p->asked_ms >= ASK_OLDER_MS))
            ask(c, p, now_ms);
    }
}
