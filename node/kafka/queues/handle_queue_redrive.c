/* QueueRedrive (10006): `writ redrive` returns a batch of dead letters to a queue. */
#include "broker/queues/redrive.h"
#include "kafka/access/checks.h"
#include "kafka/handlers.h"
#include "kafka/writes.h"

static void redrive_answer(struct broker *b, struct queue_redrive *r)
{
    row_answer(b, r->owner, &r->response);
}

static void redrive_begin(struct broker *b, struct request_row *row)
{
    const struct wire_queue_redrive_request *req = row->request;
    const struct topic_row *t = topic_by_name(b, req->topic);
    const struct view_topic *dead = view_dead_letters(b->view, req->topic, req->group_id);
    struct queue_redrive *r = row->work = arena_alloc(&row->arena, sizeof *r);
    *r = (struct queue_redrive){.request = req,
                                .arena = &row->arena,
                                .done = redrive_answer,
                                .owner = row,
                                .response = wire_queue_redrive_response_default};
    if (!(dead && access_may_redrive_own(b, row, dead->name)) &&
        !access_may_redrive(b, row, req->topic)) {
        r->response.error_code = WIRE_E_TOPIC_AUTHORIZATION_FAILED;
    } else if (!t) {
        r->response.error_code = WIRE_E_UNKNOWN_TOPIC_OR_PARTITION;
    } else if (clearance_is_lacking(b, row, t->view)) { /* letters are compared with the records */
        r->response.error_code = WIRE_E_TOPIC_AUTHORIZATION_FAILED;
        r->response.error_message = SLICE_LIT(WRITES_REDRIVE_UNCLEARED);
    } else if (site_role_has_other_primary(b->view->site.status.role)) { /* no queue is open */
        r->response.error_code = WIRE_E_NOT_LEADER_OR_FOLLOWER;
        r->response.error_message = SLICE_LIT("queues are served only by the primary site");
    } else {
        r->topic = t->id;
        queue_redrive(b, r);
        return;
    }
    redrive_answer(b, r);
}

static bool redrive_abandon(struct broker *b, struct request_row *row)
{
    if (row->work)
        queue_redrive_cancel(b, row->work);
    return true;
}

const struct handler handler_queue_redrive = {.begin = redrive_begin, .abandon = redrive_abandon};
