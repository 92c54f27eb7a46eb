/* The renames that have begun and not ended, each at the coordinator of the old name. Only by this
 * can a repeated `writ group rename` know that the state of the new group is its own work. */
#ifndef GROUP_RENAMES_H
#define GROUP_RENAMES_H

#include "group/group.h"

struct group_rename {
    int64_t id;            /* positive; 0: the group is not being renamed */
    struct slice new_name; /* borrowed until the shard next changes */
};

struct group_rename group_rename_find(struct group_shard *s, struct slice old_name);
/* Returns false if the shard has no room. */
bool group_rename_begin(struct group_shard *s, struct slice old_name, struct group_rename rename);
void group_rename_end(struct group_shard *s, struct slice old_name);

#endif
