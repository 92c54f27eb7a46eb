/* ListPartitionReassignments (46): the moves under way (KIP-455), from the view. */
#include "kafka/handlers.h"

/* The ids of a that are not in b. */
static int32_t without(struct arena *arena, const int32_t *a, int32_t a_n, const int32_t *b,
                       int32_t b_n, int32_t **out)
{
    int32_t n = 0;
    *out = arena_alloc(arena, ((size_t)a_n + 1) * sizeof **out);
    for (int32_t i = 0; i < a_n; i++)
        if (!view_ids_have(b, b_n, a[i]))
            (*out)[n++] = a[i];
    return n;
}

/* While a partition moves, its replicas are the old ones with the new ones behind them: those in
 * the target that are not in the ISR yet are being added. */
static void list_one(struct request_row *row, const struct view_partition *p, int32_t index,
                     struct wire_list_partition_reassignments_response_topic *o)
{
    struct wire_list_partition_reassignments_response_partition *r =
        &o->partitions[o->partitions_n++];
    *r = wire_list_partition_reassignments_response_partition_default;
    r->partition_index = index;
    r->replicas = (int32_t *)p->replicas;
    r->replicas_n = p->replicas_n;
    r->adding_replicas_n =
        without(&row->arena, p->target, p->target_n, p->isr, p->isr_n, &r->adding_replicas);
    r->removing_replicas_n = without(&row->arena, p->replicas, p->replicas_n, p->target,
                                     p->target_n, &r->removing_replicas);
}

static void list_topic(struct request_row *row, const struct view_topic *t, const int32_t *index,
                       int32_t n, struct wire_list_partition_reassignments_response *resp)
{
    struct wire_list_partition_reassignments_response_topic *o = &resp->topics[resp->topics_n];
    *o = wire_list_partition_reassignments_response_topic_default;
    o->name = t->name;
    o->partitions = arena_alloc(&row->arena, ((size_t)n + 1) * sizeof *o->partitions);
    for (int32_t i = 0; i < n; i++) {
        int32_t k = index ? index[i] : i;
        if (k >= 0 && k < t->partitions_n && t->partition[k].target_n > 0)
            list_one(row, &t->partition[k], k, o);
    }
    if (o->partitions_n > 0)
        resp->topics_n++;
}

static void list_reassignments_begin(struct broker *b, struct request_row *row)
{
    const struct wire_list_partition_reassignments_request *req = row->request;
    struct wire_list_partition_reassignments_response resp =
        wire_list_partition_reassignments_response_default;
    resp.error_code = access_cluster_refused(b, row, ACCESS_DESCRIBE);
    if (resp.error_code) {
        resp.error_message = SLICE_LIT(ACCESS_REFUSED);
        row_answer(b, row, &resp);
        return;
    }
    size_t n = req->topics_n >= 0 ? (size_t)req->topics_n : b->view->topics_n;
    resp.topics = arena_alloc(&row->arena, (n + 1) * sizeof *resp.topics);
    bool all = access_lists_all(b, row, ACCESS_DESCRIBE);
    for (size_t i = 0; i < n; i++) {
        if (req->topics_n < 0) {
            const struct view_topic *t = view_topic_at(b->view, i);
            if (!t->deleted && access_may_list(b, row, all, ACCESS_TOPIC, t->name))
                list_topic(row, t, NULL, t->partitions_n, &resp);
            continue;
        }
        const struct topic_row *t = topic_by_name(b, req->topics[i].name);
        if (t && access_may_list(b, row, all, ACCESS_TOPIC, t->name))
            list_topic(row, t->view, req->topics[i].partition_indexes,
                       req->topics[i].partition_indexes_n, &resp);
    }
    row_answer(b, row, &resp);
}

const struct handler handler_list_partition_reassignments = {
    .begin = list_reassignments_begin,
};
