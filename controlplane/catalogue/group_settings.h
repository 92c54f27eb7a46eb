/* Per-group consumer settings, as set by Kafka's tools, and their part of a view. They are kept
 * in the catalogue because any node may be asked for them, even before the group exists. */
#ifndef CATALOGUE_GROUP_SETTINGS_H
#define CATALOGUE_GROUP_SETTINGS_H

#include "catalogue/view.h"

/* Each group has a meta row named by this prefix and the group ID. Its number holds both
 * settings. */
#define META_GROUP "group/"

struct catalogue;
struct part_groups;

struct part_groups *part_groups_make(struct catalogue *c);
struct part_groups *part_groups_ref(struct part_groups *p); /* NULL is allowed, here and below */
void part_groups_unref(struct part_groups *p);
const struct view_group *part_groups_list(const struct part_groups *p, size_t *n);

#endif
