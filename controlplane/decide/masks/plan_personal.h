/* Changes that concern personal data (docs/internals/catalogue.md). Internal to the module. */
#ifndef DECIDE_PLAN_PERSONAL_H
#define DECIDE_PLAN_PERSONAL_H

#include "decide/plan.h"

struct view_mask;

/* ---- plan_personal.c ---- */

/* A contract is new or changes. `schema` is its compiled schema, or NULL; so may `old` be. */
void personal_check_contract(struct plan *p, int index, const struct contract *k,
                             const struct schema *schema, const struct view_topic *old);

/* ---- plan_shown.c ---- */

void shown_check_contract(struct plan *p, int index, const struct contract *k,
                          const struct view_mask *mask);

/* ---- plan_reveals.c: the guard reveals-data ---- */

/* As personal_check_contract. `mask` is that of the new contract, or NULL if it has none. */
void reveals_check_contract(struct plan *p, int index, const struct contract *k,
                            struct schema *schema, const struct view_topic *old,
                            const struct view_mask *mask);
/* May a topic without a contract get this name? If not, the result says why. */
bool personal_allows_creation(struct plan *p, struct slice name);
/* A derived topic must not outlive the contract that masks it. */
void personal_check_delete(struct plan *p, int index, const struct view_topic *t);
void personal_check_access_off(struct plan *p);

/* ---- plan_mask_warnings.c ---- */

/* `mask` is that of the contract `k`. `old` may be NULL. */
void personal_warn(struct plan *p, const struct contract *k, const struct view_topic *old,
                   const struct view_mask *mask);

/* ---- plan_mask_holes.c ---- */

/* `mask` is that of the new contract with this schema. `schema` and `old` may be NULL. */
void holes_check_contract(struct plan *p, int index, struct schema *schema,
                          const struct view_topic *old, const struct view_mask *mask);
/* Returns a reference, or NULL if the contract has no valid schema for keys. */
struct schema *personal_compile_key(const struct contract *k);

/* ---- plan_subject.c: personal.subject, and the guard loses-subject ---- */

/* As personal_check_contract. Without a schema, only the two contracts are compared. */
void subject_check_contract(struct plan *p, int index, const struct contract *k,
                            struct schema *schema, const struct view_topic *old);
/* Replaces the first step that is `from`; SLICE_NULL: there is none. Steps have their slash. */
struct slice personal_pointer_with_step(struct arena *a, struct slice pointer, const char *from,
                                        const char *to);
/* The same column in the other row of a change event; SLICE_NULL: it is in neither. */
struct slice personal_pointer_in_other_row(struct arena *a, struct slice pointer);

/* ---- plan_clearance.c: who is cleared ---- */

/* If the requester is not an administrator, the change waits for one. */
void clearance_ask(struct plan *p, enum document_kind kind, struct slice name, const char *what);
/* These report impacts. `was` is NULL for a new document, and `now` for a deleted one. */
void clearance_report_grant(struct plan *p, const struct grant *was, const struct grant *now);
void clearance_report_team(struct plan *p, const struct team *was, const struct team *now);
void clearance_report_webhook(struct plan *p, const struct webhook *w);
/* Warns if the filter of a webhook without clearance tests what the contract's mask hides. */
void clearance_tell_filter(struct plan *p, const struct webhook *w, const struct contract *k,
                           const struct view_mask *mask);
/* The same if the webhook's team has clearance now, but not under these rules. */
void clearance_tell_lost(struct plan *p, const struct access_rules *rules, const struct webhook *w);

/* ---- plan_masked_readers.c ---- */

#endif
