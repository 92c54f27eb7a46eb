/* Per-group consumer settings, as set by Kafka's tools, and their part of a view. They are kept
 * in the catalogue because any node may be asked for them, even before the group exists. */
#ifndef CATALOGUE_GROUP_SETTINGS_H
#define CATALOGUE_GROUP_SETTINGS_H

#include "catalogue/view.h"

/* Each group has a meta row named by this prefix and the group ID. Its number holds both
 * consumer settings, and its content has a line "name=value" for each share setting. */
#define META_GROUP "group/"

enum { GROUPS_MAX = 10000 }; /* that have settings */

struct part_groups;

const struct view_group *part_groups_list(const struct part_groups *p, size_t *n);

/* ---- share_settings.c ---- */

enum { SHARE_SETTING_MAX_BYTES = 64 };

enum view_share_setting share_setting_named(struct slice name); /* SHARE_SETTINGS: unknown */
/* Borrows the text; NULL restores the default. Returns false if the text is not a valid value. */
bool share_setting_set(struct view_share *share, enum view_share_setting s, struct slice text);
/* Describes the valid values, for an error message. */
const char *share_setting_values(enum view_share_setting s, struct arena *a);
struct slice share_settings_encode(const struct view_share *share, struct arena *a);
struct view_share share_settings_decode(struct slice lines); /* borrows them */

#endif
