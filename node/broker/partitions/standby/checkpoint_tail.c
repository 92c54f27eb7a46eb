#include "broker/partitions/standby/checkpoint_tail.h"
#include "broker/partitions/standby/checkpoint_hold.h"
#include "broker/partitions/tier/state.h"
#include "broker/partitions/transactions/stable.h"
#include "broker/partitions/transactions/txn_markers.h"

#include "base/log.h"
#include "log/clean.h"
#include "log/repair.h"

enum { REVOKED_LIST_BYTES = 128 << 10 }; /* in one marker */

/* ---- Reading ---- */

/* What is compacted or tiered is final, whatever the checkpoint says. */
static int64_t tail_start(const struct partition *p)
{
    int64_t start = plog_start_offset(p->log);
    if (p->topic->view->internal)
        return start;
    if (!p->checkpoint.holds || !checkpoint_is_behind(p))
        return INT64_MAX;
    start = max_i64(start, max_i64(p->checkpoint.stable, p->checkpoint.first_held));
    return max_i64(start, max_i64(plog_cleaned_offset(p->log), partition_tier_row(p).end));
}

static struct checkpoint_tail *tail_new(struct broker *b, const struct partition *p)
{
    struct checkpoint_tail *t = MEM_NEW(struct checkpoint_tail);
    t->at = tail_start(p);
    t->until = plog_end_offset(p->log);
    t->applied_end = -1;
    map_init(&t->open, broker_random(b));
    if (p->topic->view->internal)
        t->offsets = tail_offsets_new(b, p);
    return t;
}

void checkpoint_tail_drop(struct partition *p)
{
    struct checkpoint_tail *t = p->checkpoint.tail;
    if (!t)
        return;
    for (struct map_iter it = {0}; map_next(&t->open, &it);)
        mem_free(it.value);
    map_free(&t->open);
    tail_offsets_free(t->offsets);
    mem_free(t->commit);
    mem_free(t);
    p->checkpoint.tail = NULL;
}

static void tail_take_batch(struct checkpoint_tail *t, int64_t final_end,
                            const struct wire_batch *batch)
{
    struct slice producer = slice_of(&batch->producer_id, sizeof batch->producer_id);
    struct txn_marker m;
    if (!(batch->attributes & WIRE_BATCH_TRANSACTIONAL))
        return;
    if (txn_marker_read(batch, &m)) {
        int64_t *first = map_remove(&t->open, producer);
        if (first && m.commit && batch->base_offset >= final_end) {
            MEM_ROOM(t->commit, t->commits_n, t->commits_cap, 16);
            t->commit[t->commits_n++] =
                (struct tail_commit){m.producer_id, m.number, *first, batch->base_offset};
        }
        mem_free(first);
    } else if (!(batch->attributes & WIRE_BATCH_CONTROL) && batch->records_count > 0 &&
               !map_get(&t->open, producer)) {
        int64_t *first = MEM_NEW(int64_t);
        *first = batch->base_offset;
        map_put(&t->open, producer, first);
    }
}

struct tail_scan {
    const struct partition *partition;
    int64_t budget_bytes;
};

static bool tail_visit(void *arg, int64_t base_offset, struct slice bytes)
{
    struct tail_scan *s = arg;
    struct checkpoint_tail *t = s->partition->checkpoint.tail;
    struct wire_batch batch;
    if (wire_batch_parse(bytes, &batch, NULL) != 0)
        return false;
    batch.base_offset = base_offset;
    if (t->offsets)
        tail_offsets_take(t->offsets, &batch);
    else
        tail_take_batch(t, s->partition->checkpoint.end, &batch);
    t->at = wire_batch_last_offset(&batch) + 1;
    s->budget_bytes -= (int64_t)bytes.n;
    return t->at < t->until && s->budget_bytes > 0;
}

/* A damaged range is waited for, unless no replica has a copy of it. */
static void tail_scan(struct broker *b, const struct partition *p, int64_t *budget_bytes)
{
    struct checkpoint_tail *t = p->checkpoint.tail;
    struct tail_scan s = {p, *budget_bytes};
    struct err ignored; /* it leaves a suspicion, which starts a repair */
    const struct plog_damage *d = plog_damage_from(p->log, t->at);
    if (d && d->first <= t->at && d->marks.state == DAMAGE_LOST)
        t->at = d->next;
    else if (t->at < plog_stable_offset(p->log))
        (void)plog_scan(b->store, p->log, t->at, tail_visit, &s, &ignored);
    *budget_bytes = s.budget_bytes;
}

