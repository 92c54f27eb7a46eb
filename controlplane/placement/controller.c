#include "base/log.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "placement/internal.h"

#include <stdio.h>
#include <string.h>

/* ---- time ---- */

/* The liveness timeout is long so that a stalled node keeps its leaderships. Waits that have
 * another purpose use this time instead, and grow only with the lease. */
static int64_t grace_of(const struct controller_config *config)
{
    int64_t quarter_ms = config->lease_ms / 4;
    return min_i64(config->liveness_ms, quarter_ms > GRACE_MS ? quarter_ms : GRACE_MS);
}

/* After a stall of its own (SIGSTOP, a busy machine), the controller finds every node silent,
 * because their heartbeats are still unread. It allows as much time again to read them. */
static void tick(struct controller *c, int64_t now_ms)
{
    int64_t stall_ms = now_ms - c->now_ms;
    if (stall_ms > min_i64(c->config.liveness_ms, GRACE_MS) / 2 + TICK_MS) {
        int64_t until_ms = now_ms + min_i64(stall_ms, c->config.liveness_ms);
        c->pause_until_ms = until_ms > c->pause_until_ms ? until_ms : c->pause_until_ms;
        c->resumed_ms = now_ms;
    }
    if (now_ms > c->now_ms)
        c->now_ms = now_ms;
}

static void note_delays(struct controller *c)
{
    int64_t lateness_ms[NODES_MAX], write_delay_ms = 0;
    size_t n = 0;
    if (c->now_ms < c->delays_ms)
        return;
    c->delays_ms = c->now_ms + TICK_MS;
    for (const struct member *m = c->member; m < c->member + c->members_n; m++) {
        if (m->fenced_ms >= 0)
            continue;
        lateness_ms[n++] = m->lateness_ms;
        write_delay_ms = max_i64(write_delay_ms, m->write_delay_ms);
    }
    c->lateness_ms = lateness_shared_ms(lateness_ms, n);
    if (c->moving > 0)
        move_pace_note_move(&c->pace, c->now_ms);
    move_pace_step(&c->pace, write_delay_ms, c->now_ms);
}

/* ---- members ---- */

static void take_members(struct controller *c)
{
    for (size_t i = 0; i < c->view->nodes_n && c->members_n < NODES_MAX; i++) {
        const struct view_node *n = &c->view->node[i];
        struct member *m = controller_member(c, n->id);
        if (!m) {
            m = &c->member[c->members_n++];
            *m = (struct member){
                .id = n->id, .heard_ms = -1, .fenced_ms = -1, .healthy_since_ms = c->now_ms};
        }
        if (n->fenced && m->fenced_ms < 0)
            diagnoses_note_fenced(c, m, n);
        else if (!n->fenced && m->fenced_ms >= 0)
            diagnoses_note_unfenced(c, m);
        if (!n->fenced || m->fenced_ms < 0)
            m->fenced_ms = n->fenced ? c->now_ms : -1;
        if (m->heard_ms >= 0 && m->broker_epoch != n->broker_epoch) {
            /* Registered anew: what was heard of its former life says nothing of this one. Its
             * lease runs on: the process of that life may still be there. */
            m->heard_ms = c->now_ms;
            m->broker_epoch = n->broker_epoch;
            m->lost_ms = m->lateness_ms = 0;
            m->enforced_version = m->applied_version = 0;
            m->ready = m->stopping = m->is_absent = false;
            /* The new process may be of the previous release. Only its heartbeat tells. */
            if (m->level > (uint32_t)c->view->level)
                m->level = (uint32_t)c->view->level;
            diagnoses_forget(c, m);
        }
        uint32_t left = n->draining ? (uint32_t)view_load_of(c->view, n->id).held : 0;
        m->drain_total = n->draining && m->drain_total > left ? m->drain_total : left;
    }
}

