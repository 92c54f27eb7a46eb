/* How fast old records are read beside the journal: transcripts, and a disk that is played. */
#include "disk/activity.h"
#include "disk/read_throttle.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#define US 1000ull
#define MS (1000 * US)

/* A disk, a journal that syncs again and again with pauses, and somebody who reads history. */
struct play {
    uint64_t sync_ns;  /* of a sync that meets no read */
    uint64_t pause_ns; /* between two */
    uint64_t piece_ns; /* of reading one piece */
    uint64_t delay_ns; /* of a sync that meets a read */
    struct read_throttle throttle;
    struct read_throttle_syncs syncs[2];
    uint64_t now_ns, pieces;
};

static void play_for(struct play *p, uint64_t ns)
{
    uint64_t until_ns = p->now_ns + ns, sync_end = p->now_ns + p->sync_ns, sync_took = p->sync_ns;
    uint64_t read_end = 0;
    bool met = false;
    while (p->now_ns < until_ns) {
        p->now_ns += 10 * US;
        bool syncing = p->now_ns + sync_took >= sync_end && p->now_ns < sync_end;
        if (read_end && syncing && !met) {
            met = true;
            sync_end += p->delay_ns;
            sync_took += p->delay_ns;
        }
        if (p->now_ns >= sync_end && sync_took) {
            p->syncs[met].n++;
            p->syncs[met].ns += sync_took;
            met = false;
            sync_end = p->now_ns + p->pause_ns + p->sync_ns;
            sync_took = p->sync_ns;
        }
        if (read_end && p->now_ns >= read_end) {
            read_end = 0;
            p->pieces++;
            read_throttle_look(&p->throttle, p->syncs[0], p->syncs[1], 0, p->now_ns);
            read_throttle_took(&p->throttle, THROTTLE_HISTORY, p->piece_ns, p->now_ns);
        }
        if (!read_end &&
            !read_throttle_wait_ns(&p->throttle, THROTTLE_HISTORY, p->now_ns, p->now_ns))
            read_end = p->now_ns + p->piece_ns;
    }
}

/* Thousandths of the time in which something was read, and by which syncs were longer. */
static uint64_t share(struct play *p, uint64_t *slower)
{
    play_for(p, 2000 * MS); /* it learns */
    uint64_t pieces = p->pieces, n = p->syncs[0].n + p->syncs[1].n,
             ns = p->syncs[0].ns + p->syncs[1].ns;
    play_for(p, 4000 * MS);
    n = p->syncs[0].n + p->syncs[1].n - n;
    ns = p->syncs[0].ns + p->syncs[1].ns - ns;
    *slower = ns * 1000 / (n * p->sync_ns) - 1000;
    return (p->pieces - pieces) * p->piece_ns / (4 * MS);
}

static void test_idle_disk_is_the_readers(void **state)
{
    (void)state;
    struct read_throttle p = {0};
    assert_true(read_throttle_is_idle(&p, 1000 * MS));
    assert_int_equal(read_throttle_piece_bytes(&p, 1000 * MS), THROTTLE_IDLE_PIECE_BYTES);
    read_throttle_took(&p, THROTTLE_HISTORY, MS, 1000 * MS);
    assert_int_equal(read_throttle_wait_ns(&p, THROTTLE_HISTORY, 0, 1000 * MS), 0);
    /* The node notes something for itself, once a second. */
    read_throttle_look(&p, (struct read_throttle_syncs){1, MS}, (struct read_throttle_syncs){0}, 0,
                       1001 * MS);
    assert_true(read_throttle_is_idle(&p, 1001 * MS));
    read_throttle_look(&p, (struct read_throttle_syncs){2, 2 * MS}, (struct read_throttle_syncs){0},
                       0, 2001 * MS);
    assert_true(read_throttle_is_idle(&p, 2001 * MS));
    /* Producers have come. */
    read_throttle_look(&p, (struct read_throttle_syncs){12, 12 * MS},
                       (struct read_throttle_syncs){0}, 0, 2021 * MS);
    read_throttle_took(&p, THROTTLE_HISTORY, MS, 2022 * MS);
    assert_int_equal(read_throttle_piece_bytes(&p, 2022 * MS), THROTTLE_PIECE_BYTES);
    assert_true(read_throttle_wait_ns(&p, THROTTLE_HISTORY, 2022 * MS, 2022 * MS) > 0);
    assert_false(read_throttle_is_idle(&p, (2021 + THROTTLE_IDLE_MS) * MS));
    /* And gone. */
    assert_true(read_throttle_is_idle(&p, (2022 + THROTTLE_IDLE_MS) * MS));
    assert_int_equal(read_throttle_wait_ns(&p, THROTTLE_HISTORY, 0, (2022 + THROTTLE_IDLE_MS) * MS),
                     0);
}

static void test_switched_off(void **state)
{
    (void)state;
    struct read_throttle p = {.off = true};
    read_throttle_look(&p, (struct read_throttle_syncs){1000, 1000 * MS},
                       (struct read_throttle_syncs){0}, 0, 1000 * MS);
    read_throttle_took(&p, THROTTLE_HISTORY, MS, 1000 * MS);
    assert_true(read_throttle_is_idle(&p, 1000 * MS));
    assert_int_equal(read_throttle_wait_ns(&p, THROTTLE_HISTORY, 1000 * MS, 1000 * MS), 0);
}

