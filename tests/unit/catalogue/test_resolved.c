/* Sets of offsets against a bitmap, and the state of redrives across changes of history. */
#include "base/random.h"
#include "catalogue/history/partition_history.h"
#include "catalogue/redrive/resolved.h"
#include "catalogue/view.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { SPAN = 64, SEEDS = 2000 };

static uint64_t bits_below(int64_t end)
{
    return end >= SPAN ? UINT64_MAX : (UINT64_C(1) << end) - 1;
}

static struct offset_set set_of(uint64_t bits)
{
    struct offset_set s = {0};
    for (int64_t i = 0; i < SPAN; i++)
        if (bits >> i & 1)
            offset_set_add(&s, i, i + 1);
    return s;
}

static void assert_set_is(const struct offset_set *s, uint64_t bits)
{
    assert_int_equal(offset_set_size(s), __builtin_popcountll(bits));
    assert_int_equal(s->n, __builtin_popcountll(bits & ~(bits << 1)));
    for (int64_t i = 0; i < SPAN; i++) {
        assert_int_equal(offset_set_has(s, i), bits >> i & 1);
        assert_int_equal(offset_set_count(s, i, SPAN), __builtin_popcountll(bits >> i));
        assert_false(offset_set_has(s, offset_set_skip(s, i)));
    }
}

static void test_sets_agree_with_bitmaps(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        uint64_t a = random_mix(seed), b = random_mix(a) & random_mix(a + 1) & random_mix(a + 2);
        int64_t low = (int64_t)(a % 20), high = (int64_t)(b % SPAN);
        struct offset_set s = set_of(a), more = set_of(b), back;
        struct bytes text = {0};
        assert_int_equal(offset_set_overlaps(&s, &more), (a & b) != 0);
        offset_set_add_all(&s, &more);
        assert_set_is(&s, a | b);
        offset_set_add_below(&more, low);
        assert_set_is(&more, b | bits_below(low));
        offset_set_remove_below(&s, low);
        offset_set_remove_from(&s, high);
        offset_set_write(&s, &text);
        assert_true(offset_set_read(bytes_slice(&text), &back));
        assert_set_is(&back, (a | b) & ~bits_below(low) & bits_below(high));
        offset_set_free(&s);
        offset_set_free(&more);
        offset_set_free(&back);
        bytes_free(&text);
    }
}

static void assert_copy_has(const struct view_topic *t, const char *offsets)
{
    struct partition_resolved copy;
    struct bytes text = {0};
    view_resolved_copy(t, 0, &copy);
    offset_set_write(&copy.offsets, &text);
    assert_string_equal(bytes_cstr(&text), offsets);
    bytes_free(&text);
    resolved_free(&copy);
}

static void test_a_change_of_history_hides_no_other_record(void **state)
{
    struct history_change change[] = {{.offset = 2, .time_ms = 100}, {.offset = 13, .time_ms = 50}};
    struct partition_history history = {.change = change, .n = 1};
    struct partition_resolved r;
    (void)state;
    assert_true(resolved_read(SLICE_LIT("7:100:5:0:0:0:0:;0+6,4+10,"), &r));
    const struct view_topic t = {.partitions_n = 1, .resolved = &r, .history = &history};
    assert_int_equal(view_resolved_count(&t, 0, 0, 100), 11);
    assert_int_equal(view_resolved_skip(&t, 0, 10), 20);
    assert_copy_has(&t, "0+6,4+10,");

    history.n = 2; /* a later one, by a clock that is behind */
    assert_int_equal(view_resolved_count(&t, 0, 0, 100), 4);
    assert_int_equal(view_resolved_skip(&t, 0, 10), 13);
    assert_copy_has(&t, "5+1,4+3,");

    change[1].offset = HISTORY_OFFSET_PENDING;
    assert_int_equal(view_resolved_count(&t, 0, 0, 100), 0);
    resolved_free(&r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_sets_agree_with_bitmaps),
        cmocka_unit_test(test_a_change_of_history_hides_no_other_record),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
