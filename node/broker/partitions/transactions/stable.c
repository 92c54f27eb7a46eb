/* A partition's transaction state, as readers need it. It is created with the first transaction. */
#include "broker/partitions/transactions/stable.h"
#include "broker/partitions/standby/checkpoint_hold.h"

#include "base/minmax.h"
#include "log/clean.h"

int64_t partition_stable_offset(const struct partition *p)
{
    int64_t open = p->outcomes ? txn_outcomes_first_open(p->outcomes, NULL) : INT64_MAX;
    open = min_i64(open, checkpoint_held_offset(p));
    if (p->incomplete)
        open = 0;
    if (open >= p->high_watermark)
        return p->high_watermark;
    int64_t start = plog_start_offset(p->log); /* DeleteRecords may have passed `open` */
    return open > start ? open : start < p->high_watermark ? start : p->high_watermark;
}

bool partition_is_aborted(const struct partition *p, int64_t producer_id, int64_t offset)
{
    return p->outcomes && txn_aborted_has(txn_outcomes_aborted(p->outcomes), producer_id, offset);
}

int64_t partition_open_since(const struct partition *p, int64_t producer_id)
{
    return txn_outcomes_writer(p->outcomes, producer_id).open_offset;
}

void partition_aborted(const struct partition *p, int64_t from, int64_t to, aborted_visit visit,
                       void *arg)
{
    if (!p->outcomes)
        return;
    /* Omit transactions whose marker compaction has dropped, or a client would discard all later
     * records of that producer. Their records were removed before the marker. */
    int64_t purged = plog_purged_offset(p->log);
    txn_aborted_each(txn_outcomes_aborted(p->outcomes), from > purged ? from : purged, to, visit,
                     arg);
}

struct txn_outcomes *partition_outcomes(struct broker *b, struct partition *p)
{
    if (!p->outcomes)
        p->outcomes = txn_outcomes_new(broker_random(b));
    return p->outcomes;
}

struct txn_outcomes *partition_swap_outcomes(struct partition *p, struct txn_outcomes *outcomes)
{
    struct txn_outcomes *previous = p->outcomes;
    p->outcomes = outcomes;
    return previous;
}
