/* Queries on rejected records and on the audit log. */
#include "admin/ask.h"

#include "auditstore/audit_index.h"
#include "auditstore/refusals.h"
#include "base/check.h"

int answer_rejections(struct ask *a, struct ledger *l, struct err *err)
{
    const struct api_entries *q = &a->question->entries;
    struct ledger_query query = {.topic = q->topic,
                                 .topics = q->topics,
                                 .creations = q->creations,
                                 .code = q->code,
                                 .principal = q->principal,
                                 .key_id = q->key_id,
                                 .correlation_id = q->correlation_id,
                                 .since_ms = q->since_ms,
                                 .until_ms = q->until_ms,
                                 .after = q->after,
                                 .ascending = q->ascending,
                                 .limit = q->limit};
    return ledger_find(l, &query, &a->reply->body, &a->reply->next, err);
}

int answer_audit(struct ask *a, struct ledger *l, struct err *err)
{
    const struct api_entries *q = &a->question->entries;
    struct auditlog_query query = {.principal = q->principal,
                                   .action = q->action,
                                   .target = q->target,
                                   .correlation_id = q->correlation_id,
                                   .since_ms = q->since_ms,
                                   .until_ms = q->until_ms,
                                   .after = q->after,
                                   .ascending = q->ascending,
                                   .by_people = q->by_people,
                                   .limit = q->limit};
    return audit_index_find(l, a->config->folder->dir_fd, &query, &a->reply->body, &a->reply->next,
                            err);
}

int answer_refusals(struct ask *a, struct ledger *l, struct err *err)
{
    const struct api_entries *q = &a->question->entries;
    struct refusals_query query = {.principal = q->principal,
                                   .action = q->action,
                                   .target = q->target,
                                   .correlation_id = q->correlation_id,
                                   .since_ms = q->since_ms,
                                   .until_ms = q->until_ms,
                                   .after = q->after,
                                   .ascending = q->ascending,
                                   .limit = q->limit};
    return refusals_find(ledger_refusals(l), &query, &a->reply->body, &a->reply->next, err);
}

static int check(struct ask *a, struct ledger *l, struct err *err)
{
    struct audit_head head;
    ASSERT(a->reply->body.n == sizeof head); /* put there by with_head */
    memcpy(&head, a->reply->body.p, sizeof head);
    bytes_clear(&a->reply->body);
    bool ok = true;
    int rc = auditlog_verify(a->config->folder->dir_fd, &head, &ok, &a->reply->body, err);
    if (!rc && !ok) {
        audit_index_reset(l);
        control_audit_damaged(a->control);
    }
    return rc;
}

/* On the control thread: gets the expected head of the file, then continues on the ledger
 * thread. */
static void with_head(void *arg, struct catalogue *c)
{
    struct ask *a = arg;
    struct audit_head head = catalogue_audit_head(c);
    bytes_add(&a->reply->body, &head, sizeof head);
    ask_ledger(a, check);
}

void answer_audit_check(struct ask *a)
{
    control_call(a->control, with_head, a);
}
