/* Scans and feeds against simulated partition logs. */
#include "base/mem.h"
#include "events/read/limits.h"
#include "events/read/scan.h"
#include "wire/error.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

enum { PARTITIONS = 3, BATCHES_MAX = 400, OFFSETS_MAX = 4000 };

struct log {
    struct history_change change; /* epoch 0: the catalogue has none */
    struct bytes batch[BATCHES_MAX];
    size_t n;
    int64_t start, end;
    bool committed[OFFSETS_MAX];
    struct wire_fetch_response_aborted_transaction aborted[BATCHES_MAX];
    int32_t aborted_n;
    int32_t epoch;
    int64_t epoch_start, generation;
    bool down;
    bool downloads; /* its records are in the tier, and have not arrived */
};

struct world {
    struct log log[PARTITIONS];
    struct feeds feeds;
    struct feed feed[PARTITIONS];
    size_t cache_bytes, fetch_batches, fetches;
    int64_t now_ms, response_ms;
    uint64_t random;
};

static uint64_t pick(struct world *w, uint64_t below)
{
    w->random = w->random * 6364136223846793005U + 1442695040888963407U;
    return (w->random >> 33) % below;
}

static struct world *world_new(uint64_t seed)
{
    struct world *w = MEM_NEW(struct world);
    *w = (struct world){.cache_bytes = FEED_CACHE_BYTES, .fetch_batches = 5, .random = seed};
    feeds_init(&w->feeds);
    for (int32_t p = 0; p < PARTITIONS; p++)
        feed_init(&w->feed[p], &w->feeds, p, NULL);
    return w;
}

static void world_free(struct world *w)
{
    for (int32_t p = 0; p < PARTITIONS; p++) {
        feed_close(&w->feed[p]);
        for (size_t i = 0; i < BATCHES_MAX; i++)
            bytes_free(&w->log[p].batch[i]);
    }
    feeds_free(&w->feeds);
    mem_free(w);
}

/* Each bit of `holes` leaves out one record, as compaction does. */
static void append(struct world *w, struct log *l, int n, int16_t attributes, uint64_t holes)
{
    struct wire_batch_builder b;
    struct bytes *out = &l->batch[l->n++];
    wire_batch_builder_init(&b, attributes & WIRE_BATCH_CONTROL ? 0 : (int)pick(w, WIRE_CODECS_N));
    b.attributes = attributes;
    b.producer_id = 7;
    for (int i = 0; i < n; i++) {
        bool present = (holes >> i & 1) == 0;
        l->committed[l->end + i] = present && attributes == 0;
        if (present)
            wire_batch_builder_add(&b, ++w->now_ms, SLICE_NULL, SLICE_LIT("value"), NULL, 0);
        else
            wire_batch_builder_skip(&b);
    }
    bytes_clear(out);
    assert_int_equal(wire_batch_builder_finish(&b, out, NULL), 0);
    wire_batch_builder_free(&b);
    wire_batch_set_base_offset(out->p, l->end);
    wire_batch_set_leader_epoch(out->p, l->epoch);
    l->end += n;
}

static void fill(struct world *w, int batches)
{
    for (int i = 0; i < batches; i++) {
        struct log *l = &w->log[pick(w, PARTITIONS)];
        if (pick(w, 5) > 0) {
            append(w, l, 1 + (int)pick(w, 9), 0, pick(w, 512) & pick(w, 512) & ~UINT64_C(1));
            continue;
        }
        l->aborted[l->aborted_n++] = (struct wire_fetch_response_aborted_transaction){7, l->end};
        append(w, l, 3, WIRE_BATCH_TRANSACTIONAL, 0);
        append(w, l, 1, WIRE_BATCH_TRANSACTIONAL | WIRE_BATCH_CONTROL, 0);
    }
}

