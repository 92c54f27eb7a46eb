/* Tiered storage on one broker, in situations that cluster_sim --tier does not bring about. */
#include "harness/client.h"
#include "harness/sim_store.h"

#include "base/mem.h"
#include "broker/lag.h"
#include "broker/partitions/standby/checkpoint_hold.h"
#include "broker/partitions/tier/skip.h"
#include "broker/partitions/tier/steps.h"
#include "broker/partitions/tier/tiering.h"
#include "catalogue/erasure/erasures.h"
#include "harness/first_alarm.h"
#include "tier/piece.h"
#include "txn/producer.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

enum { RECORDS = 200, SETTLE_MS = 5000, EARLIEST = -2, EARLIEST_LOCAL = -4 };

struct scene {
    struct sim_store store;
    struct world *w;
    uint64_t conn;
    uint64_t run[2]; /* of the data directory, if the scene has a lease */
};

static void set_local_bytes(struct scene *s, const char *bytes)
{
    const struct view_config config[] = {{SLICE_LIT("remote.storage.enable"), SLICE_LIT("true")},
                                         {SLICE_LIT("local.retention.bytes"), slice_str(bytes)}};
    struct request *r = request_new(REQUEST_CONFIG_SET);
    r->name = SLICE_LIT("t");
    r->topic = (struct request_topic){.config = config, .config_n = 2};
    struct result *result = world_request(s->w, r);
    assert_int_equal(result->code, ERR_OK);
    result_free(result);
    mem_free(result);
}

static int scene_open_with(void **state, uint64_t cache_bytes, bool has_lease)
{
    struct scene *s = *state = MEM_NEW(struct scene);
    s->w = world_new(&(struct world_options){.seed = 1,
                                             .governance_off = true,
                                             .segment_bytes = 1024,
                                             .tier_store = &s->store,
                                             .tier = {.cache_bytes = cache_bytes,
                                                      .directory = has_lease,
                                                      .run = s->run,
                                                      .runs_n = has_lease ? 2 : 0,
                                                      .piece_bytes = 500,
                                                      .page_entries = 3,
                                                      .upload_after_ms = 1000,
                                                      .commit_ms = 1000,
                                                      .sweep_ms = 2000}});
    s->conn = world_connect(s->w);
    client_create_topic(s->w, s->conn, "t", 1);
    set_local_bytes(s, "1");
    world_run_ms(s->w, SETTLE_MS);
    return 0;
}

static int scene_open(void **state)
{
    return scene_open_with(state, 0, false);
}

static int scene_open_small_cache(void **state)
{
    return scene_open_with(state, 4000, false);
}

static int scene_open_with_lease(void **state)
{
    return scene_open_with(state, 0, true);
}

static int scene_close(void **state)
{
    struct scene *s = *state;
    world_free(s->w);
    sim_store_free(&s->store);
    mem_free(s);
    return 0;
}

static void fill(struct scene *s)
{
    char text[16];
    for (int i = 0; i < RECORDS; i++) {
        (void)snprintf(text, sizeof text, "%d", i);
        assert_int_equal(client_produce_text(s->w, s->conn, "t", 0, text).error, 0);
    }
    world_run_ms(s->w, SETTLE_MS);
}

static void restart(struct scene *s)
{
    world_crash(s->w);
    world_start(s->w, NULL);
    s->conn = world_connect(s->w);
}

static void expect_all(struct scene *s)
{
    for (int64_t next = 0; next < RECORDS; next++) {
        struct client_fetch from = {.offset = next, .leader_epoch = -1};
        const struct wire_fetch_response *r = client_fetch(s->w, s->conn, "t", 0, &from);
        struct wire_batch batch;
        struct wire_record_iter it;
        struct wire_record record;
        assert_int_equal(wire_batch_parse(r->responses[0].partitions[0].records, &batch, NULL), 0);
        wire_record_iter_init(&it, batch.records, &batch, false);
        assert_int_equal(wire_record_next(&it, &record, NULL), 1);
        assert_int_equal(batch.base_offset, next);
        assert_int_equal(slice_to_int(record.value, RECORDS), next);
    }
}

