/* What the jobs of follow_rules.h have in common. */
#include "mirror/migrate/follow_rules.h"

#include "catalogue/links/link_scope.h"

bool rules_await_access(const struct link_run *run, struct mirror_problem *why)
{
    if (!link_awaits_access(run->view, run->document))
        return false;
    mirror_problem_set(why, "link.access",
                       "the link follows ACLs, so it copies nothing while access control is off "
                       "here; run writ access on");
    return true;
}

bool rules_pause_job(struct job *j)
{
    struct mirror_problem why;
    if (!rules_await_access(j->run, &why) || link_is_finished(j->view, j->run->name))
        return false;
    job_note(j, JOB_LINK)->problem = why;
    return true;
}

bool rules_supervises(const struct job *j)
{
    return view_link_node(j->view, j->run->name) == gateway_node_id(j->run->gateway);
}

struct request *rules_request(const struct link_run *run, enum link_rule rule, struct slice json)
{
    struct request *r = run_request_of_kind(run, REQUEST_LINK_RULES);
    r->link_rules = (struct request_link_rules){
        .rule = (int32_t)rule, .version = run->version, .text = arena_copy(&r->arena, json)};
    return r;
}
