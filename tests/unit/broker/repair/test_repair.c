/* Damage on one replica or several: what consumers see, what is repaired from where, what is
 * reported as lost, and what a skip does. Each batch has one record. */
#include "../../../lib/expected_failure.h"
#include "../trio.h"

#include "alarm/table.h"
#include "broker/damage.h"
#include "broker/partitions/rebuild.h"
#include "broker/partitions/repair/repair.h"
#include "broker/partitions/repair/repair_state.h"
#include "broker/partitions/repair/scrub.h"
#include "log/clean.h"
#include "log/repair.h"

#include <errno.h>
#include <stdio.h>

enum { RECORDS = 40, PID = 7 };

static void put(struct trio *t, int32_t node, int from, int to, int16_t acks)
{
    uint64_t c = trio_connect(t, node, PEER_CLIENT);
    char value[32];
    for (int i = from; i < to; i++) {
        (void)snprintf(value, sizeof value, "pay 100 to %04d", i);
        assert_int_equal(trio_put(t, c, 0, acks, PID, i, value)->error_code, 0);
    }
    trio_hang_up(t, c);
}

/* Node 1 leads. All checks have expired, and a checkpoint covers everything. */
static struct trio *filled(int nodes)
{
    struct trio *t = trio_new(5, nodes, 1, nodes > 1 ? 2 : 1);
    put(t, 1, 0, RECORDS, -1);
    trio_run_ms(t, 20000);
    return t;
}

static struct plog *log_of(struct trio *t, int32_t node)
{
    return trio_part(t, node, 0)->log;
}

static struct plog_range place(struct trio *t, int32_t node, int64_t offset)
{
    struct plog_range r;
    assert_int_equal(
        plog_read(t->node[node].broker->store, log_of(t, node), offset, 1, INT64_MAX, &r, NULL), 0);
    return r;
}

static void flip(struct trio *t, int32_t node, int64_t offset, uint64_t byte)
{
    struct plog_range r = place(t, node, offset);
    assert_true(sim_disk_poke(t->node[node].disk, r.path, r.position + byte, 4));
}

static void zero(struct trio *t, int32_t node, int64_t first, int64_t last)
{
    struct plog_range a = place(t, node, first), z = place(t, node, last);
    assert_true(sim_disk_zero(t->node[node].disk, a.path, a.position,
                              z.position + z.size_bytes - a.position));
}

struct reading {
    int64_t next, records;
    int16_t error;
};

/* As a consumer does, until the end or an error; it follows the leader. */
static struct reading consume(struct trio *t, int64_t end)
{
    struct reading got = {0};
    char value[32];
    for (int tries = 0; got.next < end && !got.error && tries < 300; tries++) {
        uint64_t c = trio_connect(t, t->part[0].leader, PEER_CLIENT);
        const struct wire_fetch_response_partition *r = trio_fetch(t, c, 0, got.next);
        struct wire_batch b;
        if (r->error_code != WIRE_E_NOT_LEADER_OR_FOLLOWER)
            got.error = r->error_code;
        for (struct slice rest = r->records; rest.n;
             rest = slice_of(rest.p + b.bytes.n, rest.n - b.bytes.n)) {
            assert_int_equal(wire_batch_parse(rest, &b, NULL), 0);
            assert_int_equal(b.base_offset, got.next);
            int n = snprintf(value, sizeof value, "pay 100 to %04d", (int)got.next);
            assert_true(wire_batch_crc_ok(&b));
            assert_true(!b.records_count || memmem(b.bytes.p, b.bytes.n, value, (size_t)n));
            got.records += b.records_count;
            got.next = wire_batch_last_offset(&b) + 1;
        }
        trio_hang_up(t, c);
        trio_run_ms(t, 10);
    }
    return got;
}

static void scrub_all(struct trio *t)
{
    for (int32_t node = 1; node <= t->nodes_n; node++)
        if (t->node[node].broker)
            assert_int_equal(broker_scrub(t->node[node].broker, SLICE_NULL, NULL), 0);
    trio_run_ms(t, 4000);
}

static struct damage_summary summary(struct trio *t, int32_t node)
{
    struct damage_summary s;
    struct alarms all = {0};
    broker_damage(t->node[node].broker, &s, &all);
    alarms_free(&all);
    return s;
}

static bool has_alarm(struct trio *t, int32_t node, const char *words)
{
    struct alarms all = {0};
    broker_damage(t->node[node].broker, &(struct damage_summary){0}, &all);
    bool has = all.n > 0 && strstr(all.item[0].text, words);
    alarms_free(&all);
    return has;
}

