/* Offsets do not count records, because of compaction, markers and aborted transactions. So each
 * round reads, for every partition that lacks records, a window of offsets that ends where its
 * previous one began, and keeps the newest records of that window.
 *
 * The offsets before these are then divided into strata, each of which gives a short run of
 * records.
 */
#include "commands/survey/sampler.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "commands/client/records.h"
#include "os/clock.h"

#include <stdlib.h>

enum {
    ROUNDS_MAX = 32,
    WINDOW_GROWTH_MAX = 8,
    EMPTY_FETCHES_MAX = 3, /* in a row; then the rest of the window is a gap */
    PARTITION_FETCH_BYTES = 1 << 20,
    KEPT_BYTES = 40 << 20, /* beyond it, a partition keeps only its share, so at most twice this */
    PLAIN_MAX_BYTES = 64 << 20,
    TOPIC_FETCH_MAX_BYTES = 256 << 20,
    TOPIC_MAX_MS = 60000,
    SPREAD_SAMPLE_MIN = 200, /* a smaller sample has only the newest records */
    STRATA = 64,             /* so that any 2% of a topic in a row include one */
    STRATUM_FETCH_BYTES = 16 << 10,
    STRATA_MAX_MS = 15000, /* old records can be in slow storage */
};

struct kept {
    struct survey_record record; /* `header` is the allocation that has all its bytes */
    size_t size_bytes;
    struct kept *next;
};

struct part {
    struct sample_range range;
    int64_t low;          /* the offsets from here on have been read */
    int64_t from, next;   /* the window is [from, low), and has been read below `next` */
    int64_t quota, had_n; /* the records to have, and those of earlier windows */
    struct kept *had;     /* oldest first, like the window's */
    struct kept *window, *window_last;
    int64_t window_n;
    size_t size_bytes;
    int empty_fetches_n;
    bool is_closed; /* it takes no further window */
    /* The older records, which come from [from, low): */
    int64_t older_n, strata_n;
    int64_t stratum, taken_n; /* the one that is being read, and its records so far */
    double phase;             /* from 0 to 1: where the run of each stratum begins */
};

struct sampler {
    struct brokers *brokers;
    struct slice topic;
    struct part *part; /* ordered by leader */
    size_t parts_n, size_bytes, share_bytes, fetched_bytes;
    int64_t deadline_ms;
    struct wire_codec_scratch *codec;
    struct bytes plain;
    struct sample *out;
};

void sample_note_error(struct err *failure, int16_t code, int32_t partition)
{
    if (failure->code != 0)
        return;
    bool may_pass = wire_error_is_retriable(code) || code == WIRE_E_OFFSET_OUT_OF_RANGE;
    (void)err_set(failure,
                  code == WIRE_E_TOPIC_AUTHORIZATION_FAILED ? ERR_DENIED
                  : may_pass                                ? ERR_UNAVAILABLE
                                                            : ERR_CONFLICT,
                  "partition %d has the error %s", partition, wire_error_name(code));
}

/* ---- keeping records ---- */

static struct slice copy_bytes(uint8_t **to, struct slice s)
{
    if (s.p == NULL)
        return SLICE_NULL;
    struct slice copy = slice_of(memcpy(*to, s.p, s.n), s.n);
    *to += s.n;
    return copy;
}

static struct kept *copy_record(int32_t partition, const struct wire_batch *b,
                                const struct wire_record *r)
{
    struct kept *k = mem_zalloc(1, sizeof *k);
    size_t headers_bytes = (size_t)r->headers_count * sizeof(struct survey_header), n = 0;
    k->size_bytes = headers_bytes + r->bytes.n;
    struct survey_header *header = mem_alloc(k->size_bytes);
    uint8_t *to = (uint8_t *)header + headers_bytes;
    struct wire_header_iter it;
    wire_header_iter_init(&it, r);
    for (struct wire_record_header h; wire_header_next(&it, &h); n++) {
        header[n].name = copy_bytes(&to, h.key);
        header[n].value = copy_bytes(&to, h.value);
    }
    k->record = (struct survey_record){.partition = partition,
                                       .offset = wire_record_offset(b, r),
                                       .timestamp_ms = wire_record_visible_time(b, r),
                                       .is_append_time = b->attributes & WIRE_BATCH_LOG_APPEND_TIME,
                                       .header = header,
                                       .headers_n = n};
    k->record.key = copy_bytes(&to, r->key);
    k->record.value = copy_bytes(&to, r->value);
    k->size_bytes += sizeof *k + sizeof k->record;
    return k;
}

