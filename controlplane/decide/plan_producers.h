/* Changes of a contract, other than of its schemas, that affect running producers. */
#ifndef DECIDE_PLAN_PRODUCERS_H
#define DECIDE_PLAN_PRODUCERS_H

#include "decide/plan.h"

/* Adds an impact for each field by which `now` rejects records that `was` accepted. */
void plan_producers(struct plan *p, const struct contract *was, const struct contract *now);
/* The same for timestamp.future, which applies in every mode and replaces a setting of a topic
 * without a contract. `old` may be NULL. */
void plan_future_limit(struct plan *p, const struct view_topic *old, const struct contract *now);
/* One such impact. field: as in the document. which: the records that are no longer valid. */
void plan_tell_rejected(struct plan *p, struct slice topic, enum contract_mode mode,
                        const char *field, const char *which);
/* Warns of headers in signing.headers that a tracing library sets after a record is signed. */
void plan_signed_headers(struct plan *p, const struct contract *now);

#endif
