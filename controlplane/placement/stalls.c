/* Moves that cannot finish, and what may be done about them. A move that an operator may have
 * requested waits for its nodes, unless a drain or a rebuild depends on it. */
#include "catalogue/replica_growth.h"
#include "placement/internal.h"

bool replica_is_added(const struct view_partition *p, int32_t node)
{
    return view_ids_have(p->replicas + p->replicas_n - p->adding_n, p->adding_n, node);
}

bool replica_may_drop(const struct view *v, const struct view_topic *t,
                      const struct view_partition *p)
{
    if (t->internal)
        return p->replicas_n > 1 && p->replicas_n > t->min_insync_replicas;
    return replica_growth_may_undo(v, t, p);
}

static bool is_draining(const struct controller *c, int32_t node)
{
    const struct view_node *n = view_node_by_id(c->view, node);
    return n && n->draining;
}

static bool is_evacuated(const struct controller *c, int32_t node)
{
    const struct view_node *n = view_node_by_id(c->view, node);
    return n && (n->draining || absence_of(c, n) == ABSENCE_LOST);
}

/* A node with a full disk is waited for, because the next one might fill up too. */
static int32_t missing_node(const struct controller *c, const struct view_topic *t,
                            const struct view_partition *p)
{
    int32_t kept = -1, serving = p->target_n;
    bool is_copied = true;
    for (int32_t i = 0; i < p->target_n; i++) {
        int32_t id = p->target[i];
        if (view_ids_have(p->isr, p->isr_n, id))
            continue;
        if (replica_is_added(p, id)) {
            if (is_draining(c, id) || absence_is_long(c, id))
                return id;
            is_copied = false;
        } else if (absence_is_long(c, id)) {
            serving--;
            kept = kept < 0 || is_evacuated(c, id) ? id : kept;
        }
    }
    /* Everything is copied, but too few replicas of the target would be in sync. */
    return is_copied && serving < p->target_n && serving < t->min_insync_replicas ? kept : -1;
}

struct stall stall_of(const struct controller *c, const struct view_topic *t,
                      const struct view_partition *p, enum move_reason reason)
{
    struct stall s = {.node = missing_node(c, t, p)};
    bool is_needed = false;
    if (s.node < 0)
        return s;
    bool is_added = replica_is_added(p, s.node);
    for (int32_t i = 0; i < p->replicas_n; i++) {
        int32_t id = p->replicas[i];
        is_needed |= replica_is_added(p, id) ? is_draining(c, id) : is_evacuated(c, id);
    }
    if (is_needed) {
        s.may_redirect = is_added || is_evacuated(c, s.node);
        s.may_cancel = is_added && (is_draining(c, s.node) || t->internal);
    } else {
        s.may_cancel =
            is_added && p->leader >= 0 && reason != MOVE_DRAIN && reason < MOVE_REQUESTED;
    }
    return s;
}
