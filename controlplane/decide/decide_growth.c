/* The decisions about topics that leave their replicas to the cluster (replica_growth.h). */
#include "base/check.h"
#include "catalogue/min_insync.h"
#include "catalogue/replica_growth.h"
#include "catalogue/view_defaults.h"
#include "decide/decisions.h"
#include "decide/placing.h"
#include "policy/stated.h"

void growth_record_choice(struct plan *p, struct topic_id id, bool is_chosen)
{
    if (!view_allows(p->v, FEATURE_REPLICA_GROWTH))
        return;
    placing_state(p, &(struct view_topic){.id = id}, TOPIC_STATE_STATED,
                  stated_text_of_replicas(is_chosen));
}

/* Otherwise the controller would add the replica again. A contract states its number itself. */
void growth_note_removal(struct plan *p, const struct view_topic *t)
{
    if (t->contract || replica_choice_of(t) != REPLICAS_LEFT ||
        slice_eq_str(p->r->principal, "controller"))
        return;
    growth_record_choice(p, t->id, true);
    placing_touch(p, t);
}

/* The contract gets what its unchanged file would get as a new topic. */
static void raise_counts(const struct view *v, const struct view_topic *t, struct contract *k)
{
    view_topic_read_stated(v, t, k);
    ASSERT(contract_leaves_count(k, "replicas") && k->replicas < DEFAULT_REPLICAS);
    k->replicas = DEFAULT_REPLICAS;
    if (contract_leaves_count(k, "min_insync_replicas") &&
        !contract_has_policy_default(k, "min_insync_replicas"))
        k->min_insync_replicas = MIN_INSYNC_SAFE;
}

static void raise_derived(struct plan *p, const struct view_topic *t, int32_t min_insync)
{
    if (t->min_insync_wanted == min_insync)
        return;
    struct row setting = config_row(topic_id_slice(&t->id), SLICE_LIT("min.insync.replicas"),
                                    slice_str(arena_printf(&p->arena, "%d", min_insync)));
    struct row topic = topic_row_of(p, t);
    facts_put_any(&p->facts, &setting);
    facts_put(&p->facts, &topic, leaf_of(t)->rev);
}

/* No partition is written: each has enough replicas in sync for the new minimum, and so no eligible
 * leader replicas. No Policy is checked either, because Policies only have minimums for both
 * numbers. */
void decide_replicas_grown(struct plan *p)
{
    const struct view_topic *t = view_topic_live(p->v, p->r->name), *derived;
    plan_set_action(p, "topic.replicate");
    if (!t || !replica_growth_is_complete(p->v, t))
        return;

    const struct document *was = view_topic_document(t, &p->arena);
    struct document now = *was;
    raise_counts(p->v, t, &now.topic);
    topic_put_contract(p, &now, t);
    plan_change(p, "update", DOCUMENT_TOPIC, t->name, was, &now);
    for (size_t at = 0; (derived = view_next_derived(p->v, t, &at));)
        raise_derived(p, derived, now.topic.min_insync_replicas);
}
