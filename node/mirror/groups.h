/* The requests about consumer groups that following and reverting have in common. All memory is the
 * task's. */
#ifndef MIRROR_GROUPS_H
#define MIRROR_GROUPS_H

#include "mirror/run.h"

enum { /* for the brokers of this cluster */
       GROUPS_LIST_VERSION = 4,
       GROUPS_FIND_VERSION = 3,
       GROUPS_FETCH_VERSION = 7,
       GROUPS_COMMIT_VERSION = 8,
};

/* A ListGroups request to each coordinator of this cluster. */
struct local_lists {
    struct local_list {
        int32_t node;
        struct task_reply *reply;
    } * item;
    size_t n;
    bool is_complete; /* unless a response has an error, no group is missing */
};
struct local_lists mirror_list_local_groups(struct task *t, const struct view *v);

bool mirror_selects_group(const struct link_run *run,
                          const struct wire_list_groups_response_group *g);
struct wire_find_coordinator_request *mirror_find_request(struct task *t, struct slice group);
/* For all topics. */
struct wire_offset_fetch_request *mirror_offsets_request(struct task *t, struct slice group);
/* From outside the group, and with room for this many topics. */
struct wire_offset_commit_request *mirror_commit_request(struct task *t, struct slice group,
                                                         int32_t topics_n);
/* A leader epoch has no meaning in the other cluster. */
struct wire_offset_commit_request_partition
mirror_commit_item(const struct wire_offset_fetch_response_partition *position, int64_t offset);

#endif