static struct sim_object *first_file(const struct scene *s, const char *part)
{
    for (size_t i = 0; i < s->store.n; i++)
        if (strstr(s->store.object[i]->name, part))
            return s->store.object[i];
    return NULL;
}

static void damage_files(const struct scene *s, const char *part, bool is_damaged)
{
    for (size_t i = 0; i < s->store.n; i++)
        if (strstr(s->store.object[i]->name, part))
            s->store.object[i]->is_damaged = is_damaged;
}

static bool has_alarm(const struct scene *s)
{
    char text[1000];
    return first_alarm(tier_damage_alarm, world_broker(s->w), text, sizeof text);
}

static void expect_storage_error(struct scene *s)
{
    struct client_fetch from_start = {.max_wait_ms = 15000, .leader_epoch = -1};
    const struct wire_fetch_response *r = client_fetch(s->w, s->conn, "t", 0, &from_start);
    assert_int_equal(r->responses[0].partitions[0].error_code, WIRE_E_KAFKA_STORAGE_ERROR);
}

static void test_records_are_read_across_the_border_after_a_crash(void **state)
{
    struct scene *s = *state;
    fill(s);
    restart(s);
    assert_int_equal(client_list_offset(s->w, s->conn, "t", 0, EARLIEST), 0);
    assert_true(client_list_offset(s->w, s->conn, "t", 0, EARLIEST_LOCAL) > RECORDS / 2);
    expect_all(s);
}

static void test_the_alarm_for_a_lost_object_ends_when_it_is_back(void **state)
{
    struct scene *s = *state;
    fill(s);
    first_file(s, "/data/")->is_lost = true;
    expect_storage_error(s);
    assert_true(has_alarm(s));
    world_run_ms(s->w, 60000);
    first_file(s, "/data/")->is_lost = false;
    world_run_ms(s->w, 2 * SETTLE_MS);
    assert_false(has_alarm(s));
    expect_all(s);
}

/* The orphan is a copy of the root under the name of a later version. */
static void test_a_damaged_root_is_not_replaced_by_an_orphan(void **state)
{
    struct scene *s = *state;
    char name[TIER_NAME_MAX];
    fill(s);
    const struct sim_object *root = first_file(s, "/root/");
    (void)snprintf(name, sizeof name, "%s", root->name);
    strstr(name, "/root/")[sizeof "/root/0000000000000000-0000"] = '1'; /* its leader epoch */
    restart(s);
    damage_files(s, "/root/", true);
    sim_store_put(&s->store, name, root->body);
    world_run_ms(s->w, 2 * SETTLE_MS);
    expect_all(s);
    assert_false(has_alarm(s));
    assert_int_equal(world_broker(s->w)->partitions.tiering->counters.rebuilds, 1);
}

static void lose_files(const struct scene *s, const char *part)
{
    for (size_t i = 0; i < s->store.n; i++)
        s->store.object[i]->is_lost |= strstr(s->store.object[i]->name, part) != NULL;
}

static void scrub(struct scene *s)
{
    tier_verify_request(world_broker(s->w), NULL);
    world_run_ms(s->w, 6 * SETTLE_MS);
}

static void test_a_lost_object_is_uploaded_again_from_the_disk(void **state)
{
    struct scene *s = *state;
    set_local_bytes(s, "1000000");
    fill(s);
    lose_files(s, "/data/");
    scrub(s);
    assert_false(has_alarm(s));
    set_local_bytes(s, "1");
    fill(s);
    restart(s);
    assert_true(client_list_offset(s->w, s->conn, "t", 0, EARLIEST_LOCAL) > RECORDS);
    expect_all(s);
}

static void test_a_scrub_writes_the_root_again(void **state)
{
    struct scene *s = *state;
    fill(s);
    lose_files(s, "/root/");
    scrub(s);
    restart(s);
    expect_all(s);
}

