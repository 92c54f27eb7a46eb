/* Answers of leaders. Batches go into the log exactly as they came: their bytes stay in the frame,
 * which the store refers to. Before that each is checked: structure, CRC, place, epoch. */
#include "broker/partitions/cleaner.h"
#include "broker/partitions/cut.h"
#include "broker/partitions/discard.h"
#include "broker/partitions/erasure/erase_arrival.h"
#include "broker/partitions/fetcher.h"
#include "broker/partitions/offsets.h"
#include "broker/partitions/rebuild.h"
#include "broker/partitions/repair/compare.h"
#include "broker/partitions/standby/checkpoint_hold.h"
#include "broker/partitions/standby/standby.h"
#include "broker/partitions/standing.h"
#include "broker/partitions/start.h"
#include "broker/partitions/tier/tiering.h"

#include "base/log.h"
#include "base/minmax.h"
#include "log/arrival.h"
#include "log/clean.h"
#include "log/limits.h"

#include <inttypes.h>

static enum replica_error fetched_error(int16_t code)
{
    switch (code) {
    case 0:
        return REPLICA_E_NONE;
    case WIRE_E_OFFSET_OUT_OF_RANGE:
        return REPLICA_E_OUT_OF_RANGE;
    case WIRE_E_FENCED_LEADER_EPOCH:
        return REPLICA_E_OLD_EPOCH;
    case WIRE_E_UNKNOWN_LEADER_EPOCH:
        return REPLICA_E_NEW_EPOCH;
    case WIRE_E_NOT_LEADER_OR_FOLLOWER:
        return REPLICA_E_NOT_LEADER;
    case WIRE_E_UNKNOWN_TOPIC_ID:
    case WIRE_E_UNKNOWN_TOPIC_OR_PARTITION:
        return REPLICA_E_UNKNOWN_TOPIC;
    case WIRE_E_STALE_BROKER_EPOCH:
        return REPLICA_E_STALE_BROKER;
    default:
        return REPLICA_E_OTHER;
    }
}

/* ---- batches ---- */

/* The leader's batch has grown by compaction over this log's end: an empty one takes what is left
 * of its offsets. An empty log takes the batch as it is. */
static bool fetched_rest(const struct partition *p, const struct wire_batch *batch,
                         uint8_t out[WIRE_BATCH_HEADER_BYTES])
{
    int64_t end = plog_end_offset(p->log);
    return batch->base_offset < end && plog_size_bytes(p->log) > 0 &&
           wire_batch_rest(batch, end, LOG_DECOMPRESS_MAX_BYTES, out);
}

int fetched_append_one(struct broker *b, struct partition *p, struct buf *frame, struct slice *rest,
                       int64_t unsigned_from, struct err *err)
{
    struct wire_batch batch;
    int code = wire_batch_parse(*rest, &batch, err);
    if (code == 0 && !batch_notes_find(b->notes, batch.bytes))
        code = wire_batch_check(&batch, err);
    if (code)
        return code;
    if (!replica_follower_takes(batch.partition_leader_epoch, p->leader_epoch,
                                plog_last_epoch(p->log)))
        return err_set(err, ERR_INVALID,
                       "a batch of epoch %d after epoch %d from a leader of epoch %d",
                       batch.partition_leader_epoch, plog_last_epoch(p->log), p->leader_epoch);
    if (!checkpoint_takes_batch(p, &batch))
        return err_set(err, ERR_UNAVAILABLE, "the log must be copied again");
    uint8_t empty[WIRE_BATCH_HEADER_BYTES];
    bool is_rest = fetched_rest(p, &batch, empty);
    struct buf *own = is_rest ? buf_from(empty, sizeof empty) : NULL;
    code = is_rest ? 0 : erase_from_replicated(b, p, &batch, &own, err);
    if (code == 0)
        code = store_append_replica(b->store, p->log, own ? own : frame,
                                    own ? buf_bytes(own) : batch.bytes, b->now_ms, err);
    buf_unref(own);
    if (code)
        return code;
    if (!is_rest)
        rebuild_replicated(b, p, &batch, batch.base_offset >= unsigned_from);
    rest->p += batch.bytes.n;
    rest->n -= batch.bytes.n;
    return 0;
}

