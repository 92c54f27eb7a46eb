/* Derives a contract from what a topic already has: the latest schemas of its subjects, and its
 * settings. A policy with `adopt` applies such contracts (decide_adoption.c); writ adopt prints
 * them. */
#ifndef CATALOGUE_ADOPTION_H
#define CATALOGUE_ADOPTION_H

#include "catalogue/replica_growth.h"
#include "catalogue/schemas/subjects.h"

/* Was the topic's contract created by a policy? */
bool adoption_made(const struct view_topic *t);
/* `adopt.rules` of the policy that adopts the topic. */
enum rule_mode adoption_rule_mode(const struct view *v, struct slice name);
/* The latest version of the topic's subject for values or keys; NULL: there is none. */
const struct view_version *adoption_version(const struct view *v, struct slice name, bool is_key);
/* Finds the topic that a subject is named after. Returns false if the name does not have that
 * form. */
bool adoption_topic_of(struct slice context, struct slice subject, struct slice *name,
                       bool *is_key);
/* The compacted topic whose keys would carry the ID that this request registers, or NULL. */
struct request_subject;
const struct view_topic *view_compacted_topic_of(const struct view *v,
                                                 const struct request_subject *r);
/* Do the modes of the topic's subjects allow a policy to give it a contract? They do not while the
 * registry is read-only, or while further versions are being imported. */
bool adoption_is_allowed(const struct view *v, struct slice name);
/* A schema was registered for the topic's values or keys. Must a policy now give the topic a
 * contract, or add the key schema to the contract that it created? */
bool adoption_is_due(const struct view *v, struct slice name, bool is_key);
/* The settings of a new topic of this name: the defaults of the policies or else Kafka's, clamped
 * to the policies' limits. */
void adoption_defaults(const struct view *v, struct slice name, struct view_topic *out);
/* As both a contract and Kafka's cleanup.policy spell it. */
const char *adoption_cleanup_name(enum contract_cleanup cleanup);
/* The version's schema with its references embedded, in the arena. */
struct slice adoption_schema(const struct view *v, const struct view_version *of, struct arena *a);

struct adoption {
    const struct view_topic *settings; /* the topic's name and Kafka settings */
    int32_t partitions, replicas;
    enum replica_choice replica_choice;
    struct slice team, mode; /* empty: the policy's; without one, no team and `enforce` */
    struct rule_list rules;  /* copied conditions (conditions.h) */
    bool by_policy;          /* false: it is for a person to read and edit */
};
/* The contract as a JSON document. Without a registered value schema its format is bytes. */
void adoption_write(const struct view *v, const struct adoption *of, struct arena *a,
                    struct json_writer *w);
/* Returns the adoption of an existing topic, or of one that has only subjects so far. */
struct adoption adoption_of(const struct view *v, struct slice name, struct arena *a);

#endif
