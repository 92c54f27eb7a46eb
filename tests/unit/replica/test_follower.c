/* The follower's rules, and two logs that part and become one again by them. */
#include "base/random.h"
#include "replica/follower.h"
#include "replica/leader.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

/* A log [10, 50) with epochs 2 (from 10), 4 (from 30). */
static struct replica_log log_with(int32_t own_epoch, int64_t own_end)
{
    return (struct replica_log){.start = 10,
                                .end = 50,
                                .last_epoch = 4,
                                .high_watermark = 20,
                                .own_epoch = own_epoch,
                                .own_end = own_end};
}

static struct replica_decision diverging(int32_t epoch, int64_t end, struct replica_log log)
{
    struct replica_answer a = {
        .diverges = true, .diverging_epoch = epoch, .diverging_end = end, .leader_start = 0};
    return replica_follower_decide(&a, &log);
}

static void test_append(void **state)
{
    (void)state;
    struct replica_answer a = {.leader_start = 0};
    struct replica_log log = log_with(-1, 0);
    assert_int_equal(replica_follower_decide(&a, &log).step, REPLICA_APPEND);
}

/* The leader has deleted all that it had of this log's epochs: only what lies beyond goes, whatever
 * this log has below. Those records may be acknowledged ones, and nobody else's. */
static void test_leader_has_deleted_our_epochs(void **state)
{
    (void)state;
    struct replica_log log = {
        .end = 713, .last_epoch = 0, .high_watermark = 708, .own_epoch = -1, .own_end = 0};
    struct replica_answer a = {
        .diverges = true, .diverging_epoch = -1, .diverging_end = 708, .leader_start = 708};
    struct replica_decision d = replica_follower_decide(&a, &log);
    assert_int_equal(d.step, REPLICA_TRUNCATE);
    assert_int_equal(d.offset, 708);
    assert_false(d.loses_acknowledged);
    a.leader_start = 710; /* its first epoch began below its start */
    assert_int_equal(replica_follower_decide(&a, &log).offset, 708);
    a.leader_start = 0; /* it has records there, of which it does not know the epoch */
    assert_int_equal(replica_follower_decide(&a, &log).offset, 0);
}

/* KIP-101, KIP-279: to the smaller end of an epoch that both have ... */
static void test_truncates_to_common_epoch(void **state)
{
    (void)state;
    struct replica_decision d = diverging(4, 40, log_with(4, 50));
    assert_int_equal(d.step, REPLICA_TRUNCATE);
    assert_int_equal(d.offset, 40);
    assert_false(d.loses_acknowledged);
    d = diverging(2, 35, log_with(2, 30)); /* its epoch 2 is longer than ours */
    assert_int_equal(d.offset, 30);
    d = diverging(2, 25, log_with(2, 30));
    assert_int_equal(d.offset, 25);
}

/* What the leader has deleted is not lost by stepping back beyond it. */
static void test_deleted_is_not_lost(void **state)
{
    (void)state;
    struct replica_log log = log_with(-1, 0);
    struct replica_answer a = {.diverges = true, .diverging_epoch = -1, .diverging_end = 34};
    a.leader_start = log.high_watermark - 1;
    struct replica_decision d = replica_follower_decide(&a, &log);
    assert_int_equal(d.offset, 0);
    assert_true(d.loses_acknowledged);
    a.leader_start = log.high_watermark;
    d = replica_follower_decide(&a, &log);
    assert_int_equal(d.step, REPLICA_TRUNCATE);
    assert_false(d.loses_acknowledged);
}

/* ... or back to the end of our next lower one, and ask again. */
static void test_steps_back(void **state)
{
    (void)state;
    struct replica_decision d = diverging(3, 60, log_with(2, 30));
    assert_int_equal(d.step, REPLICA_TRUNCATE);
    assert_int_equal(d.offset, 30);        /* not 50, not 60: epoch 4 here is nobody's */
    d = diverging(3, 25, log_with(2, 30)); /* from 25 on all is newer there */
    assert_int_equal(d.offset, 25);
}

/* An epoch without records at the end (this node led and wrote nothing) goes by truncating to the
 * end. */
static void test_epoch_without_records(void **state)
{
    (void)state;
    struct replica_log log = log_with(4, 50);
    log.last_epoch = 6;
    struct replica_decision d = diverging(4, 55, log);
    assert_int_equal(d.step, REPLICA_TRUNCATE);
    assert_int_equal(d.offset, 50);
}

/* An answer by which nothing would change is no reason to ask again at once. */
static void test_senseless_divergence(void **state)
{
    (void)state;
    assert_int_equal(diverging(4, 50, log_with(4, 50)).step, REPLICA_WAIT);
    assert_int_equal(diverging(4, 90, log_with(4, 50)).step, REPLICA_WAIT);
    assert_int_equal(diverging(9, 90, log_with(4, 50)).step, REPLICA_WAIT);
    assert_int_equal(diverging(4, -1, log_with(4, 50)).step, REPLICA_WAIT);
}

