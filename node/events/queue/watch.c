#include "events/queue/watch.h"

#include "base/check.h"
#include "base/map.h"
#include "base/mem.h"
#include "catalogue/schemas/subjects.h"

enum {
    PEEK_WAIT_MS = 10000,
    POLL_MS = 2000, /* covers changes of leaders, and a pool without free connections */
    REST_MS = 10,   /* after a waiter was woken and found nothing */
};

/* A take of no records, which responds when there are some. */
struct peek {
    struct watch *watch;
    int32_t node;
    LIST_ENTRY(peek) link;
};

struct watch {
    struct gateway *gateway;
    struct bytes key; /* the topic's ID and the group */
    TAILQ_HEAD(, waiter) asleep;
    struct waiter *awake; /* NULL: none */
    LIST_HEAD(, peek) peeks;
    struct gateway_timer arm, poll;
};

static void *watches_open(struct gateway *g)
{
    struct map *m = MEM_NEW(struct map);
    map_init(m, gateway_seed(g));
    return m;
}

static void watches_close(void *state)
{
    map_free(state);
    mem_free(state);
}

static const struct gateway_service watches = {.open = watches_open, .close = watches_close};

int32_t *queue_leaders(const struct view_topic *t, size_t *n)
{
    int32_t *node = NULL;
    size_t cap = 0;
    *n = 0;
    for (int32_t i = 0; i < t->partitions_n; i++) {
        size_t k = 0;
        while (k < *n && node[k] != t->partition[i].leader)
            k++;
        if (k < *n || t->partition[i].leader < 0)
            continue;
        MEM_ROOM(node, *n, cap, 4);
        node[(*n)++] = t->partition[i].leader;
    }
    return node;
}

struct gateway_call *queue_call_leader(struct gateway *g, const struct view_topic *t,
                                       struct call_request call,
                                       struct wire_queue_take_request request, call_done *done,
                                       void *arg)
{
    request.partitions = mem_alloc((size_t)t->partitions_n * sizeof *request.partitions);
    request.partitions_n = 0;
    for (int32_t i = 0; i < t->partitions_n; i++)
        if (t->partition[i].leader == call.node)
            request.partitions[request.partitions_n++] = i;
    request.schemas_revision = view_schemas_revision(gateway_view(g), t);
    call.api_key = WIRE_QUEUE_TAKE;
    call.body = &request;
    struct gateway_call *started = gateway_call(g, &call, done, arg);
    mem_free(request.partitions);
    return started;
}

static void wake_first(struct watch *watch, int32_t node)
{
    ASSERT(watch->awake == NULL && !TAILQ_EMPTY(&watch->asleep));
    struct waiter *w = watch->awake = TAILQ_FIRST(&watch->asleep);
    TAILQ_REMOVE(&watch->asleep, w, link);
    w->is_asleep = false;
    w->wake(w, node);
}

static void on_arm(void *arg);

/* Arranges for the next waiter to be woken, or frees a watch that nobody needs. */
static void watch_continue(struct watch *watch, int64_t delay_ms)
{
    struct gateway *g = watch->gateway;
    if (watch->awake != NULL)
        return;
    if (!TAILQ_EMPTY(&watch->asleep)) {
        if (!gateway_timer_is_running(&watch->arm))
            gateway_timer_start(g, &watch->arm, delay_ms, on_arm, watch);
        return;
    }
    gateway_timer_stop(g, &watch->arm);
    gateway_timer_stop(g, &watch->poll);
    if (!LIST_EMPTY(&watch->peeks))
        return;
    (void)map_remove(gateway_service(g, &watches), bytes_slice(&watch->key));
    bytes_free(&watch->key);
    mem_free(watch);
}

