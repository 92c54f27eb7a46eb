/* Access to the controller's state, for all files of the module. It calls none of them. */
#include "placement/internal.h"

const struct member *controller_member_of(const struct controller *c, int32_t id)
{
    for (size_t i = 0; i < c->members_n; i++)
        if (c->member[i].id == id)
            return &c->member[i];
    return NULL;
}

struct member *controller_member(struct controller *c, int32_t id)
{
    return (struct member *)(uintptr_t)controller_member_of(c, id);
}

bool controller_prefers(const struct controller *c, int32_t node)
{
    const struct view_node *n = view_node_by_id(c->view, node);
    const struct member *m = controller_member_of(c, node);
    return n && m && !n->fenced && !n->draining && !m->stopping && m->heard_ms >= 0 &&
           c->now_ms - m->heard_ms <= c->grace_ms && !probation_is_running(&m->probation);
}

struct request *controller_request(struct controller *c, enum request_kind kind, int32_t node)
{
    for (size_t i = 0; i < ASKS_MAX; i++) {
        if (c->asked[i].id)
            continue;
        struct request *r = request_new(kind);
        r->id = ++c->next_id;
        c->asked[i] = (struct asked){.id = r->id, .kind = kind, .node = node};
        return r;
    }
    return NULL;
}
