/* The cause of an overdue record, and the merging of pages. */
#include "api/overdue/overdue.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { CLUES_MAX = 4, NONE = -1 };

struct given_clue {
    enum overdue_clue_kind kind;
    const char *group; /* NULL: the end of the list */
    int64_t time_ms, offset, attempts, redrives;
};

/* clang-format off */
static const struct cause_case {
    const char *name;
    struct given_clue clue[CLUES_MAX];
    unsigned doubts;
    enum overdue_cause cause;
    int decisive; /* the index of the clue */
    bool is_certain;
} cases[] = {
    {"nothing is known", {{0}}, 0, OVERDUE_UNREAD, NONE, true},
    {"committed", {{CLUE_PASSED, "a", 0, 0, 0, 0}}, 0, OVERDUE_NO_REPLY, 0, true},
    {"waits for a retry", {{CLUE_PASSED, "a", 0, 0, 0, 0}, {CLUE_RETRY, "a", 5, 0, 1, 0}}, 0, OVERDUE_RETRYING, 1, true},
    {"the last failure", {{CLUE_RETRY, "a", 5, 0, 1, 0}, {CLUE_RETRY, "a", 9, 1, 2, 0}}, 0, OVERDUE_RETRYING, 1, true},
    {"a retry succeeded", {{CLUE_RETRY, "a", 5, 3, 1, 0}, {CLUE_RETRY_DONE, "a", 0, 3, 0, 0}}, 0, OVERDUE_NO_REPLY, 1, true},
    {"another copy is done", {{CLUE_RETRY, "a", 5, 3, 1, 0}, {CLUE_RETRY_DONE, "a", 0, 2, 0, 0}}, 0, OVERDUE_RETRYING, 0, true},
    {"given up before the commit", {{CLUE_RETRY, "a", 5, 0, 1, 0}, {CLUE_DEAD_LETTER, "a", 6, 0, 2, 0}}, 0, OVERDUE_DEAD_LETTER, 1, true},
    {"given up at once", {{CLUE_RETRY, "a", 5, 0, 1, 0}, {CLUE_DEAD_LETTER, "a", 5, 0, 2, 0}}, 0, OVERDUE_DEAD_LETTER, 1, true},
    {"without the retry's headers", {{CLUE_RETRY, "a", 5, 0, 1, 0}, {CLUE_DEAD_LETTER, "a", 5, 0, 1, 0}, {CLUE_RETRY_DONE, "a", 0, 0, 0, 0}}, 0, OVERDUE_DEAD_LETTER, 1, true},
    {"at a node whose clock is behind", {{CLUE_RETRY, "a", 9, 0, 1, 0}, {CLUE_DEAD_LETTER, "a", 5, 0, 2, 0}}, 0, OVERDUE_DEAD_LETTER, 1, true},
    {"at the end of time", {{CLUE_RETRY, "a", 9, 0, 1, 0}, {CLUE_DEAD_LETTER, "a", INT64_MAX, 0, 2, 0}}, 0, OVERDUE_DEAD_LETTER, 1, true},
    {"read again, and retried", {{CLUE_DEAD_LETTER, "a", 5, 0, 2, 0}, {CLUE_RETRY, "a", 5000, 1, 1, 0}}, 0, OVERDUE_RETRYING, 1, true},
    {"given up after a redrive", {{CLUE_RETRY, "a", 7, 1, 2, 1}, {CLUE_DEAD_LETTER, "a", 7, 1, 3, 1}}, 0, OVERDUE_DEAD_LETTER, 1, true},
    {"redriven", {{CLUE_DEAD_LETTER, "a", 6, 0, 2, 0}, {CLUE_RETRY, "a", 7, 1, 2, 1}}, 0, OVERDUE_RETRYING, 1, true},
    {"redriven at once", {{CLUE_DEAD_LETTER, "a", 6, 0, 2, 0}, {CLUE_RETRY, "a", 6, 1, 2, 1}}, 0, OVERDUE_RETRYING, 1, true},
    {"redriven and done", {{CLUE_DEAD_LETTER, "a", 6, 0, 2, 0}, {CLUE_RETRY, "a", 7, 1, 2, 1}, {CLUE_RETRY_DONE, "a", 0, 1, 0, 0}}, 0, OVERDUE_NO_REPLY, 2, true},
    {"another group still tries", {{CLUE_RETRY, "a", 5, 0, 1, 0}, {CLUE_DEAD_LETTER, "b", 6, 0, 2, 0}}, 0, OVERDUE_RETRYING, 0, true},
    {"a queue holds it", {{CLUE_QUEUED, "q", 0, 0, 0, 0}}, 0, OVERDUE_UNREAD, NONE, true},
    {"a queue has failed", {{CLUE_FAILED, "q", 0, 0, 0, 0}}, 0, OVERDUE_RETRYING, 0, true},
    {"with its last reason", {{CLUE_FAILED, "q", 0, 0, 0, 0}, {CLUE_ATTEMPT, "q", 8, 0, 0, 0}, {CLUE_ATTEMPT, "q", 4, 0, 0, 0}}, 0, OVERDUE_RETRYING, 1, true},
    {"redriven to a queue", {{CLUE_QUEUED, "q", 0, 0, 0, 0}, {CLUE_ATTEMPT, "q", 4, 0, 0, 0}}, 0, OVERDUE_RETRYING, 1, true},
    {"a queue succeeded later", {{CLUE_ATTEMPT, "q", 4, 0, 0, 0}, {CLUE_PASSED, "q", 0, 0, 0, 0}}, 0, OVERDUE_NO_REPLY, 1, true},
    {"a queue gave up", {{CLUE_ATTEMPT, "q", 4, 0, 0, 0}, {CLUE_PASSED, "q", 0, 0, 0, 0}, {CLUE_DEAD_LETTER, "q", 5, 0, 1, 0}}, 0, OVERDUE_DEAD_LETTER, 2, true},
    {"a closed queue", {{CLUE_UNDECIDED, "q", 0, 0, 0, 0}}, 0, OVERDUE_UNREAD, NONE, false},
    {"its leader knows", {{CLUE_UNDECIDED, "q", 0, 0, 0, 0}, {CLUE_PASSED, "q", 0, 0, 0, 0}}, 0, OVERDUE_NO_REPLY, 1, true},
    {"crashed on the rejection", {{CLUE_REJECTED, "", 3, 0, 0, 0}}, 0, OVERDUE_REPLY_REJECTED, 0, true},
    {"the last rejection", {{CLUE_PASSED, "a", 0, 0, 0, 0}, {CLUE_REJECTED, "", 3, 0, 0, 0}, {CLUE_REJECTED, "", 4, 0, 0, 0}}, 0, OVERDUE_REPLY_REJECTED, 2, true},
    {"retries after a rejection", {{CLUE_REJECTED, "", 9, 0, 0, 0}, {CLUE_RETRY, "a", 5, 0, 1, 0}}, 0, OVERDUE_RETRYING, 1, true},
    {"no groups", {{0}}, DOUBT_NO_GROUPS, OVERDUE_UNREAD, NONE, false},
    {"a node is missing", {{CLUE_PASSED, "a", 0, 0, 0, 0}}, DOUBT_NODE, OVERDUE_NO_REPLY, 0, false},
    {"a ledger has a gap", {{CLUE_PASSED, "a", 0, 0, 0, 0}}, DOUBT_LEDGER, OVERDUE_NO_REPLY, 0, false},
    {"a reply without an ID", {{0}}, DOUBT_NO_ID, OVERDUE_UNREAD, NONE, false},
    {"further rejections change nothing", {{CLUE_REJECTED, "", 3, 0, 0, 0}}, DOUBT_NODE | DOUBT_LEDGER | DOUBT_NO_ID | DOUBT_NO_GROUPS, OVERDUE_REPLY_REJECTED, 0, true},
    {"a copy may be missing", {{CLUE_DEAD_LETTER, "a", 3, 0, 1, 0}}, DOUBT_COPIES, OVERDUE_DEAD_LETTER, 0, false},
    {"the copy may be done", {{CLUE_RETRY, "a", 3, 0, 1, 0}}, DOUBT_GROUPS, OVERDUE_RETRYING, 0, false},
};
/* clang-format on */

