/* A node's turn to restart, and the topics that cannot do without the node. Waiting does not help
 * those topics, so they prevent the turn only if the caller asks for that. */
#include "api/internal.h"

#include "base/name_summary.h"
#include "catalogue/view.h"

enum { TOPICS_LISTED_MAX = 100, TOPICS_IN_MESSAGE_MAX = 5 };

enum interruption { UNINTERRUPTED, READ_ONLY, OFFLINE };

/* Partitions with replicas that are out of sync are left to decide_node_turn. */
static enum interruption interruption_of(const struct view_topic *t, int32_t node)
{
    enum interruption worst = UNINTERRUPTED;
    for (int32_t i = 0; !t->deleted && i < t->partitions_n; i++) {
        const struct view_partition *p = &t->partition[i];
        if (view_is_under_replicated(p) || !view_ids_have(p->isr, p->isr_n, node))
            continue;
        if (p->isr_n == 1)
            return OFFLINE;
        if (p->isr_n <= t->min_insync_replicas)
            worst = READ_ONLY;
    }
    return worst;
}

static void put_interrupted(struct json_writer *w, const struct view *v, int32_t node)
{
    int64_t total = 0;
    json_name(w, "interrupted_topics");
    json_begin_array(w);
    for (size_t i = 0; i < v->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        enum interruption effect = interruption_of(t, node);
        if (effect == UNINTERRUPTED || total++ >= TOPICS_LISTED_MAX)
            continue;
        json_begin_object(w);
        json_member_text(w, "topic", view_topic_name(t));
        json_member_cstr(w, "effect", effect == OFFLINE ? "offline" : "read-only");
        json_end_object(w);
    }
    json_end_array(w);
    json_member_int(w, "interrupted_topics_total", total);
}

static bool reject_interruption(struct api_ctx *x, int32_t node)
{
    struct name_summary names = {.arena = x->arena, .shown_max = TOPICS_IN_MESSAGE_MAX};
    for (size_t i = 0; i < x->view->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(x->view, i);
        if (interruption_of(t, node) != UNINTERRUPTED)
            name_summary_add(&names, view_topic_name(t));
    }
    if (names.n)
        api_problem(x, 409, "node.needed",
                    "a restart of node %d would interrupt topics that have no replica to spare: "
                    "%s; give them more replicas first",
                    node, name_summary_text(&names));
    return names.n > 0;
}

static void on_turn_result(struct api_ctx *x, struct api_pending *p, const struct result *r)
{
    const struct view_node *n = view_node_by_id(x->view, p->node);
    struct json_writer w;
    if (r->code) {
        api_problem_result(x, r);
        return;
    }
    if (!n) {
        api_answer_node(x, p->node);
        return;
    }
    api_json(x, 200, &w);
    api_begin_node(&w, x->view, n, NULL);
    put_interrupted(&w, x->view, n->id);
    json_end_object(&w);
}

void api_turn_node(struct api_ctx *x)
{
    const struct view_node *n = api_node_or_404(x);
    int64_t is_strict = 0;
    if (!n || !api_query_value(x, PARAM_STRICT_TURN, &is_strict) ||
        (is_strict && reject_interruption(x, n->id)))
        return;
    struct request *r = api_request_new(x, REQUEST_NODE_TURN);
    r->node.id = n->id;
    struct api_pending *p = api_pending_new(x);
    p->node = n->id;
    p->on_result = on_turn_result;
    api_ask_catalogue(x, r, p);
}
