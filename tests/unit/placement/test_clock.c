/* Whose clock is believed: what jumps, by any amount and in both directions, and is set right. */
#include "placement/clock_note.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

enum { NODES = 5 };
#define SECOND INT64_C(1000)
#define HOUR   (3600 * SECOND)
#define DAY    (24 * HOUR)

/* Nodes that look at their clocks each second and hear each other. */
struct play {
    struct clock clock[NODES];
    int64_t off_ms[NODES];    /* of the machine's clock */
    bool silent[NODES];       /* cut off from the others */
    int64_t booted_ms[NODES]; /* subtracted from the uptime */
    int n;
    int32_t controller;
    int64_t true_ms;
};

static int64_t boot_ms(const struct play *p, int i)
{
    return p->true_ms - 1000000000000 + INT64_C(777777) * (i + 1) - p->booted_ms[i];
}

static int64_t time_ms(const struct play *p, int i)
{
    return boot_ms(p, i) + p->clock[i].offset_ms;
}

static void look(struct play *p, int i)
{
    for (int k = 0; k < p->n; k++) {
        struct bytes sent = {0};
        struct clock_word told = clock_word(&p->clock[k], boot_ms(p, k)), heard;
        if (k == i || p->silent[k] || p->silent[i])
            continue;
        clock_word_encode(&told, &sent);
        assert_true(clock_word_decode(bytes_slice(&sent), &heard));
        clock_heard(&p->clock[i], k + 1, &heard, boot_ms(p, i));
        bytes_free(&sent);
    }
    clock_look(&p->clock[i], boot_ms(p, i), p->true_ms + p->off_ms[i], (size_t)p->n - 1,
               p->controller == i + 1 ? -1 : p->controller);
}

static void pass(struct play *p, int64_t ms)
{
    for (int64_t end_ms = p->true_ms + ms; p->true_ms < end_ms;) {
        p->true_ms += SECOND;
        for (int i = 0; i < p->n; i++)
            look(p, i);
    }
}

static struct play begin(int n)
{
    struct play p = {.n = n, .true_ms = 1700000000000, .controller = n > 1 ? 1 : -1};
    return p;
}

static void start(struct play *p)
{
    for (int i = 0; i < p->n; i++)
        clock_begin(&p->clock[i], boot_ms(p, i), p->true_ms + p->off_ms[i], (size_t)p->n - 1);
}

static bool is_right(const struct play *p, int i)
{
    int64_t off_ms = time_ms(p, i) - p->true_ms;
    return p->clock[i].sure && off_ms > -CLOCK_JUMP_MS && off_ms < CLOCK_JUMP_MS;
}

static const int64_t jumps[] = {CLOCK_JUMP_MS + SECOND,
                                -CLOCK_JUMP_MS - SECOND,
                                50 * 60000,
                                -HOUR,
                                8 * DAY,
                                -8 * DAY,
                                1LL << 40,
                                -1600000000000};

/* One node's clock is wrong: nothing happens, there or elsewhere, however long it stays so. */
static void test_one_of_three(void **state)
{
    (void)state;
    for (size_t k = 0; k < sizeof jumps / sizeof *jumps; k++)
        for (int wrong = 0; wrong < 3; wrong++) {
            struct play p = begin(3);
            start(&p);
            pass(&p, 10 * SECOND);
            p.off_ms[wrong] = jumps[k];
            for (int64_t ms = 0; ms < 2 * HOUR; ms += 10 * SECOND) {
                pass(&p, 10 * SECOND);
                for (int i = 0; i < 3; i++)
                    assert_true(is_right(&p, i));
            }
            assert_true(clock_ahead_ms(&p.clock[wrong]) != 0);
            p.off_ms[wrong] = 0;
            pass(&p, SECOND);
            for (int i = 0; i < 3; i++)
                assert_true(is_right(&p, i) && !p.clock[i].wrong);
        }
}

