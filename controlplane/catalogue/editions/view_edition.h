/* The editions of a view's cluster and topics (policy/editions/edition.h). */
#ifndef CATALOGUE_VIEW_EDITION_H
#define CATALOGUE_VIEW_EDITION_H

#include "catalogue/view.h"
#include "policy/editions/edition.h"
#include "policy/policy.h"

/* EDITION_NONE if there is no such topic. */
static inline enum edition view_topic_edition(const struct view *v, struct slice name)
{
    const struct view_topic *t = view_topic_by_name(v, name);
    return contract_edition(t ? t->contract : NULL);
}

/* The Policies of a name, and below them the cluster's edition. */
static inline struct policy view_policy(const struct view *v, struct slice name)
{
    return policy_resolve_under(v->edition, v->policy, v->policies_n, name);
}

#endif
