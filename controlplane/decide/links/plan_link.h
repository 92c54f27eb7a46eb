/* Link documents, and what a link means for other changes of its topics. Internal to the module. */
#ifndef DECIDE_PLAN_LINK_H
#define DECIDE_PLAN_LINK_H

#include "catalogue/links/link_rows.h"
#include "decide/plan.h"

static inline bool link_has_topic(struct slice link, const struct view_topic *t)
{
    return t && t->link && slice_eq(t->link->link, link);
}

static inline struct link_status link_status_of(enum link_state state)
{
    return (struct link_status){.state = state, .partition = -1, .offset = -1, .producer_id = -1};
}

void plan_link(struct plan *p, int index, const struct document *d); /* a new or changed one */
void plan_link_delete(struct plan *p, int index, struct slice name);

/* Writes a topic's link, on the condition that l->version is the stored one (0: there is none). */
void link_put(struct plan *p, const struct topic_id *topic, const struct topic_link *l);
/* Writes a new status and lists it among the changes. */
void link_put_status(struct plan *p, const struct view_topic *t, struct link_status status);
/* Lists a change of state. `old` is NULL for a topic that was not linked. */
void link_tell_state(struct plan *p, struct slice topic, const struct topic_link *old,
                     const struct link_status *now);

/* A partition of a linked topic assigns its offsets again from `offset` on. */
void link_history_changed(struct plan *p, const struct view_topic *t, int32_t partition,
                          int64_t offset);

/* Is the topic being copied from Kafka, or selected by such a Link and not linked yet? */
bool link_will_copy(const struct view *v, struct slice topic);
/* The field of a contract by which `t` deletes records that `other` keeps, or NULL. */
const char *topic_keeps_less(const struct view_topic *t, const struct view_topic *other);

/* These accept any topic. */
void link_topic_deleted(struct plan *p, const struct view_topic *t); /* also softly */
void link_topic_removed(struct plan *p, const struct view_topic *t); /* with its rows */
void link_check_contract(struct plan *p, int index, const struct contract *k,
                         const struct view_topic *old);
void link_tell_unvalidated(struct plan *p, const struct view_topic *t);
/* May a Kafka request change `what`, which the source decides? If not, the plan is rejected. */
bool link_allows_change(struct plan *p, const struct view_topic *t, const char *what);

#endif
