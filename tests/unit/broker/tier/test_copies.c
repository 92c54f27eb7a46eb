/* The copies of tiered records on one broker: a store that loses files or goes back in time, and
 * local copies that leave the disk. */
#include "harness/client.h"
#include "harness/sim_store.h"

#include "base/mem.h"
#include "broker/partitions/repair/repair_state.h"
#include "broker/partitions/start.h"
#include "broker/partitions/tier/skip.h"
#include "broker/partitions/tier/space.h"
#include "broker/partitions/tier/steps.h"
#include "broker/partitions/tier/tiering.h"
#include "catalogue/erasure/erasures.h"
#include "commands/recover/tier_search.h"
#include "harness/first_alarm.h"
#include "kafka/fetch.h"
#include "tier/piece.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

enum {
    OBJECT_RECORDS = 8,
    OFFSETS_MAX = 256,
    SETTLE_MS = 5000,
    DAY_MS = 86400000,
    WATERMARK_BYTES = 32 << 20,
};

#define BRIEFLY "1000"
#define LONG    "86400000"

struct site {
    struct sim_store store, snapshot;
    struct world *w;
    uint64_t conn;
};

static void expect_done(struct site *s, struct request *r)
{
    struct result *result = world_request(s->w, r);
    assert_int_equal(result->code, ERR_OK);
    result_free(result);
    mem_free(result);
}

static void keep_locally(struct site *s, const char *topic, const char *time_ms)
{
    const struct view_config config[] = {{SLICE_LIT("remote.storage.enable"), SLICE_LIT("true")},
                                         {SLICE_LIT("retention.ms"), SLICE_LIT("-1")},
                                         {SLICE_LIT("local.retention.ms"), slice_str(time_ms)}};
    struct request *r = request_new(REQUEST_CONFIG_SET);
    r->name = slice_str(topic);
    r->topic = (struct request_topic){.config = config, .config_n = 3};
    expect_done(s, r);
    world_run_ms(s->w, SETTLE_MS);
}

static int site_open_with(void **state, int64_t sweep_ms)
{
    struct site *s = *state = MEM_NEW(struct site);
    s->w = world_new(&(struct world_options){.seed = 1,
                                             .governance_off = true,
                                             .segment_bytes = 1024,
                                             .tier_store = &s->store,
                                             .tier = {.piece_bytes = 200,
                                                      .page_entries = 3,
                                                      .upload_after_ms = 1000,
                                                      .commit_ms = 1000,
                                                      .sweep_ms = sweep_ms}});
    s->conn = world_connect(s->w);
    client_create_topic(s->w, s->conn, "t", 1);
    keep_locally(s, "t", LONG);
    return 0;
}

static int site_open(void **state)
{
    return site_open_with(state, 2000);
}

/* No sweep finds a loss. */
static int site_open_unswept(void **state)
{
    site_open_with(state, DAY_MS);
    world_run_ms(((struct site *)*state)->w, 70000);
    return 0;
}

static int site_close(void **state)
{
    struct site *s = *state;
    world_free(s->w);
    sim_store_free(&s->store);
    sim_store_free(&s->snapshot);
    mem_free(s);
    return 0;
}

static struct partition *replica(const struct site *s, const char *topic)
{
    return topic_by_name(world_broker(s->w), slice_str(topic))->partition[0];
}

static int64_t local_start(const struct site *s, const char *topic)
{
    return plog_start_offset(replica(s, topic)->log);
}

/* Each record has its offset as its value. */
static void add_objects_to(struct site *s, const char *topic, int n, int64_t timestamp_ms)
{
    for (int i = 0; i < n * OBJECT_RECORDS; i++) {
        struct client_producer producer = CLIENT_PRODUCER_NONE;
        char text[24];
        (void)snprintf(text, sizeof text, "%lld",
                       (long long)plog_end_offset(replica(s, topic)->log));
        struct client_record record = {.value = slice_str(text), .timestamp_ms = timestamp_ms};
        assert_int_equal(client_produce(s->w, s->conn, topic, 0, &producer, &record, 1).error, 0);
        if (i % OBJECT_RECORDS == OBJECT_RECORDS - 1)
            world_run_ms(s->w, SETTLE_MS);
    }
}

