/* The records that a queue has begun become dead letters before retention or compaction. */
#include "queue_redrive.h"

#include "broker/partitions/unfinished.h"
#include "harness/sim_store.h"

#define DELAYED       ",\"retry\":[\"25d\"]"
#define RETENTION(of) ",\"retention\":{" of "}"
#define FOR_A_DAY     RETENTION("\"time\":\"1d\"")
#define COMPACTED                                                                                  \
    RETENTION("\"cleanup\":\"compact\"")                                                           \
    ",\"compaction\":{\"max_lag\":\"2s\",\"delete_retention\":\"5s\"},\"key\":{\"format\":"        \
    "\"string\"}"
#define POLICY(max)                                                                                \
    "[{\"kind\":\"Policy\",\"name\":\"p\",\"prefix\":\"" JOBS "\",\"retention\":{\"max\":\"" max   \
    "\"}}]"

enum { HOUR_MS = 3600000, SETTLE_MS = 10000, LOCK_MS = 10 * HOUR_MS };

static int64_t log_start(struct shop *s)
{
    return client_list_offset(s->w, world_connect(s->w), JOBS, 0, -2);
}

/* The keys of a topic's records, which have one letter each. */
static const char *keys_of(struct shop *s, const char *topic)
{
    struct client_fetched got[16];
    char *keys = arena_zalloc(world_arena(s->w), 17, 1);
    if (!topic_by_name(world_broker(s->w), slice_str(topic)))
        return keys;
    size_t n = client_read_gaps(s->w, world_connect(s->w), topic, 0, 0, got, 16);
    for (size_t i = 0; i < n; i++)
        keys[i] = (char)got[i].key.p[0];
    return keys;
}

static void assert_reason(struct shop *s, int64_t offset, const char *expected)
{
    struct client_fetched got[16];
    assert_true(client_read_all(s->w, world_connect(s->w), DEAD, 0, 0, got, 16) > (size_t)offset);
    struct slice why = header_of(&got[offset], "writ-retry-reason");
    assert_string_equal(arena_printf(world_arena(s->w), "%.*s", SLICE_FMT(why)), expected);
}

static void assert_lost(struct shop *s, int records)
{
    assert_true(metrics_have(
        s, arena_printf(world_arena(s->w), "\nwrit_queue_lost_records_total %d\n", records)));
}

static void go_to_hour(struct shop *s, int64_t hour)
{
    world_set_time(s->w, hour * HOUR_MS);
    world_run_ms(s->w, SETTLE_MS);
}

static void restart_at_hour(struct shop *s, int64_t hour)
{
    world_crash(s->w);
    world_set_time(s->w, hour * HOUR_MS);
    world_start(s->w, NULL);
    world_run_ms(s->w, SETTLE_MS);
    s->conn = world_connect(s->w);
}

/* a is accepted, b released, c locked, and d has not been reached. */
static struct worker begin_jobs(struct shop *s)
{
    struct worker k = worker_of(s->w, "a");
    k.settings.lock_ms = LOCK_MS;
    put_jobs(s, 0, "abcd");
    assert_string_equal(take(&k, 3), "0-2x1");
    assert_int_equal(answer(&k, 0, 0, QUEUE_ACCEPT), 0);
    assert_int_equal(answer(&k, 1, 1, QUEUE_RELEASE), 0);
    return k;
}

static void put_kib(struct shop *s, int kib)
{
    static const uint8_t value[1024];
    struct client_producer none = CLIENT_PRODUCER_NONE;
    struct client_record r = {.key = "z", .value = slice_of(value, sizeof value)};
    for (int i = 0; i < kib; i++)
        assert_int_equal(client_produce(s->w, s->conn, JOBS, 0, &none, &r, 1).error, 0);
}

/* ---- retention ---- */