/* A full disk is not waited for: only a Fetch reports it, and learns what may be deleted. */
static bool fetched_must_wait(const struct broker *b, struct slice records)
{
    struct wire_batch batch;
    uint64_t room = store_room(b->store);
    return records.n > room && !store_is_full(b->store) &&
           wire_batch_parse(records, &batch, NULL) == 0 && batch.bytes.n > room &&
           batch.bytes.n <= store_room_max(b->store);
}

/* Returns the batches that must wait for room in the journal. */
static struct slice fetched_append(struct broker *b, struct partition *p, struct slice records,
                                   struct buf *frame, int64_t unsigned_from)
{
    struct err err = {0};
    int code = 0;
    bool any = false;
    size_t size_bytes = records.n;
    while (records.n > 0 && code == 0 && !fetched_must_wait(b, records)) {
        code = fetched_append_one(b, p, frame, &records, unsigned_from, &err);
        any |= code == 0;
    }
    b->metrics.replica_bytes_in += size_bytes - records.n;
    if (code == ERR_UNAVAILABLE) { /* the rest is asked for again */
        if (!any)
            fetcher_pause(b, p);
    } else if (code) {
        b->metrics.replica_errors++;
        fetcher_pause(b, p);
        log_event(LOG_ERROR, "broker", "records of a leader refused",
                  LOG_S("topic", p->topic->name), LOG_I("partition", p->index),
                  LOG_I("leader", p->fetcher->node), LOG_I("offset", plog_end_offset(p->log)),
                  LOG_T("why", err.msg));
    } else {
        fetcher_succeeded(p);
    }
    if (any)
        fetcher_appended(b, p);
    return code ? SLICE_NULL : records;
}

/* ---- the backlog ---- */

static void fetched_keep(struct partition *p, struct slice records, struct buf *frame,
                         int64_t unsigned_from)
{
    struct fetcher *f = p->fetcher;
    if (records.n == 0)
        return;
    MEM_ROOM(f->backlog, f->backlog_n, f->backlog_cap, 8);
    f->backlog[f->backlog_n++] = (struct fetch_backlog){.topic = p->topic->id,
                                                        .index = p->index,
                                                        .leader_epoch = p->leader_epoch,
                                                        .offset = plog_end_offset(p->log),
                                                        .frame = buf_ref(frame),
                                                        .records = records,
                                                        .unsigned_from = unsigned_from};
}

static struct partition *fetched_followed(const struct fetcher *f, const struct topic_row *t,
                                          int32_t index)
{
    struct partition *p = t && index >= 0 && index < t->partitions_n ? t->partition[index] : NULL;
    return p && p->fetcher == f && p->asked && !p->barred ? p : NULL;
}

/* Returns false if some of the batches must go on waiting. */
static bool fetched_append_kept(struct broker *b, struct fetcher *f, struct fetch_backlog *kept)
{
    struct partition *p = fetched_followed(f, topic_by_id(b, kept->topic.bytes), kept->index);
    if (!p || p->leader_epoch != kept->leader_epoch || plog_end_offset(p->log) != kept->offset)
        return true;
    kept->records = fetched_append(b, p, kept->records, kept->frame, kept->unsigned_from);
    kept->offset = plog_end_offset(p->log);
    return kept->records.n == 0;
}

void fetched_append_backlog(struct broker *b, struct fetcher *f)
{
    size_t done = 0;
    while (done < f->backlog_n && fetched_append_kept(b, f, &f->backlog[done]))
        buf_unref(f->backlog[done++].frame);
    f->backlog_n -= done;
    if (done > 0)
        memmove(f->backlog, f->backlog + done, f->backlog_n * sizeof *f->backlog);
}

void fetched_free_backlog(struct fetcher *f)
{
    for (size_t i = 0; i < f->backlog_n; i++)
        buf_unref(f->backlog[i].frame);
    mem_free(f->backlog);
}

/* ---- truncation ---- */

