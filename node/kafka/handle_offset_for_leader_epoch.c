/* OffsetForLeaderEpoch (23): the largest epoch up to the one asked about that the leader's log has,
 * and where it ends (KIP-101, KIP-279). Consumers find with it whether their position was
 * truncated (KIP-320). */
#include "kafka/handlers.h"

#include "base/minmax.h"
#include "broker/sessions/off_primary.h"

/* A restore writes old records in a new epoch, and an elected log may have missed a change of
 * history. The catalogue then knows where an epoch ends for a consumer, and the log does not. */
static void follow_history(const struct partition *p, int32_t epoch,
                           struct wire_offset_for_leader_epoch_response_partition *o)
{
    struct partition_history h = view_history(p->topic->view, p->index);
    int32_t next = plog_epoch_at(p->log, o->end_offset), i = 0;
    int64_t resume;
    (void)history_locate(h, INT64_MAX, epoch, &resume);
    while (i < h.n && h.change[i].leader_epoch <= epoch)
        i++;
    if (i < h.n && next > epoch && next < h.change[i].leader_epoch)
        o->end_offset = min_i64(o->end_offset, resume); /* it had ended before the change */
    else if (i < h.n)
        o->end_offset = resume;
    else if (o->leader_epoch < 0 && h.n > 0 && h.change[0].cause == HISTORY_BY_RESTORE)
        o->end_offset = max_i64(o->end_offset, history_reused_from(h)); /* of the deleted topic */
}

static void epoch_end(const struct broker *b, const struct conn *c, const struct topic_row *t,
                      int16_t refused,
                      const struct wire_offset_for_leader_epoch_request_partition *in,
                      struct wire_offset_for_leader_epoch_response_partition *o)
{
    *o = wire_offset_for_leader_epoch_response_partition_default;
    o->partition = in->partition;
    o->error_code = refused;
    if (refused)
        return;
    const struct partition *p =
        partition_find(b, (struct topic_row *)(uintptr_t)t, in->partition, &o->error_code);
    if (p)
        o->error_code = partition_check_epoch(p, conn_leader_epoch(b, c, in->current_leader_epoch));
    if (!o->error_code && (view_history(t->view, in->partition).refilling ||
                           view_topic_is_restoring(b->view, t->view)))
        o->error_code = WIRE_E_NOT_LEADER_OR_FOLLOWER; /* the end is not known yet */
    /* Of an epoch after this leader's nothing is known: -1 and -1. */
    if (o->error_code || in->leader_epoch < 0 || in->leader_epoch > p->leader_epoch)
        return;
    plog_epoch_end(p->log, in->leader_epoch, &o->leader_epoch, &o->end_offset);
    follow_history(p, in->leader_epoch, o);
    /* Older than all that is left: Kafka says the epoch asked about. At -1 Java's consumer would
     * start anew by auto.offset.reset, although nothing of its position is truncated. */
    if (o->leader_epoch < 0)
        o->leader_epoch = in->leader_epoch;
}

static void offset_for_leader_epoch_begin(struct broker *b, struct request_row *row)
{
    const struct wire_offset_for_leader_epoch_request *req = row->request;
    struct wire_offset_for_leader_epoch_response resp =
        wire_offset_for_leader_epoch_response_default;
    int16_t refused = conn_check_replica(row, req->replica_id);
    resp.topics_n = req->topics_n;
    resp.topics = arena_alloc(&row->arena, ((size_t)req->topics_n + 1) * sizeof *resp.topics);
    for (int32_t i = 0; i < req->topics_n; i++) {
        const struct wire_offset_for_leader_epoch_request_topic *in = &req->topics[i];
        struct wire_offset_for_leader_epoch_response_topic *o = &resp.topics[i];
        const struct topic_row *t = topic_by_name(b, in->topic);
        *o = wire_offset_for_leader_epoch_response_topic_default;
        o->topic = in->topic;
        o->partitions_n = in->partitions_n;
        o->partitions =
            arena_alloc(&row->arena, ((size_t)in->partitions_n + 1) * sizeof *o->partitions);
        int16_t error =
            refused ? refused : access_refused(b, row, ACCESS_DESCRIBE, ACCESS_TOPIC, in->topic);
        for (int32_t k = 0; k < in->partitions_n; k++)
            epoch_end(b, row->conn, t, error, &in->partitions[k], &o->partitions[k]);
    }
    row_answer(b, row, &resp);
}

const struct handler handler_offset_for_leader_epoch = {
    .begin = offset_for_leader_epoch_begin,
};
