#include "broker/partitions/once/id_filter.h"

#include "base/codec.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { PARTITIONS = 12, KEEP_MS = 1000, IDS = 100000 };

static const uint8_t *id_of(uint64_t n)
{
    static uint8_t id[ID_FILTER_KEY_BYTES];
    be64_put(id, n);
    return id;
}

static void test_it_has_each_pair_and_no_other(void **state)
{
    struct id_filter f = {.seed = 1, .partitions_n = PARTITIONS, .keep_ms = KEEP_MS};
    (void)state;
    for (uint32_t n = 0; n < IDS; n++)
        assert_true(id_filter_add(&f, id_of(n), (int32_t)(n % PARTITIONS), 0, SIZE_MAX));
    for (uint32_t n = 0; n < IDS; n++) {
        int32_t own = (int32_t)(n % PARTITIONS), other = (own + 1) % PARTITIONS;
        assert_true(id_filter_has(&f, id_of(n), own));
        assert_false(id_filter_has(&f, id_of(n), other));
        assert_true(id_filter_has_elsewhere(&f, id_of(n), other));
        assert_false(id_filter_has_elsewhere(&f, id_of(n), own));
        assert_false(id_filter_has(&f, id_of(IDS + n), own));
    }
    id_filter_clear(&f);
}

static void test_pairs_expire_late_but_not_early(void **state)
{
    struct id_filter f = {.seed = 2, .partitions_n = 2, .keep_ms = KEEP_MS};
    (void)state;
    for (uint32_t now_ms = 0; now_ms < 10 * KEEP_MS; now_ms++) {
        assert_true(id_filter_add(&f, id_of(now_ms), 1, now_ms, SIZE_MAX));
        assert_true(id_filter_expire(&f, now_ms) > now_ms);
        assert_true(now_ms < KEEP_MS || id_filter_has(&f, id_of(now_ms - KEEP_MS), 1));
        assert_false(now_ms >= 2 * KEEP_MS && id_filter_has(&f, id_of(now_ms - 2 * KEEP_MS), 1));
    }
    assert_int_equal(id_filter_expire(&f, INT64_C(12) * KEEP_MS), INT64_MAX);
    assert_int_equal(f.size_bytes, 0);
}

static void test_it_grows_only_into_its_room(void **state)
{
    enum { MOST_BYTES = 65536 };
    struct id_filter f = {.seed = 3, .partitions_n = 2, .keep_ms = KEEP_MS};
    uint32_t n = 0;
    (void)state;
    while (id_filter_add(&f, id_of(n), 0, 0, MOST_BYTES - f.size_bytes))
        assert_true(n++ < MOST_BYTES && f.size_bytes <= MOST_BYTES);
    assert_true(n > 0 && id_filter_has(&f, id_of(n - 1), 0) && !id_filter_has(&f, id_of(n), 0));
    id_filter_clear(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_it_has_each_pair_and_no_other),
        cmocka_unit_test(test_pairs_expire_late_but_not_early),
        cmocka_unit_test(test_it_grows_only_into_its_room),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
