#include "broker/catalogue_wait.h"
#include "broker/partitions/history_start.h"
#include "broker/partitions/repair/compare.h"
#include "broker/partitions/role.h"
#include "broker/partitions/standby/standby.h"
#include "broker/partitions/standing.h"
#include "broker/partitions/tier/read.h"

#include "base/codec.h"
#include "base/log.h"
#include "base/minmax.h"
#include "catalogue/deferral.h"
#include "catalogue/links/links.h"
#include "catalogue/outage.h"

enum { YIELD_AGAIN_MS = 100 };

struct question {
    int32_t node;
    uint64_t broker_epoch;
    bool could_lead;
    struct replica_summary log;
};

/* ---- the comparison ---- */

/* Has an operator accepted a change of history since the follower's last record? That covers no
 * more than the change removed, so the leader must still reach the offset at which it began. */
static bool loss_is_accepted(const struct broker *b, const struct partition *p,
                             const struct replica_summary *follower)
{
    struct partition_history h = view_history(p->topic->view, p->index);
    int32_t epoch = replica_summary_epoch_at(follower, follower->end - 1);
    int64_t kept;
    if (standby_holds_copies(b))
        return standby_accepts_loss(b, p, follower->end, epoch);
    if (standby_is_saved_unrelated_log(b, p, epoch))
        return true;
    while (h.n > 0 && h.change[h.n - 1].cause == HISTORY_BY_SNAPSHOT)
        h.n--; /* nobody has accepted it */
    history_locate(h, follower->end, epoch, &kept);
    return history_changed_since(h, epoch) && plog_end_offset(p->log) >= kept;
}

static void give_way(struct broker *b, struct partition *p, const struct question *q,
                     enum yield_cause cause, const struct replica_summary *own)
{
    static const char *const events[] = {
        [YIELD_TO_LONGER] = "a replica with a longer log takes over",
        [YIELD_TO_COMPLETE] = "this replica lacks acknowledged records, and another one takes over",
        [YIELD_CONFLICT] = "replicas have conflicting acknowledged records",
    };
    const struct standing_yield *y = &(struct standing_yield){
        .cause = cause,
        .node = q->node,
        .broker_epoch = q->broker_epoch,
        .last_epoch = replica_summary_epoch_at(&q->log, q->log.end),
        .offset = replica_common_end(own, &q->log),
    };
    standing_set_yield(p, y);
    b->partitions.comparisons.yield_due = true;
    b->metrics.outdated_leaders += y->cause != YIELD_TO_LONGER;
    log_event(y->cause == YIELD_TO_LONGER ? LOG_INFO : LOG_ERROR, "broker", events[y->cause],
              LOG_S("topic", view_topic_name(p->topic->view)), LOG_I("partition", p->index),
              LOG_I("other", q->node), LOG_I("equal_below", y->offset),
              LOG_I("end", plog_end_offset(p->log)), LOG_I("other_end", q->log.end));
}

enum tiered_match { TIERED_AGREES, TIERED_DIFFERS, TIERED_UNKNOWN };

/* replica_compare takes records below the local start for deleted, but those in the tier are not.
 * If the other replica's last acknowledged record is among them, it must have the same epoch. */
static enum tiered_match match_tiered(struct broker *b, struct partition *p,
                                      const struct replica_summary *other)
{
    struct partition_tier row = partition_tier_row(p);
    int64_t last = other->acknowledged - 1;
    if (row.version == 0 || last < max_i64(other->start, row.start) ||
        last >= plog_start_wanted(p->log) || loss_is_accepted(b, p, other))
        return TIERED_AGREES;
    int32_t epoch = replica_summary_epoch_at(other, last), own = plog_epoch_at(p->log, last);
    if (own >= 0)
        return own == epoch ? TIERED_AGREES : TIERED_DIFFERS;
    if (epoch == plog_epoch_at(p->log, plog_start_offset(p->log)) || epoch == row.last_epoch ||
        !tier_serves(p, last))
        return TIERED_AGREES;
    struct tier_reading reading = {.offset = last, .limit = INT64_MAX, .max_bytes = 1};
    struct tier_range range;
    struct wire_batch batch;
    if (!p->tier || tier_read(b, p, reading, &range) != TIER_FOUND ||
        wire_batch_parse(range.batches.bytes, &batch, NULL))
        return TIERED_UNKNOWN;
    /* A range that was given up has no epoch. */
    return batch.records_count == 0 || batch.partition_leader_epoch == epoch ? TIERED_AGREES
                                                                             : TIERED_DIFFERS;
}