static void drop_oldest(struct sampler *s, struct part *p, struct kept **list, int64_t *n)
{
    struct kept *k = *list;
    *list = k->next;
    --*n;
    p->size_bytes -= k->size_bytes;
    s->size_bytes -= k->size_bytes;
    mem_free((void *)k->record.header);
    mem_free(k);
}

static bool is_over_budget(const struct sampler *s, const struct part *p)
{
    return s->size_bytes > KEPT_BYTES && p->size_bytes > s->share_bytes &&
           (p->window_n > 1 || s->size_bytes > 2 * (size_t)KEPT_BYTES);
}

static void keep_record(struct sampler *s, struct part *p, struct kept *k)
{
    *(p->window != NULL ? &p->window_last->next : &p->window) = k;
    p->window_last = k;
    p->window_n++;
    p->size_bytes += k->size_bytes;
    s->size_bytes += k->size_bytes;
    if (p->had_n + p->window_n > p->quota)
        drop_oldest(s, p, &p->window, &p->window_n);
    while (p->window_n > 0 && is_over_budget(s, p)) {
        drop_oldest(s, p, &p->window, &p->window_n);
        p->is_closed = s->out->is_cut_short = true;
    }
}

/* ---- reading a window ---- */

static void close_part(struct part *p)
{
    p->is_closed = true;
    p->next = p->low;
}

/* Of the stratum's first record: its number among the older ones. */
static int64_t first_of_stratum(const struct part *p, int64_t stratum)
{
    return p->older_n * stratum / p->strata_n;
}

static int64_t start_of_stratum(const struct part *p, int64_t stratum)
{
    int64_t size = p->low - p->from, first = first_of_stratum(p, stratum);
    return p->from + size / p->older_n * first + size % p->older_n * first / p->older_n;
}

static int64_t quota_of_stratum(const struct part *p)
{
    return first_of_stratum(p, p->stratum + 1) - first_of_stratum(p, p->stratum);
}

/* Skips to the run of a stratum, or to the end after the last one. */
static void enter_stratum(struct part *p, int64_t stratum)
{
    int64_t start = start_of_stratum(p, stratum);
    p->stratum = stratum;
    p->taken_n = 0;
    if (stratum < p->strata_n) {
        int64_t spare = start_of_stratum(p, stratum + 1) - start - quota_of_stratum(p);
        start += (int64_t)((double)spare * p->phase);
    }
    p->next = max_i64(p->next, start);
}

static void take_record(struct sampler *s, struct part *p, const struct wire_batch *b,
                        const struct wire_record *r)
{
    int64_t offset = wire_record_offset(b, r);
    if (offset < p->next || offset >= p->low)
        return;
    while (p->strata_n > 0 && offset >= start_of_stratum(p, p->stratum + 1))
        enter_stratum(p, p->stratum + 1);
    if (offset < p->next)
        return;
    keep_record(s, p, copy_record(p->range.partition, b, r));
    if (p->strata_n > 0 && ++p->taken_n == quota_of_stratum(p))
        enter_stratum(p, p->stratum + 1);
}

static int take_batch(struct sampler *s, struct part *p, const struct wire_batch *b,
                      struct err *err)
{
    struct wire_record_iter records;
    struct wire_record r;
    int rc = wire_batch_check(b, err);
    if (rc == 0)
        rc = wire_record_iter_open(&records, b, PLAIN_MAX_BYTES, s->codec, &s->plain, err);
    if (rc != 0)
        return rc;
    while ((rc = wire_record_next(&records, &r, err)) == 1)
        take_record(s, p, b, &r);
    return rc;
}