static void take_version(struct controller *c)
{
    if (c->seen_n && c->seen[c->seen_n - 1].version >= c->view->version)
        return;
    if (c->seen_n == VERSIONS_MAX) {
        /* Thin out: the older half keeps every second, which only makes demands older. */
        size_t n = 0;
        for (size_t i = 0; i < VERSIONS_MAX; i++)
            if (i >= VERSIONS_MAX / 2 || i % 2)
                c->seen[n++] = c->seen[i];
        c->seen_n = n;
    }
    c->seen[c->seen_n].version = c->view->version;
    c->seen[c->seen_n++].since_ms = c->now_ms;
}

/* What a node must enforce to be given a lease: the version that was there one grace period
 * ago. So a node that is stuck on an old view loses its lease, and nobody waits for it for ever. */
static uint64_t required_version(const struct controller *c)
{
    uint64_t version = 0;
    for (size_t i = 0; i < c->seen_n; i++)
        if (c->seen[i].since_ms + c->grace_ms <= c->now_ms)
            version = c->seen[i].version;
    return version;
}

/* Moves that ended make room for the next ones of a drain. */
static void take_moves(struct controller *c)
{
    int32_t moving = c->view->moving;
    if (moving > c->moving) {
        c->moving_total += moving - c->moving;
        move_pace_note_move(&c->pace, c->now_ms); /* it may end before the next heartbeat */
    }
    if (moving < c->moving && c->scan_ms > c->now_ms + DRAIN_SCAN_MS)
        c->scan_ms = c->now_ms + DRAIN_SCAN_MS;
    if (moving == 0)
        c->moving_total = 0;
    c->moving = moving;
}

/* ---- life ---- */

struct controller *controller_new(const struct controller_config *config, const struct view *view,
                                  int64_t now_ms)
{
    struct controller *c = MEM_NEW(struct controller);
    c->config = *config;
    if (c->config.liveness_ms <= 0)
        c->config.liveness_ms = 3000;
    if (c->config.lease_ms <= 0)
        c->config.lease_ms = 2000;
    if (c->config.slow_ms <= 0)
        c->config.slow_ms = 1000;
    if (c->config.moves_per_node <= 0)
        c->config.moves_per_node = 4;
    c->grace_ms = grace_of(&c->config);
    c->view = view_ref(view);
    c->start_ms = c->now_ms = c->pause_until_ms = c->resumed_ms = now_ms;
    c->scan_ms = now_ms + SCAN_MS;
    c->next_id = c->config.term << 20;
    take_members(c);
    take_version(c);
    take_moves(c);
    moves_open(c);
    return c;
}

void controller_free(struct controller *c)
{
    if (!c)
        return;
    moves_close(c);
    view_unref(c->view);
    mem_free(c);
}

void controller_view(struct controller *c, const struct view *view, int64_t now_ms)
{
    tick(c, now_ms);
    const struct view *old = c->view;
    c->view = view_ref(view);
    view_unref(old);
    take_members(c);
    take_version(c);
    take_moves(c);
}

/* ---- heartbeats ---- */

size_t controller_unfit(const struct controller *c, int32_t *out, size_t cap)
{
    size_t n = 0;
    for (size_t i = 0; i < c->members_n && n < cap; i++)
        if (probation_is_running(&c->member[i].probation))
            out[n++] = c->member[i].id;
    return n;
}

/* A node that has stopped may start again with its previous release, so its last report does not
 * allow the level to rise. */
static bool supports_level(const struct controller *c, const struct member *m,
                           enum view_level level)
{
    if (!m || m->heard_ms < 0 || m->level < (uint32_t)level)
        return false;
    return level <= c->view->level ||
           (!m->lost_ms && !m->stopping && c->now_ms - m->heard_ms <= c->config.liveness_ms);
}

size_t controller_below_level(const struct controller *c, enum view_level level, int32_t *out,
                              size_t cap)
{
    size_t n = 0;
    for (size_t i = 0; i < c->view->nodes_n && n < cap; i++) {
        const struct view_node *node = &c->view->node[i];
        const struct member *m = controller_member_of(c, node->id);
        if (!view_node_is_gone(node) && !supports_level(c, m, level))
            out[n++] = node->id;
    }
    return n;
}

