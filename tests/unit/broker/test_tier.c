/* Tiered storage on one broker, in situations that cluster_sim --tier does not bring about. */
#include "harness/client.h"
#include "harness/sim_store.h"

#include "base/mem.h"
#include "broker/partitions/tier/report.h"
#include "broker/partitions/tier/skip.h"
#include "broker/partitions/tier/verify.h"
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

static int scene_open_with(void **state, uint64_t cache_bytes)
{
    struct scene *s = *state = MEM_NEW(struct scene);
    s->w = world_new(&(struct world_options){.seed = 1,
                                             .governance_off = true,
                                             .segment_bytes = 1024,
                                             .tier_store = &s->store,
                                             .tier = {.cache_bytes = cache_bytes,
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
    return scene_open_with(state, 0);
}

static int scene_open_small_cache(void **state)
{
    return scene_open_with(state, 4000);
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
    return tier_damage_alarm(world_broker(s->w), text, sizeof text);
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
    expect_storage_error(s);
    assert_true(has_alarm(s));
    damage_files(s, "/root/", false);
    world_run_ms(s->w, 2 * SETTLE_MS);
    assert_false(has_alarm(s));
    expect_all(s);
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
static void test_skipping_a_lost_root_leaves_the_log_start(void **state)
{
    struct scene *s = *state;
    fill(s);
    lose_files(s, "/root/");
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
    assert_true(tier_store_alarm(world_broker(s->w), text, sizeof text));
    assert_non_null(strstr(text, "another cluster"));
    assert_non_null(first_file(s, orphan));
    restart(s);
    world_run_ms(s->w, 4 * SETTLE_MS);
    assert_null(first_file(s, orphan));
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

#define SCENE(test) cmocka_unit_test_setup_teardown(test, scene_open, scene_close)

int main(void)
{
    const struct CMUnitTest tests[] = {
        SCENE(test_records_are_read_across_the_border_after_a_crash),
        SCENE(test_the_alarm_for_a_lost_object_ends_when_it_is_back),
        SCENE(test_a_damaged_root_is_not_replaced_by_an_orphan),
        SCENE(test_a_lost_object_is_uploaded_again_from_the_disk),
        SCENE(test_a_scrub_writes_the_root_again),
        SCENE(test_skipping_a_lost_root_leaves_the_log_start),
        SCENE(test_a_store_that_is_gone_is_no_damage),
        SCENE(test_known_damage_outlasts_a_missing_marker),
        SCENE(test_nothing_is_deleted_from_a_store_that_a_twin_uses),
        SCENE(test_nothing_is_uploaded_without_a_row),
        cmocka_unit_test_setup_teardown(test_pieces_that_readers_have_left_make_room,
                                        scene_open_small_cache, scene_close),
        cmocka_unit_test(test_the_state_of_producers_omits_a_batch_across_the_start),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