/* Kafka ends a response with a part of a batch. A batch that cannot be read is skipped. */
static void take_batches(struct sampler *s, struct part *p,
                         const struct wire_fetch_response_partition *got)
{
    struct records_aborted aborted = {0};
    struct err err;
    records_aborted_take(&aborted, got);
    for (struct slice rest = got->records; p->next < p->low && rest.n > WIRE_BATCH_PREFIX_BYTES;) {
        size_t size_bytes = WIRE_BATCH_PREFIX_BYTES + (size_t)be32_get(rest.p + 8);
        struct wire_batch b;
        if (size_bytes > rest.n)
            break;
        int rc = wire_batch_parse(rest, &b, &err);
        int64_t last = rc == 0 ? wire_batch_last_offset(&b) : (int64_t)be64_get(rest.p);
        if (rc == 0 && !records_are_void(&aborted, &b) && last >= p->next && b.base_offset < p->low)
            rc = take_batch(s, p, &b, &err);
        if (rc != 0 && s->out->failure.code == 0)
            (void)err_set(&s->out->failure, ERR_CORRUPT,
                          "the batch at offset %lld of partition %d cannot be read (%s)",
                          (long long)be64_get(rest.p), p->range.partition, err.msg);
        p->next = max_i64(p->next, min_i64(last, p->low - 1) + 1);
        rest = slice_from(rest, size_bytes);
    }
    records_aborted_free(&aborted);
    if (p->is_closed) /* it has room for no more than it has, so skip to the newest records */
        p->next = max_i64(p->next, p->low - max_i64(p->window_n, 1));
}

static void take_partition(struct sampler *s, struct part *p,
                           const struct wire_fetch_response_partition *got)
{
    if (got->error_code == WIRE_E_OFFSET_OUT_OF_RANGE && got->log_start_offset > p->next) {
        p->next = p->range.start = min_i64(got->log_start_offset, p->low);
    } else if (got->error_code != 0) {
        sample_note_error(&s->out->failure, got->error_code, p->range.partition);
        close_part(p);
    } else {
        take_batches(s, p, got);
    }
}

/* A compacted log can end with a gap, but a partition that has returned nothing at all fails. */
static void note_empty_fetch(struct sampler *s, struct part *p)
{
    if (++p->empty_fetches_n < EMPTY_FETCHES_MAX)
        return;
    if (p->next == p->range.start && p->had_n == 0 && s->out->failure.code == 0)
        (void)err_set(&s->out->failure, ERR_CONFLICT, "the records of partition %d do not arrive",
                      p->range.partition);
    p->next = p->low;
}

static void fetch_parts(struct sampler *s, struct part **part, size_t n)
{
    struct records_wanted wanted[RECORDS_WANTED_MAX];
    struct kafka *k = &s->brokers->k;
    int32_t leader = part[0]->range.leader;
    struct err err;
    bool has_advanced = false;
    for (size_t i = 0; i < n; i++)
        wanted[i] = (struct records_wanted){
            .topic = s->topic,
            .partition = part[i]->range.partition,
            .max_bytes = part[i]->strata_n > 0 ? STRATUM_FETCH_BYTES : PARTITION_FETCH_BYTES,
            .offset = part[i]->next};
    int rc = records_fetch_many(k, leader, true, wanted, n, &err);
    if (brokers_account(s->brokers, leader, WIRE_FETCH, rc, &err) != 0) {
        s->out->failure = s->out->failure.code != 0 ? s->out->failure : err;
        s->out->timed_out |= k->timed_out;
        for (size_t i = 0; i < s->parts_n; i++)
            if (s->part[i].range.leader == leader)
                close_part(&s->part[i]);
        return;
    }
    s->fetched_bytes += k->frame.n;
    for (size_t i = 0; i < n; i++) {
        take_partition(s, part[i], wanted[i].got);
        has_advanced |= part[i]->next != wanted[i].offset;
    }
    for (size_t i = 0; i < n && k->throttle_ms <= 0; i++) {
        if (has_advanced)
            part[i]->empty_fetches_n = 0;
        else
            note_empty_fetch(s, part[i]);
    }
    if (k->throttle_ms > 0) /* KIP-219 */
        clock_pause_ms(min_i64(k->throttle_ms, TOPIC_MAX_MS));
}

