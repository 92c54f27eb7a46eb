/* A type's hash depends on exactly the types that it reaches. */
#include "base/map.h"
#include "generate/type_graph.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { TYPES = 12, USES = 2, SEEDS = 500 };

static bool reaches(const struct type_vertex *type, const uint32_t *use, size_t from, size_t to)
{
    bool is_reached[TYPES] = {0};
    is_reached[from] = true;
    for (size_t round = 0; round < TYPES; round++)
        for (size_t i = 0; i < TYPES; i++)
            for (size_t k = type[i].uses_from; is_reached[i] && k < type[i].uses_to; k++)
                is_reached[use[k]] = true;
    return is_reached[to];
}

/* The second graph has the types in the opposite order, and one of them is changed. */
static void test_random_graphs(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        struct type_vertex type[TYPES], other[TYPES];
        uint32_t use[TYPES * USES], other_use[TYPES * USES];
        const size_t changed = seed % TYPES;
        for (size_t k = 0; k < (size_t)TYPES * USES; k++) {
            use[k] = (uint32_t)(hash_bytes(slice_of(&k, sizeof k), seed) % TYPES);
            other_use[k] = TYPES - 1 - use[k];
        }
        for (size_t i = 0; i < TYPES; i++) {
            const uint64_t own = hash_bytes(slice_of(&i, sizeof i), ~seed);
            type[i] = (struct type_vertex){own, i * USES, i * USES + own % (USES + 1), 0};
            other[TYPES - 1 - i] = type[i];
        }
        other[TYPES - 1 - changed].own_hash++;
        type_graph_hash(type, TYPES, use);
        type_graph_hash(other, TYPES, other_use);
        for (size_t i = 0; i < TYPES; i++)
            assert_int_equal(type[i].hash != other[TYPES - 1 - i].hash,
                             reaches(type, use, i, changed));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_random_graphs)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
