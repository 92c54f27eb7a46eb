/* Fetches at offsets without a record (docs/internals/broker.md). The gaps are made by the
 * repeats that an idempotent producer sends to a topic with `once`. */
#include "governed.h"

#include "broker/partitions/lead.h"
#include "harness/sim_disk.h"

#define TOPIC "shop.paid"

enum { OFFSETS_MAX = 8000, EMPTY_BYTES = WIRE_BATCH_HEADER_BYTES, WAIT_MS = 400 };

struct scene {
    struct shop shop;
    struct client_producer producer;
    bool has_record[OFFSETS_MAX];
    int64_t end;
};

static struct scene *scene_open(uint64_t seed, uint64_t segment_bytes)
{
    struct scene *s = MEM_NEW(struct scene);
    s->shop = shop_open(
        &(struct world_options){.seed = seed, .segment_bytes = segment_bytes, .unchecked = true});
    shop_apply(&s->shop,
               ",{\"kind\":\"Topic\",\"name\":\"" TOPIC "\",\"team\":\"orders\",\"value\":"
               "{\"format\":\"bytes\"},\"partitions\":2,\"once\":{\"header\":\"id\"}}");
    s->producer = client_init_producer(s->shop.w, s->shop.conn);
    s->producer.codec = (int)(seed % WIRE_CODECS_N);
    return s;
}

static void scene_close(struct scene *s)
{
    world_free(s->shop.w);
    mem_free(s);
}

/* Batches are separated by spaces. An x is a new record, and a dot repeats the first record. */
static void append(struct scene *s, const char *batches)
{
    while (*batches) {
        struct client_record record[8] = {0};
        struct wire_record_header header[8];
        int64_t id[8];
        size_t n = strcspn(batches, " ");
        for (size_t i = 0; i < n; i++, s->end++) {
            s->has_record[s->end] = batches[i] == 'x';
            id[i] = batches[i] == 'x' ? s->end : 0;
            header[i] = (struct wire_record_header){SLICE_LIT("id"), slice_of(&id[i], sizeof *id)};
            record[i] = (struct client_record){
                .value = SLICE_LIT("value"), .header = &header[i], .headers_n = 1};
        }
        assert_int_equal(
            client_produce(s->shop.w, s->shop.conn, TOPIC, 0, &s->producer, record, n).error, 0);
        batches += n + (batches[n] == ' ');
    }
}

/* Afterwards no range is verified, and no gap is known. */
static void restart(struct scene *s)
{
    world_crash(s->shop.w);
    world_start(s->shop.w, NULL);
    s->shop.conn = world_connect(s->shop.w);
    world_run_ms(s->shop.w, 10000);
}

/* Lets a fetch verify ranges at once, as if the whole log were in the page cache. */
static void fill_page_cache(struct scene *s)
{
    struct disk *d = sim_disk_disk(world_disk(s->shop.w));
    d->read_cached = d->read;
}

struct seen {
    int16_t error;
    int64_t took_ms;
    size_t bytes, batches, empty_batches, most_empty_in_a_row;
    int64_t first_record; /* at or behind the offset; -1: none */
    int64_t next;         /* behind the last batch */
};

static void see_batch(const struct scene *s, const struct wire_batch *b, int64_t offset,
                      struct seen *seen)
{
    struct bytes scratch = {0};
    struct slice records;
    struct wire_record_iter it;
    struct wire_record r;
    assert_int_equal(wire_batch_check(b, NULL), 0);
    assert_true(b->partition_leader_epoch >= 0);
    assert_int_equal(wire_batch_records(b, 1 << 20, NULL, &scratch, &records, NULL), 0);
    wire_record_iter_init(&it, records, b, false);
    while (wire_record_next(&it, &r, NULL) == 1) {
        int64_t at = wire_record_offset(b, &r);
        if (at < offset)
            continue;
        for (; seen->next < at; seen->next++)
            assert_false(s->has_record[seen->next]);
        assert_true(seen->next++ == at && s->has_record[at]);
        seen->first_record = seen->first_record < 0 ? at : seen->first_record;
    }
    for (; seen->next <= wire_batch_last_offset(b); seen->next++)
        assert_false(s->has_record[seen->next]);
    bytes_free(&scratch);
}

