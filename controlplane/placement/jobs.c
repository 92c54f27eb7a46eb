/* Long work as others see it: what is under way, how far, and what it waits for. */
#include "placement/internal.h"

#include "base/minmax.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

bool controller_is_drained(const struct controller *c, int32_t node)
{
    return view_load_of(c->view, node).held == 0;
}

/* ---- what they wait for ---- */

struct waits {
    uint32_t n;
    char first[80]; /* of these partitions */
    int32_t node;   /* that it needs */
};
struct waiting {
    uint32_t movable_n; /* the partitions that another node can take */
    struct waits nowhere, leaderless, away;
};

static void note(struct waits *w, const struct view_topic *t, int32_t index, int32_t node)
{
    if (w->n++)
        return;
    w->node = node;
    snprintf(w->first, sizeof w->first, "%.*s%s/%d", (int)(t->name.n > 60 ? 60 : t->name.n),
             (const char *)t->name.p, t->name.n > 60 ? "..." : "", index);
}

static bool has_destination(const struct controller *c, const struct view_partition *p)
{
    for (const struct view_node *n = c->view->node; n && n < c->view->node + c->view->nodes_n; n++)
        if (!view_ids_have(p->replicas, p->replicas_n, n->id) && node_can_receive(c, n))
            return true;
    return false;
}

static enum move_reason reason_of(const struct controller *c, const struct view_topic *t,
                                  int32_t index)
{
    const struct usage_partition *u = usage_find(&c->loop.usage, t, index);
    if (survey_knows_move(u, &t->partition[index]))
        return (enum move_reason)u->reason;
    return c->loop.has_planned ? MOVE_REQUESTED : MOVE_INHERITED;
}

/* The node that the move waits for, unless the controller can do without it; -1: none. */
static int32_t awaited_node(const struct controller *c, const struct view_topic *t, int32_t index)
{
    const struct view_partition *p = &t->partition[index];
    struct stall s = stall_of(c, t, p, reason_of(c, t, index));
    return s.may_cancel || (s.may_redirect && has_destination(c, p)) ? -1 : s.node;
}

/* Of the partitions that have a replica on the node; node -1: of those that are being moved. */
static void look(const struct controller *c, int32_t node, struct waiting *w)
{
    const struct view *v = c->view;
    for (size_t i = 0; i < v->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        for (int32_t k = 0; !t->deleted && k < t->partitions_n; k++) {
            const struct view_partition *p = &t->partition[k];
            int32_t away;
            if (node < 0 ? !p->target_n : !view_ids_have(p->replicas, p->replicas_n, node))
                continue;
            w->movable_n += p->target_n || has_destination(c, p);
            if (p->leader < 0)
                note(&w->leaderless, t, k, -1);
            else if (p->target_n && (away = awaited_node(c, t, k)) >= 0)
                note(&w->away, t, k, away);
            else if (!p->target_n && !has_destination(c, p) && !replica_may_drop(c->view, t, p))
                note(&w->nowhere, t, k, -1);
        }
    }
}

__attribute__((format(printf, 2, 3))) static void say(struct controller_job *j, const char *format,
                                                      ...)
{
    size_t n = strlen(j->message);
    va_list args;
    va_start(args, format);
    vsnprintf(j->message + n, sizeof j->message - n, format, args);
    va_end(args);
}

static void tell_waiting(const struct controller *c, struct controller_job *j, uint32_t left)
{
    struct waiting w = {0};
    look(c, j->node, &w);
    j->stuck = w.nowhere.n + w.leaderless.n + w.away.n == left;
    if (w.nowhere.n && !strcmp(j->kind, "rebuild"))
        say(j, "; %u have nowhere to go (%s%s): start the node, or add one", w.nowhere.n,
            w.nowhere.first, w.nowhere.n > 1 ? ", ..." : "");
    else if (w.nowhere.n)
        say(j,
            "; %u have nowhere to go (%s%s): every other node that is up and not drained already "
            "holds the partition or has a full disk: start a node that is down, add one, free disk "
            "space, lower the topic's replicas, or cancel with: writ node undrain %d",
            w.nowhere.n, w.nowhere.first, w.nowhere.n > 1 ? ", ..." : "", j->node);
    if (w.leaderless.n)
        say(j,
            "; %u cannot be copied because the partition has no leader (%s%s): start the nodes "
            "that hold it",
            w.leaderless.n, w.leaderless.first, w.leaderless.n > 1 ? ", ..." : "");
    if (w.away.n)
        say(j,
            "; %u wait for node %d, which is down (%s%s): start it, or add a node and remove this "
            "one with: writ node remove %d",
            w.away.n, w.away.node, w.away.first, w.away.n > 1 ? ", ..." : "", w.away.node);
}

