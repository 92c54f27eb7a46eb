/* The first loop replies exactly once, also to a request that was abandoned. */
#include "events/client/delegate.h"

#include "base/mem.h"
#include "events/loop/shared.h"

struct delegated {
    _Atomic unsigned refs; /* of the reply, and of the task that abandons it */
    struct gateway *origin;
    const struct delegate_handler *handler;
    void *owner; /* NULL: abandoned. Only the origin uses it. */

    struct pool *pool;
    struct caller caller;
    int32_t node;
    enum pool_lane lane;
    struct bytes frame;
    struct attempt *attempt; /* only the first loop uses it */

    struct buf *response;
    char *failure;
    bool was_sent;
};

static void delegated_unref(struct delegated *d)
{
    if (--d->refs > 0)
        return;
    buf_unref(d->response);
    mem_free(d->failure);
    mem_free(d);
}

static void take_reply(void *arg)
{
    struct delegated *d = arg;
    gateway_expect(d->origin, -1);
    if (d->owner && d->response)
        d->handler->pool.response(d->owner, d->response);
    else if (d->owner && d->failure)
        d->handler->pool.failed(d->owner, d->failure, d->was_sent);
    else if (d->owner)
        d->handler->busy(d->owner);
    delegated_unref(d);
}

/* ---- On the first loop ---- */

static void post_reply(struct delegated *d)
{
    d->attempt = NULL;
    gateway_post(gateway_first_loop(d->origin), d->origin, take_reply, d);
}

static void reply_with_response(void *owner, struct buf *frame)
{
    struct delegated *d = owner;
    d->response = buf_ref(frame);
    post_reply(d);
}

static void reply_with_failure(void *owner, const char *why, bool was_sent)
{
    struct delegated *d = owner;
    d->failure = mem_strdup(why);
    d->was_sent = was_sent;
    post_reply(d);
}

static void send_delegated(void *arg)
{
    static const struct pool_handler handler = {reply_with_response, reply_with_failure};
    struct delegated *d = arg;
    /* This view may be newer than the one in which the node was chosen. */
    if (view_node_by_id(gateway_view(gateway_first_loop(d->origin)), d->node))
        d->attempt =
            pool_send(d->pool, &d->caller, d->node, d->lane, bytes_slice(&d->frame), &handler, d);
    bytes_free(&d->frame);
    if (!d->attempt)
        post_reply(d);
}

static void abandon_delegated(void *arg)
{
    struct delegated *d = arg;
    if (d->attempt) {
        (void)pool_abandon(d->attempt);
        post_reply(d);
    }
    delegated_unref(d);
}

/* ---- On the origin ---- */

struct delegated *delegate_send(struct gateway *g, struct pool *pool, const struct caller *caller,
                                int32_t node, enum pool_lane lane, struct slice frame,
                                const struct delegate_handler *handler, void *owner)
{
    struct delegated *d = MEM_NEW(struct delegated);
    *d = (struct delegated){.refs = 1,
                            .origin = g,
                            .handler = handler,
                            .owner = owner,
                            .pool = pool,
                            .caller = *caller,
                            .node = node,
                            .lane = lane};
    bytes_add_slice(&d->frame, frame);
    gateway_expect(g, 1);
    gateway_post(g, gateway_first_loop(g), send_delegated, d);
    return d;
}

void delegate_abandon(struct delegated *d)
{
    d->owner = NULL;
    d->refs++;
    gateway_post(d->origin, gateway_first_loop(d->origin), abandon_delegated, d);
}
