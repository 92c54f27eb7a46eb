/* The replicated state of the cluster in SQLite (in memory), and the two halves of every change:
 *
 *   decide(request) -> facts + result     on the controller, over what it has applied
 *   apply(facts)    -> new state          on every node, in Raft's order
 *
 * This module applies; controlplane/decide decides. Facts are rows with the version each expects; a
 * fact that does not fit makes the whole entry a no-op with its result (docs/decisions/0004). Pure:
 * no file, no clock, no randomness of its own. The relational schema, catalogue/state.def, is
 * the documentation of the model. One owner thread; the views that it publishes may be used by any.
 */
#ifndef CATALOGUE_CATALOGUE_H
#define CATALOGUE_CATALOGUE_H

#include "audit/audit.h"
#include "catalogue/report.h"
#include "catalogue/request.h"
#include "catalogue/view.h"

struct catalogue;

int catalogue_open(struct catalogue **out, struct err *err); /* empty state, version 0 */
void catalogue_close(struct catalogue *c);

/* Facts about the running cluster that guards need (records in a topic, ...); NULL: none known. */
void catalogue_set_report(struct catalogue *c, const struct report *r);

/* Does the decision depend on what topics hold? Else it needs no report. */
bool catalogue_wants_report(const struct catalogue *c, const struct request *r);

/* Nodes that cannot do a leader's work now, as the controller hears them: decisions let them lead
 * only where nobody else can. Copied; more than CATALOGUE_NODES_MAX are ignored. */
void catalogue_set_unfit(struct catalogue *c, const int32_t *node, size_t n);
/* The ill ones among them, which also stay out of the ISRs that can do without them. Copied. */
struct exclusions;
void catalogue_set_exclusions(struct catalogue *c, const struct exclusions *e);

bool catalogue_has_subjects(const struct catalogue *c);
/* Records the nodes that are not known to support this level, at most CATALOGUE_NODES_MAX. They
 * count for the lower levels too, until a later call says otherwise. Before the first call, no node
 * is known to support any level. */
void catalogue_allow_levels_to(struct catalogue *c, enum view_level level, const int32_t *behind,
                               size_t n);
/* The same for VIEW_LEVEL_LAST. */
void catalogue_allow_level(struct catalogue *c, const int32_t *behind, size_t n);
/* For a catalogue that is built from documents alone: it has no history of schemas, so contracts
 * must not get subjects that pretend to be complete. */
void catalogue_set_without_history(struct catalogue *c, bool without);
/* For the same catalogue: a topic that is new to it may exist in a cluster, with older schemas. */
void catalogue_set_topics_may_exist(struct catalogue *c, bool may_exist);
/* Whether the deciding node has an object store. Without one, tiering can be turned on only if the
 * cluster already knows a store. Before the first call, a store is assumed. */
void catalogue_set_tier_store(struct catalogue *c, bool configured);
/* The controller's node id for the views to come (-1 unknown): not part of the state. */
void catalogue_set_controller(struct catalogue *c, int32_t node_id);

/* Applies one committed entry at Raft index `index` (asserted to be the next applied or later).
 * Cannot fail: an entry that does not fit the state is a no-op. *out has the result for the one who
 * asked (request_id inside). audit_line, if the entry carries one, is appended for the caller's
 * audit file. `schemas` may hold compiled schemas that were prepared with the request (NULL on
 * other nodes). */
void catalogue_apply(struct catalogue *c, uint64_t index, struct slice facts,
                     const struct request *prepared, struct result *out, struct bytes *audit_line);

/* The same in steps, for a thread that has other work: begin, then more() until it says false and
 * has filled out and audit_line. `work` bounds one step: so many rows or documents. facts and
 * prepared are borrowed until then. Meanwhile everybody sees the state as it was before, and
 * nothing may be decided, snapshot or restored. */
void catalogue_apply_begin(struct catalogue *c, uint64_t index, struct slice facts,
                           const struct request *prepared);
bool catalogue_apply_more(struct catalogue *c, size_t work, struct result *out,
                          struct bytes *audit_line);
bool catalogue_is_applying(const struct catalogue *c);

/* The change of which the log has brought parts but not the end; 0: none. A controller that is not
 * at work on it gives it up, by the entry of decide_drop_staged. */
uint64_t catalogue_staged(const struct catalogue *c);

uint64_t catalogue_version(const struct catalogue *c);
/* Size of the state against CATALOGUE_STATE_MAX_BYTES (catalogue/limits.h), for metrics. */
size_t catalogue_size_bytes(struct catalogue *c);
uint64_t catalogue_applied_index(const struct catalogue *c);
/* Rows written and deleted by entries so far: the work that it takes to apply them again. */
uint64_t catalogue_rows_written(const struct catalogue *c);
struct audit_head catalogue_audit_head(const struct catalogue *c);

/* The current view; the caller gets a reference. */
const struct view *catalogue_view(struct catalogue *c);

/* The state as an image, appended to *out, and back. */
void catalogue_snapshot(struct catalogue *c, struct bytes *out);
int catalogue_restore(struct catalogue *c, struct slice image, struct err *err);
/* Lists the topics that can still be read in an image that catalogue_restore rejects. */
typedef void catalogue_topic_visit(void *arg, const struct topic_id *id, struct slice name);
void catalogue_image_topics(struct slice image, catalogue_topic_visit *visit, void *arg);

/* Incremental hash over logical rows: equal states have equal digests on all nodes. */
void catalogue_digest(struct catalogue *c, uint8_t out[32]);

/* Queries for the API that the view does not answer; JSON into out. */
int catalogue_export(struct catalogue *c, struct bytes *out, struct err *err); /* documents */
/* The same, without the documents that Links follow. */
void catalogue_export_own(struct catalogue *c, struct bytes *out);
/* The contracts that a topic has had, newest first: JSON objects separated by commas. */
int catalogue_topic_history(struct catalogue *c, struct slice topic, struct bytes *out,
                            struct err *err);

/* The certificate and key of the cluster's authority, which signs those of nodes; false: it has
 * none. */
bool catalogue_authority(struct catalogue *c, struct bytes *cert_pem, struct bytes *key_pem);
/* Certificates of the authorities that nodes trust: two while it is changed. */
bool catalogue_trusted(struct catalogue *c, struct bytes *certs_pem);
/* What the admin token is made of, if it was changed before FEATURE_NODE_KEYS. */
bool catalogue_admin_secret(struct catalogue *c, uint8_t out[32]);

/* Checks internal relations; for tests after each step. */
void catalogue_check_invariants(struct catalogue *c);

#endif