/* Returns false if a limit has ended the topic's sampling. */
static bool read_windows(struct sampler *s)
{
    for (size_t first = 0; first < s->parts_n;) {
        struct part *part[RECORDS_WANTED_MAX] = {&s->part[first]};
        size_t n = 1;
        if (s->part[first].next >= s->part[first].low) {
            first++;
            continue;
        }
        if (s->fetched_bytes > TOPIC_FETCH_MAX_BYTES || clock_monotonic_ms() > s->deadline_ms)
            return false;
        for (struct part *p = part[0] + 1; p < s->part + s->parts_n && n < RECORDS_WANTED_MAX &&
                                           p->range.leader == s->part[first].range.leader;
             p++)
            if (p->next < p->low)
                part[n++] = p;
        fetch_parts(s, part, n);
    }
    return true;
}

/* ---- rounds ---- */

/* The most records that the partition can contribute. It never grows, so no quota falls to less
 * than a partition has. */
static int64_t capacity_of(const struct part *p)
{
    return p->had_n + (p->is_closed ? 0 : min_i64(max_i64(p->low - p->range.start, 0), INT32_MAX));
}

static int64_t sum_at_level(const struct sampler *s, int64_t level)
{
    int64_t sum = 0;
    for (size_t i = 0; i < s->parts_n; i++)
        sum += max_i64(min_i64(capacity_of(&s->part[i]), level), s->part[i].had_n);
    return sum;
}

/* Gives all partitions the same quota, as far as they can fill it. */
static void set_quotas(struct sampler *s, int64_t wanted_n)
{
    int64_t level = 0;
    for (int64_t most = wanted_n; level < most;) {
        int64_t middle = (level + most + 1) / 2;
        if (sum_at_level(s, middle) <= wanted_n)
            level = middle;
        else
            most = middle - 1;
    }
    int64_t left = wanted_n - sum_at_level(s, level), active_n = 0;
    ASSERT(left >= 0);
    for (struct part *p = s->part; p < s->part + s->parts_n; p++) {
        p->quota = max_i64(min_i64(capacity_of(p), level), p->had_n);
        bool takes_one = left > 0 && p->quota == level && capacity_of(p) > level;
        p->quota += takes_one;
        left -= takes_one;
        active_n += p->quota > 0;
    }
    s->share_bytes = KEPT_BYTES / (size_t)max_i64(active_n, 1);
}

/* The first window assumes no gaps. Later ones assume half the density that has been seen. */
static bool open_window(struct part *p)
{
    int64_t lacks_n = p->quota - p->had_n, seen = p->range.end - p->low;
    p->from = p->next = p->low;
    p->empty_fetches_n = 0;
    if (lacks_n == 0)
        return false;
    double guess = (double)seen * WINDOW_GROWTH_MAX;
    if (p->had_n * WINDOW_GROWTH_MAX > 2 * lacks_n)
        guess = (double)seen * 2 * (double)lacks_n / (double)p->had_n;
    int64_t size = p->low - p->range.start;
    size = guess < (double)size ? min_i64(max_i64((int64_t)guess, lacks_n), size) : size;
    p->from = p->next = p->low - size;
    return true;
}

/* After a window that was cut to the quota, the next one ends at the oldest record that was kept.
 */
static void end_window(struct part *p)
{
    p->low = p->from;
    if (p->window == NULL)
        return;
    if (p->had_n + p->window_n == p->quota)
        p->low = p->window->record.offset;
    p->window_last->next = p->had;
    p->had = p->window;
    p->had_n += p->window_n;
    p->window = NULL;
    p->window_n = 0;
}

static void read_newest(struct sampler *s, int64_t wanted_n)
{
    bool continues = true;
    for (int round = 1; continues; round++) {
        bool has_window = false;
        set_quotas(s, wanted_n);
        for (size_t i = 0; i < s->parts_n; i++)
            has_window |= open_window(&s->part[i]);
        continues = has_window && round <= ROUNDS_MAX && read_windows(s);
        s->out->is_cut_short |= has_window && !continues;
        for (size_t i = 0; i < s->parts_n; i++)
            end_window(&s->part[i]);
    }
}

static int64_t unread_offsets(const struct sampler *s)
{
    int64_t n = 0;
    for (const struct part *p = s->part; p < s->part + s->parts_n; p++)
        n += p->is_closed ? 0 : min_i64(max_i64(p->low - p->range.start, 0), INT64_MAX - n);
    return n;
}

