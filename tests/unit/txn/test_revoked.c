/* Commits that a later marker revokes. */
#include "txn/outcomes.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { FIRST = 7, OTHER = 8, REVOKING_OFFSET = 20 };

static void end_at(struct txn_outcomes *o, int64_t producer_id, bool commit, int64_t offset)
{
    struct txn_marker m = {.producer_id = producer_id, .commit = commit, .number = offset};
    txn_outcomes_marker(o, &m, offset, 0);
    txn_outcomes_settle(o, offset + 1);
}

/* FIRST commits offset 0, which stays, and 2 and 8, which are revoked. OTHER aborts offset 3. */
static struct txn_outcomes *revoked_log(struct bytes *list)
{
    struct txn_outcomes *o = txn_outcomes_new(1);
    txn_outcomes_batch(o, FIRST, 0, 0, 0);
    end_at(o, FIRST, true, 1);
    txn_outcomes_batch(o, FIRST, 2, 2, 0);
    txn_outcomes_batch(o, OTHER, 3, 3, 0);
    end_at(o, FIRST, true, 4);
    end_at(o, OTHER, false, 5);
    txn_outcomes_batch(o, FIRST, 8, 8, 0);
    end_at(o, FIRST, true, 9);
    txn_aborted_put_revoked(list, FIRST, 2, 4);
    txn_aborted_put_revoked(list, FIRST, 8, 9);
    struct txn_marker m = {.producer_id = FIRST, .number = -1, .index = bytes_slice(list)};
    txn_outcomes_marker(o, &m, REVOKING_OFFSET, 0);
    return o;
}

static void add_first_offset(void *arg, int64_t producer_id, int64_t first, int64_t marker)
{
    (void)producer_id;
    (void)marker;
    bytes_printf(arg, "%d ", (int)first);
}

static void assert_aborted(struct txn_outcomes *o, int64_t from, int64_t to, const char *wanted)
{
    struct bytes found = {0};
    txn_aborted_each(txn_outcomes_aborted(o), from, to, add_first_offset, &found);
    assert_string_equal(bytes_cstr(&found), wanted);
    bytes_free(&found);
}

static void assert_revoked(struct txn_outcomes *o)
{
    const struct txn_aborted *a = txn_outcomes_aborted(o);
    assert_aborted(o, 0, 30, "2 3 8 ");
    assert_aborted(o, 0, 3, "2 ");
    assert_aborted(o, 6, 30, "8 ");
    assert_true(!txn_aborted_has(a, FIRST, 0) && txn_aborted_has(a, FIRST, 2) &&
                txn_aborted_has(a, FIRST, 8));
    assert_true(a->revocations_n == 1 && a->revocation->first_offset == 2);
}

static struct slice list_of_marker(void *list, int64_t offset)
{
    assert_int_equal(offset, REVOKING_OFFSET);
    return bytes_slice(list);
}

static void test_they_are_aborted_also_after_a_restart(void **state)
{
    struct bytes list = {0}, note = {0};
    struct txn_outcomes *o = revoked_log(&list), *loaded = txn_outcomes_new(2);
    (void)state;
    assert_int_equal(txn_aborted_first_revoked(bytes_slice(&list)), 2);
    assert_revoked(o);
    txn_outcomes_encode(o, &note);
    assert_true(txn_outcomes_decode(loaded, bytes_slice(&note), list_of_marker, &list, 0));
    assert_revoked(loaded);
    assert_int_equal(txn_outcomes_last_marker(loaded), REVOKING_OFFSET);
    txn_outcomes_free(o);
    txn_outcomes_free(loaded);
    bytes_free(&list);
    bytes_free(&note);
}

static void test_their_marker_is_not_simply_truncated(void **state)
{
    struct bytes list = {0};
    struct txn_outcomes *o = revoked_log(&list);
    (void)state;
    assert_true(txn_outcomes_truncate(o, REVOKING_OFFSET + 1));
    assert_false(txn_outcomes_truncate(o, REVOKING_OFFSET));
    txn_outcomes_free(o);
    bytes_free(&list);
}

static void test_they_do_not_hide_an_older_transaction_that_is_aborted_later(void **state)
{
    struct bytes list = {0};
    struct txn_outcomes *o = txn_outcomes_new(1);
    (void)state;
    txn_outcomes_batch(o, OTHER, 0, 0, 0);
    txn_outcomes_batch(o, FIRST, 1, 1, 0);
    end_at(o, FIRST, true, 2);
    txn_aborted_put_revoked(&list, FIRST, 1, 2);
    struct txn_marker m = {.producer_id = FIRST, .number = -1, .index = bytes_slice(&list)};
    txn_outcomes_marker(o, &m, 3, 0);
    end_at(o, OTHER, false, 4);
    assert_aborted(o, 0, 1, "0 ");
    assert_true(txn_aborted_has(txn_outcomes_aborted(o), OTHER, 0));
    txn_outcomes_free(o);
    bytes_free(&list);
}

/* A checkpoint that covers a marker must not hold readers below that marker's transaction. */
static void test_a_marker_ends_its_transaction_before_it_is_replicated(void **state)
{
    (void)state;
    struct txn_outcomes *o = txn_outcomes_new(1);
    txn_outcomes_batch(o, FIRST, 0, 0, 0);
    txn_outcomes_batch(o, OTHER, 1, 1, 0);
    txn_outcomes_marker(o, &(struct txn_marker){.producer_id = FIRST, .commit = true}, 2, 0);
    assert_int_equal(txn_outcomes_first_open(o, NULL), 0);
    assert_int_equal(txn_outcomes_first_unended(o), 1);
    txn_outcomes_marker(o, &(struct txn_marker){.producer_id = OTHER, .commit = true}, 3, 0);
    assert_true(txn_outcomes_first_unended(o) == INT64_MAX);
    txn_outcomes_free(o);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_they_are_aborted_also_after_a_restart),
        cmocka_unit_test(test_their_marker_is_not_simply_truncated),
        cmocka_unit_test(test_they_do_not_hide_an_older_transaction_that_is_aborted_later),
        cmocka_unit_test(test_a_marker_ends_its_transaction_before_it_is_replicated),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