/* A busy journal on a disk where a read costs a sync little, much, and very much. */
static void test_busy_journal(void **state)
{
    (void)state;
    static const uint64_t delay_us[] = {0, 100, 300, 1000, 3000};
    uint64_t before = 1000;
    for (size_t i = 0; i < sizeof delay_us / sizeof *delay_us; i++) {
        struct play p = {.sync_ns = 300 * US,
                         .pause_ns = 50 * US,
                         .piece_ns = 300 * US,
                         .delay_ns = delay_us[i] * US};
        uint64_t slower, part = share(&p, &slower);
        print_message(
            "a read delays a sync by %4d us: reading has %3d/1000 of the time, syncs take "
            "%3d/1000 longer\n",
            (int)delay_us[i], (int)part, (int)slower);
        assert_true(part <= THROTTLE_SHARE_BUSY + 10 && part >= THROTTLE_SHARE_LEAST / 2);
        assert_true(part <= before + 10); /* more harm, less reading */
        assert_true(slower <= 400);
        before = part;
    }
}

/* Syncs now and then: most of the time is the readers', and when producers have gone, all. */
static void test_quiet_journal(void **state)
{
    (void)state;
    struct play p = {
        .sync_ns = 300 * US, .pause_ns = 50 * MS, .piece_ns = 300 * US, .delay_ns = 100 * US};
    uint64_t slower, part = share(&p, &slower);
    assert_true(part > 500);
    p.pause_ns = 10000 * MS;
    play_for(&p, 1000 * MS);
    uint64_t pieces = p.pieces;
    play_for(&p, 1000 * MS);
    assert_true((p.pieces - pieces) * p.piece_ns > 900 * MS);
}

/* Syncs that take seconds: each reader gets on all the same, and followers sooner. */
static void test_nobody_starves(void **state)
{
    (void)state;
    struct read_throttle p = {0};
    uint64_t now = 1000 * MS;
    for (uint64_t i = 1; i < 200; i++) {
        now += 100 * MS;
        read_throttle_look(&p, (struct read_throttle_syncs){i, i * MS},
                           (struct read_throttle_syncs){i, i * 5000 * MS}, 0, now);
        for (int who = 0; who < THROTTLE_READERS_N; who++) {
            read_throttle_took(&p, (enum read_throttle_reader)who, 20 * MS, now);
            uint64_t wait = read_throttle_wait_ns(&p, (enum read_throttle_reader)who, now, now);
            assert_true(wait <= (who == THROTTLE_NODE ? 20 : THROTTLE_REST_MOST_MS) * MS);
            assert_int_equal(read_throttle_wait_ns(&p, (enum read_throttle_reader)who,
                                                   now - (THROTTLE_PATIENCE_MS + 1) * MS, now),
                             0);
        }
    }
    assert_int_equal(read_throttle_share(&p), THROTTLE_SHARE_LEAST);
}

/* One sync that does not end is a disk that is needed, not one that is idle. */
static void test_a_sync_that_hangs(void **state)
{
    (void)state;
    struct read_throttle p = {0};
    uint64_t began = 1000 * MS;
    for (uint64_t now = began + 10 * MS; now < began + 60000 * MS; now += 30 * MS) {
        read_throttle_look(&p, (struct read_throttle_syncs){0}, (struct read_throttle_syncs){0},
                           began, now);
        assert_true(now < began + 200 * MS || !read_throttle_is_idle(&p, now));
        read_throttle_took(&p, THROTTLE_HISTORY, 20 * MS, now);
        assert_true(read_throttle_wait_ns(&p, THROTTLE_HISTORY, now, now) <=
                    THROTTLE_REST_MOST_MS * MS);
    }
}

/* Background work has half of the time beside producers, and all of it without them. */
static void test_background_rests(void **state)
{
    (void)state;
    uint64_t now = 9000 * MS;
    assert_int_equal(read_throttle_background_rest_ns(2 * MS, now - MS, now), 2 * MS);
    assert_int_equal(read_throttle_background_rest_ns(2 * MS, now + 1, now), 2 * MS);
    assert_int_equal(read_throttle_background_rest_ns(2 * MS, now - 1000 * MS, now), 0);
    assert_int_equal(read_throttle_background_rest_ns(2 * MS, 0, now), 0);
    assert_int_equal(read_throttle_background_rest_ns(10 * US, now, now), 0);
    /* Nobody could sync for all the time that the piece took. */
    assert_int_equal(read_throttle_background_rest_ns(3000 * MS, now - 3001 * MS, now),
                     THROTTLE_REST_MOST_MS * MS);
}

/* What a sync costs is told by small ones that met nothing else. */
static void test_quickest_sync(void **state)
{
    (void)state;
    struct watch w = {0};
    uint64_t first = watch_syncs_now(&w, 1 * MS), second = watch_syncs_now(&w, 2 * MS);
    watch_synced(&w, first, 1 * MS, 3 * MS);
    watch_synced(&w, second, 2 * MS, 4 * MS);
    assert_int_equal(w.quickest_ns, 0);
    watch_synced(&w, watch_syncs_now(&w, 10 * MS), 10 * MS, 15 * MS);
    watch_synced(&w, watch_syncs_now(&w, 20 * MS), 20 * MS, 23 * MS);
    watch_synced(&w, watch_syncs_now(&w, 30 * MS), 30 * MS, 34 * MS);
    assert_int_equal(w.quickest_ns, 3 * MS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_idle_disk_is_the_readers),
        cmocka_unit_test(test_switched_off),
        cmocka_unit_test(test_busy_journal),
        cmocka_unit_test(test_quiet_journal),
        cmocka_unit_test(test_nobody_starves),
        cmocka_unit_test(test_a_sync_that_hangs),
        cmocka_unit_test(test_background_rests),
        cmocka_unit_test(test_quickest_sync),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