static void add_objects(struct site *s, int n)
{
    add_objects_to(s, "t", n, 0);
}

static void start_again(struct site *s)
{
    world_crash(s->w);
    world_start(s->w, NULL);
    s->conn = world_connect(s->w);
}

static void go_back(struct site *s)
{
    sim_store_go_back(&s->store, &s->snapshot, replica(s, "t")->tier->prefix);
}

static void lose(const struct site *s, const char *part)
{
    for (size_t i = 0; i < s->store.n; i++)
        s->store.object[i]->is_lost |= strstr(s->store.object[i]->name, part) != NULL;
}

static struct sim_object *object_at(const struct site *s, int64_t first)
{
    char part[40];
    (void)snprintf(part, sizeof part, "/data/%016llx-", (unsigned long long)first);
    for (size_t i = 0; i < s->store.n; i++)
        if (strstr(s->store.object[i]->name, part))
            return s->store.object[i];
    fail();
    return NULL;
}

static void scrub_tier(struct site *s)
{
    tier_verify_request(world_broker(s->w), NULL);
    for (int i = 0; i < 600 && tier_verify_is_running(world_broker(s->w)); i++)
        world_run_ms(s->w, 100);
    assert_false(tier_verify_is_running(world_broker(s->w)));
}

/* Returns the offset after the batches. */
static int64_t count_batches(struct slice batches, int copies[OFFSETS_MAX])
{
    struct slice bytes;
    struct log_batch head;
    int64_t next = 0;
    while (tier_batch_take(&batches, &bytes, &head)) {
        struct wire_batch batch;
        struct wire_record_iter it;
        struct wire_record r;
        assert_int_equal(wire_batch_parse(bytes, &batch, NULL), 0);
        wire_record_iter_init(&it, batch.records, &batch, false);
        while (wire_record_next(&it, &r, NULL) == 1) {
            assert_int_equal(slice_to_int(r.value, OFFSETS_MAX),
                             batch.base_offset + r.offset_delta);
            copies[batch.base_offset + r.offset_delta]++;
        }
        next = head.base_offset + head.last_delta + 1;
    }
    return next;
}

/* A consumer gets every record from the log start on, except for those in [first, end). */
static void expect_readable_but(struct site *s, int64_t first, int64_t end)
{
    int fetched[OFFSETS_MAX] = {0};
    int64_t start = partition_start(replica(s, "t")), last = plog_end_offset(replica(s, "t")->log);
    struct client_fetch from = {.offset = start, .max_wait_ms = 9000, .leader_epoch = -1};
    while (from.offset < last) {
        const struct wire_fetch_response *r = client_fetch(s->w, s->conn, "t", 0, &from);
        int64_t next = count_batches(r->responses[0].partitions[0].records, fetched);
        assert_true(next > from.offset);
        from.offset = next;
    }
    for (int64_t i = 0; i < last; i++)
        assert_int_equal(fetched[i], i >= start && (i < first || i >= end));
    assert_int_equal(replica(s, "t")->tier->damage.end, 0);
}

/* Likewise from the store alone. */
static void expect_tiered_but(struct site *s, int64_t first, int64_t end)
{
    keep_locally(s, "t", BRIEFLY);
    assert_int_equal(local_start(s, "t"), plog_end_offset(replica(s, "t")->log));
    start_again(s);
    expect_readable_but(s, first, end);
}

static void expect_lost(const struct site *s, int64_t first, int64_t end)
{
    const struct tier_leader *l = replica(s, "t")->tier;
    assert_int_equal(l->damages_n, 1);
    assert_int_equal(l->damage.first, first);
    assert_int_equal(l->damage.end, end);
}

static void skip_all(struct site *s)
{
    assert_int_equal(tier_skip_request(world_broker(s->w), replica(s, "t")->tier, 0, INT64_MAX), 1);
    world_run_ms(s->w, 2 * SETTLE_MS);
}

/* ---- rebuilding the manifest ---- */

