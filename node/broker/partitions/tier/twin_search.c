/* Decides whether this node may delete from the store. The files are in CLUSTER/probe/:
 *
 *   run-NODE-DIRECTORY-RUN   The beacon of a node that holds the *lease* for its data directory.
 *                            It stays when the node stops. Only a later run of the same directory
 *                            in the same place (tier_config.run) may replace it.
 *   copy-NODE                The beacon of a node that has found the lease held by another.
 *   run-NODE-RUN             A beacon of release 0.7.0, which is no lease.
 *
 * Each round lists these files, and deletes the beacons that seem to be left over. One that returns
 * belongs to a running twin. Only an operator ends another's lease, by emptying the directory. */
#include "broker/partitions/tier/call.h"
#include "broker/partitions/tier/steps.h"

#include "base/log.h"
#include "base/minmax.h"

#include <inttypes.h>
#include <stdio.h>

#define BEACONS "%.*s/probe/"
#define LEASES  "run-%d-%" PRIx64 "-" /* of a node and its data directory */

enum { TWIN_RETURNS = 2, NAMES_MAX_BYTES = 1 << 16 };

static int64_t beacon_period_ms(const struct tiering *all)
{
    return min_i64(TIER_BEACON_MS, max_i64(all->config.sweep_ms / 4, TIER_TICK_MS));
}

static struct tier_op *beacon_request(const struct broker *b, enum tier_op_kind kind,
                                      const char *name)
{
    char path[TIER_NAME_MAX];
    (void)snprintf(path, sizeof path, BEACONS "%s", SLICE_FMT(b->view->cluster_id), name);
    return tier_marker_request(kind, path);
}

/* ---- this node's beacon ---- */

static void lease_name(const struct broker *b, uint64_t run, char out[TIER_NAME_MAX])
{
    (void)snprintf(out, TIER_NAME_MAX, LEASES "%" PRIx64, b->config.node_id,
                   b->partitions.tiering->config.directory, run);
}

/* "": the node keeps no beacon. */
static void beacon_choose(struct broker *b, struct tier_twin_search *c, const char *name)
{
    if (strcmp(c->own, name) == 0)
        return;
    tier_call_cancel(b, &c->beacon);
    c->has_beacon = false;
    (void)snprintf(c->own, sizeof c->own, "%s", name);
}

static void lease_take(struct broker *b, struct tier_twin_search *c, uint64_t run)
{
    char name[TIER_NAME_MAX];
    lease_name(b, run, name);
    beacon_choose(b, c, name);
    c->holds_lease = true;
}

static void lease_take_once(struct broker *b, struct tier_twin_search *c)
{
    const struct tier_config *config = &b->partitions.tiering->config;
    if (!c->holds_lease)
        lease_take(b, c, config->runs_n > 0 ? config->run[config->runs_n - 1] : broker_random(b));
}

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
    if (!c->own[0] || tier_call_is_pending(&c->beacon) ||
        (c->has_beacon && b->now_ms < c->beacon_ms))
        return;
    c->beacon.done = beacon_done;
    c->beacon.failed = beacon_failed;
    tier_call_begin(b, &c->beacon,
                    beacon_request(b, c->has_beacon ? TIER_OP_GET : TIER_OP_PUT, c->own));
}

/* ---- the listing ---- */

static bool is_lease_of_this_directory(const struct broker *b, struct slice name)
{
    uint64_t directory = b->partitions.tiering->config.directory;
    char prefix[TIER_NAME_MAX];
    (void)snprintf(prefix, sizeof prefix, LEASES, b->config.node_id, directory);
    return directory != 0 && slice_take(&name, prefix);
}

static bool is_lease_of_a_known_run(const struct broker *b, struct slice name)
{
    const struct tier_config *config = &b->partitions.tiering->config;
    char known[TIER_NAME_MAX];
    for (size_t i = config->runs_n; i-- > 0;) {
        lease_name(b, config->run[i], known);
        if (slice_eq_str(name, known))
            return true;
    }
    return false;
}

