/* The object store of --tier: its delays and faults, and what no node may do to it. */
#include "harness/tiered.h"
#include "harness/workload.h"

#include <stdio.h>

enum {
    LATE_MOST_US = 4000000,
    LATE_WITH_ERASURES_US = 900000, /* an erasure waits for a failed upload for at most sweep_ms */
    LATE_AFTER_FAULTS_US = 300000,
    HURT_ONE_IN = 40, /* ticks */
};

/* The request and its response are independent, so each can be lost or come last. */
struct bucket_request {
    struct tier_op *op; /* owned */
    int node;           /* -1: nobody waits for it */
    uint64_t life;
    bool damages, drops;
};

static void request_after(struct cluster *c, struct bucket_request request, int64_t delay_us,
                          void (*fire)(struct cluster *c, uint64_t id))
{
    struct bucket *s = &c->tiered->store;
    struct bucket_request *r = MEM_NEW(struct bucket_request);
    *r = request;
    idmap_put(&s->requests, ++s->last_id, r);
    cluster_after(c, delay_us, fire, s->last_id);
}

static struct bucket_request request_take(struct cluster *c, uint64_t id)
{
    struct bucket_request *r = idmap_remove(&c->tiered->store.requests, id), request = *r;
    mem_free(r);
    return request;
}

static void respond(struct cluster *c, uint64_t id)
{
    struct bucket_request r = request_take(c, id);
    struct sim_node *n = &c->node[r.node];
    if (!n->up || n->life != r.life) {
        tier_op_free(r.op);
    } else if (!node_runs(c, n)) {
        request_after(c, r, n->stalled_until_us - c->now_us + 1, respond);
    } else {
        tier_op_verify(r.op);
        c->tiered->store.failures += r.op->status != TIER_OK;
        cluster_note(c, &r.op->status, sizeof r.op->status);
        cluster_event(c, n, &(struct event){.kind = EVENT_TIER_DONE, .tier_op = r.op});
    }
}

static void check_request(struct cluster *c, const struct tier_op *op)
{
    const struct sim_object *o = sim_store_find(&c->tiered->store.objects, op->name);
    if (!o)
        return;
    if (o->is_foreign) /* 94 */
        cluster_violation(c, "a node sends %s for the foreign object %s",
                          tier_op_kind_name(op->kind), op->name);
    if (op->kind == TIER_OP_DELETE && o->is_needed) /* 89 */
        cluster_violation(c, "a file that the manifest needs is deleted: %s", op->name);
    if (op->kind == TIER_OP_PUT && !slice_eq(buf_bytes(o->body), buf_bytes(op->body)))
        cluster_violation(c, "an object is overwritten: %s", op->name);
}

static void execute(struct cluster *c, uint64_t id)
{
    struct bucket_request r = request_take(c, id);
    struct bucket *s = &c->tiered->store;
    check_request(c, r.op);
    if (r.op->kind == TIER_OP_PUT || r.op->kind == TIER_OP_DELETE)
        cluster_trace(c, "the store executes %s %.*s", tier_op_kind_name(r.op->kind), 140,
                      r.op->name);
    s->objects.page_names = cluster_random(c, 3) ? 100 : 1 + cluster_random(c, 20);
    s->objects.drops_puts = r.drops;
    sim_store_execute(&s->objects, r.op);
    if (r.damages && r.op->body && cluster_random(c, 8) == 0)
        r.op->body->n--;
    else if (r.damages && r.op->body)
        r.op->body->data[cluster_random(c, r.op->body->n)] ^= 0x10;
    if (r.node < 0)
        tier_op_free(r.op);
    else
        request_after(c, r, cluster_between(c, 100, 4000), respond);
}

bool bucket_is_deleting(const struct cluster *c, const char *name)
{
    const struct bucket *s = &c->tiered->store;
    for (uint64_t id = 1; id <= s->last_id; id++) {
        const struct bucket_request *r = idmap_get(&s->requests, id);
        if (r && r->op->kind == TIER_OP_DELETE && strcmp(r->op->name, name) == 0)
            return true;
    }
    return false;
}

/* The operation takes effect although it has failed. */
static void execute_anyway(struct cluster *c, const struct tier_op *op)
{
    int64_t most_us = c->faults_end_us + LATE_AFTER_FAULTS_US - c->now_us;
    int64_t limit_us = c->options.modes & MODE_BIT(erase) ? LATE_WITH_ERASURES_US : LATE_MOST_US;
    most_us = cluster_random(c, 2) ? 1000 : most_us < limit_us ? most_us : limit_us;
    if (op->kind != TIER_OP_PUT && op->kind != TIER_OP_DELETE)
        return;
    struct tier_op *copy = tier_op_new(op->kind, op->name);
    copy->body = op->body ? buf_ref(op->body) : NULL;
    c->tiered->store.late++;
    request_after(c, (struct bucket_request){.op = copy, .node = -1},
                  cluster_between(c, 0, most_us), execute);
}

static enum tier_status failure_of(struct cluster *c, enum store_fault fault,
                                   const struct tier_op *op)
{
    switch (fault) {
    case STORE_HANGS:
        return TIER_SLOW;
    case STORE_DOWN:
        return TIER_UNAVAILABLE;
    case STORE_FULL:
        return op->kind == TIER_OP_PUT ? TIER_FULL : TIER_OK;
    case STORE_DENIES:
        return op->kind == c->tiered->store.denied ? TIER_DENIED : TIER_OK;
    case STORE_DELETES_LATE:
        return op->kind == TIER_OP_DELETE && strstr(op->name, TIER_OBJECTS) ? TIER_SLOW : TIER_OK;
    case STORE_FLAKY:
        return cluster_random(c, 2) ? TIER_UNAVAILABLE : TIER_OK;
    default:
        return TIER_OK;
    }
}

