#include "broker/stored_batch.h"

#include "broker/partitions/produce_steps.h"
#include "broker/partitions/tier/cache.h"
#include "broker/partitions/tier/read.h"
#include "broker/partitions/transactions/txn_outcome.h"
#include "log/tail.h"

enum { WAIT_MOST_MS = 20000, WAITING_MAX = 256 };

static int read_local(struct broker *b, struct partition *p, int64_t offset, struct bytes *out,
                      struct err *err)
{
    struct txn_outcome_asker asker = {.producer_id = -1};
    struct plog_range range;
    struct wire_batch header;
    if (plog_read(b->store, p->log, offset, 1, INT64_MAX, &range, NULL) != 0)
        return err_set(err, ERR_CORRUPT, "the record cannot be read: see writ status");
    if (range.size_bytes == 0)
        return err_set(err, ERR_NOT_FOUND, "there is no record at this offset");
    enum txn_outcome outcome = txn_outcome_of(b, p, offset, &asker);
    bool is_marker = outcome == TXN_OUTCOME_ABORTED &&
                     txn_outcome_read_header(b, p, offset, &header) &&
                     (header.attributes & WIRE_BATCH_CONTROL);
    if (outcome != TXN_OUTCOME_COUNTS && !is_marker)
        return err_set(err, ERR_NOT_FOUND, "the record's transaction %s",
                       outcome == TXN_OUTCOME_ABORTED ? "was aborted" : "is not committed yet");
    size_t n = (size_t)range.first_batch_bytes;
    bytes_reserve(out, n);
    if (!store_range_read(b->store, &range, range.position, out->p + out->n, n))
        return err_set(err, ERR_IO, "the record cannot be read: see writ status");
    out->n += n;
    return 0;
}

static int read_tiered(const struct tier_range *range, int64_t offset, struct bytes *out,
                       struct err *err)
{
    struct slice bytes = slice_of(range->batches.bytes.p, range->batches.first_batch_bytes);
    struct wire_batch batch;
    if (wire_batch_parse(bytes, &batch, err))
        return err_set(err, ERR_CORRUPT, "the record cannot be read: see writ status");
    if ((batch.attributes & WIRE_BATCH_TRANSACTIONAL) && !(batch.attributes & WIRE_BATCH_CONTROL) &&
        tier_aborted_has(range->aborted, batch.producer_id, offset))
        return err_set(err, ERR_NOT_FOUND, "the record's transaction was aborted");
    bytes_add_slice(out, bytes);
    return 0;
}

/* Returns false if it has to be repeated. Otherwise err->code has the result. */
static bool attempt(struct broker *b, const struct stored_batch_request *q, bool may_wait,
                    struct err *err)
{
    int16_t error;
    struct tier_range range;
    struct partition *p = partition_find(b, topic_by_name(b, q->topic), q->partition, &error);
    if (p == NULL)
        return err_set(err, ERR_UNAVAILABLE, "the partition's leader is changing: try again");
    if (q->offset < partition_start(p))
        return err_set(err, ERR_NOT_FOUND, "the records before offset %lld have been deleted",
                       (long long)partition_start(p));
    if (q->offset >= p->high_watermark)
        return err_set(err, ERR_NOT_FOUND,
                       "there is no offset %lld: the partition ends before offset %lld",
                       (long long)q->offset, (long long)p->high_watermark);
    if (!tier_serves(p, q->offset)) {
        (void)read_local(b, p, q->offset, q->out, err);
        return true;
    }
    struct tier_reading reading = {.offset = q->offset, .limit = INT64_MAX, .max_bytes = 1};
    enum tier_result result = tier_read(b, p, reading, &range);
    if (result == TIER_FOUND)
        (void)read_tiered(&range, q->offset, q->out, err);
    else if (result == TIER_FAILED || !may_wait || tier_cache_is_lost(b, p, q->offset))
        err_set(err, ERR_UNAVAILABLE, "the record cannot be read from the tier store: %s",
                tier_cache_failure(b, p));
    return result == TIER_FOUND || err->code;
}

struct stored_batch_wait {
    struct stored_batch_request request;
    struct broker_timer timer;
    int64_t until_ms;
    struct stored_batch_wait *next;
};

static void again(struct broker *b, struct broker_timer *timer)
{
    struct stored_batch_wait *w = OWNER_OF(timer, struct stored_batch_wait, timer);
    struct stored_batch_wait **at = &b->partitions.tiering->batch_waits;
    struct err err = {0};
    if (!attempt(b, &w->request, b->now_ms < w->until_ms, &err)) {
        broker_timer_set(b, timer, TIER_ASK_AGAIN_MS);
        return;
    }
    while (*at != w)
        at = &(*at)->next;
    *at = w->next;
    w->request.done(w->request.arg, err.code ? &err : NULL);
    mem_free(w);
}

void broker_stored_batch(struct broker *b, const struct stored_batch_request *request)
{
    struct stored_batch_wait **last = &b->partitions.tiering->batch_waits;
    struct err err = {0};
    size_t n = 0;
    for (; *last; last = &(*last)->next)
        n++;
    if (attempt(b, request, n < WAITING_MAX, &err)) {
        request->done(request->arg, err.code ? &err : NULL);
        return;
    }
    *last = MEM_NEW(struct stored_batch_wait);
    **last = (struct stored_batch_wait){
        .request = *request, .timer.fire = again, .until_ms = b->now_ms + WAIT_MOST_MS};
    broker_timer_set(b, &(*last)->timer, TIER_ASK_AGAIN_MS);
}

void stored_batch_waits_free(struct broker *b)
{
    for (struct stored_batch_wait *w = b->partitions.tiering->batch_waits, *next; w; w = next) {
        next = w->next;
        w->request.dropped(w->request.arg);
        mem_free(w);
    }
    b->partitions.tiering->batch_waits = NULL;
}