static void respond(struct world *w, struct feed_demand *d)
{
    struct log *l = &w->log[d->feed->partition];
    struct wire_fetch_response_partition got = wire_fetch_response_partition_default;
    struct bytes records = {0};
    struct wire_batch b;
    got.partition_index = d->feed->partition;
    got.log_start_offset = l->start;
    got.last_stable_offset = l->end;
    got.log_generation = l->generation;
    got.aborted_transactions = l->aborted;
    got.aborted_transactions_n = l->aborted_n;
    while (got.aborted_transactions_n > 0 &&
           got.aborted_transactions->first_offset + 3 < d->at.offset) {
        got.aborted_transactions++;
        got.aborted_transactions_n--;
    }
    if (l->down)
        got.error_code = WIRE_E_NOT_LEADER_OR_FOLLOWER;
    else if (d->at.epoch >= 0 && d->at.epoch < l->epoch && d->at.offset > l->epoch_start)
        got.diverging_epoch.end_offset = l->epoch_start;
    else if (d->at.offset < l->start || d->at.offset > l->end)
        got.error_code = WIRE_E_OFFSET_OUT_OF_RANGE;
    for (size_t i = 0, taken = 0; i < l->n && taken < w->fetch_batches && !got.error_code; i++) {
        assert_int_equal(wire_batch_parse(bytes_slice(&l->batch[i]), &b, NULL), 0);
        if (wire_batch_last_offset(&b) >= d->at.offset && ++taken)
            bytes_add_slice(&records, b.bytes);
    }
    got.records = l->downloads ? SLICE_NULL : bytes_slice(&records);
    if (l->change.leader_epoch > 0) {
        d->history = (struct partition_history){.change = &l->change, .n = 1};
        d->leader_epoch = l->epoch;
    }
    (void)feed_demand_done(d, &got, 100 + pick(w, 1000), w->response_ms);
    bytes_free(&records);
    w->fetches++;
}

static void serve(struct world *w)
{
    struct feed_demand *sent[100];
    size_t n = 0;
    feeds_evict(&w->feeds, w->cache_bytes, 0);
    while (!TAILQ_EMPTY(&w->feeds.unsent))
        feed_demand_send(sent[n++] = TAILQ_FIRST(&w->feeds.unsent));
    for (size_t i = 0; i < n; i++)
        respond(w, sent[i]);
}

static void on_wake(struct scan *s)
{
    (void)s;
}

static void open_at(struct world *w, struct scan *s, struct cursor cursor)
{
    *s = (struct scan){.cursor = cursor, .follows = true, .wake = on_wake};
    scan_init(s, &w->feeds);
    for (int32_t p = 0; p < PARTITIONS; p++)
        scan_add(s, 0, &w->feed[p]);
}

static void open_scan(struct world *w, struct scan *s, bool backward)
{
    struct cursor c = {.backward = backward};
    struct cursor_topic *t = cursor_add(&c, SLICE_LIT("t"), (uint8_t[16]){1});
    cursor_grow(t, PARTITIONS, POSITION_START);
    for (int32_t p = 0; p < PARTITIONS && backward; p++)
        t->position[p].offset = w->log[p].end;
    open_at(w, s, c);
}

/* Continues from the cursor's text, as a client does at another node. */
static void reopen(struct world *w, struct scan *s)
{
    struct bytes text = {0}, scratch = {0};
    struct cursor c;
    cursor_write(&s->cursor, &scratch, &text);
    scan_free(s);
    assert_int_equal(cursor_read(bytes_slice(&text), &c, NULL), 0);
    open_at(w, s, c);
    bytes_free(&text);
    bytes_free(&scratch);
}

static enum scan_step next(struct world *w, struct scan *s, struct scan_result *out)
{
    enum scan_step step;
    for (int i = 0; (step = scan_next(s, out)) == SCAN_PENDING; i++) {
        assert_true(i < 1000);
        serve(w);
    }
    return step;
}

static void read_all_once(uint64_t seed, bool backward)
{
    struct world *w = world_new(seed);
    struct scan s;
    struct scan_result r;
    int64_t last_ms = backward ? INT64_MAX : 0;
    fill(w, 200);
    w->log[1].start = (int64_t)pick(w, 30);
    w->cache_bytes = seed % 2 ? 0 : FEED_CACHE_BYTES;
    w->fetch_batches = 1 + pick(w, 40);
    w->feed[1].tiered_end = (int64_t)pick(w, 300);
    open_scan(w, &s, backward);
    while (next(w, &s, &r) == SCAN_RECORD) {
        struct log *l = &w->log[r.partition];
        assert_true(l->committed[r.record->offset] && r.record->offset >= l->start);
        assert_true(backward ? r.record->time_ms < last_ms : r.record->time_ms > last_ms);
        l->committed[r.record->offset] = false;
        last_ms = r.record->time_ms;
        if (pick(w, 20) == 0)
            reopen(w, &s);
    }
    assert_false(scan_has_more(&s));
    for (int32_t p = 0; p < PARTITIONS; p++) {
        for (int64_t offset = w->log[p].start; offset < w->log[p].end; offset++)
            assert_false(w->log[p].committed[offset]);
        assert_true(backward || s.cursor.topic[0].position[p].offset == w->log[p].end);
    }
    scan_free(&s);
    world_free(w);
}