/* It was wrong from the start, and is set right. */
static void test_wrong_from_the_start(void **state)
{
    (void)state;
    struct play p = begin(3);
    p.off_ms[2] = 8 * DAY;
    start(&p);
    assert_false(p.clock[2].sure); /* before it has heard anybody */
    pass(&p, SECOND);
    pass(&p, SECOND);
    assert_true(is_right(&p, 2) && p.clock[2].wrong);
    p.silent[2] = true; /* the last word of the others holds */
    pass(&p, 10 * 60 * SECOND);
    assert_true(is_right(&p, 2));
    p.silent[2] = false;
    p.off_ms[2] = 0;
    pass(&p, SECOND);
    assert_true(is_right(&p, 2) && !p.clock[2].wrong);
}

/* The other one has left the cluster: what it said last is no majority. */
static void test_the_last_one(void **state)
{
    (void)state;
    struct play p = begin(2);
    start(&p);
    pass(&p, 10 * SECOND);
    p.off_ms[1] = 8 * DAY;
    pass(&p, SECOND);
    int64_t boot = boot_ms(&p, 0);
    clock_heard(&p.clock[0], 2, &(struct clock_word){.time_ms = p.true_ms + 8 * DAY}, boot);
    clock_look(&p.clock[0], boot, p.true_ms, 0, -1);
    assert_true(is_right(&p, 0) && !p.clock[0].wrong);
}

/* With nobody to ask a jump is doubted for an hour, with both times told, and then believed. */
static void test_alone(void **state)
{
    (void)state;
    for (size_t k = 0; k < sizeof jumps / sizeof *jumps; k++) {
        struct play p = begin(1);
        start(&p);
        pass(&p, SECOND);
        assert_true(is_right(&p, 0));
        p.off_ms[0] = jumps[k];
        for (int i = 0; i < 359; i++) {
            pass(&p, 10 * SECOND);
            assert_false(p.clock[0].sure);
            assert_true(time_ms(&p, 0) == p.true_ms && clock_ahead_ms(&p.clock[0]) == jumps[k]);
            assert_in_range(clock_left_ms(&p.clock[0], boot_ms(&p, 0)), 1, HOUR);
        }
        pass(&p, 20 * SECOND);
        assert_true(p.clock[0].sure && time_ms(&p, 0) == p.true_ms + jumps[k]);
        p.off_ms[0] = 0; /* again a jump */
        pass(&p, SECOND);
        assert_false(p.clock[0].sure);
        p.off_ms[0] = jumps[k]; /* and back: all is as it was */
        pass(&p, SECOND);
        assert_true(p.clock[0].sure);
    }
}

/* The process is started anew while its clock is wrong: that makes it no better. */
static void test_restart_in_doubt(void **state)
{
    (void)state;
    for (int right = 0; right < 2; right++) {
        struct play p = begin(1);
        start(&p);
        pass(&p, SECOND);
        p.off_ms[0] = 8 * DAY;
        pass(&p, HOUR / 2);
        struct clock before = p.clock[0];
        p.true_ms += 60 * SECOND;
        start(&p);
        clock_resume(&p.clock[0], before.own_ms, false, before.jumped_ms, before.jumped_to_ms);
        p.off_ms[0] = right ? 0 : p.off_ms[0];
        pass(&p, SECOND);
        assert_true(time_ms(&p, 0) == p.true_ms && p.clock[0].sure == right);
        pass(&p, HOUR);
        assert_true(p.clock[0].sure && time_ms(&p, 0) == p.true_ms + p.off_ms[0]);
    }
}

/* A machine that was stopped without knowing it: its clock is right after the jump. */
static void test_set_right(void **state)
{
    (void)state;
    struct play p = begin(3);
    p.off_ms[1] = -8 * HOUR;
    start(&p);
    pass(&p, 2 * SECOND);
    assert_true(is_right(&p, 1) && p.clock[1].wrong);
    p.off_ms[1] = 0;
    pass(&p, SECOND);
    assert_true(is_right(&p, 1) && !p.clock[1].wrong);
}

/* All jump alike: who has jumped does not vouch for others. */
static void test_all_at_once(void **state)
{
    (void)state;
    struct play p = begin(3);
    start(&p);
    pass(&p, 5 * SECOND);
    for (int i = 0; i < 3; i++)
        p.off_ms[i] = 8 * DAY;
    pass(&p, 10 * SECOND);
    for (int i = 0; i < 3; i++)
        assert_true(!p.clock[i].sure && time_ms(&p, i) == p.true_ms);
    pass(&p, 2 * HOUR);
    for (int i = 0; i < 3; i++)
        assert_true(p.clock[i].sure && time_ms(&p, i) == p.true_ms + 8 * DAY);
}

