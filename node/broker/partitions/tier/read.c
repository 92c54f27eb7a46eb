#include "broker/partitions/tier/read.h"
#include "broker/partitions/tier/cache.h"
#include "broker/partitions/tier/steps.h"

#include "base/log.h"
#include "base/minmax.h"
#include "log/repair.h"

#include <openssl/sha.h>

bool tier_serves(const struct partition *p, int64_t offset)
{
    if (!p->topic->view->tier || p->is_local_only)
        return false;
    struct partition_tier row = partition_tier_row(p);
    if (row.version == 0 || offset < row.start)
        return false;
    if (offset < plog_start_offset(p->log))
        return true;
    const struct plog_damage *d = offset < row.end ? plog_damage_from(p->log, offset) : NULL;
    return d && d->first <= offset;
}

static enum tier_result counted(struct broker *b, enum tier_result result)
{
    b->partitions.tiering->counters.read_errors += result == TIER_FAILED;
    return result;
}

/* Offsets between the tiered end and the local start are served once attach.c has found them. */
static enum tier_result place_of(struct tier_asker *a, int64_t offset, struct tier_place *out)
{
    struct partition_tier row = partition_tier_row(a->partition);
    struct tier_query query = {.offset = offset, .least_ms = INT64_MIN};
    enum tier_result result = tier_find(&a->source, &row, query, out);
    if (result != TIER_NONE || a->is_ahead)
        return result;
    tier_cache_await(a->b, a->partition);
    return TIER_FAILED;
}

static struct tier_cached *gap_piece(struct broker *b, const struct partition *p, int64_t offset,
                                     int64_t end)
{
    uint8_t batch[WIRE_BATCH_HEADER_BYTES];
    struct tier_entry entry = {.block_bytes = sizeof batch};
    wire_batch_put_empty(batch, offset, min_i64(end, offset + INT32_MAX) - 1, 0);
    SHA256(batch, sizeof batch, entry.digest);
    struct buf *bytes = buf_from(batch, sizeof batch);
    struct tier_cached *c = tier_cache_add(b, p, &entry, bytes);
    buf_unref(bytes);
    return c;
}

/* How far its reader has had pieces downloaded beyond this one. Either block may be NULL. */
static uint32_t distance_of(const struct tier_cached *piece, const struct tier_cached *footer)
{
    return (uint32_t)max_i64(piece ? piece->ahead : 0, footer ? footer->ahead : 0);
}

/* The distance doubles as long as the reader has to wait, or gets less than it has asked for. A
 * slow reader thus holds little memory, and one that stops has caused few downloads. */
static void read_on(struct broker *b, struct partition *p, const struct tier_reading *reading,
                    const struct tier_run *run)
{
    uint32_t distance = run->distance;
    if ((!reading->continues && distance == 0) || run->last->has_read_ahead)
        return;
    run->last->has_read_ahead = true;
    if (run->was_held_up || distance == 0)
        distance = 2 * distance + 1;
    tier_ahead_pieces(b, p, run->end, tier_ahead_limit(distance, reading->partitions_n));
}

/* Footers that arrive while the reader waits lead to further downloads. */
static void read_while_waiting(const struct tier_asker *a, const struct tier_reading *reading,
                               const struct tier_cached *piece)
{
    uint32_t distance = (uint32_t)max_i64(distance_of(piece, a->footer), reading->has_continued);
    if (distance > 0 && (piece || a->footer))
        tier_ahead_pieces(a->b, a->partition, reading->offset,
                          tier_ahead_limit(distance, reading->partitions_n));
}