/* ---- jobs ---- */

static void drain_job(const struct controller *c, const struct view_node *v, const struct member *m,
                      struct controller_job *j)
{
    uint32_t left = (uint32_t)view_load_of(c->view, v->id).held;
    const char *kind = v->removing ? "remove" : "drain";
    *j = (struct controller_job){.node = v->id,
                                 .total = m->drain_total,
                                 .done = m->drain_total - left,
                                 .ended = left == 0 && !v->removing};
    snprintf(j->id, sizeof j->id, "%s-%d", kind, v->id);
    snprintf(j->kind, sizeof j->kind, "%s", kind);
    if (left) {
        say(j, "%u of %u replicas are still on node %d", left, j->total, j->node);
        tell_waiting(c, j, left);
    } else {
        snprintf(j->message, sizeof j->message, "node %d holds no replica%s", v->id,
                 v->removing ? " and leaves the cluster now" : "");
    }
}

/* False: the node's replicas will not be rebuilt, or it has none. */
static bool rebuild_job(const struct controller *c, const struct view_node *v,
                        struct controller_job *j)
{
    enum absence absence = absence_of(c, v);
    uint32_t left = (uint32_t)view_load_of(c->view, v->id).held;
    if (absence == ABSENCE_NONE || !left || absence_rebuild_ms(c, v) == INT64_MAX)
        return false;
    uint32_t total = (uint32_t)max_i64(absence_replicas(c, v->id), left);
    *j = (struct controller_job){
        .kind = "rebuild", .node = v->id, .total = total, .done = total - left};
    snprintf(j->id, sizeof j->id, "rebuild-%d", v->id);
    say(j, "node %d is down and has %u replicas", v->id, left);
    if (absence == ABSENCE_OUTAGE) {
        say(j,
            "; they are not rebuilt while its whole rack or half of the cluster is down: start the "
            "nodes, or use writ node remove %d",
            v->id);
    } else if (absence != ABSENCE_LOST) {
        struct waiting w = {0};
        look(c, v->id, &w);
        if (w.movable_n == 0)
            say(j, ", which no other node can take: start the node, or add one");
        else
            say(j, ", which will be rebuilt in %lld s unless it returns",
                (long long)(absence_rebuild_ms(c, v) - c->now_ms + 999) / 1000);
    } else {
        say(j, c->loop.is_outage ? "; while a rack is down, only endangered partitions are rebuilt"
                                 : ", which are being rebuilt on other nodes");
        tell_waiting(c, j, left);
        if (!j->stuck && !c->loop.is_outage && !c->view->moving && !c->loop.is_due)
            say(j, "; none is moving now: a rebuild fills no disk beyond 80%%");
    }
    return true;
}

static bool rebalance_job(const struct controller *c, struct controller_job *j)
{
    const struct placement_loop *loop = &c->loop;
    struct view_load load[LAYOUT_NODES_MAX];
    size_t n = 0, least = 0;
    int32_t sum = 0, missing = 0;
    for (size_t i = 0; loop->uneven_ms >= 0 && i < c->view->nodes_n && n < LAYOUT_NODES_MAX; i++)
        if (node_is_settled(c, c->view->node[i].id))
            load[n++] = view_load_of(c->view, c->view->node[i].id);
    if (n == 0)
        return false;
    for (size_t i = 0; i < n; i++) {
        sum += load[i].replicas;
        least = load[i].replicas < load[least].replicas ? i : least;
    }
    int32_t mean = sum / (int32_t)n;
    for (size_t i = 0; i < n; i++)
        missing += load[i].replicas < mean ? mean - load[i].replicas : 0;
    *j = (struct controller_job){.id = "rebalance",
                                 .kind = "rebalance",
                                 .node = -1,
                                 .total = loop->asked + (uint32_t)missing,
                                 .done = (uint32_t)max_i64((int64_t)loop->asked - c->moving, 0)};
    int64_t wait_ms = loop->uneven_ms + c->config.rebalance_ms - c->now_ms;
    if (wait_ms > 0)
        say(j, "replicas will be moved in %lld s", (long long)(wait_ms + 999) / 1000);
    else
        say(j, "replicas are being moved");
    if (loop->reason == MOVE_COUNT)
        say(j, ": node %d will hold %d when the current moves finish; the mean is %d",
            load[least].node, load[least].replicas, mean);
    else
        say(j, " %s", move_reason_text(loop->reason));
    return true;
}