static uint64_t skip_on(struct trio *t, int32_t node, int64_t first, int64_t last, bool force)
{
    struct damage_skip_request request = {.topic = SLICE_LIT("t"),
                                          .first = first,
                                          .last = last,
                                          .force = force,
                                          .caller = &(struct caller){0},
                                          .reason = SLICE_LIT("")};
    return broker_skip_damage(t->node[node].broker, &request);
}

static void assert_healed(struct trio *t)
{
    trio_run_ms(t, 1000);
    for (int32_t node = 1; node <= t->nodes_n; node++)
        assert_false(has_alarm(t, node, ""));
    trio_assert_same(t, 0);
}

static void test_any_byte_of_the_leader(void **state)
{
    struct trio *t = filled(3);
    uint64_t size = place(t, 1, 20).size_bytes;
    (void)state;
    for (uint64_t byte = 0; byte < size; byte++) {
        int32_t leader = t->part[0].leader;
        flip(t, leader, 20, byte);
        struct reading got = consume(t, RECORDS);
        assert_int_equal(got.error, 0);
        assert_int_equal(got.records, RECORDS);
        assert_healed(t);
        assert_int_not_equal(t->part[0].leader, leader);
        assert_int_equal(t->damage_events[DAMAGE_EVENT_FOUND], byte + 1);
        assert_int_equal(t->damage_events[DAMAGE_EVENT_REPAIRED], byte + 1);
        trio_run_ms(t, 6000);
    }
    trio_free(t);
}

/* No replica is whole, and each damaged range needs both others. */
static void test_every_replica_at_other_offsets(void **state)
{
    struct trio *t = filled(3);
    (void)state;
    zero(t, 1, 5, 24);
    zero(t, 2, 0, 14);
    zero(t, 3, 15, RECORDS - 1);
    assert_int_equal(consume(t, RECORDS).records, RECORDS);
    scrub_all(t);
    assert_healed(t);
    assert_int_equal(t->damage_events[DAMAGE_EVENT_LOST], 0);
    trio_free(t);
}

static void test_only_what_nobody_has_is_lost(void **state)
{
    struct trio *t = filled(3);
    (void)state;
    zero(t, 1, 5, 24);
    zero(t, 2, 10, 12);
    zero(t, 3, 11, 30);
    scrub_all(t);
    for (int32_t node = 1; node <= 3; node++) {
        assert_int_equal(summary(t, node).lost_ranges, 1);
        assert_true(has_alarm(t, node, "offsets 11-12 of t/0"));
    }
    struct reading got = consume(t, RECORDS);
    assert_int_equal(got.next, 11);
    assert_int_equal(got.error, WIRE_E_KAFKA_STORAGE_ERROR);
    put(t, t->part[0].leader, RECORDS, RECORDS + 5, -1);

    trio_crash(t, 2, true); /* it is still known after a start */
    trio_start(t, 2);
    TRIO_UNTIL(t, 20000, summary(t, 2).lost_ranges == 1);
    assert_int_equal(skip_on(t, 1, 11, 11, false), 0);
    assert_int_equal(skip_on(t, 1, 11, 12, false), 1);
    trio_run_ms(t, 15000); /* the others follow by themselves */
    assert_healed(t);
    got = consume(t, RECORDS + 5);
    assert_int_equal(got.error, 0);
    assert_int_equal(got.records, RECORDS + 3);
    assert_int_equal(t->damage_events[DAMAGE_EVENT_SKIPPED], 1);
    trio_free(t);
}

static void test_a_silent_replica_may_have_a_copy(void **state)
{
    (void)state;
    for (int force = 0; force < 2; force++) {
        struct trio *t = filled(3);
        flip(t, 1, 9, 70);
        flip(t, 2, 9, 70);
        trio_crash(t, 3, false);
        scrub_all(t);
        trio_run_ms(t, 10000);
        assert_int_equal(summary(t, 1).ranges, 1);
        assert_int_equal(summary(t, 1).lost_ranges, 0);
        assert_true(has_alarm(t, 1, "does not respond"));
        assert_int_equal(skip_on(t, 1, 0, RECORDS, force), force);
        trio_run_ms(t, force ? 10000 : 0);
        trio_start(t, 3);
        trio_run_ms(t, 10000);
        assert_int_equal(consume(t, RECORDS).records, RECORDS - force);
        trio_free(t);
    }
}

