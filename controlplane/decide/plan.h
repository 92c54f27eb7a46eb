/* One decision in progress: what it writes, what it reports, and what prevents it. Internal. */
#ifndef DECIDE_PLAN_H
#define DECIDE_PLAN_H

#include "base/map.h"
#include "base/omissions.h"
#include "catalogue/internal.h"
#include "catalogue/outcome.h"
#include "decide/plan_marks.h"
#include "decide/work_budget.h"
#include "policy/plan_code.h"
#include "policy/policy.h"

struct json_writer;
struct viewer;

enum departure {
    DEPARTURE_PRINCIPAL,
    DEPARTURE_TOPIC,
    /* These two never exist for a derived topic. */
    DEPARTURE_NAME,      /* the name becomes free */
    DEPARTURE_NAME_KEPT, /* it does so when a grace period ends */
    DEPARTURES
};

/* Any file may read a member. Only the owner of its group writes it, and others call the owner's
 * functions; tests/layer/owners.py checks this. plan_open.c initializes and frees all groups.
 * Pointers are borrowed or in the arena, unless a comment says otherwise. */
struct plan {
    /* What is decided, and on which state.
     * Owner: plan_open.c */
    struct catalogue *c;
    const struct request *r;
    const struct request_apply *apply; /* empty unless r is a REQUEST_APPLY */
    struct result *out;
    const struct view *v;
    struct report report; /* the catalogue's, which plan_close returns */
    struct arena report_arena;
    bool report_known;

    /* Containers to which every step adds, by the functions of their types.
     * Shared: others may pass their addresses.
     * Owner: plan_open.c */
    struct arena arena;
    struct facts facts; /* the writes and checks of the entry */
    struct plan_marks marks;
    struct work_budget *work;

    /* The lists of changes and impacts. Each is JSON values, separated by commas.
     * Owner: plan.c */
    struct bytes changes, same, impact; /* same: unchanged */
    struct bytes accepted;              /* the guards that were overridden */
    size_t impacts;                     /* including those that are not listed */
    size_t difference_lines;            /* of schemas, listed so far */
    struct omissions omitted;
    size_t created, updated, deleted, unchanged;
    size_t created_of[DOCUMENT_KINDS];
    struct map gone;                 /* u8 kind, name -> anything: the request deletes it */
    struct document_change *written; /* `changed`, and what the cluster changes itself; owned */
    size_t written_n, written_cap;
    bool has_unreadable; /* a document has failed plan_check_stored */
    const char *about;   /* "the Topic a.b", which a prune deletes; NULL: none */

    /* Further lists like `impact`.
     * Owner: plan_weakness.c */
    struct bytes weaknesses, notices;
    size_t weaknesses_n;

    /* The rest of the response.
     * Owner: plan_result.c */
    struct bytes body; /* after its version, if it is not the plan's */
    struct topic_id topic_id;
    struct slice access_report; /* as view_change.access */
    const char *pending_note;   /* for the requester of a change that waits */

    /* The audit record.
     * Owner: plan_audit.c */
    const char *action;
    struct slice target; /* "Topic/name" of the only change, "" when there are several */
    struct bytes detail; /* further members of its detail, each after a comma */
    struct bytes ended_changes, audited_documents; /* JSON values, separated by commas */
    size_t audited_documents_bytes[DOCUMENT_KINDS], audited_documents_omitted;

    /* What the decision relies on, and what later steps must know.
     * Owner: plan_conditions.c */
    bool strict; /* must be applied to exactly this version */
    bool policies_moved, policies_checked;
    bool grants_moved;
    bool grants_narrowed;         /* somebody may lose a permission */
    const struct policy **policy; /* as they will be */
    size_t policies_n;
    enum view_level raised_to;
    int32_t first_epoch; /* the leader epoch of new partitions */