static void test_a_store_that_is_behind_loses_nothing_that_the_disk_has(void **state)
{
    struct site *s = *state;
    keep_locally(s, "t", BRIEFLY);
    add_objects(s, 10);
    keep_locally(s, "t", LONG);
    sim_store_snapshot(&s->store, &s->snapshot);
    add_objects(s, 4);
    go_back(s);
    start_again(s);
    expect_readable_but(s, 0, 0);
    expect_tiered_but(s, 0, 0);
}

static void test_the_objects_alone_give_the_manifest(void **state)
{
    struct site *s = *state;
    keep_locally(s, "t", BRIEFLY);
    add_objects(s, 12);
    struct partition_tier before = partition_tier_row(replica(s, "t"));
    lose(s, "/root/");
    lose(s, "/index/");
    start_again(s);
    expect_readable_but(s, 0, 0);
    struct partition_tier after = partition_tier_row(replica(s, "t"));
    assert_int_equal(after.size_bytes, before.size_bytes);
    assert_int_equal(after.objects, before.objects);
    assert_int_equal(after.newest_ms, before.newest_ms);
}

static void test_damaged_pages_are_rebuilt(void **state)
{
    struct site *s = *state;
    keep_locally(s, "t", BRIEFLY);
    add_objects(s, 12);
    for (size_t i = 0; i < s->store.n; i++)
        s->store.object[i]->is_damaged = strstr(s->store.object[i]->name, "/index/") != NULL;
    start_again(s);
    expect_readable_but(s, 0, 0);
}

/* The disk has the later part of the second of three lost objects. */
static void test_only_what_is_nowhere_is_lost_and_skipped(void **state)
{
    struct site *s = *state;
    add_objects(s, 5);
    sim_store_snapshot(&s->store, &s->snapshot);
    add_objects(s, 3);
    int64_t local = 6 * OBJECT_RECORDS + 3;
    start_wish(world_broker(s->w), replica(s, "t"), local);
    world_run_ms(s->w, SETTLE_MS);
    go_back(s);
    start_again(s);
    world_run_ms(s->w, 200); /* the root is not yet known to be missing, or is being rebuilt */
    assert_int_equal(tier_skip_request(world_broker(s->w), replica(s, "t")->tier, 0, INT64_MAX), 0);
    scrub_tier(s);
    expect_lost(s, 5 * OBJECT_RECORDS, local);
    skip_all(s);
    assert_int_equal(partition_start(replica(s, "t")), 0);
    expect_tiered_but(s, 5 * OBJECT_RECORDS, local);
    lose(s, "/root/"); /* the gap outlasts the next loss */
    start_again(s);
    expect_readable_but(s, 5 * OBJECT_RECORDS, local);
}

static void test_a_lost_object_is_found_when_it_is_put_back(void **state)
{
    struct site *s = *state;
    keep_locally(s, "t", BRIEFLY);
    add_objects(s, 4);
    lose(s, "/root/");
    lose(s, "/index/");
    struct sim_object *second = object_at(s, partition_tier_row(replica(s, "t")).oldest_end);
    second->is_lost = true;
    start_again(s);
    world_run_ms(s->w, 4 * SETTLE_MS); /* nobody reads */
    assert_true(replica(s, "t")->tier->damage.end > 0);
    second->is_lost = false;
    world_run_ms(s->w, 4 * SETTLE_MS);
    expect_readable_but(s, 0, 0);
}

static void test_a_rebuild_leaves_deleted_records_deleted(void **state)
{
    struct site *s = *state;
    keep_locally(s, "t", BRIEFLY);
    add_objects(s, 8);
    sim_store_snapshot(&s->store, &s->snapshot);
    tiering_delete_before(world_broker(s->w), replica(s, "t"), 27);
    world_run_ms(s->w, SETTLE_MS);
    go_back(s);
    start_again(s);
    expect_readable_but(s, 0, 27);
    assert_int_equal(partition_start(replica(s, "t")), 27);
}

static void erase_offsets(struct site *s, int64_t first, int64_t end)
{
    struct request *r = request_new(REQUEST_ERASE);
    struct slice guard = SLICE_LIT("loses-records");
    struct erased_range range = {.first = first, .last = end - 1, .max_timestamp = INT64_MAX / 2};
    struct erasure_partition partition = {.end = end, .records = 1, .range = &range, .range_n = 1};
    struct erasure_topic topic = {
        .id = replica(s, "t")->topic->id, .partition = &partition, .partitions_n = 1};
    r->accept = (struct name_list){&guard, 1};
    r->erasure = (struct request_erasure){.topic = &topic, .topics_n = 1, .has_digest = true};
    expect_done(s, r);
    world_run_ms(s->w, 4 * SETTLE_MS);
    assert_true(partition_tier_row(replica(s, "t")).swept > 0);
}

