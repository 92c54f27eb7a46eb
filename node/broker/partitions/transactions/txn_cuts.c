#include "broker/partitions/transactions/txn_cuts.h"
#include "broker/failover.h"
#include "broker/partitions/transactions/stable.h"
#include "broker/partitions/transactions/txn_markers.h"

#include "base/log.h"

enum { CUTS_AGAIN_MS = 100 };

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

void cuts_each(const struct broker *b, const struct partition *p, cut_visit *visit, void *arg)
{
    bool is_primary = site_role_leads(b->view->site.status.role);
    struct search s = {p, is_primary ? partition_failover(p) : NULL, visit, arg};
    if (!p->outcomes || (is_primary && !s.failover))
        return;
    txn_outcomes_each_open(p->outcomes, visit_open, &s);
    if (s.failover)
        partition_aborted(p, s.failover->offset, plog_end_offset(p->log), visit_aborted, &s);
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

static void abort_all(struct broker *b, struct broker_timer *timer)
{
    struct map_iter it = {0};
    while (site_originates(&b->view->site) && map_next(&b->partitions.topics_by_id, &it)) {
        const struct topic_row *t = it.value;
        for (int32_t i = 0; i < t->partitions_n; i++) {
            struct partition *p = t->partition[i];
            if (p && p->lead && p->outcomes && !abort_in(b, p))
                broker_timer_set(b, timer, CUTS_AGAIN_MS);
        }
    }
}

void cuts_abort_soon(struct broker *b)
{
    b->site.cut_timer.fire = abort_all;
    broker_timer_set(b, &b->site.cut_timer, 0);
}

void cuts_lead(struct broker *b, const struct partition *p)
{
    if (p->outcomes && partition_failover(p))
        cuts_abort_soon(b);
}