/* A failure also wakes a waiter, whose own request then finds the reason. */
static void on_peeked(void *arg, const struct call_result *result)
{
    struct peek *peek = arg;
    struct watch *watch = peek->watch;
    int32_t node = peek->node;
    (void)result;
    LIST_REMOVE(peek, link);
    mem_free(peek);
    if (watch->awake == NULL && !TAILQ_EMPTY(&watch->asleep))
        wake_first(watch, node);
    else
        watch_continue(watch, 0);
}

static void on_poll(void *arg)
{
    struct watch *watch = arg;
    if (watch->awake == NULL && !TAILQ_EMPTY(&watch->asleep))
        wake_first(watch, -1);
}

static void peek_at(struct watch *watch, const struct view_topic *t, int32_t node)
{
    const struct waiter *w = TAILQ_FIRST(&watch->asleep);
    for (const struct peek *p = LIST_FIRST(&watch->peeks); p != NULL; p = LIST_NEXT(p, link))
        if (p->node == node)
            return;
    struct peek *peek = MEM_NEW(struct peek);
    struct wire_queue_take_request request = *w->request;
    *peek = (struct peek){.watch = watch, .node = node};
    LIST_INSERT_HEAD(&watch->peeks, peek, link);
    request.max_records = 0;
    request.max_wait_ms = PEEK_WAIT_MS;
    struct call_request call = {
        .caller = w->caller, .node = node, .timeout_ms = 2 * (int64_t)PEEK_WAIT_MS, .waits = true};
    (void)queue_call_leader(watch->gateway, t, call, request, on_peeked, peek);
}

static void on_arm(void *arg)
{
    struct watch *watch = arg;
    struct topic_id id;
    size_t nodes_n = 0;
    if (watch->awake != NULL || TAILQ_EMPTY(&watch->asleep))
        return;
    memcpy(id.bytes, watch->key.p, sizeof id.bytes);
    const struct view_topic *t = view_topic_by_id(gateway_view(watch->gateway), &id);
    int32_t *node = t != NULL ? queue_leaders(t, &nodes_n) : NULL;
    for (size_t i = 0; i < nodes_n; i++)
        peek_at(watch, t, node[i]);
    mem_free(node);
    if (!gateway_timer_is_running(&watch->poll))
        gateway_timer_start(watch->gateway, &watch->poll, POLL_MS, on_poll, watch);
}

static struct watch *watch_of(struct gateway *g, const struct wire_queue_take_request *request)
{
    struct map *all = gateway_service(g, &watches);
    struct bytes key = {0};
    bytes_add(&key, request->topic_id, sizeof request->topic_id);
    bytes_add_slice(&key, request->group_id);
    struct watch *watch = map_get(all, bytes_slice(&key));
    if (watch != NULL) {
        bytes_free(&key);
        return watch;
    }
    watch = MEM_NEW(struct watch);
    *watch = (struct watch){.gateway = g, .key = key};
    TAILQ_INIT(&watch->asleep);
    (void)map_put(all, bytes_slice(&key), watch);
    return watch;
}

void waiter_wait(struct gateway *g, struct waiter *w)
{
    ASSERT(!w->is_asleep);
    /* A watch without sleepers may be freed, so only a sleeping or a woken waiter refers to one. */
    struct watch *watch = w->watch = w->watch != NULL ? w->watch : watch_of(g, w->request);
    bool was_woken = watch->awake == w;
    w->is_asleep = true;
    if (was_woken) {
        watch->awake = NULL;
        TAILQ_INSERT_HEAD(&watch->asleep, w, link);
    } else {
        TAILQ_INSERT_TAIL(&watch->asleep, w, link);
    }
    watch_continue(watch, was_woken ? REST_MS : 0);
}

void waiter_leave(struct waiter *w)
{
    struct watch *watch = w->watch;
    if (watch == NULL)
        return;
    if (w->is_asleep)
        TAILQ_REMOVE(&watch->asleep, w, link);
    else
        watch->awake = NULL;
    w->watch = NULL;
    w->is_asleep = false;
    watch_continue(watch, 0);
}