/* The leader has its root in the cache, so its sweep is the first to see the replaced objects. They
 * are the last copy of their other records. */
static void test_erased_records_do_not_return_with_their_objects(void **state)
{
    struct site *s = *state;
    int stored[OFFSETS_MAX] = {0};
    keep_locally(s, "t", BRIEFLY);
    add_objects(s, 8);
    sim_store_snapshot(&s->store, &s->snapshot);
    erase_offsets(s, 20, 27);
    go_back(s);
    for (int i = 0; i < 1000 && partition_tier_row(replica(s, "t")).swept > 0; i++)
        world_run_ms(s->w, 10);
    assert_int_equal(partition_tier_row(replica(s, "t")).erased, 0);
    expect_readable_but(s, 20, 27);
    world_run_ms(s->w, 4 * SETTLE_MS);
    for (size_t i = 0; i < s->store.n; i++)
        if (!s->store.object[i]->is_lost)
            count_batches(buf_bytes(s->store.object[i]->body), stored);
    for (int i = 0; i < 8 * OBJECT_RECORDS; i++)
        assert_int_equal(stored[i], i < 20 || i >= 27);
}

static uint64_t listings(const struct site *s)
{
    return world_broker(s->w)->partitions.tiering->counters.operations[TIER_OP_LIST];
}

static void test_more_lost_objects_than_a_leader_lists_cause_no_endless_search(void **state)
{
    struct site *s = *state;
    struct tier_config *config = &world_broker(s->w)->partitions.tiering->config;
    struct client_record record = {.value = SLICE_LIT("0")};
    config->object_bytes = config->piece_bytes = 1;
    config->page_entries = 128;
    for (int i = 0; i < TIER_DAMAGES_MAX + 10; i++) {
        struct client_producer producer = CLIENT_PRODUCER_NONE;
        assert_int_equal(client_produce(s->w, s->conn, "t", 0, &producer, &record, 1).error, 0);
    }
    keep_locally(s, "t", BRIEFLY);
    world_run_ms(s->w, 4 * SETTLE_MS);
    lose(s, "/data/");
    start_again(s);
    world_run_ms(s->w, 150000);
    assert_int_equal(replica(s, "t")->tier->damages_n, TIER_DAMAGES_MAX);
    uint64_t before = listings(s);
    world_run_ms(s->w, 60000);
    assert_in_range(listings(s) - before, 0, 10);
}

static void test_many_orphans_wait_until_the_needed_objects_are_listed(void **state)
{
    enum { ORPHANS = TIER_ORPHANS_MAX + 3 * TIER_SWEEP_STEP };
    struct site *s = *state;
    struct buf *body = buf_from("x", 1);
    char name[TIER_NAME_MAX];
    keep_locally(s, "t", BRIEFLY);
    add_objects(s, 2);
    struct sim_object *second = object_at(s, partition_tier_row(replica(s, "t")).oldest_end);
    size_t needed = s->store.n;
    for (uint32_t i = 0; i < ORPHANS; i++) {
        struct tier_entry orphan = {.level = TIER_LEVEL_OBJECT, .block_bytes = 100 + i};
        tier_name(replica(s, "t")->tier->prefix, &orphan, false, name);
        (void)sim_store_put(&s->store, name, body);
    }
    buf_unref(body);
    second->is_lost = true;
    world_run_ms(s->w, 2 * SETTLE_MS);
    assert_true(replica(s, "t")->tier->damage.end > 0);
    assert_int_equal(s->store.n, needed + ORPHANS);
    second->is_lost = false;
    world_run_ms(s->w, 4 * SETTLE_MS);
    assert_int_equal(s->store.n, needed);
}

