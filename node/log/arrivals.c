#include "log/arrivals.h"
#include "log/limits.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"
#include "base/minmax.h"

void arrivals_free(struct arrivals *a)
{
    mem_free(a->mark);
    *a = (struct arrivals){0};
}

/* The number of marks at or below the offset. Most questions are about the end of the log. */
static uint32_t count_through(const struct arrivals *a, int64_t offset)
{
    uint32_t n = a->n;
    while (n > 0 && a->mark[n - 1].offset > offset)
        n--;
    return n;
}

int64_t arrivals_time_at(const struct arrivals *a, int64_t offset)
{
    uint32_t n = count_through(a, offset);
    return n > 0 ? a->mark[n - 1].time_ms : -1;
}

int64_t arrivals_first_since(const struct arrivals *a, int64_t time_ms)
{
    int64_t offset = INT64_MAX;
    for (uint32_t i = a->n; i > 0 && a->mark[i - 1].time_ms >= time_ms; i--)
        offset = a->mark[i - 1].offset;
    return offset;
}

/* Replaces the marks [from, to) with one. */
static void replace(struct arrivals *a, uint32_t from, uint32_t to, struct arrival_mark mark)
{
    ASSERT(from <= to && to <= a->n);
    if (from == to)
        MEM_ROOM(a->mark, a->n, a->cap, 2);
    memmove(a->mark + from + 1, a->mark + to, (a->n - to) * sizeof *a->mark);
    a->mark[from] = mark;
    a->n = a->n - (to - from) + 1;
}

/* The records of a mark get the time of the next one, so none of them expires earlier. */
static void join_with_next(struct arrivals *a, uint32_t i)
{
    replace(a, i, i + 2, (struct arrival_mark){a->mark[i].offset, a->mark[i + 1].time_ms});
}

bool arrivals_raise(struct arrivals *a, struct arrival_mark mark)
{
    if (mark.offset < 0 || mark.time_ms <= arrivals_time_at(a, mark.offset))
        return false;
    uint32_t from = count_through(a, mark.offset - 1), to = from;
    while (to < a->n && a->mark[to].time_ms <= mark.time_ms)
        to++;
    replace(a, from, to, mark);
    if (a->n > LOG_ARRIVALS_MAX)
        join_with_next(a, 0);
    return true;
}

void arrivals_raise_all(struct arrivals *a, struct slice encoded)
{
    struct arrival_mark mark;
    while (arrival_mark_take(&encoded, &mark))
        (void)arrivals_raise(a, mark);
}

void arrivals_cap(struct arrivals *a, int64_t time_ms)
{
    int64_t offset = arrivals_first_since(a, time_ms);
    if (offset == INT64_MAX)
        return;
    arrivals_cut(a, offset);
    (void)arrivals_raise(a, (struct arrival_mark){offset, time_ms});
}

void arrivals_cut(struct arrivals *a, int64_t offset)
{
    ASSERT(offset >= 0);
    a->n = count_through(a, offset - 1);
}

bool arrivals_are_ahead(const struct arrivals *a, int64_t now_ms)
{
    return a->n > 0 && a->mark[a->n - 1].time_ms > now_ms + LOG_ARRIVAL_AHEAD_MS;
}

/* The records of a mark arrived after the time of the previous one, which bounds their delay. The
 * marks that remain lie further apart as they age, so their number grows with the logarithm. */
void arrivals_thin(struct arrivals *a, int64_t now_ms)
{
    for (uint32_t i = 1; i + 1 < a->n && a->mark[i + 1].time_ms < now_ms;) {
        int64_t delay_ms = a->mark[i + 1].time_ms - a->mark[i - 1].time_ms;
        int64_t age_ms = now_ms - a->mark[i + 1].time_ms;
        if (delay_ms <= age_ms / LOG_RETENTION_PARTS)
            join_with_next(a, i);
        else
            i++;
    }
}

/* The mark that covers `first` is included, because it may have been raised since the copy got it.
 * It is moved up to `first`, so that it does not replace the more exact marks of the copy. */
void arrivals_encode(const struct arrivals *a, int64_t first, int64_t end, struct bytes *out)
{
    uint32_t through = count_through(a, first);
    for (uint32_t i = through > 0 ? through - 1 : 0; i < a->n && a->mark[i].offset < end; i++) {
        uint8_t encoded[ARRIVAL_MARK_BYTES];
        arrival_mark_put(
            encoded, (struct arrival_mark){max_i64(a->mark[i].offset, first), a->mark[i].time_ms});
        bytes_add(out, encoded, sizeof encoded);
    }
}

void arrival_mark_put(uint8_t out[ARRIVAL_MARK_BYTES], struct arrival_mark mark)
{
    be64_put(out, (uint64_t)mark.offset);
    be64_put(out + 8, (uint64_t)mark.time_ms);
}

bool arrival_mark_take(struct slice *encoded, struct arrival_mark *out)
{
    if (encoded->n < ARRIVAL_MARK_BYTES)
        return false;
    *out = (struct arrival_mark){(int64_t)be64_get(encoded->p), (int64_t)be64_get(encoded->p + 8)};
    *encoded = slice_from(*encoded, ARRIVAL_MARK_BYTES);
    return true;
}
