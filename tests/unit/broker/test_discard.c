/* A replica saves the records that it discards, and removes the copy when they are due. */
#include "trio.h"

#include "alarm/table.h"
#include "broker/health.h"
#include "broker/partitions/discard_state.h"
#include "catalogue/erasure/erasures.h"
#include "catalogue/outage.h"
#include "log/discarded.h"

#include <errno.h>

enum { COMMON = 5, OWN = 3, LATER = 7, OLD_BYTES = 1000 };
#define YEAR_MS (INT64_C(365) * 86400000)

static void put(struct trio *t, int32_t node, int16_t acks, int n)
{
    uint64_t c = trio_connect(t, node, PEER_CLIENT);
    for (int i = 0; i < n; i++)
        assert_int_equal(trio_put(t, c, 0, acks, -1, -1, "x")->error_code, 0);
}

/* Node 1 is cut off, and has records that the new leader has replaced. */
static struct trio *diverge(uint64_t seed)
{
    struct trio *t = trio_new(seed, 3, 1, 2);
    put(t, 1, -1, COMMON);
    trio_cut(t, 1, true);
    put(t, 1, 1, OWN);
    t->part[0].isr = (struct trio_set){{2, 3}, 2};
    trio_elect(t, 0, 2);
    trio_run_ms(t, 100);
    put(t, 2, -1, LATER);
    return t;
}

static void rejoin(struct trio *t)
{
    trio_cut(t, 1, false);
    TRIO_UNTIL(t, 30000, trio_in_isr(t, 0, 1));
    trio_assert_same(t, 0);
}

static void count_name(void *n, const char *name)
{
    (void)name;
    ++*(int *)n;
}

static int files_n(const struct trio *t)
{
    struct disk *d = sim_disk_disk(t->node[1].disk);
    int n = 0;
    (void)d->list(d, DISCARDED_DIR, count_name, &n);
    return n;
}

static struct discarded_file *saved(const struct trio *t)
{
    assert_int_equal(files_n(t), 1);
    return store_discarded(t->node[1].broker->store)->first;
}

static void test_a_power_cut_at_any_moment_leaves_one_copy(void **state)
{
    (void)state;
    bool is_in_sync = false;
    for (uint64_t steps = 0; !is_in_sync; steps++) {
        struct trio *t = diverge(1 + steps % 3);
        struct slice log = trio_log(t, 1, 0, COMMON + OWN);
        struct slice tail = slice_from(log, trio_log(t, 1, 0, COMMON).n);
        trio_cut(t, 1, false);
        while (store_discarded(t->node[1].broker->store)->n == 0 && !trio_in_isr(t, 0, 1))
            assert_true(trio_step(t));
        for (uint64_t i = 0; i < steps; i++)
            (void)trio_step(t);
        is_in_sync = trio_in_isr(t, 0, 1);
        trio_crash(t, 1, true);
        trio_start(t, 1);
        rejoin(t);
        char path[DISK_PATH_MAX], bytes[1024];
        struct disk *d = sim_disk_disk(t->node[1].disk);
        discarded_path(&saved(t)->name, path);
        assert_int_equal(d->read(d, path, 0, bytes, sizeof bytes), tail.n);
        assert_memory_equal(bytes, tail.p, tail.n);
        trio_free(t);
    }
}

static void test_a_failing_disk_does_not_stop_replication(void **state)
{
    (void)state;
    for (uint64_t times = 0; times < 2; times++) { /* always, and once */
        struct trio *t = diverge(1);
        sim_disk_fail(t->node[1].disk, SIM_DISK_WRITE, DISCARDED_DIR, 1, ENOSPC, times);
        rejoin(t);
        assert_int_equal(files_n(t), times);
        trio_free(t);
    }
}

static void test_nothing_is_saved_beyond_the_limit(void **state)
{
    (void)state;
    struct trio *t = diverge(1);
    trio_set_full(t, 1, false);
    t->node[1].broker->total_bytes = 1000;
    trio_publish(t);
    rejoin(t);
    assert_int_equal(files_n(t), 0);
    trio_free(t);
}

