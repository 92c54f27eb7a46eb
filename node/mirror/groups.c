#include "mirror/groups.h"

bool mirror_selects_group(const struct link_run *run,
                          const struct wire_list_groups_response_group *g)
{
    return !slice_eq_str(g->protocol_type, "share") &&
           link_selects_group(run->document, g->group_id);
}

struct wire_find_coordinator_request *mirror_find_request(struct task *t, struct slice group)
{
    struct wire_find_coordinator_request *body =
        TASK_NEW(t, struct wire_find_coordinator_request, 1);
    body->key = group;
    return body;
}

struct wire_offset_fetch_request *mirror_offsets_request(struct task *t, struct slice group)
{
    struct wire_offset_fetch_request *body = TASK_NEW(t, struct wire_offset_fetch_request, 1);
    body->group_id = group;
    body->topics_n = -1;
    return body;
}

struct wire_offset_commit_request *mirror_commit_request(struct task *t, struct slice group,
                                                         int32_t topics_n)
{
    struct wire_offset_commit_request *body = TASK_NEW(t, struct wire_offset_commit_request, 1);
    *body = wire_offset_commit_request_default;
    body->group_id = group;
    body->topics = TASK_NEW(t, struct wire_offset_commit_request_topic, topics_n);
    return body;
}

struct wire_offset_commit_request_partition
mirror_commit_item(const struct wire_offset_fetch_response_partition *position, int64_t offset)
{
    return (struct wire_offset_commit_request_partition){.partition_index =
                                                             position->partition_index,
                                                         .committed_offset = offset,
                                                         .committed_leader_epoch = -1,
                                                         .committed_metadata = position->metadata};
}