/* Each partition gives its share of the unread offsets. Their phases differ, so that together they
 * cover as many times as one partition would. */
static void read_older(struct sampler *s, int64_t wanted_n)
{
    int64_t offsets_n = unread_offsets(s), had_n = 0, left_n = offsets_n;
    for (size_t i = 0; i < s->parts_n; i++)
        had_n += s->part[i].had_n;
    int64_t lacks_n = min_i64(wanted_n - had_n, offsets_n);
    double room_n = (double)had_n * ((double)KEPT_BYTES / (double)(s->size_bytes + 1) - 1);
    if (had_n > 0 && room_n < (double)lacks_n) {
        lacks_n = max_i64((int64_t)room_n, 0);
        s->out->is_cut_short = true;
    }
    for (struct part *p = s->part; p < s->part + s->parts_n && lacks_n > 0 && left_n > 0; p++) {
        int64_t size = p->is_closed ? 0 : min_i64(max_i64(p->low - p->range.start, 0), left_n);
        p->older_n =
            min_i64((int64_t)((double)lacks_n * (double)size / (double)left_n + 0.5), size);
        lacks_n -= p->older_n;
        left_n -= size;
        if (p->older_n == 0)
            continue;
        p->strata_n = min_i64((int64_t)((double)size / (double)offsets_n * STRATA) + 1, p->older_n);
        p->phase = ((double)(p - s->part) + 0.5) / (double)s->parts_n;
        p->quota = p->had_n + p->older_n;
        p->from = p->next = p->range.start;
        p->empty_fetches_n = 0;
        enter_stratum(p, 0);
    }
    s->deadline_ms = min_i64(s->deadline_ms, clock_monotonic_ms() + STRATA_MAX_MS);
    s->out->is_cut_short |= !read_windows(s);
    for (size_t i = 0; i < s->parts_n; i++)
        end_window(&s->part[i]);
}

static int compare_parts(const void *a, const void *b)
{
    const struct sample_range *x = &((const struct part *)a)->range,
                              *y = &((const struct part *)b)->range;
    return x->leader != y->leader ? (x->leader > y->leader) - (x->leader < y->leader)
                                  : (x->partition > y->partition) - (x->partition < y->partition);
}

static void collect_records(struct sampler *s)
{
    size_t n = 0;
    for (size_t i = 0; i < s->parts_n; i++)
        n += (size_t)s->part[i].had_n;
    s->out->record = mem_zalloc(n + 1, sizeof *s->out->record);
    for (size_t i = 0; i < s->parts_n; i++) {
        for (struct kept *k = s->part[i].had, *next; k != NULL; k = next) {
            next = k->next;
            s->out->record[s->out->n++] = k->record;
            mem_free(k);
        }
    }
}

void sample_read(struct brokers *b, const char *topic, const struct sample_range *range,
                 size_t ranges_n, int64_t wanted_n, struct sample *out)
{
    struct sampler s = {.brokers = b,
                        .topic = slice_str(topic),
                        .part = mem_zalloc(ranges_n + 1, sizeof *s.part),
                        .parts_n = ranges_n,
                        .deadline_ms = clock_monotonic_ms() + TOPIC_MAX_MS,
                        .codec = wire_codec_scratch_new(),
                        .out = out};
    *out = (struct sample){0};
    for (size_t i = 0; i < ranges_n; i++)
        s.part[i] = (struct part){.range = range[i], .low = range[i].end};
    qsort(s.part, s.parts_n, sizeof *s.part, compare_parts);
    bool is_spread = wanted_n >= SPREAD_SAMPLE_MIN && unread_offsets(&s) > wanted_n;
    read_newest(&s, is_spread ? wanted_n / 2 : wanted_n);
    if (is_spread && !out->is_cut_short)
        read_older(&s, wanted_n);
    collect_records(&s);
    out->is_cut_short &= (int64_t)out->n < wanted_n;
    wire_codec_scratch_free(s.codec);
    bytes_free(&s.plain);
    mem_free(s.part);
}

void sample_free(struct sample *s)
{
    for (size_t i = 0; i < s->n; i++)
        mem_free((void *)s->record[i].header);
    mem_free(s->record);
}
