/* The routes about the backups that erasures wait for (catalogue/restore/backup_locations.h). */
#include "api/bodies.h"
#include "api/handlers.h"
#include "catalogue/erasure/erasures.h"
#include "catalogue/features.h"

static void submit_location_step(struct api_ctx *x, enum restore_step step, struct slice text)
{
    struct request *r = api_request_new(x, REQUEST_RESTORE);
    struct api_pending *p = api_pending_new(x);
    r->restore.step = step;
    r->restore.backup_id = arena_copy(&r->arena, text);
    p->on_result = api_no_content;
    api_ask_catalogue(x, r, p);
}

void api_get_erasure_sequence(struct api_ctx *x)
{
    struct body_erasure_sequence body = {.sequence = view_erasure_sequence(x->view)};
    if (api_may_back_up(x))
        api_respond(x, 200, BODY_VALUE(erasure_sequence, &body));
}

/* A controller of release 0.7.0 would take either request for the beginning of a restore. */
void api_report_backup_location(struct api_ctx *x)
{
    struct json_doc doc = {0};
    const struct body_backup_location_report *body = NULL;
    if (api_may_back_up(x) && api_body(x, &doc))
        body = API_READ(x, &doc, backup_location_report);
    bool is_valid = body && API_CHECK(x, body, id) && API_CHECK(x, body, location) &&
                    API_CHECK(x, body, host) && API_CHECK(x, body, sequence) &&
                    API_CHECK(x, body, is_new) && API_CHECK(x, body, only_erases);
    if (is_valid && view_allows(x->view, FEATURE_BACKUP_LOCATIONS))
        submit_location_step(x, RESTORE_STEP_LOCATION, doc.text);
    else if (is_valid)
        x->resp->status = 204;
    json_free(&doc);
}

void api_give_up_backup(struct api_ctx *x)
{
    struct json_doc doc = {0};
    const struct body_backup_give_up *body = NULL;
    if (api_may_back_up(x) && api_body(x, &doc))
        body = API_READ(x, &doc, backup_give_up);
    bool is_valid = body && API_CHECK(x, body, location);
    if (is_valid && view_allows(x->view, FEATURE_BACKUP_LOCATIONS))
        submit_location_step(x, RESTORE_STEP_GIVE_UP, body->location);
    else if (is_valid)
        api_problem(x, 404, "not-found", "no backup is awaited until all nodes are upgraded");
    json_free(&doc);
}
