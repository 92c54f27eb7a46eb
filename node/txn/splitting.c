#include "txn/splitting.h"

#include "base/check.h"
#include "base/minmax.h"
#include "txn/limits.h"

/* A single long pause is an outage or a quota, and no reason to give up the remaining pieces. */
static void update_delay(struct txn_splitting *s, int64_t now_ms)
{
    int64_t elapsed_ms = max_i64(now_ms - s->updated_ms, 0);
    s->updated_ms = now_ms;
    if (s->pending_n > 0)
        s->delay_ms = min_i64(s->delay_ms + min_i64(elapsed_ms, s->limit_ms / 4), s->limit_ms);
    else
        s->delay_ms = max_i64(s->delay_ms - elapsed_ms, 0);
}

/* On another connection, the client may not have received the earlier responses. */
static bool is_same_batch(const struct txn_split_batch *a, const struct txn_split_batch *b)
{
    return a->conn == b->conn && a->epoch == b->epoch && a->base_sequence == b->base_sequence &&
           a->records_n == b->records_n;
}

/* The client sends the pieces one at a time, and its later records wait meanwhile, until they time
 * out. Their wait is not known here, but has two estimates. The delay is too high for a producer
 * that has been splitting for long without a backlog. The age is too high if the application sets
 * the timestamps. The lower one therefore counts.
 *
 * A further batch is begun at a lower limit than that at which one is given up, so that the work on
 * its first pieces is not wasted. */
static bool has_time(const struct txn_splitting *s, const struct txn_split_request *r)
{
    int64_t waited_ms = min_i64(s->delay_ms, r->age_ms);
    if (s->pending_n > 0)
        return waited_ms < s->limit_ms;
    return waited_ms < r->timeout_ms / 2;
}

bool txn_splitting_request(struct txn_splitting *s, const struct txn_split_request *r,
                           int64_t now_ms)
{
    ASSERT(r->batch.records_n > 1);
    s->limit_ms = max_i64(r->timeout_ms, 0) * 2 / 3;
    update_delay(s, now_ms);
    uint8_t times = is_same_batch(&s->last, &r->batch) ? s->times : 0;
    if (times >= TXN_SPLIT_TIMES_MAX || !has_time(s, r))
        return false;
    s->last = r->batch;
    s->record_bytes = r->size_bytes / r->batch.records_n;
    s->times = (uint8_t)(times + 1);
    if (s->pending_n < r->batch.records_n) /* otherwise it is a piece, and counted already */
        s->pending_n = r->batch.records_n;
    return true;
}

void txn_splitting_finish(struct txn_splitting *s, int32_t records_n, int64_t now_ms)
{
    ASSERT(records_n >= 0);
    update_delay(s, now_ms);
    /* The client's buffer is limited, so a delay affects only as many bytes after it. */
    int64_t left_bytes = min_i64(records_n * s->record_bytes, TXN_CLIENT_BUFFER_BYTES);
    s->delay_ms -= s->delay_ms * left_bytes / TXN_CLIENT_BUFFER_BYTES;
    s->pending_n = records_n < s->pending_n ? s->pending_n - records_n : 0;
}
