/* When the groups without offsets in a link's topics are read. */
#include "mirror/limits.h"
#include "mirror/other_groups.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { ROUND_MS = MIRROR_OFFSETS_MS, SWEEP_ROUNDS = MIRROR_OTHER_GROUPS_MS / ROUND_MS };

static struct other_groups groups;
static int64_t round_ms;

/* Returns how often the group was due. */
static int play_rounds(int rounds, const char *id, const char *state)
{
    int reads = 0;
    for (int i = 0; i < rounds; i++) {
        other_groups_begin(&groups, round_ms += ROUND_MS, groups.topics, false);
        if (!other_groups_note_listed(&groups, slice_str(id), slice_str(state)))
            continue;
        other_groups_note_read(&groups, slice_str(id));
        reads++;
    }
    return reads;
}

static int open_groups(void **state)
{
    (void)state;
    other_groups_init(&groups, 1);
    assert_int_equal(play_rounds(1, "old", "Stable"), 1);
    return 0;
}

static int close_groups(void **state)
{
    (void)state;
    other_groups_free(&groups);
    return 0;
}

static void test_an_unchanged_group_is_read_rarely(void **state)
{
    (void)state;
    assert_int_equal(play_rounds(SWEEP_ROUNDS - 1, "old", "Stable"), 0);
    assert_int_equal(play_rounds(1, "old", "Stable"), 1);
    groups.needs_single_reads = true;
    assert_int_equal(play_rounds(MIRROR_OTHER_GROUPS_SINGLY_MS / ROUND_MS, "old", "Stable"), 1);
}

static void test_a_change_is_followed_by_several_reads(void **state)
{
    (void)state;
    assert_int_equal(play_rounds(8, "old", "Empty"), 4); /* after 0, 1, 3 and 7 rounds */
    assert_int_equal(play_rounds(8, "new", "Stable"), 4);
    (void)play_rounds(2 * SWEEP_ROUNDS, "new", "Stable");
    assert_int_equal(play_rounds(SWEEP_ROUNDS, "new", "Stable"), 1);
}

static void test_all_are_due_for_a_new_topic_or_a_promotion(void **state)
{
    const struct slice id = SLICE_LIT("old");
    (void)state;
    other_groups_begin(&groups, round_ms += ROUND_MS, 7, false);
    assert_true(other_groups_note_listed(&groups, id, SLICE_LIT("Stable")));
    assert_int_equal(play_rounds(3, "old", "Stable"), 1); /* the first read has failed */
    other_groups_begin(&groups, round_ms += ROUND_MS, 7, true);
    assert_true(other_group_is_due(&groups, map_get(&groups.by_id, id)));
    other_groups_note_read(&groups, id); /* no broker has listed it */
    assert_int_equal(groups.by_id.n, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_an_unchanged_group_is_read_rarely, open_groups,
                                        close_groups),
        cmocka_unit_test_setup_teardown(test_a_change_is_followed_by_several_reads, open_groups,
                                        close_groups),
        cmocka_unit_test_setup_teardown(test_all_are_due_for_a_new_topic_or_a_promotion,
                                        open_groups, close_groups),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
