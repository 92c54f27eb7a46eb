/* JoinGroup (11): answered by the group room when the members are together. */
#include "base/log.h"
#include "broker/coordinators/groups.h"
#include "group/renames.h"
#include "kafka/handlers.h"

static void join_begin(struct broker *b, struct request_row *row)
{
    const struct wire_join_group_request *req = row->request;
    struct coordinator *c;
    int16_t error = access_group(b, row, ACCESS_READ, req->group_id, false, &c);
    if (!error && group_is_being_renamed(c->shard, req->group_id)) {
        error = WIRE_E_INVALID_GROUP_ID; /* this response has no message */
        log_event(LOG_WARN, "groups", GROUP_BEING_RENAMED, LOG_S("group", req->group_id));
    }
    if (error) {
        struct wire_join_group_response resp = wire_join_group_response_default;
        resp.error_code = error;
        resp.member_id = req->member_id;
        row_answer(b, row, &resp);
        return;
    }
    struct group_call call = row_group_call(row, 0);
    group_join(c->shard, &call, req, b->now_ms, &b->coordinators.replies);
    groups_called(b, c);
}

static void join_reply(struct broker *b, struct request_row *row, const struct group_reply *r)
{
    row_answer(b, row, r->response);
}

const struct handler handler_join_group = {
    .begin = join_begin,
    .group_reply = join_reply,
};