/* The others cannot adopt the log of node 1, but its batch shows that it has lost no tombstone. */
static void test_a_complete_batch_of_a_replica_that_has_purged_more(void **state)
{
    struct trio *t = filled(3);
    (void)state;
    plog_set_purged_offset(t->node[1].broker->store, log_of(t, 1), 30);
    flip(t, 1, 5, 70);
    flip(t, 2, 20, 70);
    flip(t, 3, 20, 70);
    scrub_all(t);
    TRIO_UNTIL(t, 20000, summary(t, 2).ranges + summary(t, 3).ranges == 0);
    assert_int_equal(plog_purged_offset(log_of(t, 2)), 0);
    trio_free(t);
}

static void miss_tombstones(int32_t last_node)
{
    struct trio *t = filled(last_node);
    trio_crash(t, last_node, false);
    t->part[0].isr = (struct trio_set){{1, 2}, last_node - 1};
    t->part[0].partition_epoch++;
    t->min_insync = last_node - 1;
    trio_publish(t);
    trio_run_ms(t, 100);
    put(t, 1, RECORDS, RECORDS + 5, -1);
    trio_run_ms(t, 20000);
    for (int32_t node = 1; node < last_node; node++) {
        plog_set_purged_offset(t->node[node].broker->store, log_of(t, node), RECORDS + 5);
        flip(t, node, 9, 70);
    }
    scrub_all(t);
    t->min_insync = 2;
    trio_start(t, last_node);
    TRIO_UNTIL(t, 30000, has_alarm(t, 1, "writ topic skip TOPIC PARTITION --force"));
    trio_run_ms(t, 10000);
    assert_false(trio_in_isr(t, 0, last_node));
    assert_int_equal(skip_on(t, 1, 0, RECORDS, true), 1);
    TRIO_UNTIL(t, 30000, trio_in_isr(t, 0, last_node));
    trio_run_ms(t, 100);
    put(t, t->part[0].leader, RECORDS + 5, RECORDS + 6, -1);
    assert_int_equal(consume(t, RECORDS + 6).records, RECORDS + 6);
    trio_free(t);
}

static void test_a_follower_that_has_missed_tombstones_keeps_the_last_copy(void **state)
{
    (void)state;
    miss_tombstones(2);
    miss_tombstones(3);
}

/* Writes then need the follower, so the alarm must name the remedy whichever node is asked last. */
static void test_the_last_copy_has_missed_tombstones_and_a_node_is_down(void **state)
{
    (void)state;
    for (int32_t behind = 2; behind <= 3; behind++) {
        struct trio *t = filled(3);
        int32_t down = behind == 2 ? 3 : 2;
        trio_crash(t, behind, false);
        t->part[0].isr = (struct trio_set){{1, down}, 2};
        t->part[0].partition_epoch++;
        trio_publish(t);
        put(t, 1, RECORDS, RECORDS + 5, -1);
        trio_crash(t, down, false);
        t->part[0].isr = (struct trio_set){{1}, 1};
        t->part[0].partition_epoch++;
        trio_publish(t);
        trio_run_ms(t, 20000);
        plog_set_purged_offset(t->node[1].broker->store, log_of(t, 1), RECORDS + 5);
        flip(t, 1, 9, 70);
        scrub_all(t);
        trio_start(t, behind);
        trio_run_ms(t, 30000);
        assert_false(trio_in_isr(t, 0, behind));
        TRIO_UNTIL(t, 30000, !t->node[1].broker->partitions.repairs->job);
        assert_true(has_alarm(t, 1, "skip TOPIC PARTITION --force --accept loses-records"));
        assert_int_equal(skip_on(t, 1, 0, RECORDS, true), 1);
        TRIO_UNTIL(t, 30000, trio_in_isr(t, 0, behind));
        assert_int_equal(consume(t, RECORDS + 5).records, RECORDS + 5);
        trio_free(t);
    }
}

static void test_one_replica(void **state)
{
    struct trio *t = filled(1);
    (void)state;
    flip(t, 1, RECORDS - 1, 10);
    struct plog_range r = place(t, 1, 3);
    assert_true(sim_disk_poke(t->node[1].disk, r.path, r.position + 66, 1));
    scrub_all(t);
    assert_true(has_alarm(t, 1, "offsets 3-3, 39-39 of t/0"));
    assert_true(sim_disk_poke(t->node[1].disk, r.path, r.position + 66, 1)); /* restored by hand */
    TRIO_UNTIL(t, 15000, summary(t, 1).lost_ranges == 1);
    assert_int_equal(skip_on(t, 1, 0, INT64_MAX, false), 1);
    trio_run_ms(t, 1000);
    put(t, 1, RECORDS, RECORDS + 1, -1);
    trio_crash(t, 1, true);
    trio_start(t, 1);
    trio_elect(t, 0, 1);
    assert_int_equal(consume(t, RECORDS + 1).records, RECORDS);
    assert_false(has_alarm(t, 1, ""));
    trio_free(t);
}

