/* AlterPartitionReassignments (45): which nodes are to hold a partition (KIP-455). Allowed for
 * topics with a contract too: where its replicas stand is the platform's matter, how many there are
 * is the contract's. */
#include "kafka/handlers.h"
#include "kafka/partition_requests.h"

static void reassign_finish(struct broker *b, struct request_row *row)
{
    const struct wire_alter_partition_reassignments_request *req = row->request;
    const struct partitions_work *work = row->work;
    struct wire_alter_partition_reassignments_response resp =
        wire_alter_partition_reassignments_response_default;
    uint32_t at = 0;
    resp.error_code = work->refused;
    resp.error_message = text_or_null(work->refused ? ACCESS_REFUSED : NULL);
    resp.allow_replication_factor_change = req->allow_replication_factor_change;
    resp.responses_n = req->topics_n;
    resp.responses = arena_alloc(&row->arena, ((size_t)req->topics_n + 1) * sizeof *resp.responses);
    for (int32_t i = 0; i < req->topics_n; i++) {
        struct wire_alter_partition_reassignments_response_topic *o = &resp.responses[i];
        *o = wire_alter_partition_reassignments_response_topic_default;
        o->name = req->topics[i].name;
        o->partitions_n = req->topics[i].partitions_n;
        o->partitions =
            arena_alloc(&row->arena, ((size_t)o->partitions_n + 1) * sizeof *o->partitions);
        for (int32_t k = 0; k < o->partitions_n; k++, at++) {
            o->partitions[k] = wire_alter_partition_reassignments_response_partition_default;
            o->partitions[k].partition_index = req->topics[i].partitions[k].partition_index;
            o->partitions[k].error_code = work->item[at].error;
            o->partitions[k].error_message = text_or_null(work->item[at].message);
        }
    }
    row_answer(b, row, &resp);
}

static bool replicas_valid(const struct broker *b, const int32_t *replica, int32_t n)
{
    if (n < 1 || (size_t)n > b->view->nodes_n)
        return false;
    for (int32_t i = 0; i < n; i++) {
        if (!view_node_by_id(b->view, replica[i]))
            return false;
        for (int32_t k = 0; k < i; k++)
            if (replica[k] == replica[i])
                return false;
    }
    return true;
}

/* How many replicas the partition has when no move is under way. */
static int32_t replicas_now(const struct view_partition *p)
{
    return p->target_n ? p->target_n : p->replicas_n;
}

static void reassign_one(const struct broker *b, struct partitions_work *work,
                         const struct wire_alter_partition_reassignments_request *req,
                         const struct topic_row *t,
                         const struct wire_alter_partition_reassignments_request_partition *in,
                         uint32_t at)
{
    struct partition_item *item = &work->item[at];
    int32_t index = in->partition_index;
    if (!t || index < 0 || index >= t->view->partitions_n) {
        item->error = WIRE_E_UNKNOWN_TOPIC_OR_PARTITION;
        item->message = "no such partition";
        return;
    }
    const struct view_partition *p = &t->view->partition[index];
    if (in->replicas_n >= 0 && !replicas_valid(b, in->replicas, in->replicas_n)) {
        item->error = WIRE_E_INVALID_REPLICA_ASSIGNMENT;
        item->message = "replicas must be known nodes, each listed once";
    } else if (in->replicas_n >= 0 && in->replicas_n != replicas_now(p) &&
               (t->view->contract || !req->allow_replication_factor_change)) {
        item->error = WIRE_E_INVALID_REPLICATION_FACTOR;
        item->message =
            "the number of replicas cannot change: it is fixed by a contract or by this request";
    } else {
        struct request_partition *want = partitions_want(work, at, t->view, index);
        int32_t n = in->replicas_n > 0 ? in->replicas_n : 0;
        int32_t *copy = arena_alloc(&work->request->arena, ((size_t)n + 1) * sizeof *copy);
        for (int32_t i = 0; i < n; i++)
            copy[i] = in->replicas[i];
        want->replica = copy;
        want->replicas_n = n;
    }
}

static void reassign_begin(struct broker *b, struct request_row *row)
{
    const struct wire_alter_partition_reassignments_request *req = row->request;
    uint32_t n = 0, at = 0;
    for (int32_t i = 0; i < req->topics_n; i++)
        n += (uint32_t)req->topics[i].partitions_n;
    struct partitions_work *work = partitions_begin(
        row, n, REQUEST_REASSIGN, WIRE_E_REASSIGNMENT_IN_PROGRESS, reassign_finish);
    struct audit_refusals audit = {.b = b, .row = row};
    int16_t refused = audit_cluster_refused(b, row);
    if (refused)
        partitions_refuse(work, refused);
    for (int32_t i = 0; i < req->topics_n && !refused; i++) {
        const struct topic_row *t = topic_by_name(b, req->topics[i].name);
        for (int32_t k = 0; k < req->topics[i].partitions_n; k++, at++) {
            reassign_one(b, work, req, t, &req->topics[i].partitions[k], at);
            audit_refused(&audit, "Topic", req->topics[i].name, work->item[at].error,
                          work->item[at].message);
        }
    }
    partitions_ask(b, row, req->timeout_ms);
}

const struct handler handler_alter_partition_reassignments = {
    .begin = reassign_begin,
    .expire = partitions_expire,
};
