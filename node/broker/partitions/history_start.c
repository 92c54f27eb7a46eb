#include "broker/partitions/history_start.h"
#include "broker/catalogue_wait.h"
#include "broker/partitions/standby/standby.h"
#include "broker/partitions/standing.h"

#include "base/minmax.h"
#include "catalogue/deferral.h"

enum { HISTORY_START_AGAIN_MS = 100 };

static bool has_unrecorded_loss(const struct partition *p)
{
    return p->standing.outdated && !history_changed_since(view_history(p->topic->view, p->index),
                                                          p->standing.outdated_epoch);
}

bool history_start_is_due(const struct broker *b, const struct partition *p)
{
    return p->view->leader == b->config.node_id &&
           (history_is_pending(view_history(p->topic->view, p->index)) || has_unrecorded_loss(p));
}

bool history_starts_in_this_epoch(const struct partition *p)
{
    struct partition_history h = view_history(p->topic->view, p->index);
    return history_is_pending(h) || history_changed_since(h, p->view->leader_epoch - 1);
}

static bool compares_logs(const struct broker *b, const struct partition *p)
{
    return deferral_awaits_comparison(b->view, p->topic->view, p->index);
}

static bool can_report(const struct broker *b, const struct partition *p)
{
    if (p->standing.term.saves_log)
        return false;
    if (standing_replaces_snapshot(p) && !standing_may_lead(p))
        return false;
    return history_start_is_due(b, p) && (!compares_logs(b, p) || standing_is_best(b, p));
}

void history_start_look(struct broker *b, const struct partition *p)
{
    b->partitions.history.due |= b->partitions.registered && can_report(b, p);
}

int64_t history_start_deadline_ms(const struct broker *b)
{
    const struct catalogue_reports *h = &b->partitions.history;
    return h->due && !h->sent ? h->again_ms : INT64_MAX;
}

/* The view shows what was recorded. The next search finds whatever was not. */
static void answered(struct broker *b, struct request_row *row, uint32_t part,
                     const struct result *r)
{
    (void)row;
    (void)part;
    (void)r;
    b->partitions.history.sent = false;
    b->partitions.history.again_ms = b->now_ms + HISTORY_START_AGAIN_MS;
}

/* The epoch of a pending election follows one without a leader, which follows the last leader's. */
static bool has_missed_a_leader(const struct broker *b, const struct partition *p)
{
    struct partition_history h = view_history(p->topic->view, p->index);
    if (compares_logs(b, p))
        return !standing_has_seen_all(b, p);
    if (standing_replaces_snapshot(p))
        return true; /* the outdated leader has forgotten in which epochs it wrote */
    return history_is_pending(h) && h.change[h.n - 1].cause == HISTORY_BY_ELECTION &&
           plog_last_epoch(p->log) < h.change[h.n - 1].leader_epoch - 2;
}

/* The offset below which this log and the lost one have the same records for good. A crash could
 * still take what is not stable, and a later leader may have replaced what is above the high
 * watermark. Neither happens to what is tiered. */
static int64_t common_end(const struct broker *b, const struct partition *p)
{
    int64_t end = plog_stable_offset(p->log);
    if (has_missed_a_leader(b, p))
        end = min_i64(end, max_i64(p->high_watermark, plog_start_offset(p->log)));
    return max_i64(end, partition_tier_row(p).end);
}

static int32_t reported_epoch(const struct partition *p)
{
    return (int32_t)max_i64(plog_last_epoch(p->log), standby_last_epoch(p));
}

static size_t collect(const struct broker *b, struct request_partition *out)
{
    struct map_iter it = {0};
    size_t n = 0;
    while (map_next(&b->partitions.topics_by_id, &it)) {
        const struct topic_row *t = it.value;
        for (int32_t i = 0; i < t->partitions_n && n < BROKER_ALTER_MAX; i++) {
            const struct partition *p = t->partition[i];
            if (!p || !can_report(b, p))
                continue;
            out[n++] = (struct request_partition){.topic = t->id,
                                                  .partition = i,
                                                  .leader_epoch = p->view->leader_epoch,
                                                  .unclean = has_unrecorded_loss(p),
                                                  .end_offset = common_end(b, p),
                                                  .last_epoch = reported_epoch(p)};
        }
    }
    return n;
}

void history_start_step(struct broker *b)
{
    struct catalogue_reports *h = &b->partitions.history;
    if (history_start_deadline_ms(b) > b->now_ms)
        return;
    struct request *r = request_new(REQUEST_HISTORY_START);
    struct request_partition *item = arena_alloc(&r->arena, BROKER_ALTER_MAX * sizeof *item);
    r->partitions = (struct request_partitions){.item = item,
                                                .n = collect(b, item),
                                                .sender_id = b->config.node_id,
                                                .sender_epoch = b->broker_epoch};
    h->due = r->partitions.n > 0 && b->partitions.registered;
    if (!h->due) {
        request_free(r);
        return;
    }
    h->sent = catalogue_ask(b, r, NULL, 0, answered);
    h->again_ms = b->now_ms + HISTORY_START_AGAIN_MS;
}
