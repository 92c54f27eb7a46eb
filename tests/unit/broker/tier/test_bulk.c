/* Readers of many small objects. The tests count requests to the store, and simulated time. */
#include "harness/client.h"
#include "harness/sim_store.h"

#include "base/mem.h"
#include "base/minmax.h"
#include "broker/partitions/batch_identity.h"
#include "broker/partitions/tier/state.h"
#include "broker/partitions/tier/steps.h"
#include "tier/piece.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum {
    BULK_OBJECTS = 400,
    BULK_PAGE = 64,
    BULK_PARTITIONS = 80,
    BULK_REQUEST_MS = 5, /* the mean time that the world's store takes */
    BULK_STEPS_MAX = 1000000,
};

struct bulk {
    struct sim_store store;
    struct world *w;
    uint64_t conn;
    int32_t partitions_n;
    int64_t next[BULK_PARTITIONS];
    /* Since the last restart. */
    uint32_t most_downloads, responses;
    uint64_t most_bytes;
};

static struct tiering *bulk_tiering(struct bulk *s)
{
    return world_broker(s->w)->partitions.tiering;
}

static struct partition *bulk_partition(struct bulk *s, int32_t i)
{
    return topic_by_name(world_broker(s->w), SLICE_LIT("t"))->partition[i];
}

/* Each record becomes an object. The node is then restarted, so that its cache is empty. */
static struct bulk *bulk_open(int32_t partitions_n, int objects_n, uint64_t cache_bytes)
{
    const struct view_config config[] = {{SLICE_LIT("remote.storage.enable"), SLICE_LIT("true")},
                                         {SLICE_LIT("local.retention.ms"), SLICE_LIT("1000")}};
    struct bulk *s = MEM_NEW(struct bulk);
    s->w = world_new(&(struct world_options){.seed = 1,
                                             .governance_off = true,
                                             .unchecked = true,
                                             .tier_store = &s->store,
                                             .tier = {.cache_bytes = cache_bytes,
                                                      .page_entries = BULK_PAGE,
                                                      .upload_after_ms = 1000,
                                                      .commit_ms = 1000}});
    s->conn = world_connect(s->w);
    s->partitions_n = partitions_n;
    client_create_topic(s->w, s->conn, "t", partitions_n);
    struct request *r = request_new(REQUEST_CONFIG_SET);
    r->name = SLICE_LIT("t");
    r->topic = (struct request_topic){.config = config, .config_n = 2};
    struct result *result = world_request(s->w, r);
    assert_int_equal(result->code, ERR_OK);
    result_free(result);
    mem_free(result);
    world_run_ms(s->w, 5000);
    for (int i = 0; i < objects_n; i++) {
        for (int32_t k = 0; k < partitions_n; k++)
            assert_int_equal(client_produce_text(s->w, s->conn, "t", k, "record").error, 0);
        world_run_ms(s->w, i == 0 ? 10000 : 3000);
    }
    world_run_ms(s->w, 120000);
    world_crash(s->w);
    world_start(s->w, NULL);
    s->conn = world_connect(s->w);
    world_run_ms(s->w, 70000); /* the sweeps have ended, and their blocks have left the cache */
    world_run_ms(s->w, 70000);
    assert_int_equal(partition_tier_row(bulk_partition(s, 0)).objects, objects_n);
    assert_int_equal(plog_start_offset(bulk_partition(s, 0)->log), objects_n);
    return s;
}

static void bulk_close(struct bulk *s)
{
    world_free(s->w);
    sim_store_free(&s->store);
    mem_free(s);
}

static uint64_t bulk_gets(struct bulk *s)
{
    return bulk_tiering(s)->counters.operations[TIER_OP_GET];
}

static void bulk_step(struct bulk *s)
{
    assert_true(world_step(s->w));
    s->most_downloads = (uint32_t)max_i64(s->most_downloads, bulk_tiering(s)->downloads_n);
    s->most_bytes =
        (uint64_t)max_i64((int64_t)s->most_bytes, (int64_t)bulk_tiering(s)->pieces.bytes);
}

/* One Fetch for all partitions. Returns the number of batches, which must follow each other. */
static int bulk_fetch(struct bulk *s, int32_t max_bytes)
{
    struct wire_fetch_request_partition partition[BULK_PARTITIONS];
    struct wire_fetch_request_topic topic = wire_fetch_request_topic_default;
    struct wire_fetch_request req = wire_fetch_request_default;
    const struct wire_fetch_response *r = NULL;
    int n = 0;
    for (int32_t k = 0; k < s->partitions_n; k++) {
        partition[k] = wire_fetch_request_partition_default;
        partition[k].partition = k;
        partition[k].fetch_offset = s->next[k];
        partition[k].partition_max_bytes = max_bytes;
    }
    topic.topic = SLICE_LIT("t");
    topic.partitions = partition;
    topic.partitions_n = s->partitions_n;
    req.topics = &topic;
    req.topics_n = req.min_bytes = 1;
    req.max_wait_ms = 5000;
    world_send(s->w, s->conn, WIRE_FETCH, 12, &req);
    for (int i = 0; i < BULK_STEPS_MAX && !(r = world_poll(s->w, s->conn)); i++)
        bulk_step(s);
    assert_non_null(r);
    for (int32_t k = 0; r && k < s->partitions_n; k++) {
        struct slice rest = r->responses[0].partitions[k].records, bytes;
        struct log_batch batch;
        assert_true(rest.n <= (size_t)max_i64(max_bytes, 100));
        for (; tier_batch_take(&rest, &bytes, &batch); n++)
            assert_int_equal(batch.base_offset, s->next[k]++);
    }
    assert_true(n > 0);
    s->responses++;
    world_forget(s->w);
    return n;
}

