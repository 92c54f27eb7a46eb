/* POST /v1/backups/condition (catalogue/restore/backup_damage.h). */
#include "api/bodies.h"
#include "api/handlers.h"
#include "catalogue/features.h"
#include "catalogue/restore/backup_damage.h"

static bool is_location(struct slice text)
{
    for (size_t i = 0; i < text.n; i++)
        if (text.p[i] < ' ')
            return false;
    return text.n > 0 && text.n <= BACKUP_LOCATION_MAX_BYTES;
}

static void submit_condition(struct api_ctx *x, const struct body_backup_condition *body)
{
    if (!is_location(body->location)) {
        api_problem(x, 422, "value.invalid", "location must be a line of 1 to %d bytes",
                    BACKUP_LOCATION_MAX_BYTES);
        return;
    }
    /* A controller of release 0.7.0 would take the request for the beginning of a restore. */
    if (!view_allows(x->view, FEATURE_BACKUP_DAMAGE)) {
        x->resp->status = 204;
        return;
    }
    struct request *r = api_request_new(x, REQUEST_RESTORE);
    struct api_pending *p = api_pending_new(x);
    r->restore.step = body->is_damaged ? RESTORE_STEP_DAMAGED : RESTORE_STEP_INTACT;
    if (body->is_damaged || !body->is_new)
        r->restore.units = arena_copy(&r->arena, body->location);
    p->on_result = api_no_content;
    api_ask_catalogue(x, r, p);
}

void api_report_backup_condition(struct api_ctx *x)
{
    struct json_doc doc = {0};
    const struct body_backup_condition *body = NULL;
    if (api_may_back_up(x) && api_body(x, &doc))
        body = API_READ(x, &doc, backup_condition);
    if (body && API_CHECK(x, body, location) && API_CHECK(x, body, is_damaged) &&
        API_CHECK(x, body, is_new))
        submit_condition(x, body);
    json_free(&doc);
}
