#include "broker/partitions/tier/call.h"
#include "broker/partitions/tier/damage.h"
#include "broker/partitions/tier/steps.h"

#include "base/log.h"

#include <inttypes.h>
#include <openssl/sha.h>
#include <stdio.h>

#define MARKER_TEXT "A Writ cluster recognizes its tier store by this file. Do not delete it.\n"

void tier_marker_name(const struct broker *b, uint64_t id, char out[TIER_NAME_MAX])
{
    tier_store_marker_name(b->view->cluster_id, id, out);
}

static void expect_marker_text(struct tier_op *op)
{
    op->size_bytes = sizeof MARKER_TEXT - 1;
    SHA256((const uint8_t *)MARKER_TEXT, op->size_bytes, op->digest);
}

struct tier_op *tier_marker_request(enum tier_op_kind kind, const char *name)
{
    struct tier_op *op = tier_op_new(kind, name);
    if (kind == TIER_OP_PUT)
        op->body = buf_from(MARKER_TEXT, sizeof MARKER_TEXT - 1);
    if (kind == TIER_OP_GET)
        expect_marker_text(op);
    return op;
}

/* ---- the probe: each kind of operation once, at each start ---- */

static struct tier_op *probe_request(const struct broker *b, enum tier_op_kind kind)
{
    char name[TIER_NAME_MAX];
    int n = snprintf(name, sizeof name, "%.*s/probe/", SLICE_FMT(b->view->cluster_id));
    if (kind != TIER_OP_LIST)
        (void)snprintf(name + n, sizeof name - (size_t)n, "node-%d", b->config.node_id);
    return tier_marker_request(kind, name);
}

static void probe_done(struct broker *b, struct tier_call *call, struct tier_op *op)
{
    static const enum tier_op_kind after[TIER_OP_KINDS] = {
        [TIER_OP_PUT] = TIER_OP_GET, [TIER_OP_GET] = TIER_OP_LIST, [TIER_OP_LIST] = TIER_OP_DELETE};
    struct tiering *all = b->partitions.tiering;
    if (op->kind == TIER_OP_DELETE)
        all->marker.is_probed = all->is_due = true;
    else
        tier_call_begin(b, call, probe_request(b, after[op->kind]));
}

/* A late deletion by this node's previous run may have removed the object. */
static void probe_failed(struct broker *b, struct tier_call *call, const struct tier_op *op)
{
    if (op->status == TIER_MISSING || op->status == TIER_DAMAGED)
        tier_call_cancel(b, call);
    b->partitions.tiering->marker.probe_ms = b->now_ms + TIER_RETRY_MOST_MS;
}

/* ---- the marker ---- */

static void marker_done(struct broker *b, struct tier_call *call, struct tier_op *op)
{
    struct tiering *all = b->partitions.tiering;
    struct tier_marker *m = &all->marker;
    all->is_due = true;
    if (op->kind == TIER_OP_DELETE || call->is_reading_back) {
        m->is_written = op->kind != TIER_OP_DELETE;
        all->has_ready |= m->is_written;
        return;
    }
    if (!m->is_found)
        log_event(LOG_INFO, "tier", "the store is ready", LOG_T("marker", op->name));
    m->is_found = true;
    m->found_ms = b->now_ms;
    m->is_missing = false;
    m->check_ms = b->now_ms + TIER_MARKER_MS;
}

static void marker_failed(struct broker *b, struct tier_call *call, const struct tier_op *op)
{
    struct tier_marker *m = &b->partitions.tiering->marker;
    (void)call;
    if (op->status != TIER_MISSING)
        return;
    m->is_found = false;
    m->is_missing = true;
    tier_damage_forget_since(b, m->found_ms); /* such as a mount that is gone */
}

uint64_t tier_marker_offer(const struct broker *b)
{
    const struct tier_marker *m = &b->partitions.tiering->marker;
    return m->is_written && !b->view->tier_store_id ? m->id : 0;
}

void tier_marker_step(struct broker *b)
{
    struct tier_marker *m = &b->partitions.tiering->marker;
    uint64_t id = b->view->tier_store_id;
    char name[TIER_NAME_MAX];
    if (b->view->cluster_id.n == 0)
        return;
    m->probe.done = probe_done;
    m->probe.failed = probe_failed;
    m->check.done = marker_done;
    m->check.failed = marker_failed;
    if (!m->is_probed && !tier_call_is_pending(&m->probe) && b->now_ms >= m->probe_ms)
        tier_call_begin(b, &m->probe, probe_request(b, TIER_OP_PUT));
    if (tier_call_is_pending(&m->check))
        return;
    if (id && b->now_ms >= m->check_ms) {
        tier_marker_name(b, id, name);
        tier_call_begin(b, &m->check, tier_op_new(TIER_OP_GET, name));
    } else if (id && m->is_written && m->id != id) { /* another node was first */
        tier_marker_name(b, m->id, name);
        tier_call_begin(b, &m->check, tier_op_new(TIER_OP_DELETE, name));
    } else if (!id && m->is_probed && !m->is_written) {
        m->id = broker_random(b) >> 1 | 1;
        tier_marker_name(b, m->id, name);
        struct tier_op *op = tier_marker_request(TIER_OP_PUT, name);
        expect_marker_text(op); /* so it is read back */
        tier_call_begin(b, &m->check, op);
    }
}
