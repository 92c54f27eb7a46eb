/* Stored once (docs/how-to/exactly-once.md), on one node. Records are letters: each is its own id,
 * and a capital has the id of its small letter but breaks the contract. */
#include "../governed.h"

#include "alarm/table.h"
#include "broker/health.h"
#include "harness/sim_disk.h"
#include "wire/removed_ids.h"

#include <ctype.h>
#include <errno.h>

#define PAID   "shop.paid"
#define BY_KEY "\"once\":{\"header\":\"key\",\"window\":\"1h\",\"replay\":\"partition\"}"
#define WIDE   "\"once\":{\"header\":\"key\",\"window\":\"1h\",\"replay\":\"topic\"}"

#define ANY_AGE "\"timestamp\":{\"past\":\"forever\"}"

enum { MOST = 64, HOUR_MS = 3600000 };

static void paid_apply(struct shop *s, const char *fields)
{
    char text[512];
    snprintf(text, sizeof text,
             ",{\"kind\":\"Topic\",\"name\":\"" PAID "\",\"team\":\"orders\",\"value\":{\"format\":"
             "\"bytes\"},\"partitions\":3,\"limits\":{\"record\":400},%s}",
             fields);
    shop_apply(s, text);
}

static struct shop paid_open(uint64_t seed, const char *fields)
{
    struct shop s = shop_open_seed(seed);
    paid_apply(&s, fields);
    return s;
}

static void restart(struct shop *s)
{
    world_crash(s->w);
    world_start(s->w, NULL);
    s->conn = world_connect(s->w);
}

static void make(struct shop *s, struct client_producer *p, const char *letters, int64_t time_ms,
                 struct bytes *out)
{
    static const char large[500] = "!";
    struct client_record r[MOST] = {0};
    struct wire_record_header h[MOST];
    char id[MOST];
    size_t n = strlen(letters);
    for (size_t i = 0; i < n; i++) {
        id[i] = (char)tolower(letters[i]);
        h[i] = (struct wire_record_header){SLICE_LIT("key"), slice_of(id + i, 1)};
        r[i].value = isupper(letters[i]) ? slice_of(large, sizeof large) : slice_of(id + i, 1);
        r[i].header = &h[i];
        r[i].headers_n = 1;
        r[i].timestamp_ms = time_ms;
    }
    client_batch(s->w, p, r, n, out);
}

/* The offset, or minus the error. */
static int64_t send_as(struct shop *s, struct client_producer *p, int32_t partition,
                       const char *letters, int64_t time_ms)
{
    struct bytes batch = {0};
    make(s, p, letters, time_ms, &batch);
    struct client_outcome o =
        client_produce_batch(s->w, s->conn, PAID, partition, bytes_slice(&batch));
    bytes_free(&batch);
    return o.error ? -o.error : o.base_offset;
}

static int64_t send_to(struct shop *s, int32_t partition, const char *letters)
{
    struct client_producer none = CLIENT_PRODUCER_NONE;
    return send_as(s, &none, partition, letters, 0);
}

/* A dot is an offset without a record. */
static void expect(struct shop *s, int32_t partition, const char *letters)
{
    struct client_fetched got[MOST];
    char is[MOST + 1] = "";
    size_t n = client_read_gaps(s->w, s->conn, PAID, partition, 0, got, MOST);
    memset(is, '.', (size_t)client_list_offset(s->w, s->conn, PAID, partition, -1));
    for (size_t i = 0; i < n; i++)
        is[got[i].offset] = (char)got[i].value.p[0];
    assert_string_equal(is, letters);
}

static bool metric_is(struct shop *s, const char *line)
{
    struct bytes text = {0};
    struct metric_set set = {0};
    broker_metrics(world_broker(s->w), &set);
    metric_set_write_text(&set, &text);
    bool found = strstr(bytes_cstr(&text), line) != NULL;
    bytes_free(&text);
    return found;
}

