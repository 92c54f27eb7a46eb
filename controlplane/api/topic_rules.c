/* GET /v1/topics/{name}/rules: the rules of a topic's Policies and contract. */
#include "api/internal.h"
#include "policy/rules/rule_json.h"

void api_list_topic_rules(struct api_ctx *x)
{
    const struct view_topic *t = api_topic_or_404(x);
    const struct rule_entry *entries = NULL;
    struct json_writer w;
    if (!t)
        return;
    if (view_is_ladder(t))
        t = view_topic_by_name(x->view, t->parent.topic);
    struct rule_set *set =
        t && t->contract ? rule_set_new(t->contract, x->view->policy, x->view->policies_n) : NULL;
    size_t n = rule_set_entries(set, &entries);
    api_begin_list(x, &w);
    rule_entries_write(entries, n, &w);
    api_end_list(&w);
    rule_set_unref(set);
}
