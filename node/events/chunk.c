#include "events/chunk.h"

#include "base/mem.h"
#include "base/minmax.h"
#include "events/read/limits.h"
#include "wire/aborted.h"

enum {
    BATCH_PLAIN_MAX_BYTES = 128 << 20,
    SCRATCH_KEPT_BYTES = 4 << 20,
};

struct builder {
    struct chunk *chunk;
    size_t cap, withheld_cap, max_bytes;
    int32_t withheld_at; /* the first of the response's ranges that may concern the next batch */
    struct chunk_scratch *scratch;
};

static bool is_full(const struct builder *b)
{
    return b->chunk->n == CHUNK_RECORDS_MAX || b->chunk->arena.used_bytes > b->max_bytes;
}

static struct slice moved(struct slice s, struct slice from, struct slice to)
{
    return s.p == NULL ? s : slice_of(to.p + (s.p - from.p), s.n);
}

static void add_record(struct builder *b, const struct wire_batch *batch, struct wire_record r)
{
    struct chunk *c = b->chunk;
    struct slice copy = arena_copy(&c->arena, r.bytes);
    bool stamped = (batch->attributes & WIRE_BATCH_LOG_APPEND_TIME) != 0;
    r.key = moved(r.key, r.bytes, copy);
    r.value = moved(r.value, r.bytes, copy);
    r.headers = moved(r.headers, r.bytes, copy);
    r.bytes = copy;
    MEM_ROOM(c->record, c->n, b->cap, 1);
    c->record[c->n++] = (struct chunk_record){
        .offset = wire_record_offset(batch, &r),
        .stamped = stamped,
        .time_ms = stamped ? batch->max_timestamp : wire_record_timestamp(batch, &r),
        .epoch = batch->partition_leader_epoch,
        .wire = r,
    };
    c->next = (struct position){wire_record_offset(batch, &r) + 1, batch->partition_leader_epoch};
}

static int open_batch(struct chunk_scratch *s, const struct wire_batch *batch,
                      struct wire_record_iter *it)
{
    if (s->codec == NULL && wire_batch_codec(batch) != WIRE_CODEC_NONE)
        s->codec = wire_codec_scratch_new();
    return wire_record_iter_open(it, batch, BATCH_PLAIN_MAX_BYTES, s->codec, &s->plain, NULL);
}

/* Returns 0 at the end of the batch, 1 if the chunk is full before it, or an error. */
static int add_batch(struct builder *b, const struct wire_batch *batch)
{
    struct wire_record_iter it;
    struct wire_record r;
    struct err err;
    int rc = open_batch(b->scratch, batch, &it);
    if (rc != 0)
        return rc;
    while ((rc = wire_record_next(&it, &r, &err)) == 1 && !is_full(b))
        if (wire_record_offset(batch, &r) >= b->chunk->next.offset)
            add_record(b, batch, r);
    return rc;
}

/* Notes the withheld records of a batch, as far as the chunk has taken it. */
static void add_withheld(struct builder *b, const struct wire_fetch_response_partition *got,
                         const struct wire_batch *batch)
{
    struct chunk *c = b->chunk;
    int64_t start = max_i64(batch->base_offset, c->from.offset);
    while (b->withheld_at < got->withheld_n && got->withheld[b->withheld_at].last_offset < start)
        b->withheld_at++;
    for (int32_t i = b->withheld_at; i < got->withheld_n; i++) {
        int64_t from = max_i64(got->withheld[i].first_offset, start);
        if (from >= c->next.offset)
            break;
        if (c->withheld_n == 0 || c->withheld[c->withheld_n - 1].next.offset != from) {
            MEM_ROOM(c->withheld, c->withheld_n, b->withheld_cap, 1);
            c->withheld[c->withheld_n++].from = from;
        }
        c->withheld[c->withheld_n - 1].next =
            (struct position){min_i64(got->withheld[i].last_offset, c->next.offset - 1) + 1,
                              batch->partition_leader_epoch};
    }
}

static void add_batches(struct builder *b, const struct wire_fetch_response_partition *got)
{
    struct chunk *c = b->chunk;
    struct records_aborted aborted = {0};
    struct slice rest = got->records;
    struct wire_batch batch;
    struct err err;
    records_aborted_take(&aborted, got);
    while (!is_full(b) && !c->unreadable && wire_batch_parse(rest, &batch, &err) == 0) {
        rest = slice_of(rest.p + batch.bytes.n, rest.n - batch.bytes.n);
        bool is_void = records_are_void(&aborted, &batch);
        int64_t last = wire_batch_last_offset(&batch);
        if (last < c->next.offset || last >= POSITION_MAX)
            continue;
        int rc = is_void || batch.records_count == 0 ? 0 : add_batch(b, &batch);
        bool is_cut = rc == 1 || (rc < 0 && c->next.offset > c->from.offset);
        if (!is_cut) {
            c->unreadable = rc < 0;
            c->next = (struct position){last + 1, batch.partition_leader_epoch};
        }
        if (!is_void)
            add_withheld(b, got, &batch);
        if (is_cut)
            break; /* the rest is left to the next chunk */
    }
    records_aborted_free(&aborted);
}