static void test_repeats_and_new_ones(void **state)
{
    (void)state;
    for (int codec = 0; codec < WIRE_CODECS_N; codec++) {
        struct shop s = paid_open(1 + (uint64_t)codec, BY_KEY);
        struct client_producer p = CLIENT_PRODUCER_NONE;
        p.codec = codec;
        assert_int_equal(send_as(&s, &p, 0, "abc", 0), 0);
        assert_int_equal(send_as(&s, &p, 0, "b", 0), 1);
        assert_int_equal(send_as(&s, &p, 0, "bcde", 0), 1); /* every offset is right */
        assert_int_equal(send_as(&s, &p, 0, "afgfbh", 0), 5);
        assert_int_equal(send_as(&s, &p, 0, "hiai", 0), 10);
        expect(&s, 0, "abcde.fg..hi..");
        assert_true(metric_is(&s, "writ_topic_repeated_records_total{topic=\"" PAID "\"} 9\n"));
        restart(&s);
        assert_int_equal(send_as(&s, &p, 0, "g", 0), 7);
        assert_int_equal(send_as(&s, &p, 1, "g", 0), 0); /* another partition */
        assert_int_equal(send_as(&s, &p, 0, "jA", 0), -WIRE_E_INVALID_RECORD);
        assert_int_equal(send_as(&s, &p, 0, "j", 0), 14); /* a refusal has not used it up */
        assert_int_equal(client_produce_text(s.w, s.conn, PAID, 0, "x").error,
                         WIRE_E_INVALID_RECORD);
        assert_int_equal(shop_last_code(&s), VERDICT_HEADER_MISSING);
        world_free(s.w);
    }
}

static void test_sequences(void **state)
{
    (void)state;
    static const struct {
        const char *letters;
        int64_t offset;
    } batch[] = {{"bc", 1}, {"ab", 0}, {"dae", 5}, {"ef", 7}, {"g", 9}};
    struct shop s = paid_open(10, BY_KEY);
    struct client_producer p = client_init_producer(s.w, s.conn), first = p;
    assert_int_equal(send_to(&s, 0, "ab"), 0);
    /* Then all again, as after lost answers; and once more after a start. */
    for (int round = 0; round < 3; round++) {
        p = first;
        for (size_t i = 0; i < sizeof batch / sizeof *batch; i++)
            assert_int_equal(send_as(&s, &p, 0, batch[i].letters, 0), batch[i].offset);
        expect(&s, 0, "abc..d.efg");
        if (round == 1)
            restart(&s);
    }
    assert_int_equal(send_as(&s, &p, 0, "a", 0), 0);
    restart(&s);
    assert_int_equal(send_as(&s, &p, 0, "h", 0), 11);
    world_free(s.w);
}

/* It counts from the storing, whatever time the record says. */
static void test_window(void **state)
{
    (void)state;
    struct shop s = paid_open(11, BY_KEY "," ANY_AGE);
    struct client_producer none = CLIENT_PRODUCER_NONE;
    assert_int_equal(send_to(&s, 0, "a"), 0);
    world_sleep_ms(s.w, HOUR_MS / 2);
    assert_int_equal(send_as(&s, &none, 0, "b", 1000), 1);
    assert_int_equal(send_as(&s, &none, 0, "c", world_now_ms(s.w) - 50000), 2);
    world_sleep_ms(s.w, HOUR_MS / 2 - 2000);
    assert_int_equal(send_to(&s, 0, "a"), 0);
    world_sleep_ms(s.w, 4000);
    assert_int_equal(send_to(&s, 0, "a"), 3);
    world_sleep_ms(s.w, HOUR_MS / 2 - 4000);
    restart(&s);
    assert_int_equal(send_to(&s, 0, "b"), 1);
    assert_int_equal(send_to(&s, 0, "c"), 2);
    assert_int_equal(send_to(&s, 0, "a"), 3);
    assert_true(metric_is(&s, "writ_once_ids 3\n"));
    world_sleep_ms(s.w, 2 * HOUR_MS);
    assert_true(metric_is(&s, "writ_once_memory_bytes 0\n"));
    paid_apply(&s, "\"once\":{\"header\":\"key\",\"window\":\"3d\"}," ANY_AGE);
    assert_int_equal(send_to(&s, 0, "c"), 2);
    world_free(s.w);
}

