#include "kafka/reader_flows.h"

/* The gateway reports its own readers. Backups and root's commands are not applications. */
static bool is_reader(const struct conn *c)
{
    return c && !c->by_gateway && !c->backs_up && !(c->by_api && caller_is_root(&c->caller));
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
    id.kind = FLOW_GROUP;
    id.name = group;
    broker_flows_count(b, t->view, id, (struct flow_counts){0});
}
