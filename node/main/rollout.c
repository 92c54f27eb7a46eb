#include "main/rollout.h"

#include "admin/admin.h"
#include "main/node.h"

/* A replica cannot catch up without a leader, and one that is being moved here is not needed. */
static size_t count_lagging(const struct view *v, int32_t node)
{
    size_t lagging = 0;
    for (size_t i = 0; i < v->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        for (int32_t k = 0; k < t->partitions_n; k++) {
            const struct view_partition *p = &t->partition[k];
            lagging += p->leader >= 0 &&
                       view_ids_have(p->replicas, p->replicas_n - p->adding_n, node) &&
                       !view_ids_have(p->isr, p->isr_n, node);
        }
    }
    return lagging;
}

static void find_reason(struct node *n, struct bytes *out)
{
    struct control_facts f;
    control_facts(n->control, &f);
    const struct view *v = admin_view(n->admin);
    const struct view_node *own = view_node_by_id(v, n->folder.node_id);
    if (f.phase != CONTROL_SERVES || own == NULL || own->fenced ||
        own->broker_epoch != f.broker_epoch) {
        bytes_printf(out, "\"%s\"", *f.waits_for != '\0' ? f.waits_for : "the node is starting");
    } else {
        size_t lagging = count_lagging(v, own->id);
        if (lagging > 0)
            bytes_printf(out, "\"replicas that are not in sync yet: %zu\"", lagging);
    }
    view_unref(v);
}

void rollout_reasons(struct node *n, struct bytes *out)
{
    if (n->stopping) {
        bytes_add_str(out, "\"the node is stopping\"");
    } else if (!n->was_in_sync) {
        find_reason(n, out);
        n->was_in_sync = out->n == 0;
    }
}
