/* The request Site, as the jobs of a link between two Writ clusters send it. */
#ifndef MIRROR_SITE_CALL_H
#define MIRROR_SITE_CALL_H

#include "mirror/run.h"
#include "wire/site.h"

/* A request that does not wait, in the task's arena. */
struct wire_site_request *site_request(struct task *t, const struct link_run *run,
                                       enum wire_site_subject subject);
struct task_reply *site_ask_partner(struct task *t, int32_t node,
                                    const struct wire_site_request *body);
struct task_reply *site_ask_node(struct task *t, int32_t node,
                                 const struct wire_site_request *body); /* of this site */
/* Returns true, with the reason, if there is no response or if it has an error. */
bool site_reply_problem(const struct task_reply *reply, struct mirror_problem *out);

#endif
