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
/* Stores something among the needs that requires no approval. */
void waiting_add_term(struct plan *p, struct slice term);
/* The audit record will not list the approvers. */
void waiting_discard_approvers(struct plan *p);
/* Can teams approve their parts one by one? Otherwise one person must approve all of it. */
bool waiting_collects(const struct plan *p);
/* Who must still approve the plan, or the stored change: "the team shop". */
const char *waiting_approvers(struct plan *p);
const char *waiting_approvers_of(struct plan *p, const struct view_change *v);
/* What follows the action in the first line of a change's terms (changes.h). */
void waiting_write_teams(struct plan *p, struct slice own_team, struct bytes *out);

/* ---- waiting_effect.c ---- */

/* What happens to one resource. */
struct effect_item {
    struct slice action, name, digest, json;
    struct slice values; /* the old and new values of the fields that change */
    enum document_kind kind;
};

struct effect_list {
    struct effect_item *item; /* in the plan's arena */
    size_t n;
};

struct effect_list waiting_effect_of(struct plan *p);
/* What a stored change does, without the digests. `v` may be NULL. */
struct effect_list waiting_stored_effect(struct plan *p, const struct view_change *v);
const char *waiting_effect_text(struct plan *p, const struct effect_item *e);
/* Describes how the plan differs from what was shown; NULL if it does not. */
const char *waiting_difference(struct plan *p, const struct view_change *v);

/* ---- waiting_end.c ---- */

/* These remove the change, and remember why. `outcome` is a sentence: "it expired". */
void waiting_end(struct plan *p, const struct view_change *v, const char *outcome);
/* For a change that is not the subject of the request, whose audit record then names it. */
void waiting_drop(struct plan *p, const struct view_change *v, const char *outcome);

#endif
