/* ConsumerGroupDescribe (69): describes groups that use the new protocol. A classic group is
 * reported as not found, and clients then use DescribeGroups. Duplicate IDs get a single result. */
#include "kafka/groups/group_requests.h"

typedef struct wire_consumer_group_describe_response_group told_group;

static bool parts_hidden(const struct broker *b, const struct request_row *row,
                         const struct wire_consumer_group_describe_response_assignment *parts)
{
    for (int32_t i = 0; i < parts->topic_partitions_n; i++)
        if (access_refused(b, row, ACCESS_DESCRIBE, ACCESS_TOPIC,
                           parts->topic_partitions[i].topic_name))
            return true;
    return false;
}

static bool group_hidden(const struct broker *b, const struct request_row *row, const told_group *g)
{
    for (int32_t i = 0; i < g->members_n; i++)
        if (parts_hidden(b, row, &g->members[i].assignment) ||
            parts_hidden(b, row, &g->members[i].target_assignment))
            return true;
    return false;
}

static void describe_one(struct broker *b, struct request_row *row, struct slice id, told_group *o)
{
    const struct wire_consumer_group_describe_request *req = row->request;
    struct coordinator *c;
    told_group told;
    *o = wire_consumer_group_describe_response_group_default;
    o->group_id = id;
    o->error_code = access_group(b, row, ACCESS_DESCRIBE, id, true, &c);
    if (!c)
        return;
    group_consumer_describe(c->shard, id, &row->arena, &told);
    if (group_hidden(b, row, &told)) {
        o->error_code = WIRE_E_TOPIC_AUTHORIZATION_FAILED;
        o->error_message = SLICE_LIT(GROUP_TOPICS_HIDDEN);
        return;
    }
    *o = told;
    if (req->include_authorized_operations && !o->error_code)
        o->authorized_operations = access_to_group(b, row, id);
}

static void describe_begin(struct broker *b, struct request_row *row)
{
    const struct wire_consumer_group_describe_request *req = row->request;
    struct wire_consumer_group_describe_response resp =
        wire_consumer_group_describe_response_default;
    struct slice *id;
    resp.groups_n = distinct_group_ids(b, row, req->group_ids, req->group_ids_n, &id);
    resp.groups = arena_alloc(&row->arena, (size_t)resp.groups_n * sizeof *resp.groups);
    for (int32_t i = 0; i < resp.groups_n; i++)
        describe_one(b, row, id[i], &resp.groups[i]);
    row_answer(b, row, &resp);
}

const struct handler handler_consumer_group_describe = {
    .begin = describe_begin,
};