/* A backup would delete its copy of the records below a raised start. */
static void test_skipping_a_lost_tier_leaves_the_log_start(void **state)
{
    struct scene *s = *state;
    fill(s);
    lose_files(s, "/0/");
    restart(s);
    expect_storage_error(s);
    struct broker *b = world_broker(s->w);
    struct tier_leader *l = TAILQ_FIRST(&b->partitions.tiering->leaders);
    assert_int_equal(tier_skip_request(b, l, 0, INT64_MAX), 1);
    world_run_ms(s->w, 2 * SETTLE_MS);
    assert_false(has_alarm(s));
    fill(s);
    assert_int_equal(l->row.start, 0);
    assert_int_equal(l->row.end, 2 * RECORDS);
    struct client_fetch from_start = {.max_wait_ms = 1000, .leader_epoch = -1};
    const struct wire_fetch_response *r = client_fetch(s->w, s->conn, "t", 0, &from_start);
    assert_int_equal(r->responses[0].partitions[0].error_code, 0);
    assert_true(r->responses[0].partitions[0].records.n > 0);
}

static void test_a_store_that_is_gone_is_no_damage(void **state)
{
    struct scene *s = *state;
    fill(s);
    lose_files(s, "/");
    expect_storage_error(s);
    assert_false(has_alarm(s));
}

/* The local records may be kept because of it. */
static void test_known_damage_outlasts_a_missing_marker(void **state)
{
    struct scene *s = *state;
    fill(s);
    first_file(s, "/data/")->is_lost = true;
    expect_storage_error(s);
    world_run_ms(s->w, 60000);
    lose_files(s, "/store-");
    world_run_ms(s->w, 60000);
    assert_true(has_alarm(s));
}

/* The twin is a node that keeps writing its beacon. The orphan is an object that it needs. */
static void test_nothing_is_deleted_from_a_store_that_a_twin_uses(void **state)
{
    struct scene *s = *state;
    char beacon[TIER_NAME_MAX], orphan[TIER_NAME_MAX], text[1000];
    fill(s);
    struct buf *body = buf_from("x", 1);
    (void)snprintf(beacon, sizeof beacon, "%s0", first_file(s, "/probe/run-")->name);
    (void)snprintf(orphan, sizeof orphan, "%s", first_file(s, "/data/")->name);
    orphan[strlen(orphan) - 1] = orphan[strlen(orphan) - 1] == '0' ? '1' : '0';
    sim_store_put(&s->store, beacon, body);
    sim_store_put(&s->store, orphan, body);
    restart(s);
    for (int i = 0; i < 20; i++) {
        sim_store_put(&s->store, beacon, body);
        world_run_ms(s->w, 1000);
    }
    world_run_ms(s->w, 600000); /* the twin is stopped */
    assert_true(first_alarm(tier_store_alarm, world_broker(s->w), text, sizeof text));
    assert_non_null(strstr(text, "another cluster"));
    assert_non_null(first_file(s, orphan));
    restart(s);
    world_run_ms(s->w, 4 * SETTLE_MS);
    assert_null(first_file(s, orphan));
    buf_unref(body);
}

/* Starts the node on a data directory that knows these two runs. */
static void restart_as(struct scene *s, uint64_t previous, uint64_t current)
{
    s->run[0] = previous;
    s->run[1] = current;
    restart(s);
}

/* Stores an object that the node's manifest does not have. */
static void put_orphan(struct scene *s, char name[TIER_NAME_MAX])
{
    struct buf *body = buf_from("x", 1);
    (void)snprintf(name, TIER_NAME_MAX, "%s", first_file(s, "/data/")->name);
    name[strlen(name) - 1] = name[strlen(name) - 1] == '0' ? '1' : '0';
    sim_store_put(&s->store, name, body);
    buf_unref(body);
}

static void expect_no_deletion(struct scene *s, const char *orphan)
{
    char text[1000];
    world_run_ms(s->w, 12 * SETTLE_MS);
    assert_non_null(first_file(s, orphan));
    assert_true(first_alarm(tier_store_alarm, world_broker(s->w), text, sizeof text));
    assert_non_null(strstr(text, "/probe/"));
}