static void fetched_tell_loss(struct broker *b, const struct partition *p,
                              const struct replica_decision *d)
{
    if (standby_surplus_is_saved(b, p, plog_end_offset(p->log), standby_last_epoch(p)))
        return;
    b->metrics.truncated_committed++;
    log_event(LOG_ERROR, "broker", "acknowledged records are taken back",
              LOG_S("topic", p->topic->name), LOG_I("partition", p->index),
              LOG_I("offset", d->offset), LOG_I("high_watermark", p->high_watermark));
}

static void fetched_truncate(struct broker *b, struct partition *p,
                             const struct replica_decision *d)
{
    struct err err = {0};
    int64_t end = plog_end_offset(p->log);
    if (d->loses_acknowledged)
        fetched_tell_loss(b, p, d);
    if (cut_truncate(b, p, d->offset, &err)) {
        log_event(LOG_ERROR, "broker", "the log could not be truncated",
                  LOG_S("topic", p->topic->name), LOG_I("partition", p->index),
                  LOG_I("offset", d->offset), LOG_T("why", err.msg));
        fetcher_pause(b, p);
        return;
    }
    b->metrics.truncations++;
    log_event(LOG_INFO, "broker", "truncated to its leader's log", LOG_S("topic", p->topic->name),
              LOG_I("partition", p->index), LOG_I("from", end),
              LOG_I("to", plog_end_offset(p->log)), LOG_I("epoch", p->leader_epoch));
    fetcher_bar(b, p);
}

static void fetched_reset(struct broker *b, struct partition *p, int64_t offset,
                          struct slice producers)
{
    log_event(LOG_INFO, "broker", "begins anew at its leader's log start",
              LOG_S("topic", p->topic->name), LOG_I("partition", p->index),
              LOG_I("from", plog_end_offset(p->log)), LOG_I("to", offset));
    struct cut_start start = {
        .offset = offset, .producers = producers, .last_epoch = -1, .moves_high_watermark = true};
    cut_reset(b, p, &start);
    fetcher_bar(b, p);
}

/* ---- the leader's consent (compare_ask.c) ---- */

static void fetched_agreed(struct broker *b, const struct plog_id *id, int32_t leader_epoch,
                           int64_t common_end)
{
    (void)common_end;
    const struct plog *log = store_find(b->store, id);
    struct partition *p = log ? plog_user(log) : NULL;
    if (!p || !p->fetcher || p->leader_epoch != leader_epoch)
        return;
    standing_allow_truncation(p);
    fetcher_resume(b, p);
}

/* Asks for it unless it was given or is not needed. Returns true if the follower must wait. */
static bool fetched_needs_consent(struct broker *b, struct partition *p)
{
    if (b->config.borrowed || p->standing.term.may_truncate)
        return false;
    compare_ask(b, p->log, p->view, fetched_agreed);
    return true;
}

/* Returns the offset from which the decision deletes records that may have been acknowledged, or
 * INT64_MAX if it deletes none. */
static int64_t fetched_doubtful_from(const struct broker *b, const struct partition *p,
                                     const struct replica_decision *d, int64_t leader_start)
{
    if (d->step == REPLICA_WAIT)
        return INT64_MAX;
    /* An earlier response of this leader has already shown that it continues the log. */
    if (d->step == REPLICA_APPEND && p->leader_high_watermark >= 0)
        return INT64_MAX;
    /* A node that registers leaves the ISR, so the leader of an in-sync follower has forgotten
     * nothing. */
    bool is_in_sync =
        b->partitions.registered && view_ids_have(p->view->isr, p->view->isr_n, b->config.node_id);
    if (is_in_sync && !d->loses_acknowledged)
        return INT64_MAX;

    /* Without a tier, the records below the leader's start have been deleted on purpose. */
    int64_t from = d->step == REPLICA_TRUNCATE ? d->offset : INT64_MAX;
    if (!p->topic->view->tier && !p->topic->view->tiering.on)
        return max_i64(from, leader_start);

    /* With one, they have not. The leader has no epochs below its local start, so the logs may
     * differ there too, unless this one has already been continued in the leader's epoch. */
    bool is_uncompared = leader_start > p->high_watermark || leader_start >= from;
    if (is_uncompared && plog_last_epoch(p->log) < p->leader_epoch)
        return min_i64(from, discard_unproven_from(p->topic->view, p->log, 0));
    return from;
}