struct chunk *chunk_new(const struct wire_fetch_response_partition *got, struct position from,
                        size_t max_bytes, struct chunk_scratch *scratch)
{
    struct chunk *c = MEM_NEW(struct chunk);
    struct builder b = {.chunk = c, .max_bytes = max_bytes, .scratch = scratch};
    c->from = c->next = from;
    c->partition = got->partition_index;
    arena_init(&c->arena, 0);
    add_batches(&b, got);
    if (scratch->plain.cap > SCRATCH_KEPT_BYTES)
        bytes_free(&scratch->plain);
    c->is_last =
        c->next.offset >= got->last_stable_offset && c->next.offset >= got->unconfirmed_end;
    if (c->next.offset > from.offset)
        return c;
    chunk_free(c);
    return NULL;
}

/* Returns 0, 1 if the chunk is full before the end of the batch, or an error. *range is the first
 * one that may have further records. */
static int add_acquired(struct builder *b, const struct wire_batch *batch,
                        const struct wire_share_acquired **range,
                        const struct wire_share_acquired *end)
{
    struct wire_record_iter it;
    struct wire_record r;
    struct err err;
    int rc = open_batch(b->scratch, batch, &it);
    if (rc != 0)
        return rc;
    while (*range < end && (rc = wire_record_next(&it, &r, &err)) == 1) {
        int64_t offset = wire_record_offset(batch, &r);
        while (*range < end && (*range)->last_offset < offset)
            ++*range;
        if (*range == end || offset < (*range)->first_offset || offset < b->chunk->next.offset)
            continue;
        if (is_full(b))
            return 1;
        add_record(b, batch, r);
        b->chunk->record[b->chunk->n - 1].deliveries = (*range)->delivery_count;
    }
    return rc < 0 ? rc : 0;
}

struct chunk *chunk_of_acquired(const struct wire_share_fetch_response_partition *got,
                                size_t max_bytes, struct chunk_scratch *scratch)
{
    struct chunk *c = MEM_NEW(struct chunk);
    struct builder b = {.chunk = c, .max_bytes = max_bytes, .scratch = scratch};
    const struct wire_share_acquired *range = got->acquired_records;
    const struct wire_share_acquired *end = range + got->acquired_records_n;
    struct slice rest = got->records;
    struct wire_batch batch;
    struct err err;
    int64_t last = -1;
    c->partition = got->partition_index;
    arena_init(&c->arena, 0);
    c->is_last = max_bytes > 0;
    while (c->is_last && wire_batch_parse(rest, &batch, &err) == 0) {
        rest = slice_of(rest.p + batch.bytes.n, rest.n - batch.bytes.n);
        last = wire_batch_last_offset(&batch);
        bool is_void = batch.attributes & WIRE_BATCH_CONTROL || batch.records_count == 0;
        int rc = is_void ? 0 : add_acquired(&b, &batch, &range, end);
        c->unreadable |= rc < 0;
        c->is_last = rc != 1;
    }
    c->unreadable |= c->is_last && (rest.n > 0 || last < end[-1].last_offset);
    if (scratch->plain.cap > SCRATCH_KEPT_BYTES)
        bytes_free(&scratch->plain);
    return c;
}

void chunk_free(struct chunk *c)
{
    arena_free(&c->arena);
    mem_free(c->record);
    mem_free(c->withheld);
    mem_free(c);
}

void chunk_scratch_free(struct chunk_scratch *s)
{
    wire_codec_scratch_free(s->codec);
    bytes_free(&s->plain);
}

size_t chunk_bytes(const struct chunk *c)
{
    return sizeof *c + c->n * sizeof *c->record + c->withheld_n * sizeof *c->withheld +
           c->arena.used_bytes;
}

size_t chunk_search(const struct chunk *c, int64_t offset)
{
    size_t low = 0, high = c->n;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (c->record[middle].offset < offset)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

const struct chunk_withheld *chunk_find_withheld(const struct chunk *c, int64_t from, int64_t to,
                                                 bool last)
{
    size_t low = 0, high = c->withheld_n;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (last ? c->withheld[middle].from < to : c->withheld[middle].next.offset <= from)
            low = middle + 1;
        else
            high = middle;
    }
    if (from >= to || (last ? low == 0 : low == c->withheld_n))
        return NULL;
    const struct chunk_withheld *w = &c->withheld[low - last];
    return w->from < to && w->next.offset > from ? w : NULL;
}

bool chunk_continues(const struct chunk *c, struct position at)
{
    if (at.offset < c->from.offset || at.offset >= c->next.offset)
        return false;
    size_t i = chunk_search(c, at.offset);
    return at.epoch < 0 || at.epoch == (i > 0 ? c->record[i - 1].epoch : c->from.epoch) ||
           (i < c->n && at.epoch == c->record[i].epoch);
}