/* Whatever a response holds, it passes no record. */
static struct seen see(const struct scene *s, const struct wire_fetch_response_partition *p,
                       int64_t offset)
{
    struct seen seen = {
        .error = p->error_code, .bytes = p->records.n, .first_record = -1, .next = offset};
    struct wire_batch b;
    size_t in_a_row = 0;
    for (struct slice left = p->records; left.n > 0; seen.batches++) {
        assert_int_equal(wire_batch_parse(left, &b, NULL), 0);
        see_batch(s, &b, offset, &seen);
        in_a_row = b.records_count ? 0 : in_a_row + 1;
        seen.empty_batches += b.records_count == 0;
        if (in_a_row > seen.most_empty_in_a_row)
            seen.most_empty_in_a_row = in_a_row;
        left = slice_of(left.p + b.bytes.n, left.n - b.bytes.n);
    }
    return seen;
}

static struct seen fetch_by(struct scene *s, uint64_t conn, int64_t offset, int32_t max_bytes)
{
    struct client_fetch f = {.offset = offset,
                             .max_wait_ms = WAIT_MS,
                             .partition_max_bytes = max_bytes,
                             .leader_epoch = -1};
    int64_t before_ms = world_now_ms(s->shop.w);
    struct seen seen =
        see(s, client_fetch(s->shop.w, conn, TOPIC, 0, &f)->responses->partitions, offset);
    seen.took_ms = world_now_ms(s->shop.w) - before_ms;
    world_forget(s->shop.w);
    return seen;
}

static struct seen fetch(struct scene *s, int64_t offset, int32_t max_bytes)
{
    return fetch_by(s, s->shop.conn, offset, max_bytes);
}

static void check_offset(struct scene *s, int64_t offset, int32_t max_bytes)
{
    int64_t ahead = offset;
    while (ahead < s->end && !s->has_record[ahead])
        ahead++;
    struct seen seen = fetch(s, offset, max_bytes);
    assert_int_equal(seen.error, 0);
    assert_int_equal(seen.first_record, ahead < s->end ? ahead : -1);
    assert_true(seen.most_empty_in_a_row <= 1);
    assert_true(seen.bytes <= (size_t)max_bytes || seen.batches == 1);
    assert_true(ahead < s->end ? seen.took_ms < WAIT_MS : seen.next == s->end);
}

static void test_every_offset_brings_the_next_record(void **state)
{
    (void)state;
    static const char *const pieces[] = {"x",    "xx", "x..", ".x",
                                         "x.x.", ".",  "...", ". . . . . . . . ."};
    static const int32_t sizes[] = {1, 300, 1 << 20};
    for (uint64_t run = 0; run < 14; run++) {
        uint64_t seed = run % 10 + 1;
        struct scene *s = scene_open(seed, seed % 2 ? 512 : 0);
        if (run >= 10)
            fill_page_cache(s);
        append(s, "xx"); /* a repeat of the last record would take no offset */
        for (int i = 0; i < 30; i++)
            append(s, pieces[world_random(s->shop.w, sizeof pieces / sizeof *pieces)]);
        for (int round = 0; round < 6; round++) {
            if (round >= 3)
                restart(s);
            for (int64_t i = 0; i < s->end; i++)
                check_offset(s, round % 2 ? i : s->end - 1 - i, sizes[round % 3]);
        }
        scene_close(s);
    }
}