static void test_small_objects_cost_one_request_each_and_overlap(void **state)
{
    struct bulk *s = bulk_open(1, BULK_OBJECTS, 0);
    uint64_t gets = bulk_gets(s);
    int64_t began_ms = world_now_ms(s->w);
    (void)state;
    while (s->next[0] < BULK_OBJECTS)
        bulk_fetch(s, 1 << 20);
    assert_in_range(bulk_gets(s) - gets, BULK_OBJECTS, BULK_OBJECTS + BULK_OBJECTS / BULK_PAGE + 3);
    assert_in_range(s->most_downloads, TIER_AHEAD_MAX / 2, TIER_AHEAD_MAX + 1);
    /* One by one, the footer and the piece would take a request each. */
    assert_in_range(world_now_ms(s->w) - began_ms, 0, 2 * BULK_REQUEST_MS * BULK_OBJECTS / 20);

    /* A distant reader gets more with each response, up to its limit. */
    world_run_ms(s->w, 70000);
    for (s->next[0] = s->responses = 0; s->next[0] < BULK_OBJECTS; world_run_ms(s->w, 200))
        bulk_fetch(s, 1 << 20);
    assert_in_range(s->responses, 1, 8 + BULK_OBJECTS / (TIER_AHEAD_MAX - 2));
    s->next[0] = 0;
    assert_in_range(bulk_fetch(s, 1000), 10, 14);

    /* A lookup downloads the root, a page and its object. */
    world_run_ms(s->w, 70000);
    gets = bulk_gets(s);
    s->next[0] = 100;
    assert_int_equal(bulk_fetch(s, 1), 1);
    world_run_ms(s->w, 100);
    assert_int_equal(bulk_gets(s) - gets, 3);

    /* A scrub does not wait for one footer after the other. */
    began_ms = world_now_ms(s->w);
    tier_verify_request(world_broker(s->w), NULL);
    for (int i = 0; i < BULK_STEPS_MAX && tier_verify_is_running(world_broker(s->w)); i++)
        bulk_step(s);
    assert_in_range(world_now_ms(s->w) - began_ms, 0, 1000 + BULK_REQUEST_MS * BULK_OBJECTS / 2);
    bulk_close(s);
}

static void test_read_ahead_stays_within_the_cache(void **state)
{
    enum { OBJECTS = 60, CACHE_BYTES = 16000 };
    struct bulk *s = bulk_open(1, OBJECTS, CACHE_BYTES);
    (void)state;
    while (s->next[0] < OBJECTS)
        bulk_fetch(s, 1 << 20);
    assert_in_range(s->most_bytes, CACHE_BYTES / 2, CACHE_BYTES);
    world_run_ms(s->w, 70000);
    assert_int_equal(bulk_tiering(s)->pieces.bytes, 0);
    assert_int_equal(bulk_tiering(s)->pieces.done_bytes, 0);
    bulk_close(s);
}

static void test_many_partitions_leave_downloads_to_other_readers(void **state)
{
    enum { OBJECTS = 4 };
    struct bulk *s = bulk_open(BULK_PARTITIONS, OBJECTS, 0);
    (void)state;
    for (int n = 0; n < BULK_PARTITIONS * OBJECTS;)
        n += bulk_fetch(s, 1 << 20);
    assert_in_range(s->most_downloads, TIER_AHEAD_MAX, TIER_DOWNLOADS_MAX - 4);
    bulk_close(s);
}

static void test_the_last_tiered_batch_is_described_without_the_store(void **state)
{
    enum { OBJECTS = 3 };
    struct bulk *s = bulk_open(1, OBJECTS, 0);
    struct broker *b = world_broker(s->w);
    struct batch_identity found;
    (void)state;
    assert_int_equal(batch_identity_find(b, bulk_partition(s, 0), OBJECTS, &found), TIER_NONE);
    for (int64_t offset = OBJECTS - 1; offset >= 0; offset--) {
        struct client_fetch from = {.offset = offset, .partition_max_bytes = 1, .leader_epoch = -1};
        struct wire_batch batch;
        enum tier_result result = batch_identity_find(b, bulk_partition(s, 0), offset, &found);
        assert_int_equal(result, offset == OBJECTS - 1 ? TIER_FOUND : TIER_WAIT);
        const struct wire_fetch_response *r = client_fetch(s->w, s->conn, "t", 0, &from);
        assert_int_equal(wire_batch_parse(r->responses[0].partitions[0].records, &batch, NULL), 0);
        assert_int_equal(batch_identity_find(b, bulk_partition(s, 0), offset, &found), TIER_FOUND);
        assert_int_equal(found.crc, batch.crc);
        assert_int_equal(found.leader_epoch, batch.partition_leader_epoch);
    }
    bulk_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_small_objects_cost_one_request_each_and_overlap),
        cmocka_unit_test(test_read_ahead_stays_within_the_cache),
        cmocka_unit_test(test_many_partitions_leave_downloads_to_other_readers),
        cmocka_unit_test(test_the_last_tiered_batch_is_described_without_the_store),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