/* Batches from before the contract had `once` have their producers' times, in no order. */
static void test_records_from_before(void **state)
{
    (void)state;
    struct shop s = paid_open(13, ANY_AGE);
    struct client_producer none = CLIENT_PRODUCER_NONE;
    assert_int_equal(send_as(&s, &none, 0, "z", 1000), 0);
    assert_int_equal(send_to(&s, 0, "a"), 1);
    assert_int_equal(send_as(&s, &none, 0, "bcd", 1000), 2);
    paid_apply(&s, BY_KEY "," ANY_AGE);
    assert_int_equal(send_to(&s, 0, "a"), 1);
    restart(&s);
    assert_int_equal(send_to(&s, 0, "a"), 1);
    world_free(s.w);
}

static void forbid_files_of_ids(struct shop *s, bool forbids)
{
    sim_disk_fail(world_disk(s->w), forbids ? SIM_DISK_WRITE : 0, "once/", 1, EIO, 0);
}

/* The memory fills only while its IDs cannot be written to files. */
static void test_full(void **state)
{
    (void)state;
    struct shop s = paid_open(12, BY_KEY);
    world_set_replay_memory(s.w, 40 * 8);
    forbid_files_of_ids(&s, true);
    restart(&s);
    assert_int_equal(send_to(&s, 0, "abcdefg"), 0);
    assert_int_equal(send_to(&s, 0, "hi"), -WIRE_E_NOT_ENOUGH_REPLICAS);
    assert_int_equal(send_to(&s, 0, "h"), 7);
    assert_int_equal(send_to(&s, 0, "a"), 0);
    assert_true(metric_is(&s, "writ_once_full_total 1\n"));
    /* What it has stored is loaded into the reserves. */
    world_set_replay_memory(s.w, 40 * 6);
    restart(&s);
    assert_int_equal(send_to(&s, 0, "h"), 7);
    /* With less memory than its ids need it does not guess. */
    world_set_replay_memory(s.w, 40 * 5);
    restart(&s);
    assert_int_equal(send_to(&s, 0, "h"), -WIRE_E_NOT_ENOUGH_REPLICAS);
    forbid_files_of_ids(&s, false);
    world_run_ms(s.w, 5000);
    assert_int_equal(send_to(&s, 0, "h"), 7);
    assert_int_equal(send_to(&s, 0, "i"), 8);
    world_free(s.w);
}

static void test_modes(void **state)
{
    (void)state;
    struct shop s = paid_open(13, BY_KEY ",\"mode\":\"shadow\"");
    struct client_fetched away[4];
    assert_int_equal(send_to(&s, 0, "aba"), 0);
    assert_true(metric_is(&s, "writ_topic_repeated_records_total{topic=\"" PAID "\"} 1\n"));
    paid_apply(&s, BY_KEY ",\"mode\":\"quarantine\"");
    assert_int_equal(send_to(&s, 0, "bCdA"), 3);
    assert_int_equal(send_to(&s, 0, "c"), 7);
    expect(&s, 0, "aba..d.c");
    assert_int_equal(client_read_all(s.w, s.conn, PAID ".quarantine", 0, 0, away, 4), 2);
    paid_apply(&s, "\"mode\":\"enforce\"");
    assert_int_equal(send_to(&s, 0, "c"), 8);
    world_free(s.w);
}