struct checkpoint_tail *checkpoint_tail_read(struct broker *b, struct partition *p,
                                             int64_t *budget_bytes)
{
    if (p->checkpoint.tail && p->checkpoint.tail->at == INT64_MAX && !p->checkpoint.is_pending)
        checkpoint_tail_drop(p); /* there was nothing to read, but there may be now */
    if (!p->checkpoint.tail)
        p->checkpoint.tail = tail_new(b, p);
    struct checkpoint_tail *t = p->checkpoint.tail;
    if (!site_role_leads(b->view->site.status.role))
        t->until =
            site_copies(&b->view->site) ? plog_stable_offset(p->log) : plog_end_offset(p->log);
    t->at = max_i64(t->at, plog_start_offset(p->log));
    if (t->at<t->until && * budget_bytes> 0)
        tail_scan(b, p, budget_bytes);
    return t->at >= t->until ? t : NULL;
}

/* ---- Applying the decision ---- */

static bool append_failover_marker(struct broker *b, struct partition *p, struct txn_marker m)
{
    m.epoch = txn_epoch(p->producers, m.producer_id, 0);
    m.coordinator_epoch = p->leader_epoch;
    return markers_append(b, p, &m);
}

/* Writes one marker, which may repeat nothing that an earlier leader has written. */
static bool revoke_some(struct broker *b, struct partition *p, struct checkpoint_tail *t)
{
    size_t most_bytes = min_u64(REVOKED_LIST_BYTES, store_room_max(b->store) / 4);
    struct txn_marker m = {.number = -1};
    struct bytes list = {0};
    size_t next = t->applied_n, revoked_n = 0;
    for (; next < t->commits_n && list.n < most_bytes; next++) {
        const struct tail_commit *c = &t->commit[next];
        if (checkpoint_keeps(view_checkpoint(b->view), c->producer_id, c->number) ||
            partition_is_aborted(p, c->producer_id, c->first_offset))
            continue;
        txn_aborted_put_revoked(&list, c->producer_id, c->first_offset, c->marker_offset);
        m.producer_id = c->producer_id;
        revoked_n++;
    }
    m.index = bytes_slice(&list);
    bool is_done = revoked_n == 0 || append_failover_marker(b, p, m);
    if (is_done && revoked_n > 0)
        log_event(LOG_WARN, "transactions", "the failover has left out committed transactions",
                  LOG_S("topic", p->topic->name), LOG_I("partition", p->index),
                  LOG_I("transactions", revoked_n));
    t->applied_n = is_done ? next : t->applied_n;
    bytes_free(&list);
    return is_done;
}

/* A transaction cannot write to a partition before the previous one has its marker there. An open
 * one in a partition that lacks marker n is therefore transaction n. */
static bool finish_commits(struct broker *b, struct partition *p)
{
    const struct site_checkpoint *c = view_checkpoint(b->view);
    const struct checkpoint_place here = {p->topic->id, p->index};
    for (size_t i = 0; p->outcomes && i < c->endings_n; i++) {
        const struct checkpoint_item *e = &c->ending[i];
        if (checkpoint_compare_places(&e->at, &here) != 0)
            continue;
        struct txn_writer w = txn_outcomes_writer(p->outcomes, e->producer_id);
        struct txn_marker m = {
            .producer_id = e->producer_id, .commit = true, .number = e->number, .had = true};
        if (w.open_offset >= 0 && w.last.number < e->number && !append_failover_marker(b, p, m))
            return false;
    }
    return true;
}

bool checkpoint_tail_apply(struct broker *b, struct partition *p)
{
    struct checkpoint_tail *t = p->checkpoint.tail;
    if (t->applied_end >= 0)
        return true;
    if (t->offsets ? !tail_offsets_apply(b, p, t->offsets) : !finish_commits(b, p))
        return false;
    while (t->applied_n < t->commits_n)
        if (!revoke_some(b, p, t))
            return false;
    t->applied_end = plog_end_offset(p->log);
    return true;
}
