/* Fetch: followers. Who may call itself one, whether its log is a beginning of this one, and how
 * far it is. */
#include "broker/lease.h"
#include "broker/partitions/isr.h"
#include "broker/partitions/offsets.h"
#include "broker/partitions/standby/standby.h"
#include "broker/partitions/start.h"
#include "broker/partitions/tier/damage.h"
#include "broker/partitions/tier/read.h"
#include "broker/partitions/tier/skip.h"
#include "broker/partitions/tier/space.h"
#include "broker/partitions/tier/state.h"
#include "kafka/fetch.h"

#include "base/minmax.h"
#include "log/clean.h"
#include "log/repair.h"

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

enum tiered_match { TIERED_SAME, TIERED_OTHER, TIERED_UNKNOWN, TIERED_NOT_YET, TIERED_FAILED };

/* Does the tier have the reader's last record in the same leader epoch? A gap claims epoch 0. */
static enum tiered_match match_in_tier(struct broker *b, const struct fetch_part *part,
                                       struct wire_batch *batch)
{
    struct tier_reading reading = {.offset = part->offset - 1, .limit = INT64_MAX, .max_bytes = 1};
    struct tier_range found;
    struct tier_leader *l = part->partition->tier;
    if (l->matched.end == part->offset && l->matched.epoch == part->last_epoch)
        return TIERED_SAME; /* a small cache may not hold both that piece and the next */
    const struct tier_damage *d = tier_damage_from(l, reading.offset);
    if (!tier_serves(part->partition, reading.offset) ||
        (d && d->is_lost && d->first <= reading.offset))
        return TIERED_UNKNOWN;
    enum tier_result result = tier_read(b, part->partition, reading, &found);
    if (result != TIER_FOUND)
        return result == TIER_FAILED ? TIERED_FAILED : TIERED_NOT_YET;
    if (wire_batch_parse(found.batches.bytes, batch, NULL) || batch->base_offset > reading.offset ||
        (batch->records_count == 0 && batch->partition_leader_epoch == 0 && part->last_epoch > 0))
        return TIERED_UNKNOWN;
    l->matched.end = part->offset;
    l->matched.epoch = batch->partition_leader_epoch;
    return l->matched.epoch == part->last_epoch ? TIERED_SAME : TIERED_OTHER;
}

/* The log has forgotten the epochs that are only in the tier. The catalogue has a lower bound of
 * where they were cut short, which is enough for a consumer. A standby is compared with the tier
 * itself: the bound would have it truncate the same valid records for ever, and the catalogue does
 * not have the changes of history that only the other site has made. */
static bool has_parted_in_tier(struct broker *b, struct fetch_part *part)
{
    const struct partition *p = part->partition;
    struct partition_history history = view_history(p->topic->view, p->index);
    struct wire_batch batch;
    int64_t resume;
    if (!history_changed_since(history, part->last_epoch))
        return part->diverges;
    enum tiered_match match =
        fetch_is_by_standby(fetch_row(part)) ? match_in_tier(b, part, &batch) : TIERED_UNKNOWN;
    /* An earlier error would make the standby repeat its Fetch without a pause. */
    if (match == TIERED_FAILED && (part->work->expired || part->work->never_waits))
        part->error = WIRE_E_KAFKA_STORAGE_ERROR;
    if (match == TIERED_NOT_YET || match == TIERED_FAILED) {
        part->range = (struct plog_range){0}; /* an earlier pass may have found records */
        part->tiered = NULL;
        return true;
    }
    if (match == TIERED_SAME)
        return false;
    if (history_locate(history, part->offset, part->last_epoch, &resume) == HISTORY_REWIND &&
        resume < part->diverging_end) {
        part->diverges = true;
        part->diverging_epoch = part->last_epoch;
        part->diverging_end = resume;
    }
    if (match == TIERED_OTHER) {
        part->diverges = true;
        part->diverging_epoch = (int32_t)min_i64(part->last_epoch, batch.partition_leader_epoch);
        part->diverging_end = min_i64(part->diverging_end, batch.base_offset);
    }
    return part->diverges;
}

bool fetch_has_parted(struct broker *b, struct fetch_part *part)
{
    const struct partition *p = part->partition;
    if (part->last_epoch < 0)
        return false;
    /* The standby may have copied these records from a leader that has replaced this one. */
    if (part->last_epoch > p->leader_epoch && fetch_is_by_standby(fetch_row(part)) &&
        !lease_confirmed(b)) {
        part->error = WIRE_E_NOT_LEADER_OR_FOLLOWER;
        return true;
    }
    plog_epoch_end(p->log, part->last_epoch, &part->diverging_epoch, &part->diverging_end);
    part->diverges = replica_diverges(part->last_epoch, part->offset, part->diverging_epoch,
                                      part->diverging_end);
    if (part->diverging_epoch < 0 && p->tier && part->work->follower < 0)
        return has_parted_in_tier(b, part);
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

/* A follower that has missed purged tombstones empties its log (cleaner_has_missed). It must not
 * learn of them while it may have the last copy of records that are damaged here. */
static bool repair_needs_follower(const struct fetch_part *part)
{
    const struct plog *log = part->partition->log;
    if (part->offset >= plog_purged_offset(log) ||
        part->offset <= max_i64(part->start, plog_start_offset(log)))
        return false;
    const struct plog_damage *d = plog_damage_from(log, part->start);
    while (d && d->marks.state == DAMAGE_LOST)
        d = plog_damage_from(log, d->next);
    return (d && d->first < part->offset) || plog_has_suspicion(log);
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
    if (tier_replica_has_last_copy(p, work->follower, (struct tier_gap){part->start, part->offset}))
        return WIRE_E_KAFKA_STORAGE_ERROR;
    if (fetch_has_parted(b, part) || part->offset > plog_end_offset(p->log))
        return 0;
    if (repair_needs_follower(part))
        return WIRE_E_KAFKA_STORAGE_ERROR;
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
        .is_loading = in->loads_ids,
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
    tier_space_request(b, p, work->follower, in->drop_offset);
    start_moved(b, p);
    return 0;
}