static void test_begun_records_become_dead_letters_after_a_second_period(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, FOR_A_DAY DELAYED);
    struct worker k = begin_jobs(&s);
    go_to_hour(&s, 47);
    assert_string_equal(keys_of(&s, DEAD), "");
    assert_int_equal(log_start(&s), 1);
    go_to_hour(&s, 49);
    assert_string_equal(keys_of(&s, DEAD), "b");
    assert_int_equal(log_start(&s), 2); /* the worker may still finish c */
    world_run_ms(s.w, UNFINISHED_LOCK_WAIT_MS);
    assert_string_equal(keys_of(&s, DEAD), "bc");
    assert_int_equal(log_start(&s), 4);
    assert_reason(&s, 0,
                  "retention was about to remove the record before the group had finished it; it "
                  "was last released with the reason: no such address");
    assert_lost(&s, 1);
    assert_int_equal(answer(&k, 2, 2, QUEUE_ACCEPT), WIRE_E_INVALID_RECORD_STATE);
    assert_int_equal(redrive(&s, 0)->missing, 0);
    assert_string_equal(take(&k, 9), "1-1x1");
    assert_string_equal(k.values, "b,");
    world_free(s.w);
}

static void test_a_worker_can_finish_an_expiring_record(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, FOR_A_DAY DELAYED);
    struct worker k = begin_jobs(&s);
    go_to_hour(&s, 49);
    assert_string_equal(take(&k, 9), "");
    assert_int_equal(answer(&k, 2, 2, QUEUE_ACCEPT), 0);
    world_run_ms(s.w, 2000);
    assert_int_equal(log_start(&s), 4);
    assert_string_equal(keys_of(&s, DEAD), "b");
    world_free(s.w);
}

static void test_a_queue_that_nobody_has_opened_since_a_restart(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, FOR_A_DAY);
    struct worker k = worker_of(s.w, "a");
    put_jobs(&s, 0, "abc");
    assert_string_equal(take(&k, 2), "0-1x1"); /* and it acknowledges nothing */
    world_run_ms(s.w, 500);
    restart_at_hour(&s, 1000);
    assert_int_equal(log_start(&s), 3);
    assert_string_equal(keys_of(&s, DEAD), "ab");
    assert_reason(&s, 1,
                  "retention was about to remove the record before the group had finished it");
    world_free(s.w);
}

static void test_records_that_wait_for_their_key_are_begun(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, FOR_A_DAY DELAYED ",\"queue\":{\"ordering\":\"key\"}");
    struct worker k = worker_of(s.w, "a");
    put_jobs(&s, 0, "aaa");
    assert_string_equal(take(&k, 9), "0-0x1");
    assert_int_equal(answer(&k, 0, 0, QUEUE_RELEASE), 0);
    go_to_hour(&s, 40);
    put_jobs(&s, 0, "a");
    assert_string_equal(take(&k, 9), "");
    go_to_hour(&s, 49);
    assert_string_equal(keys_of(&s, DEAD), "aaa");
    assert_string_equal(take(&k, 9), "3-3x1");
    world_free(s.w);
}

static void test_retention_by_size(void **state)
{
    (void)state;
    for (int restarts = 0; restarts < 2; restarts++) {
        struct shop s = open_jobs(1, RETENTION("\"time\":\"forever\",\"bytes\":\"64KiB\"") DELAYED);
        (void)begin_jobs(&s);
        if (restarts) {
            world_crash(s.w);
            world_start(s.w, NULL);
            s.conn = world_connect(s.w);
        }
        put_kib(&s, 600);
        world_run_ms(s.w, UNFINISHED_LOCK_WAIT_MS + SETTLE_MS);
        assert_true(log_start(&s) > 200);
        assert_string_equal(keys_of(&s, DEAD), "bc");
        world_free(s.w);
    }
}

static void test_limits_on_the_data_make_no_dead_letters(void **state)
{
    (void)state;
    static const struct {
        const char *fields, *policy, *letters;
    } cases[] = {
        {FOR_A_DAY ",\"personal\":{\"mode\":\"label\",\"subject\":\"key\"},\"index\":[\"key\"]",
         NULL, ""},
        {FOR_A_DAY, POLICY("1d"), ""},
        {FOR_A_DAY, POLICY("3d"), ""}, /* it passed while the node was down */
        {FOR_A_DAY, POLICY("30d"), "bc"},
        {FOR_A_DAY DROPS, NULL, ""},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct shop s = open_jobs(1, cases[i].fields);
        if (cases[i].policy)
            world_apply(s.w, cases[i].policy);
        (void)begin_jobs(&s);
        restart_at_hour(&s, 100);
        assert_int_equal(log_start(&s), 4);
        assert_string_equal(keys_of(&s, DEAD), cases[i].letters);
        assert_lost(&s, 3 - (int)strlen(cases[i].letters));
        world_free(s.w);
    }
}