    /* What needs approval (plan_waiting.h).
     * Owner: waiting_needs.c */
    struct bytes waits;         /* what nobody has approved yet, one need a line */
    struct slice waits_team;    /* the first team among these needs */
    struct bytes needs;         /* digests of all needs, and of their approvals */
    const char *open_teams;     /* those of MARK_TEAM, each after a space */
    const char *approved_teams; /* likewise, of MARK_TEAM_APPROVED */
    const char *not_shown;      /* the first need that the approver was not shown; NULL: none */
    const char *no_second;      /* why the approver does not count; NULL: nothing is against it */
    struct bytes approvers, need_topics; /* for the audit record: JSON strings, with commas */
    struct slice approver_lines;         /* the end of the approved change's summary */
    bool knows_approvers;                /* approver_lines has been set */
    bool knows_shown;                    /* MARK_SHOWN has been filled */
    bool collects_approvals;             /* need.is_collected */
    bool approval_advances;              /* the approver has approved a need that was open */
    bool needs_administrator;            /* for something that is still open */

    /* The pending change that is stored in place of the plan's facts.
     * Owner: plan_waiting.c */
    int64_t waiting_change;
    const char *message; /* for the requester; NULL: none */

    /* Whether MARK_DELETES has been filled.
     * Owner: waiting_effect.c */
    bool knows_deletes;

    /* The documents that the request changes. The array is owned.
     * Owner: access/approval_notes.c */
    struct document_change *changed;
    size_t changed_n, changed_cap;

    /* Their difference in access, which decision_end frees.
     * Owner: access/approval.c */
    struct access_difference *difference; /* or NULL */
    bool *difference_waits;               /* for each of its items */
    size_t difference_decided;            /* how many of them */

    /* The report of the effects on access while it is computed, or NULL. decision_end frees it.
     * Owner: access/effects.c */
    struct effects *effects;

    /* The request's entries of `internal`; NULL until they are needed.
     * Owner: access/internal_rivals.c */
    struct stated_entries *stated_entries;

    /* The contracts of the request, by name; NULL until they are needed.
     * Owner: access/owners.c */
    const struct contract **contracts;
    size_t contracts_n;

    /* What ceases to exist, by name.
     * Owner: access/departure_marks.c */
    struct map departed[DEPARTURES];
    bool has_departures;

    /* Reports about access.
     * Owner: access/decide_access.c */
    struct map openers; /* a topic, or prefix and '*' -> the view's Producers and Grants of it */
    bool openers_known;
    bool reported_hidden_prune;

    /* What the requester may see; NULL until it is needed.
     * Owner: plan_caller.c */
    struct viewer *viewer;

    /* Whether the decision was interrupted, so that nodes and partitions may have changed.
     * Owner: decide.c */
    bool paused;

    /* The ID under which the entry is sent in parts; 0: it is sent whole.
     * Owner: plan_finish.c */
    uint64_t staged;

    /* The documents of the request.
     * Owner: decide_documents.c */
    struct map documents; /* u8 kind, name -> struct request_document */
    size_t step, at;      /* which kind of step comes next, and for what */

    /* The Policies that the request creates or changes.
     * Owner: decide_policy.c */
    const struct policy **moved;
    size_t moved_n;

    /* Rules of Policies.
     * Owner: plan_rules.c */
    bool reported_hidden_rule, checked_rule_history;

    /* Contracts.
     * Owner: decide_topic.c */
    struct bytes digests; /* members of the audit record's "contracts": name and digest */
    size_t digests_n;
    struct map grants; /* a producer's topic, or prefix and '*' -> anything */
    bool grants_known;

    /* Topics, with or without a contract.
     * Owner: topic.c */
    struct map claims; /* a new topic's name, with '_' for '.' -> char *name */
    struct map texts;  /* the digest of a text that the plan writes -> anything */
    size_t partitions_added;

    /* What the leaders have reported, by topic.
     * Owner: record_counts.c */
    struct map records;
    bool records_known;

    /* The tombstones of topics that the plan deletes.
     * Owner: soft_delete.c */
    size_t tombstones;