static void test_a_file_is_missing_or_short_at_the_start(void **state)
{
    (void)state;
    for (int missing = 0; missing < 2; missing++) {
        struct trio *t = filled(3);
        struct plog_range r = place(t, 2, 17);
        struct disk *d = sim_disk_disk(t->node[2].disk);
        trio_crash(t, 2, false);
        assert_int_equal(missing ? d->remove(d, r.path) : d->truncate(d, r.path, r.position + 9),
                         0);
        trio_start(t, 2);
        put(t, 1, RECORDS, RECORDS + 5, -1);
        assert_healed(t);
        assert_int_equal(summary(t, 2).repaired, 1);
        trio_free(t);
    }
}

/* A file that cannot be read or written any more is replaced by another one. */
static void test_a_file_that_the_disk_refuses(void **state)
{
    struct trio *t = filled(3);
    struct plog_range r = place(t, 1, 0);
    (void)state;
    sim_disk_fail(t->node[1].disk, SIM_DISK_READ | SIM_DISK_WRITE, r.path, 1, EIO, 0);
    assert_int_equal(consume(t, RECORDS).records, RECORDS);
    trio_run_ms(t, 3000);
    assert_healed(t);
    assert_string_not_equal(place(t, 1, 0).path, r.path);
    trio_free(t);
}

/* A retry must be known as one, so a replica that could not read its producers does not lead. */
static void test_damage_behind_the_producers_note(void **state)
{
    struct trio *t = filled(3);
    (void)state;
    plog_set_note(t->node[1].broker->store, log_of(t, 1), 0, SLICE_LIT("?")); /* all is read */
    trio_run_ms(t, 7000);
    flip(t, 1, RECORDS - 3, 70);
    trio_crash(t, 1, true);
    trio_cut(t, 1, true);
    trio_start(t, 1);
    trio_elect(t, 0, 1);
    trio_run_ms(t, 500);
    assert_int_equal(trio_part(t, 1, 0)->role, ROLE_NONE);
    trio_cut(t, 1, false);
    TRIO_UNTIL(t, 20000, summary(t, 1).repaired == 1);
    trio_elect(t, 0, 1);
    trio_run_ms(t, 1000);
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    assert_int_equal(trio_put(t, c, 0, -1, PID, RECORDS - 1, "pay 100 to 0039")->base_offset,
                     RECORDS - 1);
    assert_healed(t);
    trio_free(t);
}

/* Node 2 responds and has the record, but cannot provide it while it is unable to examine it. */
static void test_a_forced_skip_waits_for_a_busy_replica(void **state)
{
    struct trio *t = filled(3);
    (void)state;
    trio_crash(t, 3, false);
    t->node[2].broker->partitions.repairs->survey_again_ms = trio_now_ms(t) + 15000;
    plog_suspect(log_of(t, 2), 9, 10);
    flip(t, 1, 9, 70);
    assert_int_equal(broker_scrub(t->node[1].broker, SLICE_NULL, NULL), 0);
    trio_run_ms(t, 4000);
    assert_int_equal(skip_on(t, 1, 0, RECORDS, true), 1);
    TRIO_UNTIL(t, 30000, summary(t, 1).ranges == 0);
    assert_int_equal(t->damage_events[DAMAGE_EVENT_SKIPPED], 0);
    assert_int_equal(summary(t, 1).repaired, 1);
    trio_free(t);
}

static void test_records_between_lost_ranges_stay_readable(void **state)
{
    struct trio *t = filled(1);
    struct plog_range r[] = {place(t, 1, 3), place(t, 1, 12), place(t, 1, 30)};
    (void)state;
    for (int i = 0; i < 3; i++)
        assert_true(sim_disk_poke(t->node[1].disk, r[i].path, r[i].position + 70, 1));
    scrub_all(t);
    assert_int_equal(summary(t, 1).lost_ranges, 3);
    for (int64_t end = trio_now_ms(t) + 45000; trio_now_ms(t) < end && trio_step(t);)
        assert_false(repair_blocks(trio_part(t, 1, 0), 20));
    for (int i = 0; i < 3; i++) /* one attempt finds that all are restored */
        assert_true(sim_disk_poke(t->node[1].disk, r[i].path, r[i].position + 70, 1));
    TRIO_UNTIL(t, 11000, summary(t, 1).ranges == 0);
    trio_free(t);
}

