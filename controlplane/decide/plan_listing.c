#include "decide/plan_steps.h"

void plan_listing(struct plan *p, const struct contract *k)
{
    const struct view_topic *old = view_topic_live(p->v, k->name);
    bool is_unlisted = k->derived_topics == DERIVED_UNLISTED;
    if (!old || !old->contract ||
        (old->contract->derived_topics == DERIVED_UNLISTED) == is_unlisted)
        return;
    size_t at = 0;
    const struct view_topic *derived = view_quarantine(p->v, old);
    derived = derived ? derived : ladder_next(p, old, &at);
    if (!derived)
        return;
    if (is_unlisted)
        plan_impact(p, IMPACT_DERIVED_UNLISTED, DOCUMENT_TOPIC, k->name, -1,
                    "patterns no longer match its derived topics, such as %.*s; consumers that "
                    "need them must subscribe by name",
                    SLICE_FMT(derived->name));
    else
        plan_impact(p, IMPACT_DERIVED_LISTED, DOCUMENT_TOPIC, k->name, -1,
                    "patterns match its derived topics again, such as %.*s; keep "
                    "derived_topics: unlisted to prevent that",
                    SLICE_FMT(derived->name));
}
