/* The steps of a plan that each examine one subject. */
#ifndef DECIDE_PLAN_STEPS_H
#define DECIDE_PLAN_STEPS_H

#include "decide/plan.h"

/* ---- plan_compaction.c: Decides when a topic's records may be compacted. Before Writ supported
 * compaction, `compact` kept everything, so a topic without a contract needs a mark
 * (CONFIG_COMPACTION). Topics that become `compact` now get the mark automatically, and older ones
 * only on request. */
/* Returns the mark to add to the request's parsed settings. Its name is NULL if none is needed
 * or the settings already have one. old is NULL for a new topic. */
struct view_config compaction_mark(struct plan *p, const struct view_topic *old,
                                   const struct view_config *config);
/* May these settings put the mark on an existing topic? If not, the plan is rejected. */
bool compaction_may_begin(struct plan *p, const struct view_topic *t,
                          const struct view_config *config);
/* Could these settings lose records that a `compact` topic has kept, through retention or a
 * shorter minimum lag? */
bool compaction_keeps_less(const struct view_topic *old, const struct view_topic *now);
/* Checks a contract's cleanup policy: the cluster level that it needs, and the guard against
 * losing records. */
void compaction_check_contract(struct plan *p, int index, const struct contract *k,
                               const struct view_topic *old);

/* ---- plan_deprecation.c: What a plan says about deprecated topics. None of it blocks a change. */
/* For a document that the plan creates or changes: the users of a deprecated topic, or the
 * deprecated topics that another kind of document begins to use. */
void plan_tell_deprecations(struct plan *p, const struct document *d);

/* ---- plan_kept_records.c: Guards a change that lowers the limit on a topic's quarantined records,
 * waiting retries and dead letters. */
/* Called for a contract of the request, and for one that a new or changed Policy covers. */
void plan_kept_records(struct plan *p, int index, const struct contract *k);

/* ---- plan_listing.c: What a change of `derived_topics` means for running consumers. Internal to
 * the module. */
/* Called for a new, changed or unchanged contract. Only reports impacts. */
void plan_listing(struct plan *p, const struct contract *k);

/* ---- plan_objects.c: A topic's object store is created when its contract allows uploads, and
 * deleted with the topic. Internal to the module. */
/* Called for a new, changed or unchanged contract. Creates or adjusts the store, and reports what
 * a change of `attachments` means for applications. */
void plan_objects(struct plan *p, int index, const struct contract *k);
/* Reports a violation and returns true if the name is that of an object store. */
bool object_store_is_named(struct plan *p, int index, struct slice name);
/* May a request change or delete this topic directly? Sets the error and returns false for an
 * object store. */
bool object_store_is_not(struct plan *p, const struct view_topic *t);
/* Returns why a topic of this name cannot have an object store, or NULL if it can. */
const char *object_store_obstacle(struct plan *p, struct slice topic);

/* ---- plan_producers.c: Changes of a contract, other than of its schemas, that affect running
 * producers. */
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

/* ---- plan_quarantine.c: A topic's quarantine is created according to the contract's mode and
 * deleted with the topic. Internal to the module. */
/* Called for a new, changed or unchanged contract. Creates or adjusts the quarantine if the mode
 * needs one. */
void plan_quarantine(struct plan *p, int index, const struct contract *k);
/* REQUEST_QUARANTINE: creates the quarantine of the topic with `once` that the request names. */
void decide_quarantine(struct plan *p);
/* Reports a violation and returns true if the name is a quarantine, which cannot have a
 * contract. A new topic that takes the name of another team's future quarantine is also a
 * violation, but returns false. */
bool quarantine_is_named(struct plan *p, int index, struct slice name);
/* May the quarantine be deleted on its own? If its topic needs it, sets the error and returns
 * false. */
bool quarantine_is_free(struct plan *p, const struct view_topic *t);
/* Is a backup restoring the quarantine of an existing topic? That topic may have another mode by
 * now. */
bool quarantine_returns(const struct view *v, struct slice name);

/* ---- plan_queue.c: What a change of a contract means for the queues on its topic. Internal to the
 * module. */
/* `old` is NULL for a new topic. */
void plan_tell_queues(struct plan *p, int index, const struct contract *k,
                      const struct view_topic *old);
/* Reports a webhook whose own delays outlast the records of its topic. */
void plan_tell_webhook_retention(struct plan *p, const struct webhook *w, const struct contract *k);

/* ---- plan_ineffective.c: The guard checks-nothing. Internal to the module. */
/* `schema` is the compiled value schema, or NULL. `old` is NULL for a new topic. */
void plan_guard_schema_mistakes(struct plan *p, int index, const struct document *d,
                                const struct schema *schema, const struct view_topic *old);
/* Reports conditions that no record can meet under the topic's schema, as it is after the plan.
 * `index` and `pointer` say what the request changes: the webhook's filter, or that schema. */
void plan_check_webhook_filter(struct plan *p, int index, const char *pointer,
                               const struct webhook *w);

/* ---- plan_retry.c: Retry and dead-letter topics are created when their group requests them, kept
 * consistent with their contract, and deleted with it. Internal to the module. */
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

/* ---- plan_team_quotas.c: What Quotas for teams mean for a plan. Internal to the module. */
/* Warns of a Quota for a team that has no effect. */
void team_quota_tell_idle(struct plan *p, const struct quota *q);

/* ---- plan_weakness.c: The plan's members "weaknesses" and "notices". They are not impacts,
 * because commands print impacts on standard output, which scripts compare. */
/* Adds the weaknesses of a contract that the plan creates or changes. The caller checks that
 * the topic may be shown. */
void plan_tell_weaknesses(struct plan *p, const struct request_document *d);
/* Adds a row NOTICE of plan_codes.def. `kind` and `name` are those of its cause. */
void plan_notice(struct plan *p, enum plan_code code, const char *kind, struct slice name,
                 const char *detail, const char *remedy);

#endif