static void send_fetch(struct scene *s, uint64_t conn, int64_t offset, int32_t min_bytes)
{
    struct wire_fetch_request req = wire_fetch_request_default;
    struct wire_fetch_request_topic t = wire_fetch_request_topic_default;
    struct wire_fetch_request_partition p[2];
    for (int i = 0; i < 2; i++) {
        p[i] = wire_fetch_request_partition_default;
        p[i].partition = i;
        p[i].fetch_offset = i == 0 ? offset : 0;
        p[i].partition_max_bytes = 1 << 20;
    }
    t.topic = SLICE_LIT(TOPIC);
    t.partitions = p;
    t.partitions_n = 2;
    req.max_wait_ms = WAIT_MS;
    req.min_bytes = min_bytes;
    req.topics = &t;
    req.topics_n = 1;
    world_send(s->shop.w, conn, WIRE_FETCH, 11, &req);
}

static struct seen receive(struct scene *s, uint64_t conn, int64_t offset)
{
    const struct wire_fetch_response *r = world_receive(s->shop.w, conn);
    return see(s, r->responses->partitions, offset);
}

static void test_a_gap_at_the_end_is_no_reason_to_respond(void **state)
{
    (void)state;
    struct scene *s = scene_open(1, 0);
    append(s, "x . .. .");
    for (int cold = 0; cold < 2; cold++) {
        struct seen seen = fetch(s, 1, 1 << 20);
        assert_true(seen.took_ms > WAIT_MS && seen.took_ms < 2 * WAIT_MS);
        assert_true(seen.batches == 1 && seen.next == s->end);
        assert_true(fetch(s, 0, 1 << 20).next == s->end); /* with a record, at once */
        restart(s);
    }
    /* More repeats do not end the wait, and a record does. */
    uint64_t reader = world_connect(s->shop.w);
    send_fetch(s, reader, 1, 1);
    append(s, ". .");
    world_run_ms(s->shop.w, WAIT_MS / 4);
    assert_int_equal(world_answers_waiting(s->shop.w, reader), 0);
    append(s, "x");
    world_run_ms(s->shop.w, WAIT_MS / 4);
    assert_int_equal(world_answers_waiting(s->shop.w, reader), 1);
    struct seen seen = receive(s, reader, 1);
    assert_true(seen.batches == 1 && seen.first_record == s->end - 1);
    scene_close(s);
}

/* A standby's leader truncates within its epoch, and the offsets can then get records. */
static void test_a_truncated_gap_is_not_passed(void **state)
{
    (void)state;
    struct scene *s = scene_open(1, 0);
    append(s, "x . . .");
    uint64_t reader = world_connect(s->shop.w);
    send_fetch(s, reader, 1, 1);
    world_run_ms(s->shop.w, WAIT_MS / 4);
    struct broker *b = world_broker(s->shop.w);
    struct partition *p = topic_by_name(b, SLICE_LIT(TOPIC))->partition[0];
    lead_end(p);
    assert_int_equal(plog_truncate(b->store, p->log, 2, NULL), 0);
    p->high_watermark = s->end = 2;
    lead_begin(b, p);
    append(s, "x");
    assert_int_equal(receive(s, reader, 1).first_record, 2);
    scene_close(s);
}

/* A consumer that always finds records in other partitions reaches the end, too. */
static void test_the_filler_goes_with_other_records(void **state)
{
    (void)state;
    struct scene *s = scene_open(1, 0);
    struct client_producer none = CLIENT_PRODUCER_NONE;
    struct wire_record_header id = {SLICE_LIT("id"), SLICE_LIT("other")};
    struct client_record other = {.value = SLICE_LIT("value"), .header = &id, .headers_n = 1};
    append(s, "x . .");
    assert_int_equal(client_produce(s->shop.w, s->shop.conn, TOPIC, 1, &none, &other, 1).error, 0);
    int64_t before_ms = world_now_ms(s->shop.w);
    send_fetch(s, s->shop.conn, 1, 1);
    assert_int_equal(receive(s, s->shop.conn, 1).next, s->end);
    assert_true(world_now_ms(s->shop.w) - before_ms < WAIT_MS);
    scene_close(s);
}

