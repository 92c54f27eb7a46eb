/* SyncGroup (14): answered when the leader's assignment is committed. */
#include "broker/coordinators/groups.h"
#include "kafka/handlers.h"

static void sync_begin(struct broker *b, struct request_row *row)
{
    const struct wire_sync_group_request *req = row->request;
    struct coordinator *c;
    int16_t error = access_group(b, row, ACCESS_READ, req->group_id, false, &c);
    /* While it loads the members are told to join again, which they then do: as Kafka. */
    if (error == WIRE_E_COORDINATOR_LOAD_IN_PROGRESS)
        error = WIRE_E_REBALANCE_IN_PROGRESS;
    if (error) {
        struct wire_sync_group_response resp = wire_sync_group_response_default;
        resp.error_code = error;
        row_answer(b, row, &resp);
        return;
    }
    struct group_call call = row_group_call(row, 0);
    group_sync(c->shard, &call, req, b->now_ms, &b->coordinators.replies);
    groups_called(b, c);
}

static void sync_reply(struct broker *b, struct request_row *row, const struct group_reply *r)
{
    row_answer(b, row, r->response);
}

const struct handler handler_sync_group = {
    .begin = sync_begin,
    .group_reply = sync_reply,
};
