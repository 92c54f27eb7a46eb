#include "kafka/standby/standby.h"

#include "base/minmax.h"
#include "broker/coordinators/txn_shard.h"
#include "broker/partitions/standby/checkpoint_tail.h"
#include "broker/partitions/standby/standby.h"
#include "broker/partitions/standby/standby_align.h"
#include "broker/partitions/transactions/txn_cuts.h"
#include "broker/queues/queues.h"
#include "txn/drain.h"
#include "wire/site.h"

enum { SITE_CUTS_MAX = 100000 };

static void add_cut(void *arg, const struct partition *p, int64_t producer_id, int64_t first_offset)
{
    struct bytes *cuts = arg;
    struct wire_site_response_cut cut = {.topic = view_topic_name(p->topic->view),
                                         .partition = p->index,
                                         .producer_id = producer_id,
                                         .first_offset = first_offset};
    if (cuts->n < SITE_CUTS_MAX * sizeof cut)
        bytes_add(cuts, &cut, sizeof cut);
}

struct last_markers {
    const struct partition *partition;
    struct bytes items;
};

static void add_last_marker(void *arg, int64_t producer_id, int64_t number)
{
    struct last_markers *all = arg;
    struct wire_site_response_marker m = {
        .partition = all->partition->index, .producer_id = producer_id, .number = number};
    memcpy(m.topic_id, all->partition->topic->id.bytes, sizeof m.topic_id);
    if (all->items.n < SITE_CUTS_MAX * sizeof m)
        bytes_add(&all->items, &m, sizeof m);
}

static void *move_to_arena(struct arena *a, struct bytes *items)
{
    void *copy = items->n > 0 ? memcpy(arena_alloc(a, items->n), items->p, items->n) : NULL;
    bytes_free(items);
    return copy;
}

static void describe_end(const struct broker *b, const struct partition *p,
                         struct wire_site_response_end *e)
{
    memcpy(e->topic_id, p->topic->id.bytes, sizeof e->topic_id);
    e->partition = p->index;
    e->leader_epoch = p->leader_epoch;
    e->start_offset = partition_start(p);
    e->end_offset = plog_end_offset(p->log);
    e->high_watermark = p->high_watermark;
    e->last_epoch = standby_last_epoch(p);
    e->own_start = standby_own_start(b, p);
    int64_t below = standby_emptied_below(p);
    e->emptied_below = below > e->start_offset ? below : -1; /* 0 is the default of the tag */
    e->held_tier_end = standby_held_tier_end(b, p);
}

static void describe_transactions(struct broker *b, struct wire_site_response *r)
{
    struct txn_unfinished sum = {.ending_since_ms = INT64_MAX};
    for (struct coordinator *c = b->coordinators.first; c; c = c->next) {
        if (!c->transactions) { /* it has not loaded them yet */
            sum = (struct txn_unfinished){sum.n + 1, INT64_MIN};
            continue;
        }
        txn_add_unfinished(c->transactions, &sum);
    }
    r->transaction_count = sum.n;
    if (sum.ending_since_ms != INT64_MAX)
        r->ending_age_ms =
            (int32_t)(b->now_ms - max_i64(sum.ending_since_ms, b->now_ms - INT32_MAX));
}

static int32_t partitions_to_list(const struct wire_site_request *req, const struct view_topic *t)
{
    bool is_asked = t->internal || req->subject != WIRE_SITE_COORDINATORS;
    return is_asked && !t->is_retained ? t->partitions_n : 0;
}

/* Neither a barrier nor a switchover may rely on a log that the failover has yet to correct. */
static bool awaits_failover(const struct broker *b, const struct partition *p)
{
    return p->checkpoint.is_pending && site_role_leads(b->view->site.status.role);
}

void site_describe_ends(struct broker *b, struct request_row *row, struct wire_site_response *r)
{
    const struct wire_site_request *req = row->request;
    struct bytes cuts = {0};
    struct last_markers markers = {0};
    int64_t budget_bytes = TAIL_STEP_BYTES;
    bool is_exact = view_checkpoint(b->view)->is_exact;
    for (struct map_iter it = {0}; map_next(&b->partitions.topics_by_id, &it);) {
        const struct topic_row *t = it.value;
        r->partition_count += partitions_to_list(req, t->view);
    }
    r->ends = arena_zalloc(&row->arena, (size_t)r->partition_count, sizeof *r->ends);
    for (struct map_iter it = {0}; map_next(&b->partitions.topics_by_id, &it);) {
        const struct topic_row *t = it.value;
        for (int32_t i = 0; i < partitions_to_list(req, t->view); i++) {
            struct partition *p = t->partition[i];
            if (!p || !p->lead || awaits_failover(b, p) ||
                (req->subject == WIRE_SITE_CUTS && !cuts_each(b, p, &budget_bytes, add_cut, &cuts)))
                continue;
            if (req->subject == WIRE_SITE_CUTS && site_role_leads(b->view->site.status.role))
                r->ends[r->ends_n].unchanged_below = cuts_unchanged_below(p);
            describe_end(b, p, &r->ends[r->ends_n++]);
            markers.partition = p;
            if (req->subject == WIRE_SITE_CUTS && !is_exact && p->outcomes)
                txn_outcomes_each_ended(p->outcomes, -1, add_last_marker, &markers);
        }
    }
    r->cuts_n = (int32_t)(cuts.n / sizeof *r->cuts);
    r->cuts = move_to_arena(&row->arena, &cuts);
    r->markers_n = (int32_t)(markers.items.n / sizeof *r->markers);
    r->markers = move_to_arena(&row->arena, &markers.items);
    if (req->subject == WIRE_SITE_CUTS && is_exact)
        r->page = SLICE_LIT(WIRE_SITE_CUTS_ARE_EXACT);
    describe_transactions(b, r);
    r->lock_count = queues_count_busy(b);
}
