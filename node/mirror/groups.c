#include "mirror/groups.h"

/* Each node is told which partitions of the groups' topic it must cover. */
struct local_lists mirror_list_local_groups(struct task *t, const struct view *v)
{
    const struct view_topic *log = view_topic_by_name(v, SLICE_LIT(VIEW_GROUPS_TOPIC));
    struct local_lists lists = {.item = TASK_NEW(t, struct local_list, v->nodes_n + 1)};
    int32_t n = log ? log->partitions_n : 0, covered = 0;
    for (size_t i = 0; i < v->nodes_n; i++) {
        struct wire_list_groups_request *body = TASK_NEW(t, struct wire_list_groups_request, 1);
        int32_t node = v->node[i].id;
        body->shards = TASK_NEW(t, int32_t, n);
        for (int32_t k = 0; k < n; k++)
            if (log->partition[k].leader == node)
                body->shards[body->shards_n++] = k;
        covered += body->shards_n;
        if (body->shards_n > 0)
            lists.item[lists.n++] = (struct local_list){
                node, task_ask_node(t, node, WIRE_LIST_GROUPS, GROUPS_LIST_VERSION, body)};
    }
    lists.is_complete = covered == n;
    return lists;
}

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
