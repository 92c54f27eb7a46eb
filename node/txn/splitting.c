#include "txn/splitting.h"

#include "base/check.h"
#include "txn/limits.h"

/* On another connection, the client may not have received the earlier responses. */
static bool is_same_batch(const struct txn_split_batch *a, const struct txn_split_batch *b)
{
    return a->conn == b->conn && a->epoch == b->epoch && a->base_sequence == b->base_sequence &&
           a->records_n == b->records_n;
}

/* A producer is asked as long as its batches become smaller, however long that takes. It would not
 * send rejected records again, and only it knows how long they can wait: those of Kafka Connect
 * never time out. */
bool txn_splitting_request(struct txn_splitting *s, const struct txn_split_batch *batch)
{
    ASSERT(batch->records_n > 1);
    uint8_t times = is_same_batch(&s->last, batch) ? s->times : 0;
    if (times >= TXN_SPLIT_TIMES_MAX)
        return false;
    s->last = *batch;
    s->times = (uint8_t)(times + 1);
    if (s->pending_n < batch->records_n) /* otherwise it is a piece, and counted already */
        s->pending_n = batch->records_n;
    return true;
}

void txn_splitting_finish(struct txn_splitting *s, int32_t records_n)
{
    ASSERT(records_n >= 0);
    s->pending_n = records_n < s->pending_n ? s->pending_n - records_n : 0;
}