/* As on a standby that is promoted between the cuts of its tier and of its log. */
static void test_a_gap_between_the_tier_and_the_log_is_reported(void **state)
{
    struct site *s = *state;
    struct broker *b = world_broker(s->w);
    add_objects(s, 1);
    s->store.drops_puts = true;
    add_objects(s, 2);
    start_wish(b, replica(s, "t"), 2 * OBJECT_RECORDS);
    tier_uploads_cancel(b, replica(s, "t")->tier);
    s->store.drops_puts = false;
    world_run_ms(s->w, 4 * SETTLE_MS);
    expect_readable_but(s, OBJECT_RECORDS, 2 * OBJECT_RECORDS);
    assert_int_equal(b->partitions.repairs->found, 1);
}

/* ---- changes of history ---- */

static struct sim_store *searched;

int __wrap_tierstore_new(struct tierstore **out, const struct tierstore_config *config,
                         struct err *err);
void __wrap_tierstore_execute(struct tierstore *store, struct tier_op *op);
void __wrap_tierstore_free(struct tierstore *store);

int __wrap_tierstore_new(struct tierstore **out, const struct tierstore_config *config,
                         struct err *err)
{
    (void)config;
    (void)err;
    *out = NULL;
    return 0;
}

void __wrap_tierstore_execute(struct tierstore *store, struct tier_op *op)
{
    (void)store;
    sim_store_execute(searched, op);
    tier_op_verify(op);
}

void __wrap_tierstore_free(struct tierstore *store)
{
    (void)store;
}

/* Gives the topic another history, and returns the one that it had. */
static const struct partition_history *swap_history(const struct view_topic *t,
                                                    const struct partition_history *h)
{
    const struct partition_history *own = t->history;
    memcpy((void *)(uintptr_t)&t->history, (const void *)&h, sizeof(uintptr_t));
    return own;
}

static void test_a_recovery_adopts_a_root_despite_a_pending_change(void **state)
{
    struct site *s = *state;
    const struct history_change pending = {.offset = HISTORY_OFFSET_PENDING};
    struct tier_search search = {0};
    struct recovery plan = {0};
    struct err err;
    add_objects(s, 1);
    const struct view *survivor = view_ref(world_broker(s->w)->view);
    const struct view_topic *t = replica(s, "t")->topic->view;
    add_objects(s, 2);
    searched = &s->store;
    const struct partition_history *own =
        swap_history(t, &(struct partition_history){.change = &pending, .n = 1});
    int rc = tier_search_run(&search, &(struct tierstore_config){0}, survivor, &plan, &err);
    (void)swap_history(t, own);
    view_unref(survivor);
    assert_int_equal(rc, 0);
    assert_int_equal(search.n, 1);
    assert_int_equal(search.found->row.end, 3 * OBJECT_RECORDS);
    tier_search_free(&search);
}

/* A standby has the first object, in an epoch that ended in a change of history at offset 3. */
static struct fetch_part fetch_as_standby(struct site *s)
{
    static struct conn conn = {.is_link = true};
    static struct request_row row = {.conn = &conn};
    static struct fetch_work work = {.owner = &row, .follower = -1, .expired = true};
    const struct history_change change = {.leader_epoch = 1, .offset = 3};
    struct partition *p = replica(s, "t");
    struct fetch_part part = {.work = &work, .partition = p, .offset = OBJECT_RECORDS};
    const struct partition_history *own =
        swap_history(p->topic->view, &(struct partition_history){.change = &change, .n = 1});
    assert_true(fetch_has_parted(world_broker(s->w), &part));
    (void)swap_history(p->topic->view, own);
    return part;
}

static void test_a_standby_is_told_if_its_last_record_cannot_be_read(void **state)
{
    struct site *s = *state;
    keep_locally(s, "t", BRIEFLY);
    add_objects(s, 2);
    start_again(s);
    plog_reset(world_broker(s->w)->store, replica(s, "t")->log, 2 * OBJECT_RECORDS); /* no epochs */
    world_broker(s->w)->partitions.tiering->config.has_store = false;
    assert_int_equal(fetch_as_standby(s).error, WIRE_E_KAFKA_STORAGE_ERROR);
    world_broker(s->w)->partitions.tiering->config.has_store = true;
    lose(s, "/data/");
    world_run_ms(s->w, 4 * SETTLE_MS);
    struct fetch_part part = fetch_as_standby(s);
    assert_true(part.error == 0 && part.diverges);
    assert_int_equal(part.diverging_end, 3);
}

