/* Settings of single consumer groups, as Kafka's tools make them: their place in a view. Any node
 * is asked for them, also before the group is there, so they are the catalogue's. */
#ifndef CATALOGUE_GROUP_SETTINGS_H
#define CATALOGUE_GROUP_SETTINGS_H

#include "catalogue/view.h"

/* A row of meta for each group: this and its id. The number holds both settings. */
#define META_GROUP "group/"

struct catalogue;
struct part_groups;
struct plan;

struct part_groups *part_groups_make(struct catalogue *c);
struct part_groups *part_groups_ref(struct part_groups *p); /* NULL is allowed, here and below */
void part_groups_unref(struct part_groups *p);
const struct view_group *part_groups_list(const struct part_groups *p, size_t *n);

void decide_group_settings(struct plan *p);

#endif