/* ... and a machine that is switched on afterwards, with the same wrong clock, does not either. */
static void test_all_at_once_and_a_start(void **state)
{
    (void)state;
    struct play p = begin(3);
    start(&p);
    pass(&p, 5 * SECOND);
    for (int i = 0; i < 3; i++)
        p.off_ms[i] = 8 * DAY;
    pass(&p, 10 * SECOND);
    clock_begin(&p.clock[2], boot_ms(&p, 2), p.true_ms + 8 * DAY, 2);
    pass(&p, HOUR / 2);
    for (int i = 0; i < 3; i++)
        assert_true(!p.clock[i].sure);
    assert_true(time_ms(&p, 0) == p.true_ms && time_ms(&p, 1) == p.true_ms);
}

/* Two were wrong alike from the start, and overruled the third. When they are set right nobody can
 * tell for an hour, but the right time is one of the two by which records are taken. */
static void test_a_wrong_majority_is_set_right(void **state)
{
    (void)state;
    struct play p = begin(3);
    p.off_ms[0] = p.off_ms[1] = -8 * DAY;
    start(&p);
    pass(&p, 10 * SECOND);
    assert_true(p.clock[2].wrong && p.clock[2].sure);
    p.off_ms[0] = p.off_ms[1] = 0;
    pass(&p, 10 * SECOND);
    for (int i = 0; i < 3; i++)
        assert_true(!p.clock[i].sure && boot_ms(&p, i) + p.clock[i].wall_ms == p.true_ms);
    pass(&p, 2 * HOUR);
    for (int i = 0; i < 3; i++)
        assert_true(is_right(&p, i));
}

/* Two that never agreed: nobody can tell, unless one was there before the other. */
static void test_two(void **state)
{
    (void)state;
    struct play p = begin(2);
    p.off_ms[1] = DAY;
    start(&p);
    pass(&p, 3 * HOUR);
    assert_true(!p.clock[0].sure && !p.clock[1].sure);
    p.off_ms[1] = 0;
    pass(&p, 2 * SECOND);
    assert_true(is_right(&p, 0) && is_right(&p, 1));
    p.off_ms[1] = DAY;
    pass(&p, 3 * HOUR);
    assert_true(is_right(&p, 0) && is_right(&p, 1) && p.clock[1].wrong);
    p.controller = 2; /* it keeps the time, and does not delete by it */
    pass(&p, 3 * HOUR);
    assert_true(is_right(&p, 0) && time_ms(&p, 1) == p.true_ms);
}

/* Steps of less than a minute are followed at once; many of them are a jump. */
static void test_small_steps(void **state)
{
    (void)state;
    struct play p = begin(1);
    start(&p);
    pass(&p, SECOND);
    p.off_ms[0] = 30 * SECOND;
    pass(&p, SECOND);
    assert_true(p.clock[0].sure && time_ms(&p, 0) == p.true_ms + 30 * SECOND);
    p.off_ms[0] = 80 * SECOND;
    pass(&p, SECOND);
    assert_false(p.clock[0].sure);
    p.off_ms[0] = 0;
    for (int i = 0; i < 100; i++) { /* a clock that is slewed, faster than any service does it */
        p.off_ms[0] += 10 * SECOND;
        pass(&p, HOUR / 2);
        assert_true(p.clock[0].sure);
    }
}

/* Starts a node again from the text that it has stored. */
static void restart(struct play *p, int i, bool reboots)
{
    struct clock_note note;
    char text[CLOCK_NOTE_BYTES + 1] = {0};
    assert_true(clock_note_make(&p->clock[i], &note));
    clock_note_encode(&note, "a", text);
    if (reboots)
        p->booted_ms[i] += boot_ms(p, i) - 5 * SECOND;
    assert_int_equal(clock_note_decode(text, reboots ? "b" : "a", boot_ms(p, i), &note),
                     reboots ? CLOCK_NOTE_EARLIER_BOOT : CLOCK_NOTE_THIS_BOOT);
    clock_begin(&p->clock[i], boot_ms(p, i), p->true_ms + p->off_ms[i], (size_t)p->n - 1);
    clock_note_apply(&note, reboots, &p->clock[i]);
}

