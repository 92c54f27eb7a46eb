#include "mirror/standby/site_call.h"

struct wire_site_request *site_request(struct task *t, const struct link_run *run,
                                       enum wire_site_subject subject)
{
    struct wire_site_request *body = TASK_NEW(t, struct wire_site_request, 1);
    *body = wire_site_request_default;
    body->subject = (int8_t)subject;
    body->cluster_id = arena_copy(&t->arena, run->view->cluster_id);
    return body;
}

struct task_reply *site_ask_partner(struct task *t, int32_t node,
                                    const struct wire_site_request *body)
{
    return task_call_source(
        t, (struct source_request){.broker = node,
                                   .api_key = WIRE_SITE,
                                   .body = body,
                                   .timeout_ms = SITE_CALL_TIMEOUT_MS + body->max_wait_ms});
}

struct task_reply *site_ask_node(struct task *t, int32_t node, const struct wire_site_request *body)
{
    return task_call_broker(t, (struct call_request){.node = node,
                                                     .api_key = WIRE_SITE,
                                                     .body = body,
                                                     .timeout_ms = SITE_CALL_TIMEOUT_MS});
}

bool site_reply_problem(const struct task_reply *reply, struct mirror_problem *out)
{
    const struct wire_site_response *r = reply->response;
    if (reply->problem)
        *out = *reply->problem;
    else if (!r)
        mirror_problem_set(out, "link.unreachable", "the site has not responded yet");
    else if (r->error_code)
        mirror_problem_set(out, "link.source", "the site responds with %s: %.*s",
                           wire_error_name(r->error_code), SLICE_FMT(r->error_message));
    else if (r->role < 0 || r->role >= SITE_ROLES || r->term < 0 || r->term > INT32_MAX)
        mirror_problem_set(out, "link.protocol", "the site reports an unknown role or term");
    else
        return false;
    return true;
}