/* ---- reading back ---- */

/* Other partitions have all turns. */
static void test_a_partition_that_waits_for_its_turn_keeps_its_records(void **state)
{
    struct site *s = *state;
    struct broker *b = world_broker(s->w);
    struct tiering *all = b->partitions.tiering;
    add_objects(s, 2);
    all->read_backs_n += TIER_READ_BACKS_MAX;
    world_set_space(s->w, WATERMARK_BYTES + 100, WATERMARK_BYTES);
    for (int i = 0; i < 10; i++) {
        all->read_back_ms = b->now_ms;
        world_run_ms(s->w, TIER_TICK_MS / 2);
    }
    assert_int_equal(local_start(s, "t"), 0);
    world_run_ms(s->w, SETTLE_MS); /* the store does not respond to them any more */
    assert_int_equal(local_start(s, "t"), 2 * OBJECT_RECORDS);
    all->read_backs_n -= TIER_READ_BACKS_MAX;
}

static void test_uploads_that_the_store_drops_stay_on_the_disk(void **state)
{
    struct site *s = *state;
    char text[1000];
    keep_locally(s, "t", BRIEFLY);
    s->store.drops_puts = true;
    add_objects(s, 5);
    assert_int_equal(local_start(s, "t"), 0);
    assert_true(first_alarm(tier_store_alarm, world_broker(s->w), text, sizeof text));
    assert_non_null(strstr(text, "confirms an upload"));
    s->store.drops_puts = false;
    expect_tiered_but(s, 0, 0);
}

static void
test_an_object_that_was_lost_since_its_upload_is_stored_before_its_records_go(void **state)
{
    struct site *s = *state;
    add_objects(s, 6);
    object_at(s, 0)->is_lost = true;
    object_at(s, 3 * OBJECT_RECORDS)->is_damaged = true;
    expect_tiered_but(s, 0, 0);
}

/* ---- local copies ---- */

static void test_timestamps_in_the_future_keep_nothing_on_the_disk(void **state)
{
    struct site *s = *state;
    keep_locally(s, "t", "60000");
    add_objects_to(s, "t", 2, world_now_ms(s->w) + 1800000);
    assert_int_equal(local_start(s, "t"), 0);
    world_run_ms(s->w, 60000);
    assert_int_equal(local_start(s, "t"), 2 * OBJECT_RECORDS);
    expect_readable_but(s, 0, 0);
}

static void test_old_records_go_as_soon_as_they_are_tiered(void **state)
{
    struct site *s = *state;
    keep_locally(s, "t", "600000");
    add_objects_to(s, "t", 2, world_now_ms(s->w) - 700000);
    assert_int_equal(local_start(s, "t"), 2 * OBJECT_RECORDS);
}

static void test_a_disk_that_fills_up_loses_its_oldest_copies(void **state)
{
    struct site *s = *state;
    client_create_topic(s->w, s->conn, "u", 1);
    keep_locally(s, "u", LONG);
    add_objects_to(s, "u", 4, 0);
    add_objects(s, 4);
    world_set_space(s->w, 1 << 30, WATERMARK_BYTES);
    world_set_space(s->w, 2 * WATERMARK_BYTES - 100, WATERMARK_BYTES);
    world_run_ms(s->w, SETTLE_MS);
    assert_true(local_start(s, "u") > 0 && local_start(s, "u") < 4 * OBJECT_RECORDS);
    assert_int_equal(local_start(s, "t"), 0);

    world_set_space(s->w, WATERMARK_BYTES - 100, WATERMARK_BYTES);
    assert_false(broker_is_full(world_broker(s->w)));
    world_run_ms(s->w, SETTLE_MS);
    assert_int_equal(local_start(s, "u"), 4 * OBJECT_RECORDS);
    assert_int_equal(local_start(s, "t"), 4 * OBJECT_RECORDS);
    world_set_space(s->w, WATERMARK_BYTES - 100, WATERMARK_BYTES);
    assert_true(broker_is_full(world_broker(s->w)));
    expect_readable_but(s, 0, 0);
}