/* Does the other replica have records that were left out by the leader after an outage? If that
 * leader's disk was put back, they may have been acknowledged without the replica's knowing. */
static bool outage_left_out(const struct partition *p, const struct replica_summary *own,
                            const struct replica_summary *other)
{
    int64_t common = max_i64(replica_common_end(own, other), own->start), end = other->end;
    int32_t next = p->view->leader_epoch, k = own->epochs_n;
    for (int32_t i = other->epochs_n; i > 0 && end > common; end = other->epoch[--i].start) {
        int32_t epoch = other->epoch[i - 1].epoch;
        while (k > 0 && own->epoch[k - 1].epoch > epoch)
            next = own->epoch[--k].epoch;
        if (next - epoch >= OUTAGE_SKIP_LEAST_EPOCHS)
            return true;
    }
    return false;
}

/* Does the log reach into offsets that are known to have been lost with a snapshot? */
static bool reaches_into_loss(const struct partition *p, const struct replica_summary *log,
                              int64_t common)
{
    struct partition_history h = view_history(p->topic->view, p->index);
    int32_t epoch = replica_summary_epoch_at(log, log->end - 1);
    for (int32_t i = h.n - 1; i >= 0 && h.change[i].leader_epoch > epoch; i--) {
        int64_t from = h.change[i].offset;
        if (from == HISTORY_OFFSET_PENDING)
            from = p->high_watermark; /* where this replica will let it begin */
        if (h.change[i].cause == HISTORY_BY_SNAPSHOT && from <= common)
            return true;
    }
    return false;
}

static enum replica_verdict verdict_on(const struct broker *b, const struct partition *p,
                                       const struct question *q, const struct replica_summary *own)
{
    bool assigned = view_ids_have(p->view->replicas, p->view->replicas_n, q->node);
    bool in_doubt = site_accepts_writes(&b->view->site) && !p->topic->view->is_retained &&
                    outage_left_out(p, own, &q->log);
    bool unproven = in_doubt || (p->standing.unproven && assigned);
    enum replica_verdict verdict = replica_compare(own, &q->log, unproven && q->could_lead);
    if (verdict != REPLICA_FOLLOWS || !in_doubt ||
        !reaches_into_loss(p, &q->log, replica_common_end(own, &q->log)))
        return verdict;
    struct replica_summary whole = q->log;
    whole.acknowledged = whole.end;
    return replica_compare(own, &whole, false);
}

/* A retained topic has lost its changes of history, so nothing shows that a resync has truncated
 * this log. It has if the log continues in a later term, and it may have if the log is shorter.
 * Copies of the primary's log conflict only if one has missed a resync. Unless this replica has
 * restarted and is alone in the ISR, the other one gives way, and saves its records. */
static enum replica_verdict verdict_after_resync(const struct partition *p,
                                                 const struct replica_summary *other,
                                                 enum replica_verdict verdict)
{
    int32_t epoch = replica_summary_epoch_at(other, other->end - 1);
    bool is_confirmed = !p->standing.unproven || p->view->isr_n > 1;
    if (standby_last_epoch(p) / SITE_EPOCH_JUMP > epoch / SITE_EPOCH_JUMP ||
        (verdict == REPLICA_CONFLICT && is_confirmed))
        return REPLICA_FOLLOWS;
    return verdict == REPLICA_COMPLETE ? REPLICA_LONGER : verdict;
}

