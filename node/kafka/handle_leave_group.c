/* LeaveGroup (13): one member up to version 2, several from version 3 (KIP-345). */
#include "broker/coordinators/groups.h"
#include "kafka/handlers.h"

enum { LEAVE_SEVERAL = 3 };

static void leave_begin(struct broker *b, struct request_row *row)
{
    struct wire_leave_group_request req = *(const struct wire_leave_group_request *)row->request;
    struct wire_leave_group_response resp = wire_leave_group_response_default;
    struct wire_leave_group_request_member only = wire_leave_group_request_member_default;
    struct coordinator *c;
    resp.error_code = access_group(b, row, ACCESS_READ, req.group_id, false, &c);
    if (!c) {
        row_answer(b, row, &resp);
        return;
    }
    bool one = row->header.api_version < LEAVE_SEVERAL;
    if (one) {
        only.member_id = req.member_id;
        req.members = &only;
        req.members_n = 1;
    }
    struct group_call call = row_group_call(row, 0);
    group_leave(c->shard, &call, &req, b->now_ms, &row->arena, &resp, &b->coordinators.replies);
    if (one && resp.error_code == 0 && resp.members_n == 1)
        resp.error_code = resp.members[0].error_code;
    row_answer(b, row, &resp);
    groups_called(b, c);
}

const struct handler handler_leave_group = {
    .begin = leave_begin,
};