enum tier_result tier_read(struct broker *b, struct partition *p, struct tier_reading reading,
                           struct tier_range *out)
{
    struct tier_asker a;
    struct tier_place place;
    struct tier_cached *c = NULL;
    ASSERT(reading.offset < reading.limit);
    tier_asker_init(&a, b, p);
    a.extra = TIER_EXTRA_PIECE;
    a.yields = reading.yields;
    enum tier_result result = place_of(&a, reading.offset, &place);
    if (result == TIER_FOUND && place.is_gap)
        c = gap_piece(b, p, reading.offset, min_i64(place.entry.end, reading.limit));
    else if (result == TIER_FOUND)
        result = tier_cache_get(&a, &place.entry, &place.object, &c);
    if (result == TIER_WAIT)
        read_while_waiting(&a, &reading, c);
    if (result != TIER_FOUND)
        return counted(b, result);
    *out = (struct tier_range){.buf = c->bytes,
                               .aborted = tier_block_section(&place.footer, TIER_SECTION_ABORTED)};
    if (!tier_piece_range(buf_bytes(c->bytes), reading.offset,
                          min_i64(reading.limit, place.entry.end), reading.max_bytes,
                          &out->batches))
        return counted(b, TIER_FAILED);
    /* A batch across the border of a gap or of an adopted manifest is served whole. */
    if (out->batches.bytes.n == 0 && place.entry.end < reading.limit)
        (void)tier_piece_range(buf_bytes(c->bytes), reading.offset, reading.limit, 1,
                               &out->batches);
    if (place.is_gap || (reading.is_strict && out->batches.first_batch_bytes > reading.max_bytes))
        return TIER_FOUND;
    struct tier_run run = {0};
    tier_run_add(&run, &a, c, &place, out->batches.next_offset);
    if (reading.joins)
        tier_run_join(b, p, &reading, &run, out);
    read_on(b, p, &reading, &run);
    return TIER_FOUND;
}

enum tier_result tier_read_footer(struct broker *b, struct partition *p, int64_t offset,
                                  struct tier_place *out)
{
    struct tier_asker a;
    tier_asker_init(&a, b, p);
    if (offset >= max_i64(partition_tier_row(p).end, plog_start_offset(p->log)))
        return TIER_NONE;
    return counted(b, place_of(&a, offset, out));
}

/* ---- scans ---- */

enum { SCAN_RANGES_MAX = 8 }; /* in one step */

struct scan {
    bool (*visit)(void *arg, int64_t base_offset, struct slice batch);
    void *arg;
    int64_t *from;
};

static bool scan_batch(void *arg, int64_t base_offset, struct slice bytes)
{
    struct scan *s = arg;
    struct log_batch batch;
    if (log_batch_parse(bytes.p, &batch))
        *s->from = base_offset + batch.last_delta + 1;
    return s->visit(s->arg, base_offset, bytes);
}

enum tier_result partition_scan(struct broker *b, struct partition *p, int64_t *from,
                                bool (*visit)(void *arg, int64_t base_offset, struct slice batch),
                                void *arg)
{
    struct scan s = {visit, arg, from};
    *from = max_i64(*from, partition_start(p));
    for (int i = 0; tier_serves(p, *from); i++) {
        struct tier_range range;
        struct tier_reading reading = {*from, INT64_MAX, UINT64_MAX, .continues = i > 0,
                                       .has_continued = i > 0};
        struct log_batch batch;
        enum tier_result result =
            i < SCAN_RANGES_MAX ? tier_read(b, p, reading, &range) : TIER_WAIT;
        if (result != TIER_FOUND)
            return result;
        for (struct slice bytes; tier_batch_take(&range.batches.bytes, &bytes, &batch);)
            if (!scan_batch(&s, batch.base_offset, bytes))
                return TIER_FOUND;
    }
    return plog_scan(b->store, p->log, *from, scan_batch, &s, NULL) ? TIER_FAILED : TIER_FOUND;
}

/* ---- times ---- */

/* Searches [start, end) in the tier. A piece can fail to have the record only where the start or a
 * gap cuts it, so few are downloaded. */
static enum tier_result tier_find_time(struct broker *b, struct partition *p, int64_t end,
                                       int64_t ms, struct partition_time *out)
{
    struct partition_tier row = partition_tier_row(p);
    struct tier_query query = {.offset = row.start, .least_ms = ms};
    struct tier_asker a;
    tier_asker_init(&a, b, p);
    while (query.offset < end) {
        struct tier_place place;
        struct tier_cached *c;
        enum tier_result result = tier_find(&a.source, &row, query, &place);
        if (result == TIER_NONE && row.end < end)
            return TIER_FAILED; /* the row is outdated */
        if (result == TIER_FOUND && place.entry.first >= end)
            return TIER_NONE;
        if (result == TIER_FOUND)
            result = tier_cache_get(&a, &place.entry, &place.object, &c);
        if (result != TIER_FOUND)
            return result;
        c->kept_until_ms = 0;
        if (tier_piece_find_time(buf_bytes(c->bytes), query.offset, place.entry.end, ms,
                                 &out->offset, &out->timestamp_ms))
            return TIER_FOUND;
        query.offset = place.entry.end;
    }
    return TIER_NONE;
}