/* The snapshot is from run 0. The original has had run 1 since, and is stopped. */
static void test_a_copy_cannot_take_the_lease(void **state)
{
    struct scene *s = *state;
    char orphan[TIER_NAME_MAX];
    fill(s);
    restart_as(s, 0, 1);
    put_orphan(s, orphan);
    world_run_ms(s->w, 4 * SETTLE_MS);
    assert_true(!first_file(s, orphan) && !first_file(s, "/probe/run-1-1-0"));

    restart_as(s, 0, 2);
    put_orphan(s, orphan);
    expect_no_deletion(s, orphan);
    restart_as(s, 2, 3);
    expect_no_deletion(s, orphan);
    expect_all(s);

    restart_as(s, 1, 4); /* the original */
    world_run_ms(s->w, 4 * SETTLE_MS);
    assert_true(!first_file(s, orphan) && !first_file(s, "/probe/copy-") && !has_alarm(s));

    restart_as(s, 3, 5);
    put_orphan(s, orphan);
    expect_no_deletion(s, orphan);
    lose_files(s, "/probe/"); /* an operator gives the store to the copy */
    world_run_ms(s->w, 4 * SETTLE_MS);
    assert_true(!first_file(s, orphan) && !has_alarm(s));
}

/* The original is still in the run of the snapshot, and has the same addresses as the copy. */
static void test_a_copy_remembers_a_running_original(void **state)
{
    struct scene *s = *state;
    char lease[TIER_NAME_MAX], orphan[TIER_NAME_MAX];
    struct buf *body = buf_from("x", 1);
    fill(s);
    (void)snprintf(lease, sizeof lease, "%s", first_file(s, "/probe/run-")->name);
    restart_as(s, 0, 1);
    put_orphan(s, orphan);
    for (int i = 0; i < 20; i++) {
        sim_store_put(&s->store, lease, body);
        world_run_ms(s->w, 1000);
    }
    world_run_ms(s->w, 4 * SETTLE_MS); /* the original is stopped */
    restart_as(s, 1, 2);
    expect_no_deletion(s, orphan);
    buf_unref(body);
}

/* Nothing would sweep such objects once tiering is off. */
static void test_nothing_is_uploaded_without_a_row(void **state)
{
    struct scene *s = *state;
    world_hold_catalogue(s->w, true);
    fill(s);
    assert_null(first_file(s, "/data/"));
    world_hold_catalogue(s->w, false);
    world_run_ms(s->w, SETTLE_MS);
    assert_non_null(first_file(s, "/data/"));
}

static void test_pieces_that_readers_have_left_make_room(void **state)
{
    struct scene *s = *state;
    fill(s);
    restart(s);
    for (int64_t offset = 0; offset < RECORDS; offset += 17) {
        struct client_fetch one = {
            .offset = offset, .max_wait_ms = 2000, .partition_max_bytes = 1, .leader_epoch = -1};
        const struct wire_fetch_response *r = client_fetch(s->w, s->conn, "t", 0, &one);
        assert_true(r->responses[0].partitions[0].records.n > 0);
    }
}

/* The replica that begins inside that batch fetches it. */
static void test_the_state_of_producers_omits_a_batch_across_the_start(void **state)
{
    struct txn_producers *all = txn_producers_new(&(struct txn_config){.seed = 1});
    (void)state;
    txn_record(all, &(struct txn_batch){7, 0, 0, 4}, 10, -1, 1);
    for (int64_t start = 10; start <= 14; start++) {
        struct txn_producers *then = txn_producers_new(&(struct txn_config){.seed = 1});
        struct bytes note = {0};
        txn_encode_before(all, start, 1024, &note);
        assert_int_equal(txn_decode(then, bytes_slice(&note), 1, NULL), 0);
        assert_int_equal(txn_producers_count(then), start == 14);
        txn_producers_free(then);
        bytes_free(&note);
    }
    txn_producers_free(all);
}

/* ---- erasures ---- */

enum { BATCH_RECORDS = 4, ERASURE_MS = 120000 };

static struct partition *partition_of(struct scene *s)
{
    return topic_by_name(world_broker(s->w), SLICE_LIT("t"))->partition[0];
}