static void test_the_copy_is_removed_when_it_is_due(void **state)
{
    enum { BY_RETENTION, BY_LOG_START, CAUSES };
    (void)state;
    for (int cause = 0; cause < CAUSES; cause++) {
        struct trio *t = diverge(1);
        rejoin(t);
        start_wish(t->node[2].broker, trio_part(t, 2, 0), COMMON + OWN - 1);
        saved(t)->name.saved_ms -= YEAR_MS;
        trio_run_ms(t, 5000);
        assert_int_equal(saved(t)->state, DISCARDED_SAVED);
        saved(t)->name.saved_ms += YEAR_MS;
        assert_int_equal(saved(t)->name.first, COMMON);
        if (cause == BY_RETENTION) {
            trio_cut(t, 1, true); /* so that its log start stays */
            t->retention_ms = 1000;
            trio_publish(t);
        } else {
            start_wish(t->node[2].broker, trio_part(t, 2, 0), COMMON + OWN);
        }
        TRIO_UNTIL(t, 5000, files_n(t) == 0);
        trio_free(t);
    }
}

static void test_a_copy_that_expires_is_not_begun_again(void **state)
{
    (void)state;
    struct trio *t = diverge(1);
    struct discarded_files *all = store_discarded(t->node[1].broker->store);
    t->retention_ms = YEAR_MS;
    trio_publish(t);
    trio_cut(t, 1, false);
    while (all->n == 0)
        assert_true(trio_step(t));
    all->first->name.newest_ms -= 2 * YEAR_MS;
    rejoin(t);
    trio_run_ms(t, 5000);
    assert_int_equal(all->n, 1);
    assert_int_equal(all->first->state, DISCARDED_REMOVED);
    trio_free(t);
}

static void test_space_returns_on_a_full_disk_and_after_a_manual_removal(void **state)
{
    (void)state;
    for (int is_manual = 0; is_manual < 2; is_manual++) {
        struct trio *t = diverge(1);
        struct disk *d = sim_disk_disk(t->node[1].disk);
        char path[DISK_PATH_MAX];
        rejoin(t);
        discarded_path(&saved(t)->name, path);
        if (is_manual)
            assert_int_equal(d->remove(d, path), 0);
        else
            trio_set_full(t, 1, true);
        TRIO_UNTIL(t, 70000, store_discarded(t->node[1].broker->store)->size_bytes == 0);
        assert_int_equal(files_n(t), 0);
        trio_free(t);
    }
}

static void test_a_start_leaves_unknown_files_alone(void **state)
{
    (void)state;
    struct trio *t = diverge(1);
    struct disk *d = sim_disk_disk(t->node[1].disk);
    rejoin(t);
    assert_int_equal(d->write(d, DISCARDED_DIR "/notes~", 0, "x", 1), 0);
    trio_crash(t, 1, false);
    trio_start(t, 1);
    assert_int_equal(files_n(t), 2);
    trio_free(t);
}

static void test_a_moved_replica_saves_nothing_that_the_leader_has(void **state)
{
    (void)state;
    struct trio *t = trio_new(1, 3, 1, 2);
    trio_elect(t, 0, 2);
    trio_run_ms(t, 100);
    put(t, 2, -1, COMMON);
    trio_cut(t, 3, true); /* so that the high watermark stays */
    put(t, 2, 1, OWN);
    trio_run_ms(t, 100);
    assert_int_equal(trio_end(t, 1, 0), COMMON + OWN);
    trio_crash(t, 1, false);
    t->part[0].replicas = t->part[0].isr = (struct trio_set){{2, 3}, 2};
    trio_elect(t, 0, 2);
    trio_start(t, 1);
    TRIO_UNTIL(t, 10000, !store_next(t->node[1].broker->store, NULL));
    assert_int_equal(files_n(t), 0);
    trio_free(t);
}