enum tier_result tier_find_records(struct broker *b, struct partition *p, int64_t ms, int64_t *from,
                                   int64_t *end)
{
    struct partition_tier row = partition_tier_row(p);
    struct tier_query query = {.offset = *from, .least_ms = ms, .records_only = true};
    struct tier_asker a;
    struct tier_place place;
    tier_asker_init(&a, b, p);
    enum tier_result result = tier_find(&a.source, &row, query, &place);
    if (result == TIER_WAIT || result == TIER_FAILED)
        return counted(b, result);
    *from = max_i64(*from, result == TIER_FOUND ? place.entry.first : row.end);
    *end = result == TIER_FOUND ? place.entry.end : INT64_MAX;
    return TIER_FOUND;
}

enum tier_result partition_find_time(struct broker *b, struct partition *p, int64_t ms,
                                     struct partition_time *out)
{
    struct err err = {0};
    int64_t start = partition_start(p), local = plog_start_offset(p->log);
    enum tier_result result = start < local ? tier_find_time(b, p, local, ms, out) : TIER_NONE;
    if (result != TIER_NONE)
        return counted(b, result);
    if (plog_find_time_from(b->store, p->log, start, ms, &out->offset, &out->timestamp_ms, &err)) {
        log_event(LOG_ERROR, "broker", "time look-up failed", LOG_S("topic", p->topic->name),
                  LOG_I("partition", p->index), LOG_T("why", err.msg));
        return TIER_FAILED;
    }
    if (out->offset < 0)
        out->timestamp_ms = -1;
    return TIER_FOUND;
}

/* The largest timestamp that a segment or an object notes may be that of a deleted record. The
 * largest one that is left is then found by bisection. */
enum tier_result partition_find_newest(struct broker *b, struct partition *p,
                                       struct partition_time *out)
{
    struct partition_tier row = partition_tier_row(p);
    int64_t tiered_ms = row.root.size_bytes > 0 && !p->is_local_only ? row.newest_ms : -1;
    out->timestamp_ms = plog_max_timestamp_ms(p->log, &out->offset);
    if (out->timestamp_ms > tiered_ms && out->offset >= partition_start(p))
        return TIER_FOUND;
    int64_t low = 0, high = max_i64(out->timestamp_ms, tiered_ms);
    *out = (struct partition_time){-1, -1};
    for (int64_t ms = high; low <= high; ms = low + (high - low) / 2) {
        struct partition_time found;
        enum tier_result result = partition_find_time(b, p, ms, &found);
        if (result != TIER_FOUND)
            return result;
        if (found.offset < 0) {
            high = ms - 1;
            continue;
        }
        *out = found;
        if (found.timestamp_ms >= high)
            break;
        low = found.timestamp_ms + 1;
    }
    return TIER_FOUND;
}

enum tier_result partition_time_at(struct broker *b, struct partition *p, int64_t offset,
                                   int64_t *timestamp_ms)
{
    struct tier_place place;
    if (!tier_serves(p, offset))
        return plog_time_at(b->store, p->log, offset, timestamp_ms, NULL) ? TIER_NONE : TIER_FOUND;
    enum tier_result result = tier_read_footer(b, p, offset, &place);
    if (result == TIER_FOUND)
        *timestamp_ms = place.is_gap ? -1 : place.entry.first_ms;
    return result;
}

bool partition_time_near(const struct broker *b, const struct partition *p, int64_t offset,
                         int64_t *timestamp_ms)
{
    struct partition_tier row = partition_tier_row(p);
    if (!tier_serves(p, offset))
        return plog_time_at(b->store, p->log, offset, timestamp_ms, NULL) == 0;
    *timestamp_ms = row.oldest_ms;
    if (offset > row.oldest_end && offset < row.end)
        *timestamp_ms +=
            (int64_t)((double)(row.newest_ms - row.oldest_ms) * (double)(offset - row.oldest_end) /
                      (double)(row.end - row.oldest_end));
    return true;
}

uint64_t partition_size_bytes(const struct partition *p)
{
    const struct tier_leader *l = p->tier;
    return l ? (uint64_t)l->row.size_bytes + plog_bytes_from(p->log, &l->end_place)
             : plog_size_bytes(p->log);
}