static void produce_batches(struct scene *s, int first, int end)
{
    struct client_producer producer = CLIENT_PRODUCER_NONE;
    for (int i = first; i < end; i += BATCH_RECORDS) {
        struct client_record record[BATCH_RECORDS] = {0};
        char text[BATCH_RECORDS][16];
        for (int k = 0; k < BATCH_RECORDS; k++)
            record[k].value = slice_of(text[k], (size_t)snprintf(text[k], 16, "%d", i + k));
        producer.codec = i / BATCH_RECORDS % 2 ? WIRE_CODEC_GZIP : WIRE_CODEC_NONE;
        assert_int_equal(
            client_produce(s->w, s->conn, "t", 0, &producer, record, BATCH_RECORDS).error, 0);
    }
}

/* Many objects, in pages. */
static void fill_slowly(struct scene *s)
{
    for (int i = 0; i < RECORDS; i += 2 * BATCH_RECORDS) {
        produce_batches(s, i, i + 2 * BATCH_RECORDS);
        world_run_ms(s->w, 2500);
    }
    world_run_ms(s->w, SETTLE_MS);
    assert_true(partition_tier_row(partition_of(s)).objects >= 20);
}

/* With first above last, the erasure covers the partition without a range. */
static void erase(struct scene *s, int64_t first, int64_t last)
{
    struct request *r = request_new(REQUEST_ERASE);
    struct slice guard = SLICE_LIT("loses-records");
    struct erased_range range = {.first = first, .last = last, .max_timestamp = INT64_MAX / 2};
    struct erasure_partition partition = {
        .end = RECORDS, .records = 1, .range = &range, .range_n = first <= last};
    struct erasure_topic topic = {
        .id = partition_of(s)->topic->id, .partition = &partition, .partitions_n = 1};
    r->accept = (struct name_list){&guard, 1};
    r->erasure = (struct request_erasure){.topic = &topic, .topics_n = 1, .has_digest = true};
    struct result *result = world_request(s->w, r);
    assert_int_equal(result->code, ERR_OK);
    result_free(result);
    mem_free(result);
}

static bool is_confirmed_within(struct scene *s, int64_t ms)
{
    for (int64_t until_ms = world_now_ms(s->w) + ms; world_now_ms(s->w) < until_ms;) {
        const struct broker *b = world_broker(s->w);
        if (view_erasure_confirmed(b->view, b->config.node_id, ERASURE_TIER) ==
            view_erasure_sequence(b->view))
            return true;
        world_run_ms(s->w, 10);
    }
    return false;
}

/* Counts each record of these batches. Returns the offset after them. */
static int64_t count_records(struct slice batches, int copies[RECORDS])
{
    struct bytes scratch = {0};
    struct slice bytes;
    struct log_batch head = {0};
    int64_t next = 0;
    while (tier_batch_take(&batches, &bytes, &head)) {
        struct wire_batch batch;
        struct wire_record_iter it;
        struct wire_record r;
        assert_int_equal(wire_batch_parse(bytes, &batch, NULL), 0);
        wire_record_iter_open(&it, &batch, 1 << 20, NULL, &scratch, NULL);
        while (wire_record_next(&it, &r, NULL) == 1) {
            assert_int_equal(slice_to_int(r.value, RECORDS), batch.base_offset + r.offset_delta);
            copies[batch.base_offset + r.offset_delta]++;
        }
        next = head.base_offset + head.last_delta + 1;
    }
    bytes_free(&scratch);
    return next;
}

static void count_stored(const struct scene *s, int copies[RECORDS])
{
    for (size_t i = 0; i < s->store.n; i++)
        if (!s->store.object[i]->is_lost)
            count_records(buf_bytes(s->store.object[i]->body), copies);
}

/* The store and consumers have each record from the log start on, except for first..last. */
static void expect_all_but(struct scene *s, int64_t first, int64_t last)
{
    int stored[RECORDS] = {0}, fetched[RECORDS] = {0};
    int64_t start = partition_start(partition_of(s));
    count_stored(s, stored);
    for (struct client_fetch from = {.offset = start, .max_wait_ms = 5000, .leader_epoch = -1};
         from.offset < RECORDS;) {
        const struct wire_fetch_response *r = client_fetch(s->w, s->conn, "t", 0, &from);
        int64_t next = count_records(r->responses[0].partitions[0].records, fetched);
        assert_true(next > from.offset);
        from.offset = next;
    }
    for (int64_t i = 0; i < RECORDS; i++) {
        bool stays = i >= start && (i < first || i > last);
        assert_int_equal(stored[i], stays);
        assert_int_equal(fetched[i], stays);
    }
    assert_false(has_alarm(s));
}

