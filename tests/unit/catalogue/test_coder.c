/* Adding a field to a value: `grown` is `original` with one more row for each field. */
#include "catalogue/coder_fields.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

struct item {
    int64_t offset;
    uint8_t id[4];
};

struct sample {
    int32_t epoch, later, optional;
    const struct item *item, *extra;
    size_t n, extra_n;
};

/* clang-format off */
PART(original_item, struct item, DELTA(offset, PREVIOUS(offset)))
VALUE(original, struct sample, INT(epoch) LIST(item, n, original_item, 9))
VALUE(original_open, struct sample, INT(epoch) OPTIONAL(v->optional, 1, INT(optional)))

PART(grown_item, struct item, DELTA(offset, PREVIOUS(offset))
    SINCE(FIFTH, ARRAY(id)))
VALUE(grown, struct sample, INT(epoch) LIST(item, n, grown_item, 9)
    SINCE(THIRD, INT(later))
    SINCE(FOURTH, LIST(extra, extra_n, grown_item, 9)))
VALUE(grown_open, struct sample, INT(epoch) OPTIONAL(v->optional, 1, INT(optional)
    SINCE(FIFTH, INT(later))))
/* clang-format on */

static const struct item items[] = {{10, {0}}, {20, {0, 0, 0, 7}}};
static const struct sample full = {
    .epoch = 1, .later = 2, .item = items, .n = 2, .extra = items + 1, .extra_n = 1};

static void test_a_field_is_written_from_its_level_on(void **state)
{
    struct bytes lower = {0};
    struct arena a;
    (void)state;
    arena_init(&a, 0);
    pack_original(&lower, &full, VIEW_LEVEL_LAST);
    for (enum view_level level = VIEW_LEVEL_FIRST; level <= VIEW_LEVEL_FIFTH; level++) {
        struct bytes now = {0};
        struct sample v = {0}, old = {0};
        pack_grown(&now, &full, level);
        assert_true(slice_starts(bytes_slice(&now), bytes_slice(&lower)));
        assert_int_equal(now.n > lower.n, level >= VIEW_LEVEL_THIRD);
        struct unpack u = unpack_of(bytes_slice(&now)), by_old = u;
        assert_true(unpack_original(&by_old, &a, &old) && old.item[1].offset == 20);
        assert_true(unpack_grown(&u, &a, &v) && unpack_is_done(&u));
        assert_true(v.epoch == 1 && v.n == 2 && v.item[1].offset == 20);
        assert_int_equal(v.later, level >= VIEW_LEVEL_THIRD ? 2 : 0);
        assert_int_equal(v.extra_n, level >= VIEW_LEVEL_FOURTH);
        assert_int_equal(v.item[1].id[3], level >= VIEW_LEVEL_FIFTH ? 7 : 0);
        if (v.extra_n)
            assert_true(v.extra->offset == 20 && v.extra->id[3] == v.item[1].id[3]);
        for (size_t n = lower.n + 1; n < now.n; n++) { /* a part of the new section */
            u = unpack_of(slice_of(now.p, n));
            assert_false(unpack_grown(&u, &a, &(struct sample){0}) && unpack_is_done(&u));
        }
        bytes_free(&lower);
        lower = now;
    }
    bytes_free(&lower);
    arena_free(&a);
}

static void test_unset_fields_change_no_byte(void **state)
{
    struct sample unset = {.epoch = 1, .item = items, .n = 1}, v = {0};
    struct bytes old = {0}, now = {0};
    struct arena a;
    (void)state;
    arena_init(&a, 0);
    pack_original(&old, &unset, VIEW_LEVEL_LAST);
    pack_grown(&now, &unset, VIEW_LEVEL_LAST);
    assert_true(slice_eq(bytes_slice(&old), bytes_slice(&now)));
    unset.n = 2; /* only the last section has content */
    pack_grown(&now, &unset, VIEW_LEVEL_LAST);
    struct unpack u = unpack_of(bytes_slice(&now));
    assert_true(unpack_grown(&u, &a, &(struct sample){0}) && unpack_grown(&u, &a, &v));
    assert_true(unpack_is_done(&u) && v.later == 0 && v.item[1].id[3] == 7);
    bytes_free(&old);
    bytes_free(&now);
    arena_free(&a);
}

static void test_a_section_is_not_taken_for_an_optional_end(void **state)
{
    struct bytes old = {0}, now = {0};
    struct sample v = {0};
    (void)state;
    pack_original_open(&old, &full, VIEW_LEVEL_LAST);
    pack_grown_open(&now, &full, VIEW_LEVEL_FOURTH);
    assert_true(old.n == 1 && slice_eq(bytes_slice(&old), bytes_slice(&now)));
    pack_grown_open(&now, &full, VIEW_LEVEL_FIFTH);
    struct unpack u = unpack_of(slice_from(bytes_slice(&now), old.n));
    assert_true(unpack_grown_open(&u, NULL, &v) && unpack_is_done(&u));
    assert_true(v.epoch == 1 && v.optional == 0 && v.later == 2);
    bytes_free(&old);
    bytes_free(&now);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_field_is_written_from_its_level_on),
        cmocka_unit_test(test_unset_fields_change_no_byte),
        cmocka_unit_test(test_a_section_is_not_taken_for_an_optional_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
