/* A policy with `adopt` gives a topic its contract as soon as both the topic and a schema for its
 * values exist. Either may come first. */
#ifndef DECIDE_DECIDE_ADOPTION_H
#define DECIDE_DECIDE_ADOPTION_H

#include "decide/plan.h"

/* Called when a Kafka client creates a topic. config must have space for ADOPTION_CONFIGS more
 * settings. Returns true if the request is decided, as a topic with a contract or as an error.
 * Returns false if the topic is to be created without a contract, using the updated config. */
enum { ADOPTION_CONFIGS = 5 };
bool adoption_at_creation(struct plan *p, struct view_config *config, size_t *config_n);
/* SUBJECT_CONTRACT: a schema was registered for a topic that exists. */
void adoption_at_registration(struct plan *p);
/* Validates a new or changed policy that has `adopt`. */
void adoption_check_policy(struct plan *p, int index, const struct policy *policy);

#endif
