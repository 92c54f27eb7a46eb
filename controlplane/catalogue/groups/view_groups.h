/* What the leader of a partition needs to know about a webhook's queue. */
#ifndef CATALOGUE_VIEW_GROUPS_H
#define CATALOGUE_VIEW_GROUPS_H

#include "catalogue/view.h"

/* The delays of a group: those of its webhook, or else of the contract, which may be NULL. */
struct name_list view_group_retry(const struct view *v, struct slice group,
                                  const struct contract *k);
/* Returns the offset at which the group's webhook starts, which may lie outside the log, or -1.
 * Sets *time_ms if the time of its start is stored. */
int64_t view_group_start(const struct view *v, struct slice group, const struct view_topic *t,
                         int32_t partition, int64_t *time_ms);

/* Is it defined what becomes of a record that keeps failing, if a webhook uses this group? */
bool view_group_limits_attempts(const struct view *v, struct slice group, const struct contract *k);

/* The webhook that delivers this topic with this group, or NULL. */
const struct view_document *view_group_webhook(const struct view *v, struct slice group,
                                               struct slice topic);
/* When the group's webhook was last resumed; 0: never. */
int64_t view_group_resumed_ms(const struct view *v, struct slice group);

#endif
