#include "events/client/pool.h"

#include "base/check.h"
#include "base/mem.h"
#include "events/loop/state.h"

struct attempt {
    STAILQ_ENTRY(attempt) next;
    struct channel *channel;
    const struct pool_handler *handler;
    void *owner; /* NULL: abandoned */
};

struct channel {
    struct pool *pool;
    TAILQ_ENTRY(channel) by_use;
    struct channel *same_key;
    struct bytes key;
    struct upstream *upstream; /* NULL: closed */
    int32_t node;
    enum pool_lane lane;
    bool exclusive, open;
    bool retired;          /* takes no further requests, and is closed after the last response */
    bool reserved;         /* it does not count against the node's limit */
    struct holder *holder; /* gateway_hold; NULL: it is reserved, or a webhook's */
    int64_t opened_ms;
    STAILQ_HEAD(, attempt) attempts;
    size_t waiting_n; /* attempts that are not abandoned */
    struct gateway_timer timer;
};

struct pool {
    struct gateway *gateway;
    struct map by_key;
    TAILQ_HEAD(, channel) by_use; /* least recently used first */
    size_t webhooks_n, channels_max;
    struct bytes key;
};

void gateway_caller_key(const struct caller *caller, struct bytes *out)
{
    bytes_add_u8(out, (uint8_t)caller->via);
    bytes_add(out, caller->credential.sha256, sizeof caller->credential.sha256);
    bytes_add_be64(out, caller->credential.rev);
    bytes_add_be64(out, (uint64_t)caller->credential.expires_ms);
    bytes_add_be16(out, (uint16_t)caller->groups.size_bytes);
    bytes_add_slice(out, issuer_groups_digests(&caller->groups));
    bytes_add(out, caller->principal, strlen(caller->principal) + 1);
    bytes_add(out, caller->token, strlen(caller->token) + 1);
    bytes_add_slice(out, access_host(slice_str(caller->address)));
    bytes_add_u8(out, 0);
}

static bool is_first_pool(const struct pool *p)
{
    return p->gateway == gateway_first_loop(p->gateway);
}

static void count_channel(const struct channel *c, int delta)
{
    const struct gateway *g = c->pool->gateway;
    if (c->lane == LANE_WEBHOOK)
        c->pool->webhooks_n += (size_t)delta;
    if (!c->open && c->node != g->config.node_id)
        g->shared->dials_n += (size_t)delta;
}

/* ---- Closing ---- */

static void unlist(struct channel *c)
{
    struct pool *p = c->pool;
    struct slice key = bytes_slice(&c->key);
    struct channel *first = map_get(&p->by_key, key), **at = &first;
    while (*at != c)
        at = &(*at)->same_key;
    *at = c->same_key;
    if (first)
        map_put(&p->by_key, key, first);
    else
        map_remove(&p->by_key, key);
    TAILQ_REMOVE(&p->by_use, c, by_use);
    count_channel(c, -1);
    if (c->lane == LANE_EXCLUSIVE)
        gateway_release(p->gateway, SHARED_EXCLUSIVE, c->holder);
    gateway_release(p->gateway, SHARED_CHANNELS, c->holder);
}

static void close_channel(struct channel *c, const char *why)
{
    ASSERT(c->upstream != NULL);
    unlist(c);
    gateway_timer_stop(c->pool->gateway, &c->timer);
    c->pool->gateway->io->upstream.close(c->upstream);
    c->upstream = NULL;
    for (struct attempt *a; (a = STAILQ_FIRST(&c->attempts));) {
        const struct pool_handler *handler = a->handler;
        void *owner = a->owner;
        STAILQ_REMOVE_HEAD(&c->attempts, next);
        mem_free(a);
        if (owner)
            handler->failed(owner, why, c->open);
    }
    bytes_free(&c->key);
    mem_free(c);
}

static void on_unused(void *arg)
{
    close_channel(arg, "the node is unreachable");
}

