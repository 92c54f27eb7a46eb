/* Fetch: followers. Who may call itself one, whether its log is a beginning of this one, and how
 * far it is. */
#include "broker/partitions/isr.h"
#include "broker/partitions/offsets.h"
#include "broker/partitions/standby/standby.h"
#include "broker/partitions/start.h"
#include "kafka/fetch.h"

#include "base/minmax.h"

/* Only a node of this cluster may call itself a replica, and only as the node that it is: on the
 * client port a replica id would let anybody read above the high watermark and move it. */
int16_t fetch_who(const struct request_row *row, int32_t proven, int32_t *follower)
{
    const struct wire_fetch_request *req = row->request;
    int32_t told =
        req->replica_state.replica_id >= 0 ? req->replica_state.replica_id : req->replica_id;
    *follower = told;
    if (!peer_is_node(proven))
        return told < 0 ? 0 : WIRE_E_CLUSTER_AUTHORIZATION_FAILED;
    if (told < 0 || (proven >= 0 && told != proven) ||
        row->header.api_version < FETCH_REPLICA_STATE)
        return WIRE_E_CLUSTER_AUTHORIZATION_FAILED;
    return 0;
}

bool fetch_has_parted(struct fetch_part *part)
{
    const struct plog *log = part->partition->log;
    int32_t epoch;
    int64_t end;
    if (part->last_epoch < 0)
        return false;
    plog_epoch_end(log, part->last_epoch, &epoch, &end);
    part->diverges = replica_diverges(part->last_epoch, part->offset, epoch, end);
    /* The log has forgotten the epochs that are only in the tier, but the catalogue knows where
     * they were cut short. */
    const struct partition *p = part->partition;
    int64_t resume;
    if (epoch < 0 && p->tier && part->work->follower < 0 &&
        history_locate(view_history(p->topic->view, p->index), part->offset, part->last_epoch,
                       &resume) == HISTORY_REWIND &&
        resume < end) {
        part->diverges = true;
        epoch = part->last_epoch;
        end = resume;
    }
    part->diverging_epoch = epoch;
    part->diverging_end = end;
    return part->diverges;
}

/* The local limits may be so small that a producer still repeats a batch that is only in the tier.
 */
struct slice fetch_producers_at_start(const struct fetch_part *part, int64_t start)
{
    enum { ALL_BYTES = 4 << 20, ONE_BYTES = 256 << 10, LEAST_BYTES = 1024 };
    int64_t most = min_i64(max_i64(ALL_BYTES / part->work->parts_n, LEAST_BYTES), ONE_BYTES);
    struct bytes note = {0};
    txn_encode_before(part->partition->producers, start, (size_t)most, &note);
    struct slice copy = arena_copy(part->work->arena, bytes_slice(&note));
    bytes_free(&note);
    return copy;
}

int16_t fetch_progress(struct broker *b, struct fetch_part *part,
                       const struct wire_fetch_request_partition *in)
{
    struct partition *p = part->partition;
    const struct fetch_work *work = part->work;
    const struct wire_fetch_request *req = fetch_row(part)->request;
    const struct view_node *n = view_node_by_id(b->view, work->follower);
    part->start = in->log_start_offset;
    if (!n || n->broker_epoch != work->broker_epoch)
        return WIRE_E_STALE_BROKER_EPOCH; /* KIP-903 */
    if (fetch_has_parted(part) || part->offset > plog_end_offset(p->log))
        return 0;
    const struct follower_log log = {.node = work->follower,
                                     .start = in->log_start_offset,
                                     .end = part->offset,
                                     .last_epoch = in->last_fetched_epoch};
    enum missed_resync missed = standby_missed_resync(b, p, log, p->start_wish);
    if (missed == MISSED_RESYNC_COPY_AGAIN)
        return 0;
    struct replica_progress progress = {
        .node = work->follower,
        .broker_epoch = work->broker_epoch,
        .start = in->log_start_offset,
        .end = part->offset,
        .synced = in->synced_offset,
        .full = req->full,
    };
    switch (replica_leader_fetched(p->lead, &progress, b->now_ms)) {
    case REPLICA_FETCH_STRANGER:
        return WIRE_E_NOT_LEADER_OR_FOLLOWER;
    case REPLICA_FETCH_STALE:
        return WIRE_E_STALE_BROKER_EPOCH;
    case REPLICA_FETCH_OK:
        break;
    }
    offsets_watermark(b, p);
    if (p->view->isr_n < p->view->replicas_n || req->full)
        isr_look(b, p); /* it may join, or has to leave; who lags is found by isr_sweep */
    /* A wish of a former leader that this one has not carried out: it is not taken back. A standby
     * hears it from the primary again. */
    if (in->log_start_offset <= p->high_watermark && !standby_holds_copies(b) &&
        missed == MISSED_RESYNC_NONE)
        start_wish(b, p, in->log_start_offset);
    start_moved(b, p);
    return 0;
}
