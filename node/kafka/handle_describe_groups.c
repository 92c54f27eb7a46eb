/* DescribeGroups (15). A group that is named again is answered once: its answer may be large. */
#include "broker/coordinators/groups.h"
#include "group/share.h"
#include "kafka/handlers.h"

static void describe_one(struct broker *b, struct request_row *row, struct slice id,
                         struct wire_describe_groups_response_group *o)
{
    const struct wire_describe_groups_request *req = row->request;
    struct coordinator *c;
    *o = wire_describe_groups_response_group_default;
    o->group_id = id;
    o->error_code = access_group(b, row, ACCESS_DESCRIBE, id, true, &c);
    if (!c)
        return;
    group_describe(c->shard, id, &row->arena, o);
    if (group_share_idle(c->shard, id) != WIRE_E_GROUP_ID_NOT_FOUND) { /* as in Kafka */
        *o = wire_describe_groups_response_group_default;
        o->group_id = id;
        o->group_state = SLICE_LIT("Dead");
    }
    if (req->include_authorized_operations)
        o->authorized_operations = access_to_group(b, row, id);
    if (row->header.api_version >= 6 && slice_eq_str(o->group_state, "Dead")) { /* KIP-1043 */
        o->error_code = WIRE_E_GROUP_ID_NOT_FOUND;
        o->error_message = SLICE_LIT("there is no such consumer group");
    }
}

static void describe_begin(struct broker *b, struct request_row *row)
{
    const struct wire_describe_groups_request *req = row->request;
    struct wire_describe_groups_response resp = wire_describe_groups_response_default;
    struct map seen;
    map_init(&seen, broker_random(b));
    resp.groups = arena_alloc(&row->arena, (size_t)req->groups_n * sizeof *resp.groups);
    for (int32_t i = 0; i < req->groups_n; i++)
        if (!map_put(&seen, req->groups[i], row))
            describe_one(b, row, req->groups[i], &resp.groups[resp.groups_n++]);
    map_free(&seen);
    row_answer(b, row, &resp);
}

const struct handler handler_describe_groups = {
    .begin = describe_begin,
};