static size_t count_rewritten(const struct scene *s)
{
    size_t n = 0;
    for (size_t i = 0; i < s->store.n; i++) {
        const char *name = strstr(s->store.object[i]->name, "/data/");
        struct tier_entry entry;
        n += name && tier_name_parse(slice_str(name + 1), &entry) && entry.version > 0;
    }
    return n;
}

static void test_an_erasure_rewrites_only_the_objects_with_its_records(void **state)
{
    struct scene *s = *state;
    fill_slowly(s);
    erase(s, 101, 101);
    erase(s, 102, 109);
    assert_true(is_confirmed_within(s, ERASURE_MS));
    expect_all_but(s, 101, 109);
    assert_int_equal(count_rewritten(s), 2);
    erase(s, 110, 190); /* more objects than one commit takes */
    erase(s, 10, 100);
    assert_true(is_confirmed_within(s, ERASURE_MS));
    expect_all_but(s, 10, 190);
}

/* The lag of a group at this offset, whose first record an earlier look has already timed. */
static int64_t settled_lag(struct scene *s, int64_t offset)
{
    struct broker_lag at = {.first = -1};
    for (int i = 0; i < 100 && at.first < 0; i++) {
        (void)broker_lag_look(world_broker(s->w), partition_of(s)->topic->id.bytes, 0, offset,
                              offset, true, &at);
        world_run_ms(s->w, 100);
    }
    assert_int_equal(at.first, offset);
    return at.end - offset;
}

static void test_erased_records_at_the_end_are_no_lag(void **state)
{
    struct scene *s = *state;
    fill_slowly(s);
    erase(s, 101, 101);
    erase(s, 103, RECORDS - 1);
    assert_true(is_confirmed_within(s, ERASURE_MS));
    assert_true(plog_start_offset(partition_of(s)->log) > 103);
    assert_int_equal(settled_lag(s, 103), 0);
    assert_int_equal(settled_lag(s, 101), RECORDS - 101);
    assert_int_equal(client_produce_text(s->w, s->conn, "t", 0, "new").error, 0);
    assert_int_equal(settled_lag(s, 103), RECORDS + 1 - 103);
}

static void test_an_erasure_removes_deleted_records_and_orphans(void **state)
{
    struct scene *s = *state;
    char orphan[TIER_NAME_MAX];
    fill_slowly(s);
    tiering_delete_before(world_broker(s->w), partition_of(s), 42);
    world_run_ms(s->w, SETTLE_MS);
    const struct sim_object *first = first_file(s, "/data/");
    (void)snprintf(orphan, sizeof orphan, "%s", first->name);
    strstr(orphan, "/data/")[sizeof "/data/0000"] = '1'; /* an upload that may yet be committed */
    sim_store_put(&s->store, orphan, first->body);
    world_run_ms(s->w, SETTLE_MS);
    assert_non_null(first_file(s, orphan));
    erase(s, 0, -1);
    assert_true(is_confirmed_within(s, ERASURE_MS));
    expect_all_but(s, 0, 41);
    assert_int_equal(count_rewritten(s), 1);
}

static void test_an_erasure_survives_a_crash_at_any_time(void **state)
{
    struct scene *s = *state;
    fill_slowly(s);
    for (int64_t i = 0; i < 12; i++) {
        erase(s, 50 + 5 * i, 54 + 5 * i);
        world_run_ms(s->w, 200 * i);
        restart(s);
        world_run_ms(s->w, 10);
        assert_true(is_confirmed_within(s, ERASURE_MS));
        expect_all_but(s, 50, 54 + 5 * i);
    }
}