void bucket_submit(struct cluster *c, const struct sim_node *n, struct tier_op *op)
{
    struct bucket *s = &c->tiered->store;
    struct bucket_request r = {op, n->at, n->life, false, false};
    bool is_hit = c->now_us < c->faults_end_us && (s->only_node < 0 || s->only_node == n->at);
    enum store_fault fault = is_hit ? s->fault : STORE_WELL;
    enum tier_status failure = failure_of(c, fault, op);
    cluster_note(c, op->name, strlen(op->name));
    s->operations++;
    if (failure == TIER_OK) {
        r.damages = fault == STORE_DAMAGES && op->kind == TIER_OP_GET && cluster_random(c, 4);
        r.drops = fault == STORE_DROPS && cluster_random(c, 2);
        request_after(c, r, cluster_between(c, 200, fault == STORE_SLOW ? 900000 : 8000), execute);
        return;
    }
    if (fault == STORE_FLAKY || (fault == STORE_HANGS && cluster_random(c, 2)))
        execute_anyway(c, op);
    if (fault == STORE_DELETES_LATE) {
        s->late++;
        request_after(c, (struct bucket_request){.op = tier_op_new(op->kind, op->name), .node = -1},
                      LATE_MOST_US, execute);
    }
    tier_op_fail(op, failure, "a simulated fault");
    request_after(c, r, cluster_between(c, 2000, fault == STORE_HANGS ? 4000000 : 20000), respond);
}

/* One of the two copies of a root or a page is damaged or lost. */
static void hurt_a_copy(struct cluster *c, struct bucket *s)
{
    const struct sim_store *all = &s->objects;
    for (size_t at = 1 + cluster_random(c, all->n + 1); at < all->n; at++) {
        struct sim_object *first = all->object[at - 1], *copy = all->object[at];
        struct slice rest = slice_str(copy->name);
        if (!copy->is_needed || !slice_take(&rest, first->name) ||
            !slice_eq_str(rest, TIER_COPY_SUFFIX) || first->is_lost || first->is_damaged ||
            copy->is_lost || copy->is_damaged)
            continue;
        struct sim_object *o = cluster_random(c, 4) ? first : copy;
        *(cluster_random(c, 2) ? &o->is_lost : &o->is_damaged) = true;
        cluster_trace(c, "the store %s %s", o->is_lost ? "loses" : "damages", o->name);
        s->hurt++;
        return;
    }
}

/* A second change of history may understate how many records it has kept. */
static bool histories_are_exact(const struct cluster *c)
{
    const struct view *v = catalogue_view(c->truth);
    bool is_exact = true;
    for (size_t i = 0; i < v->topics_n; i++)
        for (int32_t k = 0; k < view_topic_at(v, i)->partitions_n; k++)
            is_exact &= view_history(view_topic_at(v, i), k).n < 2;
    view_unref(v);
    return is_exact;
}

/* In a pair of sites, this takes the place of going back in time. It loses no record. */
void bucket_lose_roots(struct cluster *c)
{
    struct sim_store *all = &c->tiered->store.objects;
    if (!histories_are_exact(c))
        return;
    cluster_trace(c, "the store loses all roots");
    for (size_t at = 0; at < all->n; at++)
        all->object[at]->is_lost |= strstr(all->object[at]->name, "/" TIER_ROOTS) != NULL;
}

void bucket_faults_tick(struct cluster *c)
{
    static const char *const text[STORE_FAULTS] = {
        "is well",  "is slow",           "hangs",        "is down", "is full", "denies operations",
        "is flaky", "damages responses", "drops uploads"};
    struct bucket *s = &c->tiered->store;
    if (c->now_us >= c->faults_end_us)
        return;
    if (cluster_random(c, HURT_ONE_IN) == 0)
        hurt_a_copy(c, s);
    if (c->other && c->tiered->goes_back && cluster_random(c, 8 * (uint64_t)HURT_ONE_IN) == 0)
        bucket_lose_roots(c);
    if (c->now_us < s->until_us)
        return;
    s->fault = cluster_random(c, 2) ? STORE_WELL
                                    : (enum store_fault)cluster_between(c, 1, STORE_FAULTS - 1);
    s->denied = (enum tier_op_kind)cluster_random(c, TIER_OP_KINDS);
    s->only_node = cluster_random(c, 3) ? -1 : (int)cluster_random(c, (uint64_t)c->nodes);
    s->until_us =
        c->now_us + cluster_between(c, 100000, cluster_random(c, 20) ? 2000000 : 15000000);
    cluster_trace(c, "the store %s (node %d, or 0 for all)", text[s->fault], s->only_node + 1);
}

void bucket_add_foreign(struct cluster *c, const char *prefix, const char *name)
{
    char path[TIER_NAME_MAX];
    struct buf *body = buf_from("foreign", sizeof "foreign");
    (void)snprintf(path, sizeof path, "%s%s", prefix, name);
    sim_store_put(&c->tiered->store.objects, path, body)->is_foreign = true;
    buf_unref(body);
}

void bucket_close(struct cluster *c)
{
    struct bucket *s = &c->tiered->store;
    for (uint64_t id = 1; id <= s->last_id; id++)
        if (idmap_get(&s->requests, id))
            tier_op_free(request_take(c, id).op);
    idmap_free(&s->requests);
    sim_store_free(&s->objects);
}