/* Does the decision delete records that the leader might need, should it have lost its own? */
static bool fetched_deletes(const struct partition *p, const struct replica_decision *d)
{
    if (d->step == REPLICA_TRUNCATE)
        return d->offset < plog_end_offset(p->log);
    /* A reset deletes only records below the leader's local start. Those have expired, unless the
     * topic is tiered, and the tier may have others at their offsets. */
    if (d->step == REPLICA_RESET)
        return p->topic->view->tier && p->high_watermark > plog_start_offset(p->log);
    return false;
}

/* A follower deletes records only after the leader has consented, and after it has saved those that
 * may have been acknowledged. Returns true if it must wait for either. */
static bool fetched_delays_deletion(struct broker *b, struct partition *p,
                                    const struct replica_decision *d, int64_t leader_start)
{
    if (fetched_deletes(p, d) && fetched_needs_consent(b, p))
        return true;
    int64_t from = fetched_doubtful_from(b, p, d, leader_start);
    if (from >= plog_end_offset(p->log) || discard_prepare(b, p->topic->view, p->log, from))
        return false;

    /* Retention must be able to free space for the copy. Meanwhile the log therefore follows the
     * leader's start, but only through records that the leader is known to have had. */
    if (p->standing.term.may_truncate) {
        int64_t proven = min_i64(d->offset, discard_unproven_from(p->topic->view, p->log, 0));
        int64_t start = tiering_local_start_consent(b, p, leader_start, -1);
        start_follow(b, p, min_i64(proven, start), -1);
    }
    return true;
}

/* ---- one partition ---- */

/* The partition that was asked about, if it is still followed as it was then: the answer belongs to
 * that leader epoch and that offset. */
static struct partition *fetched_partition(const struct fetcher *f, int32_t correlation_id,
                                           const struct topic_row *t, int32_t index)
{
    struct partition *p = fetched_followed(f, t, index);
    bool same = p && (int32_t)((uint32_t)correlation_id - (uint32_t)p->asked_in) >= 0 &&
                plog_end_offset(p->log) == p->told_end && p->fetch_again_ms == 0;
    return same ? p : NULL;
}

static void fetched_waits(struct broker *b, struct partition *p, int16_t code)
{
    b->metrics.replica_errors++;
    fetcher_pause(b, p);
    if (code == WIRE_E_NOT_LEADER_OR_FOLLOWER && p->view->isr_n == 1)
        fetched_needs_consent(b, p); /* the elected node may be waiting for it (standing.h) */
    /* While a topic is made or deleted one node knows of it a moment before the other: that is not
     * worth a line for each of its partitions. */
    if (p->fetch_failures == 3 || p->fetch_failures % 64 == 0)
        log_event(LOG_INFO, "broker", "a leader refuses a fetch", LOG_S("topic", p->topic->name),
                  LOG_I("partition", p->index), LOG_I("leader", p->fetcher->node),
                  LOG_I("epoch", p->leader_epoch), LOG_T("error", wire_error_name(code)));
}

/* Compaction has left this log without something that the leader's needs: it has missed tombstones,
 * or records go (an unclean election) for which older ones of their keys went before. */
static bool fetched_is_spoilt(struct broker *b, struct partition *p,
                              const struct replica_decision *d,
                              const struct wire_fetch_response_partition *in)
{
    if (in->log_start_offset < 0)
        return false;
    if (d->step == REPLICA_APPEND)
        return cleaner_has_missed(b, p, in->purged_offset);
    /* Compaction acts only on acknowledged records, so an ordinary truncation is harmless. */
    if (d->step != REPLICA_TRUNCATE || !d->loses_acknowledged)
        return false;
    bool spoilt = p->topic->view->compaction.on || d->offset < plog_cleaned_offset(p->log);
    /* An unstable log is not cut yet, and the loss is reported only once. */
    if (spoilt && plog_stable_offset(p->log) == plog_end_offset(p->log))
        fetched_tell_loss(b, p, d);
    return spoilt;
}