/* kafkajs passes such offsets one by one, and only if it receives the batch. */
static void test_the_last_batch_is_sent_for_its_own_gap(void **state)
{
    (void)state;
    struct scene *s = scene_open(1, 0);
    append(s, "x x...");
    struct seen seen = fetch(s, 3, 1 << 20);
    assert_true(seen.batches == 1 && seen.empty_batches == 0 && seen.took_ms < WAIT_MS);
    scene_close(s);
}

static int64_t (*plain_read)(struct disk *, const char *, uint64_t, void *, size_t);
static uint64_t reads;

static int64_t counted_read(struct disk *d, const char *path, uint64_t at, void *out, size_t n)
{
    reads++;
    return plain_read(d, path, at, out, n);
}

/* How often the disk is read for a fetch. */
static uint64_t reads_at(struct scene *s, int64_t offset, int32_t max_bytes)
{
    struct disk *d = sim_disk_disk(world_disk(s->shop.w));
    plain_read = d->read;
    d->read = counted_read;
    reads = 0;
    check_offset(s, offset, max_bytes);
    d->read = plain_read;
    return reads;
}

static void test_a_long_gap_is_searched_once(void **state)
{
    (void)state;
    struct scene *s = scene_open(5, 2048);
    append(s, "x");
    for (int i = 0; i < 1500; i++)
        append(s, ".");
    append(s, "x");
    for (int cold = 0; cold < 2; cold++) {
        uint64_t first = reads_at(s, 1, 1);
        assert_true(reads_at(s, 1, 1) < first / 4);
        restart(s);
    }
    scene_close(s);
}

static void test_gaps_are_hidden_in_cached_ranges(void **state)
{
    (void)state;
    struct scene *s = scene_open(5, 2048);
    fill_page_cache(s);
    append(s, "x");
    for (int i = 0; i < 300; i++)
        append(s, ".");
    append(s, "x . . . x");
    restart(s);
    check_offset(s, 1, 1);
    world_run_ms(s->shop.w, 10000); /* the verification expires */
    assert_int_equal(fetch(s, 301, 1 << 20).empty_batches, 0);
    scene_close(s);
}

static void test_more_pieces_than_one_response_takes(void **state)
{
    (void)state;
    struct scene *s = scene_open(5, 0);
    for (int i = 0; i < 300; i++)
        append(s, "x . .");
    struct seen seen = fetch(s, 0, 1 << 20);
    assert_true(seen.next < s->end && seen.empty_batches == 0);
    assert_int_equal(fetch(s, seen.next, 1 << 20).next, s->end);
    scene_close(s);
}

/* A reader at the end costs the same reads of the disk, whether or not the log has gaps before. */
static void test_earlier_gaps_cost_nothing(void **state)
{
    (void)state;
    uint64_t calls[2];
    for (int gaps = 0; gaps < 2; gaps++) {
        struct scene *s = scene_open(5, 0);
        append(s, gaps ? "x . . x" : "x x x x");
        fetch(s, 0, 1 << 20);
        append(s, "xx x");
        calls[gaps] = reads_at(s, 4, 1 << 20);
        scene_close(s);
    }
    assert_int_equal(calls[0], 1); /* the sending itself */
    assert_int_equal(calls[1], calls[0]);
}

static void test_damage_in_a_gap_is_not_passed(void **state)
{
    (void)state;
    struct scene *s = scene_open(5, 0);
    append(s, "x . . . x");
    size_t first_bytes = fetch(s, 0, 1).bytes;
    struct plog_range range = *world_last_range(s->shop.w);
    world_run_ms(s->shop.w, 10000);
    assert_true(
        sim_disk_poke(world_disk(s->shop.w), range.path, first_bytes + EMPTY_BYTES + 30, 1));
    struct seen seen = fetch(s, 1, 1 << 20);
    assert_int_equal(seen.error, WIRE_E_KAFKA_STORAGE_ERROR);
    assert_int_equal(seen.bytes, 0);
    scene_close(s);
}

