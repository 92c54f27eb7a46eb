/* DeleteGroups (42): groups without members or waiting records, each settled by its own
 * coordinator. */
#include "broker/coordinators/waiting_groups.h"
#include "group/share.h"
#include "kafka/handlers.h"
#include "kafka/queues/share.h"

static void delete_answer(struct broker *b, struct request_row *row)
{
    const struct wire_delete_groups_request *req = row->request;
    const int16_t *error = row->work;
    struct wire_delete_groups_response resp = wire_delete_groups_response_default;
    resp.results_n = req->groups_names_n;
    resp.results = arena_alloc(&row->arena, (size_t)resp.results_n * sizeof *resp.results);
    struct audit_refusals audit = {.b = b, .row = row};
    for (int32_t i = 0; i < resp.results_n; i++) {
        audit_refused(&audit, "Group", req->groups_names[i], error[i], NULL);
        resp.results[i] = wire_delete_groups_response_result_default;
        resp.results[i].group_id = req->groups_names[i];
        resp.results[i].error_code = error[i];
    }
    audit_groups_deleted(b, row, req->groups_names, error, (size_t)req->groups_names_n);
    row_answer(b, row, &resp);
}

static void delete_reply(struct broker *b, struct request_row *row, const struct group_reply *r)
{
    int16_t *error = row->work;
    error[r->part] = r->error;
    if (--row->left == 0)
        delete_answer(b, row);
}

static void delete_begin(struct broker *b, struct request_row *row)
{
    const struct wire_delete_groups_request *req = row->request;
    int16_t *error = arena_zalloc(&row->arena, (size_t)req->groups_names_n + 1, sizeof *error);
    row->work = error;
    row->left = 1; /* for this function */
    for (int32_t i = 0; i < req->groups_names_n; i++) {
        struct coordinator *c;
        error[i] = access_group(b, row, ACCESS_DELETE, req->groups_names[i], true, &c);
        if (!c)
            continue;
        struct group_call call = row_group_call(row, (uint32_t)i);
        row->left++;
        int16_t refused = group_deletion_begin(b, c, &call, req->groups_names[i], NULL);
        if (refused) {
            error[i] = refused;
            row->left--;
        }
    }
    if (--row->left == 0)
        delete_answer(b, row);
}

/* The deletions go on without the client. */
static bool delete_abandon(struct broker *b, struct request_row *row)
{
    const struct wire_delete_groups_request *req = row->request;
    if (b->fx) /* else the broker itself ends */
        audit_groups_deleted(b, row, req->groups_names, row->work, (size_t)req->groups_names_n);
    return true;
}

const struct handler handler_delete_groups = {
    .begin = delete_begin,
    .abandon = delete_abandon,
    .group_reply = delete_reply,
};
