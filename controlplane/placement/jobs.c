/* Long work as others see it: what is under way, how far, and what it waits for. */
#include "placement/internal.h"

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

/* Of the partitions that have a replica on the node; node -1: of those that are being moved. */
static void look(const struct controller *c, int32_t node, struct waiting *w)
{
    const struct view *v = c->view;
    struct load l;
    load_measure(c, &l);
    for (size_t i = 0; i < v->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        for (int32_t k = 0; !t->deleted && k < t->partitions_n; k++) {
            const struct view_partition *p = &t->partition[k];
            int32_t away, to;
            if (node < 0 ? !p->target_n : !view_ids_have(p->replicas, p->replicas_n, node))
                continue;
            if (p->leader < 0)
                note(&w->leaderless, t, k, -1);
            else if ((away = moves_waits_for(c, &l, t, p)) >= 0)
                note(&w->away, t, k, away);
            else if (!p->target_n && !moves_may_leave(c, &l, t, p, node, &to))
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
    if (w.nowhere.n)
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

size_t controller_jobs(const struct controller *c, struct controller_job *out, size_t cap)
{
    size_t n = 0;
    for (size_t i = 0; i < c->view->nodes_n && n < cap; i++) {
        const struct view_node *v = &c->view->node[i];
        const struct member *m = controller_member_of(c, v->id);
        if (v->draining && m)
            drain_job(c, v, m, &out[n++]);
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
