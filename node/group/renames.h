/* The last rename of each group, at the coordinator of the old name. Only by this can a repeated
 * `writ group rename` know that the state of the new group is its own work. A rename that has ended
 * is remembered for offsets_retention_ms. */
#ifndef GROUP_RENAMES_H
#define GROUP_RENAMES_H

#include "group/group.h"

struct group_rename {
    int64_t id;            /* positive; 0: no rename is known */
    struct slice new_name; /* borrowed until the shard next changes */
    int64_t ended_ms;      /* the time of day; 0: it has not ended */
};

struct group_rename group_rename_find(struct group_shard *s, struct slice old_name);
/* Such a group accepts no members. They would get retries that the new group has too, and after
 * the deletion of the offsets, every record of their topics. */
bool group_is_being_renamed(struct group_shard *s, struct slice name);
#define GROUP_BEING_RENAMED                                                                        \
    "the group is being renamed: repeat writ group rename, and use the new name"

/* Returns false if the shard has no room. */
bool group_rename_begin(struct group_shard *s, struct slice old_name, int64_t id,
                        struct slice new_name);
void group_rename_end(struct group_shard *s, struct slice old_name, int64_t now_ms);
void group_renames_expire(struct group_shard *s);

#endif