size_t controller_jobs(const struct controller *c, struct controller_job *out, size_t cap)
{
    size_t n = 0;
    for (size_t i = 0; i < c->view->nodes_n && n < cap; i++) {
        const struct view_node *v = &c->view->node[i];
        const struct member *m = controller_member_of(c, v->id);
        if (v->draining && m)
            drain_job(c, v, m, &out[n++]);
        else
            n += rebuild_job(c, v, &out[n]);
    }
    if (n < cap)
        n += rebalance_job(c, &out[n]);
    if (c->moving && n < cap) {
        struct controller_job *j = &out[n++];
        *j = (struct controller_job){.id = "reassign",
                                     .kind = "reassign",
                                     .node = -1,
                                     .total = (uint32_t)c->moving_total,
                                     .done = (uint32_t)(c->moving_total - c->moving)};
        say(j, "%d partitions are being moved", c->moving);
        tell_waiting(c, j, (uint32_t)c->moving);
    }
    return n;
}

/* ---- Single moves ---- */

static const struct {
    const char *name, *text;
} reasons[MOVE_REASONS] = {
    [MOVE_DRAIN] = {"drain", "to drain a node"},
    [MOVE_REBUILD] = {"rebuild", "to replace a node that is down"},
    [MOVE_REPLICAS] = {"replicas", "to add a missing replica"},
    [MOVE_RACKS] = {"racks", "to spread the replicas over the racks"},
    [MOVE_DISK] = {"disk", "to relieve a disk that is more than 80% full"},
    [MOVE_BYTES] = {"bytes", "to even out the stored bytes"},
    [MOVE_TRAFFIC] = {"traffic", "to even out the traffic"},
    [MOVE_COUNT] = {"count", "to even out the number of replicas"},
    [MOVE_REQUESTED] = {"requested", "on request"},
    [MOVE_INHERITED] = {"inherited", "as begun under an earlier controller"},
};

const char *move_reason_name(enum move_reason reason)
{
    return reasons[reason].name;
}

const char *move_reason_text(enum move_reason reason)
{
    return reasons[reason].text;
}

/* The time is estimated from how fast the gap has closed, which allows for new records. */
static void add_progress(struct controller_move *m, const struct usage_partition *u, int64_t now_ms)
{
    m->total_bytes = m->copied_bytes = m->remaining_ms = -1;
    if (!survey_knows_move(u, m->state) || !u->is_known)
        return;
    m->total_bytes = u->bytes;
    m->copied_bytes = min_i64(u->copied_bytes, u->bytes);
    int64_t left = m->total_bytes - m->copied_bytes, closed = u->sampled_left_bytes - left;
    if (!u->sampled_ms || closed <= 0 || m->copied_bytes == 0)
        return;
    double ms = (double)left / (double)closed * (double)(now_ms - u->sampled_ms);
    m->remaining_ms = ms < (double)INT32_MAX ? (int64_t)ms : -1;
}

size_t controller_moves(const struct controller *c, struct controller_move *out, size_t cap)
{
    const struct view *v = c->view;
    size_t n = 0, wanted = (size_t)min_i64(v->moving, (int64_t)cap);
    for (size_t i = 0; i < v->topics_all_n && n < wanted; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        for (int32_t k = 0; k < t->partitions_n && n < wanted; k++) {
            if (!t->partition[k].target_n)
                continue;
            out[n] = (struct controller_move){.topic = view_topic_name(t),
                                              .partition = k,
                                              .state = &t->partition[k],
                                              .reason = reason_of(c, t, k)};
            add_progress(&out[n++], usage_find(&c->loop.usage, t, k), c->now_ms);
        }
    }
    return n;
}