static void test_a_batch_is_durable_although_one_copy_fails(void **state)
{
    (void)state;
    struct trio *t = trio_new(1, 3, 1, 2);
    struct disk *d = sim_disk_disk(t->node[1].disk);
    struct discarded_task task[3];
    assert_int_equal(d->write(d, "source", 0, "abc", 3), 0);
    for (int i = 0; i < 3; i++)
        task[i] = (struct discarded_task){.state = DISCARDED_SAVING,
                                          .copy = {.name = {.end = i},
                                                   .source = "source",
                                                   .position = (uint64_t)i,
                                                   .size_bytes = i == 1 ? 9 : 1}};
    discarded_run(task, 3, d);
    trio_crash(t, 1, true);
    assert_int_equal(task[1].status, -EIO);
    assert_int_equal(files_n(t), 2);
    for (int i = 0; i < 3; i += 2) {
        char path[DISK_PATH_MAX], byte;
        discarded_path(&task[i].copy.name, path);
        assert_int_equal(d->read(d, path, 0, &byte, 1), 1);
        assert_int_equal(byte, 'a' + i);
    }
    trio_free(t);
}

static bool has_alarm(const struct trio *t, enum alarm_cause cause)
{
    struct broker_health health = {0};
    struct alarms all = {0};
    bool is_raised = false;
    broker_health(t->node[1].broker, &health, &all);
    for (size_t i = 0; i < all.n; i++)
        is_raised |= all.item[i].cause == cause;
    alarms_free(&all);
    return is_raised;
}

static void test_only_files_for_review_raise_the_alarm_and_survive_a_full_disk(void **state)
{
    static const struct {
        enum history_cause cause;
        bool is_earlier, is_acknowledged, needs_review;
    } cases[] = {{HISTORY_BY_RECOVERY, true, false, false},
                 {HISTORY_BY_RECOVERY, false, false, true},
                 {HISTORY_BY_SNAPSHOT, false, false, true},
                 {HISTORY_BY_ELECTION, false, false, false},
                 {HISTORY_BY_ELECTION, false, true, true}};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct trio *t = diverge(1);
        struct disk *d = sim_disk_disk(t->node[1].disk);
        char path[DISK_PATH_MAX];
        t->change = &(struct history_change){t->part[0].leader_epoch - cases[i].is_earlier,
                                             cases[i].cause, COMMON, 0};
        if (cases[i].is_acknowledged)
            plog_set_high_watermark(t->node[1].broker->store, trio_part(t, 1, 0)->log, COMMON + 1);
        trio_publish(t);
        trio_run_ms(t, 100);
        rejoin(t);
        trio_crash(t, 1, true);
        trio_start(t, 1);
        trio_run_ms(t, 2000);
        discarded_path(&saved(t)->name, path);
        assert_int_equal(discard_count_for_review(t->node[1].broker), cases[i].needs_review);
        assert_int_equal(has_alarm(t, ALARM_RECORDS_DISCARDED), cases[i].needs_review);
        trio_set_full(t, 1, true);
        trio_run_ms(t, 2000);
        assert_int_equal(files_n(t), cases[i].needs_review);
        (void)d->remove(d, path);
        TRIO_UNTIL(t, 70000, store_discarded(t->node[1].broker->store)->size_bytes == 0);
        assert_false(has_alarm(t, ALARM_RECORDS_DISCARDED));
        trio_free(t);
    }
}

static void test_the_oldest_ordinary_file_makes_room(void **state)
{
    enum { BY_SIZE, BY_NUMBER, BY_FREE_SPACE, CAUSES };
    (void)state;
    for (int cause = 0; cause < CAUSES; cause++) {
        struct trio *t = diverge(1);
        struct broker *b = t->node[1].broker;
        struct discarded_files *all = store_discarded(b->store);
        struct discarded_name name = {.id = *plog_id(trio_part(t, 1, 0)->log), .end = 1};
        all->check_at_ms = INT64_MAX; /* the old files are only in the list */
        for (; name.saved_ms < (cause == BY_NUMBER ? 16384 : 3); name.saved_ms++) {
            name.kind = name.saved_ms == 0 ? DISCARDED_REVIEW : DISCARDED_TAIL;
            discarded_add(all, &name, OLD_BYTES)->state = DISCARDED_SAVED;
        }
        b->total_bytes = cause == BY_SIZE ? 30 * OLD_BYTES : INT32_MAX;
        discard_observe_space(b, cause == BY_FREE_SPACE ? 1 : INT32_MAX, 0);
        rejoin(t);
        assert_int_equal(saved(t)->name.first, COMMON);
        trio_set_space(t, 1, INT32_MAX, (uint64_t)b->total_bytes);
        trio_run_ms(t, 1000);
        for (const struct discarded_file *f = all->first; f; f = f->next)
            assert_int_equal(f->state, f->name.saved_ms == 1 ? DISCARDED_REMOVED : DISCARDED_SAVED);
        trio_free(t);
    }
}