/* Replaces the decision by a reset if the records that it would keep are not the leader's either.
 */
static struct replica_decision fetched_widen(struct broker *b, struct partition *p,
                                             struct replica_decision d,
                                             const struct wire_fetch_response_partition *in)
{
    struct replica_decision reset = {.step = REPLICA_RESET, .offset = in->log_start_offset};
    if (standby_start_is_outdated(b, p, &d, in->log_start_offset)) {
        start_forget_held(p); /* it belongs to the abandoned history */
        return reset;
    }
    if (!fetched_is_spoilt(b, p, &d, in))
        return d;
    /* If the logs do not diverge, clients may have seen this log's start, so it must not fall. */
    if (d.step == REPLICA_APPEND)
        reset.offset = max_i64(reset.offset, plog_start_wanted(p->log));
    return reset;
}

static void fetched_one(struct broker *b, struct partition *p,
                        const struct wire_fetch_response_partition *in, struct buf *frame)
{
    struct replica_answer a = {
        .error = fetched_error(in->error_code),
        .leader_start = in->log_start_offset,
        .diverges = in->diverging_epoch.epoch >= 0 || in->diverging_epoch.end_offset >= 0,
        .diverging_epoch = in->diverging_epoch.epoch,
        .diverging_end = in->diverging_epoch.end_offset,
    };
    struct replica_log log = {
        .start = plog_start_offset(p->log),
        .end = plog_end_offset(p->log),
        .last_epoch = plog_last_epoch(p->log),
        .high_watermark = p->high_watermark,
    };
    plog_epoch_end(p->log, a.diverging_epoch, &log.own_epoch, &log.own_end);
    struct replica_decision d = replica_follower_decide(&a, &log);
    if (fetched_delays_deletion(b, p, &d, a.leader_start)) {
        fetcher_pause(b, p);
        return;
    }
    d = fetched_widen(b, p, d, in);
    if ((d.step == REPLICA_TRUNCATE || d.step == REPLICA_RESET) &&
        plog_stable_offset(p->log) < log.end) {
        fetcher_bar(b,
                    p); /* what goes has to be read once more: when it is there, and asked again */
        return;
    }
    switch (d.step) {
    case REPLICA_APPEND:
        plog_add_arrivals(b->store, p->log, in->arrivals);
        fetched_keep(p, fetched_append(b, p, in->records, frame, in->unsigned_from), frame,
                     in->unsigned_from);
        offsets_note_leader(p, in->high_watermark);
        copy_took(b, p, in->records.n);
        start_follow(b, p,
                     tiering_local_start_consent(b, p, in->log_start_offset, in->held_start_offset),
                     in->held_start_offset);
        plog_set_held_start(p->log, in->held_start_offset);
        offsets_watermark(b, p);
        break;
    case REPLICA_TRUNCATE:
        fetched_truncate(b, p, &d);
        break;
    case REPLICA_RESET:
        fetched_reset(b, p, d.offset, in->producers);
        plog_add_arrivals(b->store, p->log, in->arrivals);
        break;
    case REPLICA_WAIT:
        fetched_waits(b, p, in->error_code);
        break;
    }
}

bool fetched_take(struct broker *b, struct fetcher *f, int32_t correlation_id,
                  const struct wire_fetch_response *resp, struct buf *frame)
{
    if (resp->error_code) {
        log_event(LOG_ERROR, "broker", "a leader refuses this node", LOG_I("node", f->node),
                  LOG_T("error", wire_error_name(resp->error_code)));
        return false;
    }
    for (int32_t i = 0; i < resp->responses_n; i++) {
        const struct wire_fetch_response_topic *t = &resp->responses[i];
        const struct topic_row *row = topic_by_id(b, t->topic_id);
        for (int32_t j = 0; j < t->partitions_n; j++) {
            const struct wire_fetch_response_partition *in = &t->partitions[j];
            struct partition *p = fetched_partition(f, correlation_id, row, in->partition_index);
            if (!p)
                continue;
            fetched_one(b, p, in, frame);
            if (in->records.n > 0)
                fetcher_rotate(f, p);
        }
    }
    return true;
}
