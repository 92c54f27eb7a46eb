/* A link's copier appends within a session,
 * which it opens to learn the end of the log. Opening one ends the previous session, so a request
 * that is delayed cannot add records that the copier does not know of. */
#include "broker/partitions/links/linked.h"
#include "broker/partitions/cut.h"
#include "broker/partitions/erasure/erase_arrival.h"
#include "broker/partitions/fetcher.h"
#include "broker/partitions/lead.h"
#include "broker/partitions/links/early_producers.h"
#include "broker/partitions/produce_steps.h"
#include "broker/partitions/restore/restore.h"
#include "broker/partitions/sequence.h"
#include "broker/partitions/standby/checkpoint_hold.h"
#include "broker/partitions/start.h"
#include "broker/partitions/tier/space.h"
#include "broker/partitions/tier/tiering.h"
#include "broker/partitions/transactions/stable.h"

#include "base/minmax.h"
#include "log/arrival.h"
#include "wire/append.h"

static bool is_copied(const struct broker *b, const struct produce_part *part)
{
    const struct view_site *site = &b->view->site;
    if (part->append->origin == APPEND_STANDBY)
        return site_copies(site) && part->append->link.term == site->status.term;
    return link_copies(part->partition->topic->view->link);
}

/* The topic must still be a copy, and the request must open a session or be of the current one. */
static bool may_write(const struct broker *b, const struct produce_part *part)
{
    const struct append_link *link = &part->append->link;
    if (!is_copied(b, part) || link->session == 0)
        return false;
    return link->opens_session || link->session == part->partition->link_session;
}

static int16_t linked_check(const struct broker *b, const struct produce_part *part,
                            const char **why)
{
    const struct partition *p = part->partition;
    const struct append_link *link = &part->append->link;
    bool writes = link->session != 0 || link->start_offset > 0 || part->batch.bytes.n > 0;
    if (part->append->catalogue_version > b->view->version) {
        *why = "the leader's catalogue is behind";
        return WIRE_E_NOT_LEADER_OR_FOLLOWER;
    }
    if (writes && !may_write(b, part)) {
        *why = "the topic or its leader has changed";
        return WIRE_E_NOT_LEADER_OR_FOLLOWER;
    }
    if (!replica_leader_accepts(p->lead)) {
        *why = "fewer replicas are in sync than min.insync.replicas";
        return WIRE_E_NOT_ENOUGH_REPLICAS;
    }
    /* The end of the log is not final while an open transaction still lacks its marker. */
    if (!writes && p->outcomes && partition_stable_offset(p) < plog_end_offset(p->log)) {
        *why = "a transaction is still open";
        return WIRE_E_CONCURRENT_TRANSACTIONS;
    }
    return 0;
}

static size_t linked_room_bytes(const struct broker *b, const struct produce_part *part,
                                const struct wire_batch *batch)
{
    return part->append->origin == APPEND_STANDBY
               ? batch->bytes.n
               : erase_imported_bytes(b, part->partition, batch->bytes);
}

static int16_t linked_check_batch(const struct broker *b, const struct produce_part *part,
                                  struct wire_batch *batch, const char **why)
{
    if (wire_batch_parse(part->batch.bytes, batch, NULL)) {
        *why = "a batch is malformed";
        return WIRE_E_OFFSET_OUT_OF_RANGE;
    }
    if (linked_room_bytes(b, part, batch) > store_room_max(b->store)) {
        *why = "a batch is too large for the journal; raise journal-file and journal-group";
        return WIRE_E_MESSAGE_TOO_LARGE;
    }
    *why = "the disk is full";
    return store_is_full(b->store) ? WIRE_E_NOT_ENOUGH_REPLICAS : 0;
}

/* The copier has checked the batches from Kafka, and filled their gaps. */
static int append_converted(struct broker *b, struct produce_part *part,
                            const struct wire_batch *batch, struct err *err)
{
    if (batch->producer_id >= 0 || batch->last_offset_delta < 0 ||
        batch->last_offset_delta == INT32_MAX ||
        batch->base_offset != plog_end_offset(part->partition->log))
        return err_set(err, ERR_INVALID, "a batch does not continue the log");
    restore_append_batch(b, part, batch);
    return 0;
}

