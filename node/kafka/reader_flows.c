#include "kafka/reader_flows.h"

#include "policy/limits.h"
#include "policy/webhooks/webhook_group.h"

#include <stdio.h>

/* The gateway reports its own readers. Backups and root's commands are not applications. */
static bool is_reader(const struct conn *c)
{
    return c && !c->by_gateway && !c->backs_up && !(c->by_api && caller_is_root(&c->caller));
}

/* The gateway reads for a webhook as root, but only while the webhook's team may read. */
static void note_webhook(const struct broker *b, struct slice group)
{
    char team[sizeof "team:" + POLICY_NAME_MAX];
    const struct view_document *d =
        view_document_by_name(b->view, DOCUMENT_WEBHOOK, webhook_name_of_group(group));
    if (!d)
        return;
    (void)snprintf(team, sizeof team, "team:%.*s", SLICE_FMT(d->document->webhook.team));
    broker_flows_note_use(b, d->document->webhook.topic, slice_str(team), false);
}

void reader_flows_permitted(const struct broker *b, const struct conn *c, int16_t api_key,
                            struct access_need need, struct slice name)
{
    bool writes = need.operation == ACCESS_WRITE;
    if (api_key == WIRE_PRODUCE || api_key == WIRE_FETCH) /* their traffic is counted */
        return;
    if ((!writes && need.operation != ACCESS_READ) || !c || peer_is_node(c->node) || c->backs_up)
        return;
    if (need.resource == ACCESS_TOPIC && !caller_is_root(&c->caller))
        broker_flows_note_use(b, name, conn_principal(c), writes);
    else if (need.resource == ACCESS_GROUP && c->by_gateway && caller_is_root(&c->caller))
        note_webhook(b, name);
}

static const struct topic_row *topic_of(const struct fetch_part *part)
{
    return part->partition && !part->error ? part->partition->topic : NULL;
}

void reader_flows_fetched(struct broker *b, const struct request_row *row)
{
    const struct fetch_work *work = row->work;
    if (work->follower >= 0 || !is_reader(row->conn))
        return;
    struct flow_id id = {.kind = FLOW_CONSUMER,
                         .principal = conn_principal(row->conn),
                         .client_id = row->header.client_id};
    for (uint32_t i = 0; i < work->parts_n;) {
        const struct topic_row *t = topic_of(&work->part[i]);
        struct flow_counts counts = {0};
        for (; i < work->parts_n && topic_of(&work->part[i]) == t; i++) {
            const struct plog_range *range = &work->part[i].range;
            if (!t || range->size_bytes == 0)
                continue;
            counts.bytes += range->size_bytes;
            if (range->next_offset > range->first_offset)
                counts.records += (uint64_t)(range->next_offset - range->first_offset);
        }
        if (t)
            broker_flows_count(b, t->view, id, counts);
    }
}

void reader_flows_committed(struct broker *b, const struct request_row *row, struct slice group,
                            const struct group_commit_item *item, size_t n)
{
    struct flow_id id = {.kind = FLOW_GROUP, .name = group};
    struct slice counted = SLICE_NULL;
    if (row->header.api_key == WIRE_TXN_OFFSET_COMMIT)
        id.transactional_id =
            ((const struct wire_txn_offset_commit_request *)row->request)->transactional_id;
    if (row->conn) {
        id.principal = conn_principal(row->conn);
        id.client_id = row->header.client_id;
    }
    for (size_t i = 0; i < n; i++) {
        if (item[i].error || slice_eq(item[i].topic, counted))
            continue;
        const struct topic_row *t = topic_by_name(b, item[i].topic);
        counted = item[i].topic;
        if (t)
            broker_flows_count(b, t->view, id, (struct flow_counts){0});
    }
}

void reader_flows_acquired(struct broker *b, const struct request_row *row, struct slice group,
                           const struct topic_row *t, struct flow_counts counts)
{
    struct flow_id id = {.kind = FLOW_CONSUMER,
                         .principal = conn_principal(row->conn),
                         .client_id = row->header.client_id};
    if (is_reader(row->conn))
        broker_flows_count(b, t->view, id, counts);
    else if (row->conn && row->conn->by_gateway && webhook_name_of_group(group).n == 0)
        broker_flows_count(b, t->view,
                           (struct flow_id){.kind = FLOW_HTTP_READER, .principal = id.principal},
                           counts);
    id.kind = FLOW_GROUP;
    id.name = group;
    broker_flows_count(b, t->view, id, (struct flow_counts){0});
}
