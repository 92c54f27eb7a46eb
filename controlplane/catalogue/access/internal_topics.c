#include "catalogue/access/internal_topics.h"

#include "base/minmax.h"
#include "catalogue/config.h"
#include "catalogue/internal.h"
#include "catalogue/view_defaults.h"
#include "policy/access/ownership.h"
#include "policy/limits.h"

#include <stdio.h>

static int compare_key(const void *item, const void *key)
{
    return slice_cmp(((const struct leaf_principal *)item)->principal, *(const struct slice *)key);
}

static const struct producer *producer_by_key(const struct view *v, struct slice key)
{
    const struct leaf_principal *found =
        sorted_get(&full_of(v)->parts.documents->by_internal, compare_key, &key);
    return found ? found->producer : NULL;
}

/* A prefix ends with a hyphen, so this costs one search for each hyphen in the name. */
static const struct producer *listing_producer(const struct view *v, struct slice name)
{
    uint8_t entry[POLICY_TOPIC_NAME_MAX + 1];
    if (full_of(v)->parts.documents->by_internal.n == 0 || name.n == 0 ||
        name.n > POLICY_TOPIC_NAME_MAX || slice_starts(name, SLICE_LIT(INTERNAL_TEAM_KEY)))
        return NULL;
    const struct producer *p = producer_by_key(v, name);
    memcpy(entry, name.p, name.n);
    for (size_t n = name.n; !p && n > 0; n--) {
        entry[n] = '*';
        p = name.p[n - 1] == '-' ? producer_by_key(v, slice_of(entry, n + 1)) : NULL;
    }
    return p;
}

struct internal_topic view_internal_topic(const struct view *v, struct slice name)
{
    const struct view_topic *live = view_topic_live(v, name);
    const struct view_topic *t = live ? live : view_topic_kept(v, name);
    if (t && !view_is_of_application(t))
        return (struct internal_topic){0};
    const struct producer *p = listing_producer(v, name);
    if (t)
        return (struct internal_topic){t->internal_team,
                                       p && slice_eq(p->team, t->internal_team) ? p : NULL};
    struct view_resolved named = p ? view_resolve(v, name) : (struct view_resolved){0};
    if (!p || named.kind != TOPIC_PLAIN)
        return (struct internal_topic){0};
    const struct policy *owning = policy_owning(v->policy, v->policies_n, name);
    return !owning || slice_eq(owning->owner, p->team) ? (struct internal_topic){p->team, p}
                                                       : (struct internal_topic){0};
}

bool view_team_has_internal_topics(const struct view *v, struct slice team)
{
    char key[sizeof INTERNAL_TEAM_KEY + POLICY_NAME_MAX];
    (void)snprintf(key, sizeof key, INTERNAL_TEAM_KEY "%.*s", SLICE_FMT(team));
    return producer_by_key(v, slice_str(key)) != NULL;
}

static int64_t batch_bytes_under(const struct view *v, struct slice entry)
{
    struct slice prefix = slice_of(entry.p, entry.n - (entry.p[entry.n - 1] == '*'));
    int64_t least = config_batch_max_bytes(
        policy_resolve(v->policy, v->policies_n, prefix).record_limit_max_bytes);
    for (size_t i = 0; i < v->policies_n; i++)
        if (policy_grant_covers(entry, v->policy[i]->prefix))
            least = min_i64(least, config_batch_max_bytes(v->policy[i]->record_limit_max_bytes));
    return least;
}

int64_t view_internal_batch_bytes(const struct view *v, struct slice principal)
{
    const struct sorted *list = &full_of(v)->parts.documents->by_principal;
    int64_t least = INT64_MAX;
    bool lists_any = false;
    for (size_t at = sorted_find(list, compare_key, &principal);
         at < list->n && compare_key(sorted_at(list, at), &principal) == 0; at++) {
        const struct leaf_principal *found = sorted_at(list, at);
        for (size_t i = 0; i < found->producer->internal.n; i++)
            least = min_i64(least, batch_bytes_under(v, found->producer->internal.item[i]));
        lists_any |= found->producer->internal.n > 0;
    }
    return lists_any ? least : batch_bytes_under(v, SLICE_LIT("*"));
}

bool view_name_ungoverned(const struct view *v, struct slice topic_name)
{
    return view_governance(v, topic_name) != GOVERNANCE_ON ||
           view_internal_topic(v, topic_name).team.n > 0;
}

int32_t view_replicas_for(const struct view *v, struct slice name, int32_t asked)
{
    if (view_internal_topic(v, name).team.n == 0)
        return asked;
    int32_t nodes = view_awaited_nodes(v, name);
    for (size_t i = 0; i < v->nodes_n; i++)
        nodes += view_node_takes_replicas(&v->node[i]);
    int64_t usual = defaults_number(v->policy, v->policies_n, name, "replicas",
                                    min_i64(nodes, INTERNAL_DURABLE_REPLICAS));
    int64_t least = policy_resolve(v->policy, v->policies_n, name).replicas_min;
    return (int32_t)max_i64(asked, max_i64(usual, least));
}
