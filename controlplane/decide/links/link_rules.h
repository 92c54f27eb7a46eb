/* REQUEST_LINK_RULES, and what a link's ownership of Grants and Quotas means for other requests.
 * Internal to the module. */
#ifndef DECIDE_LINK_RULES_H
#define DECIDE_LINK_RULES_H

#include "decide/plan.h"

/* link_subjects.c. `doc` is the request's text. */
void decide_link_subject(struct plan *p, const struct link_document *l, const struct json_doc *doc);

/* Marks the rules of moved applications as handed over. It must be part of every change that could
 * make them follow again: one of the Link, of its topics or of its Grants. `link` may be empty. */
void link_rules_hand_over(struct plan *p, struct slice link);
void link_take_ownership(struct plan *p, enum document_kind kind, struct slice name,
                         struct slice link);
void link_end_ownership(struct plan *p, enum document_kind kind, struct slice name);

/* The plan creates, changes or deletes this Grant or Quota. */
void link_rule_changes(struct plan *p, int index, const struct document *d);
/* The plan has this Grant or Quota, and leaves it as it is. */
void link_rule_repeats(struct plan *p, const struct document *d);
/* A Link is created or changed. `old` may be NULL. */
void link_rules_plan(struct plan *p, const struct link_document *old,
                     const struct link_document *now);
void link_rules_release(struct plan *p, struct slice link); /* the Link is deleted */
void link_rules_topic_deleted(struct plan *p, const struct view_topic *t);
void link_rules_access_ends(struct plan *p);

#endif
