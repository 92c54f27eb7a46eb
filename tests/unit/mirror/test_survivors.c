/* Which transactions survive a failover. */
#include "mirror/standby/survivors.h"

#include "base/minmax.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { PRODUCERS = 4, PLACES = 3, TRANSACTIONS = 24, HISTORIES = 2000 };

static struct checkpoint_place place_of(uint64_t partition)
{
    return (struct checkpoint_place){.partition = (int32_t)partition};
}

static int64_t kept_below(const struct site_checkpoint *decided, int64_t id)
{
    const struct checkpoint_producer *p =
        checkpoint_find_producer(decided->producer, decided->producers_n, id);
    return p ? p->whole : 0;
}

/* Each transaction writes one record and commits one offset, in the order of the arrays. */
struct history {
    struct checkpoint_item part[TRANSACTIONS], read[TRANSACTIONS];
    struct checkpoint_producer producer[PRODUCERS];
};

static uint64_t random_below(uint64_t *state, uint64_t n)
{
    *state = *state * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (*state >> 33) % n;
}

static void make_history(uint64_t seed, struct history *h)
{
    int64_t number[PRODUCERS] = {0}, end[PLACES] = {0};
    for (int i = 0; i < TRANSACTIONS; i++) {
        int64_t id = (int64_t)random_below(&seed, PRODUCERS);
        uint64_t in = random_below(&seed, PLACES), out = random_below(&seed, PLACES);
        int64_t position = (int64_t)random_below(&seed, (uint64_t)end[in] + 1);
        uint64_t key = in * PRODUCERS + random_below(&seed, PRODUCERS);
        h->read[i] = (struct checkpoint_item){place_of(in), id, number[id], position, key};
        h->part[i] = (struct checkpoint_item){place_of(out), id, number[id]++, end[out]++, 0};
    }
    for (int id = 0; id < PRODUCERS; id++)
        h->producer[id] = (struct checkpoint_producer){
            id, 0, max_i64(0, number[id] - (int64_t)random_below(&seed, 4))};
}

static bool depends_on(const struct history *h, int later, int earlier)
{
    const struct checkpoint_item *read = &h->read[later], *part = &h->part[earlier];
    return read->producer_id == part->producer_id || read->key == h->read[earlier].key ||
           (read->at.partition == part->at.partition && read->offset > part->offset);
}

static void test_exactly_the_dependent_ones_are_left_out(void **state)
{
    int dependent_n = 0;
    (void)state;
    for (uint64_t seed = 1; seed <= HISTORIES; seed++) {
        struct history h;
        struct arena a;
        bool survives[TRANSACTIONS];
        make_history(seed, &h);
        arena_init(&a, 0);
        struct site_checkpoint c = {.state = CHECKPOINT_HOLDING,
                                    .is_exact = true,
                                    .producer = h.producer,
                                    .producers_n = PRODUCERS};
        struct checkpoint_report all = {
            .part = h.part, .parts_n = TRANSACTIONS, .read = h.read, .reads_n = TRANSACTIONS};
        struct site_checkpoint decided = survivors_decide(&c, &all, true, &a);
        for (int i = 0; i < TRANSACTIONS; i++) {
            const struct checkpoint_item *part = &h.part[i];
            bool is_whole = part->number < h.producer[part->producer_id].whole;
            survives[i] = is_whole;
            for (int k = 0; k < i; k++)
                survives[i] &= survives[k] || !depends_on(&h, i, k);
            dependent_n += is_whole && !survives[i];
            assert_int_equal(part->number < kept_below(&decided, part->producer_id), survives[i]);
        }
        assert_true(decided.is_exact);
        arena_free(&a);
    }
    assert_true(dependent_n > HISTORIES / 4);
}

/* A consumer without isolation can commit an offset beyond a transaction that ends much later. */
static void test_what_readers_have_seen_survives(void **state)
{
    const struct checkpoint_producer producer = {.id = 2, .visible = 6, .whole = 7};
    const struct checkpoint_item part = {place_of(0), 1, 0, 10, 0};
    const struct checkpoint_item read[] = {{place_of(0), 2, 5, 11, 1}, {place_of(0), 2, 6, 12, 1}};
    struct site_checkpoint c = {
        .state = CHECKPOINT_HOLDING, .is_exact = true, .producer = &producer, .producers_n = 1};
    struct checkpoint_report all = {.part = &part, .parts_n = 1, .read = read, .reads_n = 2};
    struct arena a;
    (void)state;
    arena_init(&a, 0);
    struct site_checkpoint decided = survivors_decide(&c, &all, true, &a);
    assert_int_equal(kept_below(&decided, 2), 6);
    assert_false(survivors_decide(&c, &all, false, &a).is_exact);
    arena_free(&a);
}

