/* OffsetDelete (47): committed offsets of topics that nobody in the group reads (KIP-496). */
#include "broker/coordinators/groups.h"
#include "kafka/handlers.h"

struct offset_delete_work {
    struct group_commit_item *item; /* in the order of the request */
    size_t n;
};

static void offset_delete_answer(struct broker *b, struct request_row *row, int16_t error)
{
    const struct wire_offset_delete_request *req = row->request;
    const struct offset_delete_work *work = row->work;
    const struct group_commit_item *item = work->item;
    struct wire_offset_delete_response resp = wire_offset_delete_response_default;
    struct arena *a = &row->arena;
    struct audit_refusals audit = {.b = b, .row = row};
    audit_refused(&audit, "Group", req->group_id, error, NULL);
    resp.error_code = error;
    resp.topics_n = error ? 0 : req->topics_n; /* an error of the group stands alone */
    resp.topics = arena_alloc(a, (size_t)req->topics_n * sizeof *resp.topics);
    for (int32_t i = 0; i < resp.topics_n; i++) {
        const struct wire_offset_delete_request_topic *in = &req->topics[i];
        struct wire_offset_delete_response_topic *o = &resp.topics[i];
        *o = wire_offset_delete_response_topic_default;
        o->name = in->name;
        o->partitions_n = in->partitions_n;
        o->partitions = arena_alloc(a, (size_t)in->partitions_n * sizeof *o->partitions);
        if (in->partitions_n > 0) /* a topic is refused as a whole */
            audit_refused(&audit, "Group", req->group_id, item->error, NULL);
        for (int32_t k = 0; k < in->partitions_n; k++, item++) {
            o->partitions[k] = wire_offset_delete_response_partition_default;
            o->partitions[k].partition_index = in->partitions[k].partition_index;
            o->partitions[k].error_code = item->error;
        }
    }
    row_answer(b, row, &resp);
}

static struct offset_delete_work *offset_delete_items(const struct broker *b,
                                                      struct request_row *row)
{
    const struct wire_offset_delete_request *req = row->request;
    struct offset_delete_work *work = arena_zalloc(&row->arena, 1, sizeof *work);
    for (int32_t i = 0; i < req->topics_n; i++)
        work->n += (size_t)req->topics[i].partitions_n;
    work->item = arena_zalloc(&row->arena, work->n + 1, sizeof *work->item);
    struct group_commit_item *item = work->item;
    for (int32_t i = 0; i < req->topics_n; i++) {
        struct slice topic = req->topics[i].name;
        int16_t refused = access_refused(b, row, ACCESS_READ, ACCESS_TOPIC, topic);
        for (int32_t k = 0; k < req->topics[i].partitions_n; k++, item++) {
            item->topic = topic;
            item->partition = req->topics[i].partitions[k].partition_index;
            item->error = refused ? refused : groups_check_partition(b, topic, item->partition);
        }
    }
    return work;
}

static void offset_delete_begin(struct broker *b, struct request_row *row)
{
    const struct wire_offset_delete_request *req = row->request;
    struct offset_delete_work *work = row->work = offset_delete_items(b, row);
    struct coordinator *c;
    int16_t error = access_group(b, row, ACCESS_DELETE, req->group_id, true, &c);
    if (!error && work->n > GROUP_ITEMS_MAX)
        error = WIRE_E_INVALID_REQUEST;
    if (error) {
        offset_delete_answer(b, row, error);
        return;
    }
    struct group_call call = row_group_call(row, 0);
    group_offset_delete(c->shard, &call, req->group_id, work->item, work->n, b->now_ms,
                        &b->coordinators.replies);
    groups_called(b, c);
}

static void offset_delete_reply(struct broker *b, struct request_row *row,
                                const struct group_reply *r)
{
    offset_delete_answer(b, row, r->error);
}

const struct handler handler_offset_delete = {
    .begin = offset_delete_begin,
    .group_reply = offset_delete_reply,
};
