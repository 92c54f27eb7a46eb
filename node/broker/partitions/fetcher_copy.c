/* Copies: replicas that a reassignment adds to this node. What they fetch is held to
 * config.copy_bytes a second for all of them together, so that producers and consumers do not feel
 * a move. Ordinary followers are never held: who is slower than its producers stays out of sync for
 * ever. For the same reason a copy is set free at its end.
 *
 * It goes in rounds. Each has what the leader had when it began; what is produced meanwhile is the
 * next one's. Rounds get shorter while producers are slower than the copy. One that is longer than
 * half of that before it is the last that would be held: either they are down to a few records, or
 * producers write so fast that the copy would hardly arrive. */
#include "broker/fitness.h"
#include "broker/partitions/fetcher.h"

#include "base/minmax.h"

enum {
    COPY_FETCHES = 64, /* a second, when one partition has all of the rate: a Fetch stays small, */
    COPY_FETCH_LEAST = 64 << 10, /* within these */
    COPY_FETCH_MOST = 1 << 20,
    COPY_SLOWED_LEAST = 4 << 20, /* bytes a second */
};

void broker_set_move_slowdown(struct broker *b, uint32_t slowdown)
{
    b->partitions.copy_slowdown = slowdown;
}

void broker_write_timings(const struct broker *b, uint64_t *writes, uint64_t *writes_ms)
{
    const struct metric_histogram *h = &b->metrics.api[WIRE_SLOT((int)WIRE_PRODUCE)].latency;
    *writes = h->count;
    *writes_ms = h->sum_ms;
}

/* In bytes a second. A partition that is in danger does not yield to writes. */
static int64_t copy_rate(const struct broker *b, const struct partition *p)
{
    int64_t most = b->config.copy_bytes;
    if (p->view->isr_n < p->view->replicas_n - p->view->adding_n &&
        p->view->isr_n < max_i64(2, p->topic->view->min_insync_replicas))
        return most;
    return max_i64(most >> b->partitions.copy_slowdown, min_i64(most, COPY_SLOWED_LEAST));
}

static bool is_held(const struct broker *b, const struct partition *p)
{
    const struct view_partition *v = p->view;
    int32_t old = v->replicas_n - v->adding_n;
    return b->config.copy_bytes > 0 && !p->copy_free && v->target_n > 0 &&
           view_ids_have(v->replicas + old, v->adding_n, b->config.node_id) &&
           !view_ids_have(v->isr, v->isr_n, b->config.node_id);
}

int32_t copy_max_bytes(const struct broker *b, const struct partition *p)
{
    int64_t all = b->config.replica_fetch_max_bytes / 2, n = copy_rate(b, p) / COPY_FETCHES;
    if (!is_held(b, p))
        return (int32_t)all;
    n = n < COPY_FETCH_LEAST ? COPY_FETCH_LEAST : n > COPY_FETCH_MOST ? COPY_FETCH_MOST : n;
    return (int32_t)(n < all ? n : all);
}

void copy_begin(struct partition *p)
{
    p->copy_free = false;
    p->copy_from = p->copy_to = -1;
}

static void copy_round(struct partition *p)
{
    int64_t end = plog_end_offset(p->log), left = p->leader_high_watermark - end;
    if (end < p->copy_to)
        return;
    left = left > 0 ? left : 0;
    p->copy_free = p->copy_to >= 0 && 2 * left >= p->copy_to - p->copy_from;
    p->copy_from = end;
    p->copy_to = end + left;
}

void copy_took(struct broker *b, struct partition *p, size_t n)
{
    if (!is_held(b, p))
        return;
    copy_round(p);
    if (p->copy_free) /* its leader may count on it already */
        return;
    int64_t now_us = b->now_ms * 1000;
    if (b->partitions.copy_paid_us < now_us)
        b->partitions.copy_paid_us = now_us;
    b->partitions.copy_paid_us += (int64_t)((double)n * 1e6 / (double)copy_rate(b, p));
    if (b->partitions.copy_paid_us >= now_us + 1000)
        fetcher_rest(b, p, b->partitions.copy_paid_us / 1000);
}