/* Returns true if the other replica may follow this one. */
static bool compare(struct broker *b, struct partition *p, const struct question *q,
                    enum tiered_match tiered)
{
    static const enum yield_cause causes[] = {[REPLICA_LONGER] = YIELD_TO_LONGER,
                                              [REPLICA_COMPLETE] = YIELD_TO_COMPLETE,
                                              [REPLICA_CONFLICT] = YIELD_CONFLICT};
    const struct view_partition *v = p->view;
    bool assigned = view_ids_have(v->replicas, v->replicas_n, q->node);
    int64_t begun = p->lead ? replica_leader_epoch_start(p->lead) : plog_end_offset(p->log);
    struct replica_summary own;
    compare_summarize(p->log, max_i64(p->high_watermark, begun), &own);
    enum replica_verdict verdict =
        tiered == TIERED_DIFFERS ? REPLICA_CONFLICT : verdict_on(b, p, q, &own);
    if (p->topic->view->is_retained && b->view->site.status.resynced_ms > 0)
        verdict = verdict_after_resync(p, &q->log, verdict);
    if (verdict == REPLICA_FOLLOWS || loss_is_accepted(b, p, &q->log))
        return true;
    /* Without proof of a loss, the partition does not wait for a node that may never serve. */
    if (verdict == REPLICA_LONGER && view_node_by_id(b->view, q->node)->fenced)
        return false;
    if (!assigned && !view_can_add_replica(v))
        return false;
    give_way(b, p, q, causes[verdict], &own);
    return false;
}

/* After a loss of power, the leadership passes to better logs until it reaches the best one. */
static void rank(struct broker *b, struct partition *p, const struct question *q)
{
    struct replica_summary own;
    if (!view_ids_have(p->view->replicas, p->view->replicas_n, q->node))
        return;
    compare_summarize(p->log, p->high_watermark, &own);
    if (!replica_is_better(&q->log, &own))
        standing_outranks(p, q->node, q->log.epochs_n == 0);
    else if (!view_node_by_id(b->view, q->node)->fenced)
        give_way(b, p, q, YIELD_TO_LONGER, &own);
    history_start_look(b, p);
}

/* The partition, if the catalogue has elected this node for it in that epoch. */
static struct partition *elected(const struct broker *b, const uint8_t *head)
{
    const struct topic_row *t = topic_by_id(b, head);
    int32_t index = (int32_t)be32_get(head + 16), epoch = (int32_t)be32_get(head + 20);
    struct partition *p = t && index >= 0 && index < t->partitions_n ? t->partition[index] : NULL;
    bool is = p && b->partitions.registered && p->view->leader == b->config.node_id &&
              p->view->leader_epoch == epoch &&
              (!history_is_pending(view_history(t->view, index)) || standing_replaces_snapshot(p) ||
               deferral_awaits_comparison(b->view, t->view, index));
    return is && p->standing.term.yield.cause == YIELD_NONE ? p : NULL;
}

static void put_common_end(const struct partition *p, const struct replica_summary *other,
                           struct bytes *out)
{
    struct replica_summary own;
    compare_summarize(p->log, p->high_watermark, &own);
    int64_t common = min_i64(replica_common_end(&own, other), plog_stable_offset(p->log));
    if (common > other->start) /* otherwise the logs may share no epoch */
        bytes_add_be64(out, (uint64_t)common);
}

static int16_t answer(struct broker *b, struct slice in, struct bytes *out)
{
    struct question q;
    if (in.n < COMPARE_HEAD_BYTES ||
        !replica_summary_decode(slice_of(in.p + COMPARE_HEAD_BYTES, in.n - COMPARE_HEAD_BYTES),
                                &q.log))
        return WIRE_E_INVALID_REQUEST;
    q.node = (int32_t)be32_get(in.p + 24);
    q.broker_epoch = be64_get(in.p + 28);
    q.could_lead = in.p[36] != 0;
    struct partition *p = elected(b, in.p);
    const struct view_node *n = p ? view_node_by_id(b->view, q.node) : NULL;
    if (!p)
        return WIRE_E_NOT_LEADER_OR_FOLLOWER;
    if (!n || n->broker_epoch != q.broker_epoch || q.node == b->config.node_id)
        return WIRE_E_STALE_BROKER_EPOCH;
    if (deferral_awaits_comparison(b->view, p->topic->view, p->index)) {
        rank(b, p, &q);
        return WIRE_E_NOT_LEADER_OR_FOLLOWER;
    }
    enum tiered_match tiered = match_tiered(b, p, &q.log);
    if (tiered == TIERED_UNKNOWN)
        return WIRE_E_OFFSET_NOT_AVAILABLE;
    bool might = standing_may_lead(p), agrees = compare(b, p, &q, tiered);
    standing_heard(b, p, q.node, agrees);
    if (standing_may_lead(p) != might)
        role_apply(b, p);
    if (agrees)
        put_common_end(p, &q.log, out);
    return agrees ? 0 : WIRE_E_NOT_LEADER_OR_FOLLOWER;
}