/* A running cluster whose first `stopped` nodes are down for a time and come back with a clock. */
static struct play after_stop(int n, int stopped, int64_t down_ms, int64_t off_ms, bool reboots)
{
    struct play p = begin(n);
    start(&p);
    pass(&p, 5 * SECOND);
    p.true_ms += down_ms;
    for (int i = 0; i < stopped; i++) {
        p.off_ms[i] = off_ms;
        restart(&p, i, reboots);
    }
    return p;
}

/* No node trusts a wrong time, or would store one. */
static void pass_unharmed(struct play *p, int64_t ms)
{
    for (int64_t end_ms = p->true_ms + ms; p->true_ms < end_ms; pass(p, SECOND))
        for (int i = 0; i < p->n; i++) {
            struct clock_note note;
            assert_true(!p->clock[i].sure || is_right(p, i));
            if (clock_note_make(&p->clock[i], &note))
                assert_in_range(p->true_ms - note.own_ms - note.uptime_ms, 0, HOUR);
        }
}

static void assert_all_right(struct play *p)
{
    pass(p, 3 * SECOND);
    for (int i = 0; i < p->n; i++)
        assert_true(is_right(p, i) && !p->clock[i].jumped && !p->clock[i].wrong);
}

static void test_any_number_starts_with_a_wrong_clock(void **state)
{
    (void)state;
    static const int64_t off_ms[] = {HOUR, 30 * DAY, 1LL << 40, -HOUR, -1600000000000};
    for (size_t k = 0; k < 2 * sizeof off_ms / sizeof *off_ms; k++)
        for (int n = 1; n <= NODES; n++)
            for (int stopped = 1; stopped <= n; stopped++) {
                struct play p = after_stop(n, stopped, 100 * SECOND, off_ms[k / 2], k % 2);
                pass_unharmed(&p, 120 * SECOND);
                memset(p.off_ms, 0, sizeof p.off_ms);
                assert_all_right(&p);
            }
}

static void test_restarts_and_reboots_do_not_end_the_doubt(void **state)
{
    (void)state;
    for (int n = 1; n <= 3; n += 2) {
        struct play p = after_stop(n, n, SECOND, 30 * DAY, true);
        for (int round = 0; round < 6; round++) {
            pass_unharmed(&p, HOUR / 3);
            for (int i = 0; i < n; i++)
                restart(&p, i, round % 2);
        }
        memset(p.off_ms, 0, sizeof p.off_ms);
        assert_all_right(&p);
    }
}

static void test_new_nodes_are_no_witnesses(void **state)
{
    (void)state;
    for (int k = 0; k < 4; k++) {
        struct play p = after_stop(3, 3, SECOND, 30 * DAY, k % 2);
        for (int i = 1 + k / 2; i < 3; i++)
            clock_begin(&p.clock[i], boot_ms(&p, i), p.true_ms + 30 * DAY, 2);
        pass_unharmed(&p, HOUR - 10 * SECOND);
    }
}

/* One node is started first, and its clock is corrected or goes wrong before the others come. */
static void test_a_jump_while_the_cluster_forms(void **state)
{
    (void)state;
    for (int is_corrected = 0; is_corrected < 2; is_corrected++) {
        struct play p = begin(3);
        p.off_ms[0] = is_corrected ? DAY : 0;
        start(&p);
        p.clock[0].has_basis = !is_corrected;
        p.off_ms[0] = is_corrected ? 0 : DAY;
        pass(&p, 3 * SECOND);
        for (int i = 0; i < 3; i++)
            assert_true(is_right(&p, i));
    }
}

static void test_a_short_stop_raises_no_doubt(void **state)
{
    (void)state;
    for (int n = 1; n <= 3; n++) {
        struct play p = after_stop(n, n, CLOCK_STOP_MS, 0, true);
        assert_false(p.clock[0].jumped);
        assert_all_right(&p);
        p = after_stop(n, n, 30 * DAY, 0, false); /* the machines have kept the time */
        assert_all_right(&p);
    }
}

