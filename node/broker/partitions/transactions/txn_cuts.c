#include "broker/partitions/transactions/txn_cuts.h"
#include "broker/catalogue_wait.h"
#include "broker/failover.h"
#include "broker/partitions/rebuild.h"
#include "broker/partitions/standby/checkpoint_tail.h"
#include "broker/partitions/standby/standby.h"
#include "broker/partitions/transactions/stable.h"
#include "broker/partitions/transactions/txn_markers.h"

#include "base/log.h"
#include "base/minmax.h"
#include "log/clean.h"

enum { CUTS_AGAIN_MS = 100, CUTS_KEPT_MS = 24 * 3600 * 1000 };

struct search {
    const struct partition *partition;
    const struct history_change *failover; /* NULL: it is yet to come */
    cut_visit *visit;
    void *arg;
};

static bool is_before_failover(const struct search *s, int64_t offset)
{
    return !s->failover || failover_follows(s->failover, s->partition, offset);
}

static void visit_open(void *arg, int64_t producer_id)
{
    const struct search *s = arg;
    int64_t first_offset = partition_open_since(s->partition, producer_id);
    if (first_offset >= 0 && is_before_failover(s, first_offset))
        s->visit(s->arg, s->partition, producer_id, first_offset);
}

static void visit_aborted(void *arg, int64_t producer_id, int64_t first_offset, int64_t last_offset)
{
    const struct search *s = arg;
    if (is_before_failover(s, first_offset) && !is_before_failover(s, last_offset))
        s->visit(s->arg, s->partition, producer_id, first_offset);
}

/* The transactions that span the failover overlap the offsets from its own up to `end`. */
static void each_of_last_failover(struct search *s, int64_t end)
{
    const struct partition *p = s->partition;
    const struct txn_aborted *a = txn_outcomes_aborted(p->outcomes);
    for (size_t i = 0; i < a->revocations_n; i++)
        if (!is_before_failover(s, a->revocation[i].listed_offset))
            s->visit(s->arg, p, a->revocation[i].producer_id, a->revocation[i].first_offset);
    txn_outcomes_each_open(p->outcomes, visit_open, s);
    partition_aborted(p, s->failover->offset, end, visit_aborted, s);
}

/* Passes on only the first visit of each producer, which has its lowest offset. */
struct first_visits {
    struct map producers;
    cut_visit *visit;
    void *arg;
};

static void visit_first(void *arg, const struct partition *p, int64_t producer_id,
                        int64_t first_offset)
{
    struct first_visits *v = arg;
    if (!map_put(&v->producers, slice_of(&producer_id, sizeof producer_id), v))
        v->visit(v->arg, p, producer_id, first_offset);
}

static bool each_of_next_failover(struct broker *b, struct partition *p, int64_t *budget_bytes,
                                  struct search *s)
{
    const struct checkpoint_tail *t = checkpoint_tail_read(b, p, budget_bytes);
    if (!t)
        return false;
    for (size_t i = 0; i < t->commits_n; i++)
        if (!checkpoint_keeps(view_checkpoint(b->view), t->commit[i].producer_id,
                              t->commit[i].number))
            s->visit(s->arg, p, t->commit[i].producer_id, t->commit[i].first_offset);
    txn_outcomes_each_open(p->outcomes, visit_open, s);
    return true;
}

bool cuts_each(struct broker *b, struct partition *p, int64_t *budget_bytes, cut_visit *visit,
               void *arg)
{
    bool is_primary = site_role_leads(b->view->site.status.role), is_done = true;
    struct first_visits first = {.visit = visit, .arg = arg};
    struct search s = {p, is_primary ? partition_failover(p) : NULL, visit_first, &first};
    if (!p->outcomes || p->topic->view->internal)
        return true;
    map_init(&first.producers, 0);
    if (!is_primary)
        is_done = each_of_next_failover(b, p, budget_bytes, &s);
    else if (s.failover)
        each_of_last_failover(&s, plog_end_offset(p->log));
    map_free(&first.producers);
    return is_done;
}

static void note_lowest_cut(void *arg, const struct partition *p, int64_t producer_id,
                            int64_t first_offset)
{
    int64_t *lowest = arg;
    (void)p;
    (void)producer_id;
    *lowest = min_i64(*lowest, first_offset);
}

int64_t cuts_kept_from(const struct broker *b, const struct partition *p)
{
    int64_t lowest = INT64_MAX;
    struct search s = {p, partition_failover(p), note_lowest_cut, &lowest};
    if (p->outcomes && s.failover && b->early_ms - s.failover->time_ms < CUTS_KEPT_MS)
        each_of_last_failover(&s, s.failover->offset + 1);
    return lowest;
}

int64_t cuts_unchanged_below(const struct partition *p)
{
    const struct history_change *failover = partition_failover(p);
    if (!failover || p->incomplete || p->topic->view->compaction.on ||
        max_i64(plog_start_offset(p->log), plog_cleaned_offset(p->log)) > failover->offset)
        return 0;
    const struct txn_aborted *a = p->outcomes ? txn_outcomes_aborted(p->outcomes) : NULL;
    int64_t lowest = failover->offset;
    for (size_t i = 0; a && i < a->revocations_n; i++) {
        const struct txn_revocation *r = &a->revocation[i];
        if (r->listed_offset - failover->offset >= STANDBY_FAILOVER_OFFSETS)
            return 0;
        if (r->listed_offset >= failover->offset)
            lowest = min_i64(lowest, r->first_offset);
    }
    return lowest;
}

