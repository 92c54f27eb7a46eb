/* QueueRestore (10007): `writ restore` gives a group the saved state of one queue. A queue that the
 * group has used since the backup is never changed. */
#include "broker/coordinators/queue_offsets.h"
#include "kafka/handlers.h"
#include "kafka/restoring.h"
#include "queue/store.h"

struct restore_work {
    struct queue_offsets request;
    struct queue_offsets_item item;
    bool added;
};

static void restore_answer(struct broker *b, struct queue_offsets *request)
{
    const struct restore_work *work = OWNER_OF(request, struct restore_work, request);
    struct wire_queue_restore_response resp = wire_queue_restore_response_default;
    resp.error_code = request->error;
    if (!resp.error_code)
        resp.error_code = work->item.error;
    resp.added = work->added && !resp.error_code;
    row_answer(b, request->owner, &resp);
}

static void restore_begin(struct broker *b, struct request_row *row)
{
    const struct wire_queue_restore_request *req = row->request;
    struct restore_work *work = row->work = arena_zalloc(&row->arena, 1, sizeof *work);
    struct queue_offsets *request = &work->request;
    struct queue_state state;
    struct coordinator *c = NULL;
    request->owner = row;
    if (req->dry_run ? !row->conn->administers : !restore_by(b, row))
        request->error = WIRE_E_CLUSTER_AUTHORIZATION_FAILED;
    else if (!queue_state_get(req->state, &state))
        request->error = WIRE_E_INVALID_REQUEST;
    else
        request->error = groups_find(b, state.name.group, false, &c);
    work->added = c && queue_offsets_lacks(b, c, &state);
    if (!c || req->dry_run) {
        restore_answer(b, request);
        return;
    }
    work->item = (struct queue_offsets_item){
        .topic = state.name.topic, .partition = state.name.partition, .saved = req->state};
    /* Without an item, it only waits until the state of an earlier attempt is replicated. */
    *request = (struct queue_offsets){.action = QUEUE_OFFSETS_ALTER,
                                      .group = state.name.group,
                                      .item = &work->item,
                                      .items_n = work->added,
                                      .done = restore_answer,
                                      .owner = row};
    queue_offsets_begin(b, request);
}

static bool restore_abandon(struct broker *b, struct request_row *row)
{
    struct restore_work *work = row->work;
    if (work)
        queue_offsets_cancel(b, &work->request);
    return true;
}

const struct handler handler_queue_restore = {.begin = restore_begin, .abandon = restore_abandon};