static void close_if_unused(struct channel *c)
{
    int64_t idle_ms =
        c->reserved || is_first_pool(c->pool) ? GATEWAY_UPSTREAM_IDLE_MS : GATEWAY_BORROWED_IDLE_MS;
    if (c->upstream && c->waiting_n == 0)
        gateway_timer_start(c->pool->gateway, &c->timer, c->retired ? 0 : idle_ms, on_unused, c);
}

bool pool_abandon(struct attempt *a)
{
    ASSERT(a->owner != NULL && a->channel->waiting_n > 0);
    struct channel *c = a->channel;
    a->owner = NULL;
    c->waiting_n--;
    c->retired = true; /* the missing response would delay all later ones */
    close_if_unused(c);
    return c->open || c->waiting_n > 0;
}

void pool_view_changed(struct pool *p)
{
    struct gateway *g = p->gateway;
    for (struct channel *c = TAILQ_FIRST(&p->by_use); c; c = TAILQ_NEXT(c, by_use)) {
        const struct view_node *n = view_node_by_id(g->view, c->node);
        if (c->node == g->config.node_id || (n && !n->fenced))
            continue;
        c->retired = true;
        gateway_timer_start(g, &c->timer, 0, on_unused, c);
    }
}

/* ---- Events of a connection ---- */

static void on_opened(void *arg)
{
    struct channel *c = arg;
    ASSERT(!c->open);
    c->open = true;
    c->pool->gateway->shared->dials_n -= c->node != c->pool->gateway->config.node_id;
}

static void on_frame(void *arg, struct buf *frame)
{
    struct channel *c = arg;
    ASSERT(c->open);
    struct attempt *a = STAILQ_FIRST(&c->attempts);
    if (!a) {
        close_channel(c, "the broker sent an unexpected response");
        return;
    }
    const struct pool_handler *handler = a->handler;
    void *owner = a->owner;
    STAILQ_REMOVE_HEAD(&c->attempts, next);
    mem_free(a);
    if (!owner)
        return;
    c->waiting_n--;
    close_if_unused(c);
    handler->response(owner, frame);
}

static void on_failed(void *arg, enum upstream_failure cause, const char *why)
{
    (void)cause;
    close_channel(arg, why);
}

/* ---- Finding a connection ---- */

/* A broker serves a login by an issuer's token for login-lifetime only. */
static bool is_too_old(const struct channel *c, const struct caller *caller)
{
    const struct gateway *g = c->pool->gateway;
    return caller->via == CALLER_OAUTH && g->config.login_lifetime_ms &&
           gateway_now_ms(g) - c->opened_ms > g->config.login_lifetime_ms / 2;
}

static struct channel *find(struct pool *p, const struct caller *caller)
{
    for (struct channel *c = map_get(&p->by_key, bytes_slice(&p->key)); c; c = c->same_key) {
        if (!c->retired && is_too_old(c, caller)) {
            c->retired = true;
            close_if_unused(c);
        }
        if (!c->retired && !(c->exclusive && c->waiting_n))
            return c;
    }
    return NULL;
}

/* `lanes` has a bit for each lane whose connections may be closed. */
static bool evict(struct pool *p, unsigned lanes)
{
    for (struct channel *c = TAILQ_FIRST(&p->by_use); c; c = TAILQ_NEXT(c, by_use)) {
        if (c->waiting_n == 0 && !c->reserved && (lanes & 1U << c->lane)) {
            close_channel(c, NULL);
            return true;
        }
    }
    return false;
}

/* Long polls may take half of the pool. An idle connection is closed before the reserve is used. */
static bool make_room(struct pool *p, const struct caller *caller, enum pool_lane lane)
{
    if (lane == LANE_WEBHOOK) /* those without a connection poll */
        return p->webhooks_n < p->channels_max * 3 / 4 || evict(p, 1U << lane);
    const struct gateway *g = p->gateway;
    if (lane == LANE_EXCLUSIVE && gateway_table_is_full(g, SHARED_EXCLUSIVE)) {
        if (evict(p, 1U << lane))
            return true;
        if (!gateway_may_hold(g, SHARED_EXCLUSIVE, caller))
            return false;
    }
    return !gateway_table_is_full(g, SHARED_CHANNELS) || evict(p, ~(1U << LANE_WEBHOOK)) ||
           gateway_may_hold(g, SHARED_CHANNELS, caller);
}

