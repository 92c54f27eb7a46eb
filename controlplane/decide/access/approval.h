/* Decides by the difference in access (difference.h) who must approve a request, and reports that
 * difference. Internal to the module. */
#ifndef DECIDE_ACCESS_APPROVAL_H
#define DECIDE_ACCESS_APPROVAL_H

#include "decide/access/difference.h"
#include "decide/plan.h"

/* ---- approval_notes.c ---- */

/* Must be called for each document that a request creates, changes or deletes. `was` or `now` may
 * be NULL, as in struct document_change. Also records the author (catalogue/access/authors.h). */
void approval_note(struct plan *p, const struct document *was, const struct document *now);
void approval_note_author(struct plan *p, const struct document *d, bool is_by_team);

/* ---- approval_owners.c: what Grants and Producers give and take ---- */

/* For a permission that begins to be allowed or denied. Returns whether it needs approval. */
bool approval_require_owners(struct plan *p, const struct access_item *s);
/* For a Grant that is replaced. `s` are the n items of its change. Returns likewise. */
bool approval_require_former_owners(struct plan *p, const struct document_change *c,
                                    const struct access_item *s, size_t n);

/* ---- approval_text.c ---- */

/* "the team a" or "the teams a, b" */
const char *approval_teams_text(struct arena *a, struct name_list teams);
const char *approval_item_text(struct plan *p, const struct access_item *s);
/* " through the Grant g", unless the requester may not know that name. */
const char *approval_rule_text(struct plan *p, enum document_kind kind, struct slice name);
/* May the requester see this item? */
bool approval_shows(struct plan *p, const struct access_item *s);
/* Sets plan.access_report. waits: for each item, whether it needs approval. */
void approval_report(struct plan *p, const struct access_difference *d, const bool *waits);

#endif
