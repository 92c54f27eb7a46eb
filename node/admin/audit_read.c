/* Reports to the audit log that a browser session has read records. The read does not wait for the
 * entry, so records can be inspected without a controller; the node's log then has the read. */
#include "admin/internal.h"

#include "base/log.h"
#include "base/mem.h"
#include "threads/thread.h"

/* On the control thread. */
static void on_recorded(void *arg, struct result *result)
{
    (void)arg;
    if (result->code)
        log_event(LOG_WARN, "main", "a read of records is not in the audit log",
                  LOG_T("why", result->message));
    result_free(result);
    mem_free(result);
}

void admin_audit_read(struct admin *a, const struct caller *c, struct slice topic,
                      struct slice correlation_id)
{
    struct request *r = request_new(REQUEST_RECORDS_READ);
    log_event(LOG_INFO, "main", "records read in a session", LOG_S("topic", topic),
              LOG_S("principal", caller_principal(c)), LOG_S("correlation_id", correlation_id));
    r->name = arena_copy(&r->arena, topic);
    r->caller = *c;
    r->principal = arena_copy(&r->arena, caller_principal(c));
    r->correlation_id = arena_copy(&r->arena, correlation_id);
    r->now_ms = thread_time_ms();
    control_ask(a->control, r, on_recorded, NULL);
}