/* Nodes that have come apart may count versions differently for ever, but not Raft's entries. */
static bool same_state(const struct member *m, const struct heartbeat *h)
{
    return m->applied_version == h->applied_version ||
           (h->applied_index && m->applied_index == h->applied_index);
}

static void note_digest(struct controller *c, struct member *m, const struct heartbeat *h)
{
    m->digest_differs = false;
    for (size_t i = 0; i < c->members_n; i++) {
        const struct member *other = &c->member[i];
        if (other == m || other->heard_ms < 0 || !same_state(other, h))
            continue;
        if (memcmp(other->digest, h->digest, sizeof h->digest) == 0)
            continue;
        m->digest_differs = true;
        log_event(LOG_ERROR, "placement", "two nodes hold different catalogues",
                  LOG_I("node", m->id), LOG_I("other", other->id),
                  LOG_I("version", h->applied_version), LOG_I("index", h->applied_index));
    }
}

void controller_heard(struct controller *c, const struct heartbeat *h, int64_t now_ms,
                      struct heartbeat_answer *out)
{
    const struct view_node *n = view_node_by_id(c->view, h->node_id);
    struct member *m = controller_member(c, h->node_id);
    tick(c, now_ms);
    *out = (struct heartbeat_answer){.controller = c->config.node_id,
                                     .term = c->config.term,
                                     .version = c->view->version,
                                     .sent_boot_ms = h->sent_boot_ms,
                                     .fenced = true};
    if (!n || !m || view_node_is_gone(n) || h->incarnation != n->incarnation)
        return; /* a stranger */
    if (h->broker_epoch != n->broker_epoch) {
        /* Another life: it is not what is waited for. A process that has not registered yet tells
         * that the one before it is gone. */
        if (h->broker_epoch == 0 && !m->lost_ms)
            m->lost_ms = now_ms;
        return;
    }
    m->whole = false;
    int64_t gap_ms = m->heard_ms < 0 ? INT64_MAX : now_ms - m->heard_ms;
    if (gap_ms > c->config.liveness_ms)
        m->healthy_since_ms = now_ms;
    if (m->heard_ms >= 0)
        m->lateness_ms = lateness_next_ms(m->lateness_ms, gap_ms, c->config.liveness_ms);
    m->write_delay_ms = h->write_delay_ms;
    m->is_known = true;
    m->heard_ms = now_ms;
    m->lost_ms = 0;
    m->is_absent = false;
    m->broker_epoch = h->broker_epoch;
    m->applied_version = h->applied_version;
    m->applied_index = h->applied_index;
    if (h->enforced_version > m->enforced_version)
        m->enforced_version = h->enforced_version;
    /* An older program would store what it does not understand, and serve it wrongly. */
    m->ready = h->ready && h->level >= (uint32_t)c->view->level;
    m->level = h->level;
    m->stopping = h->stopping;
    diagnoses_hear(c, m, h, gap_ms);
    note_delays(c);
    note_digest(c, m, h);
    memcpy(m->digest, h->digest, sizeof m->digest);
    out->fenced = n->fenced;
    out->has_diagnoses = h->has_vitals;
    out->lease_ms = (uint32_t)c->config.lease_ms;
    if (out->has_diagnoses)
        diagnoses_list(c, slice_eq_str(n->role, "voter"), &out->diagnoses);
    out->granted = m->ready && m->enforced_version >= required_version(c);
    if (out->granted)
        m->lease_until_ms = now_ms + c->config.lease_ms;
}

void controller_lost(struct controller *c, int32_t node, int64_t now_ms)
{
    struct member *m = controller_member(c, node);
    tick(c, now_ms);
    if (m && !m->lost_ms)
        m->lost_ms = now_ms;
}

void controller_absent(struct controller *c, int32_t node)
{
    struct member *m = controller_member(c, node);
    if (m && m->lost_ms)
        m->is_absent = true;
}

/* ---- what is enforced ---- */

/* Until then a lease that an earlier controller gave may run: that one goes on granting leases for
 * less than a grace period after it was replaced (member/lease.c), whatever its liveness timeout.
 */