static void test_an_unreadable_directory_stops_only_erasures(void **state)
{
    (void)state;
    struct trio *t = diverge(1);
    rejoin(t);
    for (int fails = 1; fails >= 0; fails--) {
        trio_crash(t, 1, false);
        sim_disk_fail(t->node[1].disk, fails ? SIM_DISK_READ : 0, DISCARDED_DIR, 1, EACCES, 0);
        trio_start(t, 1);
        trio_run_ms(t, 5000);
        rejoin(t);
        assert_int_equal(discard_expire(t->node[1].broker), fails);
        assert_int_equal(has_alarm(t, ALARM_DISCARDED_UNREADABLE), fails);
    }
    trio_free(t);
}

/* ---- what may be the last copy ---- */

enum event_since { FAILOVER, OUTAGE, RECOVERY, UNCLEAN_ELECTION, EVENTS };

static struct trio *diverge_by(enum event_since event)
{
    struct trio *t = diverge(1);
    struct history_change *change = arena_alloc(&t->arena, sizeof *change);
    *change = (struct history_change){t->part[0].leader_epoch,
                                      event == RECOVERY ? HISTORY_BY_RECOVERY : HISTORY_BY_ELECTION,
                                      COMMON, 0};
    t->change = event >= RECOVERY ? change : NULL;
    t->part[0].leader_epoch += event == FAILOVER ? 0 : OUTAGE_SKIP_LEAST_EPOCHS;
    if (event == UNCLEAN_ELECTION)
        plog_set_high_watermark(t->node[1].broker->store, trio_part(t, 1, 0)->log, COMMON + 1);
    trio_elect(t, 0, 2);
    trio_run_ms(t, 100);
    return t;
}

static void check_waiting(enum event_since event, bool is_full)
{
    struct trio *t = diverge_by(event);
    bool waits = event == OUTAGE || event == RECOVERY;
    trio_set_full(t, 1, is_full);
    sim_disk_fail(t->node[1].disk, is_full ? 0 : SIM_DISK_WRITE, DISCARDED_DIR, 1, EIO, 0);
    trio_cut(t, 1, false);
    trio_run_ms(t, 60000);
    assert_int_equal(trio_end(t, 1, 0) == COMMON + OWN, waits);
    assert_int_equal(has_alarm(t, ALARM_DISCARDED_UNSAVED), waits);
    assert_int_equal(discard_count_for_review(t->node[1].broker), waits);
    put(t, 2, -1, 1);
    trio_set_full(t, 1, false);
    sim_disk_fail(t->node[1].disk, 0, DISCARDED_DIR, 1, EIO, 0);
    rejoin(t);
    assert_int_equal(files_n(t), waits);
    assert_false(has_alarm(t, ALARM_DISCARDED_UNSAVED));
    trio_free(t);
}

static void test_only_a_last_copy_stays_in_the_log_until_it_is_saved(void **state)
{
    (void)state;
    for (enum event_since event = FAILOVER; event < EVENTS; event++)
        for (int is_full = 0; is_full < 2; is_full++)
            check_waiting(event, is_full);
}

static void test_a_tail_from_before_an_outage_is_not_evicted(void **state)
{
    (void)state;
    struct trio *t = diverge_by(OUTAGE);
    rejoin(t);
    trio_crash(t, 1, true);
    trio_start(t, 1);
    trio_run_ms(t, 2000);
    trio_set_full(t, 1, true);
    trio_run_ms(t, 2000);
    assert_int_equal(files_n(t), 1);
    assert_int_equal(discard_count_for_review(t->node[1].broker), 0);
    trio_free(t);
}