    /* Replicas and leaders.
     * Owner: placing.c */
    struct assign *assign; /* where replicas lie, with those that this plan places; or NULL */
    struct {
        size_t partitions, leaders;
        struct slice first;
        size_t from, to; /* the member's bytes in detail */
    } placed;            /* the detail's member "placement", which all placings share */
    const struct view_topic *history_topic; /* the last one given to placing_touch_history */

    /* The IDs of schemas. `schemas` maps a schema_key or identity to the row with the ID that the
     * plan has given, and an ID to a marker if the plan writes its row in the registry.
     * Owner: schemas/schema_numbers.c */
    struct map schemas;
    struct slice schema_context;
    int64_t next_schema_id; /* of schema_context; 0: none has been requested */
    uint64_t schema_ids_rev;

    /* Whether the registry is known to be on.
     * Owner: schemas/decide_version.c */
    bool registry_on;

    /* The public keys that the plan adds -> char *kid.
     * Owner: decide_producer.c */
    struct map publics;

    /* The result of an allocation of producer IDs.
     * Owner: decide_cluster.c */
    int64_t first_producer_id;

    /* The result of a decision about a node.
     * Owner: decide_node.c */
    int32_t node_id;
    uint64_t broker_epoch;

    /* Declared readers; NULL until they are needed.
     * Owner: readers/reader_guard.c */
    struct declared_reads *declared_reads;
    struct reader_access *reader_access;

    /* The declarations that are still to be compared with their topics; NULL: none.
     * Owner: readers/reader_declarations.c */
    struct declared_reads *uncompared_reads;

    /* The progress of the checks for declared readers, or NULL. decision_end frees it.
     * Owner: readers/reader_settle.c */
    struct settling *settling;

    /* Where the relations of requests and replies begin.
     * Owner: replies/relation_state.c */
    struct reported_end **reported_ends; /* NULL until they are needed */
    size_t relation_starts_n;

    /* Erasures.
     * Owner: erasure */
    struct map erasure_steps; /* by the name of a step's row: it is written or copied */
    bool copy_has_erasures;

    /* Whether the plan has provided the secret of pseudonyms.
     * Owner: masks/decide_pseudonyms.c */
    bool has_pseudonym_secret;

    /* Links.
     * Owner: links */
    struct link_scopes *link_scopes; /* NULL until they are needed */
    bool has_site_link;

    /* Sites.
     * Owner: standby */
    struct importing *importing; /* site_import.h */
    struct map site_ends;        /* topic ID and partition -> struct request_site_end */
};

/* The cluster level after the plan's entry. */
static inline enum view_level plan_level(const struct plan *p)
{
    return p->raised_to > p->v->level ? p->raised_to : p->v->level;
}

/* Does the request carry out a pending change of a release before 0.8.0, with no Policy written
 * since it was requested? */
bool plan_approves_earlier_change(const struct plan *p);

/* ---- plan_open.c ---- */

void plan_open(struct plan *p, struct catalogue *c, const struct request *r, struct result *out);
void plan_close(struct plan *p);
/* Lets a step decide a request that it has derived. The caller puts the original back. */
void plan_substitute_request(struct plan *p, const struct request *r);

/* ---- plan_audit.c. The action and the target are borrowed. ---- */