/* Never by the own high watermark; when it goes below, that is said. */
static void test_own_high_watermark_does_not_count(void **state)
{
    (void)state;
    struct replica_decision d = diverging(2, 15, log_with(2, 30));
    assert_int_equal(d.step, REPLICA_TRUNCATE);
    assert_int_equal(d.offset, 15);
    assert_true(d.loses_acknowledged);
    d = diverging(2, 20, log_with(2, 30));
    assert_false(d.loses_acknowledged);
}

/* The leader begins behind this log's end: all of it is gone there. */
static void test_resets_to_leaders_start(void **state)
{
    (void)state;
    struct replica_answer a = {.error = REPLICA_E_OUT_OF_RANGE, .leader_start = 70};
    struct replica_log log = log_with(-1, 0);
    struct replica_decision d = replica_follower_decide(&a, &log);
    assert_int_equal(d.step, REPLICA_RESET);
    assert_int_equal(d.offset, 70);
    a.leader_start = 50; /* the next record is there: out of range makes no sense */
    assert_int_equal(replica_follower_decide(&a, &log).step, REPLICA_WAIT);
    a.leader_start = -1;
    assert_int_equal(replica_follower_decide(&a, &log).step, REPLICA_WAIT);
    /* An empty log goes wherever the leader's begins, also back. */
    log = (struct replica_log){.start = 90, .end = 90, .last_epoch = -1};
    a.leader_start = 70;
    d = replica_follower_decide(&a, &log);
    assert_int_equal(d.step, REPLICA_RESET);
    assert_int_equal(d.offset, 70);
    a.leader_start = 90;
    assert_int_equal(replica_follower_decide(&a, &log).step, REPLICA_WAIT);
}

/* Every other error is a pause: an unknown or older epoch is no reason to truncate (KIP-279). */
static void test_errors_wait(void **state)
{
    (void)state;
    static const enum replica_error errors[] = {REPLICA_E_OLD_EPOCH,    REPLICA_E_NEW_EPOCH,
                                                REPLICA_E_NOT_LEADER,   REPLICA_E_UNKNOWN_TOPIC,
                                                REPLICA_E_STALE_BROKER, REPLICA_E_OTHER};
    for (size_t i = 0; i < sizeof errors / sizeof errors[0]; i++) {
        struct replica_answer a = {.error = errors[i],
                                   .leader_start = 90,
                                   .diverges = true,
                                   .diverging_epoch = 2,
                                   .diverging_end = 12};
        struct replica_log log = log_with(2, 30);
        assert_int_equal(replica_follower_decide(&a, &log).step, REPLICA_WAIT);
    }
}

static void test_takes(void **state)
{
    (void)state;
    assert_true(replica_follower_takes(4, 4, 4));
    assert_true(replica_follower_takes(4, 9, -1));
    assert_true(replica_follower_takes(5, 9, 4));
    assert_false(replica_follower_takes(10, 9, 4)); /* newer than its leader */
    assert_false(replica_follower_takes(3, 9, 4));  /* older than what is here */
    assert_false(replica_follower_takes(-1, 9, -1));
}

static void test_high_watermark(void **state)
{
    (void)state;
    assert_int_equal(replica_follower_high_watermark(10, 20), 10);
    assert_int_equal(replica_follower_high_watermark(20, 10), 10);
}

static void test_backoff(void **state)
{
    (void)state;
    static const int64_t expect[] = {50, 100, 200, 400, 500, 500};
    for (uint32_t i = 0; i < 6; i++)
        assert_int_equal(replica_backoff_ms(i + 1), expect[i]);
    assert_int_equal(replica_backoff_ms(UINT32_MAX), 500);
}

/* ---- two logs become one ---- */

/* A log as the epoch of each record, from `start`. epochs that begin at the end count too. */
struct flog {
    int64_t start;
    int32_t epoch[200];
    int64_t end;
    int32_t empty_epoch; /* > the last record's: noted without a record; -1: none */
};

static int32_t flog_last(const struct flog *f)
{
    if (f->empty_epoch >= 0)
        return f->empty_epoch;
    return f->end > f->start ? f->epoch[f->end - 1] : -1;
}

/* As plog_epoch_end says. */
static void flog_epoch_end(const struct flog *f, int32_t epoch, int32_t *found, int64_t *end)
{
    *found = -1;
    *end = f->end;
    if (f->empty_epoch >= 0 && f->empty_epoch <= epoch) {
        *found = f->empty_epoch;
        return;
    }
    for (int64_t o = f->end - 1; o >= f->start; o--) {
        if (f->epoch[o] <= epoch) {
            *found = f->epoch[o];
            return;
        }
        *end = o;
    }
}