static void test_uploads_that_wait_or_follow_lack_erased_records(void **state)
{
    struct scene *s = *state;
    set_local_bytes(s, "1000000");
    produce_batches(s, 0, RECORDS / 2);
    world_run_ms(s->w, SETTLE_MS);
    produce_batches(s, RECORDS / 2, RECORDS - 40);
    while (partition_of(s)->tier->uploads_n == 0)
        assert_true(world_step(s->w));
    produce_batches(s, RECORDS - 40, RECORDS);
    erase(s, RECORDS - 45, RECORDS - 35);
    assert_true(is_confirmed_within(s, ERASURE_MS));
    int copies[RECORDS] = {0};
    count_stored(s, copies);
    assert_int_equal(copies[RECORDS - 45], 0);
    world_run_ms(s->w, SETTLE_MS);
    expect_all_but(s, RECORDS - 45, RECORDS - 35);
}

static void test_an_erasure_waits_for_a_store_that_is_gone(void **state)
{
    struct scene *s = *state;
    fill_slowly(s);
    lose_files(s, "/");
    erase(s, 77, 77);
    assert_false(is_confirmed_within(s, ERASURE_MS));
    for (size_t i = 0; i < s->store.n; i++)
        s->store.object[i]->is_lost = false;
    assert_true(is_confirmed_within(s, ERASURE_MS));
    expect_all_but(s, 77, 77);
}

static void test_an_erasure_replaces_a_damaged_object_from_the_disk(void **state)
{
    struct scene *s = *state;
    set_local_bytes(s, "1000000");
    fill_slowly(s);
    first_file(s, "/data/")->is_damaged = true;
    erase(s, 1, 1);
    assert_true(is_confirmed_within(s, ERASURE_MS));
    expect_all_but(s, 1, 1);
}

/* Its bytes may still be readable by other means. */
static void test_an_erasure_deletes_a_damaged_object_once_it_is_skipped(void **state)
{
    struct scene *s = *state;
    fill_slowly(s);
    first_file(s, "/data/")->is_damaged = true;
    erase(s, 1, 1);
    assert_false(is_confirmed_within(s, ERASURE_MS));
    assert_true(has_alarm(s));
    int64_t skipped_end = partition_of(s)->tier->damage.end;
    assert_int_equal(tier_skip_request(world_broker(s->w), partition_of(s)->tier, 0, INT64_MAX), 1);
    assert_true(is_confirmed_within(s, ERASURE_MS));
    expect_all_but(s, 0, skipped_end - 1);
}

static void test_an_erasure_waits_for_the_purge_of_a_removed_topic(void **state)
{
    struct scene *s = *state;
    int copies[RECORDS] = {0};
    fill_slowly(s);
    struct buf *late = buf_ref(first_file(s, "/data/")->body);
    char name[TIER_NAME_MAX];
    (void)snprintf(name, sizeof name, "%s", first_file(s, "/data/")->name);
    struct slice topic = SLICE_LIT("t");
    struct wire_delete_topics_request removal = {
        .topic_names = &topic, .topic_names_n = 1, .timeout_ms = 1000};
    world_call(s->w, s->conn, WIRE_DELETE_TOPICS, 4, &removal);
    client_create_topic(s->w, s->conn, "t", 1);
    erase(s, 0, -1);
    assert_false(is_confirmed_within(s, 60000));
    sim_store_put(&s->store, name, late); /* an upload that was in flight */
    buf_unref(late);
    assert_true(is_confirmed_within(s, 900000));
    count_stored(s, copies);
    assert_int_equal(copies[0], 0);
}

#define SCENE(test) cmocka_unit_test_setup_teardown(test, scene_open, scene_close)

static bool takes_revocation(struct partition *p, int64_t first_offset, int64_t offset)
{
    struct bytes list = {0}, marker = {0};
    struct wire_batch batch;
    txn_aborted_put_revoked(&list, 1, first_offset, first_offset + 1);
    struct txn_marker m = {.producer_id = 1, .number = -1, .index = bytes_slice(&list)};
    txn_marker_build(&m, 0, &marker);
    assert_int_equal(wire_batch_parse(bytes_slice(&marker), &batch, NULL), 0);
    batch.base_offset = offset;
    bool is_taken = checkpoint_takes_batch(p, &batch);
    p->checkpoint.must_copy_again = false; /* as when the log has begun again */
    bytes_free(&list);
    bytes_free(&marker);
    return is_taken;
}

