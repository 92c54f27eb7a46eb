/* The model of a relation, which is read from the replicas' logs, and its invariants. */
#include "harness/replies.h"

#include "base/minmax.h"
#include "harness/tiered.h"
#include "txn/marker.h"

#include <inttypes.h>

enum { CLOCKS_DIFFER_US = 300000 }; /* without drift */

const char *const shop_topic[SHOP_TOPICS] = {"r.orders", "r.paid", "r.refused"};

/* ---- The logs ---- */

struct shop_scan {
    struct cluster *cluster;
    struct shop *shop;
    int topic;
    const struct partition *replica;
};

static void end_shop_transaction(struct shop_log *log, const struct txn_marker *m, int64_t now_us)
{
    for (struct shop_record *r = log->record + log->stable; r < log->record + log->end; r++) {
        if (r->producer_id == m->producer_id) {
            r->producer_id = -1;
            r->committed_us = m->commit ? now_us : 0;
        }
    }
}

static void note_shop_record(const struct shop_scan *s, const struct wire_batch *batch,
                             const struct wire_record *stored, struct shop_record *r)
{
    int32_t id = tag_in(s->topic == REFUSED ? stored->key : stored->value);
    bool is_free =
        s->topic == ORDERS && id > 0 && memmem(stored->value.p, stored->value.n, ":0}", 3);
    r->id = id > 0 && !is_free ? id : 0;
    r->timestamp_ms = wire_record_timestamp(batch, stored);
    if (batch->attributes & WIRE_BATCH_TRANSACTIONAL)
        r->producer_id = batch->producer_id;
    else
        r->committed_us = r->stored_us;
    if (s->topic != ORDERS && r->id) {
        r->next_reply = s->shop->newest_reply[id];
        s->shop->newest_reply[id] = r;
    }
}

static bool note_shop_batch(void *arg, int64_t base_offset, struct slice bytes)
{
    const struct shop_scan *s = arg;
    struct shop_log *log = &s->shop->log[s->topic][s->replica->index];
    const int64_t now_us = s->cluster->now_us;
    struct wire_batch batch;
    struct wire_record_iter it;
    struct wire_record r;
    struct txn_marker marker;
    if (base_offset != log->end || base_offset >= s->replica->high_watermark ||
        wire_batch_parse(bytes, &batch, NULL))
        return false;
    ASSERT(base_offset + wire_batch_offsets(&batch) <= SHOP_OFFSETS);
    while (log->end < base_offset + wire_batch_offsets(&batch))
        log->record[log->end++] = (struct shop_record){.producer_id = -1, .stored_us = now_us};
    wire_record_iter_init(&it, batch.records, &batch, false);
    if (txn_marker_read(&batch, &marker))
        end_shop_transaction(log, &marker, now_us);
    else
        while (wire_record_next(&it, &r, NULL) == 1)
            note_shop_record(s, &batch, &r, &log->record[base_offset + r.offset_delta]);
    while (log->stable < log->end && log->record[log->stable].producer_id < 0)
        log->record[log->stable++].readable_us = now_us;
    return true;
}

void shop_follow_logs(struct cluster *c, struct shop *s, const struct sim_node *n)
{
    for (int topic = 0; topic < SHOP_TOPICS; topic++) {
        const struct topic_row *row = topic_by_name(n->broker, slice_str(shop_topic[topic]));
        for (int i = 0; row && i < SHOP_PARTITIONS; i++) {
            const struct partition *p = row->partition[i];
            if (p && p->high_watermark > s->log[topic][i].end &&
                tiered_scan(c, n, p->log, s->log[topic][i].end, note_shop_batch,
                            &(struct shop_scan){c, s, topic, p}))
                cluster_violation(c, "node %d cannot read %s", n->at + 1, shop_topic[topic]);
        }
    }
}

bool shop_is_settled(const struct cluster *c, const struct shop *s)
{
    for (const struct sim_node *n = c->node; n < c->node + c->nodes; n++) {
        for (int topic = 0; topic < SHOP_TOPICS; topic++) {
            const struct topic_row *row =
                n->serving ? topic_by_name(n->broker, slice_str(shop_topic[topic])) : NULL;
            for (int i = 0; i < SHOP_PARTITIONS; i++)
                if (!row || (row->partition[i] &&
                             plog_end_offset(row->partition[i]->log) != s->log[topic][i].stable))
                    return false;
        }
    }
    return true;
}

/* ---- The catalogue ---- */

/* Unless its start and those of all replies are stored, a partition of orders begins some time
 * before the first save. */
static void note_beginning(const struct cluster *c, struct shop *s, const struct view_relation *r,
                           const struct topic_id *orders)
{
    bool is_stored[SHOP_PARTITIONS] = {false};
    int replies_n = 0;
    for (size_t i = 0; i < r->starts_n; i++) {
        if (memcmp(&r->start[i].topic, orders, sizeof *orders) == 0)
            is_stored[r->start[i].partition] = true;
        else
            replies_n++;
    }
    for (int i = 0; i < SHOP_PARTITIONS; i++) {
        struct shop_log *log = &s->log[ORDERS][i];
        bool is_exact = is_stored[i] && replies_n == (SHOP_TOPICS - 1) * SHOP_PARTITIONS;
        if (log->included_from < 0 && (is_exact || r->bookmark.n > 0)) {
            log->included_from = log->end;
            s->begun_us = c->now_us;
        }
    }
}

