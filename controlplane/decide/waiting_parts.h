/* What plan_waiting.c uses of the files below it. Internal to the module. */
#ifndef DECIDE_WAITING_PARTS_H
#define DECIDE_WAITING_PARTS_H

#include "decide/plan_waiting.h"

/* ---- waiting_needs.c. Results are in the plan's arena. ---- */

#define WAITING_APPROVED_BY "approved by " /* begins a line of a change's summary */

struct slice waiting_title(struct plan *p, enum document_kind kind, struct slice name);
/* Frees the text. */
struct slice waiting_digest(struct plan *p, struct bytes *text);
/* `v` must be the change that is being approved. */
bool waiting_was_shown(struct plan *p, const struct view_change *v, struct slice digest);
/* Distinguishes a topic from a later one with the same name. Unlike the ID, this survives a
 * restore. */
int64_t waiting_topic_created_ms(struct plan *p, const struct view_topic *t);
/* Can teams approve their parts one by one? Otherwise one person must approve all of it. */
bool waiting_collects(const struct plan *p);
/* Who must still approve the plan, or the stored change: "the team shop". */
const char *waiting_approvers(struct plan *p);
const char *waiting_approvers_of(struct plan *p, const struct view_change *v);
/* What follows the action in the first line of a change's terms (changes.h). */
void waiting_write_teams(struct plan *p, struct slice own_team, struct bytes *out);

/* ---- waiting_end.c ---- */

/* These remove the change, and remember why. `outcome` is a sentence: "it expired". */
void waiting_end(struct plan *p, const struct view_change *v, const char *outcome);
/* For a change that is not the subject of the request, whose audit record then names it. */
void waiting_drop(struct plan *p, const struct view_change *v, const char *outcome);

#endif
