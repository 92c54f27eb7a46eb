/* DescribeTopicPartitions (75): topics with their partitions, page by page. */
#include "base/compare.h"
#include "broker/sessions/nodes.h"
#include "kafka/access/checks.h"
#include "kafka/handlers.h"
#include "kafka/metadata/metadata.h"

#include <stdlib.h>

struct describe_page {
    int32_t room; /* partitions that still fit */
    struct wire_describe_topic_partitions_response resp;
};

static void describe_fill(const struct broker *b, struct arena *a, const struct view_topic *v,
                          int32_t index,
                          struct wire_describe_topic_partitions_response_partition *o)
{
    const struct view_partition *p = &v->partition[index];
    *o = wire_describe_topic_partitions_response_partition_default;
    o->partition_index = index;
    o->leader_id = p->leader;
    o->leader_epoch = p->leader_epoch;
    o->error_code = p->leader < 0 ? WIRE_E_LEADER_NOT_AVAILABLE : 0;
    o->replica_nodes = (int32_t *)p->replicas;
    o->replica_nodes_n = p->replicas_n;
    o->isr_nodes = (int32_t *)p->isr;
    o->isr_nodes_n = p->isr_n;
    o->eligible_leader_replicas = (int32_t *)p->elr;
    o->eligible_leader_replicas_n = p->elr_n;
    o->last_known_elr_n = 0; /* Kafka's admin client of 3.9 fails on null here */
    o->offline_replicas_n = replicas_offline(b, p, a, &o->offline_replicas);
}

/* One topic from partition `from` on; false when the page is full. */
static bool describe_topic(const struct broker *b, struct request_row *row,
                           struct describe_page *page, struct slice name, const struct topic_row *t,
                           int32_t from)
{
    struct wire_describe_topic_partitions_response_topic *o =
        &page->resp.topics[page->resp.topics_n++];
    *o = wire_describe_topic_partitions_response_topic_default;
    o->name = name;
    o->error_code = access_refused(b, row, ACCESS_DESCRIBE, ACCESS_TOPIC, name);
    if (o->error_code)
        return true;
    if (!t) {
        o->error_code = topic_name_valid(name) ? WIRE_E_UNKNOWN_TOPIC_OR_PARTITION
                                               : WIRE_E_INVALID_TOPIC_EXCEPTION;
        return true;
    }
    const struct view_topic *v = t->view;
    memcpy(o->topic_id, v->id.bytes, sizeof o->topic_id);
    o->is_internal = v->internal;
    o->topic_authorized_operations = access_to_topic(b, row, v); /* nobody has to ask */
    int32_t left = from < v->partitions_n ? v->partitions_n - from : 0;
    int32_t n = left < page->room ? left : page->room;
    o->partitions = arena_alloc(&row->arena, (size_t)n * sizeof *o->partitions);
    o->partitions_n = n;
    for (int32_t i = 0; i < n; i++)
        describe_fill(b, &row->arena, v, from + i, &o->partitions[i]);
    page->room -= n;
    if (n == left)
        return true;
    page->resp.next_cursor = arena_alloc(&row->arena, sizeof *page->resp.next_cursor);
    *page->resp.next_cursor = wire_describe_topic_partitions_response_cursor_default;
    page->resp.next_cursor->topic_name = name;
    page->resp.next_cursor->partition_index = from + n;
    return false;
}

/* Where the page begins in a topic; -1: the topic lies before the cursor. */
static int32_t describe_from(const struct wire_describe_topic_partitions_request *req,
                             struct slice name)
{
    int order = req->cursor ? slice_cmp(name, req->cursor->topic_name) : 1;
    if (order != 0)
        return order < 0 ? -1 : 0;
    return req->cursor->partition_index > 0 ? req->cursor->partition_index : 0;
}

static void describe_named(const struct broker *b, struct request_row *row,
                           struct describe_page *page)
{
    const struct wire_describe_topic_partitions_request *req = row->request;
    size_t n = (size_t)req->topics_n;
    struct slice *name = arena_alloc(&row->arena, n * sizeof *name);
    for (size_t i = 0; i < n; i++)
        name[i] = req->topics[i].name;
    qsort(name, n, sizeof *name, compare_as_slices);
    page->resp.topics = arena_alloc(&row->arena, n * sizeof *page->resp.topics);
    for (size_t i = 0; i < n; i++) {
        int32_t from = describe_from(req, name[i]);
        if (from >= 0 && !describe_topic(b, row, page, name[i], topic_by_name(b, name[i]), from))
            break;
    }
}

/* The view's topics are sorted, so only those of the page are examined. */
static void describe_all(const struct broker *b, struct request_row *row,
                         struct describe_page *page)
{
    const struct wire_describe_topic_partitions_request *req = row->request;
    size_t i = req->cursor ? view_topic_find(b->view, req->cursor->topic_name) : 0;
    size_t end = b->view->topics_n;
    size_t most = (size_t)page->room + 2; /* the first and the last may bring no partition */
    page->resp.topics = arena_alloc(&row->arena, most * sizeof *page->resp.topics);
    for (; i < end; i++) {
        const struct view_topic *t = view_topic_at(b->view, i);
        if (t->deleted || !access_may_list(b, row, false, ACCESS_TOPIC, t->name) ||
            listing_of(b, row, t) != LISTING_SHOWN)
            continue;
        const struct topic_row *here = topic_by_name(b, t->name);
        if (here && !describe_topic(b, row, page, t->name, here, describe_from(req, t->name)))
            break;
    }
}

static void describe_topic_partitions_begin(struct broker *b, struct request_row *row)
{
    const struct wire_describe_topic_partitions_request *req = row->request;
    struct describe_page page = {.resp = wire_describe_topic_partitions_response_default};
    page.room = req->response_partition_limit;
    if (page.room <= 0 || page.room > BROKER_DESCRIBE_PARTITIONS_MAX)
        page.room = BROKER_DESCRIBE_PARTITIONS_MAX;
    if (req->topics_n > 0)
        describe_named(b, row, &page);
    else
        describe_all(b, row, &page);
    row_answer(b, row, &page.resp);
}

const struct handler handler_describe_topic_partitions = {
    .begin = describe_topic_partitions_begin,
};