static void flog_grow(struct flog *f, int32_t epoch, int64_t n)
{
    f->empty_epoch = -1;
    while (n-- > 0)
        f->epoch[f->end++] = epoch;
}

static uint64_t rng;

/* One fetch: the leader's check, the follower's decision, carried out. Returns false when logs are
 * equal up to the leader's end. */
static bool fetch_once(const struct flog *leader, struct flog *f)
{
    struct replica_answer a = {.leader_start = leader->start};
    struct replica_log log = {.start = f->start, .end = f->end, .last_epoch = flog_last(f)};
    int32_t found;
    int64_t end;
    flog_epoch_end(leader, log.last_epoch, &found, &end);
    if (replica_diverges(log.last_epoch, f->end, found, end)) {
        a.diverges = true;
        a.diverging_epoch = found;
        a.diverging_end = end;
    } else if (f->end < leader->start || f->end > leader->end) {
        a.error = REPLICA_E_OUT_OF_RANGE;
    }
    flog_epoch_end(f, a.diverging_epoch, &log.own_epoch, &log.own_end);
    struct replica_decision d = replica_follower_decide(&a, &log);
    switch (d.step) {
    case REPLICA_APPEND:
        if (f->end == leader->end)
            return false;
        assert_true(
            replica_follower_takes(leader->epoch[f->end], flog_last(leader), log.last_epoch));
        f->empty_epoch = -1;
        f->epoch[f->end] = leader->epoch[f->end];
        f->end++;
        return true;
    case REPLICA_TRUNCATE:
        f->empty_epoch = -1;
        f->end = d.offset < f->start ? f->start : d.offset;
        return true;
    case REPLICA_RESET:
        f->empty_epoch = -1;
        f->start = f->end = d.offset;
        return true;
    case REPLICA_WAIT:
        fail_msg("stuck");
    }
    return false;
}

static void play_two_logs(uint64_t seed)
{
    struct flog leader = {.empty_epoch = -1}, f = {.empty_epoch = -1};
    rng = seed;
    int32_t epoch = 0;
    flog_grow(&leader, epoch, (int64_t)random_below(&rng, 10));
    f = leader; /* a common past */
    int64_t common = f.end;
    for (int i = 0; i < 4; i++) { /* then each has its own, in epochs that rise; none is shared */
        struct flog *who = random_below(&rng, 2) ? &leader : &f;
        epoch += 1 + (int32_t)random_below(&rng, 2);
        flog_grow(who, epoch, (int64_t)random_below(&rng, 12));
        if (random_below(&rng, 4) == 0)
            who->empty_epoch = epoch + 1;
        epoch++;
    }
    epoch++;
    leader.empty_epoch = -1;
    if (random_below(&rng, 2))
        flog_grow(&leader, epoch, (int64_t)random_below(&rng, 10));
    else
        leader.empty_epoch = epoch;
    if (random_below(&rng, 3) == 0) /* retention at the leader */
        leader.start = (int64_t)random_below(&rng, (uint64_t)leader.end + 1);
    if (random_below(&rng, 4) == 0)
        f.start = (int64_t)random_below(&rng, (uint64_t)f.end + 1);
    int64_t kept = f.end;
    bool whole = f.start == 0 && leader.start == 0;
    int rounds = 0;
    while (fetch_once(&leader, &f)) {
        assert_true(++rounds < 500);
        kept = f.end < kept ? f.end : kept;
    }
    assert_int_equal(f.end, leader.end);
    int64_t from = f.start > leader.start ? f.start : leader.start;
    for (int64_t o = from; o < f.end; o++)
        assert_int_equal(f.epoch[o], leader.epoch[o]);
    /* What both had from the beginning was not fetched twice. */
    if (whole)
        assert_true(kept >= common);
}

static void test_two_logs(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 20000; seed++)
        play_two_logs(seed);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_leader_has_deleted_our_epochs),
        cmocka_unit_test(test_append),
        cmocka_unit_test(test_truncates_to_common_epoch),
        cmocka_unit_test(test_deleted_is_not_lost),
        cmocka_unit_test(test_steps_back),
        cmocka_unit_test(test_epoch_without_records),
        cmocka_unit_test(test_senseless_divergence),
        cmocka_unit_test(test_own_high_watermark_does_not_count),
        cmocka_unit_test(test_resets_to_leaders_start),
        cmocka_unit_test(test_errors_wait),
        cmocka_unit_test(test_takes),
        cmocka_unit_test(test_high_watermark),
        cmocka_unit_test(test_backoff),
        cmocka_unit_test(test_two_logs),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