static void names_add(struct bytes *names, struct slice name)
{
    if (names->n >= NAMES_MAX_BYTES)
        return;
    bytes_add_slice(names, name);
    bytes_add_u8(names, 0);
}

static void note_name(const struct broker *b, struct tier_twin_search *c, struct slice name)
{
    struct tier_beacon_round *r = &c->round;
    struct slice rest = name;
    bool is_copy = slice_take(&rest, "copy-");
    if ((!is_copy && !slice_take(&rest, "run-")) || slice_eq_str(name, c->own))
        return;
    if (is_lease_of_this_directory(b, name)) {
        if (!is_lease_of_a_known_run(b, name)) {
            r->has_foreign_lease = true;
            return;
        }
        r->has_own_lease = true;
    }

    /* Another node's beacons are left to it. If this one deleted them, that node could miss them.
     */
    int32_t id = (int32_t)slice_take_int(&rest, INT32_MAX);
    const struct view_node *node = view_node_by_id(b->view, id);
    if (id == b->config.node_id || !node || view_node_is_gone(node))
        names_add(&r->leftovers, name);
    else
        r->has_copy |= is_copy;
}

/* Returns true when the listing is complete. */
static bool list_beacons(struct broker *b, struct tier_twin_search *c)
{
    enum tier_result result;
    char prefix[TIER_NAME_MAX];
    struct slice name;
    if (!c->listing.prefix[0]) {
        (void)snprintf(prefix, sizeof prefix, BEACONS, SLICE_FMT(b->view->cluster_id));
        tier_listing_begin(b, &c->listing, prefix);
    }
    while ((result = tier_listing_peek(b, &c->listing, &name)) == TIER_FOUND) {
        note_name(b, c, name);
        tier_listing_pass(&c->listing);
    }
    if (result != TIER_NONE)
        return false;
    tier_listing_end(b, &c->listing);
    return true;
}

/* Acts on a complete listing. The own beacon is written before the earlier ones are deleted. */
static void decide_lease(struct broker *b, struct tier_twin_search *c)
{
    struct tier_beacon_round *r = &c->round;
    char name[TIER_NAME_MAX] = "";
    if (r->has_own_lease)
        lease_take_once(b, c);

    /* A node that was added to a copy finds no lease of its directory, so it follows the others. */
    r->is_excluded = r->has_foreign_lease || (r->has_copy && !c->holds_lease);
    if (r->is_excluded && !c->is_excluded)
        log_event(LOG_ERROR, "tier", "another copy of this cluster holds the store's lease");
    if (r->has_foreign_lease) {
        r->leftovers.n = 0; /* they may be the original's */
        (void)snprintf(name, sizeof name, "copy-%d", b->config.node_id);
    }
    if (!c->holds_lease)
        beacon_choose(b, c, name);
    if (r->is_excluded) {
        c->is_excluded = true;
        c->is_alone = false;
    }
}

/* ---- the leftovers ---- */

static bool names_have(const struct bytes *names, const char *name)
{
    const char *all = (const char *)names->p;
    for (size_t at = 0; at < names->n; at += strlen(all + at) + 1)
        if (strcmp(all + at, name) == 0)
            return true;
    return false;
}

static void removed(struct broker *b, struct tier_call *call, struct tier_op *op)
{
    struct tier_twin_search *c = OWNER_OF(call, struct tier_twin_search, removal);
    if (names_have(&c->deleted, op->name))
        memcpy(c->round.returned, op->name, sizeof c->round.returned);
    names_add(&c->round.deleted, slice_str(op->name));
    b->partitions.tiering->is_due = true;
}

/* A locked beacon tells nothing, and must not stop all other deletions. */
static void removal_failed(struct broker *b, struct tier_call *call, const struct tier_op *op)
{
    if (op->status == TIER_DENIED && call->failures >= TIER_OPTIONAL_FAILURES)
        tier_call_cancel(b, call);
}

