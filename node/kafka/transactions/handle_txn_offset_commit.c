/* TxnOffsetCommit (28): the group holds the offsets until the transaction's marker arrives. */
#include "broker/partitions/transactions/txn_gate.h"
#include "kafka/groups/group_requests.h"
#include "kafka/handlers.h"
#include "kafka/reader_flows.h"
#include "kafka/transactions/transaction.h"

struct commit_work {
    struct group_commit commit;
    struct txn_gate gate;
    struct request_row *row;
};

/* `error` applies to all items that have no error of their own. */
static void commit_answer(struct broker *b, struct request_row *row, int16_t error)
{
    const struct wire_txn_offset_commit_request *req = row->request;
    const struct group_commit_item *item = ((const struct commit_work *)row->work)->commit.item;
    struct wire_txn_offset_commit_response resp = wire_txn_offset_commit_response_default;
    if (error == WIRE_E_PRODUCER_FENCED) /* not defined for any version of this response */
        error = WIRE_E_INVALID_PRODUCER_EPOCH;
    resp.topics_n = req->topics_n;
    resp.topics = arena_zalloc(&row->arena, (size_t)req->topics_n, sizeof *resp.topics);
    for (int32_t i = 0; i < req->topics_n; i++) {
        struct wire_txn_offset_commit_response_topic *o = &resp.topics[i];
        o->name = req->topics[i].name;
        o->partitions_n = req->topics[i].partitions_n;
        o->partitions = arena_zalloc(&row->arena, (size_t)o->partitions_n, sizeof *o->partitions);
        for (int32_t k = 0; k < o->partitions_n; k++, item++)
            o->partitions[k] = (struct wire_txn_offset_commit_response_partition){
                item->partition, item->error ? item->error : error};
    }
    row_answer(b, row, &resp);
}

static void commit_items(const struct broker *b, struct request_row *row, int16_t refused,
                         struct group_commit *c)
{
    const struct wire_txn_offset_commit_request *req = row->request;
    for (int32_t i = 0; i < req->topics_n; i++)
        c->items_n += (size_t)req->topics[i].partitions_n;
    struct group_commit_item *item = c->item = arena_zalloc(&row->arena, c->items_n, sizeof *item);
    for (int32_t i = 0; i < req->topics_n; i++) {
        const struct wire_txn_offset_commit_request_topic *t = &req->topics[i];
        int16_t error =
            refused ? refused : access_refused(b, row, ACCESS_READ, ACCESS_TOPIC, t->name);
        for (int32_t k = 0; k < t->partitions_n; k++, item++) {
            const struct wire_txn_offset_commit_request_partition *p = &t->partitions[k];
            *item = (struct group_commit_item){
                t->name,
                p->partition_index,
                p->committed_offset,
                p->committed_leader_epoch,
                p->committed_metadata,
                error ? error : groups_check_partition(b, t->name, p->partition_index)};
        }
    }
}

static void commit_resume(struct broker *b, struct request_row *row)
{
    struct commit_work *work = row->work;
    struct coordinator *c;
    int16_t error = groups_find(b, work->commit.group_id, true, &c);
    if (!error) {
        struct gate_result gate = gate_check(b, c->partition, &work->gate);
        if (gate.must_wait)
            return;
        error = gate.error;
    }
    if (error) {
        commit_answer(b, row, error);
        return;
    }
    for (size_t i = 0; i < work->commit.items_n;
         i++) { /* a topic may have been deleted meanwhile */
        struct group_commit_item *item = &work->commit.item[i];
        if (!item->error)
            item->error = groups_check_partition(b, item->topic, item->partition);
    }
    struct group_call call = row_group_call(row, 0);
    work->commit.number = work->gate.number;
    group_offset_commit(c->shard, &call, &work->commit, b->now_ms, &b->coordinators.replies);
    groups_called(b, c);
}

static void commit_permitted(struct broker *b, struct txn_gate *gate)
{
    commit_resume(b, OWNER_OF(gate, struct commit_work, gate)->row);
}

static bool commit_abandon(struct broker *b, struct request_row *row)
{
    gate_leave(b, &((struct commit_work *)row->work)->gate);
    return true;
}

static void commit_begin(struct broker *b, struct request_row *row)
{
    const struct wire_txn_offset_commit_request *req = row->request;
    struct commit_work *work = row->work = arena_zalloc(&row->arena, 1, sizeof *work);
    int16_t refused = transaction_refused(b, row, req->transactional_id);
    if (!refused)
        refused = access_refused(b, row, ACCESS_READ, ACCESS_GROUP, req->group_id);
    work->gate = (struct txn_gate){.id = req->transactional_id,
                                   .producer_id = req->producer_id,
                                   .epoch = req->producer_epoch,
                                   .number = -1,
                                   .answered = commit_permitted};
    work->row = row;
    work->commit = (struct group_commit){.group_id = req->group_id,
                                         .member_id = req->member_id,
                                         .group_instance_id = req->group_instance_id,
                                         .generation = req->generation_id,
                                         .transactional = true,
                                         .producer_id = req->producer_id};
    commit_items(b, row, refused, &work->commit);
    if (!refused)
        refused = commit_await_view(b, work->commit.item, work->commit.items_n);
    if (refused)
        commit_answer(b, row, refused);
    else
        commit_resume(b, row);
}

static void commit_reply(struct broker *b, struct request_row *row, const struct group_reply *r)
{
    const struct group_commit *commit = &((const struct commit_work *)row->work)->commit;
    if (!r->error)
        reader_flows_committed(b, row, commit->group_id, commit->item, commit->items_n);
    commit_answer(b, row, r->error);
}

const struct handler handler_txn_offset_commit = {
    .begin = commit_begin,
    .abandon = commit_abandon,
    .group_reply = commit_reply,
};