/* ---- aborting ---- */

struct producers {
    int64_t *id;
    size_t n, cap;
};

static void add_producer(void *arg, const struct partition *p, int64_t producer_id,
                         int64_t first_offset)
{
    struct producers *all = arg;
    (void)p;
    (void)first_offset;
    MEM_ROOM(all->id, all->n, all->cap, 8);
    all->id[all->n++] = producer_id;
}

/* Returns false if a marker cannot be written yet. */
static bool abort_in(struct broker *b, struct partition *p)
{
    struct producers open = {0};
    struct search s = {p, partition_failover(p), add_producer, &open};
    size_t i = 0;
    if (s.failover)
        txn_outcomes_each_open(p->outcomes, visit_open, &s);
    for (; i < open.n; i++) {
        struct txn_marker m = {.producer_id = open.id[i],
                               .epoch = txn_epoch(p->producers, open.id[i], 0),
                               .coordinator_epoch = p->leader_epoch,
                               .number = -1};
        if (!markers_append(b, p, &m))
            break;
        log_event(LOG_WARN, "transactions", "a transaction that the failover has cut is aborted",
                  LOG_S("topic", p->topic->name), LOG_I("partition", p->index),
                  LOG_I("producer_id", m.producer_id));
    }
    mem_free(open.id);
    return i == open.n;
}

static void forget_deleted_in(struct broker *b, struct partition *p)
{
    const struct history_change *failover = partition_failover(p);
    bool writes_markers = p->view->leader == b->config.node_id && !site_copies(&b->view->site);
    if (!failover || writes_markers ||
        !txn_outcomes_forget_deleted(p->outcomes, failover->offset, plog_start_offset(p->log)))
        return;
    rebuild_note(b, p);
    partition_note(b, p, CHANGED_WATERMARK);
}

void cuts_forget_deleted(struct broker *b)
{
    for (struct map_iter it = {0}; map_next(&b->partitions.topics_by_id, &it);) {
        const struct topic_row *t = it.value;
        for (int32_t i = 0; i < t->partitions_n; i++)
            if (t->partition[i] && t->partition[i]->outcomes)
                forget_deleted_in(b, t->partition[i]);
    }
}

/* ---- applying the decision ---- */

static void on_released(struct broker *b, struct request_row *row, uint32_t part,
                        const struct result *r)
{
    (void)row;
    (void)part;
    (void)r; /* the view shows it, or the next pass asks again */
    b->site.is_releasing = false;
}

static void ask_release(struct broker *b, const struct bytes *done)
{
    struct checkpoint_change change = {
        .step = CHECKPOINT_RELEASE,
        .to = {.term = view_checkpoint(b->view)->term,
               .partition = (const void *)done->p,
               .partitions_n = done->n / sizeof(struct checkpoint_partition)}};
    struct bytes packed = {0};
    struct request *r = request_new(REQUEST_SITE_CHECKPOINT);
    checkpoint_change_pack(&change, &packed);
    r->site.data = arena_copy(&r->arena, bytes_slice(&packed));
    bytes_free(&packed);
    b->site.is_releasing = catalogue_ask(b, r, NULL, 0, on_released);
}

/* Adds the partition to `done` once the decision is replicated. Returns false if work remains. */
static bool settle_partition(struct broker *b, struct partition *p, int64_t *budget_bytes,
                             struct bytes *done)
{
    if (!p->checkpoint.is_pending)
        return !p->outcomes || abort_in(b, p);
    const struct checkpoint_tail *t = checkpoint_tail_read(b, p, budget_bytes);
    struct checkpoint_partition row = {.at = {p->topic->id, p->index}};
    if (t && checkpoint_tail_apply(b, p) && (!p->outcomes || abort_in(b, p)) &&
        p->high_watermark >= t->applied_end)
        bytes_add(done, &row, sizeof row);
    return false;
}

static void abort_all(struct broker *b, struct broker_timer *timer)
{
    struct map_iter it = {0};
    struct bytes done = {0};
    int64_t budget_bytes = TAIL_STEP_BYTES;
    bool is_settled = true;
    while (site_originates(&b->view->site) && map_next(&b->partitions.topics_by_id, &it)) {
        const struct topic_row *t = it.value;
        for (int32_t i = 0; i < t->partitions_n; i++)
            if (t->partition[i] && t->partition[i]->lead)
                is_settled &= settle_partition(b, t->partition[i], &budget_bytes, &done);
    }
    if (done.n > 0 && !b->site.is_releasing)
        ask_release(b, &done);
    bytes_free(&done);
    if (!is_settled)
        broker_timer_set(b, timer, budget_bytes > 0 ? CUTS_AGAIN_MS : 1);
}

void cuts_abort_soon(struct broker *b)
{
    b->site.cut_timer.fire = abort_all;
    broker_timer_set(b, &b->site.cut_timer, 0);
}

void cuts_lead(struct broker *b, const struct partition *p)
{
    if (p->checkpoint.is_pending || (p->outcomes && partition_failover(p)))
        cuts_abort_soon(b);
}