static void test_a_small_last_copy_is_saved_on_a_full_disk_and_beyond_the_limit(void **state)
{
    (void)state;
    struct trio *t = diverge_by(OUTAGE);
    trio_set_space(t, 1, 1, 1000);
    discard_observe_space(t->node[1].broker, 1000, 2000);
    trio_cut(t, 1, false);
    TRIO_UNTIL(t, 30000, plog_end_offset(trio_part(t, 1, 0)->log) == COMMON);
    assert_int_equal(files_n(t), 1);
    trio_free(t);
}

static void test_a_waiting_replica_follows_the_log_start(void **state)
{
    (void)state;
    struct trio *t = diverge_by(RECOVERY);
    trio_set_full(t, 1, true);
    trio_cut(t, 1, false);
    start_wish(t->node[2].broker, trio_part(t, 2, 0), COMMON - 1);
    TRIO_UNTIL(t, 30000, plog_start_offset(trio_part(t, 1, 0)->log) == COMMON - 1);
    assert_int_equal(trio_end(t, 1, 0), COMMON + OWN);
    start_wish(t->node[2].broker, trio_part(t, 2, 0), COMMON + OWN);
    trio_run_ms(t, 40000);
    assert_false(has_alarm(t, ALARM_DISCARDED_UNSAVED));
    trio_set_full(t, 1, false);
    TRIO_UNTIL(t, 30000, trio_in_isr(t, 0, 1));
    assert_int_equal(files_n(t), 0);
    trio_free(t);
}

static void remove_as_operator(struct trio *t)
{
    struct disk *d = sim_disk_disk(t->node[1].disk);
    char path[DISK_PATH_MAX];
    discarded_path(&saved(t)->name, path);
    assert_int_equal(d->remove(d, path), 0);
    TRIO_UNTIL(t, 70000, !has_alarm(t, ALARM_RECORDS_DISCARDED));
}

static void test_a_missed_erasure_waits_for_the_review(void **state)
{
    (void)state;
    for (enum event_since event = FAILOVER; event < EVENTS; event++) {
        struct trio *t = diverge_by(event);
        bool waits = event == OUTAGE || event == RECOVERY;
        const struct partition_erasures *erased = &(struct partition_erasures){.sequence = 1};
        t->erasures = &(struct topic_erasures){.partition = &erased, .partitions_n = 1};
        trio_publish(t);
        trio_run_ms(t, 100);
        rejoin(t);
        trio_run_ms(t, 5000);
        assert_int_equal(files_n(t), waits);
        assert_int_equal(discard_expire(t->node[1].broker), waits);
        assert_int_equal(has_alarm(t, ALARM_RECORDS_DISCARDED), waits);
        if (waits) {
            remove_as_operator(t);
            TRIO_UNTIL(t, 5000, !discard_expire(t->node[1].broker));
        }
        trio_free(t);
    }
}

enum rule { CUT_OF_PART, ERASURE, MAX_LAG, CUT_OF_ALL, RETENTION, RULES };

static void check_rule(enum rule rule, enum event_since event)
{
    struct trio *t = diverge_by(event);
    rejoin(t);
    trio_run_ms(t, 2000);
    assert_int_equal(files_n(t), 1);
    assert_int_equal(discard_count_for_review(t->node[1].broker), event >= RECOVERY);

    struct view_topic *topic = (struct view_topic *)trio_part(t, 1, 0)->topic->view;
    const struct partition_erasures *erased = &(struct partition_erasures){.sequence = 1};
    struct topic_erasures erasures = {.partition = &erased, .partitions_n = 1};
    struct view_cut cut = {COMMON + (rule == CUT_OF_ALL ? OWN : 1), t->part[0].leader_epoch};
    topic->cut = &cut;
    topic->cuts_n = rule == CUT_OF_PART || rule == CUT_OF_ALL;
    topic->erasures = rule == ERASURE ? &erasures : NULL;
    topic->compaction.on = rule == MAX_LAG;
    topic->compaction.max_lag_ms = 1000;
    topic->retention_ms = rule == RETENTION ? YEAR_MS : -1;
    saved(t)->name.newest_ms -= 2 * YEAR_MS;
    bool is_kept = (event == OUTAGE || event == RECOVERY) && rule < CUT_OF_ALL;
    assert_int_equal(discard_why_not_kept(t->node[1].broker, &saved(t)->name) == NULL, is_kept);
    if (is_kept) {
        saved(t)->name.newest_ms += 2 * YEAR_MS;
        trio_run_ms(t, 5000);
        assert_int_equal(discard_count_for_review(t->node[1].broker), 1);
        assert_true(has_alarm(t, ALARM_RECORDS_DISCARDED));
        remove_as_operator(t);
    }
    trio_free(t);
}