/* Clues arrive from several nodes, in any order. */
static void check_case(const struct cause_case *c, bool is_reversed)
{
    struct body_overdue_clue clue[CLUES_MAX];
    size_t n = 0;
    while (n < CLUES_MAX && c->clue[n].group)
        n++;
    for (size_t i = 0; i < n; i++)
        clue[is_reversed ? n - 1 - i : i] =
            (struct body_overdue_clue){.kind = c->clue[i].kind,
                                       .group = slice_str(c->clue[i].group),
                                       .time_ms = c->clue[i].time_ms,
                                       .offset = c->clue[i].offset,
                                       .attempts = c->clue[i].attempts,
                                       .redrives = c->clue[i].redrives};
    struct overdue_decision d =
        overdue_decide_cause((struct body_overdue_clue_array){.item = clue, .n = n}, c->doubts);
    int decisive = d.clue ? (int)(is_reversed ? &clue[n - 1] - d.clue : d.clue - clue) : NONE;
    if (d.cause != c->cause || decisive != c->decisive || (d.doubt == NULL) != c->is_certain)
        fail_msg("%s: %s by clue %d, %s", c->name, overdue_cause_name(d.cause), decisive,
                 d.doubt ? d.doubt : "certain");
}

static void the_first_cause_that_applies_is_chosen(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        check_case(&cases[i], false);
        check_case(&cases[i], true);
    }
}

static struct body_overdue_position due_at(int64_t due_ms, int64_t relation)
{
    return (struct body_overdue_position){
        .is_present = true, .due_ms = due_ms, .relation = relation};
}

static void a_page_ends_where_a_relation_may_have_more(void **state)
{
    struct body_overdue_record record[] = {
        {.at = due_at(9, 1)}, {.at = due_at(5, 2)}, {.at = due_at(5, -1)}, {.at = due_at(3, 2)}};
    struct body_overdue_page page = {.records = {.item = record, .n = 4}};
    (void)state;
    overdue_page_cut(&page, 4);
    assert_false(page.end.is_present);
    overdue_page_end_at(&page, due_at(7, 2));
    overdue_page_end_at(&page, due_at(9, 1));
    overdue_page_cut(&page, 4);
    assert_int_equal(page.records.n, 3);
    assert_int_equal(page.end.due_ms, 7);
    overdue_page_cut(&page, 2);
    assert_int_equal(page.records.n, 2);
    assert_true(record[0].at.due_ms == 3 && page.end.due_ms == 5 && page.end.relation == -1);
}

static void a_page_does_not_end_between_the_ids_of_a_record(void **state)
{
    struct body_overdue_record record[] = {
        {.at = due_at(3, 1)}, {.at = due_at(5, 2)}, {.at = due_at(5, 2)}};
    struct body_overdue_page page = {.records = {.item = record, .n = 3}};
    (void)state;
    overdue_page_cut(&page, 2);
    assert_true(page.records.n == 1 && page.end.due_ms == 3);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_first_cause_that_applies_is_chosen),
        cmocka_unit_test(a_page_ends_where_a_relation_may_have_more),
        cmocka_unit_test(a_page_does_not_end_between_the_ids_of_a_record),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