static int64_t takeover_ms(const struct controller *c)
{
    return c->start_ms + max_i64(c->config.lease_ms, c->config.former_lease_ms) + 2 * c->grace_ms;
}

static int64_t lapses_ms(const struct controller *c, const struct member *m)
{
    return m->lease_until_ms > takeover_ms(c) ? m->lease_until_ms : takeover_ms(c);
}

int64_t controller_lease_end_ms(const struct controller *c, int32_t node)
{
    const struct member *m = controller_member_of(c, node);
    return m ? lapses_ms(c, m) : takeover_ms(c);
}

bool controller_enforced(const struct controller *c, uint64_t version, int64_t now_ms)
{
    for (size_t i = 0; i < c->view->nodes_n; i++) {
        const struct view_node *n = &c->view->node[i];
        const struct member *m = controller_member_of(c, n->id);
        if (view_node_is_awaited(n) || (view_node_is_gone(n) && (!m || now_ms > lapses_ms(c, m))))
            continue;
        if (!m || (m->enforced_version < version && now_ms <= lapses_ms(c, m)))
            return false;
    }
    return true;
}

/* ---- decisions ---- */

void controller_asked(struct controller *c, const struct result *r, int64_t now_ms)
{
    tick(c, now_ms);
    for (size_t i = 0; i < ASKS_MAX; i++) {
        struct asked *a = &c->asked[i];
        if (!a->id || a->id != r->request_id)
            continue;
        struct member *m = a->node ? controller_member(c, a->node) : NULL;
        a->id = 0;
        if (m)
            m->asking = false;
        if (m && (r->code != ERR_OK || !r->changed))
            m->retry_ms = now_ms + RETRY_MS;
        if (!m && (r->code != ERR_OK || !r->changed)) /* else it would ask the same at once */
            c->scan_ms = now_ms + SCAN_MS;
        return;
    }
}

static bool leads_replaceable(const struct controller *c, int32_t node)
{
    for (size_t i = 0; i < c->view->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(c->view, i);
        for (int32_t k = 0; !t->deleted && k < t->partitions_n; k++) {
            const struct view_partition *p = &t->partition[k];
            if (p->leader != node)
                continue;
            for (int32_t j = 0; j < p->isr_n; j++)
                if (p->isr[j] != node && controller_prefers(c, p->isr[j]))
                    return true;
        }
    }
    return false;
}

/* Fencing a busy node passes its work to the others, so a node gets more time if it, or most of the
 * cluster, has been late. A busy node also closes connections that seem dead to it. No lease
 * depends on this time. */
static int64_t silent_at_ms(const struct controller *c, const struct member *m)
{
    int64_t since = m->heard_ms > c->start_ms ? m->heard_ms : c->start_ms;
    int64_t lateness_ms = m->is_absent ? 0 : max_i64(m->lateness_ms, c->lateness_ms);
    int64_t liveness_ms = c->config.liveness_ms, pause_until_ms = c->pause_until_ms;
    int64_t at_ms =
        since + lateness_patience_ms(lateness_ms, liveness_ms, LIVENESS_FACTOR_MAX * liveness_ms);
    if (m->lost_ms) {
        int64_t short_ms = min_i64(liveness_ms, GRACE_MS);
        at_ms = since + lateness_patience_ms(lateness_ms, short_ms / 4, liveness_ms);
        pause_until_ms = min_i64(pause_until_ms, c->resumed_ms + short_ms);
    }
    return c->now_ms < pause_until_ms && at_ms < pause_until_ms ? pause_until_ms : at_ms;
}

static bool is_missing(const struct controller *c, const struct view_node *n)
{
    const struct member *m = controller_member_of(c, n->id);
    return m && !n->fenced && !view_node_is_gone(n) && m->heard_ms < 0 && !m->whole;
}

static bool misses_another(const struct controller *c, int32_t node)
{
    for (size_t i = 0; i < c->view->nodes_n; i++)
        if (c->view->node[i].id != node && is_missing(c, &c->view->node[i]))
            return true;
    return false;
}

