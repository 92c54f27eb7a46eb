/* What a topic's leaf holds for earlier_contracts.h. Internal to the module. */
#ifndef CATALOGUE_EARLIER_STATE_H
#define CATALOGUE_EARLIER_STATE_H

#include "catalogue/internal.h"

/* A version of a Policy with rules for the topic. */
struct policy_period {
    struct document *document; /* owned */
    int64_t from_ms, until_ms;
};

struct earlier_terms {
    const struct view_topic *contract;
    struct rule_set *rules; /* a reference, or NULL */
};

/* Immutable once made. */
struct earlier_contracts {
    _Atomic uint32_t refs;
    uint64_t catalogue_version;
    struct leaf_topic *version[CATALOGUE_HISTORY_MAX]; /* references */
    size_t versions_n;
    struct policy_period *policy; /* owned */
    size_t policies_n, policies_cap;
    struct earlier_terms *terms; /* owned; the newest first */
    size_t terms_n, terms_cap;
};

/* Reads them from the rows (earlier_contracts.c). `v` has the current Policies. Returns one
 * reference. */
struct earlier_contracts *earlier_contracts_make(struct catalogue *c, const struct view *v,
                                                 const struct view_topic *t);
void earlier_contracts_unref(struct earlier_contracts *e); /* in leaf.c; accepts NULL */

#endif