/* At a former primary, producer 1 has its marker in one partition, and producer 2 in none. */
static void test_a_commit_with_a_marker_is_finished(void **state)
{
    const struct checkpoint_producer last[] = {{.id = 1, .whole = 4}, {.id = 2, .whole = 3}};
    const struct checkpoint_item open[] = {{place_of(1), 1, 0, 0, 0}, {place_of(1), 2, 0, 0, 0}};
    const struct checkpoint_item ending[] = {
        {place_of(0), 1, 3, 0, 0}, {place_of(1), 1, 3, 0, 0}, {place_of(1), 2, 3, 0, 0}};
    struct checkpoint_report all = {.producer = last,
                                    .producers_n = 2,
                                    .open = open,
                                    .opens_n = 2,
                                    .ending = ending,
                                    .endings_n = 3};
    struct arena a;
    (void)state;
    arena_init(&a, 0);
    struct site_checkpoint decided = survivors_decide(&(struct site_checkpoint){0}, &all, true, &a);
    assert_true(decided.is_exact && decided.endings_n == 1 && decided.partitions_n == 1);
    assert_true(decided.ending->producer_id == 1 && decided.partition->at.partition == 1);
    arena_free(&a);
}

static void test_log_starts_are_listed_without_work_for_their_partitions(void **state)
{
    const struct checkpoint_item start = {place_of(1), CHECKPOINT_LOG_START, 0, 46, 0};
    const struct site_checkpoint c = {.state = CHECKPOINT_AWAITED};
    struct checkpoint_report all = {.ending = &start, .endings_n = 1};
    struct arena a;
    (void)state;
    arena_init(&a, 0);
    for (int lists_all = 0; lists_all < 2; lists_all++) {
        struct site_checkpoint decided = survivors_decide(&c, &all, lists_all, &a);
        assert_true(!decided.is_exact && decided.endings_n == 1 && decided.partitions_n == 0);
        assert_int_equal(decided.ending->offset, 46);
    }
    arena_free(&a);
}

/* The list has room for each reported item once. */
static void test_log_start_is_not_also_listed_as_a_commit(void **state)
{
    const struct checkpoint_item start = {place_of(1), CHECKPOINT_LOG_START, 0, 46, 0};
    const struct checkpoint_producer faulty = {.id = CHECKPOINT_LOG_START, .whole = 1};
    const struct site_checkpoint c = {.state = CHECKPOINT_AWAITED};
    struct checkpoint_report all = {
        .producer = &faulty, .producers_n = 1, .ending = &start, .endings_n = 1};
    struct arena a;
    (void)state;
    arena_init(&a, 0);
    assert_int_equal(survivors_decide(&c, &all, false, &a).endings_n, 1);
    arena_free(&a);
}

static void test_commits_survive_with_offsets_that_cannot_be_taken_back(void **state)
{
    const struct checkpoint_producer last = {.id = 1, .whole = 4};
    const struct site_checkpoint c = {.state = CHECKPOINT_HOLDING};
    struct checkpoint_report all = {
        .producer = &last, .producers_n = 1, .has_unexplained_offsets = true};
    struct arena a;
    (void)state;
    arena_init(&a, 0);
    struct site_checkpoint decided = survivors_decide(&c, &all, true, &a);
    assert_int_equal(kept_below(&decided, 1), 4);
    all.has_unexplained_offsets = false; /* the missing report may have some */
    decided = survivors_decide(&c, &all, false, &a);
    assert_int_equal(kept_below(&decided, 1), 4);
    assert_false(decided.is_exact);
    assert_true(survivors_need_all_reports(&c));
    arena_free(&a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_exactly_the_dependent_ones_are_left_out),
        cmocka_unit_test(test_what_readers_have_seen_survives),
        cmocka_unit_test(test_a_commit_with_a_marker_is_finished),
        cmocka_unit_test(test_log_starts_are_listed_without_work_for_their_partitions),
        cmocka_unit_test(test_log_start_is_not_also_listed_as_a_commit),
        cmocka_unit_test(test_commits_survive_with_offsets_that_cannot_be_taken_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
