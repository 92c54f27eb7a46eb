/* Heartbeat (12). */
#include "broker/coordinators/groups.h"
#include "kafka/access/checks.h"
#include "kafka/handlers.h"

static void heartbeat_begin(struct broker *b, struct request_row *row)
{
    const struct wire_heartbeat_request *req = row->request;
    struct wire_heartbeat_response resp = wire_heartbeat_response_default;
    struct coordinator *c;
    resp.error_code = access_group(b, row, ACCESS_READ, req->group_id, false, &c);
    denied_tell_read(b, row, resp.error_code, ACCESS_GROUP, req->group_id);
    if (c)
        resp.error_code = group_heartbeat(c->shard, req, b->now_ms);
    else if (resp.error_code == WIRE_E_COORDINATOR_LOAD_IN_PROGRESS)
        resp.error_code = 0; /* members need not know (as Kafka) */
    row_answer(b, row, &resp);
}

const struct handler handler_heartbeat = {
    .begin = heartbeat_begin,
};
