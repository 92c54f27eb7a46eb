/* Checks of topics and their contracts. Plans use the same conditions (catalogue/findings/risks.h).
 */
#include "doctor/checks.h"

#include "base/minmax.h"
#include "catalogue/findings/risks.h"
#include "catalogue/partition.h"
#include "policy/defaults.h"

/* A derived topic has the replicas of its parent, and a deleted one needs no attention. */
static const struct view_topic *next_own_topic(const struct examination *e, size_t *at)
{
    while (*at < e->view->topics_n) {
        const struct view_topic *t = view_topic_at(e->view, (*at)++);
        if (!view_is_derived(t))
            return t;
    }
    return NULL;
}

static int32_t fewest_replicas(const struct view_topic *t)
{
    int32_t fewest = INT32_MAX;
    for (int32_t i = 0; i < t->partitions_n; i++)
        fewest = (int32_t)min_i64(fewest, partition_replicas_wanted(&t->partition[i]));
    return fewest;
}

void check_one_replica(struct examination *e)
{
    const struct view_topic *t;
    int32_t nodes = 0;
    for (size_t i = 0; i < e->view->nodes_n; i++) {
        const struct view_node *n = &e->view->node[i];
        nodes += !view_node_is_gone(n) && !n->removing && !slice_eq_str(n->state, "joining");
    }
    for (size_t at = 0; (t = next_own_topic(e, &at));) {
        if (!risk_has_one_replica(fewest_replicas(t), nodes))
            continue;
        const char *remedy = t->contract
                                 ? arena_printf(e->arena, "; set \"replicas: %d\" in the contract",
                                                (int)min_i64(nodes, DEFAULT_REPLICAS))
                                 : "";
        struct finding_entry *entry = entry_add(
            e, t->name, SLICE_NULL, "has one replica in a cluster of %d nodes%s", nodes, remedy);
        if (!t->contract)
            entry->command = "kafka-reassign-partitions.sh --bootstrap-server SERVER "
                             "--reassignment-json-file FILE --execute";
    }
}

/* The rack that has all replicas of the partition; empty if there is none, or only one replica. */
static struct slice common_rack(const struct view *v, const struct view_partition *p)
{
    struct slice rack = SLICE_NULL;
    for (int32_t i = 0; p->replicas_n > 1 && i < p->replicas_n; i++) {
        const struct view_node *n = view_node_by_id(v, p->replicas[i]);
        if (!n || n->rack.n == 0 || (i > 0 && !slice_eq(n->rack, rack)))
            return SLICE_NULL;
        rack = n->rack;
    }
    return rack;
}

void check_replica_racks(struct examination *e)
{
    const struct view_topic *t;
    for (size_t at = 0; (t = next_own_topic(e, &at));) {
        int32_t first = 0, n = 0;
        for (int32_t i = 0; i < t->partitions_n; i++)
            if (common_rack(e->view, &t->partition[i]).n > 0 && n++ == 0)
                first = i;
        if (n > 0)
            entry_add(e, t->name, SLICE_NULL,
                      "affects %d of %d partitions; partition %d is only in the rack %.*s", n,
                      t->partitions_n, first,
                      SLICE_FMT(common_rack(e->view, &t->partition[first])));
    }
}

/* Policies are enforced on contracts, but their minimums also apply to what a topic really has. */
static void check_topic_without_contract(struct examination *e, const struct view_topic *t)
{
    const struct view *v = e->view;
    struct policy policy = policy_resolve(v->policy, v->policies_n, t->name);
    if (view_governance(v, t->name) == GOVERNANCE_OFF)
        return;
    if (fewest_replicas(t) < policy.replicas_min)
        entry_add(e, t->name, SLICE_LIT("policy.replicas /replicas"),
                  "has no contract, and replicas is %d; at least %d", fewest_replicas(t),
                  policy.replicas_min);
    if (t->min_insync_replicas < policy.min_insync_min)
        entry_add(e, t->name, SLICE_LIT("policy.min-insync /min_insync_replicas"),
                  "has no contract, and min.insync.replicas is %d; at least %d",
                  t->min_insync_replicas, policy.min_insync_min);
}

void check_policies(struct examination *e)
{
    const struct view *v = e->view;
    const struct view_topic *t;
    for (size_t at = 0; v->policies_n > 0 && (t = next_own_topic(e, &at));) {
        struct document_errors errors = {0};
        if (t->contract)
            risk_check_policies(v->policy, v->policies_n, t, &errors);
        else if (!t->internal)
            check_topic_without_contract(e, t);
        for (size_t i = 0; i < errors.n; i++) {
            const struct document_error *error = &errors.item[i];
            entry_add(e, t->name,
                      slice_str(arena_printf(e->arena, "%s %s", error->code, error->pointer)),
                      "%s %s (%s)", error->pointer, error->detail, error->code);
        }
        document_errors_free(&errors);
    }
}

void check_missing_contracts(struct examination *e)
{
    const struct view_topic *t;
    for (size_t at = 0; (t = next_own_topic(e, &at));)
        if (!t->contract && risk_lacks_contract(t, view_governance(e->view, t->name)))
            entry_add(e, t->name, SLICE_NULL, "governance is on for its name");
}
