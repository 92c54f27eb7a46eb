/* What the requester receives besides the lists of changes, violations and impacts. */
#include "decide/plan.h"

#include "base/json_write.h"

void plan_add_body(struct plan *p, const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    bytes_vprintf(&p->body, fmt, ap);
    va_end(ap);
}

void plan_body_writer(struct plan *p, struct json_writer *w)
{
    json_writer_init(w, &p->body);
}

void plan_set_topic_id(struct plan *p, struct topic_id id)
{
    p->topic_id = id;
}

void plan_set_pending_note(struct plan *p, const char *note)
{
    p->pending_note = note;
}

void plan_set_access_report(struct plan *p, struct slice object)
{
    p->access_report = object;
}

void plan_discard_result(struct plan *p)
{
    bytes_clear(&p->body);
    p->access_report = SLICE_NULL;
}
