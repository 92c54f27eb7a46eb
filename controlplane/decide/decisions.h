/* Decisions about single kinds of request. */
#ifndef DECIDE_DECISIONS_H
#define DECIDE_DECISIONS_H

#include "catalogue/view.h"
#include "decide/plan.h"

/* ---- decide_adoption.c: A policy with `adopt` gives a topic its contract as soon as both the
 * topic and a schema for its values exist. Either may come first. */
/* Called when a Kafka client creates a topic. config must have space for ADOPTION_CONFIGS more
 * settings. Returns true if the request is decided, as a topic with a contract or as an error.
 * Returns false if the topic is to be created without a contract, using the updated config. */
enum { ADOPTION_CONFIGS = 5 };
bool adoption_at_creation(struct plan *p, struct view_config *config, size_t *config_n);
/* SUBJECT_CONTRACT: a schema was registered for a topic that exists. */
void adoption_at_registration(struct plan *p);
/* Validates a new or changed policy that has `adopt`. */
void adoption_check_policy(struct plan *p, int index, const struct policy *policy);

/* ---- decide_conflict.c: Records that two replicas of a partition have conflicting acknowledged
 * records (view_conflict). */
void conflict_begin(struct plan *p, const struct view_topic *t, int32_t partition,
                    const struct view_conflict *conflict);
/* A new history begins with a log that ends at `end`. Returns the offset below which readers of
 * either replica have seen that log, and deletes the record of a conflict, if there is one. The
 * caller writes the topic's row or deletes the topic. */
int64_t conflict_end(struct plan *p, const struct view_topic *t, int32_t partition, int64_t end);

/* ---- decide_growth.c: Topics that leave their replicas to the cluster (replica_growth.h). */
/* For a topic without a contract. The view has the choice only if the topic's row is written too.
 */
void growth_record_choice(struct plan *p, struct topic_id id, bool is_chosen);
/* The request takes a replica away from a partition of the topic. */
void growth_note_removal(struct plan *p, const struct view_topic *t);

/* ---- decide_kafka.c: The decisions of Kafka's requests, for a link. p->r must have the payload
 * `topic`. Policies do not apply, because the source has already made the change. Internal to the
 * module. */
void topic_create_linked(struct plan *p); /* sets p->topic_id */
/* Adds partitions and changes settings. The topic has no contract. */
void topic_alter_linked(struct plan *p, const struct view_topic *t);

/* ---- decide_level.c: The feature gate (catalogue/features.h) as decisions use it. */
/* May the plan use this feature? If every node supports its level and the level has not been raised
 * yet, the plan raises it. Returns false if the plan is rejected; the message names the feature and
 * the nodes that lack support. */
bool plan_needs(struct plan *p, enum feature feature);
/* Likewise for a level, where `what` describes what needs it. */
bool plan_needs_level(struct plan *p, enum view_level level, const char *what);
/* Stores view.upgraded_ms. */
void plan_put_upgraded(struct plan *p, int64_t upgraded_ms);

/* ---- decide_once.c: Contracts that store a record once (docs/how-to/exactly-once.md). */
struct plan;

/* Reports the impact on producers. */
void plan_once(struct plan *p, const struct contract *k, const struct view_topic *old);

/* ---- decide_topic.c */
/* Writes a new version of the topic's contract, without any check, and leaves its partitions. */
void topic_put_contract(struct plan *p, const struct document *d, const struct view_topic *old);

#endif
