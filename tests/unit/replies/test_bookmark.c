/* Marks and bookmarks: thinning and saving never make a record's period wrong. */
#include "replies/bookmark.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { WITHIN_MS = 900000, DAY_S = 86400, RATE = 10, MARKS = 64 };
#define START_MS INT64_C(1800000000000)

/* The log grows by RATE records in the middle of each second. */
static struct time_marks observe_a_day(void)
{
    struct time_marks m = {0};
    for (int64_t s = 0; s <= DAY_S; s++) {
        time_marks_add(&m, (struct mark){s * RATE, START_MS + s * 1000 + 1, START_MS + s * 1000});
        time_marks_thin(&m, MARKS, WITHIN_MS);
    }
    return m;
}

static void test_thinned_marks_contain_the_true_time(void **state)
{
    struct time_marks m = observe_a_day();
    (void)state;
    assert_int_equal(m.n, MARKS);
    for (int64_t s = 0; s < DAY_S; s++) {
        struct mark_period p = time_marks_period(&m, s * RATE);
        int64_t age_ms = (DAY_S - s) * 1000;
        assert_in_range(START_MS + s * 1000 + 500, p.after_ms, p.until_ms);
        assert_true(p.until_ms - p.after_ms <= (age_ms > WITHIN_MS ? age_ms : WITHIN_MS) / 4);
        assert_true(time_marks_offset_before(&m, START_MS + s * 1000 + 500) <= s * RATE);
    }
    time_marks_drop_below(&m, 500000);
    assert_in_range(500000, m.item[0].end, m.item[1].end - 1);
    time_marks_free(&m);
}

static void encode_example(struct bytes *out)
{
    struct bookmark c = {.author = 7,
                         .origin = RELATION_HISTORY,
                         .since_ms = START_MS,
                         .saved_ms = START_MS + DAY_S * 1000,
                         .without_id = 3};
    for (int32_t i = 0; i < 3; i++) {
        struct saved_lane *l = bookmark_add_lane(&c);
        *l = (struct saved_lane){.topic.bytes = {i < 2 ? 1 : 2},
                                 .partition = i % 2,
                                 .leader_epoch = 5,
                                 .resume = 100,
                                 .seen = DAY_S * RATE};
        l->marks = observe_a_day();
    }
    id_entries_add(&c.lane[1].held, (struct id_entry){.time_ms = START_MS + 9,
                                                      .offset = 42,
                                                      .slack_ms = 1000,
                                                      .tag = 2,
                                                      .is_doubtful = true});
    bookmark_encode(&c, out);
    bookmark_free(&c);
}

static void test_a_bookmark_is_read_as_written(void **state)
{
    struct bytes first = {0}, second = {0};
    struct bookmark c;
    (void)state;
    encode_example(&first);
    assert_true(bookmark_decode(bytes_slice(&first), INT64_MAX, &c));
    assert_int_equal(c.lane[1].topic.bytes[0], 1);
    assert_true(c.lane[1].held.item[0].was_held && c.lane[1].held.item[0].partition == 1);
    bookmark_encode(&c, &second);
    assert_true(slice_eq(bytes_slice(&first), bytes_slice(&second)));
    bookmark_free(&c);

    assert_true(bookmark_decode(bytes_slice(&first), START_MS + 5, &c)); /* a corrected clock */
    assert_int_equal(time_marks_period(&c.lane[0].marks, 1000).until_ms, START_MS + 5);
    assert_int_equal(c.lane[1].held.item[0].time_ms, START_MS + 5);
    bookmark_free(&c);

    assert_false(bookmark_decode(slice_of(first.p, first.n - 1), INT64_MAX, &c));
    bookmark_free(&c);
    bytes_free(&first);
    bytes_free(&second);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_thinned_marks_contain_the_true_time),
                                       cmocka_unit_test(test_a_bookmark_is_read_as_written)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