static int append_exact(struct broker *b, struct produce_part *part, const struct wire_batch *batch,
                        struct err *err)
{
    struct partition *p = part->partition;
    struct slice bytes = batch->bytes;
    if (batch->partition_leader_epoch < plog_last_epoch(p->log)) /* drops this site's empty epoch */
        cut_empty_epochs(b, p);
    int code = fetched_append_one(b, p, part->append->buf, &bytes, INT64_MAX, err);
    if (code)
        return code;
    p->topic->counters.batches_in++;
    p->topic->counters.records_in += (uint64_t)batch->records_count;
    p->topic->counters.bytes_in += batch->bytes.n;
    return 0;
}

/* A standby keeps the primary's batches as they are. */
static int linked_append(struct broker *b, struct produce_part *part,
                         const struct wire_batch *batch, struct err *err)
{
    if (part->append->origin == APPEND_STANDBY)
        return append_exact(b, part, batch, err);
    return append_converted(b, part, batch, err);
}

/* The copy follows the source's log start, but only over replicated records (invariant 14). A
 * tiered partition has its log start in the catalogue. */
static void linked_raise_start(struct broker *b, struct partition *p, int64_t offset)
{
    offset = min_i64(offset, p->high_watermark);
    if (checkpoint_delays_start(p, offset))
        return;
    if (!p->tier)
        start_wish(b, p, offset);
    else if (offset > partition_start(p))
        tiering_delete_before(b, p, offset);
}

bool linked_decide(struct broker *b, struct produce_part *part)
{
    struct partition *p = part->partition;
    struct wire_batch batch;
    struct err err;
    const char *why = NULL;
    int16_t error = linked_check(b, part, &why);
    if (!error && part->append->link.opens_session)
        lead_open_link_session(p, part->append->link.session);
    if (!error) /* also on a full disk, which it can relieve */
        linked_raise_start(b, p, part->append->link.start_offset);
    if (!error && part->batch.bytes.n > 0 && part->append->origin != APPEND_STANDBY &&
        tier_space_holds_import(b, p)) {
        error = WIRE_E_NOT_ENOUGH_REPLICAS;
        why = WIRE_APPEND_AWAITS_UPLOADS;
    }
    if (!error && part->batch.bytes.n > 0)
        plog_add_arrivals(b->store, p->log, part->append->link.arrivals);
    while (!error && part->batch.bytes.n > 0) {
        error = linked_check_batch(b, part, &batch, &why);
        if (error)
            break;
        if (store_room(b->store) < linked_room_bytes(b, part, &batch))
            return false;
        if (linked_append(b, part, &batch, &err) != 0) {
            error = err.code == ERR_UNAVAILABLE ? WIRE_E_NOT_ENOUGH_REPLICAS
                                                : WIRE_E_OFFSET_OUT_OF_RANGE;
            why = err.msg;
        }
        part->batch.bytes = slice_from(part->batch.bytes, batch.bytes.n);
    }
    if (error) {
        produce_refuse(b, part, error, why);
        return true;
    }

    /* The copier continues from the end in the response. So the response waits until the whole log
     * is replicated, even if this request has added nothing. */
    ASSERT(part->batch.bytes.n == 0);
    part->base_offset = part->needed_offset = plog_end_offset(p->log);
    produce_wait(b, part);
    return true;
}

/* Other nodes may already know that a sealed topic is promoted, so its producers retry. One with
 * acks=0 cannot wait, because it gets no response. */
void linked_reject(struct broker *b, struct produce_part *part)
{
    struct topic_row *t = part->partition->topic;
    const struct append *a = part->append;
    bool is_sealed = t->view->link->status.state == LINK_SEALED;
    bool waits = a->origin == APPEND_CLIENT && part->acks != 0 &&
                 early_producer_waits(b, t, a->principal, a->client_id);
    if (is_sealed || waits) {
        produce_flow_early(b, part);
        sequence_put_off(b, part->partition, &part->batch, WIRE_E_NOT_ENOUGH_REPLICAS);
        produce_refuse(b, part, WIRE_E_NOT_ENOUGH_REPLICAS,
                       is_sealed ? "topic.linked: the topic is being promoted; try again"
                                 : WIRE_APPEND_AWAITS_PROMOTION);
        return;
    }
    sequence_refused(part->partition, &part->batch);
    produce_reject_batch(b, part, VERDICT_TOPIC_LINKED, WIRE_E_POLICY_VIOLATION);
}
