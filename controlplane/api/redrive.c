/* writ redrive sends the records to the brokers itself. This endpoint only writes an audit log
 * entry before it starts. */
#include "api/masks/clearance.h"

void api_begin_redrive(struct api_ctx *x)
{
    struct slice name = x->param[0], group = api_query(x, "group");
    if (!api_gets_real_data(x, name, PURPOSE_COMPARE))
        return;
    if (group.p) { /* redrive the group's dead letters */
        const struct view_topic *dead = view_dead_letters(x->view, name, group);
        if (!dead) {
            api_problem(x, 404, "topic.unknown", "this group has no dead letters of %.*s",
                        SLICE_FMT(name));
            return;
        }
        name = dead->name;
    }
    struct request *r = api_request_new(x, REQUEST_REDRIVE);
    struct api_pending *p = api_pending_new(x);
    r->name = arena_copy(&r->arena, name);
    p->on_result = api_no_content;
    api_ask_catalogue(x, r, p);
}
