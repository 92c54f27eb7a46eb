/* Queries on rejected records and on the audit log. */
#include "admin/ask.h"

#include "admin/masked_entries.h"
#include "audit/lines.h"
#include "auditstore/audit_index.h"
#include "auditstore/refusals.h"
#include "base/check.h"
#include "policy/trace/trace_id.h"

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
    struct masked_search masked = {0};
    if (q->correlation_id.n)
        masked_search_init(&masked, a->question->view, a->question->caller, q->topics);
    if (masked.hides_headers) { /* this query matches no ID from a record's content */
        bytes_add_slice(&masked.by_any_id, bytes_slice(&masked.by_header));
        query.topics = bytes_slice(&masked.by_any_id);
    }
    int rc = ledger_find(l, &query, &a->reply->body, &a->reply->next, err);
    masked_search_free(&masked);
    if (rc == 0 && !masked_entries_redact(a->question->view, a->question->caller, &a->reply->body))
        return err_set(err, ERR_CORRUPT, "the ledger has an entry that cannot be read");
    return rc;
}

int answer_audit(struct ask *a, struct ledger *l, struct err *err)
{
    const struct api_entries *q = &a->question->entries;
    struct trace_id_spellings ids;
    trace_id_spell(q->correlation_id, &ids);
    struct auditlog_query query = {.principal = q->principal,
                                   .action = q->action,
                                   .target = q->target,
                                   .correlation_ids = q->correlation_id.p ? &ids : NULL,
                                   .since_ms = q->since_ms,
                                   .until_ms = q->until_ms,
                                   .after = q->after,
                                   .ascending = q->ascending,
                                   .by_people = q->by_people,
                                   .limit = q->limit};
    struct audit_copies all;
    view_audit_copies(a->question->view, &all);
    const struct audit_copy *copy = audit_copies_find(&all, q->site);
    if (copy)
        query.copy = (size_t)(copy - all.copy) + 1;
    else if (q->site.n > 0 && !slice_eq(q->site, a->question->view->cluster_id))
        return err_set(err, ERR_NOT_FOUND,
                       "this cluster has no audit log of that site; writ audit verify lists them");
    return audit_index_find_copied(l, a->config->folder->dir_fd, &all, &query, &a->reply->body,
                                   &a->reply->next, err);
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

struct heads {
    struct audit_head own;
    struct audit_copies copies;
};

/* Extends the verdict on the cluster's own log, which begins with the member "ok". */
static void check_copies(struct ask *a, struct ledger *l, const struct audit_copies *all, bool ok)
{
    struct bytes own = a->reply->body, sites = {0}, verdict = {0};
    for (size_t i = 0; i < all->n; i++) {
        bytes_clear(&verdict);
        if (!audit_site_verify(a->config->folder->dir_fd, &all->copy[i], &verdict)) {
            audit_index_reset(l, i + 1);
            ok = false;
        }
        bytes_add_str(&sites, i > 0 ? "," : "");
        audit_add_with_site(&sites, all->copy[i].name, bytes_slice(&verdict));
    }
    own.n--;
    a->reply->body = (struct bytes){0};
    bytes_printf(&a->reply->body, "{\"ok\":%s%s,\"sites\":[%s]}", ok ? "true" : "false",
                 strchr(bytes_cstr(&own), ','), bytes_cstr(&sites));
    bytes_free(&own);
    bytes_free(&sites);
    bytes_free(&verdict);
}

static int check(struct ask *a, struct ledger *l, struct err *err)
{
    struct heads heads;
    ASSERT(a->reply->body.n == sizeof heads); /* put there by with_head */
    memcpy(&heads, a->reply->body.p, sizeof heads);
    bytes_clear(&a->reply->body);
    bool ok = true;
    int rc = auditlog_verify(a->config->folder->dir_fd, &heads.own, &ok, &a->reply->body, err);
    if (!rc && !ok) {
        audit_index_reset(l, 0);
        control_audit_damaged(a->control);
    }
    if (!rc && heads.copies.n > 0)
        check_copies(a, l, &heads.copies, ok);
    return rc;
}

/* On the control thread: gets the expected head of the file, then continues on the ledger
 * thread. */
static void with_head(void *arg, struct catalogue *c)
{
    struct ask *a = arg;
    struct heads heads = {.own = catalogue_audit_head(c)};
    catalogue_audit_copies(c, &heads.copies);
    bytes_add(&a->reply->body, &heads, sizeof heads);
    ask_ledger(a, check);
}

void answer_audit_check(struct ask *a)
{
    control_call(a->control, with_head, a);
}