static void test_caches_share_their_limit(void **state)
{
    struct world *w = world_new(1);
    struct scan s;
    struct scan_result r;
    (void)state;
    fill(w, 20);
    open_scan(w, &s, false);
    assert_int_equal(next(w, &s, &r), SCAN_RECORD);
    size_t cached_bytes = w->feeds.cache_bytes;
    w->feeds.others_bytes = FEED_CACHE_BYTES; /* older chunks, which go first */
    feeds_evict(&w->feeds, FEED_CACHE_BYTES, 0);
    assert_true(cached_bytes > 0 && w->feeds.cache_bytes == cached_bytes);
    w->feeds.clock_bytes += FEED_CACHE_BYTES; /* newer ones */
    feeds_evict(&w->feeds, FEED_CACHE_BYTES, 0);
    assert_int_equal(w->feeds.cache_bytes, 0);
    scan_free(&s);
    world_free(w);
}

static void test_each_committed_record_once_in_order(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 12; seed++) {
        read_all_once(seed, false);
        read_all_once(seed, true);
    }
}

/* Offsets 2, 3, 5, 7, 10 and 11 of the first partition have no record. */
static void read_skipped_once(uint64_t seed, bool backward)
{
    struct world *w = world_new(seed);
    struct scan s;
    struct scan_result r;
    char seen[] = "............";
    append(w, &w->log[0], 8, 0, 0xac);
    append(w, &w->log[0], 4, 0, 0xc);
    w->fetch_batches = 1 + seed % 2;
    w->feed[0].skips = SLICE_LIT("1:1:5-5\n0:1:7-8, 11-11 and 2 more ranges\n0:2:2-3\n0:3:3-3\n");
    open_scan(w, &s, backward);
    for (enum scan_step step; (step = next(w, &s, &r)) != SCAN_END; reopen(w, &s)) {
        assert_true(step == SCAN_RECORD || r.reason == GAP_SKIPPED);
        int64_t from = step == SCAN_GAP ? r.from : r.record->offset;
        for (int64_t i = from; i < (step == SCAN_GAP ? r.to : from + 1); i++) {
            assert_int_equal(seen[i], '.');
            seen[i] = step == SCAN_GAP ? 'g' : 'r';
        }
    }
    assert_string_equal(seen, "rrggr.rgrr.g");
    scan_free(&s);
    world_free(w);
}

static void test_skipped_records_are_a_gap(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 4; seed++) {
        read_skipped_once(seed, false);
        read_skipped_once(seed, true);
    }
}

static void test_readers_at_the_tail_share_a_fetch(void **state)
{
    (void)state;
    struct world *w = world_new(1);
    struct scan s[20];
    struct scan_result r;
    const struct chunk_record *first = NULL;
    for (size_t i = 0; i < 20; i++) {
        open_scan(w, &s[i], false);
        assert_int_equal(next(w, &s[i], &r), SCAN_END);
    }
    append(w, &w->log[2], 1, 0, 0);
    w->fetches = 0;
    serve(w);
    assert_int_equal(w->fetches, PARTITIONS);
    for (size_t i = 0; i < 20; i++) {
        assert_int_equal(scan_next(&s[i], &r), SCAN_RECORD);
        first = first ? first : r.record;
        assert_ptr_equal(r.record, first);
        assert_int_equal(scan_next(&s[i], &r), SCAN_END);
        scan_free(&s[i]);
    }
    world_free(w);
}

static void expect_gap(struct world *w, struct scan *s, enum gap_reason why, int64_t from,
                       int64_t to)
{
    struct scan_result r;
    assert_int_equal(next(w, s, &r), SCAN_GAP);
    assert_int_equal(r.reason, why);
    assert_int_equal(r.from, from);
    assert_int_equal(r.to, to);
}

static void expect_record(struct world *w, struct scan *s, int64_t offset)
{
    struct scan_result r;
    assert_int_equal(next(w, s, &r), SCAN_RECORD);
    assert_int_equal(r.record->offset, offset);
}

