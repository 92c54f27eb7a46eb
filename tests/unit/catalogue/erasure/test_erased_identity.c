/* Which records an erased range stands for. */
#include "catalogue/erasure/erased_identity.h"
#include "catalogue/erasure/search_digests.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { EPOCH = 3, TIME_MS = 5000, RESTORED_END = 50 };

static struct record_identity record_at(int64_t offset, const char *value)
{
    return (struct record_identity){
        .offset = offset, .leader_epoch = EPOCH, .timestamp = TIME_MS, .value = slice_str(value)};
}

static struct erased_range range_of(int64_t first, int64_t last)
{
    return (struct erased_range){.first = first,
                                 .last = last,
                                 .leader_epoch = EPOCH,
                                 .min_timestamp = TIME_MS,
                                 .max_timestamp = TIME_MS};
}

static void test_a_digest_tells_records_apart(void **state)
{
    (void)state;
    struct record_identity r = record_at(5, "ab"), other[] = {r, r, r, r, r};
    struct erased_range range = range_of(5, 5);
    other[0].value = SLICE_LIT("ac");
    other[1].key = SLICE_LIT("");
    other[2].key = SLICE_LIT("a");
    other[2].value = SLICE_LIT("b");
    other[3].headers = SLICE_LIT("h");
    other[4].timestamp++;
    assert_true(erased_range_has(&range, &other[0], true)); /* a range of release 0.4.0 */
    range.salt = 77;
    range.digest = erased_digest(range.salt, &r);
    assert_true(erased_range_has(&range, &r, false) && range.digest != erased_digest(78, &r));
    for (size_t i = 0; i < sizeof other / sizeof *other; i++)
        assert_false(erased_range_has(&range, &other[i], false) ||
                     erased_range_has(&range, &other[i], true));
    r.leader_epoch++;
    assert_true(erased_range_has(&range, &r, true) && !erased_range_has(&range, &r, false));
}

/* Only a range with a digest for each of its records is split, and only while there is room. */
static void test_found_ranges_get_their_digests(void **state)
{
    (void)state;
    const struct view_topic t = {.id = {{1}}};
    const struct erased_range found[] = {range_of(0, 1), range_of(4, 6), range_of(8, 10),
                                         range_of(12, 12)};
    struct erasure_partition p = {.range = found, .range_n = 4};
    struct search_digests d = {0};
    struct arena a;
    size_t room = SEARCH_DIGESTS_MAX;
    for (int64_t offset = 12; offset >= 0; offset--) {
        const struct record_identity r = record_at(offset, "v");
        if (offset != 5)
            search_digests_add(&d, &t, &r);
    }
    search_digests_limit(&d, found, 4, &room);
    assert_true(d.n == 6 && room == SEARCH_DIGESTS_MAX - 6);
    arena_init(&a, 0);
    room = 2;
    search_digests_apply(&d, &t.id, &p, &room, &a);
    assert_true(p.range_n == 5 && room == 1 && !p.range[2].digest && !p.range[3].digest);
    const struct record_identity erased = record_at(1, "v"), other = record_at(1, "w");
    assert_true(erased_range_has(&p.range[1], &erased, false) && p.range[4].digest);
    assert_false(erased_range_has(&p.range[1], &other, false));
    arena_free(&a);
    search_digests_free(&d);
}

/* A topic with the ID `number` that was restored from the one with the ID 1. */
struct restored {
    struct view_topic t;
    struct partition_history history;
    struct history_change change;
    struct bytes inherited;
};

static void restore(struct restored *r, uint8_t number, int64_t end)
{
    *r = (struct restored){.t = {.id = {{number}}, .origin = {{1}}, .partitions_n = 1},
                           .change = {.cause = HISTORY_BY_RESTORE, .offset = end}};
    struct history_chain chain = {{{history_topic_id(&r->t.origin), 0, true}}, 1};
    history_chain_restore(&chain, history_topic_id(&r->t.id), end);
    history_chain_write(&chain, &r->inherited);
    r->history = (struct partition_history){&r->change, 1, false, bytes_slice(&r->inherited)};
    r->t.history = &r->history;
}

static void test_a_range_is_bound_only_where_histories_agree(void **state)
{
    (void)state;
    struct restored found, sibling;
    struct erased_range range = range_of(10, 200);
    struct erasure_partition p = {.range = &range, .range_n = 1};
    struct arena a;
    size_t room = 1;
    arena_init(&a, 0);
    restore(&found, 2, RESTORED_END);
    restore(&sibling, 3, 100);
    erased_ranges_place(&found.t, &p, &room, &a);
    assert_true(p.range_n == 2 && room == 0 && p.range[1].first == RESTORED_END);
    struct erased_range shared = p.range[0], own = p.range[1], older = p.range[1];
    assert_true(erased_range_bind(&shared, &found.t.origin, &sibling.t, 0));
    assert_int_equal(shared.last, RESTORED_END - 1);
    assert_false(erased_range_bind(&own, &found.t.origin, &sibling.t, 0));
    older.history = 0;
    assert_true(erased_range_bind(&older, &found.t.origin, &sibling.t, 0));
    assert_int_equal(older.last, 99);

    p = (struct erasure_partition){.range = &range, .range_n = 1};
    erased_ranges_place(&found.t, &p, &room, &a);
    assert_true(p.range_n == 1 && p.range->history == 0);
    arena_free(&a);
    bytes_free(&found.inherited);
    bytes_free(&sibling.inherited);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_digest_tells_records_apart),
        cmocka_unit_test(test_found_ranges_get_their_digests),
        cmocka_unit_test(test_a_range_is_bound_only_where_histories_agree),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