static void test_producers_are_read_again_when_lost_records_return(void **state)
{
    (void)state;
    for (int restart = 0; restart < 2; restart++) {
        struct trio *t = filled(1);
        struct plog_range r = place(t, 1, RECORDS - 1);
        plog_set_note(t->node[1].broker->store, log_of(t, 1), 0, SLICE_LIT("?"));
        trio_run_ms(t, 7000);
        assert_true(sim_disk_poke(t->node[1].disk, r.path, r.position + 70, 1));
        trio_crash(t, 1, true);
        trio_start(t, 1);
        trio_elect(t, 0, 1);
        TRIO_UNTIL(t, 20000, trio_part(t, 1, 0)->role == ROLE_LEADER);
        uint64_t c = trio_connect(t, 1, PEER_CLIENT);
        assert_int_equal(trio_put(t, c, 0, -1, PID + 1, 0, "another")->error_code, 0);
        trio_hang_up(t, c);
        trio_run_ms(t, 20000); /* a note would be due */
        assert_true(sim_disk_poke(t->node[1].disk, r.path, r.position + 70, 1));
        if (restart) {
            trio_crash(t, 1, true);
            trio_start(t, 1);
            trio_elect(t, 0, 1);
        }
        trio_run_ms(t, 15000);
        c = trio_connect(t, 1, PEER_CLIENT);
        assert_int_equal(trio_put(t, c, 0, -1, PID, RECORDS - 1, "pay 100 to 0039")->base_offset,
                         RECORDS - 1);
        trio_free(t);
    }
}

/* Node 1 can neither read its producers back nor find out why. */
static void test_an_incomplete_leader_hands_over(void **state)
{
    struct trio *t = filled(3);
    struct plog_range r = place(t, 1, 0);
    (void)state;
    plog_set_note(t->node[1].broker->store, log_of(t, 1), 0, SLICE_LIT("?"));
    trio_run_ms(t, 7000);
    trio_crash(t, 1, true);
    trio_start(t, 1);
    sim_disk_fail(t->node[1].disk, SIM_DISK_READ, r.path, 1, EACCES, 0);
    rebuild_producers(t->node[1].broker, trio_part(t, 1, 0));
    for (int i = 0; i < 2; i++) {
        trio_elect(t, 0, 1);
        TRIO_UNTIL(t, 12000, t->part[0].leader != 1);
        assert_true(trio_part(t, 1, 0)->incomplete);
        assert_int_equal(consume(t, RECORDS).records, RECORDS);
    }
    trio_free(t);
}

static void test_an_incomplete_replica_sleeps_until_its_log_is_stable(void **state)
{
    struct trio *t = filled(3);
    struct partition *p = trio_part(t, 2, 0);
    struct broker *b = t->node[2].broker;
    (void)state;
    trio_produce(t, trio_connect(t, 1, PEER_CLIENT), 0, -1, 5000, PID, RECORDS, "last");
    for (int i = 0; i < 10000 && plog_end_offset(p->log) == RECORDS; i++)
        trio_step(t);
    assert_true(plog_stable_offset(p->log) < plog_end_offset(p->log));
    p->incomplete = true;
    b->partitions.repairs->wake_ms = 0;
    repair_step_all(b);
    assert_true(repair_deadline_ms(b) > b->now_ms);
    for (int i = 0; i < 10000 && plog_stable_offset(p->log) == RECORDS; i++)
        trio_step(t);
    assert_false(p->incomplete);
    trio_free(t);
}

/* Node 2 starts without a note of the first batch, which the others have removed, and then leads.
 * Returns the offset with which it answers a retry of that batch. */
