/* The guard breaks-reader, and the `reads` of Producers (docs/how-to/change-a-schema.md). Internal
 * to the module. */
#ifndef DECIDE_PLAN_READERS_H
#define DECIDE_PLAN_READERS_H

#include "base/field_change.h"
#include "catalogue/readers/declared_reads.h"
#include "decide/plan.h"

/* ---- plan_readers.c ---- */

/* A contract changes. `schema` is its compiled schema, or NULL; so may `old` be. */
void readers_check_contract(struct plan *p, int index, const struct contract *k,
                            const struct schema *schema, const struct view_topic *old);
void readers_check_delete(struct plan *p, int index, const struct view_topic *t);
/* A Policy can turn governance off for a contract that does not change. */
void readers_check_governance(struct plan *p, const struct view_topic *t);
/* The request's contract for a topic with protected fields; NULL: it does not change. */
const struct request_document *readers_changed_contract(struct plan *p, struct slice topic);

/* ---- reader_guard.c ---- */

/* A service that is protected, with the fields that it declares before and after the request. */
struct protected_reader {
    const struct producer *service;
    struct slice topic;
    struct field_change *field;
    size_t n;
};

struct protected_readers {
    struct protected_reader *item; /* in the plan's arena */
    size_t n;
    struct field_change *field; /* those of all items, one after another */
    size_t fields_n;
};

/* The declarations and the permissions before the request. Computed once for each plan. */
struct declared_reads readers_declared(struct plan *p);
const struct reader_access *readers_access(struct plan *p);
struct protected_readers readers_protected(struct plan *p, struct slice topic);
/* The topic's team after the request; it may be empty. */
struct slice readers_owner(struct plan *p, struct slice topic);
/* Spends the work of comparing the declarations of one topic with its schema. */
void readers_spend_on_topic(struct plan *p, struct declared_reads of_topic);
/* "billing of the team payments (payments@example.com)" */
const char *readers_label(struct plan *p, const struct producer *service);
/* Raises the guard for each reader that has a field with a reason. */
void readers_guard_fields(struct plan *p, int index, const char *pointer,
                          struct protected_readers readers);
/* `what` continues the reader's label, as in "reads shop.orders, which is deleted". */
void readers_guard(struct plan *p, int index, const char *pointer,
                   const struct protected_reader *reader, const char *what);

/* Those that may not read the topic before the request, and may under `after`. */
struct protected_readers readers_returning(struct plan *p, struct slice topic,
                                           const struct reader_access *after);

/* ---- reader_versions.c ---- */

/* `value.accept` widens: adds the reasons for the versions that records may then use. `before` and
 * `now` are the schemas of `old` and `k`. Returns whether it added any. */
bool readers_compare_accepted(struct plan *p, const struct view_topic *old,
                              const struct contract *k, const struct schema *before,
                              const struct schema *now, struct protected_readers readers);
/* Guards the fields that broke while their readers had no access, which the request gives back. */
void readers_check_returning(struct plan *p, const struct view_topic *t,
                             const struct reader_access *after);

/* ---- reader_masks.c ---- */

/* `rd` is the topic's new contract, or NULL if it stays. `before` and `after` have rules also while
 * access control is off. */
void readers_check_masks(struct plan *p, const struct view_topic *t,
                         const struct request_document *rd, const struct reader_access *before,
                         const struct reader_access *after);

/* ---- reader_declarations.c ---- */

/* Checks the `reads` of the request's Producers under the permissions after it. */
void readers_check_declarations(struct plan *p, const struct reader_access *after);

/* ---- reader_replies.c ---- */

/* Does a Producer have `replies`, before the request or in it? */
bool readers_have_replies(struct plan *p);
/* `after` has no rules while access control is off. */
void readers_check_replies(struct plan *p, const struct reader_access *after);

#endif