static void test_gaps_are_reported(void **state)
{
    (void)state;
    struct world *w = world_new(1);
    struct log *l = &w->log[0];
    struct scan s, other;
    for (int i = 0; i < 6; i++)
        append(w, l, 1, 0, 0);
    open_scan(w, &s, false);
    expect_record(w, &s, 0);
    l->start = 3; /* although the records are cached */
    reopen(w, &s);
    expect_gap(w, &s, GAP_DELETED, 1, 3);
    for (int64_t offset = 3; offset < 6; offset++)
        expect_record(w, &s, offset);
    /* A new leader lacks two records and reuses their offsets. Another reader caches those. */
    l->n = 4;
    l->end = l->epoch_start = 4;
    l->epoch = 1;
    append(w, l, 4, 0, 0);
    feed_clear(&w->feed[0]);
    reopen(w, &s);
    open_scan(w, &other, false);
    expect_record(w, &other, 3);
    expect_gap(w, &s, GAP_TRUNCATED, 6, 4);
    expect_record(w, &s, 4);
    scan_free(&other);
    s.cursor.topic[0].position[0] = (struct position){POSITION_MAX, -1};
    reopen(w, &s);
    expect_gap(w, &s, GAP_TRUNCATED, POSITION_MAX, 8);
    append(w, l, 2, 0, 0);
    append(w, l, 1, 0, 0);
    memset(l->batch[5].p + WIRE_BATCH_HEADER_BYTES, 0xff, l->batch[5].n - WIRE_BATCH_HEADER_BYTES);
    reopen(w, &s);
    expect_gap(w, &s, GAP_UNREADABLE, 8, 10);
    expect_record(w, &s, 10);
    scan_free(&s);
    world_free(w);
}

/* A standby's leader truncates its log and refills it, and the view stays the same. */
static void test_a_cut_empties_the_cache(void **state)
{
    (void)state;
    struct world *w = world_new(1);
    struct log *l = &w->log[0];
    struct scan s;
    struct scan_result r;
    struct feed_waiter slow = {0};
    append(w, l, 1, 0, 0);
    append(w, l, 1, 0, 0);
    open_scan(w, &s, false);
    expect_record(w, &s, 0);
    feed_wait(&w->feed[0], (struct position){1, -1}, false, &slow);
    struct feed_demand *overtaken = slow.demand;
    feed_demand_send(overtaken);
    feed_leave(&slow);

    l->end = 1;
    l->n = 1;
    l->generation++;
    append(w, l, 1, 0, 0);
    reopen(w, &s);
    assert_int_equal(next(w, &s, &r), SCAN_RECORD);
    assert_int_equal(r.record->time_ms, w->now_ms);

    l->generation--; /* a response from before the cut must not bring its generation back */
    respond(w, overtaken);
    assert_int_equal(w->feed[0].generation, 1);
    scan_free(&s);
    world_free(w);
}

/* The log's epochs diverge at 2. The catalogue knows of an earlier divergence, or of a refill. */
static void test_the_catalogue_says_where_histories_diverge(void **state)
{
    (void)state;
    for (int64_t offset = 1; offset <= 4; offset++) {
        struct world *w = world_new(1);
        struct log *l = &w->log[0];
        struct scan s;
        for (int i = 0; i < 6; i++) {
            l->epoch = i >= 2;
            append(w, l, 1, 0, 0);
        }
        l->epoch_start = 2;
        l->change = (struct history_change){.leader_epoch = 1, .offset = offset};
        open_scan(w, &s, false);
        s.cursor.topic[0].position[0] = (struct position){4, 0};
        if (offset < 4)
            expect_gap(w, &s, GAP_TRUNCATED, 4, offset);
        for (int64_t next = offset; next < 6; next++)
            expect_record(w, &s, next);
        scan_free(&s);
        world_free(w);
    }
}

static void test_an_unavailable_partition_delays_no_other(void **state)
{
    (void)state;
    struct world *w = world_new(1);
    struct scan s;
    struct scan_result r;
    append(w, &w->log[0], 1, 0, 0);
    append(w, &w->log[1], 1, 0, 0);
    w->log[0].down = true;
    open_scan(w, &s, false);
    assert_int_equal(next(w, &s, &r), SCAN_RECORD);
    assert_int_equal(r.partition, 1);
    assert_int_equal(next(w, &s, &r), SCAN_END);
    assert_true(s.failed_n == 1 && scan_has_more(&s));
    w->log[0].down = false;
    serve(w);
    assert_int_equal(next(w, &s, &r), SCAN_RECORD);
    assert_true(r.partition == 0 && s.failed_n == 0);
    scan_free(&s);
    world_free(w);
}

