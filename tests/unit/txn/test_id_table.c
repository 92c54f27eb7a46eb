/* The table against an array, with random changes. */
#include "txn/id_table.h"

#include "base/random.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

enum { NAMES = 600, ABSENT = -1 };

static const uint8_t filler[ID_TABLE_VALUE_MAX_BYTES];

/* In the order of their numbers. Some are larger than a block. */
static struct slice name_of(size_t i, char text[4096])
{
    int n = snprintf(text, 4096, "%04zu%*s", i, i % 97 == 0 ? 3000 : (int)(i % 50), "");
    return slice_of(text, (size_t)n);
}

static void compare(const struct id_table *t, const int length[NAMES], size_t after)
{
    char text[4096];
    struct id_cursor c = id_table_after(t, name_of(after, text));
    size_t n = 0;
    for (size_t i = 0; i < NAMES; i++) {
        struct slice value = id_table_get(t, name_of(i, text));
        assert_int_equal(value.p ? (int)value.n : ABSENT, length[i]);
        n += length[i] != ABSENT;
        if (i <= after || length[i] == ABSENT)
            continue;
        assert_true(id_table_next(t, &c));
        assert_true(slice_eq(c.name, name_of(i, text)) && c.value.p == value.p);
    }
    assert_false(id_table_next(t, &c));
    assert_int_equal(t->n, n);
}

static void test_random_changes(void **state)
{
    struct id_table t = {0};
    int length[NAMES];
    char text[4096];
    uint64_t rng = 1;
    (void)state;
    for (size_t i = 0; i < NAMES; i++)
        length[i] = ABSENT;
    for (int step = 0; step < 24000; step++) {
        size_t i = random_next(&rng) % NAMES;
        bool removes = step / 6000 % 2 == 1 || random_next(&rng) % 4 == 0;
        length[i] = removes ? ABSENT : (int)(random_next(&rng) % (sizeof filler + 1));
        id_table_put(&t, name_of(i, text),
                     removes ? SLICE_NULL : slice_of(filler, (size_t)length[i]));
        if (step % 400 == 0)
            compare(&t, length, i);
    }
    for (size_t i = 0; i < NAMES; i++)
        id_table_put(&t, name_of(i, text), SLICE_NULL);
    assert_true(t.n == 0 && t.blocks_n == 0);
    id_table_free(&t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_random_changes)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