static void test_whole_topic(void **state)
{
    (void)state;
    struct shop s = paid_open(14, WIDE);
    assert_int_equal(send_to(&s, 0, "ab"), 0);
    assert_int_equal(send_to(&s, 1, "b"), 1);
    assert_int_equal(send_to(&s, 2, "cacd"), 0);
    restart(&s);
    assert_int_equal(send_to(&s, 0, "d"), 3);
    /* At the same time: one has it, and both hear of a success. */
    uint64_t conn[3];
    for (int32_t i = 0; i < 3; i++) {
        struct client_producer none = CLIENT_PRODUCER_NONE;
        struct bytes batch = {0};
        make(&s, &none, "e", 0, &batch);
        conn[i] = world_connect(s.w);
        client_send_batch(s.w, conn[i], PAID, i, bytes_slice(&batch), -1, 9);
        bytes_free(&batch);
    }
    int64_t ends = 0;
    for (int32_t i = 0; i < 3; i++) {
        assert_int_equal(client_outcome(world_receive(s.w, conn[i])).error, 0);
        ends += client_list_offset(s.w, s.conn, PAID, i, -1);
    }
    assert_int_equal(ends, 2 + 4 + 1);
    world_free(s.w);
}

static int64_t send_signed(struct shop *s, int32_t partition, const char *value, uint8_t id)
{
    struct client_producer none = CLIENT_PRODUCER_NONE;
    struct sign_record signs = {.topic = SLICE_LIT(PAID), .value = slice_str(value)};
    const uint8_t jti[SIGN_JTI_BYTES] = {id};
    struct bytes text = {0};
    assert_int_equal(sign_make(&signs, SLICE_LIT("shop/main"), s->secret_key, world_now_ms(s->w),
                               jti, NULL, 0, &text, NULL),
                     0);
    struct wire_record_header h = {SLICE_LIT(SIGN_HEADER_NAME), bytes_slice(&text)};
    struct client_record r = {.value = signs.value, .header = &h, .headers_n = 1};
    struct client_outcome o = client_produce(s->w, s->conn, PAID, partition, &none, &r, 1);
    bytes_free(&text);
    return o.error ? -o.error : o.base_offset;
}

static void test_signed_ids(void **state)
{
    (void)state;
    struct shop s = paid_open(15, "\"mode\":\"enforce\"");
    assert_int_equal(send_signed(&s, 0, "a", 1), 0);
    assert_int_equal(send_signed(&s, 0, "b", 1), -WIRE_E_INVALID_RECORD); /* without once */
    paid_apply(&s, "\"signing\":{\"replay\":\"topic\"}");
    assert_int_equal(send_signed(&s, 0, "b", 1), 0);
    assert_int_equal(send_signed(&s, 0, "b", 2), 1);
    world_sleep_ms(s.w, HOUR_MS / 2); /* long after the signature's own window */
    restart(&s);
    assert_int_equal(send_signed(&s, 1, "b", 2), 1);
    assert_int_equal(client_produce_text(s.w, s.conn, PAID, 0, "c").base_offset, 2);
    assert_int_equal(client_produce_text(s.w, s.conn, PAID, 0, "c").base_offset, 3); /* no id */
    expect(&s, 1, "");
    world_free(s.w);
}

/* ---- transactions ---- */

struct app {
    struct slice name;
    int64_t id;
    int16_t epoch;
    int32_t sequence[3];
};

static struct app app_new(struct shop *s, const char *name)
{
    struct wire_find_coordinator_request find = wire_find_coordinator_request_default;
    struct wire_init_producer_id_request init = {slice_str(name), 60000, -1, -1};
    find.key = slice_str(name);
    find.key_type = 1;
    world_call(s->w, s->conn, WIRE_FIND_COORDINATOR, 3, &find);
    world_run_ms(s->w, 50);
    const struct wire_init_producer_id_response *r =
        world_call(s->w, s->conn, WIRE_INIT_PRODUCER_ID, 4, &init);
    assert_int_equal(r->error_code, 0);
    return (struct app){.name = slice_str(name), .id = r->producer_id, .epoch = r->producer_epoch};
}