static void test_a_download_is_awaited_and_then_reported(void **state)
{
    (void)state;
    struct world *w = world_new(1);
    struct scan s;
    struct scan_result found;
    append(w, &w->log[0], 1, 0, 0);
    append(w, &w->log[1], 1, 0, 0);
    w->log[0].downloads = true;
    w->feed[0].tiered_end = 1;
    open_scan(w, &s, false);
    for (; w->response_ms < FEED_DOWNLOAD_MS; w->response_ms += FEED_DOWNLOAD_MS / 5) {
        assert_int_equal(scan_next(&s, &found), SCAN_PENDING);
        serve(w);
        assert_true(LIST_FIRST(&w->feed[0].demands)->is_downloading);
    }
    assert_int_equal(next(w, &s, &found), SCAN_RECORD);
    assert_int_equal(found.partition, 1);
    assert_int_equal(next(w, &s, &found), SCAN_END);
    assert_true(s.failed_n == 1 && scan_has_more(&s));
    assert_true(LIST_FIRST(&w->feed[0].demands)->not_before_ms > w->response_ms);
    w->log[0].downloads = false;
    serve(w);
    assert_int_equal(next(w, &s, &found), SCAN_RECORD);
    assert_true(found.partition == 0 && found.record->offset == 0 && s.failed_n == 0);
    scan_free(&s);
    world_free(w);
}

static void test_a_deferred_position_is_held_and_survives_in_the_cursor(void **state)
{
    (void)state;
    struct world *w = world_new(1);
    struct scan s;
    struct scan_result r;
    append(w, &w->log[0], 1, 0, 0);
    append(w, &w->log[0], 1, 0, 0);
    open_scan(w, &s, false);
    s.cursor.topic[0].position[0] = (struct position){POSITION_DEFERRED, 7};
    s.cursor.topic[0].deferred_ms = 1800000000000;
    reopen(w, &s);
    scan_release(&s);
    assert_int_equal(next(w, &s, &r), SCAN_END);
    assert_true(s.failed_n == 1 && s.cursor.topic[0].position[0].epoch == 7);
    assert_int_equal(s.cursor.topic[0].deferred_ms, 1800000000000);
    s.cursor.topic[0].position[0] = (struct position){1, -1};
    scan_release(&s);
    expect_record(w, &s, 1);
    assert_int_equal(s.failed_n, 0);
    scan_free(&s);
    world_free(w);
}

static size_t cursor_length(struct world *w, int64_t base, uint64_t spread)
{
    struct cursor c = {0}, back;
    struct bytes text = {0}, scratch = {0};
    struct cursor_topic *t = cursor_add(&c, SLICE_LIT("t"), (uint8_t[16]){1});
    cursor_grow(t, 1000, 0);
    for (int32_t p = 0; p < t->n; p++)
        t->position[p] = (struct position){base + (int64_t)pick(w, spread), (int32_t)pick(w, 3)};
    cursor_write(&c, &scratch, &text);
    assert_int_equal(cursor_read(bytes_slice(&text), &back, NULL), 0);
    for (int32_t p = 0; p < t->n; p++)
        assert_true(back.topic[0].position[p].offset == t->position[p].offset &&
                    back.topic[0].position[p].epoch == t->position[p].epoch);
    assert_true(cursor_has_id(cursor_find(&back, SLICE_LIT("t")), (uint8_t[16]){1}));
    assert_false(cursor_has_id(&back.topic[0], (uint8_t[16]){2}));
    cursor_free(&back);
    size_t length = text.n;
    for (size_t cut = 0; cut < length; cut += 37)
        assert_int_equal(cursor_read(slice_of(text.p, cut), &back, NULL), ERR_INVALID);
    text.p[length / 2] = text.p[length / 2] == 'A' ? 'B' : 'A';
    assert_int_equal(cursor_read(bytes_slice(&text), &back, NULL), ERR_INVALID);
    cursor_free(&c);
    bytes_free(&text);
    bytes_free(&scratch);
    return length;
}

static void test_cursors_of_1000_partitions_fit_a_header_line(void **state)
{
    (void)state;
    struct world *w = world_new(1);
    assert_true(cursor_length(w, POSITION_MAX - 1, 1) < 800);
    assert_true(cursor_length(w, 5000000000, 1000) < 2500);
    assert_true(cursor_length(w, 0, 2000000000) < 6200);
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_caches_share_their_limit),
        cmocka_unit_test(test_each_committed_record_once_in_order),
        cmocka_unit_test(test_readers_at_the_tail_share_a_fetch),
        cmocka_unit_test(test_gaps_are_reported),
        cmocka_unit_test(test_a_cut_empties_the_cache),
        cmocka_unit_test(test_skipped_records_are_a_gap),
        cmocka_unit_test(test_the_catalogue_says_where_histories_diverge),
        cmocka_unit_test(test_an_unavailable_partition_delays_no_other),
        cmocka_unit_test(test_a_download_is_awaited_and_then_reported),
        cmocka_unit_test(test_a_deferred_position_is_held_and_survives_in_the_cursor),
        cmocka_unit_test(test_cursors_of_1000_partitions_fit_a_header_line),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