/* The nodes run on the right time, and delete by it after an hour, despite a restart. */
static void test_a_long_stop_of_all(void **state)
{
    (void)state;
    for (int n = 1; n <= 3; n++) {
        struct play p = after_stop(n, n, 3 * DAY, 0, true);
        pass(&p, HOUR / 2);
        restart(&p, 0, false);
        pass(&p, HOUR / 2 - 5 * SECOND);
        for (int i = 0; i < n; i++) {
            assert_true(!p.clock[i].sure && time_ms(&p, i) == p.true_ms);
            assert_int_equal(p.clock[i].offset_ms - clock_other_ms(&p.clock[i]), 3 * DAY);
        }
        pass(&p, 5 * SECOND);
        assert_all_right(&p);
    }
}

static void test_a_witness_or_the_operator_ends_the_doubt(void **state)
{
    (void)state;
    struct play p = after_stop(3, 2, 30 * DAY, 0, true);
    assert_all_right(&p);
    p = after_stop(3, 3, 30 * DAY, 0, true);
    pass(&p, 5 * SECOND);
    clock_confirm(&p.clock[2]);
    assert_all_right(&p);
}

static void test_damaged_and_earlier_notes(void **state)
{
    (void)state;
    const struct clock_note note = {1700000000000, 5, 1800000000000, 77777, true};
    struct clock_note back;
    char text[CLOCK_NOTE_BYTES + 1] = {0};
    for (size_t i = 1; i < CLOCK_NOTE_BYTES; i++)
        for (int bit = 0; bit < 8; bit++) {
            clock_note_encode(&note, "a", text);
            text[i] = (char)(text[i] ^ (1 << bit));
            if (clock_note_decode(text, "b", 1, &back) != CLOCK_NOTE_DAMAGED)
                assert_true(back.own_ms == note.own_ms && back.uptime_ms == note.uptime_ms);
        }
    assert_int_equal(clock_note_decode("", "a", 9, &back), CLOCK_NOTE_DAMAGED);
    assert_int_equal(clock_note_decode("a 1 0 0\n", "a", 9, &back), CLOCK_NOTE_THIS_BOOT);
    assert_int_equal(clock_note_decode("a 1 0 0 8\n", "a", 9, &back), CLOCK_NOTE_THIS_BOOT);
    assert_int_equal(clock_note_decode("a 1 0 0 8\n", "b", 9, &back), CLOCK_NOTE_OUTDATED);
    assert_int_equal(clock_note_decode("- 1 0 0 8\n", "b", 7, &back), CLOCK_NOTE_OUTDATED);
}

static void test_word(void **state)
{
    (void)state;
    struct clock_word w = {.time_ms = -5, .sure = true}, back;
    struct bytes b = {0};
    clock_word_encode(&w, &b);
    for (size_t n = 0; n < b.n; n++)
        assert_false(clock_word_decode(slice_of(b.p, n), &back));
    bytes_add_u8(&b, 1); /* of a later version */
    b.p[0] = 2;
    assert_true(clock_word_decode(bytes_slice(&b), &back));
    assert_true(back.time_ms == -5 && back.sure && !back.jumped);
    bytes_free(&b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_one_of_three),
        cmocka_unit_test(test_wrong_from_the_start),
        cmocka_unit_test(test_the_last_one),
        cmocka_unit_test(test_alone),
        cmocka_unit_test(test_set_right),
        cmocka_unit_test(test_restart_in_doubt),
        cmocka_unit_test(test_all_at_once),
        cmocka_unit_test(test_all_at_once_and_a_start),
        cmocka_unit_test(test_a_wrong_majority_is_set_right),
        cmocka_unit_test(test_two),
        cmocka_unit_test(test_small_steps),
        cmocka_unit_test(test_any_number_starts_with_a_wrong_clock),
        cmocka_unit_test(test_restarts_and_reboots_do_not_end_the_doubt),
        cmocka_unit_test(test_new_nodes_are_no_witnesses),
        cmocka_unit_test(test_a_jump_while_the_cluster_forms),
        cmocka_unit_test(test_a_short_stop_raises_no_doubt),
        cmocka_unit_test(test_a_long_stop_of_all),
        cmocka_unit_test(test_a_witness_or_the_operator_ends_the_doubt),
        cmocka_unit_test(test_damaged_and_earlier_notes),
        cmocka_unit_test(test_word),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
