#include "catalogue/replica_growth.h"

#include "base/check.h"
#include "catalogue/internal.h"
#include "catalogue/view_defaults.h"
#include "policy/defaults.h"
#include "policy/stated.h"

enum replica_choice replica_choice_of(const struct view_topic *t)
{
    ASSERT(!t->deleted);
    struct slice stated = leaf_of(t)->body->stated;
    if (stated.n == 0)
        return REPLICAS_UNRECORDED;
    if (stated_text_lists(stated, "replicas") ||
        (t->contract && contract_has_policy_default(t->contract, "replicas")))
        return REPLICAS_CHOSEN;
    return REPLICAS_LEFT;
}

static const struct view_topic *deciding_topic(const struct view *v, const struct view_topic *t)
{
    const struct view_topic *parent = view_parent(v, t);
    return parent ? parent : t;
}

bool replica_growth_applies(const struct view *v, const struct view_topic *t)
{
    if (!view_allows(v, FEATURE_REPLICA_GROWTH) || t->deleted || t->kept_until_ms)
        return false;
    t = deciding_topic(v, t);
    if (t->contract && t->contract->replicas >= DEFAULT_REPLICAS)
        return false;
    return replica_choice_of(t) == REPLICAS_LEFT;
}

bool view_adds_replicas(const void *view, struct slice topic)
{
    const struct view_topic *t = view_topic_live(view, topic);
    return t && replica_growth_applies(view, t);
}

/* A standby follows the numbers of its primary, and a restore has to finish first. */
bool replica_growth_is_open(const struct view *v)
{
    return site_accepts_writes(&v->site) && v->restore == RESTORE_NONE;
}

static bool has_all_copies(const struct view_topic *t)
{
    for (int32_t i = 0; i < t->partitions_n; i++)
        if (t->partition[i].target_n > 0 || t->partition[i].isr_n < DEFAULT_REPLICAS)
            return false;
    return true;
}

/* A higher min_insync_replicas would stop writes to any partition that is still being copied, so it
 * waits for all of them, including those of the derived topics. */
bool replica_growth_is_complete(const struct view *v, const struct view_topic *t)
{
    if (!t->contract || !replica_growth_applies(v, t) || !has_all_copies(t))
        return false;
    const struct view_topic *derived;
    for (size_t at = 0; (derived = view_next_derived(v, t, &at));)
        if (!has_all_copies(derived))
            return false;
    return replica_growth_is_open(v);
}

int32_t replica_growth_base(const struct view *v, const struct view_topic *t)
{
    ASSERT(replica_growth_applies(v, t));
    const struct contract *k = deciding_topic(v, t)->contract;
    return k ? k->replicas : 1;
}

/* A single node is replaced by adding another and draining it, which a second replica that nobody
 * has asked for must not prevent. A topic with three keeps them, as if it had stated them. */
bool replica_growth_may_undo(const struct view *v, const struct view_topic *t,
                             const struct view_partition *p)
{
    return p->replicas_n == 2 && t->min_insync_replicas == 1 && replica_growth_applies(v, t) &&
           replica_growth_base(v, t) == 1;
}

/* The name of a derived topic begins with its parent's and a dot. */
const struct view_topic *view_next_derived(const struct view *v, const struct view_topic *t,
                                           size_t *at)
{
    uint8_t room[LADDER_NAME_SIZE + 1];
    ASSERT(t->name.n < sizeof room);
    memcpy(room, t->name.p, t->name.n);
    room[t->name.n] = '.';
    struct slice prefix = slice_of(room, t->name.n + 1);

    if (*at == 0)
        *at = view_topic_find(v, prefix);
    while (*at < v->topics_n && slice_starts(view_topic_at(v, *at)->name, prefix)) {
        const struct view_topic *derived = view_topic_at(v, (*at)++);
        if (view_parent(v, derived) == t)
            return derived;
    }
    return NULL;
}