/* Returns true when all are deleted. */
static bool remove_leftovers(struct broker *b, struct tier_twin_search *c)
{
    struct tier_beacon_round *r = &c->round;
    if (tier_call_is_pending(&c->removal))
        return false;
    if (r->at == r->leftovers.n)
        return true;
    const char *name = (const char *)r->leftovers.p + r->at;
    r->at += strlen(name) + 1;
    c->removal.done = removed;
    c->removal.failed = removal_failed;
    tier_call_begin(b, &c->removal, beacon_request(b, TIER_OP_DELETE, name));
    return false;
}

/* ---- the result ---- */

static void twin_found(struct broker *b, struct tier_twin_search *c)
{
    memcpy(c->twin, c->round.returned, sizeof c->twin);
    log_event(LOG_ERROR, "tier", "another cluster with this ID uses the store",
              LOG_T("beacon", c->twin));

    /* If an earlier run of this directory is still alive, this node is a copy that has the same
     * addresses. A lease that no data directory knows keeps it from deleting after a restart. */
    if (is_lease_of_a_known_run(b, slice_str(strrchr(c->twin, '/') + 1)))
        lease_take(b, c, broker_random(b));
}

static void round_free(struct tier_beacon_round *r)
{
    bytes_free(&r->leftovers);
    bytes_free(&r->deleted);
    *r = (struct tier_beacon_round){0};
}

/* Of two twins, the copy finds the other one when it starts. It keeps that in mind, because the
 * original's objects are still needed while the original is stopped. */
static void conclude(struct broker *b, struct tier_twin_search *c)
{
    struct tier_beacon_round *r = &c->round;
    /* A deleted beacon is from an earlier run or from a twin. The next round shows which, because
     * only a running node writes it again. The same is true of a lease that has been deleted. */
    bool is_open = r->returned[0] || (r->deleted.n > 0 && c->deleted.n == 0) || c->is_excluded;
    c->is_excluded = r->is_excluded;
    c->returns = r->returned[0] ? c->returns + 1 : 0;
    if (c->returns == TWIN_RETURNS)
        twin_found(b, c);
    /* One return stops deletions. They resume after a round without doubt, unless a twin was found
     * before this node had ever been alone. */
    if (c->returns > 0) {
        c->is_alone = false;
    } else if (!is_open && (c->was_alone || !c->twin[0])) {
        ASSERT(!r->is_excluded);
        lease_take_once(b, c);
        c->is_alone = c->was_alone = true;
        c->twin[0] = 0;
    }
    bytes_free(&c->deleted);
    if (is_open) {
        c->deleted = r->deleted;
        r->deleted = (struct bytes){0};
    }
    round_free(r);
    int64_t periods = is_open ? TIER_BEACON_RETURN_PERIODS : TIER_TWIN_SEARCH_PERIODS;
    c->next_ms = b->now_ms + periods * beacon_period_ms(b->partitions.tiering);
}

void tier_twin_search_step(struct broker *b)
{
    struct tier_twin_search *c = &b->partitions.tiering->twin_search;
    if (!tier_is_usable(b))
        return;
    if (b->now_ms >= c->next_ms && !c->round.is_listed && list_beacons(b, c)) {
        c->round.is_listed = true;
        decide_lease(b, c);
    }
    beacon_step(b, c);
    if (c->round.is_listed && remove_leftovers(b, c)) {
        conclude(b, c);
        beacon_step(b, c);
    }
}

void tier_twin_search_free(struct broker *b)
{
    struct tier_twin_search *c = &b->partitions.tiering->twin_search;
    tier_call_cancel(b, &c->beacon);
    tier_call_cancel(b, &c->removal);
    tier_listing_end(b, &c->listing);
    bytes_free(&c->deleted);
    round_free(&c->round);
}