void compare_serve(struct broker *b, struct peer_incoming *in)
{
    struct bytes response = {0};
    int16_t error = answer(b, in->payload, &response);
    peer_reply(b, in, error, response.n > 0 ? bytes_slice(&response) : SLICE_NULL);
    bytes_free(&response);
}

/* ---- the request to the catalogue ---- */

/* The catalogue ends the epoch in any case. The next search finds what it has not decided. */
static void yield_answered(struct broker *b, struct request_row *row, uint32_t part,
                           const struct result *r)
{
    struct comparisons *all = &b->partitions.comparisons;
    (void)row;
    (void)part;
    all->yield_sent = false;
    all->yield_again_ms = b->now_ms + (r->changed ? 0 : YIELD_AGAIN_MS);
}

static struct request_partition yield_item(const struct partition *p, struct arena *a)
{
    struct standing_yield *y = arena_alloc(a, sizeof *y);
    *y = p->standing.term.yield;
    return (struct request_partition){.topic = p->topic->id,
                                      .partition = p->index,
                                      .leader_epoch = p->standing.term.leader_epoch,
                                      .replica = &y->node,
                                      .replicas_n = 1,
                                      .broker_epoch = &y->broker_epoch,
                                      .end_offset = y->offset,
                                      .last_epoch = y->last_epoch};
}

/* One request has one cause, which names its audit record. */
static void yield_send(struct broker *b)
{
    struct comparisons *all = &b->partitions.comparisons;
    struct request *r = request_new(REQUEST_YIELD);
    struct request_partition *item = arena_alloc(&r->arena, BROKER_ALTER_MAX * sizeof *item);
    struct request_partitions *asked = &r->partitions;
    struct map_iter it = {0};
    *asked = (struct request_partitions){
        .item = item, .sender_id = b->config.node_id, .sender_epoch = b->broker_epoch};
    while (map_next(&b->partitions.topics_by_id, &it)) {
        const struct topic_row *t = it.value;
        for (int32_t i = 0; i < t->partitions_n && asked->n < BROKER_ALTER_MAX; i++) {
            const struct partition *p = t->partition[i];
            enum yield_cause cause = p ? p->standing.term.yield.cause : YIELD_NONE;
            if (cause == YIELD_NONE || (asked->n > 0 && cause != asked->cause))
                continue;
            asked->cause = cause;
            item[asked->n++] = yield_item(p, &r->arena);
        }
    }
    all->yield_due = asked->n > 0;
    all->yield_again_ms = b->now_ms + YIELD_AGAIN_MS;
    if (all->yield_due)
        all->yield_sent = catalogue_ask(b, r, NULL, 0, yield_answered);
    else
        request_free(r);
}

/* ---- time ---- */

static void expire_waits(struct broker *b)
{
    struct map_iter it = {0};
    b->partitions.comparisons.expire_ms = 0;
    while (map_next(&b->partitions.topics_by_id, &it)) {
        const struct topic_row *t = it.value;
        for (int32_t i = 0; i < t->partitions_n; i++)
            if (t->partition[i] && standing_expire(b, t->partition[i]))
                role_apply(b, t->partition[i]);
    }
}

static int64_t yield_deadline_ms(const struct comparisons *all)
{
    return all->yield_due && !all->yield_sent ? all->yield_again_ms : INT64_MAX;
}

void compare_step(struct broker *b)
{
    const struct comparisons *all = &b->partitions.comparisons;
    if (all->expire_ms && all->expire_ms <= b->now_ms)
        expire_waits(b);
    if (yield_deadline_ms(all) <= b->now_ms)
        yield_send(b);
}

int64_t compare_deadline_ms(const struct broker *b)
{
    const struct comparisons *all = &b->partitions.comparisons;
    return min_i64(all->expire_ms ? all->expire_ms : INT64_MAX, yield_deadline_ms(all));
}