void shop_follow_catalogue(struct cluster *c, struct shop *s)
{
    const struct view *v = catalogue_view(c->truth);
    const struct view_relation *r = view_relations_count(v) ? view_relation_at(v, 0) : NULL;
    if (r) {
        s->key = r->key;
        note_beginning(c, s, r, &view_topic_by_name(v, slice_str(shop_topic[ORDERS]))->id);
    }
    for (size_t i = 0; r && i < r->dismissed_n; i++) {
        struct shop_record *order =
            &s->log[ORDERS][r->dismissed[i].partition].record[r->dismissed[i].offset];
        order->dismissed_version = order->dismissed_version ? order->dismissed_version : v->version;
    }
    view_unref(v);
}

/* ---- The list ---- */

/* How far two nodes can disagree about the time between two events. -1: there is no bound. */
static int64_t tolerance_us(const struct cluster *c)
{
    return c->result->jumps > 0
               ? -1
               : CLOCKS_DIFFER_US + (c->now_us - c->began_us) * 2 * c->options.drift_ppm / 1000000;
}

/* Was a reply committed until then that certainly did not come too early? */
static bool is_answered(const struct cluster *c, const struct shop *s,
                        const struct shop_record *order, int64_t until_us)
{
    int64_t early_us = WITHIN_MIN_MS * INT64_C(1000) - tolerance_us(c);
    int64_t from_us = order->readable_us - (tolerance_us(c) < 0 || early_us < 0 ? 0 : early_us);
    int64_t begun_us = s->begun_us ? s->begun_us : c->now_us;
    for (const struct shop_record *r = s->newest_reply[order->id]; r; r = r->next_reply) {
        /* A reply from before the beginning is found only by its timestamp. */
        bool is_read = r->stored_us >= min_i64(order->readable_us, begun_us) ||
                       r->timestamp_ms * 1000 >= begun_us - early_us;
        if (is_read && r->committed_us && r->committed_us < until_us && r->stored_us >= from_us)
            return true;
    }
    return false;
}

/* Why the order must not be in the page; NULL: it may be. */
static const char *why_not_overdue(const struct cluster *c, const struct shop *s,
                                   const struct shop_query *q, const struct overdue_page *page,
                                   const struct overdue_record *listed)
{
    const struct shop_log *log = &s->log[ORDERS][listed->place.partition];
    const struct shop_record *order = &log->record[listed->place.offset];
    int64_t due_us = order->readable_us + WITHIN_MIN_MS * INT64_C(1000) - tolerance_us(c);
    bool has_deadline = tolerance_us(c) >= 0 && !q->at_once;
    if (!order->id || !order->committed_us || !order->readable_us)
        return "it needs no reply";
    if (tag_in(listed->id) != order->id)
        return "it has another ID";
    if (listed->place.offset < log->excluded_end)
        return "it precedes the declaration";
    if (order->dismissed_version && order->dismissed_version <= q->version)
        return "it was dismissed";
    if (order->listed_round == s->round)
        return "it is on the list already";
    if (has_deadline && c->now_us < due_us)
        return "it is not due";
    if (has_deadline && is_answered(c, s, order, due_us))
        return "it was answered in time";
    if (page->status.state == RELATION_CHECKING && is_answered(c, s, order, q->sent_us))
        return "it was answered before the query";
    return NULL;
}

void shop_check_page(struct cluster *c, struct shop *s, const struct shop_query *q,
                     const struct overdue_page *page)
{
    if (page->status.state == RELATION_STOPPED || page->status.origin != RELATION_DECLARED)
        cluster_violation(c, "the relation has stopped or begun again: %s", page->status.why);
    if (page->status.unknown > 0 && !s->has_cuts)
        cluster_violation(c, "%" PRId64 " orders are unknown, although no reply was removed",
                          page->status.unknown);
    for (const struct overdue_record *r = page->record; page->n && r < page->record + page->n;
         r++) {
        ASSERT(r->place.partition < SHOP_PARTITIONS && r->place.offset < SHOP_OFFSETS);
        const char *why = why_not_overdue(c, s, q, page, r);
        if (why)
            cluster_violation(c, "order %.*s at %d/%" PRId64 " is listed, although %s",
                              SLICE_FMT(r->id), r->place.partition, r->place.offset, why);
        s->log[ORDERS][r->place.partition].record[r->place.offset].listed_round = s->round;
    }
}

/* A reply that came too early may count all the same, because times are known only roughly. */
static bool lacks_reply(const struct shop *s, const struct shop_record *order)
{
    for (const struct shop_record *r = s->newest_reply[order->id]; r; r = r->next_reply)
        if (r->committed_us)
            return false;
    return order->id && order->committed_us && !order->may_be_dismissed;
}

void shop_check_round(struct cluster *c, const struct shop *s, const struct relation_status *status)
{
    int64_t listed = 0, unlisted = 0;
    for (int i = 0; i < SHOP_PARTITIONS; i++) {
        const struct shop_log *log = &s->log[ORDERS][i];
        for (int64_t at = 0; at < log->end; at++) {
            const struct shop_record *order = &log->record[at];
            listed += order->listed_round == s->round;
            if (order->listed_round != s->round && at >= log->included_from &&
                lacks_reply(s, order) && ++unlisted > status->unknown)
                cluster_violation(c, "order #%d# at %d/%" PRId64 " has no reply, but is not listed",
                                  order->id, i, at);
        }
    }
    if (listed != status->overdue)
        cluster_violation(c, "%" PRId64 " orders are listed, but %" PRId64 " are counted", listed,
                          status->overdue);
}