bool controller_admits(struct controller *c, const struct request *r)
{
    const struct view_node *n = view_node_by_id(c->view, r->registration.node.id);
    struct member *m = controller_member(c, r->registration.node.id);
    if (!n || !m || n->fenced || !r->registration.clean ||
        view_node_served_after(n, r->registration.node.broker_epoch))
        return true; /* it is in no ISR with others, or must leave them before they do */
    m->whole = true;
    return !misses_another(c, n->id);
}

/* Is there nobody who could take over what the node leads? Fencing it would only close partitions,
 * each with a row to write, and open them again. */
static bool is_alone(const struct controller *c, int32_t node)
{
    for (size_t i = 0; i < c->view->nodes_n; i++)
        if (c->view->node[i].id != node && !view_node_is_gone(&c->view->node[i]))
            return false;
    return true;
}

/* One node: fence, unfence, demote, or nothing. */
static enum request_kind wanted(const struct controller *c, const struct view_node *n,
                                const struct member *m)
{
    bool silent = c->now_ms > silent_at_ms(c, m);
    if (view_node_is_gone(n))
        return REQUEST_KINDS;
    /* Drained, and out of Raft's voters: the last step of its removal. */
    if (n->removing && !slice_eq_str(n->role, "voter") && !view_load_of(c->view, n->id).held)
        return REQUEST_NODE_REMOVE;
    if (!n->fenced) {
        if (is_alone(c, n->id))
            return REQUEST_KINDS;
        if (silent) /* who is back with its records goes last, as in controller_admits */
            return m->whole && misses_another(c, n->id) ? REQUEST_KINDS : REQUEST_NODE_FENCE;
        if (m->stopping && !leads_replaceable(c, n->id))
            return REQUEST_NODE_FENCE;
        if ((m->stopping || n->draining) && leads_replaceable(c, n->id))
            return REQUEST_NODE_DEMOTE;
        return REQUEST_KINDS;
    }
    if (m->heard_ms >= 0 && !silent && m->ready && !m->stopping &&
        m->enforced_version >= required_version(c))
        return REQUEST_NODE_UNFENCE;
    return REQUEST_KINDS;
}

struct request *controller_next(struct controller *c, int64_t now_ms)
{
    tick(c, now_ms);
    for (size_t i = 0; i < c->view->nodes_n; i++) {
        const struct view_node *n = &c->view->node[i];
        struct member *m = controller_member(c, n->id);
        if (!m || m->asking || now_ms < m->retry_ms)
            continue;
        enum request_kind kind = wanted(c, n, m);
        if (kind == REQUEST_KINDS && diagnoses_find_role(c, m))
            kind = REQUEST_NODE_DEMOTE;
        if (kind == REQUEST_KINDS)
            continue;
        struct request *r = controller_request(c, kind, n->id);
        if (!r)
            return NULL;
        r->node.id = n->id;
        r->node.broker_epoch = n->broker_epoch;
        m->asking = true;
        return r;
    }
    return now_ms >= c->scan_ms ? moves_next(c) : NULL;
}

/* ---- as others see it ---- */

size_t controller_nodes(const struct controller *c, int64_t now_ms, struct controller_node *out,
                        size_t cap)
{
    size_t n = 0;
    for (size_t i = 0; i < c->view->nodes_n && n < cap; i++) {
        const struct view_node *v = &c->view->node[i];
        const struct member *m = controller_member_of(c, v->id);
        if (!m)
            continue;
        out[n++] = (struct controller_node){
            .id = v->id,
            .alive = m->heard_ms >= 0 && now_ms <= silent_at_ms(c, m),
            .fenced = v->fenced && !view_node_is_gone(v),
            .heard_ago_ms = m->heard_ms < 0 ? -1 : now_ms - m->heard_ms,
            .lease_left_ms = m->lease_until_ms > now_ms ? m->lease_until_ms - now_ms : 0,
            .applied_version = m->applied_version,
            .enforced_version = m->enforced_version,
            .digest_differs = m->digest_differs,
        };
        diagnoses_describe(c, m, &out[n - 1]);
    }
    return n;
}