static void test_dead_letters_that_cannot_be_written_hold_the_topic_for_a_while(void **state)
{
    (void)state;
    static char group[241];
    struct shop s = open_jobs(1, FOR_A_DAY);
    struct worker k = worker_of(s.w, "a");
    k.group = memset(group, 'g', sizeof group - 1); /* too long for a dead-letter topic */
    put_jobs(&s, 0, "a");
    assert_string_equal(take(&k, 1), "0-0x1");
    go_to_hour(&s, 49);
    world_run_ms(s.w, UNFINISHED_WAIT_MS - 2 * SETTLE_MS);
    assert_int_equal(log_start(&s), 0);
    world_run_ms(s.w, 2 * SETTLE_MS);
    assert_int_equal(log_start(&s), 1);
    assert_lost(&s, 1);
    world_free(s.w);
}

static void test_a_full_room_stops_the_queue_but_not_these_letters(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, FOR_A_DAY DELAYED);
    struct worker k = worker_of(s.w, "a");
    world_set_space(s.w, 50 << 10, 0); /* room for 10 KiB */
    put_kib(&s, 12);
    put_jobs(&s, 0, "a");
    assert_string_equal(take(&k, 13), "0-12x1");
    assert_int_equal(answer(&k, 12, 12, QUEUE_RELEASE), 0);
    assert_int_equal(answer(&k, 0, 11, QUEUE_REJECT), 0);
    world_run_ms(s.w, SETTLE_MS);
    go_to_hour(&s, 49);
    assert_int_equal(log_start(&s), 13);
    assert_string_equal(keys_of(&s, DEAD), "zzzzzzzzzzzza");
    put_jobs(&s, 0, "b");
    assert_string_equal(take(&k, 1), "");
    world_set_space(s.w, 1 << 30, 0);
    world_run_ms(s.w, SETTLE_MS);
    assert_string_equal(take(&k, 1), "13-13x1");
    world_free(s.w);
}

/* ---- tiered storage ---- */

static struct shop open_tiered(struct sim_store *store, const char *fields)
{
    /* Manifests are rare, so retention would fall behind if it passed one object with each. */
    struct shop s = shop_open(&(struct world_options){
        .seed = 1,
        .groups_partitions = 2,
        .segment_bytes = 4096,
        .tier_store = store,
        .tier = {.upload_after_ms = 1000, .commit_ms = 20000, .sweep_ms = 2000}});
    apply_jobs(&s, fields);
    return s;
}

static void tier_some(struct shop *s, int objects)
{
    for (int i = 0; i < objects; i++) {
        put_kib(s, 8);
        world_run_ms(s->w, 3000);
    }
    world_run_ms(s->w, 25000);
}

static void test_tiered_records_by_time(void **state)
{
    (void)state;
    struct sim_store store = {0};
    struct shop s = open_tiered(&store, RETENTION("\"time\":\"1d\",\"local\":\"1s\"") DELAYED);
    (void)begin_jobs(&s);
    tier_some(&s, 3);
    assert_true(client_list_offset(s.w, s.conn, JOBS, 0, -4) > 4); /* the local start */
    restart_at_hour(&s, 49);
    assert_int_equal(log_start(&s), 28);
    assert_string_equal(keys_of(&s, DEAD), "bc");
    world_free(s.w);
    sim_store_free(&store);
}

static void test_tiered_records_by_size(void **state)
{
    (void)state;
    struct sim_store store = {0};
    struct shop s = open_tiered(&store, RETENTION("\"bytes\":\"32KiB\",\"local\":\"1s\"") DELAYED);
    (void)begin_jobs(&s);
    tier_some(&s, 20);
    world_run_ms(s.w, UNFINISHED_LOCK_WAIT_MS);
    assert_in_range(log_start(&s), 164 - 48, 164 - 30);
    assert_string_equal(keys_of(&s, DEAD), "bc");
    world_free(s.w);
    sim_store_free(&store);
}

