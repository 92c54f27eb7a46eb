/* QueueManage (10008): `writ group records` lists, retries or gives up unfinished records. */
#include "broker/queues/manage.h"
#include "kafka/access/audit.h"
#include "kafka/access/checks.h"
#include "kafka/handlers.h"

static void manage_answer(struct broker *b, struct queue_manage *m)
{
    const struct wire_queue_manage_request *req = m->request;
    if ((req->retry || req->give_up) && m->response.count > 0) {
        const char *which =
            req->offset < 0 ? "all" : arena_printf(m->arena, "%lld", (long long)req->offset);
        struct view_config what = {
            .name = slice_str(req->retry ? "retry" : "give_up"),
            .value = slice_str(arena_printf(m->arena, "%.*s/%d/%s", SLICE_FMT(req->topic),
                                            req->partition, which))};
        audit_done(b, m->owner, REQUEST_GROUP_RESET, "Group", req->group_id, &what, 1);
    }
    row_answer(b, m->owner, &m->response);
}

static int16_t manage_refused(const struct broker *b, const struct request_row *row)
{
    const struct wire_queue_manage_request *req = row->request;
    if (!audit_by_admin_listener(row) ||
        access_refused(b, row, ACCESS_READ, ACCESS_TOPIC, req->topic))
        return WIRE_E_TOPIC_AUTHORIZATION_FAILED;
    if (access_is_own_webhook(b, row, req->group_id, req->topic))
        return 0;
    return access_refused(b, row, ACCESS_READ, ACCESS_GROUP, req->group_id);
}

static void manage_begin(struct broker *b, struct request_row *row)
{
    const struct wire_queue_manage_request *req = row->request;
    const struct topic_row *t = topic_by_name(b, req->topic);
    struct queue_manage *m = row->work = arena_alloc(&row->arena, sizeof *m);
    *m = (struct queue_manage){.request = req,
                               .arena = &row->arena,
                               .done = manage_answer,
                               .owner = row,
                               .response.error_code = manage_refused(b, row)};
    if (!m->response.error_code && !t)
        m->response.error_code = WIRE_E_UNKNOWN_TOPIC_OR_PARTITION;
    if (m->response.error_code) {
        manage_answer(b, m);
        return;
    }
    m->topic = t->id;
    m->hides_reasons = clearance_of(b, row, t->view, PURPOSE_QUOTE, false) != DISCLOSURE_REAL;
    m->principal = arena_copy(&row->arena, conn_principal(row->conn));
    queue_manage(b, m);
}

static bool manage_abandon(struct broker *b, struct request_row *row)
{
    if (row->work)
        queue_manage_cancel(b, row->work);
    return true;
}

const struct handler handler_queue_manage = {.begin = manage_begin, .abandon = manage_abandon};