void plan_set_action(struct plan *p, const char *action);
void plan_set_target(struct plan *p, struct slice target);
/* Appends JSON text to the detail. Each member begins with a comma. */
void plan_add_detail(struct plan *p, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Initializes a writer that appends one value to the detail. */
void plan_detail_writer(struct plan *p, struct json_writer *w);
void plan_remove_detail(struct plan *p, size_t from, size_t to);

/* ---- plan_result.c. Texts are borrowed. ---- */

void plan_add_body(struct plan *p, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
void plan_body_writer(struct plan *p, struct json_writer *w);
void plan_set_topic_id(struct plan *p, struct topic_id id);
void plan_set_pending_note(struct plan *p, const char *note);
void plan_set_access_report(struct plan *p, struct slice object);

/* ---- plan_conditions.c ---- */

/* The entry applies only to exactly the version that was decided on. */
void plan_require_same_version(struct plan *p);
/* The entry applies only while the Policies are unchanged. */
void plan_note_policies_checked(struct plan *p);
/* The plan creates, changes or deletes a Policy. */
void plan_note_policies_moved(struct plan *p);
/* Grants apply to other principals, so the last administrator may be lost. */
void plan_note_grants_moved(struct plan *p);
/* Somebody may lose a permission. */
void plan_note_grants_narrowed(struct plan *p);
void plan_raise_level(struct plan *p, enum view_level level);
void plan_set_policies(struct plan *p, const struct policy **policy, size_t n); /* borrowed */
void plan_set_first_epoch(struct plan *p, int32_t epoch);

/* ---- For a plan that waits for approval, each owner discards what will not happen. ---- */

void plan_discard_facts(struct plan *p);
void plan_discard_changes(struct plan *p);
void plan_discard_weaknesses(struct plan *p);
void plan_discard_result(struct plan *p);
void plan_discard_conditions(struct plan *p);
void plan_discard_schema_numbers(struct plan *p);

/* ---- changes, violations and impacts ---- */

/* Is a resource of this kind there once the plan is done? */
bool plan_has(struct plan *p, enum document_kind kind, struct slice name);
bool plan_goes(struct plan *p, enum document_kind kind, struct slice name);
void plan_mark_gone(struct plan *p, enum document_kind kind, struct slice name);
struct request_document *plan_document(struct plan *p, enum document_kind kind, struct slice name);

/* index: of the document in the request, or -1. */
void plan_violation(struct plan *p, int index, enum plan_code code, const char *pointer,
                    const char *fmt, ...) __attribute__((format(printf, 5, 6)));
/* Takes errors over, pointers prefixed, and frees them. */
void plan_violations(struct plan *p, int index, struct document_errors *errors);
/* Call for the text of a document row. One that cannot be parsed would end every node, so it
 * is a violation. `cut`: a contract without schema and examples. */
void plan_check_stored(struct plan *p, int index, struct slice text, bool cut);
/* A guard: true when it was overridden by name, which the audit record then says; else a violation
 * of that code. */
bool plan_guard(struct plan *p, int index, enum plan_code guard, const char *pointer,
                const char *fmt, ...) __attribute__((format(printf, 5, 6)));
/* The same without the violation, for a guard that rejects only one item of a request. */
bool plan_overrides(struct plan *p, enum plan_code guard);
/* Names the guard in the audit record, once. */
void plan_note_accepted(struct plan *p, enum plan_code guard);
/* How many of this kind there will be, deletions not counted. */
size_t plan_count(struct plan *p, enum document_kind kind);
/* The resource's team lets the principal change it (request.owner_checked)? Else a violation. */
bool plan_owner(struct plan *p, int index, struct slice team);
/* What the violations of plan_owner name, until it is set again. Borrowed; may be NULL. */
void plan_set_about(struct plan *p, const char *about);
/* May who asks delete this, which the set does not name? Else a violation that names it. */
bool plan_may_prune(struct plan *p, enum document_kind kind, struct slice name);
/* Does the contract decide what the topic takes? */
bool plan_is_judged(const struct plan *p, const struct contract *k);
/* Which documents that are there let others write or read a new topic, by its name. */
void plan_tell_opened(struct plan *p, const struct contract *k);
/* Who asks, where nobody's right to do so is looked at: by Kafka's requests, while access is off.
 * Else "". */
struct slice plan_unchecked(const struct plan *p);
/* By the teams as they are, not as the request would have them. */
bool plan_is_member(const struct plan *p, struct slice team, struct slice principal);
/* If-Match and If-None-Match of a request about one resource; version 0: it does not exist. */
bool plan_condition(struct plan *p, uint64_t version);

/* old or now NULL: created, deleted; same: unchanged. `now` may be NULL with old NULL for topics
 * without contract. */
void plan_change(struct plan *p, const char *action, enum document_kind kind, struct slice name,
                 const struct document *old, const struct document *now);
/* The member "fields" of an update, with the lines in which schemas and rules differ. */
void plan_write_readable_fields(struct plan *p, struct json_writer *w, const struct document *old,
                                const struct document *now);
/* A change with given fields: JSON objects {"pointer","old","new"}, comma-separated. */
void plan_change_fields(struct plan *p, const char *action, enum document_kind kind,
                        struct slice name, struct slice fields);
void plan_list_deleted_group(struct plan *p, struct slice name);
/* These count what is created without an item in the list of changes. */
void plan_count_credential(struct plan *p);
void plan_count_restored(struct plan *p, enum document_kind kind);
void plan_impact(struct plan *p, enum plan_code code, enum document_kind kind, struct slice name,
                 int64_t records, const char *fmt, ...) __attribute__((format(printf, 6, 7)));
/* Every limit on a list of a plan reports what it leaves out by one of these three. `topic` may be
 * empty. Nothing is reported about a topic that the caller may not see. */
void plan_omit(struct plan *p, enum omission_kind kind, const char *code, struct slice topic,
               size_t count);
/* Counts an item in *n, and returns whether it is among the first `most`. */
bool plan_lists(struct plan *p, enum plan_code code, struct slice topic, size_t *n, size_t most);
/* Returns `is_affordable`. If that is false, counts a topic that is not examined for the code. */
bool plan_examines(struct plan *p, enum plan_code code, bool is_affordable);

/* Judges, answers, and encodes the entry if one is needed. */
void plan_finish(struct plan *p, struct bytes *entry);

/* --- the parts of a decision (decide_*.c) --------------------------------------------------------
 */

#define DECIDE(kind, function, size) void function(struct plan *p);
#define SETTLE(function)             void function(struct plan *p);
#include "decide/deciders.def"
#include "policy/contract.h"

/* Examines documents, topics and policies until the step is over. Returns false if none is left. */
bool decide_documents(struct plan *p, size_t work);
/* These free what the functions of SETTLE keep between steps. They can be called at any time. */
void approval_end(struct plan *p);
void effects_end(struct plan *p);
void readers_end(struct plan *p);
/* The Grants and Teams as they will be. The caller releases them with access_unref. */
struct access_rules *plan_access_rules(struct plan *p);

/* The row of a node; false: it has none (*out is then empty but for the id). */
bool node_get(struct plan *p, int32_t id, struct row *out);
/* The decision is about this node: in the audit record and in the result. */
void node_target(struct plan *p, int32_t id);
bool node_ok(struct plan *p, const struct view_node *n);
void node_addresses(struct row *r, const struct view_node *n);
/* The joining node takes this ID. */
void node_joins(struct plan *p, int32_t id);
/* A first voter that has not started yet: its row, with no incarnation and no broker epoch. */
void node_awaited(struct plan *p, const struct view_node *n);
/* Deletes join tokens that have expired, and those for `node`. How many are left. */
size_t tokens_sweep(struct plan *p, int32_t node);
void plan_put_credential(struct plan *p, const struct request_credential *k); /* without checks */
/* Returns true if no rotation of the authority is in progress; otherwise reports that in the
 * result. */
bool authority_stands(struct plan *p);

/* decide_version.c: the number of a contract's schema; what the registry has of it. part: its text.
 */
int32_t contract_value_id(struct plan *p, const struct request_document *d);
void contract_version(struct plan *p, const struct request_document *d,
                      const struct view_topic *old, const struct text_part *part, int32_t id);
/* The same for the contract of a backup. Versions that were deleted with its topic live again. */
void contract_version_restore(struct plan *p, const struct request_document *d,
                              const struct text_part *part, int32_t id);
void proposal_accepted(struct plan *p);                                 /* request.proposal */
void contract_versions_end(struct plan *p, const struct view_topic *t); /* it is deleted */
/* A deleted topic is brought back: those that went with it live again. */
void contract_versions_return(struct plan *p, const struct view_topic *kept);

bool plan_put_document(struct plan *p, const struct document *d);   /* false: it is unchanged */
void plan_check_team(struct plan *p, int index, struct slice team); /* it must exist */
void plan_team(struct plan *p, int index, const struct document *d);
void plan_policy(struct plan *p, int index, const struct document *d);
void plan_grant(struct plan *p, int index, const struct document *d); /* or a quota */
/* What a policy that is new or changed (plan.moved) says of a topic that is there: told when all
 * documents have been looked at. */
void plan_policy_topic(struct plan *p, const struct policy *policy, const struct view_topic *t);
void plan_producer(struct plan *p, int index, const struct document *d);
/* decide_schema.c: the contract's schemas may be other ones than the topic's, or than those that
 * applications have registered for it. now: of values, with its number; it and old may be NULL. */
void plan_schemas(struct plan *p, int index, const struct document *d, const struct schema *now,
                  int32_t id, const struct view_topic *old);
void plan_topic(struct plan *p, int index, const struct request_document *d);
/* A contract that comes into force, and nobody may write under it. */
void topic_tell_nobody(struct plan *p, const struct contract *k);
/* Deletions, with their guards. */
void plan_topic_delete(struct plan *p, int index, const struct view_topic *t, bool guarded);
/* The producer's part of its deletion: keys and grants. */
void plan_producer_delete(struct plan *p, const struct view_document *d);
void plan_document_delete(struct plan *p, int index, const struct view_document *d);

/* Shared by the contract's and Kafka's ways to a topic. */
bool plan_name_ok(struct slice name, char why[128]);
/* The topic is the cluster's own: false, and the result says so. */
bool topic_not_internal(struct plan *p, struct slice name);
/* Name of a living topic that differs from `name` only in '.' and '_', or NULL slice. */
struct slice topic_collision(struct plan *p, struct slice name);
void topic_put_claim(struct plan *p, struct slice name);
/* Where replicas lie, with those that this plan has placed. */
struct assign *plan_assign(struct plan *p);
/* Can so many replicas be placed? Else why not. */
bool topic_replicas_ok(struct plan *p, int32_t replicas, char why[160]);
/* The same for what the request names by hand: new partitions [from, to) of so many replicas. */
bool topic_placed_ok(struct plan *p, int32_t from, int32_t to, int32_t replicas, char why[160]);
/* Rows for further partitions up to `to`, where the request says or, if it does not, where there is
 * most room; old NULL: a new topic. */
void topic_put_partitions(struct plan *p, struct slice id, const struct view_topic *old, int32_t to,
                          int32_t replicas);
/* Version of the first contract or state of a topic of this name. */
int64_t topic_first_version(struct plan *p, struct slice name);
struct topic_id topic_new_id(struct plan *p, struct slice name);
/* same_text.c: where the schema or an example of `now` is the same JSON as in `old`, it gets the
 * old text (borrowed); whether any did. */
bool topic_keep_texts(struct plan *p, struct document *now, const struct contract *old);
/* Writes the text that a row names by its digest, unless it is there. */
void plan_text(struct plan *p, const struct text_part *part);
/* The next number for a schema of plan.schema_context. */
int64_t plan_schema_number(struct plan *p);
/* Ensures that an ID imported from another registry is not assigned again. */
void plan_reserve_schema_number(struct plan *p, int32_t id);
void plan_set_schema_context(struct plan *p, struct slice context);
/* Adds to plan.schemas. Returns the key's previous value, or NULL. */
void *plan_note_schema(struct plan *p, struct slice key, void *value);
/* The row of meta that says which comes next in a context. */
const char *schema_numbers_name(struct plan *p, struct slice context);
/* Puts a row of topic that differs from `t` only in rev, version and time. */
struct row topic_row_of(struct plan *p, const struct view_topic *t);

#endif
