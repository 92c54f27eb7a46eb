/* Quarantined records, waiting retries and dead letters are *kept*: nobody has processed them, so
 * the usual retention does not delete them. Only a limit on personal data or a Policy does. */
#ifndef CATALOGUE_KEPT_RECORDS_H
#define CATALOGUE_KEPT_RECORDS_H

#include "catalogue/view.h"

static inline bool view_keeps_records(const struct view_topic *t)
{
    return view_is_quarantine(t) || view_is_ladder(t);
}

/* The limit that the Policies or personal data set for all records of a contract; -1: none. */
int64_t kept_records_contract_limit_ms(const struct contract *k,
                                       const struct policy *const *policies, size_t policies_n);
/* How long `t`, which keeps records, may keep them under its parent's contract and these Policies;
 * -1: without limit. */
int64_t kept_records_limit_ms(const struct view_topic *t, const struct contract *parent,
                              const struct policy *const *policies, size_t policies_n);
/* For any topic, the longest time for which retention leaves a record there; -1: unlimited. */
int64_t view_longest_retention_ms(const struct view *v, const struct view_topic *t);

#endif