static void test_an_upload_is_final_before_its_commit(void **state)
{
    struct scene *s = *state;
    struct partition *p = topic_by_name(world_broker(s->w), SLICE_LIT("t"))->partition[0];
    s->store.drops_puts = true;
    fill(s);
    assert_true(p->tier->uploads_n > 0 && partition_tier_row(p).end == 0);
    assert_true(takes_revocation(p, RECORDS, RECORDS + 2));
    assert_false(takes_revocation(p, 0, RECORDS + 3));
}

static void test_a_second_copy_checks_earlier_revocations(void **state)
{
    struct scene *s = *state;
    struct partition *p = topic_by_name(world_broker(s->w), SLICE_LIT("t"))->partition[0];
    fill(s);
    assert_false(takes_revocation(p, 50, RECORDS + 1));
    assert_false(takes_revocation(p, 10, RECORDS));
    assert_int_equal(checkpoint_held_offset(p), 10);
    assert_true(takes_revocation(p, 10, RECORDS) && takes_revocation(p, 50, RECORDS + 1));
}

static void test_a_new_leader_cuts_a_tier_with_revoked_commits(void **state)
{
    struct scene *s = *state;
    struct partition *p = topic_by_name(world_broker(s->w), SLICE_LIT("t"))->partition[0];
    fill(s);
    assert_false(takes_revocation(p, 50, RECORDS));
    ((struct view *)world_broker(s->w)->view)->site.status.role = SITE_STANDBY;
    tiering_resign(world_broker(s->w), p);
    tiering_apply(world_broker(s->w), p);
    assert_true(p->checkpoint.must_copy_again);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SCENE(test_an_erasure_rewrites_only_the_objects_with_its_records),
        SCENE(test_erased_records_at_the_end_are_no_lag),
        SCENE(test_an_erasure_removes_deleted_records_and_orphans),
        SCENE(test_an_erasure_survives_a_crash_at_any_time),
        SCENE(test_uploads_that_wait_or_follow_lack_erased_records),
        SCENE(test_an_erasure_waits_for_the_purge_of_a_removed_topic),
        SCENE(test_an_erasure_waits_for_a_store_that_is_gone),
        SCENE(test_an_erasure_replaces_a_damaged_object_from_the_disk),
        SCENE(test_an_erasure_deletes_a_damaged_object_once_it_is_skipped),
        SCENE(test_records_are_read_across_the_border_after_a_crash),
        SCENE(test_the_alarm_for_a_lost_object_ends_when_it_is_back),
        SCENE(test_a_damaged_root_is_not_replaced_by_an_orphan),
        SCENE(test_a_lost_object_is_uploaded_again_from_the_disk),
        SCENE(test_a_scrub_writes_the_root_again),
        SCENE(test_skipping_a_lost_tier_leaves_the_log_start),
        SCENE(test_a_store_that_is_gone_is_no_damage),
        SCENE(test_known_damage_outlasts_a_missing_marker),
        SCENE(test_nothing_is_deleted_from_a_store_that_a_twin_uses),
        cmocka_unit_test_setup_teardown(test_a_copy_cannot_take_the_lease, scene_open_with_lease,
                                        scene_close),
        cmocka_unit_test_setup_teardown(test_a_copy_remembers_a_running_original,
                                        scene_open_with_lease, scene_close),
        SCENE(test_an_upload_is_final_before_its_commit),
        SCENE(test_a_second_copy_checks_earlier_revocations),
        SCENE(test_a_new_leader_cuts_a_tier_with_revoked_commits),
        SCENE(test_nothing_is_uploaded_without_a_row),
        cmocka_unit_test_setup_teardown(test_pieces_that_readers_have_left_make_room,
                                        scene_open_small_cache, scene_close),
        cmocka_unit_test(test_the_state_of_producers_omits_a_batch_across_the_start),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
