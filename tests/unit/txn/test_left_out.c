/* The index of aborted transactions, where compaction has made replicas know different ones. */
#include "txn/aborted.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

/* A leader that has copied a compacted log never saw the first one, and does not list it. */
static void test_what_a_marker_leaves_out_stays_in_the_note(void **state)
{
    (void)state;
    const struct txn_abort first = {7, 10, 20, 10}, second = {8, 30, 40, 30};
    struct txn_aborted leader = {0}, a = {0};
    struct bytes list = {0}, note = {0};
    txn_aborted_add(&leader, &second);
    txn_aborted_unlisted(&leader, &list);
    txn_aborted_add(&a, &first);
    txn_aborted_add(&a, &second);
    txn_aborted_listed(&a, 50, bytes_slice(&list));
    for (int start = 0; start < 2; start++) {
        bytes_clear(&note);
        txn_aborted_unlisted(&a, &note);
        assert_int_equal(note.n, list.n);
        txn_aborted_free(&a);
        txn_aborted_add_list(&a, bytes_slice(&list));
        txn_aborted_listed(&a, 50, bytes_slice(&list));
        txn_aborted_add_list(&a, bytes_slice(&note));
        assert_true(txn_aborted_has(&a, 7, 15) && txn_aborted_has(&a, 8, 35));
    }
    txn_aborted_trim(&a, 0, 21);
    bytes_clear(&note);
    txn_aborted_unlisted(&a, &note);
    assert_int_equal(note.n, 0);
    txn_aborted_free(&a);
    txn_aborted_free(&leader);
    bytes_free(&list);
    bytes_free(&note);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_what_a_marker_leaves_out_stays_in_the_note),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
