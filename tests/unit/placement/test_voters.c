/* The policy for votes. */
#include "placement/voters.h"

#include <ctype.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

enum { VOTERS_NODES_MAX = 16 };

/* `racks` has a letter for each node, in upper case for a voter. In `states`, d is dead, f fenced,
 * n not settled, o chosen by an operator and c the controller. */
static void expect_move(const char *racks, const char *states, const char *wanted)
{
    static const char names[] = "abcdefgh";
    struct voter_facts node[VOTERS_NODES_MAX];
    size_t n = strlen(racks);
    char got[32] = "none";
    for (size_t i = 0; i < n; i++) {
        bool is_up = states[i] != 'd' && states[i] != 'f';
        node[i] = (struct voter_facts){.id = (int32_t)i + 1,
                                       .rack = slice_of(&names[tolower(racks[i]) - 'a'], 1),
                                       .votes = isupper(racks[i]),
                                       .can_vote = is_up,
                                       .is_settled = is_up && states[i] != 'n',
                                       .is_dead = states[i] == 'd',
                                       .is_chosen = states[i] == 'o',
                                       .is_controller = states[i] == 'c'};
    }
    struct vote_move move = voters_plan(node, n);
    if (move.from)
        snprintf(got, sizeof got, "%d to %d", move.from->id, move.to->id);
    assert_string_equal(got, wanted);
}

static void test_votes_spread_over_racks(void **state)
{
    (void)state;
    expect_move("AABbcc", "c.....", "2 to 5");
    expect_move("AABbcc", ".c....", "1 to 5");
    expect_move("AABbcc", "c...n.", "2 to 6");
    expect_move("AaBbCc", "c.....", "none");
    expect_move("AABb", "c...", "none");
    expect_move("AAABCbc", "c......", "3 to 6");
    expect_move("AABBCac", "c......", "none");
    expect_move("AABbcc", "c.f...", "none"); /* not during a restart */
}

static void test_an_operators_choice_stays(void **state)
{
    (void)state;
    expect_move("AABbcc", "oo....", "none");
    expect_move("AABbcc", "co....", "1 to 5");
    expect_move("AABbc", "c...o", "none");
    expect_move("ABCab", "d..o.", "1 to 5");
    expect_move("ABCa", "d..o", "1 to 4"); /* better than a lost vote */
}

static void test_a_dead_voter_is_replaced(void **state)
{
    (void)state;
    expect_move("ABCba", "d....", "1 to 5");
    expect_move("ABCba", "d...f", "1 to 4");
    expect_move("ABCba", "f....", "none");
    expect_move("ABC", "d..", "none");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_votes_spread_over_racks),
        cmocka_unit_test(test_an_operators_choice_stays),
        cmocka_unit_test(test_a_dead_voter_is_replaced),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