static uint64_t connect_librdkafka(struct scene *s)
{
    struct wire_api_versions_request req = wire_api_versions_request_default;
    uint64_t conn = world_connect(s->shop.w);
    req.client_software_name = SLICE_LIT("librdkafka");
    req.client_software_version = SLICE_LIT("2.0.2");
    world_call(s->shop.w, conn, WIRE_API_VERSIONS, 3, &req);
    return conn;
}

/* Reads to the end as librdkafka does, and returns what it would commit: the offset behind the last
 * record or marker. */
static int64_t read_as_librdkafka(struct scene *s, int64_t offset, int32_t max_bytes,
                                  size_t *markers)
{
    uint64_t conn = connect_librdkafka(s);
    int64_t stored = offset;
    *markers = 0;
    for (int round = 0; round < OFFSETS_MAX && offset < s->end; round++) {
        struct client_fetch f = {.offset = offset,
                                 .max_wait_ms = WAIT_MS,
                                 .partition_max_bytes = max_bytes,
                                 .leader_epoch = -1};
        struct slice left =
            client_fetch(s->shop.w, conn, TOPIC, 0, &f)->responses->partitions->records;
        for (struct wire_batch b; left.n > 0; left = slice_from(left, b.bytes.n)) {
            assert_int_equal(wire_batch_parse(left, &b, NULL), 0);
            assert_true(wire_batch_crc_ok(&b) && b.partition_leader_epoch >= 0);
            bool is_marker = b.attributes & WIRE_BATCH_CONTROL;
            for (int64_t at = stored; at <= wire_batch_last_offset(&b); at++) {
                assert_false(s->has_record[at] && (is_marker || at < b.base_offset));
                stored = s->has_record[at] ? at + 1 : stored;
            }
            offset = wire_batch_last_offset(&b) + 1;
            stored = is_marker ? offset : stored;
            *markers += is_marker;
        }
        world_forget(s->shop.w);
    }
    return stored;
}

static void test_librdkafka_commits_the_end(void **state)
{
    (void)state;
    static const char *const logs[] = {"x . .", "x x..",     "x x. . .", "x . . x.",
                                       "x x.x", "x x. x.x.", "x . . x"};
    for (size_t i = 0; i < sizeof logs / sizeof *logs; i++) {
        struct scene *s = scene_open(i + 1, 0);
        size_t markers;
        append(s, logs[i]);
        for (int round = 0; round < 4; round++) {
            if (round == 3)
                fill_page_cache(s);
            if (round >= 1)
                restart(s);
            for (int64_t from = 0; from < s->end; from++)
                assert_int_equal(read_as_librdkafka(s, from, round == 2 ? 1 : 1 << 20, &markers),
                                 s->end);
        }
        scene_close(s);
    }
}

static void test_no_marker_follows_a_whole_batch(void **state)
{
    (void)state;
    struct scene *s = scene_open(1, 0);
    size_t markers;
    append(s, "x x.. xx");
    assert_int_equal(read_as_librdkafka(s, 0, 1 << 20, &markers), s->end);
    assert_int_equal(markers, 0);
    scene_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_offset_brings_the_next_record),
        cmocka_unit_test(test_a_gap_at_the_end_is_no_reason_to_respond),
        cmocka_unit_test(test_a_truncated_gap_is_not_passed),
        cmocka_unit_test(test_the_filler_goes_with_other_records),
        cmocka_unit_test(test_the_last_batch_is_sent_for_its_own_gap),
        cmocka_unit_test(test_a_long_gap_is_searched_once),
        cmocka_unit_test(test_gaps_are_hidden_in_cached_ranges),
        cmocka_unit_test(test_more_pieces_than_one_response_takes),
        cmocka_unit_test(test_earlier_gaps_cost_nothing),
        cmocka_unit_test(test_damage_in_a_gap_is_not_passed),
        cmocka_unit_test(test_librdkafka_commits_the_end),
        cmocka_unit_test(test_no_marker_follows_a_whole_batch),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