static int64_t retry_below_the_start(bool is_damaged)
{
    struct trio *t = trio_new(5, 3, 1, 2);
    struct bytes note = {0};
    trio_run_ms(t, 1000);
    txn_encode(trio_part(t, 2, 0)->producers, &note);
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    assert_int_equal(trio_put(t, c, 0, -1, PID + 1, 0, "first")->base_offset, 0);
    put(t, 1, 0, RECORDS, -1);
    trio_run_ms(t, 20000);
    plog_set_note(t->node[2].broker->store, log_of(t, 2), 0, bytes_slice(&note));
    bytes_free(&note);
    trio_run_ms(t, 7000);
    if (is_damaged)
        flip(t, 2, 5, 70);
    trio_crash(t, 2, true);
    put(t, 1, RECORDS, RECORDS + 1, 1);
    TRIO_UNTIL(t, 60000, !trio_in_isr(t, 0, 2));
    start_wish(t->node[1].broker, trio_part(t, 1, 0), RECORDS / 2);
    TRIO_UNTIL(t, 60000, plog_start_offset(log_of(t, 1)) == RECORDS / 2);
    trio_start(t, 2);
    trio_run_ms(t, 15000);
    assert_true(trio_in_isr(t, 0, 2));
    trio_elect(t, 0, 2);
    trio_run_ms(t, 1000);
    const struct wire_produce_response_partition *r =
        trio_put(t, trio_connect(t, 2, PEER_CLIENT), 0, -1, PID + 1, 0, "first");
    assert_int_equal(r->error_code, 0);
    int64_t offset = r->base_offset;
    trio_free(t);
    return offset;
}

static void test_the_start_passes_damage_behind_the_producers_note(void **state)
{
    (void)state;
    assert_int_equal(retry_below_the_start(false), 0);
    expect_failure("producers-lost-with-damage", retry_below_the_start(true) == 0);
}

/* Nobody else has them, and no producer with acks=all was told that they are stored. */
static void test_damage_that_was_never_replicated(void **state)
{
    struct trio *t = filled(3);
    (void)state;
    t->refuse_alter = true;
    trio_cut(t, 1, true);
    put(t, 1, RECORDS, RECORDS + 3, 1);
    trio_run_ms(t, 6000);
    flip(t, 1, RECORDS, 70);
    trio_cut(t, 1, false);
    TRIO_UNTIL(t, 60000, t->part[0].leader != 1);
    t->refuse_alter = false;
    trio_run_ms(t, 3000);
    put(t, t->part[0].leader, RECORDS, RECORDS + 3, -1);
    assert_healed(t);
    assert_int_equal(consume(t, RECORDS + 3).records, RECORDS + 3);
    trio_free(t);
}

static void test_the_background_scrub_keeps_its_rate(void **state)
{
    struct trio *t = filled(3);
    uint64_t bytes = plog_size_bytes(log_of(t, 3));
    (void)state;
    flip(t, 3, RECORDS - 1, 70);
    t->scrub_bytes = (int64_t)bytes / 8;
    trio_crash(t, 3, false);
    trio_start(t, 3);
    trio_run_ms(t, 10000 + 4000);
    assert_in_range(t->node[3].broker->partitions.scrubber->read_bytes, bytes / 4, bytes * 3 / 4);
    assert_int_equal(summary(t, 3).found, 0);
    TRIO_UNTIL(t, 6000, summary(t, 3).scrubbed_ms > 0);
    assert_healed(t);
    assert_int_equal(summary(t, 3).repaired, 1);
    trio_free(t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_any_byte_of_the_leader),
        cmocka_unit_test(test_every_replica_at_other_offsets),
        cmocka_unit_test(test_only_what_nobody_has_is_lost),
        cmocka_unit_test(test_a_silent_replica_may_have_a_copy),
        cmocka_unit_test(test_a_complete_batch_of_a_replica_that_has_purged_more),
        cmocka_unit_test(test_a_follower_that_has_missed_tombstones_keeps_the_last_copy),
        cmocka_unit_test(test_the_last_copy_has_missed_tombstones_and_a_node_is_down),
        cmocka_unit_test(test_one_replica),
        cmocka_unit_test(test_a_file_is_missing_or_short_at_the_start),
        cmocka_unit_test(test_a_file_that_the_disk_refuses),
        cmocka_unit_test(test_damage_behind_the_producers_note),
        cmocka_unit_test(test_a_forced_skip_waits_for_a_busy_replica),
        cmocka_unit_test(test_records_between_lost_ranges_stay_readable),
        cmocka_unit_test(test_producers_are_read_again_when_lost_records_return),
        cmocka_unit_test(test_an_incomplete_leader_hands_over),
        cmocka_unit_test(test_an_incomplete_replica_sleeps_until_its_log_is_stable),
        cmocka_unit_test(test_the_start_passes_damage_behind_the_producers_note),
        cmocka_unit_test(test_damage_that_was_never_replicated),
        cmocka_unit_test(test_the_background_scrub_keeps_its_rate),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