static int64_t app_send(struct shop *s, struct app *a, const char *topic, int32_t partition,
                        const struct client_record *r)
{
    struct wire_add_partitions_to_txn_request_topic added = {
        .name = slice_str(topic), .partitions = &partition, .partitions_n = 1};
    struct wire_add_partitions_to_txn_request add = {.transactional_id = a->name,
                                                     .producer_id = a->id,
                                                     .producer_epoch = a->epoch,
                                                     .topics = &added,
                                                     .topics_n = 1};
    struct client_producer p = {a->id, a->epoch, a->sequence[partition], 0};
    struct bytes batch = {0};
    world_call(s->w, s->conn, WIRE_ADD_PARTITIONS_TO_TXN, 3, &add);
    client_batch(s->w, &p, r, 1, &batch);
    batch.p[22] |= WIRE_BATCH_TRANSACTIONAL; /* the attributes' low byte */
    wire_batch_set_crc(batch.p, batch.n);
    struct wire_produce_request_partition part = {.index = partition,
                                                  .records = bytes_slice(&batch)};
    struct wire_produce_request_topic t = {
        .name = slice_str(topic), .partition_data = &part, .partition_data_n = 1};
    struct wire_produce_request req = wire_produce_request_default;
    req.transactional_id = a->name;
    req.acks = -1;
    req.topic_data = &t;
    req.topic_data_n = 1;
    struct client_outcome o = client_outcome(world_call(s->w, s->conn, WIRE_PRODUCE, 9, &req));
    a->sequence[partition] += !o.error;
    bytes_free(&batch);
    return o.error ? -o.error : o.base_offset;
}

static void app_end(struct shop *s, const struct app *a, bool commit)
{
    struct wire_end_txn_request req = {a->name, a->id, a->epoch, commit};
    const struct wire_end_txn_response *r = world_call(s->w, s->conn, WIRE_END_TXN, 3, &req);
    assert_int_equal(r->error_code, 0);
    world_run_ms(s->w, 50);
}

static void test_ids_of_transactions(void **state)
{
    (void)state;
    struct shop s = paid_open(16, WIDE);
    struct app one = app_new(&s, "one"), other = app_new(&s, "other");
    struct wire_record_header h = {SLICE_LIT("key"), SLICE_LIT("a")};
    struct client_record a = {.value = h.value, .header = &h, .headers_n = 1};
    assert_int_equal(app_send(&s, &one, PAID, 0, &a), 0);
    assert_int_equal(app_send(&s, &one, PAID, 0, &a), 0); /* its own */
    assert_int_equal(app_send(&s, &one, PAID, 1, &a), 0);
    assert_int_equal(send_to(&s, 0, "a"), -WIRE_E_NOT_ENOUGH_REPLICAS);
    assert_int_equal(app_send(&s, &other, PAID, 2, &a), -WIRE_E_NOT_ENOUGH_REPLICAS);
    app_end(&s, &one, false);
    assert_int_equal(app_send(&s, &other, PAID, 0, &a), 3); /* behind the marker */
    app_end(&s, &other, false);
    restart(&s);
    assert_int_equal(send_to(&s, 1, "a"), 2);
    assert_int_equal(send_to(&s, 0, "a"), 2);
    world_free(s.w);
}

/* ---- files ---- */

static void await_files(struct shop *s)
{
    for (int i = 0; i < 3; i++) {
        world_sleep_ms(s->w, HOUR_MS / 10);
        world_run_ms(s->w, 100);
    }
    assert_true(metric_is(s, "writ_once_memory_bytes 0\n"));
}

static void count_name(void *arg, const char *name)
{
    (void)name;
    ++*(int *)arg;
}

static int count_indexes(struct shop *s)
{
    struct disk *disk = sim_disk_disk(world_disk(s->w));
    int n = 0;
    assert_int_equal(disk->list(disk, "once", count_name, &n), 0);
    return n;
}

