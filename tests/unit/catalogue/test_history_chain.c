/* How far two histories agree, against logs that are kept in full. */
#include "base/minmax.h"
#include "catalogue/history/history_chain.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { ORIGIN = 100, STEPS = 70, RECORDS_MAX = 6 * STEPS };

/* A partition in some cluster, or a backup of it. */
struct copy {
    int record[RECORDS_MAX]; /* each has a number of its own */
    int64_t end;
    uint64_t topic;
    struct history_list changes;
    struct history_chain inherited;
};

static uint32_t pick(uint64_t *seed, int64_t n)
{
    *seed = *seed * 6364136223846793005U + 1442695040888963407U;
    return (uint32_t)(*seed >> 33) % (uint32_t)n;
}

/* By way of the stored forms. */
static struct history_chain chain_of(const struct copy *c)
{
    struct bytes inherited = {0}, row = {0}, text = {0};
    struct history_list list = c->changes;
    struct history_chain chain;
    history_chain_write(&c->inherited, &inherited);
    list.inherited = bytes_slice(&inherited);
    history_write(history_of(&list), VIEW_LEVEL_LAST, &row);
    history_read(bytes_slice(&row), &list);
    history_chain_of(history_of(&list), c->topic, ORIGIN, &chain);
    history_chain_write(&chain, &text);
    history_chain_read(bytes_slice(&text), &chain);
    bytes_free(&inherited);
    bytes_free(&row);
    bytes_free(&text);
    return chain;
}

static void restore(struct copy *c, int step, bool keeps_history)
{
    int64_t reused_from = history_reused_from(history_of(&c->changes));
    c->inherited = chain_of(c);
    c->topic = ORIGIN + 1 + (uint64_t)step;
    history_chain_restore(&c->inherited, c->topic, c->end);
    c->inherited.n = keeps_history ? c->inherited.n : 0;
    c->changes = (struct history_list){0};
    history_append(&c->changes, 0, HISTORY_BY_RESTORE, step);
    history_settle(&c->changes, min_i64(reused_from, c->end), 0);
}

/* An election may keep more records than its offset says. */
static void lose(struct copy *c, int step, uint64_t *seed, bool is_exact)
{
    c->end -= pick(seed, min_i64(c->end, 5) + 1);
    history_append(&c->changes, step + 1, HISTORY_BY_ELECTION, step);
    history_settle(&c->changes, c->end - (is_exact ? 0 : pick(seed, min_i64(c->end, 3) + 1)), step);
}

static void check_pair(const struct copy *a, const struct history_chain *x, const struct copy *b,
                       const struct history_chain *y, bool is_exact)
{
    int64_t end = min_i64(a->end, b->end), same = 0, agreement = history_agreement(x, y), until;
    while (same < end && a->record[same] == b->record[same])
        same++;
    assert_true(agreement >= 0 && agreement == history_agreement(y, x));
    assert_true(min_i64(agreement, end) <= same);
    assert_true(!is_exact || min_i64(agreement, end) == same);
    for (int64_t offset = 0; offset < end; offset++) {
        enum history_match match =
            history_match(y, history_writer(x, offset, &until), offset, &until);
        bool is_same = a->record[offset] == b->record[offset];
        assert_true(until > offset);
        assert_int_not_equal(match, is_same ? HISTORY_OTHER_RECORD : HISTORY_SAME_RECORD);
    }
}

/* Each step continues an earlier copy. A copy that is not the newest has been continued already, so
 * it must change its history first. An exact play stays within the limits and loses no knowledge.
 */
static void play(uint64_t seed, bool is_exact)
{
    static struct copy copy[STEPS];
    static struct history_chain chain[STEPS];
    int written = 0, steps = is_exact ? HISTORY_CHANGES_MAX - 1 : STEPS;
    uint32_t forks_in = 2 + pick(&seed, 60), restores_in = 1 + pick(&seed, 12);
    for (int step = 0; step < steps; step++) {
        int from = step > 0 && pick(&seed, forks_in) == 0 ? (int)pick(&seed, step) : step - 1;
        struct copy *c = &copy[step];
        *c = step > 0 ? copy[from] : (struct copy){.topic = ORIGIN};
        bool changes = step > 0 && (from < step - 1 || pick(&seed, 4) > 0);
        if (changes && pick(&seed, restores_in) == 0)
            restore(c, step, is_exact || pick(&seed, 20) > 0);
        else if (changes)
            lose(c, step, &seed, is_exact);
        for (uint32_t n = pick(&seed, 6); n > 0; n--)
            c->record[c->end++] = ++written;
        chain[step] = chain_of(c);
        assert_true(history_agreement(&chain[step], &chain[step]) == INT64_MAX);
        for (int i = 0; i < step; i++)
            check_pair(c, &chain[step], &copy[i], &chain[i], is_exact);
    }
}