static void test_an_import_waits_for_its_uploads_when_space_is_short(void **state)
{
    struct site *s = *state;
    struct broker *b = world_broker(s->w);
    add_objects(s, 1);
    s->store.drops_puts = true;
    assert_false(tier_space_holds_import(b, replica(s, "t")));
    add_objects(s, 1);
    for (int i = 0; i < 3; i++) {
        world_set_space(s->w, 2 * WATERMARK_BYTES - 100000, WATERMARK_BYTES);
        world_run_ms(s->w, SETTLE_MS);
        assert_true(tier_space_holds_import(b, replica(s, "t")));
    }
    assert_false(broker_is_full(b));
    s->store.drops_puts = false;
    world_run_ms(s->w, SETTLE_MS);
    world_set_space(s->w, 2 * WATERMARK_BYTES - 100000, WATERMARK_BYTES);
    assert_false(tier_space_holds_import(b, replica(s, "t"))); /* waiting would free nothing */
}

static void test_an_import_continues_when_the_disk_has_room_again(void **state)
{
    struct site *s = *state;
    struct broker *b = world_broker(s->w);
    add_objects(s, 1);
    s->store.drops_puts = true;
    assert_false(tier_space_holds_import(b, replica(s, "t")));
    add_objects(s, 1);
    world_set_space(s->w, 2 * WATERMARK_BYTES - 100000, WATERMARK_BYTES);
    world_run_ms(s->w, SETTLE_MS);
    assert_true(tier_space_holds_import(b, replica(s, "t")));
    world_set_space(s->w, 1 << 30, WATERMARK_BYTES);
    assert_false(tier_space_holds_import(b, replica(s, "t")));
}

static void test_a_high_watermark_is_not_doubled(void **state)
{
    struct site *s = *state;
    const uint64_t gib = 1 << 30;
    add_objects(s, 2);
    world_set_space(s->w, 150 * gib, 100 * gib);
    world_run_ms(s->w, SETTLE_MS);
    assert_int_equal(local_start(s, "t"), 0);
    world_set_space(s->w, 100 * gib + gib / 2, 100 * gib);
    world_run_ms(s->w, SETTLE_MS);
    assert_int_equal(local_start(s, "t"), 2 * OBJECT_RECORDS);
}

#define SITE(test)    cmocka_unit_test_setup_teardown(test, site_open, site_close)
#define UNSWEPT(test) cmocka_unit_test_setup_teardown(test, site_open_unswept, site_close)

int main(void)
{
    const struct CMUnitTest tests[] = {
        SITE(test_a_store_that_is_behind_loses_nothing_that_the_disk_has),
        SITE(test_the_objects_alone_give_the_manifest),
        SITE(test_damaged_pages_are_rebuilt),
        SITE(test_only_what_is_nowhere_is_lost_and_skipped),
        SITE(test_a_lost_object_is_found_when_it_is_put_back),
        SITE(test_a_rebuild_leaves_deleted_records_deleted),
        SITE(test_erased_records_do_not_return_with_their_objects),
        UNSWEPT(test_more_lost_objects_than_a_leader_lists_cause_no_endless_search),
        SITE(test_many_orphans_wait_until_the_needed_objects_are_listed),
        SITE(test_a_gap_between_the_tier_and_the_log_is_reported),
        SITE(test_a_recovery_adopts_a_root_despite_a_pending_change),
        SITE(test_a_standby_is_told_if_its_last_record_cannot_be_read),
        SITE(test_a_partition_that_waits_for_its_turn_keeps_its_records),
        SITE(test_uploads_that_the_store_drops_stay_on_the_disk),
        UNSWEPT(test_an_object_that_was_lost_since_its_upload_is_stored_before_its_records_go),
        SITE(test_timestamps_in_the_future_keep_nothing_on_the_disk),
        SITE(test_old_records_go_as_soon_as_they_are_tiered),
        SITE(test_a_disk_that_fills_up_loses_its_oldest_copies),
        SITE(test_an_import_waits_for_its_uploads_when_space_is_short),
        SITE(test_an_import_continues_when_the_disk_has_room_again),
        SITE(test_a_high_watermark_is_not_doubled),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
