/* The journal has each change of the table as the inline data of a watermark record, which earlier
 * releases ignore. */
#include "log/arrival.h"
#include "log/internal.h"

#include "base/minmax.h"
#include "wire/batch.h"

enum { OFFSET_OF_CAP = -1 }; /* in the journal: the mark stands for arrivals_cap */

/* The time of a mark that was made while the clock was in doubt, until log_arrivals_tick. */
static const int64_t unknown_ms = INT64_MAX;

const struct arrivals *plog_arrivals(const struct plog *p)
{
    return &p->arrivals;
}

/* ---- changes ---- */

static void journal(struct store *s, struct plog *p, struct arrival_mark mark)
{
    uint8_t encoded[ARRIVAL_MARK_BYTES];
    arrival_mark_put(encoded, mark);
    struct log_entry *e = log_entry_push(s, LOG_WATERMARK, p);
    e->buf = buf_from(encoded, sizeof encoded);
    e->bytes = buf_bytes(e->buf);
}

void log_arrivals_replay(struct arrivals *a, struct slice inline_bytes)
{
    struct arrival_mark mark;
    if (!arrival_mark_take(&inline_bytes, &mark))
        return;
    if (mark.offset == OFFSET_OF_CAP)
        arrivals_cap(a, mark.time_ms);
    else
        (void)arrivals_raise(a, mark);
}

void plog_add_arrivals(struct store *s, struct plog *p, struct slice encoded)
{
    ASSERT(!p->deleted);
    struct arrival_mark mark;
    encoded.n = min_u64(encoded.n, (uint64_t)LOG_ARRIVALS_MAX * ARRIVAL_MARK_BYTES);
    while (arrival_mark_take(&encoded, &mark))
        if (arrivals_raise(&p->arrivals, mark))
            journal(s, p, mark);
}

/* A timestamp that is this close to the arrival stands for it, and one mark lasts as long. */
static int64_t precision_ms(const struct plog *p)
{
    if (p->settings.retention_ms < 0)
        return LOG_ARRIVAL_PRECISION_MAX_MS;
    int64_t part_ms = p->settings.retention_ms / LOG_ARRIVAL_PRECISION_PARTS;
    return min_i64(max_i64(part_ms, LOG_ARRIVAL_PRECISION_MIN_MS), LOG_ARRIVAL_PRECISION_MAX_MS);
}

void log_arrival_note(struct store *s, struct plog *p, const struct log_batch *b, int64_t time_ms)
{
    ASSERT(b->base_offset == p->end.offset);
    if (!p->settings.counts_arrival)
        return;

    /* The first record counts too, because compaction or an erasure may remove the newest one. */
    int64_t timestamp_ms = b->max_timestamp, step_ms = precision_ms(p);
    if (!(b->attributes & WIRE_BATCH_LOG_APPEND_TIME))
        timestamp_ms = min_i64(timestamp_ms, b->base_timestamp);
    if (timestamp_ms >= time_ms - step_ms)
        return;

    /* The time is rounded up, so that the batches of the next moments need no further mark. */
    struct arrival_mark mark = {b->base_offset, time_ms + step_ms};
    if (s->time_doubted)
        mark.time_ms = unknown_ms;
    else if (arrivals_time_at(&p->arrivals, b->base_offset) >= time_ms)
        return;
    if (arrivals_raise(&p->arrivals, mark))
        journal(s, p, mark);
}

void log_arrivals_tick(struct store *s, struct plog *p, int64_t time_ms, bool thins)
{
    if (s->time_doubted)
        return;
    if (arrivals_are_ahead(&p->arrivals, time_ms)) {
        arrivals_cap(&p->arrivals, time_ms);
        journal(s, p, (struct arrival_mark){OFFSET_OF_CAP, time_ms});
    }
    if (thins)
        arrivals_thin(&p->arrivals, time_ms);
}

/* ---- the rule ---- */

void plog_defer_expiry(struct plog *p, bool defers)
{
    p->defers_expiry = defers;
}

int64_t log_arrived_since(const struct plog *p, int64_t time_ms)
{
    return p->settings.counts_arrival ? arrivals_first_since(&p->arrivals, time_ms) : INT64_MAX;
}

int64_t plog_unexpired_offset(const struct plog *p, int64_t keep_ms, int64_t now_ms)
{
    int64_t time_ms = log_time_ms(p->store, now_ms);
    if (keep_ms < 0)
        return INT64_MAX;
    if (p->defers_expiry)
        return 0;
    return log_arrived_since(p, time_ms - keep_ms);
}

int64_t plog_retention_time(const struct plog *p, int64_t offset, int64_t timestamp_ms)
{
    if (!p->settings.counts_arrival)
        return timestamp_ms;

    /* A mark is rounded up, but nothing has arrived in the future. */
    int64_t time_ms = log_time_ms(p->store, p->store->last_tick_ms);
    return max_i64(timestamp_ms, min_i64(arrivals_time_at(&p->arrivals, offset), time_ms));
}
