/* Retry and dead-letter topics are created when their group requests them, kept consistent with
 * their contract, and deleted with it. Internal to the module. */
#ifndef DECIDE_PLAN_RETRY_H
#define DECIDE_PLAN_RETRY_H

#include "decide/plan.h"

/* Called for a new, changed or unchanged contract. Adjusts its existing retry topics to match. */
void plan_ladders(struct plan *p, int index, const struct contract *k);
/* Reports a violation if a contract uses the name of a retry or dead-letter topic. */
bool ladder_is_named(struct plan *p, int index, struct slice name);
/* For REQUEST_TOPIC_CREATE. Returns false, without deciding anything, if the name is not that of
 * a retry or dead-letter topic or if the topic exists. */
bool decide_ladder(struct plan *p);
/* Kafka requests cannot change a retry or dead-letter topic: sets the error and returns false
 * for one. */
bool ladder_is_not(struct plan *p, const struct view_topic *t);
/* Iterates over the retry and dead-letter topics of `t`. Start with *at = 0; returns NULL at the
 * end. For a soft-deleted topic, returns the soft-deleted ones. */
const struct view_topic *ladder_next(struct plan *p, const struct view_topic *t, size_t *at);

#endif