static void test_files_have_no_aborted_ids(void **state)
{
    (void)state;
    struct shop s = paid_open(40, BY_KEY);
    struct app one = app_new(&s, "one");
    for (const char *id = "ab"; *id; id++) {
        struct wire_record_header h = {SLICE_LIT("key"), slice_of(id, 1)};
        struct client_record r = {.value = h.value, .header = &h, .headers_n = 1};
        assert_true(app_send(&s, &one, PAID, 0, &r) >= 0);
        app_end(&s, &one, *id == 'b');
    }
    await_files(&s);
    restart(&s);
    assert_int_equal(send_to(&s, 0, "b"), 2);
    assert_int_equal(send_to(&s, 0, "a"), 4);
    assert_false(metric_is(&s, "writ_once_disk_lookups_total 0\n"));
    world_free(s.w);
}

static void test_files_follow_the_contract(void **state)
{
    (void)state;
    struct shop s = paid_open(41, BY_KEY);
    assert_int_equal(send_to(&s, 0, "ab"), 0);
    await_files(&s);
    assert_int_equal(count_indexes(&s), 1);
    world_sleep_ms(s.w, HOUR_MS);
    world_run_ms(s.w, 2000);
    assert_true(metric_is(&s, "writ_once_file_bytes 0\n"));
    assert_int_equal(send_to(&s, 0, "c"), 2);
    await_files(&s);
    restart(&s);
    paid_apply(&s, "\"once\":{\"header\":\"key\",\"window\":\"7d\"}");
    assert_int_equal(send_to(&s, 0, "b"), 1); /* the longer window has it again */
    await_files(&s);
    paid_apply(&s, "\"description\":\"without once\"");
    world_run_ms(s.w, 100);
    assert_int_equal(count_indexes(&s), 0);
    world_free(s.w);
}

static void test_the_default_window_allows_a_limit_of_size(void **state)
{
    (void)state;
    struct shop s =
        paid_open(43, "\"once\":{\"header\":\"key\"},\"retention\":{\"bytes\":\"1GiB\"}");
    assert_int_equal(send_to(&s, 0, "ab"), 0);
    assert_int_equal(send_to(&s, 0, "a"), 0);
    world_free(s.w);
}

/* ---- compaction ---- */

static int64_t send_with_key(struct shop *s, const char *letters, int64_t time_ms)
{
    struct client_producer none = CLIENT_PRODUCER_NONE;
    struct client_record r[MOST] = {0};
    struct wire_record_header h[MOST];
    struct bytes batch = {0};
    for (size_t i = 0; letters[i]; i++) {
        h[i] = (struct wire_record_header){SLICE_LIT("key"), slice_of(letters + i, 1)};
        r[i] = (struct client_record){.key = letters[i] == 'z' ? "z" : "k",
                                      .value = h[i].value,
                                      .header = &h[i],
                                      .headers_n = 1,
                                      .timestamp_ms = time_ms};
    }
    client_batch(s->w, &none, r, strlen(letters), &batch);
    struct client_outcome o = client_produce_batch(s->w, s->conn, PAID, 0, bytes_slice(&batch));
    bytes_free(&batch);
    return o.error ? -o.error : o.base_offset;
}

static bool count_removed(void *arg, int64_t base_offset, struct slice bytes)
{
    struct wire_batch batch;
    (void)base_offset;
    assert_int_equal(wire_batch_parse(bytes, &batch, NULL), 0);
    *(size_t *)arg += wire_removed_ids_count(&batch);
    return true;
}

static size_t removed_ids(struct shop *s)
{
    struct store *store = (struct store *)broker_store(world_broker(s->w));
    struct plog_id id = {0};
    int32_t leader;
    size_t n = 0;
    assert_true(broker_lag_place(world_broker(s->w), SLICE_LIT(PAID), 0, id.topic, &leader));
    assert_int_equal(plog_scan(store, store_find(store, &id), 0, count_removed, &n, NULL), 0);
    return n;
}