static void test_agreement_is_never_too_high(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 30; seed++)
        play(seed, false);
}

static void test_agreement_is_exact_within_the_limits(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 200; seed++)
        play(seed, true);
}

static void test_a_new_topic_starts_a_new_history(void **state)
{
    (void)state;
    struct history_chain a, b;
    history_chain_of((struct partition_history){0}, ORIGIN, ORIGIN, &a);
    history_chain_of((struct partition_history){0}, ORIGIN + 1, ORIGIN + 1, &b);
    assert_int_equal(history_agreement(&a, &b), HISTORY_UNKNOWN);
    b.n = 0;
    assert_int_equal(history_agreement(&a, &b), HISTORY_UNKNOWN);
}

static void test_a_partition_that_is_added_after_a_restore_has_its_own_history(void **state)
{
    (void)state;
    const struct partition_history none = {0};
    struct history_chain original, restored, other;
    int64_t end;
    history_chain_of(none, ORIGIN, ORIGIN, &original);
    history_chain_of(none, ORIGIN + 1, ORIGIN, &restored);
    history_chain_of(none, ORIGIN + 2, ORIGIN, &other);
    assert_int_equal(history_agreement(&original, &restored), 0);
    assert_int_equal(history_agreement(&other, &restored), 0);
    assert_int_equal(history_match(&restored, ORIGIN, 0, &end), HISTORY_MAY_DIFFER);
    history_chain_within_topic(none, &other);
    assert_int_equal(other.n, 1);
}

static void test_an_earlier_level_stores_no_chain(void **state)
{
    (void)state;
    struct history_list list;
    struct bytes out = {0};
    history_read(SLICE_LIT("R0:2:51:7,<0000000000000064:0!,0000000000000065:50!"), &list);
    assert_true(list.n == 1 && list.refilling && list.inherited.n == 40);
    history_write(history_of(&list), VIEW_LEVEL_FOURTH, &out);
    assert_string_equal(bytes_cstr(&out), "R0:2:51:7,");
    bytes_free(&out);
}

static void test_damaged_text(void **state)
{
    (void)state;
    static const char whole[] = "0000000000000064:0!,00000000000000a5:50";
    struct history_chain chain, again;
    struct bytes out = {0};
    for (size_t i = 0; i < (sizeof whole - 1) * 256; i++) {
        char text[sizeof whole];
        memcpy(text, whole, sizeof whole);
        text[i / 256] = (char)i;
        history_chain_read(slice_of(text, sizeof whole - 1), &chain);
        bytes_clear(&out);
        history_chain_write(&chain, &out);
        history_chain_read(bytes_slice(&out), &again);
        assert_true(chain.n == again.n && (chain.n == 0 || chain.n == 2));
    }
    bytes_clear(&out);
    for (int i = 0; i <= HISTORY_STEPS_MAX; i++) {
        bytes_printf(&out, "%s%016x:0", i > 0 ? "," : "", ORIGIN + i);
        history_chain_read(bytes_slice(&out), &chain);
        assert_int_equal(chain.n, i < HISTORY_STEPS_MAX ? i + 1 : 0);
    }
    bytes_free(&out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_agreement_is_never_too_high),
        cmocka_unit_test(test_agreement_is_exact_within_the_limits),
        cmocka_unit_test(test_a_new_topic_starts_a_new_history),
        cmocka_unit_test(test_a_partition_that_is_added_after_a_restore_has_its_own_history),
        cmocka_unit_test(test_an_earlier_level_stores_no_chain),
        cmocka_unit_test(test_damaged_text),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
