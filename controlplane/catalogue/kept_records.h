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

/* When an upgraded cluster reached VIEW_LEVEL_EIGHTH; 0: it began there, or is still below it. */
int64_t view_kept_since_ms(const struct view *v);
/* Releases before 0.8.0 kept a quarantine's records for its retention.ms, also under a lower limit.
 * So that an upgrade deletes none of them earlier, that time replaces `limit_ms`, the topic's
 * view_longest_retention_ms, until the records from before the upgrade have expired. */
int64_t view_retention_in_force_ms(const struct view *v, const struct view_topic *t,
                                   int64_t limit_ms, int64_t now_ms);

#endif