/* The first batch is compacted twice, and its records claim to be older than the window. */
static void test_compaction_keeps_ids_for_their_window(void **state)
{
    (void)state;
    struct shop s = paid_open(42, BY_KEY "," ANY_AGE ",\"retention\":{\"cleanup\":\"compact\"},"
                                         "\"key\":{\"required\":true,\"partitioner\":\"any\"},"
                                         "\"compaction\":{\"max_lag\":\"1s\"}");
    forbid_files_of_ids(&s, true);
    assert_int_equal(send_with_key(&s, "azb", 1000), 0);
    world_run_ms(s.w, 10000);
    expect(&s, 0, ".zb");
    assert_int_equal(send_with_key(&s, "c", 0), 3);
    assert_int_equal(send_with_key(&s, "d", 0), 4);
    world_run_ms(s.w, 10000);
    expect(&s, 0, ".z..d");
    assert_int_equal(removed_ids(&s), 3);
    restart(&s);
    for (int i = 0; i < 5; i++)
        assert_int_equal(send_with_key(&s, (char[]){"azbcd"[i], 0}, 0), i);
    world_sleep_ms(s.w, HOUR_MS + 180000);
    world_run_ms(s.w, 10000);
    assert_int_equal(removed_ids(&s), 0);
    expect(&s, 0, ".z..d");
    assert_int_equal(send_with_key(&s, "a", 0), 5);
    world_free(s.w);
}

/* Without once. */
static void test_signatures_of_transactions(void **state)
{
    (void)state;
    struct shop s = shop_open_seed(17);
    struct client_producer none = CLIENT_PRODUCER_NONE;
    struct wire_record_header h[1];
    struct client_record r = shop_record(&s, "{\"id\":\"a\",\"total\":1}", h);
    int64_t stored = -1;
    for (int round = 0; round < 3; round++) {
        struct app one = app_new(&s, "one");
        int64_t before = stored;
        stored = app_send(&s, &one, ORDERS, 0, &r);
        assert_true(stored > before);
        assert_int_equal(client_produce(s.w, s.conn, ORDERS, 0, &none, &r, 1).error,
                         WIRE_E_NOT_ENOUGH_REPLICAS);
        app_end(&s, &one, round == 2);
        if (round > 0)
            restart(&s);
    }
    assert_int_equal(client_produce(s.w, s.conn, ORDERS, 0, &none, &r, 1).base_offset, stored);
    world_free(s.w);
}

static bool has_alarm(struct shop *s, const char *text)
{
    struct broker_health h = {0};
    struct alarms all = {0};
    broker_health(world_broker(s->w), &h, &all);
    bool has = all.n == 1 && strstr(all.item[0].text, text);
    alarms_free(&all);
    return has;
}

static void test_a_full_topic_leaves_room_and_raises_an_alarm(void **state)
{
    (void)state;
    static const char alarm[] = "no room for new ids of " PAID;
    struct shop s = paid_open(31, BY_KEY);
    struct client_producer none = CLIENT_PRODUCER_NONE;
    struct wire_record_header h = {SLICE_LIT("key"), SLICE_LIT("id")};
    struct client_record r = {.value = SLICE_LIT("v"), .header = &h, .headers_n = 1};
    char letter[2] = "a";
    world_set_replay_memory(s.w, 40 * 20);
    forbid_files_of_ids(&s, true);
    restart(&s);
    assert_false(has_alarm(&s, alarm));
    while (letter[0] < 'z' && send_to(&s, letter[0] % 3, letter) >= 0)
        letter[0]++;
    assert_true(has_alarm(&s, alarm));
    shop_apply(&s, ",{\"kind\":\"Topic\",\"name\":\"shop.other\",\"team\":\"orders\","
                   "\"value\":{\"format\":\"bytes\"}," BY_KEY "}");
    assert_int_equal(client_produce(s.w, s.conn, "shop.other", 0, &none, &r, 1).error, 0);
    assert_true(metric_is(&s, "writ_once_topic_memory_bytes{topic=\"shop.other\"} 80\n"));
    world_sleep_ms(s.w, 60000);
    assert_false(has_alarm(&s, alarm));
    world_free(s.w);
}

