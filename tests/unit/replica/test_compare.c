/* What a leader concludes from a follower's log before that one deletes records. */
#include "replica/compare.h"

#include "base/random.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

enum { RECORDS_MAX = 12 };

/* A character for each offset: the epoch of its record, or '.' if that was deleted. */
static struct replica_summary log_of(const char *records, int64_t acknowledged)
{
    struct replica_summary s = {.start = (int64_t)strspn(records, "."),
                                .end = (int64_t)strlen(records),
                                .acknowledged = acknowledged};
    for (int64_t i = s.start; i < s.end; i++)
        if (i == s.start || records[i] != records[i - 1])
            s.epoch[s.epochs_n++] = (struct replica_epoch){records[i] - '0', i};
    return s;
}

static void test_verdicts(void **state)
{
    static const struct {
        const char *leader;
        int64_t leader_acknowledged;
        const char *follower;
        int64_t follower_acknowledged;
        enum replica_verdict proven, unproven;
    } cases[] = {
        /* Ordinary failures. */
        {"1111", 4, "11", 2, REPLICA_FOLLOWS, REPLICA_FOLLOWS},
        {"1122", 4, "11111", 2, REPLICA_FOLLOWS, REPLICA_FOLLOWS},
        {"11", 2, "1111", 2, REPLICA_FOLLOWS, REPLICA_LONGER},
        {"112", 2, "1111", 2, REPLICA_FOLLOWS, REPLICA_FOLLOWS}, /* acks=1 at the leader */
        {".1", 2, "1111", 2, REPLICA_FOLLOWS, REPLICA_FOLLOWS},  /* the start would go back */
        {"....33", 6, "112", 3, REPLICA_FOLLOWS, REPLICA_FOLLOWS},
        /* The leader's disk was put back. */
        {"11", 2, "11122", 5, REPLICA_COMPLETE, REPLICA_COMPLETE},
        {"", 0, "111", 1, REPLICA_COMPLETE, REPLICA_COMPLETE},
        {"113", 2, "1111", 3, REPLICA_COMPLETE, REPLICA_COMPLETE},
        {"11", 2, "....22", 6, REPLICA_COMPLETE, REPLICA_COMPLETE},
        {"11", 2, ".1", 2, REPLICA_FOLLOWS, REPLICA_LONGER},
        /* It has acknowledged other records since. */
        {"113", 3, "1111", 3, REPLICA_CONFLICT, REPLICA_CONFLICT},
        {"1133333", 7, "1112", 4, REPLICA_CONFLICT, REPLICA_CONFLICT},
        {"113", 3, "....22", 6, REPLICA_CONFLICT, REPLICA_CONFLICT},
        {"...33", 5, "1111", 4, REPLICA_CONFLICT, REPLICA_CONFLICT},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct replica_summary leader = log_of(cases[i].leader, cases[i].leader_acknowledged);
        struct replica_summary follower = log_of(cases[i].follower, cases[i].follower_acknowledged);
        if (replica_compare(&leader, &follower, false) != cases[i].proven ||
            replica_compare(&leader, &follower, true) != cases[i].unproven)
            fail_msg("leader %s, follower %s", cases[i].leader, cases[i].follower);
    }
}

/* Continues a log with records of this epoch or later ones of the same parity. */
static void extend(char *records, int64_t n, char epoch, uint64_t *seed)
{
    for (size_t at = strlen(records); n > 0; n--) {
        epoch = (char)(epoch + (random_below(seed, 4) ? 0 : 2));
        records[at++] = epoch;
    }
}

/* Whichever log prevails has every acknowledged record of the other one. */
static void test_no_verdict_loses_an_acknowledged_record(void **state)
{
    (void)state;
    for (uint64_t round = 1; round <= 20000; round++) {
        char a[RECORDS_MAX + 1] = "", b[RECORDS_MAX + 1] = "";
        uint64_t seed = round;
        extend(a, (int64_t)random_below(&seed, 6), '0', &seed);
        memcpy(b, a, sizeof b);
        char last = a[0] ? a[strlen(a) - 1] : '0';
        extend(round % 2 ? a : b, (int64_t)random_below(&seed, 6), last, &seed);
        extend(round % 2 ? b : a, (int64_t)random_below(&seed, 6), (char)(last + 1), &seed);
        int64_t common = 0;
        while (a[common] && a[common] == b[common])
            common++;
        struct replica_summary leader = log_of(a, (int64_t)random_below(&seed, strlen(a) + 1));
        struct replica_summary follower = log_of(b, (int64_t)random_below(&seed, strlen(b) + 1));
        enum replica_verdict verdict = replica_compare(&leader, &follower, round % 3 == 0);
        assert_int_equal(replica_common_end(&leader, &follower), common);
        assert_true(verdict != REPLICA_FOLLOWS || follower.acknowledged <= common);
        assert_true(verdict != REPLICA_LONGER || leader.end == common);
        assert_true(verdict != REPLICA_COMPLETE || leader.acknowledged <= common);
        assert_int_equal(verdict == REPLICA_CONFLICT,
                         follower.acknowledged > common && leader.acknowledged > common);
    }
}

static void test_encoding(void **state)
{
    struct replica_summary sent = log_of("..1133", 5), got;
    struct bytes wire = {0};
    (void)state;
    replica_summary_encode(&sent, &wire);
    assert_true(replica_summary_decode(bytes_slice(&wire), &got));
    assert_true(got.start == 2 && got.end == 6 && got.acknowledged == 5 && got.epochs_n == 2);
    assert_int_equal(replica_summary_epoch_at(&got, 4), 3);
    assert_false(replica_summary_decode(slice_of(wire.p, wire.n - 1), &got));
    wire.p[wire.n - 9] = 1; /* the second epoch repeats the first */
    assert_false(replica_summary_decode(bytes_slice(&wire), &got));
    bytes_free(&wire);
}

static void test_the_ranking_after_a_loss_of_power(void **state)
{
    static const char *const ascending[] = {"", "1", "1111", "112", "1122", ".122", "3"};
    const size_t n = sizeof ascending / sizeof *ascending;
    (void)state;
    for (size_t i = 0; i < n * n; i++) {
        struct replica_summary a = log_of(ascending[i / n], 0), b = log_of(ascending[i % n], 0);
        assert_int_equal(replica_is_better(&a, &b), i / n > i % n);
    }
    /* A leader's epoch counts even without records. */
    struct replica_summary led = log_of("11", 0), longer = log_of("1111", 0);
    led.epoch[led.epochs_n++] = (struct replica_epoch){2, 2};
    assert_true(replica_is_better(&led, &longer));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_verdicts),
        cmocka_unit_test(test_no_verdict_loses_an_acknowledged_record),
        cmocka_unit_test(test_encoding),
        cmocka_unit_test(test_the_ranking_after_a_loss_of_power),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