/* A further loop cannot evict the connections of others, so it has those without which its readers
 * would starve in reserve. */
static bool has_reserve(const struct pool *p)
{
    if (is_first_pool(p))
        return false;
    unsigned n = 0;
    for (struct channel *c = map_get(&p->by_key, bytes_slice(&p->key)); c; c = c->same_key)
        n += c->reserved && !c->retired;
    return n < GATEWAY_LOOP_POLLS;
}

static struct channel *open_channel(struct pool *p, const struct caller *caller, int32_t node,
                                    enum pool_lane lane)
{
    static const struct upstream_handler handler = {
        .opened = on_opened, .frame = on_frame, .failed = on_failed};
    bool remote = node != p->gateway->config.node_id;
    bool reserved = has_reserve(p);
    if ((remote && p->gateway->shared->dials_n >= GATEWAY_DIALS_MAX) ||
        (!reserved && !make_room(p, caller, lane)))
        return NULL;
    struct channel *c = MEM_NEW(struct channel);
    c->pool = p;
    c->node = node;
    c->lane = lane;
    c->reserved = reserved;
    c->exclusive = lane == LANE_EXCLUSIVE || lane == LANE_WEBHOOK;
    c->opened_ms = gateway_now_ms(p->gateway);
    STAILQ_INIT(&c->attempts);
    bytes_add_slice(&c->key, bytes_slice(&p->key));
    c->same_key = map_put(&p->by_key, bytes_slice(&c->key), c);
    c->upstream = p->gateway->io->upstream.open(p->gateway, node, caller, &handler, c);
    TAILQ_INSERT_TAIL(&p->by_use, c, by_use);
    count_channel(c, 1);
    if (!reserved && lane != LANE_WEBHOOK)
        c->holder = gateway_hold(p->gateway, SHARED_CHANNELS, caller);
    if (!reserved && lane == LANE_EXCLUSIVE)
        (void)gateway_hold(p->gateway, SHARED_EXCLUSIVE, caller);
    return c;
}

struct attempt *pool_send(struct pool *p, const struct caller *caller, int32_t node,
                          enum pool_lane lane, struct slice frame,
                          const struct pool_handler *handler, void *owner)
{
    ASSERT(owner != NULL);
    bytes_clear(&p->key);
    gateway_caller_key(caller, &p->key);
    bytes_add_be32(&p->key, (uint32_t)node);
    bytes_add_u8(&p->key, (uint8_t)lane);
    struct channel *c = find(p, caller);
    if (!c)
        c = open_channel(p, caller, node, lane);
    if (!c)
        return NULL;
    struct attempt *a = MEM_NEW(struct attempt);
    *a = (struct attempt){.channel = c, .handler = handler, .owner = owner};
    STAILQ_INSERT_TAIL(&c->attempts, a, next);
    c->waiting_n++;
    gateway_timer_stop(p->gateway, &c->timer);
    TAILQ_REMOVE(&p->by_use, c, by_use);
    TAILQ_INSERT_TAIL(&p->by_use, c, by_use);
    p->gateway->io->upstream.send(c->upstream, frame);
    return a;
}

struct pool *pool_new(struct gateway *g)
{
    struct pool *p = MEM_NEW(struct pool);
    p->gateway = g;
    p->channels_max = gateway_table_limit(g, SHARED_CHANNELS);
    map_init(&p->by_key, g->seed);
    TAILQ_INIT(&p->by_use);
    return p;
}

void pool_free(struct pool *p)
{
    for (struct channel *c = TAILQ_FIRST(&p->by_use), *next; c; c = next) {
        next = TAILQ_NEXT(c, by_use);
        if (c->waiting_n == 0)
            close_channel(c, NULL);
    }
    map_free(&p->by_key);
    bytes_free(&p->key);
    mem_free(p);
}