static struct broker_lag lag_at(struct shop *s, int64_t committed, bool may_look)
{
    struct broker_lag at;
    uint8_t id[16];
    int32_t leader;
    assert_true(broker_lag_place(world_broker(s->w), SLICE_LIT(PAID), 0, id, &leader));
    broker_lag_look(world_broker(s->w), id, 0, committed, -1, may_look, &at);
    return at;
}

static void test_repeats_are_no_lag(void **state)
{
    (void)state;
    struct shop s = paid_open(32, BY_KEY);
    struct client_producer p = client_init_producer(s.w, s.conn);
    assert_int_equal(send_as(&s, &p, 0, "ab", 0), 0);
    assert_true(send_as(&s, &p, 0, "ca", 0) >= 0 && send_as(&s, &p, 0, "a", 0) >= 0);
    expect(&s, 0, "abc..");
    assert_int_equal(lag_at(&s, 2, true).end, 5);
    assert_int_equal(lag_at(&s, 3, true).end, 3);
    assert_int_equal(lag_at(&s, 4, false).end, 4); /* other groups need no search */
    paid_apply(&s, "\"description\":\"once is gone, its gaps are not\"");
    restart(&s);
    assert_int_equal(lag_at(&s, 3, true).end, 3);
    /* The age is that of the next record, not of the gap before it. */
    world_sleep_ms(s.w, 600000);
    int64_t stored_ms = world_now_ms(s.w);
    assert_int_equal(send_to(&s, 0, "d"), 5);
    assert_int_equal(lag_at(&s, 3, true).end, 6);
    assert_int_equal(lag_at(&s, 3, true).time_ms, stored_ms);
    world_free(s.w);
}

/* Only decompression shows that the count is wrong. Trying each suffix would take minutes. */
static void test_a_claimed_count_causes_no_work(void **state)
{
    enum { LAST_OFFSET_DELTA_AT = 23, RECORDS_COUNT_AT = 57 };
    (void)state;
    struct shop s = paid_open(10, BY_KEY);
    struct client_producer p = client_init_producer(s.w, s.conn);
    struct bytes batch = {0};
    assert_int_equal(send_as(&s, &p, 0, "a", 0), 0);
    p.sequence = 5;
    p.codec = WIRE_CODEC_GZIP;
    make(&s, &p, "b", 0, &batch);
    be32_put(batch.p + LAST_OFFSET_DELTA_AT, INT32_MAX - 1);
    be32_put(batch.p + RECORDS_COUNT_AT, INT32_MAX);
    wire_batch_set_crc(batch.p, batch.n);
    for (int i = 0; i < 100; i++)
        assert_true(client_produce_batch(s.w, s.conn, PAID, 0, bytes_slice(&batch)).error);
    expect(&s, 0, "a");
    bytes_free(&batch);
    world_free(s.w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_repeats_and_new_ones),
        cmocka_unit_test(test_sequences),
        cmocka_unit_test(test_a_claimed_count_causes_no_work),
        cmocka_unit_test(test_window),
        cmocka_unit_test(test_records_from_before),
        cmocka_unit_test(test_full),
        cmocka_unit_test(test_files_have_no_aborted_ids),
        cmocka_unit_test(test_files_follow_the_contract),
        cmocka_unit_test(test_compaction_keeps_ids_for_their_window),
        cmocka_unit_test(test_the_default_window_allows_a_limit_of_size),
        cmocka_unit_test(test_modes),
        cmocka_unit_test(test_whole_topic),
        cmocka_unit_test(test_signed_ids),
        cmocka_unit_test(test_ids_of_transactions),
        cmocka_unit_test(test_a_full_topic_leaves_room_and_raises_an_alarm),
        cmocka_unit_test(test_repeats_are_no_lag),
        cmocka_unit_test(test_signatures_of_transactions),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