static void test_only_a_rule_for_all_its_records_removes_a_last_copy(void **state)
{
    (void)state;
    for (enum rule rule = CUT_OF_PART; rule < RULES; rule++)
        for (enum event_since event = FAILOVER; event < EVENTS; event++)
            check_rule(rule, event);
}

static void test_a_pending_election_accepts_no_earlier_loss(void **state)
{
    (void)state;
    struct trio *t = diverge_by(RECOVERY);
    const struct partition_erasures *erased = &(struct partition_erasures){.sequence = 1};
    t->erasures = &(struct topic_erasures){.partition = &erased, .partitions_n = 1};
    trio_publish(t);
    rejoin(t);
    struct history_change change[] = {
        *t->change, {t->part[0].leader_epoch + 1, HISTORY_BY_ELECTION, HISTORY_OFFSET_PENDING, 0}};
    ((struct view_topic *)trio_part(t, 1, 0)->topic->view)->history =
        &(struct partition_history){.change = change, .n = 2};
    assert_null(discard_why_deleted(t->node[1].broker, &saved(t)->name));
    change[1].offset = COMMON;
    assert_non_null(discard_why_deleted(t->node[1].broker, &saved(t)->name));
    trio_free(t);
}

static void test_a_standby_saves_what_it_discards_of_a_retained_topic(void **state)
{
    (void)state;
    struct trio *t = diverge_by(FAILOVER);
    plog_set_high_watermark(t->node[1].broker->store, trio_part(t, 1, 0)->log, COMMON + OWN);
    t->is_retained = true;
    trio_publish(t);
    rejoin(t);
    assert_int_equal(t->node[2].broker->metrics.outdated_leaders, 0);
    assert_int_equal(saved(t)->name.kind, DISCARDED_KEEP);
    assert_int_equal(saved(t)->name.first, COMMON);
    assert_int_equal(saved(t)->name.end, COMMON + OWN);
    assert_int_equal(discard_count_for_review(t->node[1].broker), 0);
    trio_free(t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_power_cut_at_any_moment_leaves_one_copy),
        cmocka_unit_test(test_a_failing_disk_does_not_stop_replication),
        cmocka_unit_test(test_nothing_is_saved_beyond_the_limit),
        cmocka_unit_test(test_the_copy_is_removed_when_it_is_due),
        cmocka_unit_test(test_a_copy_that_expires_is_not_begun_again),
        cmocka_unit_test(test_space_returns_on_a_full_disk_and_after_a_manual_removal),
        cmocka_unit_test(test_a_start_leaves_unknown_files_alone),
        cmocka_unit_test(test_a_moved_replica_saves_nothing_that_the_leader_has),
        cmocka_unit_test(test_a_batch_is_durable_although_one_copy_fails),
        cmocka_unit_test(test_only_files_for_review_raise_the_alarm_and_survive_a_full_disk),
        cmocka_unit_test(test_the_oldest_ordinary_file_makes_room),
        cmocka_unit_test(test_an_unreadable_directory_stops_only_erasures),
        cmocka_unit_test(test_only_a_last_copy_stays_in_the_log_until_it_is_saved),
        cmocka_unit_test(test_a_tail_from_before_an_outage_is_not_evicted),
        cmocka_unit_test(test_a_small_last_copy_is_saved_on_a_full_disk_and_beyond_the_limit),
        cmocka_unit_test(test_a_waiting_replica_follows_the_log_start),
        cmocka_unit_test(test_a_missed_erasure_waits_for_the_review),
        cmocka_unit_test(test_only_a_rule_for_all_its_records_removes_a_last_copy),
        cmocka_unit_test(test_a_pending_election_accepts_no_earlier_loss),
        cmocka_unit_test(test_a_standby_saves_what_it_discards_of_a_retained_topic),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
