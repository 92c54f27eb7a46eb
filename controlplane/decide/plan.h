/* One decision in the making: what is written, what is told, what is in the way. Internal. */
#ifndef DECIDE_PLAN_H
#define DECIDE_PLAN_H

#include "base/map.h"
#include "base/omissions.h"
#include "catalogue/internal.h"
#include "catalogue/outcome.h"
#include "decide/plan_marks.h"
#include "policy/plan_code.h"
#include "policy/policy.h"

struct viewer;

struct plan {
    struct catalogue *c;
    const struct request *r;
    const struct request_apply *apply; /* empty unless r is a REQUEST_APPLY */
    struct result *out;
    const struct view *v; /* the state decided on; borrowed */
    struct arena arena;
    struct facts facts;
    struct bytes changes, same, impact; /* JSON objects, separated by commas; same: unchanged */
    size_t impacts;                     /* also those that are not told one by one */
    struct bytes weaknesses;            /* like impact (plan_weakness.c) */
    size_t weaknesses_n;
    struct bytes notices; /* likewise */
    struct omissions omitted;
    size_t created, updated, deleted, unchanged;
    size_t created_of[DOCUMENT_KINDS];
    const char *action;    /* for the audit record */
    struct slice target;   /* "Topic/name" of the only change, "" when there are several */
    struct bytes accepted; /* guards that were overridden: JSON strings, separated by commas */
    bool strict;           /* must be applied to exactly this version */
    int64_t first_producer_id, waiting_change;
    struct topic_id topic_id;
    int32_t node_id;
    uint64_t broker_epoch;
    struct bytes detail;  /* further members of the audit record's detail, each after a comma */
    struct bytes digests; /* members of the detail's "contracts": name and digest */
    size_t digests_n;
    struct bytes body;     /* of the result, after its version; when it is not the plan's */
    struct assign *assign; /* where replicas lie, with those that this plan places; or NULL */
    struct {
        size_t partitions, leaders;
        struct slice first;
        size_t from, to; /* the member's bytes in detail */
    } placed;            /* the detail's member "placement", which all placings share */
    const struct view_topic *history_topic; /* the last whose row decide_history.c has written */
    int32_t first_epoch;                    /* the leader epoch of new partitions */

    /* The state as it will be. Keys: u8 kind, name. */
    struct map documents; /* -> struct request_document *: in the request */
    struct map gone;      /* -> anything: deleted by it */
    struct map claims;    /* topic name with '_' for '.' -> char *name: claimed by it */
    struct map texts;     /* digest -> anything: written by it */
    struct map schemas; /* schema_key, identity -> struct row *: given an id by it; id -> anything:
                         * its row in the registry */
    struct map publics; /* public key -> char *kid: added by it */
    struct map grants;  /* a producer's topic, or prefix and '*' -> anything; see grants_known */
    bool grants_known;
    struct map openers; /* a topic, or prefix and '*' -> the view's Producers and Grants of it */
    bool openers_known;
    const struct policy **policy;
    size_t policies_n;
    bool policies_moved, policies_checked;
    bool grants_moved;
    bool grants_narrowed;      /* somebody may lose a permission */
    enum view_level raised_to; /* decide_level.c */
    size_t difference_lines;   /* of schemas, told so far */
    size_t times_told;         /* one word on old times is enough for a folder */
    int64_t next_schema_id;    /* 0: not asked for yet; of schema_context */
    uint64_t schema_ids_rev;
    struct slice schema_context;
    bool registry_on; /* decide_version.c */
    size_t topics_added, partitions_added;

    /* Of documents: which kind of step comes next, and for what (decide_documents.c). */
    size_t step, at;
    const struct policy **moved; /* new or changed by the request */
    size_t moved_n;
    bool paused;     /* nodes and partitions may have changed meanwhile */
    uint64_t staged; /* the id under which it travels in parts; 0: it does not */

    struct plan_marks marks;
    struct importing *importing; /* site_import.h */

    struct report report; /* the catalogue's, on loan */
    struct arena report_arena;
    bool report_known;
    struct map records; /* topic -> struct record_facts *, of the report; see records_known */
    bool records_known;
    size_t tombstones; /* of topics that it deletes */

    /* What nobody has agreed to yet, one thing a line, and whose consent the first one needs
     * (plan_waiting.h). */
    struct bytes waits;
    struct slice waits_team;
    struct bytes needs;    /* digests of these things, and of those that are approved */
    const char *not_shown; /* the first one that the approver was not shown; NULL: none */
    const char *no_second; /* why the approver does not count; NULL: nothing is against it */
    struct viewer *viewer; /* plan_caller.h */
    const char *message;   /* for who asked; NULL: none */
    const char *about;     /* "the Topic a.b", which a prune deletes; NULL: none */
};

/* The cluster level after the plan's entry. */
static inline enum view_level plan_level(const struct plan *p)
{
    return p->raised_to > p->v->level ? p->raised_to : p->v->level;
}

/* Does the request carry out a pending change of a release before 0.8.0, with no Policy written
 * since it was requested? */
bool plan_approves_earlier_change(const struct plan *p);

void plan_open(struct plan *p, struct catalogue *c, const struct request *r, struct result *out);
void plan_close(struct plan *p);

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
/* Names the guard in the audit record, once. */
void plan_note_accepted(struct plan *p, enum plan_code guard);
/* How many of this kind there will be, deletions not counted. */
size_t plan_count(struct plan *p, enum document_kind kind);
/* The resource's team lets the principal change it (request.owner_checked)? Else a violation. */
bool plan_owner(struct plan *p, int index, struct slice team);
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

/* Looks at `work` more documents, topics or policies; false: all has been looked at. */
bool decide_documents(struct plan *p, size_t work);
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
/* The row of meta that says which comes next in a context. */
const char *schema_numbers_name(struct plan *p, struct slice context);
/* Puts a row of topic that differs from `t` only in rev, version and time. */
struct row topic_row_of(struct plan *p, const struct view_topic *t);

struct record_facts {
    bool known;
    int64_t records, bytes;
};
/* How old the report is: it may have been made after the request. */
int64_t plan_report_age_ms(struct plan *p);
struct record_facts plan_records(struct plan *p, const struct view_topic *t);

#endif
