/* Permanent deletion, soft deletion and undeletion of topics. Internal to the module. */
#ifndef DECIDE_SOFT_DELETE_H
#define DECIDE_SOFT_DELETE_H

#include "decide/plan.h"

/* Does the request waive the grace period (--now)? */
bool soft_delete_waived(const struct plan *p);
/* Is the request one of Kafka Streams' reset tool? The application then needs the name again. */
bool soft_delete_is_reset(const struct plan *p);
/* How long a topic with this name would be kept if it were deleted now; 0: not at all. */
int64_t soft_delete_time(struct plan *p, struct slice name);
/* Soft-deletes the topic. Returns false, and does nothing, if no grace period applies. */
bool soft_delete_keeps(struct plan *p, const struct view_topic *t);
void soft_delete_undo(struct plan *p, const struct view_topic *t);
/* Permanently deletes the rows of a live or soft-deleted topic. */
void soft_delete_end(struct plan *p, const struct view_topic *t);
/* If this is the name of a soft-deleted topic, as topic_collision can return, returns a message
 * that says so; otherwise NULL. */
const char *soft_delete_says(struct plan *p, struct slice name);
/* Handles DELETE of a topic that is already soft-deleted. Returns true if there is one, in which
 * case it is removed or the result says what the request lacks. */
bool soft_delete_emptied(struct plan *p);

/* What a standby puts before the name of a topic that it retains. */
const char *retained_prefix(struct plan *p, const uint8_t *topic_id);
/* The key of the claim on a topic's name. */
struct row claim_row(struct plan *p, struct slice name);

#endif
