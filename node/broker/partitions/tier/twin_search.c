#include "broker/partitions/tier/call.h"
#include "broker/partitions/tier/steps.h"

#include "base/log.h"
#include "base/minmax.h"

#include <inttypes.h>
#include <stdio.h>

#define BEACONS "%.*s/probe/run-"
#define BEACON  "%d-%" PRIx64 /* the node and its run */

enum { TWIN_RETURNS = 2, DELETED_MAX_BYTES = 1 << 16 };

static int64_t beacon_period_ms(const struct tiering *all)
{
    return min_i64(TIER_BEACON_MS, max_i64(all->config.sweep_ms / 4, TIER_TICK_MS));
}

/* ---- this node's beacon ---- */

static void beacon_done(struct broker *b, struct tier_call *call, struct tier_op *op)
{
    struct tiering *all = b->partitions.tiering;
    (void)call;
    (void)op;
    all->twin_search.has_beacon = true;
    all->twin_search.beacon_ms = b->now_ms + beacon_period_ms(all);
}

static void beacon_failed(struct broker *b, struct tier_call *call, const struct tier_op *op)
{
    if (op->status != TIER_MISSING && op->status != TIER_DAMAGED)
        return;
    tier_call_cancel(b, call);
    b->partitions.tiering->twin_search.has_beacon = false;
}

static void beacon_step(struct broker *b, struct tier_twin_search *c)
{
    char name[TIER_NAME_MAX];
    if (tier_call_is_pending(&c->beacon) || (c->has_beacon && b->now_ms < c->beacon_ms))
        return;
    (void)snprintf(name, sizeof name, BEACONS BEACON, SLICE_FMT(b->view->cluster_id),
                   b->config.node_id, c->run);
    c->beacon.done = beacon_done;
    c->beacon.failed = beacon_failed;
    tier_call_begin(b, &c->beacon,
                    tier_marker_request(c->has_beacon ? TIER_OP_GET : TIER_OP_PUT, name));
}

/* ---- the others ---- */

/* Another node's beacons are left to it. If this one deleted them, that node could miss them. */
static bool is_to_be_tested(const struct broker *b, struct slice name)
{
    struct slice rest = name;
    char own[TIER_NAME_MAX];
    int32_t id = (int32_t)slice_take_int(&rest, INT32_MAX);
    const struct view_node *node = view_node_by_id(b->view, id);
    if (id != b->config.node_id)
        return !node || view_node_is_gone(node);
    (void)snprintf(own, sizeof own, BEACON, id, b->partitions.tiering->twin_search.run);
    return !slice_eq_str(name, own);
}

static bool was_deleted(const struct tier_twin_search *c, const char *name)
{
    const char *names = (const char *)c->deleted.p;
    for (size_t at = 0; at < c->deleted.n; at += strlen(names + at) + 1)
        if (strcmp(names + at, name) == 0)
            return true;
    return false;
}

static void removed(struct broker *b, struct tier_call *call, struct tier_op *op)
{
    struct tier_twin_search *c = OWNER_OF(call, struct tier_twin_search, removal);
    if (was_deleted(c, op->name))
        memcpy(c->returned, op->name, sizeof c->returned);
    if (c->deleting.n < DELETED_MAX_BYTES)
        bytes_add(&c->deleting, op->name, strlen(op->name) + 1);
    b->partitions.tiering->is_due = true;
}

/* A locked beacon tells nothing, and must not stop all other deletions. */
static void removal_failed(struct broker *b, struct tier_call *call, const struct tier_op *op)
{
    if (op->status == TIER_DENIED && call->failures >= TIER_OPTIONAL_FAILURES)
        tier_call_cancel(b, call);
}

static void beacon_remove(struct broker *b, struct tier_twin_search *c, struct slice name)
{
    char path[TIER_NAME_MAX];
    (void)snprintf(path, sizeof path, BEACONS "%.*s", SLICE_FMT(b->view->cluster_id),
                   SLICE_FMT(name));
    c->removal.done = removed;
    c->removal.failed = removal_failed;
    tier_call_begin(b, &c->removal, tier_op_new(TIER_OP_DELETE, path));
}

/* Of two twins, the copy finds the other one when it starts. It keeps that in mind, because the
 * original's objects are still needed while the original is stopped. */
static void conclude(struct broker *b, struct tier_twin_search *c)
{
    /* A deleted beacon is from an earlier run or from a twin. The next round shows which, because
     * only a running node writes it again. */
    bool is_open = c->returned[0] || (c->deleting.n > 0 && c->deleted.n == 0);
    c->returns = c->returned[0] ? c->returns + 1 : 0;
    if (c->returns == TWIN_RETURNS) {
        memcpy(c->twin, c->returned, sizeof c->twin);
        log_event(LOG_ERROR, "tier", "another cluster with this ID uses the store",
                  LOG_T("beacon", c->twin));
    }
    /* One return stops deletions. They resume after a round without doubt, unless a twin was found
     * before this node had ever been alone. */
    if (c->returns > 0) {
        c->is_alone = false;
    } else if (!is_open && (c->was_alone || !c->twin[0])) {
        c->is_alone = c->was_alone = true;
        c->twin[0] = 0;
    }
    bytes_free(&c->deleted);
    if (!is_open)
        bytes_free(&c->deleting);
    c->deleted = c->deleting;
    c->deleting = (struct bytes){0};
    c->returned[0] = 0;
    int64_t periods = is_open ? TIER_BEACON_RETURN_PERIODS : TIER_TWIN_SEARCH_PERIODS;
    c->next_ms = b->now_ms + periods * beacon_period_ms(b->partitions.tiering);
}

void tier_twin_search_step(struct broker *b)
{
    struct tier_twin_search *c = &b->partitions.tiering->twin_search;
    enum tier_result result = TIER_WAIT;
    char prefix[TIER_NAME_MAX];
    struct slice name;
    if (!tier_is_usable(b))
        return;
    if (!c->run)
        c->run = broker_random(b) | 1;
    beacon_step(b, c);
    if (!c->listing.prefix[0] && b->now_ms >= c->next_ms) {
        /* A listing's prefix is a directory. */
        (void)snprintf(prefix, sizeof prefix, "%.*s/probe/", SLICE_FMT(b->view->cluster_id));
        tier_listing_begin(b, &c->listing, prefix);
    }
    while (c->listing.prefix[0] && !tier_call_is_pending(&c->removal) &&
           (result = tier_listing_peek(b, &c->listing, &name)) == TIER_FOUND) {
        if (slice_take(&name, "run-") && is_to_be_tested(b, name))
            beacon_remove(b, c, name);
        tier_listing_pass(&c->listing);
    }
    if (result != TIER_NONE)
        return;
    tier_listing_end(b, &c->listing);
    conclude(b, c);
}

void tier_twin_search_free(struct broker *b)
{
    struct tier_twin_search *c = &b->partitions.tiering->twin_search;
    tier_call_cancel(b, &c->beacon);
    tier_call_cancel(b, &c->removal);
    tier_listing_end(b, &c->listing);
    bytes_free(&c->deleted);
    bytes_free(&c->deleting);
}
