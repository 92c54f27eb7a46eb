/* Common code for admin requests. A request is a list of items, each completed either
 * immediately (rejected, or nothing to do) or by the catalogue. The response is sent when all
 * items are complete or the client's timeout expires. */
#include "kafka/admin.h"
#include "broker/partitions/partition.h"
#include "broker/sessions/quotas.h"
#include "kafka/access/audit.h"

#include "base/log.h"

struct admin_work *admin_begin(struct request_row *row, uint32_t n,
                               void (*finish)(struct broker *b, struct request_row *row))
{
    struct admin_work *work = arena_zalloc(&row->arena, 1, sizeof *work);
    work->item = arena_zalloc(&row->arena, n ? n : 1, sizeof *work->item);
    work->n = n;
    work->finish = finish;
    row->work = work;
    row->left = n + 1; /* one extra for the handler's begin function */
    return work;
}

/* Logs rejections with their reasons, because many clients drop the error message. "Topic
 * exists" and "unknown topic" are skipped: clients use them to test for existence. */
static void admin_log_refused(const struct request_row *row)
{
    const struct admin_work *work = row->work;
    const struct wire_api *api = wire_api_find(row->header.api_key);
    uint32_t told = 0;
    for (uint32_t i = 0; i < work->n && told < BROKER_REFUSALS_LOGGED; i++) {
        const struct admin_item *item = &work->item[i];
        if (!item->error || !item->name.n || !item->message ||
            item->error == WIRE_E_TOPIC_ALREADY_EXISTS ||
            item->error == WIRE_E_UNKNOWN_TOPIC_OR_PARTITION)
            continue;
        told++;
        log_event(LOG_WARN, "broker", "request refused", LOG_T("request", api->name),
                  LOG_S("topic", item->name), LOG_T("why", item->message),
                  LOG_S("client", row->header.client_id));
    }
}

static void admin_finish(struct broker *b, struct request_row *row)
{
    const struct admin_work *work = row->work;
    struct audit_refusals audit = {.b = b, .row = row};
    admin_log_refused(row);
    for (uint32_t i = 0; i < work->n && !work->not_audited; i++) {
        const struct admin_item *item = &work->item[i];
        audit_refused(&audit, item->kind ? item->kind : "Topic", item->name, item->error,
                      item->message);
    }
    work->finish(b, row);
}

int16_t admin_check_number(int32_t n, const char **message)
{
    if (n <= BROKER_ADMIN_TOPICS_MAX)
        return 0;
    *message = "too many topics in one request: split the request";
    return WIRE_E_INVALID_REQUEST;
}

void admin_settle(struct request_row *row, uint32_t i, int16_t error, const char *message)
{
    struct admin_work *work = row->work;
    struct admin_item *item = &work->item[i];
    ASSERT(!item->settled);
    item->settled = true;
    item->error = error;
    item->message = message;
    row->left--;
}

static void admin_answered(struct broker *b, struct request_row *row, uint32_t i,
                           const struct result *r)
{
    struct admin_work *work = row->work;
    int16_t error = catalogue_error(r);
    static const struct topic_id none;
    if (r->type == RESULT_TOPIC && memcmp(&r->topic_id, &none, sizeof none) != 0)
        work->item[i].id = r->topic_id;
    admin_settle(row, i, error, error ? catalogue_message(r, &row->arena) : NULL);
    if (row->left == 0)
        admin_finish(b, row);
}

/* Counts the partitions that the request creates or deletes, which is work for all nodes. */
static uint64_t mutations(const struct broker *b, const struct request *r)
{
    const struct topic_row *t = topic_by_name(b, r->name);
    int32_t there = t ? t->partitions_n : 0;
    if (r->kind == REQUEST_TOPIC_CREATE)
        return r->topic.partitions > 0 ? (uint64_t)r->topic.partitions : 1;
    if (r->kind == REQUEST_TOPIC_DELETE)
        return (uint64_t)there;
    bool adds = r->kind == REQUEST_PARTITIONS_ADD && r->topic.partitions > there;
    return adds ? (uint64_t)(r->topic.partitions - there) : 0;
}

void admin_ask(struct broker *b, struct request_row *row, uint32_t i, struct request *r)
{
    if (!r->dry_run)
        quotas_charge(b, row->conn, QUOTA_MUTATIONS, mutations(b, r));
    if (!catalogue_ask(b, r, row, i, admin_answered))
        admin_settle(row, i, WIRE_E_REQUEST_TIMED_OUT, "too many changes are under way; try again");
}

void admin_wait(struct broker *b, struct request_row *row, int32_t timeout_ms)
{
    int64_t wait = timeout_ms > 0 && timeout_ms < BROKER_CATALOGUE_WAIT_MAX_MS
                       ? timeout_ms
                       : BROKER_CATALOGUE_WAIT_MAX_MS;
    if (--row->left == 0)
        admin_finish(b, row);
    else
        row_set_deadline(b, row, wait);
}

void admin_expire(struct broker *b, struct request_row *row)
{
    struct admin_work *work = row->work;
    catalogue_row_gone(b, row);
    for (uint32_t i = 0; i < work->n; i++)
        if (!work->item[i].settled)
            admin_settle(row, i, WIRE_E_REQUEST_TIMED_OUT,
                         "the catalogue has not responded yet; the change may still happen");
    admin_finish(b, row);
}