/* ---- compaction ---- */

static void test_compaction_gives_up_only_what_it_removes(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, COMPACTED DELAYED);
    struct worker k = begin_jobs(&s);
    world_run_ms(s.w, 2 * SETTLE_MS);
    put_jobs(&s, 0, "ad");
    world_run_ms(s.w, 2 * SETTLE_MS);
    assert_string_equal(keys_of(&s, JOBS), "bcad");
    assert_string_equal(keys_of(&s, DEAD), "");
    put_jobs(&s, 0, "bc");
    world_run_ms(s.w, 2 * SETTLE_MS);
    assert_string_equal(keys_of(&s, JOBS), "adbc");
    assert_string_equal(keys_of(&s, DEAD), "bc");
    assert_reason(&s, 1,
                  "compaction was about to remove the record before the group had finished it");
    assert_string_equal(take(&k, 9), "4-7x1");
    world_free(s.w);
}

static void test_a_compacted_record_returns_as_a_copy(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, COMPACTED ",\"retry\":[\"1m\"]");
    struct worker k = worker_of(s.w, "a");
    put_jobs(&s, 0, "abc");
    assert_string_equal(take(&k, 9), "0-2x1");
    assert_int_equal(answer(&k, 0, 2, QUEUE_RELEASE), 0);
    put_jobs(&s, 0, "b");
    restart_at_hour(&s, 1);
    assert_string_equal(keys_of(&s, JOBS), "acb");
    assert_string_equal(keys_of(&s, DEAD), "b");
    assert_int_equal(redrive(&s, 0)->missing, 0);
    restart_at_hour(&s, 2);
    k.wait_ms = 1000;
    assert_string_equal(take(&k, 9), "0-0x2");
    assert_string_equal(take(&k, 9), "1-1x1");
    assert_string_equal(k.values, "b,");
    assert_string_equal(take(&k, 9), "2-2x2 3-3x1");
    assert_int_equal(client_list_offset(s.w, s.conn, RETRIES, 0, -2), 0);
    assert_int_equal(answer(&k, 1, 1, QUEUE_ACCEPT), 0);
    world_run_ms(s.w, 2000);
    assert_int_equal(client_list_offset(s.w, s.conn, RETRIES, 0, -2), 1);
    world_free(s.w);
}

static void test_a_begun_tombstone_outlasts_its_time(void **state)
{
    (void)state;
    struct shop s = open_jobs(1, COMPACTED DELAYED);
    struct worker k = worker_of(s.w, "a");
    struct client_producer none = CLIENT_PRODUCER_NONE;
    struct client_record tombstone = {.key = "a"};
    assert_int_equal(client_produce(s.w, s.conn, JOBS, 0, &none, &tombstone, 1).error, 0);
    put_jobs(&s, 0, "b");
    assert_string_equal(take(&k, 1), "0-0x1");
    assert_int_equal(answer(&k, 0, 0, QUEUE_RELEASE), 0);
    world_run_ms(s.w, 3 * SETTLE_MS);
    assert_string_equal(keys_of(&s, JOBS), "b");
    assert_string_equal(keys_of(&s, DEAD), "a");
    world_free(s.w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_begun_records_become_dead_letters_after_a_second_period),
        cmocka_unit_test(test_a_worker_can_finish_an_expiring_record),
        cmocka_unit_test(test_a_queue_that_nobody_has_opened_since_a_restart),
        cmocka_unit_test(test_records_that_wait_for_their_key_are_begun),
        cmocka_unit_test(test_retention_by_size),
        cmocka_unit_test(test_limits_on_the_data_make_no_dead_letters),
        cmocka_unit_test(test_dead_letters_that_cannot_be_written_hold_the_topic_for_a_while),
        cmocka_unit_test(test_a_full_room_stops_the_queue_but_not_these_letters),
        cmocka_unit_test(test_tiered_records_by_time),
        cmocka_unit_test(test_tiered_records_by_size),
        cmocka_unit_test(test_compaction_gives_up_only_what_it_removes),
        cmocka_unit_test(test_a_compacted_record_returns_as_a_copy),
        cmocka_unit_test(test_a_begun_tombstone_outlasts_its_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
